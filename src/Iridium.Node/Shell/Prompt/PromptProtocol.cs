using System.Collections.Immutable;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>Source code to evaluate in the prompt's VM.</summary>
internal abstract record PromptSource(string Text)
{
    /// <summary>Lines of Python or assembly; the language is detected.</summary>
    /// <param name="IsComplete">Whether no further lines can follow.</param>
    public sealed record Typed(string Text, bool IsComplete) : PromptSource(Text);

    /// <summary>An assembly file.</summary>
    /// <param name="Name">The file name that errors show.</param>
    /// <param name="Include">Resolves the files that it includes.</param>
    public sealed record AssemblyFile(
        string Text,
        string Name,
        ImmutableArray<string> Arguments,
        SourceResolver? Include
    ) : PromptSource(Text);
}

/// <summary>The progress of an evaluation. Every evaluation ends with exactly one event that is neither
/// <see cref="Printed"/> nor <see cref="InputRequested"/>.</summary>
internal abstract record PromptEvent
{
    private PromptEvent() { }

    /// <summary>A chunk of output, which can end anywhere.</summary>
    public sealed record Printed(string Text) : PromptEvent;

    public sealed record InputRequested : PromptEvent;

    /// <summary>The source is the start of a longer statement. Nothing was run.</summary>
    public sealed record Incomplete : PromptEvent;

    /// <summary>The source has errors. Nothing was run.</summary>
    public sealed record Rejected(ImmutableArray<string> Errors) : PromptEvent;

    /// <param name="Result">How the machine stopped; the default value if it was interrupted.</param>
    /// <param name="Report">The traceback or crash report, if it failed.</param>
    public sealed record Ended(RunResult Result, string? Report) : PromptEvent;

    /// <summary>The VM itself failed. The next evaluation gets a new, empty one.</summary>
    public sealed record Failed(string Reason) : PromptEvent;
}

/// <summary>A part of the prompt's VM that can be shown or cleared.</summary>
internal enum VmPart
{
    Registers,
    Program,
    Symbols,

    /// <summary>The Python variables.</summary>
    Variables,

    /// <summary>The whole VM, which can only be cleared.</summary>
    All,
}

/// <summary>A copy of a part of the prompt's VM.</summary>
internal abstract record VmView
{
    private VmView() { }

    public sealed record Registers(
        ImmutableArray<int> Integers,
        ImmutableArray<double> Floats,
        int ProgramCounter,
        bool EqualFlag,
        int Remainder,
        uint LoopCounter,
        int StackSlots,
        int HeapBytes
    ) : VmView;

    /// <param name="Listing">The disassembly, one line per instruction.</param>
    public sealed record Program(string Listing) : VmView;

    public sealed record Symbols(ImmutableArray<Symbol> Table) : VmView;

    public sealed record Variables(ImmutableArray<(string Name, string Value)> All) : VmView;
}
