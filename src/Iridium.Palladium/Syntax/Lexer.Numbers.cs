using System.Globalization;
using System.Numerics;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Numbers: a <c>long</c>, a <see cref="BigInteger"/>, a <c>double</c> or a <see cref="Complex"/>.</summary>
internal sealed partial class Lexer
{
    /// <summary>
    /// The maximum digits in a decimal integer, as in Python. Parsing time is quadratic in the number of digits.
    /// </summary>
    public const int MaxDigits = 4300;

    private static readonly string[] OctalDigits = ["000", "001", "010", "011", "100", "101", "110", "111"];

    private void ScanNumber()
    {
        int start = _at;
        if (Current == '0' && char.ToLowerInvariant(Next) is 'x' or 'o' or 'b')
            ScanWithBase(start);
        else
            ScanDecimal(start);
    }

    private void ScanWithBase(int start)
    {
        (int bits, string kind) = char.ToLowerInvariant(Next) switch
        {
            'x' => (4, "hexadecimal"),
            'o' => (3, "octal"),
            _ => (1, "binary"),
        };
        _at += 2;
        int digits = 0;
        while (true)
        {
            if (Current == '_')
                _at++;
            if (!char.IsAsciiHexDigit(Current) || HexValue(Current) >> bits != 0)
                break;
            digits++;
            _at++;
        }
        if (digits == 0 || IsWordPart(Current) || _text[_at - 1] == '_')
        {
            bool digit = char.IsAsciiDigit(Current);
            ReportBrokenNumber(
                start,
                digit ? ErrorMessages.InvalidDigit(Current, kind) : ErrorMessages.InvalidLiteral(kind)
            );
            return;
        }
        AddInteger(start, ToInteger(_text[(start + 2).._at].Replace("_", ""), bits));
    }

    /// <summary>.NET has no octal format, and takes a number whose first bit is set for a negative one.</summary>
    private static BigInteger ToInteger(string digits, int bits) =>
        BigInteger.Parse(
            "0" + (bits == 3 ? string.Concat(digits.Select(digit => OctalDigits[digit - '0'])) : digits),
            bits == 4 ? NumberStyles.HexNumber : NumberStyles.BinaryNumber
        );

    private static int HexValue(char c) => char.IsAsciiDigit(c) ? c - '0' : (c | 0x20) - 'a' + 10;

    private void ScanDecimal(int start)
    {
        bool whole = TakeDigits();
        bool real = false;
        if (whole && Current == '.')
        {
            real = true;
            _at++;
            whole = !char.IsAsciiDigit(Current) || TakeDigits();
        }
        if (whole && Current is 'e' or 'E' && ExponentFollows())
        {
            real = true;
            _at += Next is '+' or '-' ? 2 : 1;
            whole = TakeDigits();
        }
        bool imaginary = whole && Current is 'j' or 'J';
        if (imaginary)
            _at++;
        if (!whole || IsWordPart(Current) && !KeywordFollows())
        {
            ReportBrokenNumber(start, ErrorMessages.InvalidLiteral(imaginary ? "imaginary" : "decimal"));
            return;
        }
        string digits = _text[start.._at].Replace("_", "");
        if (imaginary)
            Add(TokenKind.Number, start, "", new Complex(0, ToDouble(digits[..^1])));
        else if (real)
            Add(TokenKind.Number, start, "", ToDouble(digits));
        else
            AddDecimalInteger(start, digits);
    }

    private void AddDecimalInteger(int start, string digits)
    {
        if (digits[0] == '0' && digits.AsSpan().ContainsAnyExcept('0'))
            ReportBrokenNumber(start, ErrorMessages.LeadingZeros);
        else if (digits.Length > MaxDigits)
            ReportBrokenNumber(start, ErrorMessages.TooManyDigits(MaxDigits, digits.Length));
        else
            AddInteger(start, BigInteger.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture));
    }

    private void AddInteger(int start, BigInteger value) =>
        Add(TokenKind.Number, start, "", value <= long.MaxValue ? (long)value : (object)value);

    private static double ToDouble(string digits) =>
        double.Parse(digits, NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>Consumes digits separated by single underscores.</summary>
    /// <returns>False if an underscore is not followed by a digit.</returns>
    private bool TakeDigits()
    {
        while (char.IsAsciiDigit(Current) || Current == '_')
        {
            if (Current == '_' && !char.IsAsciiDigit(Next))
                return false;
            _at++;
        }
        return true;
    }

    private bool ExponentFollows()
    {
        int at = _at + (Next is '+' or '-' ? 2 : 1);
        return at < _text.Length && char.IsAsciiDigit(_text[at]);
    }

    /// <summary>Whether a keyword follows a number directly, as in <c>1if x else 2</c>, which Python accepts.</summary>
    private bool KeywordFollows()
    {
        int end = _at;
        while (end < _text.Length && IsWordPart(_text[end]))
            end++;
        return _text.AsSpan(_at, end - _at) is "and" or "else" or "for" or "if" or "in" or "is" or "not" or "or";
    }

    private void ReportBrokenNumber(int start, string message)
    {
        while (!AtEnd && IsWordPart(Current))
            _at++;
        ReportBroken(new Span(start, _at), message);
    }
}
