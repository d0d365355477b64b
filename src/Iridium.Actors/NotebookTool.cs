using System.Collections.ObjectModel;
using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>A function that cells can call. The package Iridium.AI makes one from any <c>AIFunction</c>.</summary>
public sealed record NotebookTool
{
    /// <summary>Creates a tool from its name and its implementation.</summary>
    public NotebookTool(
        string name,
        Func<JsonElement, HostCallContext, CancellationToken, Task<JsonElement>> handler
    ) => (Name, Handler) = (name, handler);

    /// <summary>Any name. If it is not a free identifier in Python, cells get a similar one.</summary>
    public string Name { get; init; }

    /// <summary>Runs the tool, on the node that has the notebook. An undefined result is <c>None</c>.</summary>
    /// <remarks>
    /// It gets a JSON object from untrusted code. Its keys and types match the schema, whose other constraints are not
    /// checked. The cell sees the message of a <see cref="HostException"/>. Other exceptions are only logged.
    /// </remarks>
    public Func<JsonElement, HostCallContext, CancellationToken, Task<JsonElement>> Handler { get; init; }

    /// <summary>What the tool does, for a language model.</summary>
    public string Description { get; init; } = "";

    /// <summary>The JSON Schema of the arguments, which is an object's. By default any keywords are accepted.</summary>
    public JsonElement ParameterSchema { get; init; }

    /// <summary>
    /// The tool's earlier names. Calls that wait, and functions that earlier cells have defined, still reach it by
    /// them.
    /// </summary>
    public IReadOnlyList<string> FormerNames { get; init; } = [];

    /// <summary>For each earlier name of a parameter, its name in <see cref="ParameterSchema"/>.</summary>
    public IReadOnlyDictionary<string, string> FormerParameterNames { get; init; } =
        ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The JSON Schema of the result. By default it can be anything.</summary>
    public JsonElement ResultSchema { get; init; }

    /// <summary>Whether every call waits until someone has approved its arguments.</summary>
    public bool RequiresApproval { get; init; }

    /// <summary>Selects, by their arguments, further calls that wait for approval.</summary>
    public Func<JsonElement, bool>? RequiresApprovalWhen { get; init; }

    /// <summary>
    /// Whether a call may be repeated after a crash, because it only reads or uses its idempotency key. Otherwise it
    /// runs at most once, and a crash during the call raises <c>HostOutcomeUnknown</c> in the cell.
    /// </summary>
    public bool IsIdempotent { get; init; }
}

/// <summary>The notebook whose tools are needed.</summary>
public sealed record NotebookContext
{
    /// <summary>The notebook's tenant.</summary>
    public required string Tenant { get; init; }

    /// <summary>The notebook's name.</summary>
    public required string Notebook { get; init; }
}

/// <summary>
/// Supplies the tools of notebooks. Register it as a singleton on every node. The tools of several providers add up.
/// </summary>
public interface INotebookToolProvider
{
    /// <summary>Returns the tools that a notebook has now.</summary>
    /// <param name="notebook">The tenant and the notebook.</param>
    /// <param name="cancellationToken">Signals that the result is no longer needed.</param>
    /// <remarks>It is called before a cell that uses tools, and for each call of one, so cache what is slow.</remarks>
    ValueTask<IEnumerable<NotebookTool>> GetToolsAsync(NotebookContext notebook, CancellationToken cancellationToken);
}
