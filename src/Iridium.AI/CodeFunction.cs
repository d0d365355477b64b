using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>The tool <c>python</c> as a model sees it.</summary>
/// <param name="run">Returns the reply to some code.</param>
internal sealed class CodeFunction(string description, Func<string, CancellationToken, Task<string>> run) : AIFunction
{
    public const string ToolName = "python";

    private const string Parameter = "code";

    private static readonly JsonElement Schema = JsonElement.Parse(
        $$"""
        {
          "type": "object",
          "properties": { "{{Parameter}}": { "type": "string", "description": "The Python code to run." } },
          "required": ["{{Parameter}}"]
        }
        """
    );

    public static string MissingCode => $"Nothing has run. Pass the Python code as the string argument '{Parameter}'.";

    public override string Name => ToolName;

    public override string Description => description;

    public override JsonElement JsonSchema => Schema;

    /// <summary>Returns the code in a model's arguments, or an empty string if they have none.</summary>
    public static string CodeOf(IDictionary<string, object?>? arguments) =>
        arguments is not null && arguments.TryGetValue(Parameter, out object? code) ? code?.ToString() ?? "" : "";

    protected override async ValueTask<object?> InvokeCoreAsync(
        AIFunctionArguments arguments,
        CancellationToken cancellationToken
    ) => await run(CodeOf(arguments), cancellationToken).ConfigureAwait(false);
}
