using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>A variable of a Python program.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value as Python would print it, shortened to one line.</param>
internal sealed record ProgramVariable(string Name, string Value)
{
    /// <summary>
    /// Its path from the variable that contains it, such as <c>orders['a7'].lines[0]</c>; for a variable, its name.
    /// </summary>
    public string Path { get; init; } = Name;

    /// <summary>The name of its Python type.</summary>
    public string Type { get; init; } = "";

    /// <summary>The number of its items or attributes, or of the pieces of a long string.</summary>
    public int Count { get; init; }
}

/// <summary>Selects variables, or the items or attributes of one.</summary>
/// <param name="Path">A <see cref="ProgramVariable.Path"/>; empty for the variables themselves.</param>
/// <param name="Offset">The index of the first to return.</param>
/// <param name="Count">How many to return, up to <see cref="MaxCount"/>.</param>
internal sealed record VariableQuery(string Path = "", int Offset = 0, int Count = 100)
{
    /// <summary>The largest page.</summary>
    public const int MaxCount = 10_000;

    /// <summary>
    /// A <see cref="ProgramTask.Id"/>, to select the local variables of that task's calls, innermost first, in place of
    /// a module's or a frame's.
    /// </summary>
    public string? TaskId { get; init; }
}

/// <summary>The result of a <see cref="VariableQuery"/>. It is empty if the path leads nowhere.</summary>
/// <param name="Variables">The requested range.</param>
/// <param name="Total">How many there are in all.</param>
internal sealed record VariablePage(ImmutableArray<ProgramVariable> Variables, int Total);
