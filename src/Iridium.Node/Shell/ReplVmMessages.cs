using System.Collections.Immutable;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>
/// What a session and its own machine tell each other. They live side by side on one node, apart only so that a
/// program that never ends keeps no session from hearing what is typed. An evaluation is one line, or one file, from
/// start to end; its number tells late messages from those of the evaluation that runs.
/// </summary>
public static class ReplVmMessages
{
    /// <summary>Run what was typed, Python or assembly, or ask for the rest of it by <see cref="WantsMore"/>. Answered
    /// as <see cref="Run"/> is.</summary>
    /// <param name="Source">The lines so far.</param>
    /// <param name="IsWhole">There will be no more.</param>
    public sealed record Typed(int Evaluation, string Source, bool IsWhole);

    /// <summary>Add this to the program in assembly and run it. Answered with <see cref="Rejected"/>, or with
    /// <see cref="Ended"/> after any number of <see cref="Printed"/> and <see cref="WantsLine"/>.</summary>
    /// <param name="Name">What errors call the source.</param>
    /// <param name="Arguments">What the program is given.</param>
    public sealed record Run(int Evaluation, string Source, string Name, ImmutableArray<string> Arguments)
    {
        /// <summary>Finds what the source includes.</summary>
        public SourceResolver? Include { get; init; }
    }

    /// <summary>End the evaluation, if it still runs.</summary>
    public sealed record Stop(int Evaluation);

    /// <summary>The answer to <see cref="WantsLine"/>; null is the end of input.</summary>
    public sealed record Input(int Evaluation, string? Line);

    /// <summary>Show what the machine holds now. Answered with <see cref="Seen"/>.</summary>
    public sealed record GetState(int Request, VmPart Part);

    /// <summary>Empty a part. Answered with <see cref="Cleared"/>.</summary>
    public sealed record Clear(int Request, VmPart Part);

    /// <summary>More lines belong to what was typed.</summary>
    public sealed record WantsMore(int Evaluation);

    /// <summary>The source has errors, each in some lines; nothing was run.</summary>
    public sealed record Rejected(int Evaluation, ImmutableArray<string> Errors);

    /// <summary>A chunk of what the program printed; chunks break anywhere.</summary>
    public sealed record Printed(int Evaluation, string Text);

    /// <summary>The program waits for a line of input.</summary>
    public sealed record WantsLine(int Evaluation);

    /// <param name="Result">How it ended; still running if it was stopped.</param>
    /// <param name="Report">Why, if it did not end well.</param>
    public sealed record Ended(int Evaluation, RunResult Result, string? Report);

    public sealed record State(int Request, VmView View);

    /// <param name="Done">False if an evaluation runs, which needs what was to be emptied.</param>
    public sealed record Cleared(int Request, VmPart Part, bool Done);
}

/// <summary>What of a machine can be looked at or emptied.</summary>
public enum VmPart
{
    Registers,
    Program,
    Symbols,

    /// <summary>What texts in Python have named.</summary>
    Variables,

    /// <summary>The whole machine: it can only be emptied.</summary>
    All,
}

/// <summary>A copy of a part of a machine.</summary>
public abstract record VmView
{
    private VmView() { }

    public sealed record Registers(
        ImmutableArray<int> Integers, ImmutableArray<double> Floats,
        int ProgramCounter, bool EqualFlag, int Remainder, uint LoopCounter, int StackSlots, int HeapBytes)
        : VmView;

    /// <param name="Listing">The disassembly, a line per instruction.</param>
    public sealed record Program(string Listing) : VmView;

    public sealed record Symbols(ImmutableArray<Symbol> Table) : VmView;

    public sealed record Variables(ImmutableArray<(string Name, string Value)> All) : VmView;
}
