using System.Reflection.Emit;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

// Inlined calls. The short paths of a function are compiled again at its call site. Pushed values stay in locals as a
// virtual stack, and return addresses are never stored. A side exit materializes the stack. Slots above the stack depth
// are unspecified, so a path that returns leaves no trace.
internal sealed partial class RegionCompiler
{
    /// <summary>A return of an inlined function.</summary>
    private readonly record struct InlinedReturn(Label Label, FlagState Flag, int Spent);

    private readonly List<LocalBuilder> _slotLocals = [];
    private VirtualStack _virtualStack = VirtualStack.Empty;
    private int _inlinedCall;

    private void WriteInlinedCall(int call)
    {
        int site = _graph.Next(call);
        RegisterCachingScope? scope = ScopeOf(call);
        if (!_graph.IsInside(site) || ScopeOf(site) != scope)
            return;
        int maxWords = MaxRepeated - _repeated;
        if (Inliner.Find(_graph, call, index => ScopeOf(index) == scope, maxWords) is not { } path)
            return;
        _repeated += path.Words;
        FlagState flag = _flagState;
        int room = _room;
        Label plain = _il.DefineLabel();
        BranchUnlessFuel(path.Fuel + 1 + Shift(call), plain);
        BranchUnlessStack(path, plain);
        _inlinedCall = call;
        var returns = new List<InlinedReturn>();
        WritePath(path, VirtualStack.Empty.Call(_graph.AddressOf(site)), spent: 1, returns);
        _current = call;
        foreach (InlinedReturn returned in returns)
        {
            _il.MarkLabel(returned.Label);
            _flagState = returned.Flag;
            if (path.Dropped > 0)
                ChangeDepth(-path.Dropped.Value);
            ContinueAt(site, returned.Spent);
        }
        _current = call;
        _flagState = flag;
        _room = room;
        _il.MarkLabel(plain);
    }

    private void BranchUnlessStack(InlinePath path, Label plain)
    {
        if (path.SlotsBelow > 0)
        {
            _il.Emit(OpCodes.Ldloc, _depth);
            _il.Emit(OpCodes.Ldc_I8, (long)path.SlotsBelow);
            _il.Emit(OpCodes.Blt, plain);
        }
        if (path.Grown <= _room)
            return;
        _il.Emit(OpCodes.Ldloc, _depth);
        _il.Emit(OpCodes.Ldloc, _stackRoom);
        _il.Emit(OpCodes.Ldc_I8, (long)path.Grown - SlotsRequested);
        _il.Emit(OpCodes.Sub);
        _il.Emit(OpCodes.Bgt, plain);
    }

    private void WritePath(InlinePath path, VirtualStack stack, int spent, List<InlinedReturn> returns)
    {
        while (true)
        {
            switch (path)
            {
                case InlinePath.SideExit exit:
                    Materialize(stack);
                    ContinueAt(exit.Index, spent);
                    return;
                case InlinePath.Return:
                    var returned = new InlinedReturn(_il.DefineLabel(), _flagState, spent + 1);
                    _il.Emit(OpCodes.Br, returned.Label);
                    returns.Add(returned);
                    return;
                case InlinePath.Branch branch:
                    Label not = _il.DefineLabel();
                    WriteConditionOf(branch.Compare, branch.Jump, not, out FlagState taken);
                    int after = spent + (branch.Compare == branch.Jump ? 1 : 2);
                    _flagState = taken;
                    WritePath(branch.Taken, stack, after, returns);
                    _il.MarkLabel(not);
                    _flagState = taken == FlagState.Set ? FlagState.Clear : FlagState.Set;
                    path = branch.Not;
                    spent = after;
                    break;
                case InlinePath.Call call:
                    var inner = new List<InlinedReturn>();
                    VirtualStack called = stack.Call(_graph.AddressOf(_graph.Next(call.Index)));
                    WritePath(call.Function, called, spent + 1, inner);
                    stack = stack.Pop(call.Function.Dropped!.Value)!;
                    path = call.After;
                    spent = Join(inner);
                    break;
                case InlinePath.Instruction instruction:
                    stack = WriteInlined(instruction.Index, stack, spent);
                    path = instruction.Next;
                    spent = spent + _graph.Next(instruction.Index) - instruction.Index;
                    break;
            }
        }
    }

    /// <summary>Merges the returns of an inlined function into one flag state and one fuel count.</summary>
    /// <returns>The fuel spent.</returns>
    private int Join(List<InlinedReturn> returns)
    {
        bool agree = returns.All(returned => returned.Flag == returns[0].Flag);
        Label together = _il.DefineLabel();
        // Emit the first return last, so that it falls through.
        for (int number = returns.Count - 1; number >= 0; number--)
        {
            _il.MarkLabel(returns[number].Label);
            AddFuel(returns[0].Spent - returns[number].Spent);
            if (!agree && returns[number].Flag != FlagState.InLocal)
                SetFlag(returns[number].Flag);
            if (number > 0)
                _il.Emit(OpCodes.Br, together);
        }
        _il.MarkLabel(together);
        _flagState = agree ? returns[0].Flag : FlagState.InLocal;
        return returns[0].Spent;
    }

    private VirtualStack WriteInlined(int index, VirtualStack stack, int spent)
    {
        _current = index;
        _virtualStack = stack;
        _deferred = Deferred.Nothing with { Fuel = Shift(index) - Shift(_inlinedCall) - spent };
        ref Decoded word = ref _graph[index];
        switch ((Opcode)word.Code)
        {
            case Opcode.Push:
                LoadRegister(word.A);
                _il.Emit(OpCodes.Stloc, SlotLocal(stack.Count));
                stack = stack.Push();
                break;
            case Opcode.Pop:
                byte to = word.A;
                Store(to, () => _il.Emit(OpCodes.Ldloc, SlotLocal(stack.Count - 1)));
                stack = stack.Pop(1)!;
                break;
            case Opcode.Enter:
                for (int slot = 0; slot < word.Value; slot++)
                {
                    Number(0);
                    _il.Emit(OpCodes.Stloc, SlotLocal(stack.Count));
                    stack = stack.Push();
                }
                break;
            case Opcode.Drop:
                stack = stack.Pop(word.Value)!;
                break;
            case Opcode.Lds:
                WriteSlotLoad(word.A, stack.Frame + word.Value);
                break;
            case Opcode.Sts:
                WriteSlotStore(word.A, stack.Frame + word.Value);
                break;
            default:
                if (_graph.FlowOf(index) == Flow.Compare)
                    WriteCompare(index);
                else if (_graph.FlowOf(index) != Flow.Jump)
                    WriteStraight(index, ref word);
                break;
        }
        _virtualStack = VirtualStack.Empty;
        _deferred = Deferred.Nothing;
        return stack;
    }

    private void WriteSlotLoad(byte register, int slot) => Store(register, () =>
        {
            if (slot >= 0)
            {
                _il.Emit(OpCodes.Ldloc, SlotLocal(slot));
                return;
            }
            StackAddress(() => _il.Emit(OpCodes.Ldloc, _depth), slot);
            _il.Emit(OpCodes.Ldind_I4);
        });

    private void WriteSlotStore(byte register, int slot)
    {
        if (slot >= 0)
        {
            LoadRegister(register);
            _il.Emit(OpCodes.Stloc, SlotLocal(slot));
            return;
        }
        StackAddress(() => _il.Emit(OpCodes.Ldloc, _depth), slot);
        LoadRegister(register);
        _il.Emit(OpCodes.Stind_I4);
    }

    /// <summary>The local that holds the value of a slot above the depth.</summary>
    private LocalBuilder SlotLocal(int slot)
    {
        while (_slotLocals.Count <= slot)
            _slotLocals.Add(_il.DeclareLocal(typeof(int)));
        return _slotLocals[slot];
    }

    /// <summary>Stores the virtual stack in the real one.</summary>
    private void Materialize(VirtualStack stack)
    {
        if (stack.Count == 0)
            return;
        for (int slot = 0; slot < stack.Count; slot++)
        {
            (SlotKind kind, int number) = stack.Slots[slot];
            StackAddress(() => _il.Emit(OpCodes.Ldloc, _depth), slot);
            switch (kind)
            {
                case SlotKind.Value:
                    _il.Emit(OpCodes.Ldloc, SlotLocal(slot));
                    break;
                case SlotKind.ReturnAddress:
                    Number(number);
                    break;
                case SlotKind.OuterFrame:
                    _il.Emit(OpCodes.Ldloc, _frame);
                    _il.Emit(OpCodes.Conv_I4);
                    break;
                default:
                    _il.Emit(OpCodes.Ldloc, _depth);
                    _il.Emit(OpCodes.Conv_I4);
                    Number(number);
                    _il.Emit(OpCodes.Add);
                    break;
            }
            _il.Emit(OpCodes.Stind_I4);
        }
        _il.Emit(OpCodes.Ldloc, _depth);
        _il.Emit(OpCodes.Ldc_I8, (long)stack.Frame);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Stloc, _frame);
        ChangeDepth(stack.Count);
    }

    /// <summary>Branches to the label where the jump would not be taken.</summary>
    private void WriteConditionOf(int compare, int jump, Label not, out FlagState taken)
    {
        bool wanted = _graph.FlowOf(jump) == Flow.JumpIf;
        taken = wanted ? FlagState.Set : FlagState.Clear;
        _current = compare;
        if (compare != jump)
        {
            LoadCompared(compare);
            _il.Emit(BranchUnless((Opcode)_graph[compare].Code, wanted), not);
            return;
        }
        if (_flagState != FlagState.InLocal)
            SetFlag(_flagState);
        _il.Emit(OpCodes.Ldloc, _flag);
        _il.Emit(wanted ? OpCodes.Brfalse : OpCodes.Brtrue, not);
    }

    private void ContinueAt(int index, int spent)
    {
        AddFuel(Shift(index) - Shift(_inlinedCall) - spent);
        if (_flagState != FlagState.InLocal && _graph.IsFlagLive(index))
            SetFlag(_flagState);
        if (!_graph.IsInside(index))
        {
            _il.Emit(OpCodes.Br, ExitAt(index, CurrentScope, _flagState, charged: false));
            return;
        }
        ChangeScope(CurrentScope, ScopeOf(index));
        _il.Emit(OpCodes.Br, LabelOf(index));
    }
}
