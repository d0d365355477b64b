using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <remarks>Where a frame's registers are: on the machine's stack, in a generator, or in the <see cref="Locals"/> of compiled code.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>The address on the thread's stack below which compiled code makes no calls, or 0 while none is running.</summary>
    internal nuint StackLimit;

    /// <summary>While compiled code is running, no frame below this depth has locals.</summary>
    internal int LowestCompiled;

    /// <summary>The function that compiled code has most recently had to interpret, or null.</summary>
    internal Op* Missed;

    /// <summary>The end of the arguments of the native function that compiled code has most recently called.</summary>
    private Value* _argumentsEnd;

    /// <summary>The first register of the current frame.</summary>
    internal ref Value Window => ref Register(0);

    /// <param name="depth">It must not exceed <see cref="Depth"/>, or be less than <see cref="PlainFrames"/>.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Frame FrameOf(int depth) => ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(Frames), (uint)depth);

    /// <summary>Returns a register of the current frame by its offset in bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value Register(ushort distance)
    {
        ref Frame frame = ref FrameOf(Depth);
        return ref FastPaths.At(ref frame.Locals is not null ? ref *frame.Locals : ref InterpretedWindow(ref frame, Base), distance);
    }

    /// <summary>The first register of a frame that has no locals.</summary>
    /// <param name="first">Where the frame begins on the machine's stack.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value InterpretedWindow(ref Frame frame, int first) =>
        ref frame.InPlace is { } registers ? ref FastPaths.Item(registers, 0) : ref FastPaths.Item(Stack, first);

    /// <summary>Returns a register of any active frame by its number.</summary>
    private ref Value RegisterOf(int depth, int register) =>
        ref Frames[depth].IsOffStack(register) ? ref Unsafe.Add(ref Frames[depth].OffStack, register) : ref Stack[BaseOf(depth) + register];

    private int BaseOf(int depth) => depth == Depth ? Base : Frames[depth + 1].CallerBase;

    /// <summary>The number of a frame's registers, without those that the frame of its callee overlaps.</summary>
    private int CountRegisters(int depth) => (depth == Depth ? Frames[depth].Top : Math.Min(Frames[depth].Top, BaseOf(depth + 1))) - BaseOf(depth);

    /// <summary>Gives the current frame to compiled code.</summary>
    /// <returns>The first of the registers, which the code must now copy to its locals.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value Adopt(Value* locals)
    {
        ref Frame frame = ref FrameOf(Depth);
        ref Value first = ref InterpretedWindow(ref frame, Base);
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
        for (int register = 0; register < registers.Length && frame.IsOffStack(register); register++) FastPaths.Copy(ref registers[register], ref frame.Locals[register]);
        frame.Locals = null;
        frame.FirstMoved = 0;
    }

    /// <summary>Spills all compiled frames, because a .NET exception is about to unwind them.</summary>
    /// <returns>False, for use as an exception filter.</returns>
    [Amortized("Compiled frames fit in MaxStackBytes of the thread's stack, and each interpreted one between them has cost a call.")]
    internal bool SpillAll()
    {
        for (int depth = LowestCompiled; depth <= Depth; depth++)
            if (Frames[depth].Locals is not null) Spill(depth);
        return false;
    }

    /// <summary>Moves the arguments of a CALLV to the machine's stack, where they can be bound and become a frame.</summary>
    private void MoveArguments(ref Frame frame, Op* op)
    {
        int first = op->A / Op.Bytes + 1, end = first + op->B + (op->C != 0 ? 1 : 0);
        FastPaths.CopyRange(ref Stack[Base + first], ref Unsafe.Add(ref frame.OffStack, first), end - first);
        frame.FirstMoved = (ushort)first;
    }

    /// <summary>Charges for a pass over the registers of all frames, which a count of objects misses if they hold none. A shallow stack is free.</summary>
    internal void ChargeForFrames()
    {
        const int FuelPerFrame = 2, RegistersPerFuel = 8, Step = 4096;
        Meter.Work((FuelPerFrame * Depth + SumOfRegisters() / RegistersPerFuel) / Step * Step);

        [Amortized("The charge that it computes covers it.")]
        long SumOfRegisters()
        {
            long sum = 0;
            for (int depth = 1; depth <= Depth; depth++) sum += Frames[depth].Top - BaseOf(depth);
            return sum;
        }
    }

    /// <summary>Clears stale registers so that they keep no objects alive.</summary>
    [ChargedByCaller("The frames; see ChargeForFrames.")]
    private void ClearDeadSlots()
    {
        if (_nativeCaller != Next) _native = default;
        for (int depth = 1; depth <= Depth; depth++)
        {
            ref Frame frame = ref Frames[depth];
            (FunctionBody body, int instruction, _) = FrameAt(depth);
            (int first, int count) = (BaseOf(depth), CountRegisters(depth));
            // The current instruction might have written its result before completing.
            int result = depth == Depth ? Next->A / Op.Bytes : -1;
            bool isCalling = depth == Depth && Next->Plain == Isa.Opcode.Callv && frame.FirstMoved == 0;
            for (int register = 0; register < body.Registers + Locals.Spare; register++)
            {
                bool isDead = register >= count || register >= body.Variables && register != result && !IsLive(body, depth, instruction, register);
                if (register < count && (isDead || frame.IsOffStack(register)) && !IsArgument(first + register)) Stack[first + register] = default;
                if (!isDead && frame.IsOffStack(register)) continue;
                if (register < frame.InPlace?.Length) frame.InPlace[register] = default;
                if (frame.Locals is not null && !(isCalling && register > result && frame.Locals + register < _argumentsEnd)) frame.Locals[register] = default;
            }
        }
        int top = Frames[Depth].Top;
        // The arguments can be those of an earlier execution, far above frames that have ended since.
        if (_native.First > top) Stack.AsSpan(top.._native.First).Clear();
        Stack.AsSpan(Math.Min(Stack.Length, Math.Max(top, _native.End))).Clear();
    }
}
