using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

// Bounds-check elimination. In an unrolled loop over the heap, the address is a 64-bit number that is known to be in
// bounds wherever it is used, so an access and the comparison each take one instruction.
internal sealed partial class RegionCompiler
{
    /// <summary>The loop being emitted.</summary>
    private BoundsCheckElimination? _elimination;

    private LocalBuilder? _heapAddress;

    private void WriteWithoutBoundsChecks(BoundsCheckElimination loop, int head, int jump, Label plain)
    {
        int words = _graph.Next(jump) - head;
        Label again = _il.DefineLabel();
        var exits = new List<(Label Label, Deferred Deferred)>();
        _heapAddress ??= _il.DeclareLocal(typeof(long));
        // The unsigned comparison also proves that the limit is not negative.
        LoadRegister(loop.Limit);
        _il.Emit(OpCodes.Conv_U8);
        _il.Emit(OpCodes.Ldc_I8, (long)loop.Reach - sizeof(int) - (loop.Inclusive ? 0 : 1));
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Ldloc, _heapTop);
        _il.Emit(OpCodes.Bgt, plain);
        LoadRegister(loop.Address);
        _il.Emit(OpCodes.Conv_U8);
        _il.Emit(OpCodes.Stloc, _heapAddress);
        _elimination = loop;
        LeaveUnlessBelowLimit(plain);
        _il.MarkLabel(again);
        for (int iteration = 0; iteration < UnrollFactor; iteration++)
        {
            int compare = WriteUpTo(head, jump);
            Label done = _il.DefineLabel();
            _current = compare;
            LeaveUnlessBelowLimit(done);
            exits.Add((done, _deferred));
            _deferred = _deferred with { Fuel = _deferred.Fuel - words };
        }
        LoadHeapAddress();
        _il.Emit(OpCodes.Stloc, _heapAddress);
        _deferred = _deferred with { Steps = _deferred.Steps.Remove(loop.Address) };
        WriteDeferred();
        FlagState taken = _graph.FlowOf(jump) == Flow.JumpIf ? FlagState.Set : FlagState.Clear;
        if (_checksFuel)
        {
            _il.Emit(OpCodes.Ldarg_3);
            _il.Emit(OpCodes.Ldc_I8, (long)UnrollFactor * words);
            _il.Emit(OpCodes.Bge, again);
        }
        else
        {
            _il.Emit(OpCodes.Br, again);
        }
        StoreHeapAddress();
        Continue(head, taken);
        foreach ((Label label, Deferred deferred) in exits)
        {
            _il.MarkLabel(label);
            _deferred = deferred;
            _current = jump;
            _elimination = loop;
            StoreHeapAddress();
            WriteDeferred();
            // A negative address is also below the limit. Leave that case to the original loop.
            Label end = _il.DefineLabel();
            LoadRegister(loop.Address);
            Number(0);
            _il.Emit(OpCodes.Bge, end);
            AddFuel(-words);
            Continue(head, taken);
            _il.MarkLabel(end);
            _flagState = taken == FlagState.Set ? FlagState.Clear : FlagState.Set;
            int after = _graph.Next(jump);
            FallInto(after);
            if (_graph.IsInside(after))
                _il.Emit(OpCodes.Br, LabelOf(after));
        }
    }

    private void Continue(int head, FlagState flag)
    {
        if (_graph.IsFlagLive(head))
            SetFlag(flag);
        _il.Emit(OpCodes.Br, LabelOf(head));
    }

    /// <summary>Compares unsigned, so an address that went negative or wrapped around is not below the limit.</summary>
    private void LeaveUnlessBelowLimit(Label otherwise)
    {
        LoadHeapAddress();
        LoadRegister(_elimination!.Limit);
        _il.Emit(OpCodes.Conv_U8);
        _il.Emit(_elimination.Inclusive ? OpCodes.Bgt_Un : OpCodes.Bge_Un, otherwise);
    }

    /// <summary>The address, with its deferred steps.</summary>
    private void LoadHeapAddress()
    {
        _il.Emit(OpCodes.Ldloc, _heapAddress!);
        if (!_deferred.Steps.TryGetValue(_elimination!.Address, out int step))
            return;
        _il.Emit(OpCodes.Ldc_I8, (long)step);
        _il.Emit(OpCodes.Add);
    }

    /// <summary>Adds a register to the address.</summary>
    /// <returns>True.</returns>
    private bool AdvanceHeapAddress(byte register)
    {
        _il.Emit(OpCodes.Ldloc, _heapAddress!);
        LoadRegister(register);
        _il.Emit(OpCodes.Conv_I8);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Stloc, _heapAddress!);
        return true;
    }

    /// <summary>Puts the address back into its register.</summary>
    private void StoreHeapAddress()
    {
        LoadHeapAddress();
        _il.Emit(OpCodes.Conv_I4);
        _il.Emit(OpCodes.Stloc, CurrentScope!.Locals[_elimination!.Address]!);
        _deferred = _deferred with { Steps = _deferred.Steps.Remove(_elimination.Address) };
        _elimination = null;
    }
}
