namespace Iridium.Vm.Execution;

/// <summary>The reason that a machine is not running.</summary>
public enum Stop
{
    /// <summary>
    /// The slice's fuel or output is used up, or the machine has not run yet. Run it again to continue.
    /// </summary>
    OutOfFuel = 0,

    /// <summary>
    /// The program is waiting for the host. See <see cref="Machine.PendingRequest"/> and <see cref="Machine.Reply"/>.
    /// </summary>
    Waiting = 1,

    /// <summary>The program executed HLT (code 0) or EXIT (its own code).</summary>
    Halted = 2,

    /// <summary>The program ran past its last instruction. The code is 1.</summary>
    RanOff = 3,

    /// <summary>The program executed an illegal instruction. The code is 1.</summary>
    Illegal = 4,

    /// <summary>The program crashed. The code is the number of the <see cref="Fault"/>.</summary>
    Crashed = 5,

    /// <summary>The next instruction has a breakpoint. Only a debugger returns this.</summary>
    Breakpoint = 6,

    /// <summary>The program raised an exception and did not catch it. The code is 1.</summary>
    Raised = 7,
}

/// <summary>The result of a slice.</summary>
public readonly record struct RunResult
{
    /// <summary>Creates the result of a slice.</summary>
    public RunResult(Stop stop, Fault fault, int code, long fuelUsed) =>
        (Stop, Fault, Code, FuelUsed) = (stop, fault, code, fuelUsed);

    /// <summary>The reason that the slice ended.</summary>
    public Stop Stop { get; init; }

    /// <summary>The fault, if the program crashed.</summary>
    public Fault Fault { get; init; }

    /// <summary>The exit code, or 0 if the program has not ended.</summary>
    public int Code { get; init; }

    /// <summary>The fuel used by this slice: one unit per word of each executed instruction.</summary>
    public long FuelUsed { get; init; }

    /// <summary>The result that represents a rejected image: a crash before the first instruction.</summary>
    public static RunResult InvalidImage => new(Stop.Crashed, Fault.Image, (int)Fault.Image, 0);

    /// <summary>Whether the program has ended.</summary>
    public bool Ended => Stop is Stop.Halted or Stop.RanOff or Stop.Illegal or Stop.Crashed or Stop.Raised;

    /// <summary>Describes the result for display.</summary>
    public string ToText() =>
        Stop switch
        {
            Stop.OutOfFuel => "running",
            Stop.Waiting => "waiting for input",
            Stop.Halted => $"stopped with code {Code}",
            Stop.RanOff => $"ran past its last instruction, code {Code}",
            Stop.Illegal => $"executed an illegal instruction, code {Code}",
            Stop.Crashed => $"crashed with code {Code}: {Fault.ToText()}",
            Stop.Raised => $"raised an exception, code {Code}",
            Stop.Breakpoint => "paused at a breakpoint",
            _ => throw new ArgumentOutOfRangeException(nameof(Stop), Stop, null),
        };
}
