namespace Iridium.Vm.Isa;

/// <summary>
/// The resource limits of one machine. Each limit is inclusive, and exceeding it causes the corresponding fault or
/// error.
/// </summary>
public sealed record Limits
{
    /// <summary>The default limits.</summary>
    public static Limits Default { get; } = new();

    /// <summary>The initial heap size in bytes. The heap is allocated on first use.</summary>
    public const int InitialHeapBytes = 64;

    /// <summary>
    /// The maximum heap size in bytes. The default is 16 MiB, which fits a sieve of 16 million numbers and keeps a
    /// thousand programs within 16 GiB.
    /// </summary>
    public int HeapBytes { get; init; } = 16 << 20;

    /// <summary>
    /// The maximum number of four-byte stack slots. The default is 2 MiB of slots, as the language specifies.
    /// </summary>
    public int StackSlots { get; init; } = (2 << 20) / 4;

    /// <summary>The maximum image size in bytes. The default is <see cref="MaxImageBytes"/>.</summary>
    public int ImageBytes { get; init; } = MaxImageBytes;

    /// <summary>The largest address that the 24-bit targets of version 1 can reach: 16 MiB minus one byte.</summary>
    public const int MaxImageBytes = (1 << 24) - 1;

    /// <summary>The maximum UTF-8 bytes that a program can print over its lifetime.</summary>
    public long OutputBytes { get; init; } = 256L << 20;

    /// <summary>
    /// The UTF-8 bytes after which a slice ends early so that the host can deliver the output. A single print can
    /// exceed this by up to its own length.
    /// </summary>
    public int SliceOutputBytes { get; init; } = 64 << 10;

    /// <summary>
    /// The recommended fuel per slice. The default takes about 15 microseconds when interpreted, so a node with a
    /// hundred busy programs still handles a message within a few milliseconds.
    /// </summary>
    public int SliceFuel { get; init; } = 20_000;

    /// <summary>
    /// Fuel that one instruction of a Python program may cost; more is <see cref="Execution.Fault.WorkLimit"/>. A slice
    /// cannot end inside an instruction such as <c>a == b</c>, so this bounds how far a slice overruns its fuel. Set it
    /// no higher than the fuel of a whole call. A lower value shortens the longest slice, but rejects single operations
    /// on large data.
    /// </summary>
    public long InstructionFuel { get; init; } = DefaultInstructionFuel;

    /// <summary>Enough for any linear operation on 64 MiB of data.</summary>
    public const long DefaultInstructionFuel = 50_000_000;
}
