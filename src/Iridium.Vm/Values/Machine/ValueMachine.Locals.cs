using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <remarks>
/// Where a frame's registers are: on the machine's stack, in a generator, or in the <see cref="Locals"/> of compiled
/// code.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// The address on the thread's stack below which compiled code makes no calls, or 0 while none is running.
    /// </summary>
    internal nuint StackLimit;

    /// <summary>While compiled code is running, no frame below this depth has locals.</summary>
    internal int LowestCompiled;

    /// <summary>The function that compiled code has most recently had to interpret, or null.</summary>
    internal Op* Missed;

    /// <summary>The end of the arguments of the native function that compiled code has most recently called.</summary>
    private Value* _argumentsEnd;

    /// <summary>The registers of the current frame.</summary>
    internal Span<Value> Window
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => RegistersOf(ref Frames[Depth], Base);
    }

    /// <param name="first">Where the frame begins on the machine's stack.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<Value> RegistersOf(ref Frame frame, int first) =>
        frame.Locals is not null ? Locals.Range(frame.Locals, frame.Top - first)
        : frame.InPlace is { } own ? own
        : Stack.AsSpan(first, frame.Top - first);

    /// <summary>Returns a register of the current frame by its offset in bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value Register(ushort distance)
    {
        ref Frame frame = ref Frames[Depth];
        int index = distance / Op.Bytes;
        if (index >= frame.Top - Base)
            ThrowFrameChanged();
        return ref frame.Locals is not null
            ? ref frame.Locals[index]
            : ref frame.InPlace is { } own ? ref own[index] : ref Stack[Base + index];
    }

    /// <summary>Returns consecutive registers of the current frame.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<Value> Registers(ushort distance, int count) =>
        count == 0 ? [] : Window.Slice(distance / Op.Bytes, count);

    /// <summary>Assigns to a register of the current frame, without a write barrier if it is a local.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void SetRegister(ushort distance, Value value)
    {
        ref Value register = ref Register(distance);
        if (Frames[Depth].Locals is null)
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
    internal ref Value WindowFor(Op* op, ref Frame frame, int first)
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
    internal Span<Value> StackWindow(int first) => Stack.AsSpan(first, byte.MaxValue + 1);

    /// <summary>Returns a register of any active frame by its number.</summary>
    internal ref Value RegisterOf(int depth, int register) =>
        ref Frames[depth].IsOffStack(register)
            ? ref RegistersOf(ref Frames[depth], BaseOf(depth))[register]
            : ref Stack[BaseOf(depth) + register];

    private int BaseOf(int depth) => depth == Depth ? Base : Frames[depth + 1].CallerBase;

    /// <summary>The number of a frame's registers, without those that the frame of its callee overlaps.</summary>
    private int CountRegisters(int depth) =>
        (depth == Depth ? Frames[depth].Top : Math.Min(Frames[depth].Top, BaseOf(depth + 1))) - BaseOf(depth);

    /// <summary>Gives the current frame to compiled code.</summary>
    /// <returns>The first of the registers, which the code must now copy to its locals.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value Adopt(Value* locals, int registers)
    {
        ref Frame frame = ref Frames[Depth];
        if (frame.Locals is not null || frame.Top - Base != registers)
            ThrowFrameChanged();
        ref Value first = ref MemoryMarshal.GetReference(Window[..registers]);
        frame.Locals = locals;
        frame.InPlace = null;
        return ref first;
    }

    /// <summary>Moves a frame's registers back to the machine's stack, because its compiled code exits.</summary>
    [Bounded("A frame has at most 255 registers.")]
    internal void Spill(int depth)
    {
        ref Frame frame = ref Frames[depth];
        Span<Value> registers = Stack.AsSpan(BaseOf(depth), CountRegisters(depth));
        for (int register = 0; register < registers.Length && frame.IsOffStack(register); register++)
            FastPaths.Copy(ref registers[register], ref frame.Locals[register]);
        frame.Locals = null;
        frame.FirstMoved = 0;
    }

    /// <summary>Spills all compiled frames, because a .NET exception is about to unwind them.</summary>
    /// <returns>False, for use as an exception filter.</returns>
    [Amortized(
        "Compiled frames fit in MaxStackBytes of the thread's stack, and each interpreted one between them has "
            + "cost a call."
    )]
    internal bool SpillAll()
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
    [Amortized("Each of these frames has cost a call since compiled code was entered.")]
    internal void CheckSpilled()
    {
        for (int depth = LowestCompiled; depth <= Depth; depth++)
            if (Frames[depth].Locals is not null)
                ThrowFrameChanged();
    }

    /// <summary>
    /// Moves the arguments of a CALLV to the machine's stack, where they can be bound and become a frame.
    /// </summary>
    private void MoveArguments(ref Frame frame, Op* op)
    {
        int first = op->A / Op.Bytes + 1,
            end = first + op->B + (op->C != 0 ? 1 : 0);
        FastPaths.CopyRange(Stack.AsSpan(Base + first), Window[first..end]);
        frame.FirstMoved = (ushort)first;
    }

    /// <summary>
    /// Charges for a pass over the registers of all frames, which a count of objects misses if they hold none. A
    /// shallow stack is free.
    /// </summary>
    internal void ChargeForFrames()
    {
        const int FuelPerFrame = 2,
            RegistersPerFuel = 8,
            Step = 4096;
        Meter.Work((FuelPerFrame * Depth + SumOfRegisters() / RegistersPerFuel) / Step * Step);

        [Amortized("The charge that it computes covers it.")]
        long SumOfRegisters()
        {
            long sum = 0;
            for (int depth = 1; depth <= Depth; depth++)
                sum += Frames[depth].Top - BaseOf(depth);
            return sum;
        }
    }

    /// <summary>Clears stale registers so that they keep no objects alive.</summary>
    [ChargedByCaller("The frames; see ChargeForFrames.")]
    private void ClearDeadSlots()
    {
        if (_nativeCaller != Next)
            _native = default;
        for (int depth = 1; depth <= Depth; depth++)
        {
            ref Frame frame = ref Frames[depth];
            (FunctionBody body, int instruction, _) = FrameAt(depth);
            int first = BaseOf(depth);
            int count = CountRegisters(depth);
            // The current instruction might have written its result before completing.
            int result = depth == Depth ? Next->A / Op.Bytes : -1;
            bool isCalling = depth == Depth && Next->Plain == Isa.Opcode.Callv && frame.FirstMoved == 0;
            for (int register = 0; register < frame.Top - first + Locals.Spare; register++)
            {
                bool isDead =
                    register >= count
                    || register >= body.Variables && register != result && !IsLive(body, depth, instruction, register);
                bool isUnusedOnStack = register < count && (isDead || frame.IsOffStack(register));
                if (isUnusedOnStack && !IsArgument(first + register))
                    Stack[first + register] = default;
                if (!isDead && frame.IsOffStack(register))
                    continue;
                if (register < frame.InPlace?.Length)
                    frame.InPlace[register] = default;
                bool isPassedOn = isCalling && register > result && frame.Locals + register < _argumentsEnd;
                if (frame.Locals is not null && !isPassedOn)
                    frame.Locals[register] = default;
            }
        }
        int top = Frames[Depth].Top;
        // The arguments can be those of an earlier execution, far above frames that have ended since.
        if (_native.First > top)
            Stack.AsSpan(top.._native.First).Clear();
        Stack.AsSpan(Math.Min(Stack.Length, Math.Max(top, _native.End))).Clear();
    }

    /// <summary>
    /// Returns the function that an active frame runs, the index in it of its current instruction, and its generator if
    /// it has one.
    /// </summary>
    internal (FunctionBody Body, int Instruction, GeneratorObject? Generator) FrameAt(int depth)
    {
        Op* at = depth == Depth ? Next : Frames[depth + 1].Call;
        FunctionBody body = Program.FunctionAt(at);
        return (body, (int)(at - body.Start), Frames[depth].Generator);
    }

    /// <summary>The index in the image of the next instruction. Code that was loaded later counts as its end.</summary>
    internal int Instruction => Function.Code.Unit is null ? Program.IndexOf(Next) : Program.Length;

    /// <summary>A copy of the registers of the current frame.</summary>
    [Bounded("A frame has at most 255 registers.")]
    internal Value[] CurrentRegisters =>
        [.. Enumerable.Range(0, CountRegisters(Depth)).Select(register => RegisterOf(Depth, register))];
}
