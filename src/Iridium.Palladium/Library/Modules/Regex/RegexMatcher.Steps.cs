using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The rarer instructions.</summary>
internal static partial class RegexMatcher
{
    private static bool Step<T>(
        RegexProgram program,
        ReadOnlySpan<T> text,
        MatchState state,
        Meter meter,
        ref int position,
        ref int at,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        int[] code = program.Code;
        int[] registers = state.Registers;
        int register = at + 1 < code.Length ? code[at + 1] : 0;
        switch ((RegexOperation)code[at])
        {
            case RegexOperation.Set:
                Set(state, meter, register, code[at + 2]);
                at += 3;
                return true;
            case RegexOperation.Again:
                Again(state, meter, code, position, ref at);
                return true;
            case RegexOperation.OneMore:
                if (registers[register + 1] >= code[at + 2] || registers[register] == position)
                    return false;
                BeginRound(state, meter, register, position);
                at += 3;
                return true;
            case RegexOperation.Hold:
                registers[register] = state.Depth;
                at += 2;
                return true;
            case RegexOperation.Commit:
                Commit(state, registers[register], ref steps);
                at += 2;
                return true;
            case RegexOperation.Look:
                registers[register] = state.Depth;
                registers[register + 1] = position;
                position -= code[at + 2];
                at += 3;
                return position >= 0;
            case RegexOperation.LookEnd:
                Commit(state, registers[register], ref steps);
                position = registers[register + 1];
                at += 2;
                return true;
            case RegexOperation.LookNot:
                if (position < code[at + 2])
                {
                    at = code[at + 3];
                    return true;
                }
                registers[register] = state.Depth;
                Push(state, meter, code[at + 3], position, -1);
                position -= code[at + 2];
                at += 4;
                return true;
            case RegexOperation.LookNotEnd:
                Undo(state, registers[register]);
                return false;
            case RegexOperation.SameAsGroup or RegexOperation.SameAsGroupInAnyCase:
                return MatchesBackreference(text, registers, code, meter, ref position, ref at, ref steps);
            case RegexOperation.IfGroup:
                at = registers[2 * register + 1] >= 0 ? at + 3 : code[at + 2];
                return true;
            default:
                return MatchesAssertion((RegexOperation)code[at++], text, position);
        }
    }

    private static void Again(MatchState state, Meter meter, int[] code, int position, ref int at)
    {
        int register = code[at + 1];
        int count = state.Registers[register + 1];
        int body = at + 9;
        if (count < code[at + 2])
        {
            Set(state, meter, register + 1, count + 1);
            at = body;
        }
        else if (code[at + 5] == 0)
        {
            Push(state, meter, at + 6, position, -1);
            at = code[at + 4];
        }
        else if (count < code[at + 3] && state.Registers[register] != position)
        {
            Push(state, meter, code[at + 4], position, -1);
            BeginRound(state, meter, register, position);
            at = body;
        }
        else
            at = code[at + 4];
    }

    private static void BeginRound(MatchState state, Meter meter, int register, int position)
    {
        Set(state, meter, register + 1, state.Registers[register + 1] + 1);
        Set(state, meter, register, position);
    }

    /// <summary>Discards the backtracking choices above a depth, but keeps the saved register values.</summary>
    private static void Commit(MatchState state, int depth, ref long steps)
    {
        steps -= (state.Depth - depth) >> 4;
        int[] stack = state.Stack;
        int kept = depth;
        for (int index = depth; index < state.Depth; index += 3)
        {
            if (stack[index] >= 0)
                continue;
            (stack[kept], stack[kept + 1], stack[kept + 2]) = (stack[index], stack[index + 1], stack[index + 2]);
            kept += 3;
        }
        state.Depth = kept;
    }

    /// <summary>Undoes everything above a depth.</summary>
    private static void Undo(MatchState state, int depth)
    {
        while (state.Depth > depth)
        {
            int top = state.Depth -= 3;
            if (state.Stack[top] < 0)
                state.Registers[~state.Stack[top]] = state.Stack[top + 1];
        }
    }

    /// <summary>Matches a backreference.</summary>
    private static bool MatchesBackreference<T>(
        ReadOnlySpan<T> text,
        int[] registers,
        int[] code,
        Meter meter,
        ref int position,
        ref int at,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        int group = code[at + 1];
        int start = registers[2 * group];
        int end = registers[2 * group + 1];
        int length = end - start;
        if (start < 0 || length < 0 || length > text.Length - position)
            return false;
        steps -= length >> 4;
        ReadOnlySpan<T> wanted = text[start..end];
        ReadOnlySpan<T> given = text.Slice(position, length);
        if (code[at] == (int)RegexOperation.SameAsGroup)
        {
            if (!given.SequenceEqual(wanted))
                return false;
            at += 2;
        }
        else
        {
            bool asciiOnly = code[at + 2] != 0;
            steps -= length;
            ChargeOverdraft(meter, ref steps);
            for (int index = 0; index < length; index++)
            {
                if (!IsSame(int.CreateTruncating(wanted[index]), int.CreateTruncating(given[index]), asciiOnly))
                    return false;
            }
            at += 3;
        }
        position += length;
        return true;
    }

    private static bool IsSame(int left, int right, bool asciiOnly) =>
        left == right
        || (
            asciiOnly
                ? (left | 0x20) is >= 'a' and <= 'z' && (left ^ 0x20) == right
                : Characters.Fold(left) == Characters.Fold(right)
        );

    private static bool MatchesAssertion<T>(RegexOperation place, ReadOnlySpan<T> text, int position)
        where T : unmanaged, IBinaryInteger<T> =>
        place switch
        {
            RegexOperation.TextStart => position == 0,
            RegexOperation.LineStart => position == 0 || Is(text, position - 1, '\n'),
            RegexOperation.LastLineEnd => position == text.Length
                || position == text.Length - 1 && Is(text, position, '\n'),
            RegexOperation.LineEnd => position == text.Length || Is(text, position, '\n'),
            RegexOperation.TextEnd => position == text.Length,
            RegexOperation.Boundary => IsBoundary(text, position, asciiOnly: false),
            RegexOperation.NotBoundary => text.Length > 0 && !IsBoundary(text, position, asciiOnly: false),
            RegexOperation.AsciiBoundary => IsBoundary(text, position, asciiOnly: true),
            _ => text.Length > 0 && !IsBoundary(text, position, asciiOnly: true),
        };

    private static bool Is<T>(ReadOnlySpan<T> text, int position, char wanted)
        where T : unmanaged, IBinaryInteger<T> => int.CreateTruncating(text[position]) == wanted;

    private static bool IsBoundary<T>(ReadOnlySpan<T> text, int position, bool asciiOnly)
        where T : unmanaged, IBinaryInteger<T> =>
        (position > 0 && Characters.IsWord(int.CreateTruncating(text[position - 1]), asciiOnly))
        != (position < text.Length && Characters.IsWord(int.CreateTruncating(text[position]), asciiOnly));
}
