using System.Text.Json.Nodes;
using Iridium.Palladium.Signatures;

namespace Iridium.Palladium;

/// <summary>A function of a <see cref="PythonInterface"/>.</summary>
internal sealed class PythonFunction(FunctionSignature definition, SchemaWriter schemas)
{
    /// <summary>The function's name.</summary>
    public string Name => Definition.Name;

    /// <summary>
    /// The function's header as it is written, on one line: <c>add(item: str, count: int = 1) -&gt; int</c>.
    /// </summary>
    public string Signature => Definition.Text;

    /// <summary>The function's docstring, if it has one.</summary>
    public string? Documentation => Definition.Documentation;

    internal FunctionSignature Definition { get; } = definition;

    /// <summary>
    /// Returns the JSON Schema (draft 2020-12) of an object that holds the function's arguments by name.
    /// </summary>
    public JsonObject GetArgumentsSchema() => schemas.WriteArguments(Definition);

    /// <summary>Returns the JSON Schema (draft 2020-12) of the function's result.</summary>
    public JsonObject GetResultSchema() => schemas.Write(Definition.Result);
}
