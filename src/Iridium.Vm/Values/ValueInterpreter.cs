using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// The dispatch loop for value instructions. It handles the common cases inline: numbers, lists, simple calls and
/// cached attributes. Everything else goes to <see cref="Dispatcher.Execute"/>.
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
    /// <param name="effects">Receives the program's effects.</param>
    /// <param name="tiering">When hot functions are compiled; null to interpret everything.</param>
    public static RunResult Run(PythonMachine machine, long fuel, List<VmEffect> effects, TieringPolicy? tiering)
    {
        ValueMachine values = machine.Values;
        values.Effects = effects;
        values.OutputEnd = values.Output + machine.Limits.SliceOutputBytes;
        long part = tiering is null ? fuel : Math.Min(fuel, HotBodies.Interval - values.UnsampledFuel);
        values.Granted = part;
        values.Budget = (long)values.Next + part * Op.Bytes;
        Watch(values, machine.Backstop);
        while (true)
        {
            while (values.Stopped == Stop.OutOfFuel && values.Budget > (long)values.Next)
            {
                Guard(values, static values =>
                {
                    if (values.Continuation.HasPending)
                        values.Continuation.RunPending(values);
                    else
                        Loop(values);
                });
            }
            values.Meter.CheckBackstop?.Invoke();
            if (machine.Backstop is { } backstop)
                values.Audit.Check(values, backstop);
            // A host request ends a part early. Compiling is paid for only by fuel that was used.
            long partFuel = Math.Clamp(part - values.Granted + values.SliceFuelUsed, 0, part);
            if (tiering is not null)
                HotBodies.Sample(values, tiering, partFuel + values.UnsampledFuel);
            // A call that has ended leaves nothing to sample. Its fuel counts toward the next sample, or short calls
            // would never get hot.
            values.UnsampledFuel =
                values.Stopped == Stop.Halted
                    ? Math.Min(values.UnsampledFuel + values.SliceFuelUsed, HotBodies.Interval - 1)
                    : 0;
            if (values.Granted == fuel || values.Stopped != Stop.OutOfFuel || values.Output >= values.OutputEnd)
                break;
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
    public static RunResult Step(PythonMachine machine, List<VmEffect> effects)
    {
        ValueMachine values = machine.Values;
        // A call that the host has begun may already be over, as when it only creates a coroutine.
        if (values.Stopped != Stop.OutOfFuel)
            return Report(machine, 0);
        values.Effects = effects;
        values.OutputEnd = long.MaxValue;
        values.Budget = (long)values.Next + Op.Bytes;
        if (!values.Continuation.HasPending)
            values.Meter.BeginInstruction();
        Guard(values, static values =>
        {
            if (values.Continuation.HasPending)
                values.Continuation.RunPending(values);
            else if (Dispatcher.Execute(values, values.Next))
                values.Next++;
        });
        return Report(machine, 1 - (values.Budget - (long)values.Next) / Op.Bytes);
    }

    public static void Interrupt(PythonMachine machine)
    {
        Guard(machine.Values, static values => values.Interrupt());
        Report(machine, 0);
    }

    /// <summary>
    /// Runs what the host does between slices, such as starting a call or delivering a reply. It can run native code
    /// and exceed a limit as an instruction can; the next slice reports that.
    /// </summary>
    internal static void RunForHost(PythonMachine machine, Action<ValueMachine> run)
    {
        ValueMachine values = machine.Values;
        machine.Fuel += values.Meter.TakeDebt();
        values.Meter.BeginStep();
        Contain(values, run);
        machine.Fuel += values.Meter.TakeDebt();
        machine.Last = default;
    }

    private static void Watch(ValueMachine values, IBackstop? backstop)
    {
        values.Meter.CheckBackstop = backstop is null ? null : Checker(values, backstop);
        if (backstop is null)
            return;
        backstop.BeginSlice();
        values.Audit.Begin(values.Meter, backstop);

        static Action Checker(ValueMachine values, IBackstop backstop)
        {
            long bytes = values.Meter.TotalBytes;
            return () => backstop.Check(values.SliceFuelUsed, values.Meter.TotalBytes - bytes);
        }
    }

    /// <summary>Copies the value machine's status to the outer machine.</summary>
    internal static RunResult Report(PythonMachine machine, long used)
    {
        ValueMachine values = machine.Values;
        machine.Fuel += used;
        machine.Output = values.Output;
        if (values.Stopped == Stop.Waiting)
            machine.Request = values.Request;
        int code = values.Stopped switch
        {
            Stop.Raised => 1,
            Stop.Crashed => (int)values.Fault,
            _ => values.Exceptions.ExitCode,
        };
        return machine.Last = new RunResult(values.Stopped, values.Fault, code, used);
    }

    /// <summary>Runs code and converts the .NET exceptions that it throws into program outcomes.</summary>
    private static void Guard(ValueMachine machine, Action<ValueMachine> run)
    {
        Contain(machine, run);
        if (machine.Stopped is Stop.Halted or Stop.Raised)
            Contain(machine, static machine => machine.Meter.EnforceLimit());
        machine.Settle();
    }

    /// <summary>
    /// Turns what native code throws into the program's exception, the program's fault, or the host's failure.
    /// </summary>
    [Bounded("Throw charges for every round, and the message quotes the name of a C# type.")]
    private static void Contain(ValueMachine machine, Action<ValueMachine> run)
    {
        try
        {
            // Raising an exception can raise another one or exceed a limit.
            for (ExceptionObject? raised = Catch(machine, run); raised is not null; )
                raised = Throw(machine, raised);
        }
        catch (MemoryLimitException)
        {
            machine.End(Fault.HeapLimit);
        }
        catch (Exception exhausted) when (exhausted is OutOfMemoryException or InsufficientExecutionStackException)
        {
            // The host's resources differ from run to run. Recording this as the program's result would make a replay
            // diverge.
            throw new HostFailureException(
                $"The host ran out of {(exhausted is OutOfMemoryException ? "memory" : "stack")}.",
                exhausted
            );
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
            throw new HostFailureException(
                $"The engine failed with {bug.GetType().Name}. This is a bug in Iridium; please report it.",
                bug
            );
        }
    }

    private static ExceptionObject? Throw(ValueMachine machine, ExceptionObject raised)
    {
        machine.Meter.ChargeThrow();
        if (raised.Arguments.Items is [{ Ref: string message }])
            machine.Meter.Work(message.Length / 8);
        return Catch(machine, values => values.Exceptions.Throw(raised));
    }

    private static ExceptionObject? Catch(ValueMachine machine, Action<ValueMachine> run)
    {
        try
        {
            machine.IsInFastPath = false;
            run(machine);
            return null;
        }
        catch (Exception bug)
            when (machine.IsInFastPath
                && bug is not (HostFailureException or OutOfMemoryException or InsufficientExecutionStackException)
            )
        {
            throw new HostFailureException(
                "A fast path of the engine failed. This is a bug in Iridium; please report it.",
                bug
            );
        }
        catch (ProgramError error)
        {
            return error.Raised;
        }
        catch (Exception fault) when (IsNativeFault(fault))
        {
            // A bug in a native function ends the program that hit it, not the host.
            machine.NativeFault = fault;
            return new ExceptionObject(
                Classes.Of(ErrorKind.SystemError),
                "a built-in function failed unexpectedly on these values"
            );
        }
    }

    internal static bool IsNativeFault(Exception fault) =>
        fault
            is InvalidCastException
                or ArgumentException
                or IndexOutOfRangeException
                or NullReferenceException
                or ArithmeticException
                or FormatException
                or InvalidOperationException
                or KeyNotFoundException;
}
