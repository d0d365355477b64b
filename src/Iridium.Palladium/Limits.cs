namespace Iridium.Palladium;

/// <summary>
/// What a program may take. One that wants more is cut off at once: it cannot catch that, and no handler of it runs.
/// </summary>
public sealed record Limits
{
    public static Limits Default { get; } = new();

    /// <summary>Bytes that its values may hold at a time: 64 MiB.</summary>
    public long Memory { get; init; } = 64 << 20;

    /// <summary>
    /// Work that each call may do, and the statements of the script when it starts. An instruction costs 1, what takes
    /// longer by its size; a line of Python has about five. A hundred million take about a second.
    /// </summary>
    public long Fuel { get; init; } = 100_000_000;

    /// <summary>UTF-8 bytes that each call may print: 16 MiB.</summary>
    public long Output { get; init; } = 16 << 20;

    /// <summary>How long each call may take, with what it sleeps and waits for tasks of the host: a minute.</summary>
    public TimeSpan Time { get; init; } = TimeSpan.FromMinutes(1);

    internal Vm.Isa.Limits ForMachine() => new()
    {
        HeapBytes = (int)Math.Clamp(Memory, 0, int.MaxValue),
        OutputBytes = Output,
    };
}
