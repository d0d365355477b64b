using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Actors;

/// <summary>How programs run on a node.</summary>
public sealed record VmOptions
{
    /// <summary>Compile what a program runs often into machine code. It behaves the same, several times
    /// faster.</summary>
    public bool Jit { get; set; } = true;

    /// <summary>Threads that run programs; the node's own actors have others. One fewer than the machine has cores
    /// keeps its heartbeats on time.</summary>
    [Range(1, 1024)]
    public int Threads { get; set; } = Math.Max(1, Environment.ProcessorCount - 1);

    /// <summary>Instructions that a program runs before the next one has its turn. 20,000 take some 25 microseconds.
    /// More makes switching cheaper, less makes a kill and other programs quicker.</summary>
    [Range(1, int.MaxValue)]
    public int SliceFuel { get; set; } = 20_000;

    /// <summary>The most that a program's heap may hold, in bytes; beyond it the program crashes.</summary>
    [Range(Iridium.Vm.Isa.Limits.InitialHeapBytes, int.MaxValue)]
    public int MaxHeapBytes { get; set; } = 64 << 20;

    /// <summary>The most slots of 4 bytes that a program's stack may hold; beyond it the program crashes.</summary>
    [Range(1, int.MaxValue)]
    public int MaxStackSlots { get; set; } = 524_288;

    /// <summary>Instructions that one call of a started program's function may take; beyond it the call is cut off, and
    /// the program goes on. Two thousand million take some 20 seconds.</summary>
    [Range(1, int.MaxValue)]
    public int MaxCallFuel { get; set; } = 2_000_000_000;

    /// <summary>How many calls or lines may wait for a program; more wait at their senders.</summary>
    [Range(1, int.MaxValue)]
    public int MaxWaitingCalls { get; set; } = 1000;

    /// <summary>What a program may print.</summary>
    public OutputOptions Output { get; set; } = new();

    /// <summary>How a program that is to be started again is.</summary>
    public RestartOptions Restart { get; set; } = new();

    internal Limits Limits => new()
    {
        HeapBytes = MaxHeapBytes, StackSlots = MaxStackSlots, OutputBytes = Output.Total,
    };
}

/// <summary>What a program may print.</summary>
public sealed record OutputOptions
{
    /// <summary>Characters a second, for long. A program that prints faster waits; nothing is lost.</summary>
    [Range(1, int.MaxValue)]
    public int Rate { get; set; } = 65_536;

    /// <summary>Characters at once, after a pause.</summary>
    [Range(1, int.MaxValue)]
    public int Burst { get; set; } = 65_536;

    /// <summary>Bytes of UTF-8 in a program's life, or in one call of a started one; more ends it.</summary>
    [Range(1, int.MaxValue)]
    public int Total { get; set; } = 256 << 20;

    /// <summary>The longest piece of output in one message, in characters: at most 3 bytes each.</summary>
    [Range(2, MessageLimits.Text)]
    public int Chunk { get; set; } = 8192;
}

/// <summary>How a program whose <see cref="RestartPolicy"/> asks for it is started again.</summary>
public sealed record RestartOptions
{
    /// <summary>It is started again this often within <see cref="Within"/>; then it stays down.</summary>
    [Range(0, int.MaxValue)]
    public int MaxRestarts { get; set; } = 3;

    [LengthOfTime]
    public TimeSpan Within { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The pause before the first restart; it doubles with each further one, up to
    /// <see cref="MaxBackoff"/>.</summary>
    [LengthOfTime]
    public TimeSpan MinBackoff { get; set; } = TimeSpan.FromMilliseconds(200);

    [LengthOfTime]
    public TimeSpan MaxBackoff { get; set; } = TimeSpan.FromSeconds(10);
}
