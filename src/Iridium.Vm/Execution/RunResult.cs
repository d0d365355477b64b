namespace Iridium.Vm.Execution;

/// <summary>The reason that a machine is not running.</summary>
public enum Stop
{
    /// <summary>
    /// The slice's fuel or output is used up, or the machine has not run yet. Run it again to continue.
    /// </summary>
    OutOfFuel,

    /// <summary>
    /// The program is waiting for the host. See <see cref="Machine.PendingRequest"/> and <see cref="Machine.Reply"/>.
    /// </summary>
    Waiting,

    /// <summary>The program executed HLT (code 0) or EXIT (its own code).</summary>
    Halted,

    /// <summary>The program ran past its last instruction. The code is 1.</summary>
    RanOff,

    /// <summary>The program executed an illegal instruction. The code is 1.</summary>
    Illegal,

    /// <summary>The program crashed. The code is the number of the <see cref="Fault"/>.</summary>
    Crashed,

    /// <summary>The next instruction has a breakpoint. Only a debugger returns this.</summary>
    Breakpoint,

    /// <summary>The program raised an exception and did not catch it. The code is 1.</summary>
    Raised,
}

/// <summary>The result of a slice.</summary>
/// <param name="Stop">The reason that the slice ended.</param>
/// <param name="Fault">The fault, if the program crashed.</param>
/// <param name="Code">The exit code, or 0 if the program has not ended.</param>
/// <param name="FuelUsed">The fuel used by this slice: one unit per word of each executed instruction.</param>
public readonly record struct RunResult(Stop Stop, Fault Fault, int Code, long FuelUsed)
{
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
