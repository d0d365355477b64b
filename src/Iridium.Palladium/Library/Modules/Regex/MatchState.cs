using System.Runtime.InteropServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Where a search stands: all that is needed to stop it between two steps and to go on later.</summary>
internal sealed class MatchState
{
    /// <summary>What every search may use without paying for memory.</summary>
    private const int FreeStack = 192;

    /// <summary>One for the next search on this thread, so that a short one makes no garbage.</summary>
    [ThreadStatic]
    private static MatchState? _spare;

    /// <summary>See <see cref="RegexProgram.Registers"/>.</summary>
    public int[] Registers = [];

    /// <summary>
    /// Choices that can be taken back, three numbers each: an instruction, a place, and -1 or the last place of a run.
    /// If the first is negative it is the complement of a register, and the second what it held.
    /// </summary>
    public int[] Stack = new int[FreeStack];

    public int Depth;

    /// <summary>Where the match that is tried begins.</summary>
    public int Start;

    public int Position;

    public int Instruction;

    /// <summary>Whether it stopped within an attempt, and not before one.</summary>
    public bool IsInProgress;

    /// <summary>A match may not be empty here; -1 if it may be anywhere.</summary>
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
        if (state.Stack.Length == FreeStack) _spare = state;
    }

    public void Begin(RegexProgram program, int start)
    {
        if (Registers.Length != program.Registers) Registers = new int[program.Registers];
        Start = start;
        IsInProgress = false;
    }

    public byte[] ToBytes()
    {
        int[] numbers =
        [
            Start, Position, Instruction, IsInProgress ? 1 : 0, Forbidden,
            Registers.Length, .. Registers, .. Stack.AsSpan(0, Depth),
        ];
        return MemoryMarshal.AsBytes(numbers.AsSpan()).ToArray();
    }

    public static MatchState FromBytes(byte[] bytes)
    {
        ReadOnlySpan<int> numbers = MemoryMarshal.Cast<byte, int>(bytes);
        int[] registers = numbers.Slice(6, numbers[5]).ToArray();
        ReadOnlySpan<int> stack = numbers[(6 + registers.Length)..];
        var state = new MatchState
        {
            Start = numbers[0], Position = numbers[1], Instruction = numbers[2], IsInProgress = numbers[3] != 0,
            Forbidden = numbers[4], Registers = registers, Depth = stack.Length,
        };
        int length = FreeStack;
        while (length < stack.Length) length *= 2;
        state.Stack = new int[length];
        stack.CopyTo(state.Stack);
        return state;
    }

    public void Grow(Meter meter)
    {
        int length = 2 * Stack.Length;
        if (!meter.TryTake(4L * length)) throw ProgramError.OutOfMemory();
        Array.Resize(ref Stack, length);
    }
}
