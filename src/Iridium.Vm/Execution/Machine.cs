using System.Text.Unicode;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Execution;

/// <summary>
/// The state of one run, and nothing else: an <see cref="IEngine"/> moves it. It is allocated as it is used, so a
/// machine that waits costs a few hundred bytes. One thread at a time may touch it.
/// </summary>
public sealed class Machine
{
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
    internal long Fuel;
    internal long Output;
    internal PartialCharacter Partial;
    internal int HeapLength = Limits.InitialHeapBytes;

    /// <summary>How much of the heap is there in memory: all of it, or what was used before it last grew.</summary>
    internal int HeapTop;
    internal RunResult Last;
    internal HostRequest Request;

    // What belongs to the slice that is running.
    internal long SliceFuel;
    internal long SliceOutputEnd;
    internal Decoded[] SliceWords = [];
    internal List<VmEffect>? SliceEffects;

    private readonly Func<VerifiedImage>? _takeImage;
    private VerifiedImage? _image;

    public Machine(VerifiedImage image, Limits? limits = null)
        : this(image.Program, limits ?? Limits.Default)
    {
        _image = image;
        if (image.Values is { } values) Values = new ValueMachine(values, Limits);
    }

    /// <summary>A machine for a program that grows.</summary>
    internal Machine(DecodedProgram program, Func<VerifiedImage> takeImage, Limits limits)
        : this(program, limits) => _takeImage = takeImage;

    private Machine(DecodedProgram program, Limits limits)
    {
        Program = program;
        Limits = limits;
        HeapLength = Math.Min(Limits.InitialHeapBytes, Limits.HeapBytes);
    }

    /// <summary>Names the run in its events.</summary>
    public Guid Id { get; init; }

    /// <summary>What it runs. Of a program behind a prompt, this is the program as it is now.</summary>
    public VerifiedImage Image => _image ??= _takeImage!();

    /// <summary>The state of a program of image version 2, which has no registers and no heap of bytes; else null.</summary>
    public ValueMachine? Values { get; private set; }

    /// <summary>Hears each reply to a program of values, before the program does.</summary>
    internal Action<HostReply>? Replying { get; set; }

    /// <summary>The image's decoded code, one step nearer for who needs it at every turn.</summary>
    internal DecodedProgram Program;

    public Limits Limits { get; }

    /// <summary>Byte address of the next instruction; after a crash, of the one that crashed.</summary>
    public int ProgramCounter => Values is null ? Program.AddressOf(Index) : Image.AddressOf(Values.Instruction);

    /// <summary>The 32 integer registers.</summary>
    public ReadOnlySpan<int> Registers => EnsureIntegers();

    /// <summary>The 32 registers of the F64 instructions.</summary>
    public ReadOnlySpan<double> FloatRegisters => EnsureFloats();

    /// <summary>Result of the last comparison.</summary>
    public bool EqualFlag => Flag;

    public int Remainder => RemainderValue;

    public uint LoopCounter => Counter;

    /// <summary>Where the current call frame starts on the stack.</summary>
    public int BasePointer => FrameBase;

    /// <summary>Size of the heap in bytes. It is zero wherever it was never written.</summary>
    public int HeapBytes => HeapLength;

    public ReadOnlySpan<byte> Heap => EnsureHeap();

    /// <summary>The used slots of the stack, the bottom first.</summary>
    public ReadOnlySpan<int> Stack => StackArray.AsSpan(0, Depth);

    /// <summary>Since the machine was made, or a whole program began at a prompt.</summary>
    public long FuelUsed => Fuel;

    /// <summary>UTF-8 bytes printed since the machine was made, or a line began at a prompt.</summary>
    public long OutputBytes => Output;

    /// <summary>How the last slice ended; <see cref="Stop.OutOfFuel"/> if there was none yet.</summary>
    public RunResult State => Last;

    /// <summary>What a machine in <see cref="Stop.Waiting"/> wants to know, else null.</summary>
    public HostRequest? PendingRequest => Last.Stop == Stop.Waiting ? Request : null;

    public void SetRegister(int register, int value) => EnsureIntegers()[register] = value;

    public void SetFloatRegister(int register, double value) => EnsureFloats()[register] = value;

    public void ClearRegisters()
    {
        IntegerFile.AsSpan().Clear();
        FloatFile.AsSpan().Clear();
    }

    /// <summary>Writes into the heap from outside, for a debugger or a test.</summary>
    public void SetHeap(int address, ReadOnlySpan<byte> bytes) => bytes.CopyTo(EnsureHeap()[address..]);

    /// <summary>Answers <see cref="PendingRequest"/> and moves the machine to its next instruction.</summary>
    /// <exception cref="InvalidOperationException">Nothing is pending, or something else.</exception>
    public void Reply(HostReply reply)
    {
        if (Last.Stop != Stop.Waiting)
            throw new InvalidOperationException("No request is pending.");
        if (Values is not null)
        {
            Replying?.Invoke(reply);
            Values.Reply(reply);
            Last = default;
            return;
        }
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
                throw new InvalidOperationException($"{reply} does not answer {Request}.");
        }
        Index++;
        Last = default;
    }

    /// <summary>Calls a function of a program of values, once its statements or the last call are over: run it then.</summary>
    internal void Begin(Value callee, ReadOnlySpan<Value> arguments, DictObject? keywords = null)
    {
        // The limit of output is one of each call.
        Values!.Output = 0;
        Values.Begin(callee, arguments, keywords);
        Last = default;
    }

    /// <summary>Raises a KeyboardInterrupt where a program of values stands or waits: run it then.</summary>
    /// <returns>False if it is another kind of program, or has ended.</returns>
    public bool Interrupt()
    {
        if (Values is null || Last.Ended) return false;
        ValueInterpreter.Interrupt(this);
        return true;
    }

    /// <summary>Runs the statements of the first module, whatever was before.</summary>
    internal void BeginTopLevelCode()
    {
        Values!.BeginTopLevelCode();
        Last = default;
    }

    /// <summary>Drops the call that is under way.</summary>
    internal void Abandon()
    {
        Values!.Abandon();
        Last = new RunResult(Stop.Halted, Fault.None, 0, 0);
    }

    /// <summary>Takes the values of an earlier copy of itself. Fuel that was used since stays used.</summary>
    internal void RollBackTo(Machine earlier) => (Values, Last) = (earlier.Values, earlier.Last);

    /// <summary>Empties stack and heap.</summary>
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

    /// <summary>Everything as in a new machine.</summary>
    internal void Reset()
    {
        ClearRegisters();
        ClearMemory();
        (Flag, RemainderValue, Counter, Fuel) = (false, 0, 0, 0);
    }

    /// <summary>Begins a run of the program behind a prompt, which has grown or was emptied.</summary>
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
            // Doubling, or a program that asks for a byte at a time would copy its heap each time.
            long capacity = Math.Max(HeapLength, Math.Min(2L * HeapArray.Length, Limits.HeapBytes));
            Array.Resize(ref HeapArray, (int)capacity);
        }
        HeapTop = HeapLength;
        return HeapArray.AsSpan(0, HeapLength);
    }

    /// <summary>Makes sure that the stack has that many more slots.</summary>
    /// <returns>False if that is beyond the limit.</returns>
    internal bool TryReserve(int depth, int slots)
    {
        long wanted = (long)depth + slots;
        if (wanted > Limits.StackSlots) return false;
        if (wanted > StackArray.Length)
        {
            long doubled = Math.Max(Math.Max(wanted, 16), 2L * StackArray.Length);
            // What an engine has pushed and not yet stored the depth of is in the array all the same.
            Array.Resize(ref StackArray, (int)Math.Min(doubled, Limits.StackSlots));
        }
        return true;
    }

    /// <summary>ALOC. The bytes are made when somebody looks at them.</summary>
    internal Fault Allocate(int bytes)
    {
        if (bytes < 0) return Fault.NegativeAllocation;
        long wanted = (long)HeapLength + bytes;
        if (wanted > Limits.HeapBytes) return Fault.HeapLimit;
        HeapLength = (int)wanted;
        return Fault.None;
    }

    internal bool IsInHeap(int address, int bytes) =>
        address >= 0 && bytes >= 0 && (long)address + bytes <= HeapLength;

    /// <summary>
    /// Lists a text to print, if the program may print that much. A cut character waits for its rest.
    /// </summary>
    internal Fault Print(ReadOnlySpan<byte> utf8, List<VmEffect> effects)
    {
        if (utf8.Length > Limits.OutputBytes - Output) return Fault.OutputLimit;
        Output += utf8.Length;
        string text = Partial.Append(utf8, out PartialCharacter left);
        Partial = left;
        if (text.Length > 0) effects.Add(new VmEffect.Print(text));
        return Fault.None;
    }

    /// <summary>Nothing more is printed: a character whose rest never came is shown as U+FFFD.</summary>
    internal void EndOutput(List<VmEffect> effects)
    {
        if (Partial != default) effects.Add(new VmEffect.Print("\uFFFD"));
        Partial = default;
    }

    /// <summary>Stores what fits into the buffer that was asked for, never half a character.</summary>
    private int StoreString(int address, string text)
    {
        Span<byte> buffer = EnsureHeap().Slice(address, Request.Bytes);
        Utf8.FromUtf16(text, buffer, out _, out int stored);
        return stored;
    }
}
