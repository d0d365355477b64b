using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

// Bounds-check elimination. In an unrolled loop over the heap, the address is a 64-bit number that is known to be in
// bounds wherever it is used, so an access and the comparison each take one instruction.
internal sealed partial class RegionCompiler
{
    private readonly IlVariable _heapAddress = IlVariable.Local(il, typeof(long));

    /// <summary>The loop being emitted.</summary>
    private BoundsCheckElimination? _elimination;

    /// <summary>The address, with its deferred steps.</summary>
    private IlExpression HeapAddress => _heapAddress + (long)_deferred.StepOf(_elimination!.Address);

    private void WriteWithoutBoundsChecks(BoundsCheckElimination loop, int head, int jump, Label original)
    {
        int words = _graph.Next(jump) - head;
        bool flagIfTaken = _graph.FlowOf(jump) == Flow.JumpIf;

        // The unsigned comparison also proves that the limit is not negative.
        long beyondLimit = loop.Reach - sizeof(int) - (loop.Inclusive ? 0 : 1);
        Branch(Register(loop.Limit).ToUInt64() + beyondLimit, OpCodes.Bgt, _heapTop, original);
        Assign(_heapAddress, Register(loop.Address).ToUInt64());
        _elimination = loop;
        BranchUnlessBelowLimit(loop, original);

        Label again = NewLabel();
        Mark(again);
        List<LoopExit> exits = WriteIterations(head, jump);
        Assign(_heapAddress, HeapAddress);
        _deferred = _deferred.WithoutStep(loop.Address);
        WriteDeferred();
        if (checksFuel)
            Branch(Fuel, OpCodes.Bge, (long)UnrollFactor * words, again);
        else
            Go(again);
        Store(loop.Address, HeapAddress.ToInt32());
        _knownFlag = flagIfTaken;
        ContinueAt(head);

        foreach (LoopExit exit in exits)
        {
            Mark(exit.Label);
            _deferred = exit.Deferred;
            Store(loop.Address, HeapAddress.ToInt32());
            WriteDeferred();
            // A negative address is also below the limit. Leave that case to the original loop.
            Label end = NewLabel();
            Branch(LocalOf(loop.Address)!, OpCodes.Bge, 0, end);
            AddFuel(-words);
            _knownFlag = flagIfTaken;
            ContinueAt(head);
            Mark(end);
            _knownFlag = !flagIfTaken;
            FallInto(_graph.Next(jump));
        }
        _elimination = null;
    }

    /// <summary>Compares unsigned, so an address that went negative or wrapped around is not below the limit.</summary>
    private void BranchUnlessBelowLimit(BoundsCheckElimination loop, Label target) =>
        Branch(HeapAddress, loop.Inclusive ? OpCodes.Bgt_Un : OpCodes.Bge_Un, Register(loop.Limit).ToUInt64(), target);

    /// <summary>Adds a register to the address.</summary>
    /// <returns>True.</returns>
    private bool AdvanceHeapAddress(byte register)
    {
        Assign(_heapAddress, _heapAddress + Register(register).ToInt64());
        return true;
    }
}
