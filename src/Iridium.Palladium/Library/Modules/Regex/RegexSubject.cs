using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>A text or bytes that a pattern is applied to, in the units that the matcher works on.</summary>
internal sealed class RegexSubject
{
    private readonly Value _source;
    private readonly string? _text;
    private readonly int[]? _codes;
    private readonly byte[]? _bytes;

    private RegexSubject(Value source, string? text, int[]? codes, byte[]? bytes)
    {
        _source = source;
        _text = text;
        _codes = codes;
        _bytes = bytes;
    }

    public bool IsText => _bytes is null;

    /// <summary>In code points, or bytes.</summary>
    public int Length => _codes?.Length ?? _text?.Length ?? _bytes!.Length;

    /// <exception cref="ProgramError">It is neither.</exception>
    public static RegexSubject Of(Meter meter, Value source)
    {
        Value plain = BytesLike.Unwrap(meter, source);
        switch (plain.Ref)
        {
            case string text when meter.CodePoints.IsSimple(text):
                return new RegexSubject(source, text, null, null);
            case string text:
                meter.Work(text.Length / 4);
                meter.Take(4L * text.Length);
                return new RegexSubject(source, null, CodeText.ToCodes(text), null);
            case BytesObject or ByteArrayObject:
                byte[] bytes = PlainData.Bytes(plain).ToArray();
                meter.Work(bytes.Length / 64);
                meter.Take(bytes.Length);
                return new RegexSubject(source, null, null, bytes);
            default:
                throw new ProgramError(ErrorKind.TypeError,
                    $"expected string or bytes-like object, got '{Classes.Of(source).FullName}'");
        }
    }

    /// <summary>Goes on with a search up to an end.</summary>
    public MatchOutcome Search(
        RegexProgram program, MatchState state, MatchKind kind, int end, Meter meter, ref long steps)
    {
        if (_text is not null)
            return RegexMatcher.Search<char>(program, _text.AsSpan(0, end), state, kind, meter, ref steps);
        return _codes is not null
            ? RegexMatcher.Search<int>(program, _codes.AsSpan(0, end), state, kind, meter, ref steps)
            : RegexMatcher.Search<byte>(program, _bytes.AsSpan(0, end), state, kind, meter, ref steps);
    }

    public Value Slice(Meter meter, int start, int end)
    {
        if (end < start) end = start;
        meter.Take(32 + 2L * (end - start));
        if (_text is not null) return start == 0 && end == _text.Length ? _text : _text[start..end];
        return _codes is not null
            ? CodeText.ToText(_codes.AsSpan(start, end - start))
            : new BytesObject(_bytes.AsSpan(start, end - start).ToArray());
    }

    /// <summary>Bytes are appended as characters below 256.</summary>
    public void AppendTo(StringBuilder result, int start, int end)
    {
        if (_text is not null) result.Append(_text, start, end - start);
        else if (_codes is not null) result.Append(CodeText.ToText(_codes.AsSpan(start, end - start)));
        else result.Append(Encoding.Latin1.GetString(_bytes.AsSpan(start, end - start)));
    }
}
