using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.InteropServices;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

/// <summary>The reason that a snapshot cannot be restored.</summary>
internal enum SnapshotError
{
    /// <summary>The snapshot was restored.</summary>
    None,

    /// <summary>The snapshot is truncated or has trailing bytes.</summary>
    Length,

    /// <summary>The data does not start with the snapshot magic number.</summary>
    Magic,

    /// <summary>The snapshot has an unknown format version.</summary>
    Version,

    /// <summary>The checksum does not match, so the snapshot is corrupt.</summary>
    Checksum,

    /// <summary>The snapshot belongs to another program.</summary>
    Program,

    /// <summary>The snapshot needs more heap or stack than the limits allow.</summary>
    Limits,

    /// <summary>The checksum matches, but the state is invalid.</summary>
    State,
}

/// <summary>The result of restoring a snapshot.</summary>
/// <param name="Machine">The restored machine, or null on failure.</param>
internal sealed record RestoreResult(Machine? Machine, SnapshotError Error)
{
    /// <summary>Whether the snapshot was restored, so that <see cref="Machine"/> is available.</summary>
    [MemberNotNullWhen(true, nameof(Machine))]
    public bool Succeeded => Machine is not null;

    /// <summary>Describes the result for display.</summary>
    public string ToText() =>
        Error switch
        {
            SnapshotError.None => "restored",
            SnapshotError.Length => "the snapshot is truncated or has trailing bytes",
            SnapshotError.Magic => "this is not a snapshot of an Iridium machine",
            SnapshotError.Version => "the snapshot has an unsupported format version",
            SnapshotError.Checksum => "the snapshot's checksum does not match its bytes",
            SnapshotError.Program => "the snapshot belongs to another program",
            SnapshotError.Limits => "the snapshot needs more heap or stack than the limits allow",
            SnapshotError.State => "the snapshot describes an invalid state",
            _ => throw new ArgumentOutOfRangeException(nameof(Error), Error, null),
        };
}

/// <summary>
/// Serializes the whole state of a machine between two instructions. A snapshot can be resumed by any engine on any
/// processor. For an <see cref="AssemblyMachine"/>, it has this layout, with little-endian numbers:
/// <code>
///    0  magic "ESNP"          4  format version, 2         5  equal flag       6  stop       7  fault
///    8  program hash, 32      40  id, 16                   56  pc              60  remainder 64  loop counter
///   68  base pointer          72  code                     76  fuel used, 8    84  output bytes, 8
///   92  heap bytes            96  heap bytes stored        100  stack slots    104  float registers stored: 0 or 32
///  108  the bytes of an incomplete printed character, first byte lowest
///  112  integer registers, 128; float registers; stack; heap without trailing zeros; CRC-32C of all preceding bytes, 4
/// </code>
/// </summary>
internal static class Snapshot
{
    private const byte FormatVersion = 2;
    private const int RegistersAt = 112;
    private const int FixedBytes = RegistersAt + 4 * InstructionSet.RegisterCount;
    private const int ChecksumBytes = 4;

    internal static ReadOnlySpan<byte> Magic => "ESNP"u8;

    /// <summary>Serializes the state of a machine that is not currently running a slice.</summary>
    public static byte[] Take(Machine machine) => machine.TakeSnapshot();

    internal static byte[] Write(AssemblyMachine machine)
    {
        ReadOnlySpan<byte> heap = machine.HeapArray.AsSpan(0, Math.Min(machine.HeapArray.Length, machine.HeapLength));
        heap = heap[..(heap.LastIndexOfAnyExcept((byte)0) + 1)];
        ReadOnlySpan<byte> stack = MemoryMarshal.AsBytes(machine.Stack);
        ReadOnlySpan<byte> floats = MemoryMarshal.AsBytes(machine.FloatFile.AsSpan());
        byte[] bytes = new byte[FixedBytes + floats.Length + stack.Length + heap.Length + ChecksumBytes];
        Span<byte> to = bytes;
        Magic.CopyTo(to);
        to[4] = FormatVersion;
        to[5] = machine.Flag ? (byte)1 : (byte)0;
        to[6] = (byte)machine.Last.Stop;
        to[7] = (byte)machine.Last.Fault;
        machine.Image.Hash.Span.CopyTo(to[8..]);
        machine.Id.TryWriteBytes(to[40..]);
        Write(to, 56, machine.ProgramCounter);
        Write(to, 60, machine.RemainderValue);
        Write(to, 64, (int)machine.Counter);
        Write(to, 68, machine.FrameBase);
        Write(to, 72, machine.Last.Code);
        BinaryPrimitives.WriteInt64LittleEndian(to[76..], machine.Fuel);
        BinaryPrimitives.WriteInt64LittleEndian(to[84..], machine.Output);
        Write(to, 92, machine.HeapLength);
        Write(to, 96, heap.Length);
        Write(to, 100, machine.Depth);
        Write(to, 104, machine.FloatFile.Length);
        Write(to, 108, (int)machine.Partial.Bits);
        MemoryMarshal.AsBytes(machine.IntegerFile.AsSpan()).CopyTo(to[RegistersAt..]);
        floats.CopyTo(to[FixedBytes..]);
        stack.CopyTo(to[(FixedBytes + floats.Length)..]);
        heap.CopyTo(to[(FixedBytes + floats.Length + stack.Length)..]);
        Write(to, bytes.Length - ChecksumBytes, (int)Checksum(to[..^ChecksumBytes]));
        return bytes;
    }

    /// <summary>Restores a machine from a snapshot.</summary>
    /// <param name="snapshot">The snapshot, which is treated as untrusted.</param>
    /// <param name="image">The image that the snapshot was taken from.</param>
    /// <param name="limits">The limits of the new machine.</param>
    public static RestoreResult Restore(ReadOnlyMemory<byte> snapshot, VerifiedImage image, Limits? limits = null)
    {
        if (image is IMachineFactory factory)
            return factory.Restore(snapshot, limits);
        ReadOnlySpan<byte> bytes = snapshot.Span;
        var machine = new AssemblyMachine(image, limits)
        {
            Id = bytes.Length >= FixedBytes ? new Guid(bytes.Slice(40, 16)) : default,
        };
        SnapshotError reject = Check(bytes, machine);
        if (reject == SnapshotError.None && !TryFill(machine, bytes))
            reject = SnapshotError.State;
        return new RestoreResult(reject == SnapshotError.None ? machine : null, reject);
    }

    private static int Read(ReadOnlySpan<byte> from, int at) => BinaryPrimitives.ReadInt32LittleEndian(from[at..]);

    private static void Write(Span<byte> to, int at, int value) =>
        BinaryPrimitives.WriteInt32LittleEndian(to[at..], value);

    /// <summary>Checks what the snapshots of all machines have: the magic, the version and the checksum.</summary>
    internal static SnapshotError CheckEnvelope(ReadOnlySpan<byte> bytes, byte version, int headerBytes)
    {
        if (!bytes.StartsWith(Magic))
            return SnapshotError.Magic;
        if (bytes.Length < headerBytes + ChecksumBytes)
            return SnapshotError.Length;
        if (bytes[4] != version)
            return SnapshotError.Version;
        return Checksum(bytes[..^ChecksumBytes]) == (uint)Read(bytes, bytes.Length - ChecksumBytes)
            ? SnapshotError.None
            : SnapshotError.Checksum;
    }

    private static SnapshotError Check(ReadOnlySpan<byte> bytes, Machine machine)
    {
        if (CheckEnvelope(bytes, FormatVersion, FixedBytes) is not SnapshotError.None and var error)
            return error;
        if (!machine.Image.Hash.Span.SequenceEqual(bytes.Slice(8, 32)))
            return SnapshotError.Program;
        int heap = Read(bytes, 92);
        int heapStored = Read(bytes, 96);
        int stack = Read(bytes, 100);
        int floats = Read(bytes, 104);
        bool hasValidSizes = heapStored >= 0 && heapStored <= heap && stack >= 0;
        if (!hasValidSizes || floats is not (0 or InstructionSet.RegisterCount))
            return SnapshotError.State;
        if (heap > machine.Limits.HeapBytes || stack > machine.Limits.StackSlots)
            return SnapshotError.Limits;
        return bytes.Length == FixedBytes + 8L * floats + 4L * stack + heapStored + ChecksumBytes
            ? SnapshotError.None
            : SnapshotError.Length;
    }

    private static bool TryFill(AssemblyMachine machine, ReadOnlySpan<byte> bytes)
    {
        machine.Index = machine.Program.IndexOf(Read(bytes, 56));
        machine.Flag = bytes[5] == 1;
        machine.RemainderValue = Read(bytes, 60);
        machine.Counter = (uint)Read(bytes, 64);
        machine.FrameBase = Read(bytes, 68);
        machine.Fuel = BinaryPrimitives.ReadInt64LittleEndian(bytes[76..]);
        machine.Output = BinaryPrimitives.ReadInt64LittleEndian(bytes[84..]);
        machine.HeapLength = Read(bytes, 92);
        machine.Depth = Read(bytes, 100);
        machine.Partial = new PartialCharacter((uint)Read(bytes, 108));
        machine.Last = new RunResult((Stop)bytes[6], (Fault)bytes[7], Read(bytes, 72), 0);
        int floats = 8 * Read(bytes, 104);
        int stack = 4 * machine.Depth;
        int heap = Read(bytes, 96);
        bytes
            .Slice(RegistersAt, 4 * InstructionSet.RegisterCount)
            .CopyTo(MemoryMarshal.AsBytes(machine.EnsureIntegers().AsSpan()));
        if (floats > 0)
            bytes.Slice(FixedBytes, floats).CopyTo(MemoryMarshal.AsBytes(machine.EnsureFloats().AsSpan()));
        machine.StackArray = new int[machine.Depth];
        bytes.Slice(FixedBytes + floats, stack).CopyTo(MemoryMarshal.AsBytes(machine.StackArray.AsSpan()));
        if (heap > 0)
            bytes.Slice(FixedBytes + floats + stack, heap).CopyTo(machine.EnsureHeap());
        return bytes[5] <= 1
            && machine.Partial.IsValid
            && machine.Index >= 0
            && machine.Fuel >= 0
            && machine.Output >= 0
            && machine.Output <= machine.Limits.OutputBytes
            && IsConsistent(machine.Last)
            && (machine.Last.Stop != Stop.Waiting || Interpreter.TryRequestAgain(machine));
    }

    private static bool IsConsistent(RunResult last) =>
        last.Stop switch
        {
            Stop.OutOfFuel or Stop.Waiting or Stop.Breakpoint => last is { Fault: Fault.None, Code: 0 },
            Stop.Halted => last.Fault == Fault.None,
            Stop.RanOff or Stop.Illegal => last is { Fault: Fault.None, Code: 1 },
            Stop.Crashed => Enum.IsDefined(last.Fault) && last.Fault != Fault.None && last.Code == (int)last.Fault,
            _ => false,
        };

    /// <summary>CRC-32C, which common processors compute at eight bytes per instruction.</summary>
    internal static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        uint sum = uint.MaxValue;
        while (bytes.Length >= sizeof(ulong))
        {
            sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        foreach (byte rest in bytes)
            sum = BitOperations.Crc32C(sum, rest);
        return ~sum;
    }
}
