using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

/// <summary>
/// The machine of the assembly language: integer and float registers, a stack, and a heap of bytes. Memory is allocated
/// on demand, so an idle machine takes a few hundred bytes. This type is not thread-safe.
/// </summary>
public sealed class AssemblyMachine : Machine
{
    private static readonly double[] UnusedFloats = new double[InstructionSet.RegisterCount];

    internal int Index;
    internal int[] IntegerFile = [];
    internal double[] FloatFile = [];
    internal byte[] HeapArray = [];
    internal int[] StackArray = [];
    internal int Depth;
    internal bool Flag;
    internal int RemainderValue;
    internal uint Counter;
    internal int FrameBase;
    internal PartialCharacter Partial;
    internal int HeapLength = Limits.InitialHeapBytes;

    /// <summary>The allocated part of the heap: all of it, or the part in use before it last grew.</summary>
    internal int HeapTop;

    // The state of the current slice.
    internal long SliceFuel;
    internal long SliceOutputEnd;
    internal List<VmEffect>? SliceEffects;

    /// <summary>The image's decoded code, cached here to save an indirection on hot paths.</summary>
    internal DecodedProgram Program;

    private readonly Func<VerifiedImage>? _takeImage;
    private VerifiedImage? _image;

    /// <summary>Creates a machine at the start of a program.</summary>
    /// <param name="image">The program to run.</param>
    /// <param name="limits">The resource limits, or null for the defaults.</param>
    /// <exception cref="ArgumentException">The image does not have version 0 or 1.</exception>
    public AssemblyMachine(VerifiedImage image, Limits? limits = null)
        : this(DecodedProgram.Of(image), limits ?? Limits.Default) => _image = image;

    /// <summary>Creates a machine for a growing program.</summary>
    internal AssemblyMachine(DecodedProgram program, Func<VerifiedImage> takeImage, Limits limits)
        : this(program, limits) => _takeImage = takeImage;

    private AssemblyMachine(DecodedProgram program, Limits limits)
        : base(limits)
    {
        Program = program;
        HeapLength = Math.Min(Limits.InitialHeapBytes, Limits.HeapBytes);
    }

    /// <inheritdoc/>
    public override VerifiedImage Image => _image ??= _takeImage!();

    /// <inheritdoc/>
    public override int ProgramCounter => Program.AddressOf(Index);

    /// <summary>The 32 integer registers.</summary>
    public ReadOnlySpan<int> Registers => EnsureIntegers();

    /// <summary>The 32 registers of the F64 instructions.</summary>
    /// <remarks>Reading must not allocate them, because a snapshot would then have other bytes.</remarks>
    public ReadOnlySpan<double> FloatRegisters => FloatFile is [] ? UnusedFloats : FloatFile;

    /// <summary>The result of the last comparison.</summary>
    public bool EqualFlag => Flag;

    /// <summary>The remainder of the last division.</summary>
    public int Remainder => RemainderValue;

    /// <summary>The counter of CLOOP and LOOP.</summary>
    public uint LoopCounter => Counter;

    /// <summary>Where the current call frame starts on the stack.</summary>
    public int BasePointer => FrameBase;

    /// <summary>The size of the heap in bytes. Unwritten bytes are zero.</summary>
    public int HeapBytes => HeapLength;

    /// <summary>The contents of the heap.</summary>
    public ReadOnlySpan<byte> Heap => EnsureHeap();

    /// <summary>The used slots of the stack, bottom first.</summary>
    public ReadOnlySpan<int> Stack => StackArray.AsSpan(0, Depth);

    /// <summary>Sets an integer register, numbered from 0 to 31.</summary>
    public void SetRegister(int register, int value) => EnsureIntegers()[register] = value;

    /// <summary>Sets a float register, numbered from 0 to 31.</summary>
    public void SetFloatRegister(int register, double value) => EnsureFloats()[register] = value;

    /// <summary>Sets all integer and float registers to zero.</summary>
    public void ClearRegisters()
    {
        IntegerFile.AsSpan().Clear();
        FloatFile.AsSpan().Clear();
    }

    /// <summary>Writes to the heap, for debuggers and tests.</summary>
    public void SetHeap(int address, ReadOnlySpan<byte> bytes) => bytes.CopyTo(EnsureHeap()[address..]);

    internal override RunResult RunSlice(long fuel, List<VmEffect> effects, TieringPolicy? tiering) =>
        Interpreter.Continue(this, fuel, effects, Output + Limits.SliceOutputBytes);

    internal override RunResult RunInstruction(List<VmEffect> effects) => Interpreter.StepOnce(this, effects);

    internal override byte[] TakeSnapshot() => Snapshot.Write(this);

    internal override bool IsInstructionStart(int address) => Program.IndexOf(address) >= 0;

    internal override Func<string> WatchRegisters()
    {
        int[] integers = Registers.ToArray();
        double[] floats = FloatRegisters.ToArray();
        bool flag = Flag;
        return () =>
        {
            var text = new StringBuilder();
            for (int register = 0; register < InstructionSet.RegisterCount; register++)
            {
                if (Registers[register] != integers[register])
                    text.Append(CultureInfo.InvariantCulture, $" ${register}={Registers[register]}");
                if (!FloatRegisters[register].Equals(floats[register]))
                    text.Append(CultureInfo.InvariantCulture, $" f${register}={FloatRegisters[register]:R}");
            }
            if (Flag != flag)
                text.Append(flag ? " flag clear" : " flag set");
            return text.ToString().TrimStart();
        };
    }

    private protected override void Deliver(HostReply reply)
    {
        ref Decoded word = ref Program.Words[Index];
        switch (Request.Kind, reply)
        {
            case (HostRequestKind.Line, HostReply.Text text):
                IntegerFile[word.B] = StoreString(IntegerFile[word.A], text.Value);
                break;
            case (HostRequestKind.Line, HostReply.End):
                IntegerFile[word.B] = -1;
                break;
            case (HostRequestKind.Argument, HostReply.Text text):
                IntegerFile[word.C] = StoreString(IntegerFile[word.B], text.Value);
                break;
            case (HostRequestKind.Argument, HostReply.End):
                IntegerFile[word.C] = -1;
                break;
            case (HostRequestKind.Clock, HostReply.Milliseconds time):
                FloatFile[word.A] = time.Value;
                break;
            case (HostRequestKind.Random, HostReply.Number number):
                IntegerFile[word.A] = number.Value;
                break;
            default:
                throw new InvalidOperationException($"{reply} is not a valid reply to {Request}.");
        }
        Index++;
        Last = default;
    }

    /// <summary>Empties the stack and the heap.</summary>
    internal void ClearMemory()
    {
        ClearStack();
        HeapArray = [];
        HeapTop = 0;
        HeapLength = Math.Min(Limits.InitialHeapBytes, Limits.HeapBytes);
    }

    internal void ClearStack()
    {
        Depth = 0;
        FrameBase = 0;
    }

    /// <summary>Resets the machine to its initial state.</summary>
    internal void Reset()
    {
        ClearRegisters();
        ClearMemory();
        Flag = false;
        RemainderValue = 0;
        Counter = 0;
        Fuel = 0;
    }

    /// <summary>Starts running a REPL's program after it has grown or been cleared.</summary>
    internal void Start(DecodedProgram program, int address)
    {
        Program = program;
        _image = null;
        Index = Program.IndexOf(address);
        Last = default;
        Partial = default;
        Output = 0;
    }

    internal int[] EnsureIntegers() =>
        IntegerFile.Length > 0 ? IntegerFile : IntegerFile = new int[InstructionSet.RegisterCount];

    internal double[] EnsureFloats() =>
        FloatFile.Length > 0 ? FloatFile : FloatFile = new double[InstructionSet.RegisterCount];

    internal Span<byte> EnsureHeap()
    {
        if (HeapArray.Length < HeapLength)
        {
            // Grow by doubling, or a program that allocates one byte at a time would copy its heap each time.
            long capacity = Math.Max(HeapLength, Math.Min(2L * HeapArray.Length, Limits.HeapBytes));
            Array.Resize(ref HeapArray, (int)capacity);
        }
        HeapTop = HeapLength;
        return HeapArray.AsSpan(0, HeapLength);
    }

    /// <summary>Ensures that the stack has room for more slots.</summary>
    /// <returns>False if that exceeds the limit.</returns>
    internal bool TryReserve(int depth, int slots)
    {
        long wanted = (long)depth + slots;
        if (wanted > Limits.StackSlots)
            return false;
        if (wanted > StackArray.Length)
        {
            long doubled = Math.Max(Math.Max(wanted, 16), 2L * StackArray.Length);
            // Copy the whole array, because an engine might have pushed values without storing the depth yet.
            Array.Resize(ref StackArray, (int)Math.Min(doubled, Limits.StackSlots));
        }
        return true;
    }

    /// <summary>ALOC. The bytes are allocated on first access.</summary>
    internal Fault Allocate(int bytes)
    {
        if (bytes < 0)
            return Fault.NegativeAllocation;
        long wanted = (long)HeapLength + bytes;
        if (wanted > Limits.HeapBytes)
            return Fault.HeapLimit;
        HeapLength = (int)wanted;
        return Fault.None;
    }

    internal bool IsInHeap(int address, int bytes) => address >= 0 && bytes >= 0 && (long)address + bytes <= HeapLength;

    /// <summary>Adds a print effect if the output limit allows it. An incomplete character is buffered.</summary>
    internal Fault Print(ReadOnlySpan<byte> utf8, List<VmEffect> effects)
    {
        if (utf8.Length > Limits.OutputBytes - Output)
            return Fault.OutputLimit;
        Output += utf8.Length;
        string text = Partial.Append(utf8, out PartialCharacter left);
        Partial = left;
        if (text.Length > 0)
            effects.Add(new VmEffect.Print(text));
        return Fault.None;
    }

    /// <summary>Ends the output. An incomplete character is emitted as U+FFFD.</summary>
    internal void EndOutput(List<VmEffect> effects)
    {
        if (Partial != default)
            effects.Add(new VmEffect.Print("\uFFFD"));
        Partial = default;
    }

    /// <summary>Stores as much of a string as fits in the requested buffer, without splitting a character.</summary>
    private int StoreString(int address, string text)
    {
        Span<byte> buffer = EnsureHeap().Slice(address, Request.Bytes);
        Utf8.FromUtf16(text, buffer, out _, out int stored);
        return stored;
    }
}
