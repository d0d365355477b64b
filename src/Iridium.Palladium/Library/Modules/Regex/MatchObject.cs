using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>A match: where a pattern and its groups were found.</summary>
/// <param name="source">The string or bytes that was searched.</param>
/// <param name="subject">The matcher's view of the source.</param>
/// <param name="marks">The leading registers: the start and end of each group, and the last closed group.</param>
internal sealed class MatchObject(
    PatternObject? pattern,
    Value source,
    RegexSubject? subject,
    int[] marks,
    int from,
    int to
) : LibraryObject(Type)
{
    /// <summary>The size without the marks.</summary>
    public const int FixedBytes = 176;

    private PatternObject? _pattern = pattern;
    private Value _source = source;
    private RegexSubject? _subject = subject;
    private int[] _marks = marks;
    private int _from = from;
    private int _to = to;

    public static ClassObject Type { get; } =
        new("Match", "re", Classes.Object, () => new MatchObject(null, default, null, [], 0, 0));

    public PatternObject Pattern => _pattern!;

    public Value Source => _source;

    public int From => _from;

    public int To => _to;

    public int Groups => Pattern.Program.Groups;

    /// <summary>The group that ended last, or -1.</summary>
    public int LastGroup => _marks[^1];

    public override long Bytes => FixedBytes + 4 * _marks.Length;

    public int Start(int group) => _marks[2 * group];

    public int End(int group) => _marks[2 * group + 1];

    /// <summary>Returns a group's text, or another value if the group did not participate.</summary>
    public Value Group(Heap heap, int group, Value otherwise) => Subject.Group(heap, _marks, group, otherwise);

    public RegexSubject Subject => _subject ??= RegexSubject.Of(_source);

    /// <summary>The number of a group given by number or name, or -1.</summary>
    public int FindGroup(Meter meter, Value group)
    {
        Value plain = PlainData.Unwrap(group);
        if (plain.IsIntegral)
            return plain.Bits >= 0 && plain.Bits <= Groups ? (int)plain.Bits : -1;
        meter.Work(plain.String?.Length / 64 ?? 0);
        return plain.Ref is string name && Pattern.Program.Names.TryGetValue(name, out int number) ? number : -1;
    }

    [Bounded("It shows at most 200 characters of the match.")]
    public string Describe(Heap heap)
    {
        Value match = Subject.Slice(heap, Start(0), Math.Min(End(0), Start(0) + 200));
        string text = match.Ref is string found ? Literals.Of(found) : Literals.Of(PlainData.Bytes(match));
        heap.Meter.Work(text.Length / 4);
        // CPython truncates here, including the closing quote.
        text = string.Concat(text.EnumerateRunes().Take(50));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"<re.Match object; span=({Start(0)}, {End(0)}), match={text}>"
        );
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _pattern);
        fields.Visit(ref _source);
        fields.VisitNumbers(ref _marks);
        fields.Visit(ref _from);
        fields.Visit(ref _to);
    }
}
