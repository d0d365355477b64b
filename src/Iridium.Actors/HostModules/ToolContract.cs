using System.Text.Json;

namespace Iridium.Actors.HostModules;

/// <summary>What the application's contract says about a <see cref="NotebookTool"/>.</summary>
internal sealed record ToolContract(
    string Name,
    JsonElement Parameters,
    IReadOnlyList<string>? FormerNames,
    IReadOnlyDictionary<string, string>? FormerParameterNames
)
{
    /// <summary>Returns a tool that can check a call, but not run it.</summary>
    public NotebookTool ToTool() =>
        new(Name ?? "", (_, _, _) => throw new NotSupportedException())
        {
            ParameterSchema = Parameters,
            FormerNames = FormerNames ?? [],
            FormerParameterNames = FormerParameterNames ?? new Dictionary<string, string>(),
        };
}

/// <summary>The tools that every notebook has. Only these are known without a running application.</summary>
internal sealed record CommonTools(IEnumerable<NotebookTool> Tools) : INotebookToolProvider
{
    public ValueTask<IEnumerable<NotebookTool>> GetToolsAsync(
        NotebookContext notebook,
        CancellationToken cancellationToken
    ) => new(Tools);
}
