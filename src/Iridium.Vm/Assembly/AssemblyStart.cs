namespace Iridium.Vm.Assembly;

/// <summary>The assembler's initial state: empty for an image, or the earlier input for a REPL line.</summary>
internal sealed record AssemblyStart
{
    /// <summary>Whether this is a REPL line, which needs no sections and can redeclare names.</summary>
    public bool Interactive { get; init; }

    /// <summary>The names declared by earlier lines.</summary>
    public Scope? Names { get; init; }

    /// <summary>The offset at which new data starts.</summary>
    public int DataLength { get; init; }

    /// <summary>The offset at which new code starts.</summary>
    public int CodeLength { get; init; }
}
