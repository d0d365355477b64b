using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The result of <c>re.compile</c>.</summary>
internal sealed class PatternObject(Value source, RegexFlags flags) : LibraryObject(Type)
{
    /// <summary>
    /// The size of the cache of compiled patterns, which all programs share. Long patterns are not cached, because
    /// untrusted code controls their number.
    /// </summary>
    private const int MaxKept = 512;
    private const int MaxKeptWeight = 500;

    /// <summary>
    /// A pattern can be in so many consecutive places. The cache needs no lock, so a program that always misses delays
    /// no other.
    /// </summary>
    private const int Ways = 4;

    private static readonly CachedProgram?[] Kept = new CachedProgram?[MaxKept];

    private static uint _misses;

    private Value _source = source;
    private int _flags = (int)flags;
    private RegexProgram? _program;

    public static ClassObject Type { get; } =
        new("Pattern", "re", Classes.Object, () => new PatternObject(default, RegexFlags.None));

    /// <summary>The <c>str</c> or <c>bytes</c> that it was made from.</summary>
    public Value Source => _source;

    public bool IsString => PlainData.Unwrap(_source).Ref is string;

    public RegexProgram Program => _program ??= Compile(_source, (RegexFlags)_flags);

    public int Length => SourceLength(_source);

    public override long Bytes => BytesFor(WeightOf(_source, (RegexFlags)_flags));

    /// <summary>The most that a compiled pattern of that weight takes.</summary>
    public static long BytesFor(long weight) => 800 + 100L * weight;

    /// <summary>
    /// Charges as if the pattern were compiled now. The cache is shared by all programs, so no price may depend on it.
    /// </summary>
    public static RegexProgram Compile(Meter meter, Value source, RegexFlags flags)
    {
        // Weighing the pattern is work too, so a part of its price is paid first.
        int length = SourceLength(source);
        meter.Work(length);
        long weight = WeightOf(source, flags);
        meter.Work(20 + (weight > MaxKeptWeight ? 20L * weight : 2 * weight) - length);
        meter.Reserve(BytesFor(weight));
        return Compile(source, flags);
    }

    /// <summary>Reads a pattern argument, compiled or not.</summary>
    /// <exception cref="ProgramError">The argument is not a valid pattern.</exception>
    public static PatternObject Of(ref NativeCall call, int index, long flags)
    {
        Value source = call[index];
        if (source.Ref is PatternObject pattern)
        {
            return flags == 0
                ? pattern
                : throw ProgramErrors.Value("cannot process flags argument with a compiled pattern");
        }
        if (PlainData.Unwrap(source).Ref is not (string or BytesObject))
            throw ProgramErrors.Type("first argument must be string or compiled pattern");
        return new PatternObject(source, (RegexFlags)flags)
        {
            _program = Compile(call.Meter, source, (RegexFlags)flags),
        };
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _source);
        fields.Visit(ref _flags);
    }

    public override long? Hash(Heap heap, int seed) =>
        PlainData.TryHash(heap, _source, seed, out long hash) ? hash : null;

    public override bool? IsEqual(Heap heap, Value other) =>
        other.Ref is not PatternObject pattern || pattern.Program.Flags != Program.Flags ? false
        : PlainData.TryEquals(heap, _source, pattern._source, out bool equal) ? equal
        : null;

    /// <summary>Formats as <c>re.compile('a+', re.IGNORECASE)</c>.</summary>
    [Bounded("Literals.Of truncates the pattern.")]
    public string Describe(Meter meter)
    {
        Value source = PlainData.Unwrap(_source);
        string text = source.Ref is string pattern ? Literals.Of(pattern) : Literals.Of(PlainData.Bytes(source));
        meter.Work(text.Length / 4);
        string result = $"re.compile({text.AsSpan(0, Math.Min(text.Length, 200))}";
        RegexFlags flags = IsString ? Program.Flags & ~RegexFlags.Unicode : Program.Flags;
        string separator = ", ";
        foreach (RegexFlags flag in Enum.GetValues<RegexFlags>())
        {
            if (flag == RegexFlags.None || (flags & flag) == 0)
                continue;
            result += $"{separator}re.{flag.ToString().ToUpperInvariant()}";
            separator = "|";
        }
        return result + ")";
    }

    private static int SourceLength(Value source) =>
        PlainData.Unwrap(source).Ref is string text ? text.Length : PlainData.Bytes(PlainData.Unwrap(source)).Length;

    /// <summary>
    /// The length, plus three for each letter that may become a character set of its own because its case is ignored.
    /// </summary>
    private static long WeightOf(Value source, RegexFlags flags)
    {
        const int AsciiLetters = 52;
        int length = SourceLength(source);
        if (PlainData.Unwrap(source).Ref is not string text)
            return length + 3L * Math.Min(length, AsciiLetters);
        return !flags.HasFlag(RegexFlags.IgnoreCase) && !HasInlineIgnoreCase(text)
            ? length
            : length + 3L * (System.Text.Ascii.IsValid(text) ? Math.Min(length, AsciiLetters) : length);
    }

    private static bool HasInlineIgnoreCase(ReadOnlySpan<char> text)
    {
        while (text.IndexOf("(?") is >= 0 and var start)
        {
            text = text[(start + 2)..].TrimStart("aLmsux");
            if (text is ['i', ..])
                return true;
        }
        return false;
    }

    private static RegexProgram Compile(Value source, RegexFlags flags)
    {
        Value plain = PlainData.Unwrap(source);
        string text = plain.Ref as string ?? Meter.Unlimited().ScratchLatin1(PlainData.Bytes(plain));
        var key = (text, plain.Ref is string, flags);
        Span<CachedProgram?> places = Kept.AsSpan(key.GetHashCode() & (MaxKept - Ways), Ways);
        foreach (CachedProgram? place in places)
            if (place is not null && place.Key == key)
                return place.Program;
        RegexProgram program = RegexCompiler.Compile(RegexParser.Parse(source, CodePointText.ToCodes(text), flags));
        if (WeightOf(source, flags) <= MaxKeptWeight)
            Volatile.Write(ref places[(int)(_misses++ % Ways)], new CachedProgram(key, program));
        return program;
    }

    private sealed record CachedProgram((string Text, bool IsString, RegexFlags Flags) Key, RegexProgram Program);
}
