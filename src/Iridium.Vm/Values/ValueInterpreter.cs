using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;
using static Iridium.Vm.Values.FastPaths;

namespace Iridium.Vm.Values;

/// <summary>
/// The dispatch loop for value instructions. It handles the common cases inline: numbers, lists, simple calls and
/// cached attributes. Everything else goes to <see cref="ValueMachine.Execute"/>.
/// </summary>
/// <remarks>
/// Straight-line code needs no fuel accounting. <c>budget</c> is the address that execution could reach without a jump,
/// so advancing spends fuel implicitly and a taken jump adds its distance. The budget is checked at jump and call
/// targets, and after an instruction that charged extra fuel.
/// </remarks>
internal static unsafe partial class ValueInterpreter
{
    /// <summary>Implements <see cref="IEngine.Run"/> for version 2 images.</summary>
    /// <param name="machine">A machine that has not ended.</param>
    /// <param name="fuel">The fuel for the slice.</param>
    /// <param name="effects">Receives the program's effects.</param>
    /// <param name="hot">Samples the current function and compiles hot ones.</param>
    public static RunResult Run(Machine machine, long fuel, List<VmEffect> effects, HotBodies? hot = null)
    {
        ValueMachine values = machine.Values!;
        values.Effects = effects;
        values.OutputEnd = values.Output + machine.Limits.SliceOutputBytes;
        long part = hot is null ? fuel : Math.Min(fuel, HotBodies.Interval);
        values.Granted = part;
        values.Budget = (long)values.Next + part * Op.Bytes;
        Watch(values, machine.Backstop);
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
            values.Meter.CheckBackstop?.Invoke();
            hot?.Sample(values, part);
            if (values.Granted == fuel || values.Stopped != Stop.OutOfFuel || values.Output >= values.OutputEnd) break;
            part = Math.Min(fuel - values.Granted, HotBodies.Interval);
            values.Granted += part;
            values.Budget += part * Op.Bytes;
        }
        long used = values.SliceFuelUsed;
        values.Withheld = 0;
        Watch(values, null);
        return Report(machine, used);
    }

    /// <summary>Runs one instruction without specialization or fusion.</summary>
    public static RunResult Step(Machine machine, List<VmEffect> effects)
    {
        ValueMachine values = machine.Values!;
        // A call that the host has begun may already be over, as when it only creates a coroutine.
        if (values.Stopped != Stop.OutOfFuel) return Report(machine, 0);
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

    /// <summary>
    /// Runs what the host does between slices, such as starting a call or delivering a reply. It can run native code and exceed a
    /// limit as an instruction can; the next slice reports that.
    /// </summary>
    internal static void RunForHost(Machine machine, Action<ValueMachine> run)
    {
        ValueMachine values = machine.Values!;
        machine.Fuel += values.Meter.TakeDebt();
        values.Meter.BeginStep();
        Contain(values, run);
        machine.Fuel += values.Meter.TakeDebt();
        machine.Last = default;
    }

    private static void Watch(ValueMachine values, IBackstop? backstop)
    {
        values.Meter.CheckBackstop = backstop is null ? null : Checker(values, backstop);
        backstop?.BeginSlice();

        static Action Checker(ValueMachine values, IBackstop backstop)
        {
            long bytes = values.Meter.TotalBytes;
            return () => backstop.Check(values.SliceFuelUsed, values.Meter.TotalBytes - bytes);
        }
    }

    /// <summary>Copies the value machine's status to the outer machine.</summary>
    internal static RunResult Report(Machine machine, long used)
    {
        ValueMachine values = machine.Values!;
        machine.Fuel += used;
        machine.Output = values.Output;
        if (values.Stopped == Stop.Waiting) machine.Request = values.Request;
        int code = values.Stopped switch { Stop.Raised => 1, Stop.Crashed => (int)values.Fault, _ => values.ExitCode };
        return machine.Last = new RunResult(values.Stopped, values.Fault, code, used);
    }

    /// <summary>Runs code and converts the .NET exceptions that it throws into program outcomes.</summary>
    private static void Guard(ValueMachine machine, Action<ValueMachine> run)
    {
        Contain(machine, run);
        machine.Settle();
    }

    /// <summary>Turns what native code throws into the program's exception, the program's fault, or the host's failure.</summary>
    private static void Contain(ValueMachine machine, Action<ValueMachine> run)
    {
        try
        {
            // Raising an exception can raise another one or exceed a limit.
            for (ExceptionObject? raised = Catch(machine, run); raised is not null;) raised = Throw(machine, raised);
        }
        catch (MemoryLimitException)
        {
            machine.End(Fault.HeapLimit);
        }
        catch (Exception exhausted) when (exhausted is OutOfMemoryException or InsufficientExecutionStackException)
        {
            // The host's resources differ from run to run. Recording this as the program's result would make a replay diverge.
            throw new HostFailureException($"The host ran out of {(exhausted is OutOfMemoryException ? "memory" : "stack")}.", exhausted);
        }
        catch (OutputLimitException)
        {
            machine.End(Fault.OutputLimit);
        }
        catch (WorkLimitException)
        {
            machine.End(Fault.WorkLimit);
        }
        catch (Exception bug) when (bug is not HostFailureException)
        {
            throw new HostFailureException($"The engine failed with {bug.GetType().Name}. This is a bug in Iridium; please report it.", bug);
        }
    }

    private static ExceptionObject? Throw(ValueMachine machine, ExceptionObject raised)
    {
        machine.Meter.ChargeThrow();
        if (raised.Arguments.Items is [{ Ref: string message }]) machine.Meter.Work(message.Length / 8);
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
            // A bug in a native function ends the program that hit it, not the host.
            machine.NativeFault = fault;
            return new ExceptionObject(Classes.Of(ErrorKind.SystemError), "a built-in function failed unexpectedly on these values");
        }
    }

    internal static bool IsNativeFault(Exception fault) => fault is InvalidCastException or ArgumentException
        or IndexOutOfRangeException or NullReferenceException or ArithmeticException or FormatException
        or InvalidOperationException or KeyNotFoundException;

    /// <summary>Runs until the slice ends or the program stops.</summary>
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
                    if (!IsReadable(ref r, op->A)) goto Slow;
                    break;

                case (byte)Opcode.Addv:
                    if (!Add(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Subv:
                    if (!Subtract(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Mulv:
                    if (!Multiply(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Divv:
                    if (!Divide(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Floordiv:
                    if (!FloorDivide(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Mod:
                    if (!Remainder(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Shlv or (byte)Opcode.Shrv or (byte)Opcode.Andv or (byte)Opcode.Orv or (byte)Opcode.Xorv:
                    if (!Bitwise(ref r, op->A, op->B, op->C, op->Plain)) goto Slow;
                    break;
                case (byte)Opcode.Addiv:
                    if (!AddTo(ref r, op->A, op->B, op->D)) goto Slow;
                    break;
                case (byte)Opcode.Notv:
                    if (!Not(ref r, op->A, op->B)) goto Slow;
                    break;
                case (byte)Opcode.In or (byte)Opcode.Notin:
                    if (!Contains(ref r, op->A, op->B, op->C, op->Plain)) goto Slow;
                    break;
                case (byte)Opcode.Tuple:
                    if (!Tuple(ref r, machine, op->A, op->B, op->D)) goto Slow;
                    break;
                case (byte)Opcode.Format:
                    if (op->D != 0 || op->C != Op.NoRegister || !Format(ref r, op->A, op->B)) goto Slow;
                    break;

                case (byte)Opcode.Eqv or (byte)Opcode.Ne or (byte)Opcode.Ltv or (byte)Opcode.Le or (byte)Opcode.Gtv or (byte)Opcode.Ge:
                Comparison:
                    if (!Compare(ref r, op->A, op->B, op->C, op->Plain)) goto Slow;
                    break;
                case (byte)Opcode.Is or (byte)Opcode.Isnot:
                    if (!Is(ref r, op->A, op->B, op->C, op->Plain)) goto Slow;
                    break;
                case (byte)Opcode.Neg:
                    if (!Negate(ref r, op->A, op->B)) goto Slow;
                    break;
                case (byte)Opcode.Pow:
                    if (!Square(ref r, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Unbind:
                    Clear(ref r, op->A);
                    break;
                case (byte)Opcode.Prelude:
                    if (!Prelude(ref r, machine, op->A, op->E)) goto Slow;
                    break;
                case (byte)Opcode.List:
                    if (!List(ref r, machine, op->A, op->B, op->D)) goto Slow;
                    break;
                case (byte)Opcode.Iter:
                    if (op->C != 0 || !Iterate(ref r, machine, op->A, op->B)) goto Slow;
                    break;
                case Special.ConstantItem:
                    if (!ConstantItem(ref r, machine, op)) goto case (byte)Opcode.Const;
                    op++;
                    break;
                case Special.IntegerItem:
                    if (!IntegerItem(ref r, machine, op)) goto case Special.Integer;
                    op++;
                    break;
                case Special.SliceItem:
                    if (!Slice(ref r, machine, op[1].A, op[1].B, op->B)) goto Slow;
                    op++;
                    break;
                case Special.CompareJump + 0:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Comparison;
                    op++;
                    if (x.Bits == y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 1:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Comparison;
                    op++;
                    if (x.Bits != y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 2:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Comparison;
                    op++;
                    if (x.Bits < y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 3:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Comparison;
                    op++;
                    if (x.Bits <= y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 4:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Comparison;
                    op++;
                    if (x.Bits > y.Bits) break;
                    goto Jump;
                }
                case Special.CompareJump + 5:
                {
                    ref Value x = ref At(ref r, op->B);
                    ref Value y = ref At(ref r, op->C);
                    if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) goto Comparison;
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
                case Special.RemainderConstant:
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
                case (byte)Opcode.Jumpf or (byte)Opcode.Jumpt:
                {
                    int truth = Truth(ref r, op->A);
                    if (truth < 0) goto Slow;
                    if (truth == 0 == (op->Plain == Opcode.Jumpf)) goto Jump;
                    break;
                }

                case Special.NextPair:
                    if (!NextPair(ref r, machine, op[1].A, op->B)) goto case (byte)Opcode.Next;
                    op++;
                    break;
                case (byte)Opcode.Next:
                {
                    int found = Next(ref r, op->A, op->B);
                    if (found > 0) break;
                    if (found == 0) goto Jump;
                    if (At(ref r, op->B).Ref is not GeneratorObject generator || !machine.TryResume(generator, op, budget)) goto Slow;
                    goto Switched;
                }
                case (byte)Opcode.Yield:
                {
                    int spent = machine.TryYieldInPlace(ref r, op, budget);
                    budget -= spent;
                    if (spent > 0) break;
                    if (!machine.TryYield(op, budget)) goto Slow;
                    goto Switched;
                }

                case (byte)Opcode.Getattr:
                    if (!GetAttribute(ref r, machine, op->A, op->B, op->E)) goto Slow;
                    break;
                case (byte)Opcode.Setattr:
                    if (!SetAttribute(ref r, machine, op->A, op->B, op->E)) goto Slow;
                    break;
                case (byte)Opcode.Method or (byte)Opcode.Special:
                    if (!Method(ref r, machine, op->A, op->B, op->E)) goto Slow;
                    break;
                case (byte)Opcode.Getitem:
                    if (!GetItem(ref r, machine, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Setitem:
                    if (!SetItem(ref r, machine, op->A, op->B, op->C)) goto Slow;
                    break;
                case (byte)Opcode.Unpack:
                    if (!Unpack(ref r, machine, op->A, op->B, op->D)) goto Slow;
                    break;
                case (byte)Opcode.Append:
                    if (!Append(ref r, machine, op->A, op->B)) goto Slow;
                    break;

                case (byte)Opcode.Callv:
                {
                    ref Value callee = ref At(ref r, op->A);
                    if (callee.Ref is not FunctionObject function) goto Native;
                    // For keyword arguments, or after METHOD, the decoder has chosen another operation.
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
                    // A newly constructed object is already in its register.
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

        Switched:
            op = machine.Next;
            budget = machine.Budget;
            r = ref machine.Window;
            goto Arrive;

        Jump:
            budget += op->D - Op.Bytes;
            op = (Op*)((byte*)op + op->D);
        Arrive:
            if (budget > (long)op) continue;
            machine.Next = op;
            machine.Budget = budget;
            return;

        Native:
            if ((op->C == 0 || IsBound(ref r, op->A + Op.Bytes))
                && TryNative(ref r, machine, At(ref r, op->A).Ref, op->A, op->B + (op->C != 0 ? 1 : 0)))
            {
                op++;
                continue;
            }
            machine.Next = op;
            machine.Budget = budget;
            machine.Meter.BeginInstruction();
            if (machine.CallRegisters(op))
            {
                if (!machine.SettleAfter(op)) return;
                budget = machine.Budget;
                // The stack might have been reallocated.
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
                if (!machine.SettleAfter(op)) return;
                budget = machine.Budget;
                // The stack might have been reallocated.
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

    /// <summary>Pushes a frame for a simple call if there is room.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryPush(ValueMachine machine, Op* op, int distance, FunctionBody body)
    {
        int window = machine.Base + distance;
        int depth = machine.Depth + 1;
        int top = window + body.Registers;
        if (depth >= machine.PlainFrames || top + ValueMachine.Margin > machine.Stack.Length) return false;
        ref Frame frame = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Frames), depth);
        frame.Call = op;
        frame.CallerBase = machine.Base;
        frame.Top = top;
        machine.Base = window;
        machine.Depth = depth;
        return true;
    }
}
