using System.Reflection;
using System.Text.Json;
using Iridium.Actors.HostModules;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Host;
using Iridium.Palladium.Syntax;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

// Extension methods that expose AIFunction tools to programs as host functions.
public static partial class IridiumAIExtensions
{
    private static readonly object NotGiven = new();

    private static readonly ValueWriter SchemaWriter = new(Naming.Default, followsSchema: true);

    /// <param name="Key">Its name in JSON.</param>
    /// <param name="Schema">Checks the argument; null if the type of a method's parameter does.</param>
    private sealed record Declared(string Key, HostParameter Parameter, ToolSchema? Schema);

    /// <summary>Adds a tool to the <c>host</c> module. The tool's JSON schema defines the parameters.</summary>
    /// <remarks>
    /// Inside <c>async def</c> the function is awaited, so several calls can run concurrently. Elsewhere it blocks.
    /// </remarks>
    /// <returns><paramref name="host"/>, for chaining.</returns>
    /// <exception cref="ArgumentException">
    /// A function with the same name is already registered, or the function requires approval: it is, or delegates to,
    /// an <see cref="ApprovalRequiredAIFunction"/>.
    /// </exception>
    public static HostFunctions Add(this HostFunctions host, AIFunction function)
    {
        ArgumentNullException.ThrowIfNull(host);
        ArgumentNullException.ThrowIfNull(function);
        // Only the chat client enforces an approval, and a script's calls do not pass through it.
        if (function.GetService<ApprovalRequiredAIFunction>() is not null)
        {
            throw new ArgumentException(
                $"The tool '{function.Name}' requires approval, but a script would call it without asking. "
                    + "Give it to a notebook with AddNotebookTools(), whose cells pause until each call is approved.",
                nameof(function)
            );
        }
        Declared[] declared = [.. ParametersOf(function)];
        HostParameter[] parameters = Array.ConvertAll(declared, one => one.Parameter);
        return host.Add(
            new HostFunction(
                HostFunctions.MainModule,
                ToIdentifier(function.Name, []),
                parameters,
                typeof(object),
                Call
            )
            {
                FormerNames = [.. FormerNamesOf(function).Select(name => ToIdentifier(name, [])).Distinct()],
                Description = function.Description,
                IsAwaitedInCoroutines = true,
            }
        );

        async Task<object?> Call(object?[] given, HostCallContext context, CancellationToken cancellationToken)
        {
            AIFunctionArguments arguments = ArgumentsFor(context);
            for (int index = 0; index < given.Length; index++)
            {
                if (given[index] == NotGiven)
                    continue;
                (string key, HostParameter parameter, ToolSchema? schema) = declared[index];
                if (
                    (schema, given[index]) is ({ } expected, JsonElement value)
                    && ToolArguments.FindMismatch(expected, [value], parameter.Name) is { } mismatch
                )
                    throw new HostException($"{function.Name}() was not called: {mismatch}. Correct the call");
                arguments[key] = given[index];
            }
            object? result = await function.InvokeAsync(arguments, cancellationToken).ConfigureAwait(false);
            JsonElement json = ToJson(result, function.JsonSerializerOptions);
            return json.ValueKind == JsonValueKind.Undefined ? null : json;
        }
    }

    /// <summary>Returns empty arguments whose context says who calls.</summary>
    internal static AIFunctionArguments ArgumentsFor(HostCallContext call) =>
        new()
        {
            Context = new Dictionary<object, object?>
            {
                [typeof(IdempotencyKey)] = call.IdempotencyKey,
                [typeof(HostCallContext)] = call,
            },
        };

    internal static string[] FormerNamesOf(AIFunction function) =>
        Naming.FormerNamesOf(function.UnderlyingMethod, function.Name);

    /// <summary>Returns the current name for each former name of a parameter.</summary>
    internal static Dictionary<string, string> FormerParameterNamesOf(AIFunction function) =>
        (
            from parameter in function.UnderlyingMethod?.GetParameters() ?? []
            from former in FormerNameAttribute.Of(parameter)
            select (former, parameter.Name!)
        ).ToDictionary();

    /// <summary>The MCP client returns one content, an array of them, or the protocol's whole result as JSON.</summary>
    private static JsonElement ToJson(object? result, JsonSerializerOptions options) =>
        result switch
        {
            null => default,
            JsonElement json => McpResults.IsResult(json) ? McpResults.Unwrap(json) : json,
            AIContent content => ToJson(new[] { content }, options),
            IEnumerable<AIContent> contents => McpResults.Join([
                .. contents.Select(one => JsonSerializer.SerializeToElement(one, AIJsonUtilities.DefaultOptions)),
            ]),
            _ => JsonSerializer.SerializeToElement(result, options.GetTypeInfo(result.GetType())),
        };

    /// <summary>Returns a Python identifier for any name, and adds it to those that are taken.</summary>
    private static string ToIdentifier(string name, HashSet<string> taken)
    {
        string identifier = string.Concat(name.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
        if (identifier.Length == 0 || char.IsAsciiDigit(identifier[0]))
            identifier = $"_{identifier}";
        while (Words.Keyword(identifier) is not null || taken.Contains(identifier))
            identifier += '_';
        taken.Add(identifier);
        return identifier;
    }

    private static IEnumerable<Declared> ParametersOf(AIFunction function)
    {
        ILookup<string, string> former = FormerParameterNamesOf(function).ToLookup(one => one.Value, one => one.Key);
        HashSet<string> taken = [];
        var writer = new ValueWriter(function.JsonSerializerOptions, followsSchema: true);
        // Python needs required parameters before optional ones.
        return ToolSchema.Of(function.JsonSchema).Properties.OrderByDescending(one => one.IsRequired).Select(Declare);

        // A method gets objects that are already checked. From JSON, it would drop unknown fields and default others.
        Declared Declare((string Name, ToolSchema Schema, bool IsRequired) property)
        {
            ParameterInfo? typed = function
                .UnderlyingMethod?.GetParameters()
                .FirstOrDefault(one => one.Name == property.Name && PythonTypes.Of(one.ParameterType) != "Any");
            Type type = typed?.ParameterType ?? ClrTypeOf(property.Schema);
            NullabilityInfo? nullability = typed is null ? null : new NullabilityInfoContext().Create(typed);
            var parameter = new HostParameter(ToIdentifier(property.Name, taken), type, property.IsRequired, NotGiven)
            {
                FormerNames = [.. former[property.Name].Select(name => ToIdentifier(name, []))],
                StubType = ToolStubs.PlainTypeOf(property.Schema),
                Nullability = nullability,
                MayBeNone = typed is null ? type == typeof(JsonElement) : new HostParameter(typed, null).MayBeNone,
                Writer = typed is null ? SchemaWriter : writer,
            };
            return new Declared(property.Name, parameter, typed is null ? property.Schema : null);
        }
    }

    private static Type ClrTypeOf(ToolSchema schema) =>
        schema.Text("type") switch
        {
            "string" => typeof(string),
            "integer" => typeof(long),
            "number" => typeof(double),
            "boolean" => typeof(bool),
            _ => typeof(JsonElement),
        };
}
