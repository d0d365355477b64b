using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>Strings and numbers.</summary>
internal sealed partial class JsonReader
{
    /// <returns>The empty string if there is a <see cref="Failure"/>.</returns>
    [ChargedByCaller("The distance that it advances.")]
    private string ReadString(Heap heap, bool isKey = false)
    {
        string text = _text!;
        int start = _position + 1;
        ReadOnlySpan<char> rest = text.AsSpan(start);
        // Most strings end before a vectorized search has started.
        int length = 0;
        while (length < rest.Length && length < 24 && rest[length] is >= ' ' and not ('"' or '\\'))
            length++;
        if (length == 24 || length == rest.Length)
            length = rest.IndexOfAny(EndsOfPlainText);
        if (length < 0)
            return FailInString(heap, "Unterminated string starting at", _position);
        if (text[start + length] != '"')
            return ReadEscapedString(heap, start, length);
        _position = start + length + 1;
        ReadOnlySpan<char> found = text.AsSpan(start, length);
        if (!isKey)
            return _words.Get(heap.Meter, found).String!;
        // Short keys repeat often, so share one string object for each.
        if (length is 0 or > 24)
            return WordCache.Make(heap.Meter, found);
        // Each hook ends a step, and a table would not last.
        if (_hooks != 0)
            return KeyInPreviousObject() is { } known && found.SequenceEqual(known)
                ? known
                : WordCache.Make(heap.Meter, found);
        _keysSeen ??= new string?[text.Length < 4096 ? 32 : 256];
        ref string? seen = ref _keysSeen[(found[0] * 31 + found[^1] * 7 + length) & (_keysSeen.Length - 1)];
        return seen is not null && found.SequenceEqual(seen) ? seen : seen = WordCache.Make(heap.Meter, found);
    }

    /// <summary>
    /// The key that the previous object in the same array has in the place of the next member, or null.
    /// </summary>
    private string? KeyInPreviousObject() =>
        _depth > 1
        && _open![2 * _depth - 2].Ref is DictObject dict
        && _open[2 * _depth - 4].Ref is ListObject { Items: [.., { Ref: DictObject previous }] }
        && previous.IsAt(dict.Count)
            ? previous.KeyAt(dict.Count).String
            : null;

    private string ReadEscapedString(Heap heap, int start, int plain)
    {
        string text = _text!;
        int begin = start - 1;
        var result = new Formatting.TextBuffer(heap);
        while (true)
        {
            heap.Meter.Work(1);
            result.Append(text.AsSpan(start, plain));
            int at = start + plain;
            char stop = text[at];
            if (stop == '"')
            {
                _position = at + 1;
                return result.Finish();
            }
            if (stop != '\\')
            {
                if (_isStrict)
                    return FailInString(heap, "Invalid control character at", at);
                result.Append(stop);
                start = at + 1;
            }
            else
            {
                if (at + 1 >= text.Length)
                    return FailInString(heap, "Unterminated string starting at", begin);
                start = at + 2;
                if (text[at + 1] == 'u')
                {
                    if (!TryReadCode(start, out ushort code))
                        return FailInString(heap, "Invalid \\uXXXX escape", start - 1);
                    result.Append((char)code);
                    start += 4;
                }
                else
                {
                    int index = "\"\\/bfnrt".IndexOf(text[at + 1]);
                    if (index < 0)
                        return FailInString(heap, "Invalid \\escape", at);
                    result.Append("\"\\/\b\f\n\r\t"[index]);
                }
            }
            plain = text.AsSpan(start).IndexOfAny(EndsOfPlainText);
            if (plain < 0)
                return FailInString(heap, "Unterminated string starting at", begin);
        }
    }

    private bool TryReadCode(int start, out ushort code)
    {
        code = 0;
        // TryParse would ignore null characters after the digits.
        return _text.AsSpan(start) is [_, _, _, not '\0', ..] rest
            && ushort.TryParse(rest[..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out code);
    }

    private string FailInString(Heap heap, string message, int offset)
    {
        Fail(heap, message, offset);
        return "";
    }

    private JsonHooks ReadNumber(Heap heap)
    {
        string text = _text!;
        int start = _position;
        int at = text[start] == '-' ? start + 1 : start;
        int first = at;
        long number = 0;
        while (at < text.Length && char.IsAsciiDigit(text[at]))
        {
            number = unchecked(number * 10 + text[at++] - '0');
            if (number == 0 && at == first + 1)
                break;
        }
        if (at == first)
        {
            if (text.AsSpan(start).StartsWith("-Infinity"))
                return Constant("-Infinity", double.NegativeInfinity);
            return Fail(heap, "Expecting value", start);
        }
        int digits = at - first;
        int end = FindFractionEnd(text, at, out bool hasExponent);
        if (end > at)
        {
            _position = end;
            if ((_hooks & (int)JsonHooks.Float) != 0)
                return RequestHook(heap.Meter.CopyString(text.AsSpan(start..end)), JsonHooks.Float);
            heap.Meter.Work((end - start) / 8 + (hasExponent ? 4 : 0));
            AcceptHookResult(ReadFloat(text.AsSpan(start, end - start)));
            return JsonHooks.None;
        }
        _position = at;
        if ((_hooks & (int)JsonHooks.Integer) != 0)
            return RequestHook(heap.Meter.CopyString(text.AsSpan(start..at)), JsonHooks.Integer);
        if (digits < 19)
            AcceptHookResult(first > start ? -number : number);
        else
            AcceptHookResult(IntegerText.Parse(heap.Meter, heap.Meter.ScratchString(text.AsSpan(start..at)), 10));
        return JsonHooks.None;
    }

    /// <summary>
    /// Returns the end of the fraction and exponent after an integer, or the start position if there are none.
    /// </summary>
    private static int FindFractionEnd(string text, int at, out bool hasExponent)
    {
        hasExponent = false;
        int end = at;
        if (at + 1 < text.Length && text[at] == '.' && char.IsAsciiDigit(text[at + 1]))
        {
            end = at + 2;
            while (end < text.Length && char.IsAsciiDigit(text[end]))
                end++;
        }
        if (end >= text.Length || text[end] is not ('e' or 'E'))
            return end;
        int exponent = end + 1;
        if (exponent < text.Length && text[exponent] is '+' or '-')
            exponent++;
        if (exponent >= text.Length || !char.IsAsciiDigit(text[exponent]))
            return end;
        while (exponent < text.Length && char.IsAsciiDigit(text[exponent]))
            exponent++;
        hasExponent = true;
        return exponent;
    }

    private static double ReadFloat(ReadOnlySpan<char> text) =>
        FloatMembers.TryParseShort(text, out double number)
            ? number
            : double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
}
