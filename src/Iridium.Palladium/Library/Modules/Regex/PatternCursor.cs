using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>A position in a pattern or a replacement template, and the syntax that the two share.</summary>
/// <param name="source">The <c>str</c> or <c>bytes</c>, for error messages.</param>
internal abstract class PatternCursor(Value source, int[] codes)
{
    protected const int End = -1;

    protected Value Source { get; } = source;
    protected int[] Codes { get; } = codes;
    protected int Position { get; set; }

    /// <summary>The next character, or <see cref="End"/>.</summary>
    protected int Next => Position < Codes.Length ? Codes[Position] : End;

    protected bool Accept(char wanted)
    {
        if (Next != wanted)
            return false;
        Position++;
        return true;
    }

    /// <param name="back">How far before the current position the error is.</param>
    [ChargedByCaller("The length of the text.")]
    protected ProgramError Error(string message, int back = 0) =>
        RegexError.At(message, Source, Codes, Position - back);

    /// <summary>A piece of the pattern, as it is written.</summary>
    protected string Written(int from, int to) =>
        CodePointText.ToText(
            Codes.AsSpan(Math.Min(from, Codes.Length)..Math.Clamp(to, Math.Min(from, Codes.Length), Codes.Length))
        );

    protected int Take([Bounded("Callers pass a literal.")] string message, int back = 0) =>
        Next == End ? throw Error(message, back) : Codes[Position++];

    [Bounded("Callers pass a literal.")]
    protected string ReadUntil(char terminator, string what)
    {
        int start = Position;
        while (Next != terminator)
        {
            if (Next == End)
                throw start == Position
                    ? Error("missing " + what)
                    : Error($"missing {terminator}, unterminated name", Position - start);
            Position++;
        }
        bool isEmpty = start == Position;
        Position++;
        if (isEmpty)
            throw Error("missing " + what, 1);
        return Written(start, Position - 1);
    }

    protected int TakeEscaped() => Take("bad escape (end of pattern)", 1);

    /// <summary>Returns the character that an escape such as <c>\n</c> stands for; -1 for any other.</summary>
    protected static int ControlOf(int code) =>
        code < 128 && "abfnrtv\\".IndexOf((char)code) is >= 0 and var index ? "\a\b\f\n\r\t\v\\"[index] : -1;

    /// <summary>Reads the rest of an octal escape, whose backslash is at the start.</summary>
    [Bounded("An octal escape has at most four characters.")]
    protected int ReadOctal(int start)
    {
        while (Position - start < 4 && Next is >= '0' and <= '7')
            Position++;
        int value = 0;
        for (int index = start + 1; index < Position; index++)
            value = value * 8 + Codes[index] - '0';
        return value <= 0xFF
            ? value
            : throw Error($"octal escape value {Written(start, Position)} outside of range 0-0o377", Position - start);
    }

    /// <summary>Reads the rest of a reference such as <c>\12</c>, or of a character such as <c>\123</c>.</summary>
    /// <returns>Whether the number is that of a character.</returns>
    protected bool ReadNumbered(int firstDigit, int start, out int number)
    {
        number = firstDigit - '0';
        if (Next is not (>= '0' and <= '9'))
            return false;
        int secondDigit = Codes[Position++];
        bool isOctal = firstDigit <= '7' && secondDigit <= '7' && Next is >= '0' and <= '7';
        number = isOctal ? ReadOctal(start) : 10 * number + secondDigit - '0';
        return isOctal;
    }
}
