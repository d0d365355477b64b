using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

// Jumps, calls and returns: their targets, fuel costs and guards.
internal sealed partial class RegionCompiler
{
    /// <summary>Beyond this length, a jump table is faster than a chain of comparisons.</summary>
    private const int MaxChainLength = 8;

    /// <summary>Returns the distance of an instruction from the entry point that its fuel is counted from.</summary>
    private int DistanceFromEntry(int index) => index - _graph.AnchorOf(index);

    private void AddFuel(long fuel)
    {
        if (fuel != 0 && checksFuel)
            Assign(Fuel, Fuel + fuel);
    }

    private void BranchUnlessFuel(long fuel, Label otherwise)
    {
        if (checksFuel)
            Branch(Fuel, OpCodes.Blt, fuel, otherwise);
    }

    /// <summary>Ends a block that falls through.</summary>
    private void FallInto(int index)
    {
        AddFuel(_graph.AnchorOf(_current) - _graph.AnchorOf(index));
        ContinueAt(index);
    }

    /// <summary>
    /// Emits a taken jump. Straight-line code spends fuel implicitly, and the jump adds the distance that it skips.
    /// Where a slice can end, the fuel variable is one less than the remaining fuel, so its sign decides.
    /// </summary>
    private void GoTo(int target, bool mayEndSlice)
    {
        AddFuel(DistanceFromEntry(target) - DistanceFromEntry(_current) - 1);
        if (mayEndSlice)
            BranchUnlessFuel(0, ExitAt(target, mayEndSlice));
        if (mayEndSlice || !_graph.IsInside(target) || _graph.FlowOf(target) != Flow.Return)
        {
            ContinueAt(target, mayEndSlice);
            return;
        }
        // Duplicate the return for each jump to it, so that the CPU predicts each copy separately.
        int jump = _current;
        PrepareBlock(target);
        _knownFlag = null;
        WriteInstruction(target);
        _current = jump;
    }

    /// <summary>Branches to a block, or exits if it is in another region. The caller has counted the fuel.</summary>
    private void ContinueAt(int index, bool mayEndSlice = false)
    {
        if (_graph.IsInside(index))
            PrepareBlock(index);
        Go(_graph.IsInside(index) ? _blocks[index] : ExitAt(index, mayEndSlice));
    }

    /// <summary>Puts the flag and the registers where a block expects them.</summary>
    private void PrepareBlock(int index)
    {
        if (_graph.IsFlagLive(index))
            StoreFlag(_knownFlag);
        ChangeScope(ScopeOf(_current), ScopeOf(index));
    }

    private void WriteConditionalJump()
    {
        Label notTaken = NewLabel();
        bool? flag = BranchUnlessTaken(_current, notTaken);
        WriteJump();
        Mark(notTaken);
        _knownFlag = flag;
    }

    /// <summary>
    /// Branches to the label where a conditional jump would not be taken, and makes the jump the current instruction.
    /// A comparison and its jump become one branch, so that the flag is written only where it is live.
    /// </summary>
    /// <param name="index">The compare that is fused with the jump, or the jump.</param>
    /// <returns>The <see cref="_knownFlag"/> at the label.</returns>
    private bool? BranchUnlessTaken(int index, Label notTaken)
    {
        _current = index;
        switch (_graph.FlowOf(index))
        {
            case Flow.Loop:
                Branch(_counter, OpCodes.Brfalse, notTaken);
                Assign(_counter, _counter - 1);
                return _knownFlag;
            case Flow.Compare:
                bool wanted = _graph.FlowOf(_graph.Next(index)) != Flow.JumpIfNot;
                (IlExpression left, IlExpression right) = ComparedOperands();
                Branch(left, BranchUnless(CurrentOpcode, wanted), right, notTaken);
                _current = _graph.Next(index);
                _knownFlag = wanted;
                return !wanted;
            case var flow:
                StoreFlag(_knownFlag);
                Branch(_flag, flow == Flow.JumpIfNot ? OpCodes.Brtrue : OpCodes.Brfalse, notTaken);
                _knownFlag = null;
                return null;
        }
    }

    private void WriteJump()
    {
        if (Flows.IsDirectJump(_graph.FlowOf(_current)))
            GoTo(Word.Target, mayEndSlice: Word.Target <= _current);
        else
            WriteRegisterJump();
    }

    private void WriteRegisterJump(Action? arriving = null)
    {
        if (_graph.IsCertain(_current))
        {
            arriving?.Invoke();
            GoTo(_graph.TargetsOf(_current)[0], mayEndSlice: true);
            return;
        }
        IlExpression address = CurrentOpcode switch
        {
            Opcode.Jmpf => _graph.AddressOf(_current) + 2 + A,
            Opcode.Jmpb => _graph.AddressOf(_current) + 2 - A,
            _ => A,
        };
        GoToAddress(address, arriving);
    }

    /// <summary>Jumps to the predicted target that has an address, or exits before the instruction.</summary>
    /// <param name="arriving">Emits the instruction's other effects, once it is certain not to exit.</param>
    private void GoToAddress(IlExpression address, Action? arriving)
    {
        int[] targets = _graph.TargetsOf(_current);
        if (targets.Length > MaxChainLength)
        {
            GoToAddressByTable(address, targets, arriving);
            return;
        }
        Assign(_jumpAddress, address);
        foreach (int target in targets)
        {
            Label other = NewLabel();
            Branch(_jumpAddress, OpCodes.Bne_Un, _graph.AddressOf(target), other);
            arriving?.Invoke();
            GoTo(target, mayEndSlice: true);
            Mark(other);
        }
        Go(Leave());
    }

    private void GoToAddressByTable(IlExpression address, int[] targets, Action? arriving)
    {
        int first = targets.Min();
        var table = new Label[targets.Max() - first + 1];
        Array.Fill(table, Leave());
        foreach (int target in targets)
            table[target - first] = NewLabel();
        Assign(_jumpAddress, address - _graph.AddressOf(first));
        Branch(_jumpAddress & (InstructionSet.WordBytes - 1), OpCodes.Brtrue, Leave());
        Switch(_jumpAddress >>> int.Log2(InstructionSet.WordBytes), table);
        Go(Leave());
        foreach (int target in targets)
        {
            Mark(table[target - first]);
            arriving?.Invoke();
            GoTo(target, mayEndSlice: true);
        }
    }

    private void WriteReturn()
    {
        // The two slots of the call, and the arguments that RETN drops.
        long popped = 2L + Word.Value;
        Branch(_frame, OpCodes.Bgt, _depth, Leave());
        Branch(_frame, OpCodes.Blt, popped, Leave());
        GoToAddress(Slot(_frame, -2), () =>
        {
            Assign(_depth, _frame - popped);
            Assign(_frame, Slot(_frame, -1).ToInt64());
        });
    }

    private static OpCode BranchUnless(Opcode compare, bool wanted) =>
        (compare, wanted) switch
        {
            (Opcode.Eq, true) or (Opcode.Neq, false) => OpCodes.Bne_Un,
            (Opcode.Eq, false) or (Opcode.Neq, true) => OpCodes.Beq,
            (Opcode.Gte, true) => OpCodes.Blt,
            (Opcode.Lte, true) => OpCodes.Bgt,
            (Opcode.Lt, true) => OpCodes.Bge,
            (Opcode.Gt, true) => OpCodes.Ble,
            (Opcode.Ltu, true) => OpCodes.Bge_Un,
            (Opcode.Gtu, true) => OpCodes.Ble_Un,
            (Opcode.Ltu, false) => OpCodes.Blt_Un,
            (Opcode.Gtu, false) => OpCodes.Bgt_Un,
            // Use unordered branches for floats, because a NaN makes every comparison false.
            (Opcode.Gtf64 or Opcode.Neqf64, true) => OpCodes.Ble_Un,
            (Opcode.Gtef64, true) => OpCodes.Blt_Un,
            (Opcode.Ltf64 or Opcode.Eqf64, true) => OpCodes.Bge_Un,
            (Opcode.Ltef64, true) => OpCodes.Bgt_Un,
            (Opcode.Gte or Opcode.Gtef64, false) => OpCodes.Bge,
            (Opcode.Lte or Opcode.Ltef64, false) => OpCodes.Ble,
            (Opcode.Lt or Opcode.Ltf64 or Opcode.Eqf64, false) => OpCodes.Blt,
            (Opcode.Gt or Opcode.Gtf64 or Opcode.Neqf64, false) => OpCodes.Bgt,
            _ => throw new System.Diagnostics.UnreachableException($"{compare} is not a comparison"),
        };
}
