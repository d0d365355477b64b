using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The loop that runs values. It does by itself what is frequent and quick, between numbers, lists, plain calls and attributes that
/// it has met before; everything else is <see cref="ValueMachine.Execute"/>.
/// </summary>
/// <remarks>
/// Fuel costs nothing on the straight way: <c>budget</c> is the address up to which the code could run on without a jump, so walking
/// on spends fuel by itself, and a taken jump adds its distance. It is compared where a jump or a call arrives.
/// </remarks>
internal static unsafe partial class ValueInterpreter
{
    /// <summary>As <see cref="IEngine.Run"/>, for programs of version 2.</summary>
    /// <param name="machine">One that has not ended.</param>
    /// <param name="fuel">For the slice.</param>
    /// <param name="effects">What the program wishes.</param>
    /// <param name="hot">Looks where the program is from time to time, and compiles what it finds often.</param>
    public static RunResult Run(Machine machine, long fuel, List<VmEffect> effects, HotBodies? hot = null)
    {
        ValueMachine values = machine.Values!;
        values.Effects = effects;
        values.OutputEnd = values.Output + machine.Limits.SliceOutputBytes;
        long part = hot is null ? fuel : Math.Min(fuel, HotBodies.Interval);
        long given = part;
        values.Budget = (long)values.Next + given * Op.Bytes;
        while (true)
        {
            while (values.Stopped == Stop.OutOfFuel && values.Budget > (long)values.Next)
            {
                Guard(values, static values =>
                {
                    if (values.HasPending) values.RunPending();
                    else Loop(values);
                });
            }
            hot?.Look(values, part);
            if (given == fuel || values.Stopped != Stop.OutOfFuel || values.Output >= values.OutputEnd) break;
            part = Math.Min(fuel - given, HotBodies.Interval);
            given += part;
            values.Budget += part * Op.Bytes;
        }
        long used = given - (values.Budget + values.Withheld - (long)values.Next) / Op.Bytes;
        values.Withheld = 0;
        return Report(machine, used);
    }

    /// <summary>Runs one instruction, as it stands in the image.</summary>
    public static RunResult Step(Machine machine, List<VmEffect> effects)
    {
        ValueMachine values = machine.Values!;
        values.Effects = effects;
        values.OutputEnd = long.MaxValue;
        values.Budget = (long)values.Next + Op.Bytes;
        if (!values.HasPending) values.Meter.BeginInstruction();
        Guard(values, static values =>
        {
            if (values.HasPending) values.RunPending();
            else if (values.Execute(values.Next)) values.Next++;
        });
        return Report(machine, 1 - (values.Budget - (long)values.Next) / Op.Bytes);
    }

    public static void Interrupt(Machine machine)
    {
        Guard(machine.Values!, static values => values.Interrupt());
        Report(machine, 0);
    }

    /// <summary>Tells the machine how its values stand.</summary>
    internal static RunResult Report(Machine machine, long used)
    {
        ValueMachine values = machine.Values!;
        machine.Fuel += used;
        machine.Output = values.Output;
        if (values.Stopped == Stop.Waiting) machine.Request = values.Request;
        int code = values.Stopped switch { Stop.Raised => 1, Stop.Crashed => (int)values.Fault, _ => values.ExitCode };
        return machine.Last = new RunResult(values.Stopped, values.Fault, code, used);
    }

    /// <summary>Lets code run that may throw what is the program's business.</summary>
    private static void Guard(ValueMachine machine, Action<ValueMachine> run)
    {
        try
        {
            // To raise an exception may raise another, or pass a limit.
            for (ExceptionObject? raised = Catch(machine, run); raised is not null;) raised = Throw(machine, raised);
            machine.Settle();
        }
        catch (MemoryLimitException)
        {
            machine.End(Fault.HeapLimit);
        }
        catch (OutputLimitException)
        {
            machine.End(Fault.OutputLimit);
        }
        catch (WorkLimitException)
        {
            machine.End(Fault.WorkLimit);
        }
    }

    private static ExceptionObject? Throw(ValueMachine machine, ExceptionObject raised)
    {
        machine.Meter.Work(ProgramError.Fuel);
        return Catch(machine, values => values.Throw(raised));
    }

    private static ExceptionObject? Catch(ValueMachine machine, Action<ValueMachine> run)
    {
        try
        {
            run(machine);
            return null;
        }
        catch (ProgramError error)
        {
            return error.Raised;
        }
        catch (Exception fault) when (IsNativeFault(fault))
        {
            // A fault in one of a thousand native functions ends the program that met it, and not its host.
            machine.NativeFault = fault;
            return new ExceptionObject(Classes.Of(ErrorKind.SystemError), $"internal error ({fault.GetType().Name})");
        }
    }

    internal static bool IsNativeFault(Exception fault) => fault is InvalidCastException or ArgumentException
        or IndexOutOfRangeException or NullReferenceException or ArithmeticException or FormatException
        or InvalidOperationException or KeyNotFoundException;

    /// <summary>Runs until the slice is over or the program stops.</summary>
    private static void Loop(ValueMachine machine)
    {
        Op* op = machine.Next;
        long budget = machine.Budget;
        ref Value r = ref machine.Window;

        while (true)
        {
            switch (op->Code)
            {
                case (byte)Opcode.Move:
                    Copy(ref At(ref r, op->A), ref At(ref r, op->B));
                    break;
                case (byte)Opcode.Const:
                    Copy(ref At(ref r, op->A), ref Item(machine.Constants, op->D));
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
                {
                    ref Value global = ref Item(machine.Globals, op->D);
                    if (global.Ref is null)
                    {
                        global = ref Item(machine.BuiltIns, op->D);
                        if (global.Ref is null) goto Slow;
                    }
                    Copy(ref At(ref r, op->A), ref global);
                    break;
                }
                case (byte)Opcode.Setglobal:
                    Copy(ref Item(machine.Globals, op->D), ref At(ref r, op->A));
                    break;
                case (byte)Opcode.Getcell:
                {
                    if (At(ref r, op->B).Ref is not CellObject cell || cell.Content.Ref is null) goto Slow;
                    Copy(ref At(ref r, op->A), ref cell.Content);
                    break;
                }
                case (byte)Opcode.Setcell:
                {
                    if (At(ref r, op->A).Ref is not CellObject cell) goto Slow;
                    Copy(ref cell.Content, ref At(ref r, op->B));
                    break;
                }
                case (byte)Opcode.Check:
                    if (At(ref r, op->A).Ref is null) goto Slow;
                    break;

                case (byte)Opcode.Addv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref == Value.IntegerTag && y.Ref == Value.IntegerTag)
                    {
                        long sum = x.Bits + y.Bits;
                        if (((x.Bits ^ sum) & (y.Bits ^ sum)) < 0) goto Slow;
                        At(ref r, op->A) = new Value(Value.IntegerTag, sum);
                        break;
                    }
                    if (!BothFloat(ref x, ref y, out double a, out double b)) goto Slow;
                    At(ref r, op->A) = a + b;
                    break;
                }
                case (byte)Opcode.Subv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref == Value.IntegerTag && y.Ref == Value.IntegerTag)
                    {
                        long difference = x.Bits - y.Bits;
                        if (((x.Bits ^ y.Bits) & (x.Bits ^ difference)) < 0) goto Slow;
                        At(ref r, op->A) = new Value(Value.IntegerTag, difference);
                        break;
                    }
                    if (!BothFloat(ref x, ref y, out double a, out double b)) goto Slow;
                    At(ref r, op->A) = a - b;
                    break;
                }
                case (byte)Opcode.Mulv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref == Value.IntegerTag && y.Ref == Value.IntegerTag)
                    {
                        long high = Math.BigMul(x.Bits, y.Bits, out long product);
                        if (high != product >> 63) goto Slow;
                        At(ref r, op->A) = new Value(Value.IntegerTag, product);
                        break;
                    }
                    if (!BothFloat(ref x, ref y, out double a, out double b)) goto Slow;
                    At(ref r, op->A) = a * b;
                    break;
                }
                case (byte)Opcode.Divv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (Quick.IsLarge(ref x) || Quick.IsLarge(ref y)) goto Slow;
                    if (!BothFloat(ref x, ref y, out double a, out double b) || b == 0) goto Slow;
                    At(ref r, op->A) = a / b;
                    break;
                }
                case (byte)Opcode.Floordiv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag || y.Bits <= 0) goto Slow;
                    long quotient = x.Bits / y.Bits;
                    if (x.Bits < 0 && quotient * y.Bits != x.Bits) quotient--;
                    At(ref r, op->A) = new Value(Value.IntegerTag, quotient);
                    break;
                }
                case (byte)Opcode.Mod:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag || y.Bits <= 0) goto Slow;
                    long rest = x.Bits % y.Bits;
                    At(ref r, op->A) = new Value(Value.IntegerTag, rest < 0 ? rest + y.Bits : rest);
                    break;
                }
                case (byte)Opcode.Andv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = new Value(Value.IntegerTag, x.Bits & y.Bits);
                    break;
                }
                case (byte)Opcode.Addiv:
                {
                    ref Value x = ref At(ref r, op->B);
                    long sum = x.Bits + op->D;
                    if (x.Ref != Value.IntegerTag || ((x.Bits ^ sum) & (op->D ^ sum)) < 0) goto Slow;
                    At(ref r, op->A) = new Value(Value.IntegerTag, sum);
                    break;
                }

                case (byte)Opcode.Eqv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = x.Bits == y.Bits;
                    break;
                }
                case (byte)Opcode.Ne:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = x.Bits != y.Bits;
                    break;
                }
                case (byte)Opcode.Ltv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = x.Bits < y.Bits;
                    break;
                }
                case (byte)Opcode.Le:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = x.Bits <= y.Bits;
                    break;
                }
                case (byte)Opcode.Gtv:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = x.Bits > y.Bits;
                    break;
                }
                case (byte)Opcode.Ge:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    At(ref r, op->A) = x.Bits >= y.Bits;
                    break;
                }
                case (byte)Opcode.Is:
                {
                    // None, truth values, and most objects. Texts and large integers may be equal without being one object.
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.NoneTag && y.Ref != Value.NoneTag) goto Slow;
                    At(ref r, op->A) = x.Ref == y.Ref;
                    break;
                }
                case (byte)Opcode.Isnot:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.NoneTag && y.Ref != Value.NoneTag) goto Slow;
                    At(ref r, op->A) = x.Ref != y.Ref;
                    break;
                }

                case Special.CompareJump + 0:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    op++;
                    if (x.Bits == y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 1:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    op++;
                    if (x.Bits != y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 2:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    op++;
                    if (x.Bits < y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 3:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    op++;
                    if (x.Bits <= y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 4:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    op++;
                    if (x.Bits > y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 5:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Slow;
                    op++;
                    if (x.Bits >= y.Bits) break;
                    goto Jump;
                }
                case Special.CompareConstantJump + 0:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    if (x.Ref != Value.IntegerTag) goto case Special.Integer;
                    bool holds = x.Bits == *(long*)&op->D;
                    op += 2;
                    if (holds) break;
                    goto Jump;
                }
                case Special.CompareConstantJump + 1:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    if (x.Ref != Value.IntegerTag) goto case Special.Integer;
                    bool holds = x.Bits != *(long*)&op->D;
                    op += 2;
                    if (holds) break;
                    goto Jump;
                }
                case Special.CompareConstantJump + 2:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    if (x.Ref != Value.IntegerTag) goto case Special.Integer;
                    bool holds = x.Bits < *(long*)&op->D;
                    op += 2;
                    if (holds) break;
                    goto Jump;
                }
                case Special.CompareConstantJump + 3:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    if (x.Ref != Value.IntegerTag) goto case Special.Integer;
                    bool holds = x.Bits <= *(long*)&op->D;
                    op += 2;
                    if (holds) break;
                    goto Jump;
                }
                case Special.CompareConstantJump + 4:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    if (x.Ref != Value.IntegerTag) goto case Special.Integer;
                    bool holds = x.Bits > *(long*)&op->D;
                    op += 2;
                    if (holds) break;
                    goto Jump;
                }
                case Special.CompareConstantJump + 5:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    if (x.Ref != Value.IntegerTag) goto case Special.Integer;
                    bool holds = x.Bits >= *(long*)&op->D;
                    op += 2;
                    if (holds) break;
                    goto Jump;
                }
                case Special.MultiplyConstant:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    long high = Math.BigMul(x.Bits, *(long*)&op->D, out long product);
                    if (x.Ref != Value.IntegerTag || high != product >> 63) goto case Special.Integer;
                    op++;
                    At(ref r, op->A) = new Value(Value.IntegerTag, product);
                    break;
                }
                case Special.DivideConstant:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    long divisor = *(long*)&op->D;
                    if (x.Ref != Value.IntegerTag || divisor <= 0) goto case Special.Integer;
                    long quotient = x.Bits / divisor;
                    if (x.Bits < 0 && quotient * divisor != x.Bits) quotient--;
                    op++;
                    At(ref r, op->A) = new Value(Value.IntegerTag, quotient);
                    break;
                }
                case Special.RestConstant:
                {
                    ref Value x = ref At(ref r, op[1].B);
                    long divisor = *(long*)&op->D;
                    if (x.Ref != Value.IntegerTag || divisor <= 0) goto case Special.Integer;
                    long rest = x.Bits % divisor;
                    op++;
                    At(ref r, op->A) = new Value(Value.IntegerTag, rest < 0 ? rest + divisor : rest);
                    break;
                }

                case (byte)Opcode.Jump:
                    goto Jump;
                case (byte)Opcode.Jumpf:
                {
                    ref Value x = ref At(ref r, op->A);
                    if (x.Ref != Value.BooleanTag && x.Ref != Value.IntegerTag && x.Ref != Value.NoneTag) goto Slow;
                    if (x.Bits == 0) goto Jump;
                    break;
                }
                case (byte)Opcode.Jumpt:
                {
                    ref Value x = ref At(ref r, op->A);
                    if (x.Ref != Value.BooleanTag && x.Ref != Value.IntegerTag && x.Ref != Value.NoneTag) goto Slow;
                    if (x.Bits != 0) goto Jump;
                    break;
                }

                case (byte)Opcode.Next:
                {
                    if (At(ref r, op->B).Ref is not IteratorObject iterator) goto Slow;
                    if (iterator.Kind == IteratorKind.Range)
                    {
                        if (iterator.Expected <= 0) goto Jump;
                        iterator.Expected--;
                        At(ref r, op->A) = new Value(Value.IntegerTag, iterator.Position);
                        iterator.Position += iterator.Step;
                        break;
                    }
                    if (iterator.Kind != IteratorKind.List || iterator.Source.Ref is not ListObject list) goto Slow;
                    if ((ulong)iterator.Position >= (ulong)list.Length) goto Slow;
                    Copy(ref At(ref r, op->A), ref Item(list.Array, (int)iterator.Position++));
                    break;
                }

                case (byte)Opcode.Getattr:
                {
                    if (At(ref r, op->B).Ref is not InstanceObject instance) goto Slow;
                    ref Inline found = ref CacheOf(machine, op->E);
                    if (found.SlotShape != instance.Shape) goto Slow;
                    Copy(ref At(ref r, op->A), ref Item(instance.Slots, found.Slot));
                    break;
                }
                case (byte)Opcode.Setattr:
                {
                    if (At(ref r, op->A).Ref is not InstanceObject instance) goto Slow;
                    ref Inline found = ref CacheOf(machine, op->E);
                    if (found.SlotShape != instance.Shape)
                    {
                        if (found.Before != instance.Shape || (uint)found.Slot >= (uint)instance.Slots.Length) goto Slow;
                        instance.Shape = found.After!;
                    }
                    Copy(ref Item(instance.Slots, found.Slot), ref At(ref r, op->B));
                    break;
                }
                case (byte)Opcode.Method:
                {
                    ref Value self = ref At(ref r, op->B);
                    ref Inline found = ref CacheOf(machine, op->E);
                    if (self.Ref is InstanceObject instance)
                    {
                        if (found.MethodShape != instance.Shape) goto Slow;
                    }
                    else if (self.Ref is string)
                    {
                        if (found.MethodShape != machine.TextShape) goto Slow;
                    }
                    else if (IsTag(self.Ref) || found.MethodShape != Unsafe.As<HeapObject>(self.Ref!).Shape) goto Slow;
                    ref Value callee = ref At(ref r, op->A);
                    Copy(ref Unsafe.Add(ref callee, 1), ref self);
                    callee = new Value(found.Method, 0);
                    break;
                }

                case (byte)Opcode.Getitem:
                {
                    ref Value key = ref At(ref r, op->C);
                    if (At(ref r, op->B).Ref is not ListObject list)
                    {
                        if (At(ref r, op->B).Ref is not DictObject dict || !machine.IsPlain(dict)) goto Slow;
                        int place = dict.FindQuick(ref key);
                        if (place < 0) goto Slow;
                        Copy(ref At(ref r, op->A), ref dict.ItemAt(place));
                        break;
                    }
                    if (key.Ref != Value.IntegerTag || list.Shape != machine.ListShape) goto Slow;
                    long index = key.Bits;
                    if (index < 0) index += list.Length;
                    if ((ulong)index >= (ulong)list.Length) goto Slow;
                    Copy(ref At(ref r, op->A), ref Item(list.Array, (int)index));
                    break;
                }
                case (byte)Opcode.Setitem:
                {
                    ref Value key = ref At(ref r, op->B);
                    if (At(ref r, op->A).Ref is not ListObject list)
                    {
                        if (At(ref r, op->A).Ref is not DictObject dict || !machine.IsPlain(dict)) goto Slow;
                        int place = dict.FindQuick(ref key);
                        if (place < 0) goto Slow;
                        Copy(ref dict.ItemAt(place), ref At(ref r, op->C));
                        break;
                    }
                    if (key.Ref != Value.IntegerTag || list.Shape != machine.ListShape) goto Slow;
                    long index = key.Bits;
                    if (index < 0) index += list.Length;
                    if ((ulong)index >= (ulong)list.Length) goto Slow;
                    Copy(ref Item(list.Array, (int)index), ref At(ref r, op->C));
                    break;
                }
                case (byte)Opcode.Unpack:
                {
                    ReadOnlySpan<Value> items;
                    if (At(ref r, op->B).Ref is TupleObject tuple && tuple.Shape == machine.TupleShape) items = tuple.Items;
                    else if (At(ref r, op->B).Ref is ListObject list && list.Shape == machine.ListShape) items = list.Items;
                    else goto Slow;
                    if (items.Length != op->D) goto Slow;
                    ref Value to = ref At(ref r, op->A);
                    ref Value from = ref MemoryMarshal.GetReference(items);
                    for (int item = 0; item < items.Length; item++) Copy(ref Unsafe.Add(ref to, item), ref Unsafe.Add(ref from, item));
                    break;
                }
                case (byte)Opcode.Append:
                {
                    if (At(ref r, op->A).Ref is not ListObject list || list.Length == list.Array.Length) goto Slow;
                    Copy(ref Item(list.Array, list.Length++), ref At(ref r, op->B));
                    break;
                }

                case (byte)Opcode.Callv:
                {
                    ref Value callee = ref At(ref r, op->A);
                    if (callee.Ref is not FunctionObject function) goto Native;
                    // With names or after METHOD the decoder has chosen another operation.
                    FunctionBody body = function.Body;
                    if (body.PlainArguments != op->B || !TryPush(machine, op, (op->A >> 4) + 1, body)) goto Slow;
                    r = ref Unsafe.Add(ref callee, 1);
                    for (int register = op->B; register < body.Variables; register++) Unsafe.Add(ref r, register) = default;
                    budget += (byte*)body.Start - (byte*)op - Op.Bytes;
                    op = body.Start;
                    goto Arrive;
                }
                case Special.CallMethod:
                {
                    ref Value callee = ref At(ref r, op->A);
                    if (callee.Ref is not FunctionObject function || Unsafe.Add(ref callee, 1).Ref is null) goto Native;
                    FunctionBody body = function.Body;
                    if (body.PlainArguments != op->B + 1 || !TryPush(machine, op, (op->A >> 4) + 1, body)) goto Slow;
                    r = ref Unsafe.Add(ref callee, 1);
                    for (int register = op->B + 1; register < body.Variables; register++) Unsafe.Add(ref r, register) = default;
                    budget += (byte*)body.Start - (byte*)op - Op.Bytes;
                    op = body.Start;
                    goto Arrive;
                }
                case Special.ReturnNone:
                {
                    ref Frame frame = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Frames), machine.Depth);
                    if (frame.IsSpecial || frame.Kind != ReturnKind.Store && frame.Kind != ReturnKind.Construct)
                        goto case Special.None;
                    Op* call = frame.Call;
                    machine.Depth--;
                    machine.Base = frame.CallerBase;
                    r = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Stack), frame.CallerBase);
                    // A new object is in its register already.
                    if (frame.Kind == ReturnKind.Store) At(ref r, call->A) = new Value(Value.NoneTag, 0);
                    frame.Kind = ReturnKind.Store;
                    budget += (byte*)call - (byte*)op - Op.Bytes;
                    op = call + 1;
                    goto Arrive;
                }
                case (byte)Opcode.Return:
                {
                    ref Frame frame = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Frames), machine.Depth);
                    if (frame.Kind != ReturnKind.Store || frame.IsSpecial) goto Slow;
                    ref Value result = ref At(ref r, op->A);
                    Op* call = frame.Call;
                    machine.Depth--;
                    machine.Base = frame.CallerBase;
                    r = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Stack), frame.CallerBase);
                    Copy(ref At(ref r, call->A), ref result);
                    budget += (byte*)call - (byte*)op;
                    op = call + 1;
                    goto Arrive;
                }

                case Special.Compiled:
                    machine.Next = op;
                    machine.Budget = budget;
                    CompiledBody.Enter(machine);
                    goto Moved;

                default:
                    goto Slow;
            }
            op++;
            continue;

        Jump:
            budget += op->D - Op.Bytes;
            op = (Op*)((byte*)op + op->D);
        Arrive:
            if (budget > (long)op) continue;
            machine.Next = op;
            machine.Budget = budget;
            return;

        Native:
            machine.Next = op;
            machine.Budget = budget;
            machine.Meter.BeginInstruction();
            if (machine.CallNative(op))
            {
                budget = machine.Settle();
                // The stack may have grown, into another array.
                r = ref machine.Window;
                op++;
                continue;
            }
            goto Moved;

        Slow:
            machine.Next = op;
            machine.Budget = budget;
            machine.Meter.BeginInstruction();
            if (machine.Execute(op))
            {
                budget = machine.Settle();
                // The stack may have grown, into another array.
                r = ref machine.Window;
                op++;
                continue;
            }
        Moved:
            budget = machine.Settle();
            while (machine.HasPending && budget > (long)machine.Next && machine.Stopped == Stop.OutOfFuel)
            {
                machine.RunPending();
                budget = machine.Settle();
            }
            op = machine.Next;
            r = ref machine.Window;
            if (budget <= (long)op || machine.Stopped != Stop.OutOfFuel) return;
        }
    }

    /// <summary>Opens a frame for a plain call, if there is room.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryPush(ValueMachine machine, Op* op, int distance, FunctionBody body)
    {
        int window = machine.Base + distance;
        int depth = machine.Depth + 1;
        int top = window + body.Registers;
        if (depth >= machine.Frames.Length || top + ValueMachine.Margin > machine.Stack.Length) return false;
        ref Frame frame = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Frames), depth);
        frame.Call = op;
        frame.CallerBase = machine.Base;
        frame.Top = top;
        machine.Base = window;
        machine.Depth = depth;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref Value At(ref Value window, ushort distance) =>
        ref Unsafe.AddByteOffset(ref window, (nint)distance);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref Value Item(Value[] items, int index) =>
        ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(items), index);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref Inline CacheOf(ValueMachine machine, int number) =>
        ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(
            Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Caches), number >> Inline.PageBits)),
            number & ((1 << Inline.PageBits) - 1));

    /// <summary>Whether a value is in its bits, or there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsTag(object? reference) => reference is null || reference == Value.IntegerTag
        || reference == Value.FloatTag || reference == Value.BooleanTag || reference == Value.NoneTag;

    /// <summary>
    /// Copies a value. Where a number replaces a number, which is most of the time, the tag is there already and the write barrier is
    /// saved.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Copy(ref Value to, ref Value from)
    {
        if (to.Ref != from.Ref) Unsafe.AsRef(in to.Ref) = from.Ref;
        Unsafe.AsRef(in to.Bits) = from.Bits;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool BothFloat(ref Value x, ref Value y, out double a, out double b)
    {
        if (x.Ref == Value.FloatTag) a = x.Float;
        else if (x.Ref == Value.IntegerTag) a = x.Bits;
        else goto No;
        if (y.Ref == Value.FloatTag) b = y.Float;
        else if (y.Ref == Value.IntegerTag) b = y.Bits;
        else goto No;
        return true;
    No:
        a = b = 0;
        return false;
    }
}
