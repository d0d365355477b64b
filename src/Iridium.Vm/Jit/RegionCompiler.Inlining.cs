using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

// Inlined calls. The short paths of a function are compiled again at its call site. Pushed values stay in locals as a
// virtual stack, and return addresses are never stored. A side exit materializes the stack. Slots above the stack depth
// are unspecified, so a path that returns leaves no trace.
internal sealed partial class RegionCompiler
{
    /// <summary>A return of an inlined function.</summary>
    private readonly record struct InlinedReturn(Label Label, bool? Flag, int Spent);

    private readonly List<IlVariable> _slotLocals = [];
    private VirtualStack _virtualStack = VirtualStack.Empty;

    private void WriteInlinedCall(int call)
    {
        int site = _graph.Next(call);
        RegisterCachingScope? scope = ScopeOf(call);
        if (!_graph.IsInside(site) || ScopeOf(site) != scope)
            return;
        if (Inliner.Find(_graph, call, index => ScopeOf(index) == scope, MaxRepeated - _repeated) is not { } path)
            return;
        _repeated += path.Words;

        bool? flag = _knownFlag;
        int spent = DistanceFromEntry(call) + 1;
        Label notInlined = NewLabel();
        BranchUnlessFuel(spent + path.Fuel, notInlined);
        BranchUnlessStack(path.SlotsAbove > _room ? path.SlotsAbove : 0, path.SlotsBelow, notInlined);
        List<InlinedReturn> returns = WritePath(path, VirtualStack.Empty.Call(_graph.AddressOf(site)), spent);
        _current = call;
        foreach (InlinedReturn returned in returns)
        {
            Mark(returned.Label);
            _knownFlag = returned.Flag;
            if (path.Dropped > 0)
                ChangeDepth(-path.Dropped.Value);
            AddFuel(DistanceFromEntry(site) - returned.Spent);
            ContinueAt(site);
        }
        _knownFlag = flag;
        Mark(notInlined);
    }

    /// <param name="spent">The fuel used since the entry point before the outermost call.</param>
    private List<InlinedReturn> WritePath(InlinePath path, VirtualStack stack, int spent)
    {
        switch (path)
        {
            case InlinePath.Instruction instruction:
                WriteInlined(instruction.Index, stack, spent);
                return WritePath(instruction.Next, instruction.After, spent + instruction.Length);
            case InlinePath.Branch branch:
                Label notTaken = NewLabel();
                bool? flag = BranchUnlessTaken(branch.Index, notTaken);
                List<InlinedReturn> returns = WritePath(branch.Taken, stack, spent + branch.Length);
                Mark(notTaken);
                _knownFlag = flag;
                return [.. returns, .. WritePath(branch.NotTaken, stack, spent + branch.Length)];
            case InlinePath.Call call:
                VirtualStack called = stack.Call(_graph.AddressOf(_graph.Next(call.Index)));
                spent = Join(WritePath(call.Function, called, spent + 1));
                return WritePath(call.After, stack.Pop(call.Function.Dropped!.Value)!, spent);
            case InlinePath.SideExit exit:
                Materialize(stack);
                AddFuel(DistanceFromEntry(exit.Index) - spent);
                ContinueAt(exit.Index);
                return [];
            default:
                var returned = new InlinedReturn(NewLabel(), _knownFlag, spent + 1);
                Go(returned.Label);
                return [returned];
        }
    }

    /// <summary>Merges the returns of an inlined function into one flag state and one fuel count.</summary>
    /// <returns>The fuel spent.</returns>
    private int Join(List<InlinedReturn> returns)
    {
        bool agree = returns.All(returned => returned.Flag == returns[0].Flag);
        Label together = NewLabel();
        // Emit the first return last, so that it falls through.
        for (int number = returns.Count - 1; number >= 0; number--)
        {
            Mark(returns[number].Label);
            AddFuel(returns[0].Spent - returns[number].Spent);
            if (!agree)
                StoreFlag(returns[number].Flag);
            if (number > 0)
                Go(together);
        }
        Mark(together);
        _knownFlag = agree ? returns[0].Flag : null;
        return returns[0].Spent;
    }

    private void WriteInlined(int index, VirtualStack stack, int spent)
    {
        _current = index;
        _virtualStack = stack;
        _deferred = Deferred.Nothing with { Fuel = DistanceFromEntry(index) - spent };
        switch (CurrentOpcode)
        {
            case Opcode.Push:
                Assign(InlinedSlot(stack.Count), A);
                break;
            case Opcode.Pop:
                StoreResult(InlinedSlot(stack.Count - 1));
                break;
            case Opcode.Enter:
                for (int slot = 0; slot < Word.Value; slot++)
                    Assign(InlinedSlot(stack.Count + slot), 0);
                break;
            case Opcode.Drop:
                break;
            case Opcode.Lds:
                StoreResult(InlinedSlot(stack.Frame + Word.Value));
                break;
            case Opcode.Sts:
                Assign(InlinedSlot(stack.Frame + Word.Value), A);
                break;
            default:
                if (_graph.FlowOf(index) == Flow.Compare)
                    WriteCompare();
                else if (_graph.FlowOf(index) != Flow.Jump)
                    WriteStraight();
                break;
        }
        _virtualStack = VirtualStack.Empty;
        _deferred = Deferred.Nothing;
    }

    /// <summary>Returns the local that holds a slot above the depth, or a slot of the real stack below it.</summary>
    private IlVariable InlinedSlot(int slot)
    {
        while (_slotLocals.Count <= slot)
            _slotLocals.Add(IlVariable.Local(Il, typeof(int)));
        return slot < 0 ? Slot(_depth, slot) : _slotLocals[slot];
    }

    /// <summary>Stores the virtual stack in the real one.</summary>
    private void Materialize(VirtualStack stack)
    {
        if (stack.Count == 0)
            return;
        for (int slot = 0; slot < stack.Count; slot++)
        {
            (SlotKind kind, int number) = stack.Slots[slot];
            IlExpression value = kind switch
            {
                SlotKind.Value => InlinedSlot(slot),
                SlotKind.ReturnAddress => number,
                SlotKind.OuterFrame => _frame.ToInt32(),
                _ => _depth.ToInt32() + number,
            };
            Assign(Slot(_depth, slot), value);
        }
        Assign(_frame, _depth + (long)stack.Frame);
        ChangeDepth(stack.Count);
    }
}
