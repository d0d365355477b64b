using System.Collections.Immutable;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>Source code to evaluate in the VM of a prompt.</summary>
internal abstract record PromptSource(string Text)
{
    /// <summary>Lines of Python or assembly. The language is detected.</summary>
    /// <param name="Text">The lines, separated by <c>\n</c>.</param>
    /// <param name="IsComplete">Whether no further lines can follow.</param>
    public sealed record Typed(string Text, bool IsComplete) : PromptSource(Text);

    /// <summary>An assembly file.</summary>
    /// <param name="Name">The file name that errors show.</param>
    /// <param name="Includes">The files that it includes, directly or not.</param>
    public sealed record AssemblyFile(
        string Text,
        string Name,
        ImmutableArray<string> Arguments,
        ImmutableArray<PromptInclude> Includes
    ) : PromptSource(Text);
}

/// <summary>A file that assembly includes.</summary>
/// <param name="Path">The operand of <c>.include</c>.</param>
/// <param name="IncludedBy">The name of the file that has the directive.</param>
internal sealed record PromptInclude(string Path, string IncludedBy, IncludedSource Source);

/// <summary>What became of a <see cref="PromptSource"/>.</summary>
internal abstract record PromptOutcome
{
    /// <summary>The source is running. Its output and its exit are updates of the prompt's program.</summary>
    /// <param name="Run">The <see cref="ProgramExit.Run"/> of its exit.</param>
    public sealed record Started(int Run) : PromptOutcome;

    /// <summary>The source is the start of a longer statement. Nothing was run.</summary>
    public sealed record Incomplete : PromptOutcome;

    /// <summary>The source has errors. Nothing was run.</summary>
    /// <param name="Errors">The errors, formatted for display.</param>
    public sealed record Rejected(ImmutableArray<string> Errors) : PromptOutcome;

    /// <summary>The source has run, or had nothing to run.</summary>
    /// <param name="Result">How the machine stopped.</param>
    /// <param name="Report">The traceback or crash report, if it failed.</param>
    public sealed record Ended(RunResult Result, string? Report) : PromptOutcome;
}

/// <summary>A part of a prompt's VM that can be shown or cleared.</summary>
internal enum VmPart
{
    /// <summary>The registers of assembly.</summary>
    Registers,

    /// <summary>The assembly that has been entered.</summary>
    Program,

    /// <summary>The labels and constants of that assembly.</summary>
    Symbols,

    /// <summary>The Python variables.</summary>
    Variables,

    /// <summary>The whole VM, which can only be cleared.</summary>
    All,
}

/// <summary>A copy of a part of a prompt's VM.</summary>
internal abstract record VmView
{
    /// <summary>The state of the machine that runs assembly.</summary>
    /// <param name="ProgramCounter">The byte address of the next instruction.</param>
    /// <param name="EqualFlag">The result of the last comparison.</param>
    /// <param name="Remainder">The remainder of the last division.</param>
    /// <param name="LoopCounter">The counter of CLOOP and LOOP.</param>
    /// <param name="StackSlots">The number of used stack slots.</param>
    /// <param name="HeapBytes">The size of the heap in bytes.</param>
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

    /// <summary>The assembly that has been entered.</summary>
    /// <param name="Listing">The disassembly, one line per instruction.</param>
    public sealed record Program(string Listing) : VmView;

    /// <summary>The labels and constants of that assembly.</summary>
    /// <param name="Table">The symbols, in the order of their declarations.</param>
    public sealed record Symbols(ImmutableArray<Symbol> Table) : VmView;

    /// <summary>The Python variables.</summary>
    /// <param name="All">Each name, with its shortened value.</param>
    public sealed record Variables(ImmutableArray<(string Name, string Value)> All) : VmView;
}
