using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>What a pattern is matched against: a string or bytes. Positions count code points or bytes.</summary>
internal sealed class RegexSubject(Value source)
{
    private readonly Value _source = source;
    private readonly string? _text = PlainData.Unwrap(source).String;

    public bool IsString => _text is not null;

    /// <summary>Read each time, because a <c>bytearray</c> may have changed.</summary>
    private ReadOnlySpan<byte> Bytes => BytesLike.Read(_source);

    /// <exception cref="ProgramError">It is neither a string nor bytes: a TypeError.</exception>
    public static RegexSubject Of(Value source) =>
        PlainData.Unwrap(source).Ref is string || BytesLike.CanRead(source)
            ? new RegexSubject(source)
            : throw ProgramErrors.Type($"expected string or bytes-like object, got '{source.TypeName}'");

    public int Length(Heap heap) => _text is null ? Bytes.Length : heap.CodePoints.Length(_text);

    /// <summary>
    /// The code points that <see cref="Search"/> needs, or null if it can work on the subject itself.
    /// </summary>
    public int[]? Decode(ValueMachine machine) =>
        _text is null || machine.Heap.CodePoints.IsSimple(_text) ? null : DecodedSubject.CodesOf(machine, _text);

    public MatchOutcome Search(
        RegexProgram program,
        MatchState state,
        MatchKind kind,
        int[]? codes,
        int end,
        Meter meter,
        ref long steps
    )
    {
        if (codes is not null)
            return RegexMatcher.Search<int>(program, codes.AsSpan(0, end), state, kind, meter, ref steps);
        if (_text is not null)
            return RegexMatcher.Search<char>(program, _text.AsSpan(0, end), state, kind, meter, ref steps);
        if (end > Bytes.Length)
            throw new ProgramError(ErrorKind.BufferError, "Existing exports of data: object cannot be re-sized");
        return RegexMatcher.Search<byte>(program, Bytes[..end], state, kind, meter, ref steps);
    }

    public Value Slice(Heap heap, int start, int end)
    {
        if (_text is null)
        {
            heap.Meter.Take(64);
            return new BytesObject(heap.Meter.Copy(BytesBetween(start, end)));
        }
        ReadOnlySpan<char> text = TextBetween(heap, start, end);
        return text.Length == _text.Length ? _text : heap.Meter.CopyString(text);
    }

    /// <param name="marks">The start and the end of each group, which are -1 if it did not participate.</param>
    public Value Group(Heap heap, ReadOnlySpan<int> marks, int group, Value otherwise) =>
        marks[2 * group] < 0 || marks[2 * group + 1] < 0
            ? otherwise
            : Slice(heap, marks[2 * group], marks[2 * group + 1]);

    /// <summary>Appends a part; a byte becomes the character of that number.</summary>
    public void AppendTo(ref TextBuffer result, int start, int end)
    {
        if (_text is not null)
            result.Append(TextBetween(result.Heap, start, end));
        else
        {
            ReadOnlySpan<byte> bytes = BytesBetween(start, end);
            result.Heap.Meter.Scan<byte>(bytes.Length);
            Encoding.Latin1.GetChars(bytes, result.Reserve(bytes.Length));
        }
    }

    /// <summary>Returns the buffer's contents as the subject's type: a string or bytes.</summary>
    public Value Finish(ref TextBuffer result) => IsString ? result.Finish() : result.FinishAsBytes();

    private ReadOnlySpan<char> TextBetween(Heap heap, int start, int end)
    {
        if (end <= start)
            return [];
        CodePoints points = heap.CodePoints;
        return points.IsSimple(_text!)
            ? _text.AsSpan(start..end)
            : _text.AsSpan(points.OffsetOf(_text!, start)..points.OffsetOf(_text!, end));
    }

    private ReadOnlySpan<byte> BytesBetween(int start, int end) =>
        end <= start ? [] : Bytes[Math.Min(start, Bytes.Length)..Math.Min(end, Bytes.Length)];
}
