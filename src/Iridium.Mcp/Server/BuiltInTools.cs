using System.Text.Json;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>The tools that do not come from a deployment.</summary>
internal static class BuiltInTools
{
    public const string Python = "python";
    public const string Wait = "wait_for_call";
    public const string Cancel = "cancel_call";
    public const string DefaultNotebook = "default";

    private static readonly JsonElement PythonSchema = JsonElement.Parse(
        """
        {
          "type": "object",
          "properties": {
            "code": { "type": "string", "description": "Python. The value of the last expression is returned." },
            "notebook": {
              "type": "string",
              "description":
                "The notebook to run in. Each name has its own variables and files. The default is 'default'."
            }
          },
          "required": ["code"]
        }
        """
    );

    private static readonly JsonElement CallSchema = JsonElement.Parse(
        """
        {
          "type": "object",
          "properties": { "id": { "type": "string", "description": "The id that an unfinished call has returned." } },
          "required": ["id"]
        }
        """
    );

    public static IReadOnlyList<string> Names { get; } = [Python, Wait, Cancel];

    /// <param name="description">The rules of notebooks, and the stubs of their functions.</param>
    public static Tool DescribePython(string description) =>
        new()
        {
            Name = Python,
            Title = "Run Python",
            Description = description,
            InputSchema = PythonSchema,
        };

    /// <summary>The tools by which a client without tasks follows a long call.</summary>
    public static Tool[] DescribeCallTools() =>
        [
            new()
            {
                Name = Wait,
                Title = "Wait for a call",
                Description =
                    "Waits for a call that was still running, or was waiting for approval, and returns its result.",
                InputSchema = CallSchema,
                Annotations = new ToolAnnotations { ReadOnlyHint = true },
            },
            new()
            {
                Name = Cancel,
                Title = "Cancel a call",
                Description =
                    "Cancels a call that has not ended, and withdraws its requests for approval. "
                    + "What it has done stays done.",
                InputSchema = CallSchema,
                Annotations = new ToolAnnotations { IdempotentHint = true },
            },
        ];
}
