using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>How a match is anchored.</summary>
internal enum MatchKind : byte
{
    /// <summary>At the start: <c>match</c>.</summary>
    Prefix,

    /// <summary>At both ends: <c>fullmatch</c>.</summary>
    Full,

    /// <summary>Not anchored: <c>search</c>.</summary>
    Anywhere,
}

internal enum MatchOutcome : byte
{
    Matched,
    Failed,

    /// <summary>The step budget is used up. Call again to resume.</summary>
    Suspended,
}

/// <summary>
/// A backtracking matcher, like Python's. It does not recurse: choices are on an explicit stack, so no pattern or input
/// can overflow the native stack, and a search can be suspended after any step.
/// </summary>
/// <remarks>
/// Strings are 16-bit units, or 32-bit code points if they contain any beyond that range. Bytes are matched directly.
/// .NET generates specialized code for each element type.
/// </remarks>
internal static partial class RegexMatcher
{
    /// <summary>Bounds the steps that a scan, which cannot pause, takes beyond its budget unpaid.</summary>
    private const int MaxOverdraft = 50_000;

    /// <summary>
    /// A scan cannot be suspended, so one that is slow for each character pays as it goes. The budget stays used up.
    /// </summary>
    public static void ChargeOverdraft(Meter meter, ref long steps)
    {
        if (steps >= -MaxOverdraft)
            return;
        meter.Work(-1 - steps);
        steps = -1;
    }

    /// <summary>Starts or resumes a search.</summary>
    /// <param name="text">The input, up to the last position that a match can reach.</param>
    /// <param name="state">
    /// A state initialized by <see cref="MatchState.Begin"/>. After a match, its registers hold the groups.
    /// </param>
    /// <param name="meter">The meter to charge for the stack, and for steps far beyond the budget.</param>
    /// <param name="steps">The step budget, reduced by the steps taken.</param>
    public static MatchOutcome Search<T>(
        RegexProgram program,
        ReadOnlySpan<T> text,
        MatchState state,
        MatchKind kind,
        Meter meter,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        while (true)
        {
            if (!state.IsInProgress)
            {
                if (steps < 0)
                    return MatchOutcome.Suspended;
                if (kind == MatchKind.Anywhere && !Skip(program, text, state, meter, ref steps))
                    return MatchOutcome.Failed;
                steps -= program.Registers >> 6;
                state.Registers.AsSpan().Fill(-1);
                state.Depth = 0;
                state.Position = state.Start;
                state.Instruction = 0;
                state.IsInProgress = true;
            }
            MatchOutcome outcome = Run(program, text, state, kind == MatchKind.Full, meter, ref steps);
            if (outcome == MatchOutcome.Suspended)
                return outcome;
            state.IsInProgress = false;
            if (outcome == MatchOutcome.Matched)
            {
                state.Registers[0] = state.Start;
                state.Registers[1] = state.Position;
                return outcome;
            }
            if (kind != MatchKind.Anywhere)
                return outcome;
            state.Start++;
            if (state.Start > text.Length)
                return outcome;
        }
    }

    /// <summary>Advances to the next position where a match can start.</summary>
    /// <returns>False if there is none.</returns>
    private static bool Skip<T>(
        RegexProgram program,
        ReadOnlySpan<T> text,
        MatchState state,
        Meter meter,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        RegexStart start = program.Start;
        if (state.Start > text.Length || start.IsAnchored && state.Start > 0)
            return false;
        int from = state.Start;
        if (start.Prefix.Length > 0)
        {
            int found = text[from..].IndexOf(program.Prefix<T>());
            steps -= (found < 0 ? text.Length - from : found) >> 3;
            state.Start = found < 0 ? text.Length + 1 : from + found;
            return found >= 0;
        }
        if (start.First is not { } first)
            return true;
        int index = from;
        while (index < text.Length && !first.Contains(int.CreateTruncating(text[index]), meter, ref steps))
            index++;
        steps -= ((index - from) >> 2) + first.StepsToFill(index - from);
        state.Start = index;
        return index < text.Length;
    }

    private static MatchOutcome Run<T>(
        RegexProgram program,
        ReadOnlySpan<T> text,
        MatchState state,
        bool isWhole,
        Meter meter,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        int[] code = program.Code;
        int[] registers = state.Registers;
        int position = state.Position;
        int at = state.Instruction;
        for (int done = 1; ; done++)
        {
            // Simple instructions do not count as steps, but a pattern can have a million of them. What is left of a
            // batch is charged when the attempt ends, because a search makes one at each position.
            if (done >= 64)
            {
                steps -= done >> 2;
                done = 0;
            }
            switch ((RegexOperation)code[at])
            {
                case RegexOperation.Matched:
                    if (isWhole && position != text.Length || position == state.Forbidden)
                        goto Fail;
                    state.Position = position;
                    steps -= done >> 3;
                    return MatchOutcome.Matched;
                case RegexOperation.Character:
                    if ((uint)position >= (uint)text.Length || int.CreateTruncating(text[position]) != code[at + 1])
                        goto Fail;
                    position++;
                    at += 2;
                    continue;
                case RegexOperation.OneOf:
                    if (
                        (uint)position >= (uint)text.Length
                        || !program.Sets[code[at + 1]].Contains(int.CreateTruncating(text[position]), meter, ref steps)
                    )
                        goto Fail;
                    position++;
                    at += 2;
                    continue;
                case RegexOperation.AnyBut or RegexOperation.AnyInLine or RegexOperation.Any:
                    if (
                        position >= text.Length
                        || !Matches(program, text[position], code[at], code[at + 1], meter, ref steps)
                    )
                        goto Fail;
                    position++;
                    at += 2;
                    continue;
                case RegexOperation.Text:
                    int length = code[at + 1];
                    done += length >> 3;
                    if (!StartsWith(text[position..], code.AsSpan(at + 2, length)))
                        goto Fail;
                    position += length;
                    at += 2 + length;
                    continue;
                case RegexOperation.GreedyRun or RegexOperation.PossessiveRun:
                    if (steps < 0)
                        goto Suspend;
                    int max =
                        position
                        + Count(program, text[position..], code[at + 2], code[at + 4], code[at + 5], meter, ref steps);
                    steps -= 1 + ((max - position) >> 3);
                    if (max - position < code[at + 1])
                        goto Fail;
                    int least = position + code[at + 1];
                    position = max;
                    if (max > least && code[at] == (int)RegexOperation.GreedyRun)
                    {
                        if (!Backtrack(text, ref position, least, code[at + 3], ref steps))
                            goto Fail;
                        if (position > least)
                            Push(state, meter, at, position, least);
                    }
                    at += 6;
                    continue;
                case RegexOperation.LazyRun:
                    if (steps < 0)
                        goto Suspend;
                    int limit = (int)Math.Min((long)position + code[at + 2], text.Length);
                    int needed = code[at + 1];
                    steps -= Math.Min(needed, text.Length - position) >> 3;
                    if (needed > 0)
                    {
                        int matched = Count(
                            program,
                            text[position..],
                            needed,
                            code[at + 4],
                            code[at + 5],
                            meter,
                            ref steps
                        );
                        if (matched < needed)
                            goto Fail;
                    }
                    steps--;
                    position += needed;
                    if (!Continue(program, text, ref position, limit, at, meter, ref steps))
                        goto Fail;
                    if (position < limit)
                        Push(state, meter, at, position, limit);
                    at += 6;
                    continue;
                case RegexOperation.Keep:
                    Set(state, meter, code[at + 1], position);
                    at += 2;
                    continue;
                case RegexOperation.CloseGroup:
                    int group = code[at + 1];
                    Set(state, meter, 2 * group + 1, position);
                    Set(state, meter, program.LastGroupRegister, group);
                    at += 2;
                    continue;
                case RegexOperation.Jump:
                    if (steps < 0)
                        goto Suspend;
                    steps--;
                    at = code[at + 1];
                    continue;
                case RegexOperation.TryCharacter:
                    if (position >= text.Length || int.CreateTruncating(text[position]) != code[at + 2])
                    {
                        at = code[at + 1];
                        continue;
                    }
                    Push(state, meter, code[at + 1], position, -1);
                    at += 3;
                    continue;
                case RegexOperation.Try:
                    Push(state, meter, code[at + 1], position, -1);
                    at += 2;
                    continue;
                case RegexOperation.Fail:
                    goto Fail;
                default:
                    if (steps < 0)
                        goto Suspend;
                    steps--;
                    if (!Step(program, text, state, meter, ref position, ref at, ref steps))
                        goto Fail;
                    continue;
            }
            Fail:
            while (true)
            {
                if (steps-- < 0)
                {
                    // Resume at an instruction that always fails, so that backtracking continues later.
                    at = program.Code.Length - 1;
                    goto Suspend;
                }
                if (state.Depth == 0)
                {
                    steps -= done >> 3;
                    return MatchOutcome.Failed;
                }
                int top = state.Depth -= 3;
                int target = state.Stack[top];
                int place = state.Stack[top + 1];
                int last = state.Stack[top + 2];
                if (target < 0)
                {
                    registers[~target] = place;
                    continue;
                }
                if (last < 0)
                {
                    at = target;
                    position = place;
                    break;
                }
                if (code[target] == (int)RegexOperation.GreedyRun)
                {
                    place--;
                    if (!Backtrack(text, ref place, last, code[target + 3], ref steps))
                        continue;
                    if (place > last)
                        Push(state, meter, target, place, last);
                }
                else
                {
                    if (
                        !Matches(program, text[place++], code[target + 4], code[target + 5], meter, ref steps)
                        || !Continue(program, text, ref place, last, target, meter, ref steps)
                    )
                        continue;
                    if (place < last)
                        Push(state, meter, target, place, last);
                }
                position = place;
                at = target + 6;
                break;
            }
        }
        Suspend:
        state.Position = position;
        state.Instruction = at;
        return MatchOutcome.Suspended;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Push(MatchState state, Meter meter, int target, int place, int last)
    {
        int depth = state.Depth;
        if (depth + 3 > state.Stack.Length)
            state.Grow(meter);
        int[] stack = state.Stack;
        stack[depth] = target;
        stack[depth + 1] = place;
        stack[depth + 2] = last;
        state.Depth = depth + 3;
    }

    /// <summary>Sets a register, saving its old value if there is a choice to backtrack to.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Set(MatchState state, Meter meter, int register, int value)
    {
        if (state.Depth > 0)
            Push(state, meter, ~register, state.Registers[register], -1);
        state.Registers[register] = value;
    }
}
