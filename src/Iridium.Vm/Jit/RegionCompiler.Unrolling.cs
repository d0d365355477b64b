using System.Collections.Immutable;
using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>Additions deferred by unrolled iterations. Every exit applies them.</summary>
/// <param name="Fuel">The amount to add to the fuel.</param>
/// <param name="Steps">The amounts to add to registers.</param>
internal sealed record Deferred(long Fuel, ImmutableSortedDictionary<int, int> Steps)
{
    public static readonly Deferred Nothing = new(0, ImmutableSortedDictionary<int, int>.Empty);

    public int StepOf(int register) => Steps.GetValueOrDefault(register);

    public Deferred WithoutStep(int register) => this with { Steps = Steps.Remove(register) };
}

// Unrolled loops. One check verifies that there is fuel for all iterations. If not, the original loop runs, so a slice
// ends where it would in the interpreter.
internal sealed partial class RegionCompiler
{
    /// <summary>Trades code size against fuel checks: this many iterations share one check.</summary>
    private const int UnrollFactor = 4;

    /// <summary>In a longer loop, the overhead that unrolling saves is a smaller share of the work.</summary>
    private const int MaxUnrolledLength = 8;

    /// <summary>
    /// The maximum words that unrolling and inlining can add to a region. The .NET optimizer gives up on long methods.
    /// </summary>
    private const int MaxRepeated = 600;

    private Deferred _deferred = Deferred.Nothing;
    private bool _defers;
    private int _repeated;

    /// <summary>
    /// Unrolls a loop that is one short block. Fuel is counted once for all iterations, and register steps such as INC
    /// are summed across them.
    /// </summary>
    private void WriteUnrolled(int head)
    {
        int jump = _graph.RestOfBlock(head).Last();
        int words = _graph.Next(jump) - head;
        bool isLoop = _graph.FlowOf(jump) is Flow.JumpIf or Flow.JumpIfNot or Flow.Loop && _graph[jump].Target == head;
        bool isShort = words <= MaxUnrolledLength && _repeated + UnrollFactor * words <= MaxRepeated;
        if (!isLoop || !isShort || ScopeOf(head) is null)
            return;
        _repeated += UnrollFactor * words;

        Label original = NewLabel();
        BranchUnlessFuel(UnrollFactor * words, original);
        _defers = true;
        if (BoundsCheckElimination.Find(_graph, head, jump) is { } loop && LocalOf(loop.Address) is not null)
            WriteWithoutBoundsChecks(loop, head, jump, original);
        else
            WriteWithBoundsChecks(head, jump);
        _defers = false;
        _knownFlag = null;
        _stackChecked = false;
        Mark(original);
    }

    private void WriteWithBoundsChecks(int head, int jump)
    {
        List<LoopExit> exits = WriteIterations(head, jump);
        WriteDeferred();
        ContinueAt(head);
        foreach (LoopExit exit in exits)
        {
            Mark(exit.Label);
            _deferred = exit.Deferred;
            _knownFlag = exit.Flag;
            WriteDeferred();
            FallInto(_graph.Next(jump));
        }
    }

    /// <returns>Where each iteration branches to if it is the last one.</returns>
    private List<LoopExit> WriteIterations(int head, int jump)
    {
        var exits = new List<LoopExit>();
        for (int iteration = 0; iteration < UnrollFactor; iteration++)
        {
            _stackChecked = false;
            int index = head;
            while (index != jump && !_graph.IsFusedWithNext(index))
                index = WriteInstruction(index);
            Label done = NewLabel();
            bool? flag = null;
            if (_elimination is null)
                flag = BranchUnlessTaken(index, done);
            else
                BranchUnlessBelowLimit(_elimination, done);
            exits.Add(new LoopExit(done, _deferred, flag));
            _deferred = _deferred with { Fuel = _deferred.Fuel - (_graph.Next(jump) - head) };
        }
        return exits;
    }

    /// <summary>Adds a number to a register later.</summary>
    private bool TryDefer(byte register, int step)
    {
        if (!_defers || LocalOf(register) is null)
            return false;
        int sum = unchecked(_deferred.StepOf(register) + step);
        _deferred = _deferred with { Steps = _deferred.Steps.SetItem(register, sum) };
        return true;
    }

    private void WriteDeferred()
    {
        foreach ((int register, int step) in _deferred.Steps)
            Assign(LocalOf(register)!, LocalOf(register)! + step);
        AddFuel(_deferred.Fuel);
        _deferred = Deferred.Nothing;
    }

    private sealed record LoopExit(Label Label, Deferred Deferred, bool? Flag);
}
