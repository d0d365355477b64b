using System.Reflection;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium.Host;
using Iridium.Palladium.Linkage;
using Members = System.Collections.Generic.Dictionary<string, Iridium.Palladium.Exchange.ContractMember>;

namespace Iridium.Palladium.Exchange;

/// <summary>A parameter of a host function, or a field of a record.</summary>
/// <param name="Type">As in a stub; null if it was not recorded.</param>
/// <param name="Default">As in a stub, or JSON for a field of an event; null if it is required.</param>
internal readonly record struct ContractMember(string? Type, string? Default, string[]? FormerNames = null)
{
    /// <summary>The property of a field, in the contract of a function that this process has. JSON omits it.</summary>
    internal MemberInfo? Source { get; init; }
}

/// <summary>The types of a declared event or hook.</summary>
/// <param name="Answer">Null for an event.</param>
internal sealed record EventShape(Type Data, Type? Answer);

/// <summary>Converts contracts without reflection, for which a native worker has no code.</summary>
[JsonSerializable(typeof(FunctionContract), GenerationMode = JsonSourceGenerationMode.Metadata)]
internal sealed partial class ContractJson : JsonSerializerContext;

/// <summary>All that a version can rely on when it calls a host function, or gets a declared event.</summary>
/// <remarks>
/// Images and files store it as JSON, so it must stay readable. Everything is ordered by name, because the order in C#
/// is no part of the contract. An event is a function without parameters, whose result is its data. A hook also has the
/// parameter <c>answer</c>, because the application must go on taking what a version returns.
/// </remarks>
internal sealed class FunctionContract
{
    public static JsonSerializerOptions Json { get; } =
        new(JsonSerializerDefaults.Web)
        {
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            RespectNullableAnnotations = true,
        };

    private static JsonTypeInfo<FunctionContract> Shape => field ??= new ContractJson(new(Json)).FunctionContract;

    public string[]? FormerNames { get; init; }

    /// <summary>The name of one that takes any number of arguments starts with an asterisk.</summary>
    public required Members Parameters { get; init; }

    public string? Result { get; init; }

    /// <summary>The fields of the records that the types name.</summary>
    public Dictionary<string, Members?>? Records { get; init; }

    /// <summary>The members that have former names, for each <c>Literal</c> that stands for an enum.</summary>
    public Dictionary<string, Members?>? Enums { get; init; }

    /// <summary>Whether a field of any record has a former name.</summary>
    [JsonIgnore]
    public bool HasRenamedFields =>
        Records?.Values.Any(fields => fields?.Values.Any(one => one.FormerNames is not null) == true) == true;

    /// <summary>The JSON, on one line.</summary>
    [JsonIgnore]
    public string Text => field ??= JsonSerializer.Serialize(this, Shape);

    public static FunctionContract Of(HostFunction function, ValueWriter writer)
    {
        var types = new PythonTypes(writer.Options);
        Members parameters = InOrder(
            from one in function.Parameters.OrderBy(one => one.Name, StringComparer.Ordinal)
            let star = one.IsRest ? "*" : ""
            let type = StubWriter.TypeOf(one, types, isTaken: false)
            let @default = one.IsRest ? "()" : StubWriter.DefaultOf(one)
            select (star + one.Name, NewMember(type, @default, one.FormerNames.Select(name => star + name)))
        );
        string[]? formerNames = OrNull(function.FormerNames.Select(name => $"{function.Module}.{name}"));
        return Of(formerNames, parameters, function.Result, types, writer, _ => null);
    }

    /// <summary>An event from before a field was added gets its default, so the contract has that value.</summary>
    public static FunctionContract OfEvent(EventShape shape, ValueWriter writer)
    {
        var types = new PythonTypes(writer.Options);
        Members parameters = [];
        if (shape.Answer is { } answer)
            parameters["answer"] = NewMember(types.ForStub(answer, isTaken: false), @default: null, []);
        return Of(formerNames: null, parameters, shape.Data, types, writer, DefaultOf);

        string? DefaultOf(JsonPropertyInfo field) =>
            RecordFields.ParameterOf(field) switch
            {
                // The default of any other struct, such as an ImmutableArray, may have no form in JSON.
                { HasDefaultValue: true } parameter => HostParameter.DefaultOf(parameter)
                    is (null or IConvertible)
                        and var value
                    ? JsonSerializer.Serialize(value, writer.Options)
                    : null,
                null when field is { IsGetNullable: true, IsRequired: false } => "null",
                _ => field is { IsGetNullable: true, ShouldSerialize: not null } ? "null" : null,
            };
    }

    /// <summary>Returns all names that a member of an enum has had, beginning with the given, current one.</summary>
    public string[] NamesOfMember(string literal, string name) =>
        [name, .. Enums?.GetValueOrDefault(literal)?.GetValueOrDefault(name).FormerNames ?? []];

    private static FunctionContract Of(
        string[]? formerNames,
        Members parameters,
        Type returned,
        PythonTypes types,
        ValueWriter writer,
        Func<JsonPropertyInfo, string?> defaultOf
    )
    {
        string result = types.ForStub(returned, isTaken: false).Replace('"', '\'');
        Dictionary<string, Members?> records = InOrder(
            from record in types.Objects()
            let fields = writer.Converter.FieldsOf(record.Info)
            let members = from one in record.Members
            let @default = fields[one.Property.Name].IsRequired ? null : "..."
            let member = NewMember(one.Type, @default, RecordFields.FormerNamesOf(one.Property))
            let source = one.Property.AttributeProvider as MemberInfo
            select (one.Property.Name, member with { Source = source, Default = defaultOf(one.Property) ?? @default })
            select (record.Name, (Members?)InOrder(members))
        );
        var enums =
            from type in types.Enums.ToArray()
            let renamed = RenamedMembersOf(type, writer.Options)
            where renamed.Count > 0
            select (Name: types.ForStub(type, isTaken: false).Replace('"', '\''), (Members?)renamed);
        return new FunctionContract
        {
            FormerNames = formerNames,
            Enums = InOrder(enums.DistinctBy(one => one.Name)) is { Count: > 0 } some ? some : null,
            Parameters = parameters,
            Result = result,
            Records = records.Count == 0 ? null : records,
        };
    }

    /// <summary>Reads what a version has recorded. Without a contract, that is the names of the parameters.</summary>
    /// <param name="signature">Any text, because a worker supplies it.</param>
    /// <returns>Null if it cannot be read.</returns>
    public static FunctionContract? Parse(string signature)
    {
        if (signature.Length > DeclaredParameter.MaxSignatureLength)
            return null;
        try
        {
            if (signature.IndexOf("\n{", StringComparison.Ordinal) is >= 0 and var start)
                return JsonSerializer.Deserialize(signature.AsSpan(start), Shape);
            Members parameters = [];
            foreach (DeclaredParameter one in DeclaredParameter.Parse(signature))
                parameters[one.IsRest ? $"*{one.Name}" : one.Name] = new ContractMember(Type: null, one.Default);
            return new FunctionContract { Parameters = parameters };
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static Dictionary<string, T> InOrder<T>(IEnumerable<(string Name, T Value)> entries) =>
        entries.OrderBy(entry => entry.Name, StringComparer.Ordinal).ToDictionary();

    /// <exception cref="ArgumentException">A name would have two meanings.</exception>
    private static Members RenamedMembersOf(Type type, JsonSerializerOptions options)
    {
        HashSet<string> names = [.. Enum.GetNames(type)];
        Members renamed = [];
        foreach ((string name, string[] former, FieldInfo source) in RecordFields.RenamedMembersOf(type, options))
        {
            if (Array.Find(former, names.Contains) is { } taken)
                throw new ArgumentException(
                    $"Two members of {type.Name} have the name or the former name '{taken}'. Rename the new one."
                );
            names.UnionWith(former);
            renamed[name] = new ContractMember(Type: null, Default: null, OrNull(former)) { Source = source };
        }
        return renamed;
    }

    /// <summary>Single quotes need no escapes in JSON.</summary>
    private static ContractMember NewMember(string type, string? @default, IEnumerable<string> formerNames) =>
        new(type.Replace('"', '\''), @default?.Replace('"', '\''), OrNull(formerNames));

    private static string[]? OrNull(IEnumerable<string> names) =>
        names.Distinct().Order(StringComparer.Ordinal).ToArray() is [_, ..] some ? some : null;
}
