using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;
using static Iridium.Vm.Values.FastPaths;

namespace Iridium.Vm.Values;

internal static unsafe partial class ValueInterpreter
{
    /// <summary>
    /// Runs until the slice ends, the program stops, or control returns to a frame that compiled code runs.
    /// </summary>
    /// <remarks>
    /// It is one method so that the instruction, the budget and the window stay in the processor's registers.
    /// </remarks>
    internal static void Loop(ValueMachine machine)
    {
        Op* op = machine.Next;
        long budget = machine.Budget;
        ref Value r = ref machine.Stack.WindowFor(op, ref machine.Stack.Current, machine.Stack.Base);
        Value result;
        int test;
        machine.IsInFastPath = true;

        while (true)
        {
            switch (op->Code)
            {
                case (byte)Opcode.Move:
                    Copy(ref At(ref r, op->A), ref At(ref r, op->B));
                    break;
                case (byte)Opcode.Const:
                    Copy(ref At(ref r, op->A), ref machine.Constants[op->D]);
                    break;
                case Special.Integer:
                    At(ref r, op->A) = new Value(Value.IntegerTag, *(long*)&op->D);
                    break;
                case Special.Float:
                    At(ref r, op->A) = new Value(Value.FloatTag, *(long*)&op->D);
                    break;
                case Special.None:
                    At(ref r, op->A) = new Value(Value.NoneTag, 0);
                    break;
                case Special.Boolean:
                    At(ref r, op->A) = new Value(Value.BooleanTag, *(long*)&op->D);
                    break;
                case (byte)Opcode.Getglobal:
                    result = machine.Globals[op->D];
                    if (result.Ref is null)
                        result = machine.BuiltIns[op->D];
                    goto Result;
                case (byte)Opcode.Setglobal:
                    Copy(ref machine.Globals[op->D], ref At(ref r, op->A));
                    break;
                case (byte)Opcode.Getcell:
                    result = At(ref r, op->B).Ref is CellObject source ? source.Content : default;
                    goto Result;
                case (byte)Opcode.Setcell:
                    if (At(ref r, op->A).Ref is not CellObject cell)
                        goto Slow;
                    Copy(ref cell.Content, ref At(ref r, op->B));
                    break;
                case (byte)Opcode.Check:
                    if (At(ref r, op->A).Ref is null or GrowingString)
                        goto Slow;
                    break;
                case (byte)Opcode.Unbind:
                    At(ref r, op->A) = default;
                    break;
                case (byte)Opcode.Prelude:
                    result = CacheOf(machine, op->E).Member;
                    goto Result;

                case (byte)Opcode.Addv:
                    if (!Add(ref At(ref r, op->A), ref At(ref r, op->B), ref At(ref r, op->C)))
                        goto Slow;
                    break;
                case (byte)Opcode.Subv:
                    if (!Subtract(ref At(ref r, op->A), ref At(ref r, op->B), ref At(ref r, op->C)))
                        goto Slow;
                    break;
                case (byte)Opcode.Mulv:
                    if (!Multiply(ref At(ref r, op->A), ref At(ref r, op->B), ref At(ref r, op->C)))
                        goto Slow;
                    break;
                case (byte)Opcode.Addiv:
                    if (!AddTo(ref At(ref r, op->A), ref At(ref r, op->B), op->D))
                        goto Slow;
                    break;
                case (byte)Opcode.Divv or (byte)Opcode.Floordiv or (byte)Opcode.Mod or (byte)Opcode.Pow:
                case (byte)Opcode.Shlv
                or (byte)Opcode.Shrv
                or (byte)Opcode.Andv
                or (byte)Opcode.Orv
                or (byte)Opcode.Xorv:
                    if (!Arithmetic(ref r, op))
                        goto Slow;
                    break;
                case (byte)Opcode.Neg:
                    if (!Negate(ref At(ref r, op->A), ref At(ref r, op->B)))
                        goto Slow;
                    break;

                case (byte)Opcode.Eqv
                or (byte)Opcode.Ne
                or (byte)Opcode.Ltv
                or (byte)Opcode.Le
                or (byte)Opcode.Gtv
                or (byte)Opcode.Ge:
                    Comparison:
                    test = Compare(ref At(ref r, op->B), ref At(ref r, op->C), op->Plain);
                    goto Test;
                case (byte)Opcode.Is or (byte)Opcode.Isnot:
                    test = AreIdentical(ref At(ref r, op->B), ref At(ref r, op->C)) ^ (op->Plain == Opcode.Is ? 0 : 1);
                    goto Test;
                case (byte)Opcode.In or (byte)Opcode.Notin:
                    test = Contains(ref At(ref r, op->B), At(ref r, op->C).Ref) ^ (op->Plain == Opcode.In ? 0 : 1);
                    goto Test;
                case (byte)Opcode.Notv:
                    test = Truth(ref At(ref r, op->B)) ^ 1;
                    goto Test;
                case Special.CompareJump:
                    if (!AreIntegers(ref r, op))
                        goto Comparison;
                    op++;
                    if (Holds(op[-1].Plain, At(ref r, op[-1].B).Bits, At(ref r, op[-1].C).Bits))
                        break;
                    goto Jump;
                case Special.CompareConstantJump:
                    if (!At(ref r, op[1].B).IsInteger)
                        goto case Special.Integer;
                    op += 2;
                    if (Holds(op[-1].Plain, At(ref r, op[-1].B).Bits, *(long*)&op[-2].D))
                        break;
                    goto Jump;
                case (byte)Opcode.Jump:
                    goto Jump;
                case (byte)Opcode.Jumpf or (byte)Opcode.Jumpt:
                    test = Truth(ref At(ref r, op->A));
                    if (test < 0)
                        goto Slow;
                    if (test == 0 == (op->Plain == Opcode.Jumpf))
                        goto Jump;
                    break;

                case (byte)Opcode.Tuple:
                    result = new Value(NewTuple(machine, ref At(ref r, op->B), op->D), 0);
                    goto Result;
                case (byte)Opcode.List:
                    result = new Value(
                        op->E == 0
                            ? NewList(machine, ref At(ref r, op->B), op->D)
                            : NewListFor(machine, At(ref r, op[op->E].B)),
                        0
                    );
                    goto Result;
                case (byte)Opcode.Cell:
                    result = new Value(NewCell(machine, At(ref r, op->A)), 0);
                    goto Result;
                case (byte)Opcode.Format:
                    if (op->D != 0 || op->C != Op.NoRegister)
                        goto Slow;
                    result = new Value(Strings.StringWithoutRecount(machine, At(ref r, op->B)), 0);
                    goto Result;
                case (byte)Opcode.Getattr:
                {
                    InlineCache cache = CacheOf(machine, op->E);
                    result =
                        At(ref r, op->B).Ref is InstanceObject instance && cache.SlotShape == instance.Shape
                            ? instance.SlotAt(cache.Slot)
                            : ReadCached(machine, cache, At(ref r, op->B));
                    goto Result;
                }
                case (byte)Opcode.Setattr:
                    if (!SetAttribute(CacheOf(machine, op->E), At(ref r, op->A).Ref, At(ref r, op->B)))
                        goto Slow;
                    break;
                case (byte)Opcode.Method or (byte)Opcode.Special:
                    if (!LoadMethod(machine, ref r, op))
                        goto Slow;
                    break;
                case (byte)Opcode.Getitem:
                    result = GetItem(machine, At(ref r, op->B).Ref, At(ref r, op->C));
                    goto Result;
                case Special.ConstantItem:
                    result = At(ref r, op[1].B).Ref is DictObject dict
                        ? ItemByName(machine, dict, machine.Constants[op->D], op + 1)
                        : default;
                    if (result.Ref is null)
                        goto case (byte)Opcode.Const;
                    op++;
                    goto Result;
                case Special.IntegerItem:
                    result = ItemOfSequence(machine, At(ref r, op[1].B).Ref, *(long*)&op->D);
                    if (result.Ref is null)
                        goto case Special.Integer;
                    op++;
                    goto Result;
                case Special.SliceItem:
                    result = SliceItem(machine, At(ref r, op[1].B), ref At(ref r, op->B));
                    if (result.Ref is not null)
                        op++;
                    goto Result;
                case (byte)Opcode.Setitem:
                    if (!SetItem(machine, At(ref r, op->A).Ref, ref At(ref r, op->B), ref At(ref r, op->C)))
                        goto Slow;
                    break;
                case (byte)Opcode.Unpack:
                    if (!Unpack(machine, ref At(ref r, op->A), At(ref r, op->B).Ref, op->D))
                        goto Slow;
                    break;
                case (byte)Opcode.Append:
                    if (At(ref r, op->A).Ref is not ListObject list || !TryAppend(machine, list, ref At(ref r, op->B)))
                        goto Slow;
                    break;
                case (byte)Opcode.Setadd:
                    if (!AddToSet(machine, At(ref r, op->A).Ref, ref At(ref r, op->B)))
                        goto Slow;
                    break;
                case (byte)Opcode.Dictset:
                    if (!AddToDict(machine, At(ref r, op->A).Ref, ref At(ref r, op->B), ref At(ref r, op->C)))
                        goto Slow;
                    break;

                case (byte)Opcode.Iter:
                    if (op->C != 0)
                        goto Slow;
                    result = new Value(Iterate(machine, At(ref r, op->B), isForLoop: op->E != 0), 0);
                    goto Result;
                case Special.NextPair:
                    if (!NextPair(machine, At(ref r, op->B).Ref, ref At(ref r, op[1].A)))
                        goto case (byte)Opcode.Next;
                    op++;
                    break;
                case (byte)Opcode.Next:
                    if (At(ref r, op->B).Ref is IteratorObject iterator)
                    {
                        result = NextItem(iterator);
                        if (result.Ref is null && TryEnd(machine, iterator))
                            goto Jump;
                        goto Result;
                    }
                    if (
                        At(ref r, op->B).Ref is not GeneratorObject generator
                        || !Generators.TryResume(machine, generator, op, budget)
                    )
                        goto Slow;
                    goto Switched;
                case (byte)Opcode.Yield:
                    if (!Generators.TryYield(machine, op, budget))
                        goto Slow;
                    goto Switched;

                case (byte)Opcode.Callv
                or Special.CallMethod:
                {
                    // After METHOD, the first argument is the receiver, or is unbound if there is none.
                    ref Value first = ref At(ref r, op->A + Op.Bytes);
                    int count = op->B + (op->C != 0 ? 1 : 0);
                    if (op->C != 0 && first.Ref is null)
                        goto case Special.CallNamed;
                    object? callee = At(ref r, op->A).Ref;
                    if (
                        callee is NativeFunction { FastPath: not FastPath.None } native
                        && (result = CallBuiltIn(machine, native.FastPath, ref first, count)).Ref is not null
                    )
                        goto Result;
                    if (callee is not FunctionObject function || function.Body.PlainArguments != count)
                        goto case Special.CallNamed;
                    if (!TryPush(machine, op, function.Body))
                        goto case Special.CallNamed;
                    Span<Value> registers = machine.Stack.StackWindow(machine.Stack.Base);
                    r = ref registers[0];
                    if (!Unsafe.AreSame(ref r, ref first))
                        CopyArguments(ref r, ref first, count);
                    FillFrame(registers, function);
                    budget += (byte*)function.Body.Start - (byte*)op - Op.Bytes;
                    op = function.Body.Start;
                    goto Arrive;
                }
                case Special.CallNamed:
                    machine.Budget = budget;
                    if (!CompiledSteps.PerformCall(machine, op))
                        goto Moved;
                    goto Performed;
                case Special.ReturnNone:
                    if (!ReturnsPlainly(machine, mayConstruct: true))
                        goto case Special.None;
                    result = Value.None;
                    op++;
                    goto Return;
                case (byte)Opcode.Return:
                    if (!ReturnsPlainly(machine, mayConstruct: false))
                        goto Slow;
                    result = At(ref r, op->A);
                    goto Return;

                case Special.Observed:
                    machine.Program.FunctionAt(op).Tiering?.Record(machine, op);
                    goto Slow;
                case Special.Compiled:
                    // Entering can fail, which would end the slice here if its fuel is used up, although no jump or
                    // call has led here.
                    if (budget <= (long)op || machine.Program.FunctionAt(op).Compiled is not { } compiled)
                        goto Slow;
                    machine.Next = op;
                    machine.Budget = budget;
                    if (!compiled.TryEnter(machine))
                        return;
                    goto Moved;

                default:
                    goto Slow;
            }
            op++;
            continue;

            Result:
            if (result.Ref is null)
                goto Slow;
            Put(ref At(ref r, op->A), result);
            op++;
            continue;

            Test:
            if (test < 0)
                goto Slow;
            At(ref r, op->A) = new Value(Value.BooleanTag, test);
            op++;
            continue;

            Return:
            {
                ref Frame frame = ref machine.Stack.Frames[machine.Stack.Depth--];
                machine.Stack.Base = frame.CallerBase;
                ref Frame caller = ref machine.Stack.Current;
                caller.FirstMoved = 0;
                r = ref machine.Stack.WindowFor(frame.Call, ref caller, frame.CallerBase);
                // A newly constructed object is already in its register.
                if (frame.Kind == ReturnKind.Store)
                    Put(ref At(ref r, frame.Call->A), result);
                frame.Kind = ReturnKind.Store;
                budget += (byte*)frame.Call - (byte*)op;
                op = frame.Call + 1;
                goto Arrive;
            }

            Jump:
            budget += op->D - Op.Bytes;
            op = (Op*)((byte*)op + op->D);
            Arrive:
            if (budget > (long)op)
                continue;
            machine.Next = op;
            machine.Budget = budget;
            return;

            Slow:
            machine.Budget = budget;
            if (!CompiledSteps.Perform(machine, op))
                goto Moved;
            Performed:
            budget = machine.Budget;
            // The stack might have been reallocated.
            r = ref machine.Stack.WindowFor(op, ref machine.Stack.Current, machine.Stack.Base);
            op++;
            continue;

            Moved:
            while (
                machine.Settle() > (long)machine.Next
                && machine.Continuation.HasPending
                && machine.Stopped == Stop.OutOfFuel
            )
                machine.Continuation.RunPending(machine);
            if (machine.Stopped != Stop.OutOfFuel)
                return;
            machine.IsInFastPath = true;
            Switched:
            if (machine.Stack.Current.Locals is not null)
                return;
            op = machine.Next;
            budget = machine.Budget;
            r = ref machine.Stack.WindowFor(op, ref machine.Stack.Current, machine.Stack.Base);
            goto Arrive;
        }
    }

    /// <summary>A generator's registers are not on the machine's stack, where the frame of its callee begins.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void CopyArguments(ref Value to, ref Value from, int count) => CopyRange(ref to, ref from, count);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool AreIntegers(ref Value r, Op* op) => At(ref r, op->B).IsInteger && At(ref r, op->C).IsInteger;

    /// <summary>Applies EQV … GE to integers, without a branch.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Holds(Opcode comparison, long left, long right)
    {
        // Three bits for each comparison, from the lowest: whether it holds for less, for equal and for greater.
        const int Outcomes = 0b110_100_011_001_101_010;
        int outcome = (left >= right ? 1 : 0) + (left > right ? 1 : 0);
        return (Outcomes >> 3 * (comparison - Opcode.Eqv) + outcome & 1) != 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool LoadMethod(ValueMachine machine, ref Value r, Op* op)
    {
        Value self = At(ref r, op->B);
        InlineCache cache = CacheOf(machine, op->E);
        if (cache.MethodShape is null || cache.MethodShape != ShapeOf(machine, self))
            return LoadCached(machine, cache, self, ref At(ref r, op->A));
        Put(ref At(ref r, op->A + Op.Bytes), self);
        Copy(ref At(ref r, op->A), ref cache.Member);
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Value NextItem(IteratorObject iterator) =>
        iterator.Kind == IteratorKind.List
        && iterator.Source.Ref is ListObject list
        && (ulong)iterator.Position < (ulong)list.Length
            ? list.Array[(int)iterator.Position++]
            : iterator.TakePlain();

    /// <summary>Pushes a frame for a simple call if there is room.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryPush(ValueMachine machine, Op* op, FunctionBody body)
    {
        int window = machine.Stack.Base + (op->A >> 4) + 1;
        int depth = machine.Stack.Depth + 1;
        int top = window + body.Registers;
        if (depth >= machine.Stack.PlainFrames || top + CallStack.Margin > machine.Stack.Values.Length)
            return false;
        ref Frame frame = ref machine.Stack.Frames[depth];
        frame.Call = op;
        frame.CallerBase = machine.Stack.Base;
        frame.Top = top;
        machine.Stack.Base = window;
        machine.Stack.Depth = depth;
        return true;
    }

    /// <summary>
    /// Whether the current frame needs no cleanup, and its caller is interpreted and only stores the result.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool ReturnsPlainly(ValueMachine machine, bool mayConstruct)
    {
        ref Frame frame = ref machine.Stack.Current;
        return !frame.IsSpecial
            && (frame.Kind == ReturnKind.Store || mayConstruct && frame.Kind == ReturnKind.Construct)
            && machine.Stack.Frames[machine.Stack.Depth - 1].Locals is null;
    }
}
