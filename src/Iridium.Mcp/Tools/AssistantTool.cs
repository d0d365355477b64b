using System.Reflection;
using System.Text.Json;
using Iridium.AspNetCore.Responses;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.AI;

namespace Iridium.Mcp.Tools;

/// <summary>Returns a client of the HTTP API that acts as the assistant's user, for one call of a tool.</summary>
internal delegate ApiClient Connector(CancellationToken aborted);

/// <summary>
/// One of the <see cref="AutomationTools"/>. Every result and error passes here, so none is unbounded or has the
/// address of a link or a webhook.
/// </summary>
/// <param name="toError">Makes the result that reports a mistake.</param>
internal sealed class AssistantTool(AIFunction method, Connector connect, Func<string, object> toError)
    : DelegatingAIFunction(method)
{
    /// <summary>About 15,000 tokens.</summary>
    public const int MaxLength = 60_000;

    private static readonly AIFunction[] Methods =
    [
        .. from method in typeof(AutomationTools).GetMethods(BindingFlags.Public | BindingFlags.Instance)
        where method.DeclaringType == typeof(AutomationTools)
        select AIFunctionFactory.Create(
            method,
            arguments => arguments.Context![typeof(AutomationTools)]!,
            new() { ExcludeResultSchema = true, MarshalResult = (text, _, _) => new(text) }
        ),
    ];

    public static AIFunction[] CreateAll(Connector connect, Func<string, object>? toError = null) =>
        [.. Methods.Select(method => new AssistantTool(method, connect, toError ?? (text => new ErrorContent(text))))];

    protected override async ValueTask<object?> InvokeCoreAsync(
        AIFunctionArguments arguments,
        CancellationToken cancellationToken
    )
    {
        try
        {
            string[] known = [.. UnderlyingMethod!.GetParameters().Select(parameter => parameter.Name!)];
            if (arguments.Keys.Except(known).FirstOrDefault() is { } unknown)
                throw new ArgumentException($"There is no argument '{Excerpt.Of(unknown)}'.");
            var tools = new AutomationTools(connect(cancellationToken));
            var call = new AIFunctionArguments(arguments)
            {
                Context = new Dictionary<object, object?> { [typeof(AutomationTools)] = tools },
            };
            return Bound((string)(await base.InvokeCoreAsync(call, cancellationToken))!);
        }
        catch (Exception failure) when (Explain(failure) is { } text)
        {
            return toError(Bound(text));
        }
    }

    private static string Bound(string text) =>
        Excerpt.Of(UrlSecret.Redact(text), MaxLength, "\n(The rest is left out, because the result is too long.)");

    private static string? Explain(Exception failure) =>
        failure switch
        {
            ApiException { Problem.Errors: [_, ..] errors } =>
                $"{string.Join('\n', errors.Select(error => error.Text))}\nCorrect the script, and try it again.",
            ApiException { Status: 401 or 403 } => $"{failure.Message} Tell the user that you lack this permission.",
            ApiException { Status: 429 or >= 500 } or ApiProblem => $"{failure.Message} Try again in a moment.",
            ApiException or ArgumentException => $"{failure.Message} Correct that, and call the tool again.",
            JsonException => "An argument has the wrong type. See the tool's schema, and call it again.",
            HttpRequestException or IOException or OperationCanceledException { InnerException: TimeoutException } =>
                $"Iridium did not reply: {failure.Message} Ask the user to check its address, and that it is running.",
            _ => null,
        };
}
