using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>A text or bytes that a pattern is applied to, in the units that the matcher works on.</summary>
internal sealed class RegexSubject
{
    private const int MaxUnsharedLength = 64;

    /// <summary>A program may keep thousands of matches in one text, and only the text counts as its memory.</summary>
    private static readonly ConditionalWeakTable<string, int[]> SharedCodes = [];

    private readonly Value _source;
    private readonly string? _text;
    private readonly int[]? _codes;

    private RegexSubject(Value source, string? text, int[]? codes)
    {
        _source = source;
        _text = text;
        _codes = codes;
    }

    public bool IsString => _text is not null || _codes is not null;

    /// <summary>In code points, or bytes.</summary>
    public int Length => _codes?.Length ?? _text?.Length ?? Bytes.Length;

    /// <summary>No copy: a match shows what a <c>bytearray</c> holds now, as it does after a snapshot.</summary>
    private ReadOnlySpan<byte> Bytes => BytesLike.Read(_source);

    /// <exception cref="ProgramError">It is neither.</exception>
    public static RegexSubject Of(Meter meter, Value source)
    {
        Value plain = PlainData.Unwrap(source);
        switch (plain.Ref)
        {
            case string text when meter.CodePoints.IsSimple(text):
                return new RegexSubject(source, text, null);
            case string text:
                meter.Work(text.Length / 4);
                meter.Take(4L * text.Length);
                return new RegexSubject(source, null, text.Length <= MaxUnsharedLength
                    ? CodePointText.ToCodes(text) : SharedCodes.GetValue(text, static text => CodePointText.ToCodes(text)));
            case BytesObject or ByteArrayObject or MemoryView:
                meter.Work(BytesLike.Read(plain).Length / 64);
                return new RegexSubject(source, null, null);
            default:
                throw new ProgramError(ErrorKind.TypeError,
                    $"expected string or bytes-like object, got '{Classes.Of(source).FullName}'");
        }
    }

    /// <summary>The same for a restored machine. The first one has paid, and both must go on with the same fuel.</summary>
    public static RegexSubject Restore(Value source) =>
        PlainData.Unwrap(source).Ref is string ? Of(Meter.Unlimited(), source) : new RegexSubject(source, null, null);

    /// <summary>Goes on with a search up to an end.</summary>
    public MatchOutcome Search(
        RegexProgram program, MatchState state, MatchKind kind, int end, Meter meter, ref long steps)
    {
        if (_text is not null)
            return RegexMatcher.Search<char>(program, _text.AsSpan(0, end), state, kind, meter, ref steps);
        if (end > Length) throw new ProgramError(ErrorKind.BufferError, "Existing exports of data: object cannot be re-sized");
        return _codes is not null
            ? RegexMatcher.Search<int>(program, _codes.AsSpan(0, end), state, kind, meter, ref steps)
            : RegexMatcher.Search<byte>(program, Bytes[..end], state, kind, meter, ref steps);
    }

    public Value Slice(Meter meter, int start, int end)
    {
        if (end < start) end = start;
        meter.Take(32 + 2L * (end - start));
        if (_text is not null) return start == 0 && end == _text.Length ? _text : _text[start..end];
        return _codes is not null
            ? CodePointText.ToText(_codes.AsSpan(start, end - start))
            : new BytesObject(BytesBetween(start, end).ToArray());
    }

    /// <summary>Bytes are appended as characters below 256.</summary>
    public void AppendTo(StringBuilder result, int start, int end)
    {
        if (_text is not null) result.Append(_text, start, end - start);
        else if (_codes is not null) result.Append(CodePointText.ToText(_codes.AsSpan(start, end - start)));
        else result.Append(Encoding.Latin1.GetString(BytesBetween(start, end)));
    }

    private ReadOnlySpan<byte> BytesBetween(int start, int end) => Bytes[Math.Min(start, Length)..Math.Min(end, Length)];
}
