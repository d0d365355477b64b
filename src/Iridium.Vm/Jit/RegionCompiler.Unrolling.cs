using System.Collections.Immutable;
using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>Additions deferred by unrolled iterations. Every exit applies them.</summary>
/// <param name="Fuel">The amount to add to the fuel.</param>
/// <param name="Steps">The amounts to add to registers.</param>
internal sealed record Deferred(long Fuel, ImmutableSortedDictionary<int, int> Steps)
{
    public static readonly Deferred Nothing = new(0, ImmutableSortedDictionary<int, int>.Empty);
}

// Unrolled loops. One check verifies that there is fuel for all iterations. If not, the original loop runs, so a slice
// ends where it would in the interpreter.
internal sealed partial class RegionCompiler
{
    private const int UnrollFactor = 4;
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
        int jump = LoopEnd(head);
        if (jump < 0)
            return;
        int words = _graph.Next(jump) - head;
        if (!MayRepeat(UnrollFactor * words))
            return;
        Label plain = _il.DefineLabel();
        BranchUnlessFuel(UnrollFactor * words, plain);
        _defers = true;
        if (
            BoundsCheckElimination.Find(_graph, head, jump) is { } loop
            && ScopeOf(head)!.Locals[loop.Address] is not null
        )
            WriteWithoutBoundsChecks(loop, head, jump, plain);
        else
            WriteUnrolled(head, jump);
        _defers = false;
        _flagState = FlagState.InLocal;
        _stackChecked = false;
        _il.MarkLabel(plain);
    }

    private void WriteUnrolled(int head, int jump)
    {
        int after = _graph.Next(jump);
        int words = after - head;
        var exits = new List<(Label Label, Deferred Deferred, FlagState Flag)>();
        for (int iteration = 0; iteration < UnrollFactor; iteration++)
        {
            _stackChecked = false;
            int last = WriteUpTo(head, jump);
            Label done = _il.DefineLabel();
            FlagState taken = WriteLoopBranch(last, jump, done);
            exits.Add(
                (
                    done,
                    _deferred,
                    taken switch
                    {
                        FlagState.Set => FlagState.Clear,
                        FlagState.Clear => FlagState.Set,
                        _ => _flagState,
                    }
                )
            );
            if (taken != FlagState.InLocal)
                _flagState = taken;
            _deferred = _deferred with { Fuel = _deferred.Fuel - words };
        }
        WriteDeferred();
        if (_flagState != FlagState.InLocal && _graph.IsFlagLive(head))
            SetFlag(_flagState);
        _il.Emit(OpCodes.Br, LabelOf(head));
        foreach ((Label label, Deferred deferred, FlagState flag) in exits)
        {
            _il.MarkLabel(label);
            _deferred = deferred;
            _flagState = flag;
            _current = jump;
            WriteDeferred();
            FallInto(after);
            if (_graph.IsInside(after))
                _il.Emit(OpCodes.Br, LabelOf(after));
        }
    }

    private bool MayRepeat(int words)
    {
        if (_repeated + words > MaxRepeated)
            return false;
        _repeated += words;
        return true;
    }

    /// <returns>The jump that ends a loop of one short block; -1 if there is no such loop.</returns>
    private int LoopEnd(int head)
    {
        RegisterCachingScope? scope = ScopeOf(head);
        if (scope is null || !_graph.IsEntry(head))
            return -1;
        for (int index = head; index < head + MaxUnrolledLength && ScopeOf(index) == scope; index = _graph.Next(index))
        {
            if (index != head && _graph.IsLeader(index))
                return -1;
            Flow flow = _graph.FlowOf(index);
            if (flow is Flow.JumpIf or Flow.JumpIfNot or Flow.Loop)
                return _graph[index].Target == head ? index : -1;
            if (Flows.EndsBlock(flow))
                return -1;
        }
        return -1;
    }

    /// <returns>The compare that is fused with the jump, or the jump.</returns>
    private int WriteUpTo(int head, int jump)
    {
        int index = head;
        while (index != jump && !(_graph.IsFusedWithNext(index) && _graph.Next(index) == jump))
            index = WriteInstruction(index);
        return index;
    }

    /// <returns>The flag state when the loop continues.</returns>
    private FlagState WriteLoopBranch(int compare, int jump, Label done)
    {
        if (_graph.FlowOf(jump) == Flow.Loop)
        {
            _il.Emit(OpCodes.Ldloc, _counter);
            _il.Emit(OpCodes.Brfalse, done);
            CountDown();
            return FlagState.InLocal;
        }
        WriteConditionOf(compare, jump, done, out FlagState taken);
        return taken;
    }

    /// <summary>Adds a number to a register later.</summary>
    private bool TryDefer(byte register, int step)
    {
        if (!_defers || CurrentScope?.Locals[register] is null)
            return false;
        int sum = unchecked(_deferred.Steps.GetValueOrDefault(register) + step);
        _deferred = _deferred with { Steps = _deferred.Steps.SetItem(register, sum) };
        return true;
    }

    private void WriteDeferred()
    {
        foreach ((int register, int step) in _deferred.Steps)
        {
            LocalBuilder local = CurrentScope!.Locals[register]!;
            _il.Emit(OpCodes.Ldloc, local);
            Number(step);
            _il.Emit(OpCodes.Add);
            _il.Emit(OpCodes.Stloc, local);
        }
        AddFuel(_deferred.Fuel);
        _deferred = Deferred.Nothing;
    }

    private void BranchUnlessFuel(int fuel, Label plain)
    {
        if (!_checksFuel)
            return;
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)fuel);
        _il.Emit(OpCodes.Blt, plain);
    }
}
