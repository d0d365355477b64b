using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// The frames of a machine's active functions, and their registers. A frame's registers are in <see cref="Values"/>, in
/// a generator, or in the <see cref="Locals"/> of compiled code.
/// </summary>
/// <remarks>
/// It is a field of the machine, so that the engines reach a register without loading another object. Never copy it.
/// </remarks>
internal unsafe struct CallStack
{
    /// <summary>
    /// Spare registers above each frame, for the defaults of native functions and the arguments of slow-path calls.
    /// </summary>
    public const int Margin = 300;

    /// <summary>The highest recursion limit that a program can set.</summary>
    public const int MaxRecursion = 100_000;

    /// <summary>The maximum number of registers across all frames.</summary>
    public const int MaxRegisters = 256 * MaxRecursion;

    /// <summary>
    /// The registers of a new machine. Most programs are small and many are in memory at once (benchmark `million`).
    /// </summary>
    public const int InitialRegisters = 32;

    /// <summary>Small, because every machine allocates these frames. The array grows on demand.</summary>
    private const int InitialFrames = 32;

    /// <summary>The recursion limit of a program that has not set one, as in CPython.</summary>
    private const int DefaultRecursion = 1000;

    /// <summary>Where the current frame begins in <see cref="Values"/>.</summary>
    public int Base;

    /// <summary>The index of the current frame in <see cref="Frames"/>, or 0 if no function is active.</summary>
    public int Depth;

    /// <summary>The registers of interpreted frames, and the arguments of calls.</summary>
    public Value[] Values;

    /// <summary>
    /// Below this depth, pushing a frame needs no checks: there is room and the recursion limit allows it.
    /// </summary>
    public int PlainFrames;

    /// <summary>The active frames, from index 1 on.</summary>
    public Frame[] Frames;

    /// <summary>The value of <c>sys.getrecursionlimit()</c>.</summary>
    public int RecursionLimit;

    /// <summary>
    /// The address on the thread's stack below which compiled code makes no calls, or 0 while none is running.
    /// </summary>
    public nuint StackLimit;

    /// <summary>While compiled code is running, no frame below this depth has locals.</summary>
    public int LowestCompiled;

    private readonly long _maxRegisters;

    /// <param name="heapBytes">The program's memory limit.</param>
    public CallStack(long heapBytes)
    {
        Values = new Value[InitialRegisters + Margin];
        Frames = new Frame[InitialFrames];
        PlainFrames = InitialFrames;
        RecursionLimit = DefaultRecursion;
        // Registers are not counted with the heap, so they get half as much again.
        _maxRegisters = Math.Min(MaxRegisters, heapBytes / 2 / Unsafe.SizeOf<Value>());
    }

    /// <summary>The frame of the function that is running.</summary>
    public readonly ref Frame Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref Frames[Depth];
    }

    /// <summary>The registers of the current frame.</summary>
    public Span<Value> Window
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => RegistersOf(ref Current, Base);
    }

    /// <summary>Returns a copy of the registers of the current frame.</summary>
    [Bounded("A frame has at most 255 registers.")]
    public Value[] CopyRegisters()
    {
        var copy = new Value[CountRegisters(Depth)];
        for (int register = 0; register < copy.Length; register++)
            copy[register] = RegisterOf(Depth, register);
        return copy;
    }

    /// <summary>
    /// The memory of the register and frame arrays, which no count includes and which stay as large as the deepest call
    /// made them.
    /// </summary>
    public long Bytes => (long)Values.Length * Unsafe.SizeOf<Value>() + (long)Frames.Length * Unsafe.SizeOf<Frame>();

    public static void ThrowFrameChanged() =>
        throw new Execution.HostFailureException(
            "An instruction does not match the current frame. This is a bug in Iridium; please report it."
        );

    /// <param name="first">Where the frame begins on the machine's stack.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<Value> RegistersOf(ref Frame frame, int first) =>
        frame.Locals is not null ? Locals.Range(frame.Locals, frame.Top - first)
        : frame.InPlace is { } own ? own
        : Values.AsSpan(first, frame.Top - first);

    /// <summary>Returns a register of the current frame by its offset in bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref Value Register(ushort distance)
    {
        ref Frame frame = ref Current;
        int index = distance / Op.Bytes;
        if (index >= frame.Top - Base)
            ThrowFrameChanged();
        return ref frame.Locals is not null
            ? ref frame.Locals[index]
            : ref frame.InPlace is { } own ? ref own[index] : ref Values[Base + index];
    }

    /// <summary>Returns consecutive registers of the current frame.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<Value> Registers(ushort distance, int count) =>
        count == 0 ? [] : Window.Slice(distance / Op.Bytes, count);

    /// <summary>Assigns to a register of the current frame, without a write barrier if it is a local.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void SetRegister(ushort distance, Value value)
    {
        ref Value register = ref Register(distance);
        if (Current.Locals is null)
            FastPaths.Initialize(ref register, value);
        else
            Locals.Store((Value*)Unsafe.AsPointer(ref register), value);
    }

    /// <summary>
    /// Returns the first register of a frame that has no locals, for the interpreter's unchecked accesses. Whatever
    /// else is wrong with the machine's state, all operands of the instruction's function are then inside an array of
    /// values.
    /// </summary>
    /// <param name="op">The instruction at which the interpreter continues.</param>
    /// <param name="first">Where the frame begins on the machine's stack.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref Value WindowFor(Op* op, ref Frame frame, int first)
    {
        if (frame.InPlace is not { } own)
            return ref StackWindow(first)[0];
        FunctionBody body = frame.Generator!.Body;
        if (!body.Contains(op) || own.Length < body.Registers)
            ThrowFrameChanged();
        return ref own[0];
    }

    /// <summary>The part of the machine's stack that the operands of any function can reach.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<Value> StackWindow(int first) => Values.AsSpan(first, byte.MaxValue + 1);

    /// <summary>Returns a register of any active frame by its number.</summary>
    public ref Value RegisterOf(int depth, int register) =>
        ref Frames[depth].IsOffStack(register)
            ? ref RegistersOf(ref Frames[depth], BaseOf(depth))[register]
            : ref Values[BaseOf(depth) + register];

    public int BaseOf(int depth) => depth == Depth ? Base : Frames[depth + 1].CallerBase;

    /// <summary>The number of a frame's registers, without those that the frame of its callee overlaps.</summary>
    public int CountRegisters(int depth) =>
        (depth == Depth ? Frames[depth].Top : Math.Min(Frames[depth].Top, BaseOf(depth + 1))) - BaseOf(depth);

    /// <summary>Gives the current frame to compiled code.</summary>
    /// <returns>The first of the registers, which the code must now copy to its locals.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref Value Adopt(Value* locals, int registers)
    {
        ref Frame frame = ref Current;
        if (frame.Locals is not null || frame.Top - Base != registers)
            ThrowFrameChanged();
        ref Value first = ref MemoryMarshal.GetReference(Window[..registers]);
        frame.Locals = locals;
        frame.InPlace = null;
        return ref first;
    }

    /// <summary>Moves a frame's registers back to the machine's stack, because its compiled code exits.</summary>
    public void Spill(int depth)
    {
        ref Frame frame = ref Frames[depth];
        Span<Value> registers = Values.AsSpan(BaseOf(depth), CountRegisters(depth));
        for (int register = 0; register < registers.Length && frame.IsOffStack(register); register++)
            FastPaths.Copy(ref registers[register], ref frame.Locals[register]);
        frame.Locals = null;
        frame.FirstMoved = 0;
    }

    /// <summary>Spills all compiled frames, because a .NET exception is about to unwind them.</summary>
    /// <returns>False, for use as an exception filter.</returns>
    public bool SpillAll()
    {
        for (int depth = LowestCompiled; depth <= Depth; depth++)
            if (Frames[depth].Locals is not null)
                Spill(depth);
        return false;
    }

    /// <summary>
    /// Call when all compiled code has returned. A frame that still had locals would point into the unused part of the
    /// thread's stack.
    /// </summary>
    public void CheckSpilled()
    {
        for (int depth = LowestCompiled; depth <= Depth; depth++)
            if (Frames[depth].Locals is not null)
                ThrowFrameChanged();
    }

    /// <summary>
    /// Moves the arguments of a CALLV to the machine's stack, where they can be bound and become a frame.
    /// </summary>
    public void MoveArguments(ref Frame frame, Op* op)
    {
        int first = op->A / Op.Bytes + 1,
            end = first + op->B + (op->C != 0 ? 1 : 0);
        FastPaths.CopyRange(Values.AsSpan(Base + first), Window[first..end]);
        frame.FirstMoved = (ushort)first;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void PlaceArguments(ReadOnlySpan<Value> arguments, int window) =>
        FastPaths.CopyAll(arguments, Values.AsSpan(window));

    /// <summary>Inserts an argument before the others.</summary>
    public void PutFirst(Value value, int window, int count)
    {
        EnsureRoom(window + count + 1);
        for (int place = window + count; place > window; place--)
            FastPaths.Copy(ref Values[place], ref Values[place - 1]);
        Values[window] = value;
    }

    /// <summary>Grows <see cref="Values"/>, so that it has the margin above a frame that ends at a position.</summary>
    /// <remarks>
    /// Registers have their own limit, half of the limit for objects. Charging for growth would make the count depend
    /// on the array's capacity, and a restored machine starts with a small array.
    /// </remarks>
    public void EnsureRoom(int top)
    {
        if (top + Margin > Values.Length)
            Grow(top);
    }

    [Bounded("The array doubles, up to half the memory limit.")]
    private void Grow(int top)
    {
        if (top > _maxRegisters)
            throw new MemoryLimitException();
        int length =
            (int)Math.Clamp(Math.Max(8 * InitialRegisters, 2L * (Values.Length - Margin)), top, _maxRegisters) + Margin;
        Array.Resize(ref Values, length);
    }
}
