using System.Numerics;
using System.Runtime.InteropServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The complete state of a search, so that it can be suspended between steps and resumed.</summary>
internal sealed class MatchState
{
    /// <summary>The stack size that every search gets without a memory charge.</summary>
    private const int FreeStack = 192;

    /// <summary>A spare state for the next search on this thread, so that short searches do not allocate.</summary>
    [ThreadStatic]
    private static MatchState? _spare;

    /// <summary>See <see cref="RegexProgram.Registers"/>.</summary>
    public int[] Registers = [];

    /// <summary>
    /// The backtracking stack, with three numbers per entry: an instruction, a position, and -1 or the last position of
    /// a run. If the first number is negative, it is the complement of a register and the second is that register's old
    /// value.
    /// </summary>
    public int[] Stack = new int[FreeStack];

    public int Depth;

    /// <summary>The start of the current match attempt.</summary>
    public int Start;

    public int Position;

    public int Instruction;

    /// <summary>Whether the search was suspended during an attempt rather than before one.</summary>
    public bool IsInProgress;

    /// <summary>The position at which an empty match is not allowed, or -1.</summary>
    public int Forbidden = -1;

    public static MatchState Rent()
    {
        MatchState state = _spare ?? new MatchState();
        _spare = null;
        state.Forbidden = -1;
        return state;
    }

    public static void Return(MatchState state)
    {
        if (state.Stack.Length == FreeStack && state.Registers.Length <= FreeStack)
            _spare = state;
    }

    public long Bytes => 120 + 4L * (Registers.Length + Stack.Length);

    [ChargedByCaller("The registers, whether or not a spare state had them.")]
    public void Begin(RegexProgram program, int start)
    {
        if (Registers.Length != program.Registers)
            Registers = new int[program.Registers];
        Restart(start);
    }

    public void Restart(int start)
    {
        Start = start;
        Depth = 0;
        IsInProgress = false;
    }

    /// <summary>
    /// A snapshot omits the capacity of the stack, so a state that is kept gets the capacity that a restored one has.
    /// </summary>
    public MatchState Trim(Meter meter)
    {
        if (Stack.Length > CapacityFor(Depth))
            Stack = meter.ScratchCopy<int>(Stack.AsSpan(0, CapacityFor(Depth)));
        return this;
    }

    [ChargedByCaller("The size of the state.")]
    public byte[] ToBytes()
    {
        int[] numbers =
        [
            Start,
            Position,
            Instruction,
            IsInProgress ? 1 : 0,
            Forbidden,
            Registers.Length,
            .. Registers,
            .. Stack.AsSpan(0, Depth),
        ];
        return [.. MemoryMarshal.AsBytes(numbers.AsSpan())];
    }

    [ChargedByCaller("The size of the state.")]
    public static MatchState FromBytes(byte[] bytes)
    {
        ReadOnlySpan<int> numbers = MemoryMarshal.Cast<byte, int>(bytes);
        int[] registers = [.. numbers.Slice(6, numbers[5])];
        ReadOnlySpan<int> stack = numbers[(6 + registers.Length)..];
        var state = new MatchState
        {
            Start = numbers[0],
            Position = numbers[1],
            Instruction = numbers[2],
            IsInProgress = numbers[3] != 0,
            Forbidden = numbers[4],
            Registers = registers,
            Depth = stack.Length,
        };
        state.Stack = new int[CapacityFor(stack.Length)];
        stack.CopyTo(state.Stack);
        return state;
    }

    public void Grow(Meter meter)
    {
        meter.Grow(ref Stack, 2L * Stack.Length);
    }

    private static int CapacityFor(int depth) =>
        FreeStack * (int)BitOperations.RoundUpToPowerOf2((uint)((depth - 1) / FreeStack + 1));
}
