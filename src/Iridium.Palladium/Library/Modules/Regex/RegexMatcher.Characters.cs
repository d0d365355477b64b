using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Single characters and runs of them.</summary>
internal static partial class RegexMatcher
{
    private static bool Matches<T>(
        RegexProgram program,
        T unit,
        int operation,
        int operand,
        Meter meter,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        int code = int.CreateTruncating(unit);
        return (RegexOperation)operation switch
        {
            RegexOperation.Character => code == operand,
            RegexOperation.AnyBut => code != operand,
            RegexOperation.AnyInLine => code != '\n',
            RegexOperation.Any => true,
            _ => program.Sets[operand].Contains(code, meter, ref steps),
        };
    }

    private static bool StartsWith<T>(ReadOnlySpan<T> text, ReadOnlySpan<int> codes)
        where T : unmanaged, IBinaryInteger<T>
    {
        if (text.Length < codes.Length)
            return false;
        for (int index = 0; index < codes.Length; index++)
            if (int.CreateTruncating(text[index]) != codes[index])
                return false;
        return true;
    }

    /// <summary>How many characters in a row match, up to a limit.</summary>
    private static int Count<T>(
        RegexProgram program,
        ReadOnlySpan<T> text,
        int limit,
        int operation,
        int operand,
        Meter meter,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        if (text.Length > limit)
            text = text[..limit];
        int count = 0;
        switch ((RegexOperation)operation)
        {
            case RegexOperation.Any:
                return text.Length;
            case RegexOperation.AnyInLine:
                count = text.IndexOf(T.CreateTruncating('\n'));
                break;
            // A character that does not fit the element type cannot occur in the text.
            case RegexOperation.AnyBut when int.CreateTruncating(T.CreateTruncating(operand)) == operand:
                count = text.IndexOf(T.CreateTruncating(operand));
                break;
            case RegexOperation.AnyBut:
                return text.Length;
            case RegexOperation.Character:
                while (count < text.Length && int.CreateTruncating(text[count]) == operand)
                    count++;
                break;
            default:
                CharacterSet set = program.Sets[operand];
                while (count < text.Length && set.Contains(int.CreateTruncating(text[count]), meter, ref steps))
                    count++;
                break;
        }
        return count < 0 ? text.Length : count;
    }

    /// <summary>After a greedy run, backtracks to the last position followed by the required next character.</summary>
    private static bool Backtrack<T>(ReadOnlySpan<T> text, ref int position, int least, int next, ref long steps)
        where T : unmanaged, IBinaryInteger<T>
    {
        if (next < 0)
            return true;
        int from = position;
        while (position >= least && (position >= text.Length || int.CreateTruncating(text[position]) != next))
            position--;
        steps -= (from - position) >> 3;
        return position >= least;
    }

    /// <summary>In a lazy run, advances to the first position followed by the required next character.</summary>
    private static bool Continue<T>(
        RegexProgram program,
        ReadOnlySpan<T> text,
        ref int position,
        int limit,
        int at,
        Meter meter,
        ref long steps
    )
        where T : unmanaged, IBinaryInteger<T>
    {
        int[] code = program.Code;
        int next = code[at + 3];
        if (next < 0)
            return true;
        int from = position;
        while (position < text.Length && int.CreateTruncating(text[position]) != next)
        {
            if (position >= limit || !Matches(program, text[position], code[at + 4], code[at + 5], meter, ref steps))
                break;
            position++;
        }
        steps -= (position - from) >> 2;
        return position < text.Length && int.CreateTruncating(text[position]) == next;
    }
}
