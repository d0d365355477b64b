namespace Iridium.Palladium;

/// <summary>
/// The resource limits of a program. A call that exceeds one is aborted immediately: the program cannot catch that, and
/// none of its handlers run.
/// </summary>
public sealed record Limits
{
    /// <summary>The default limits.</summary>
    public static Limits Default { get; } = new();

    /// <summary>The maximum size of the program's live values, in bytes. The default is 64 MiB.</summary>
    public long Memory { get; init; } = 64 << 20;

    /// <summary>
    /// The maximum work for each call, and for the top-level code. An instruction costs one unit, and longer operations
    /// cost more in proportion to their size. A line of Python is about five instructions. The default is 100,000,000,
    /// about a second.
    /// </summary>
    public long Fuel { get; init; } = 100_000_000;

    /// <summary>The maximum output of each call, in UTF-8 bytes. The default is 16 MiB.</summary>
    public long Output { get; init; } = 16 << 20;

    /// <summary>
    /// The maximum duration of each call, including sleeping and waiting for host functions. The default is one minute.
    /// </summary>
    public TimeSpan Time { get; init; } = TimeSpan.FromMinutes(1);

    internal Vm.Isa.Limits ForMachine() =>
        new()
        {
            HeapBytes = (int)Math.Clamp(Memory, 0, int.MaxValue),
            OutputBytes = Output,
            InstructionFuel = Math.Min(Fuel, Vm.Isa.Limits.DefaultInstructionFuel),
        };
}
