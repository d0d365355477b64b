using System.Collections.Concurrent;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Looks up encodings by their Python names. The tables are in <c>Codecs.txt</c>, because many .NET code pages differ
/// from Python's in a few bytes.
/// </summary>
internal static class Codecs
{
    /// <summary>
    /// The module with the encodings that are written in Python, and those that the program registers.
    /// </summary>
    public const string PythonModule = "_encodings";

    /// <summary>No encoding has a longer name.</summary>
    public const int MaxNameLength = 60;

    /// <summary>
    /// The cache is shared by all programs, and untrusted code chooses the names: <c>utf--8</c>, <c>utf---8</c> and so
    /// on.
    /// </summary>
    private const int MaxCached = 256;

    private static readonly ConcurrentDictionary<string, Codec> Known = [];

    /// <summary>
    /// The names in <see cref="Known"/> that are not normalized. Asking the dictionary would take all of its locks.
    /// </summary>
    private static int _spellings;

    /// <summary>
    /// All names that Python knows, with null for unsupported encodings. Common encodings do not load this table.
    /// </summary>
    private static readonly Lazy<Dictionary<string, Lazy<Codec?>>> All = new(Read);

    /// <returns>Null if the encoding is not supported.</returns>
    [Bounded("Names have at most MaxNameLength characters, and at most MaxCached spellings are kept.")]
    public static Codec? Find(string name)
    {
        if (name.Length > MaxNameLength)
            return null;
        if (Known.TryGetValue(name, out Codec? codec))
            return codec;
        string normalized = Normalized(name);
        if (!Known.TryGetValue(normalized, out codec))
        {
            codec = Make(normalized) ?? All.Value.GetValueOrDefault(normalized)?.Value;
            if (codec is not null)
                Known[normalized] = codec;
        }
        if (codec is not null && _spellings < MaxCached && Known.TryAdd(name, codec))
            Interlocked.Increment(ref _spellings);
        return codec;
    }

    /// <summary>Whether CPython has the encoding but this library does not.</summary>
    public static bool IsMissing(string name) =>
        name.Length <= MaxNameLength
        && Find(name) is null
        && All.Value.ContainsKey(Normalized(name))
        && !IsInPython(name);

    /// <summary>Whether <see cref="PythonModule"/> implements an encoding.</summary>
    public static bool IsInPython(string name) =>
        name.Length < 20
        && Normalized(name) is "punycode" or "idna" or "utf_7" or "utf7" or "u7" or "unicode_1_1_utf_7";

    /// <summary>
    /// Makes a name lowercase, with one underscore between its words. It must be quick, because missing the cache is
    /// free.
    /// </summary>
    [Bounded("Its callers check that the name has at most MaxNameLength characters.")]
    private static string Normalized(string name)
    {
        Span<char> text = stackalloc char[MaxNameLength];
        int length = 0;
        foreach (char unit in name)
        {
            if (unit is not ('_' or '-' or ' ' or ':'))
                text[length++] = char.ToLowerInvariant(unit);
            else if (length > 0 && text[length - 1] != '_')
                text[length++] = '_';
        }
        return text[..length].TrimEnd('_').ToString();
    }

    private static Codec? Make(string name) =>
        name switch
        {
            "utf_8" or "utf8" => new Utf8Codec("utf-8"),
            "utf_8_sig" => new Utf8Codec("utf-8", hasMark: true),
            "ascii" => new NarrowCodec("ascii", 128),
            "latin_1" or "charmap" => new NarrowCodec("latin-1", 256),
            "utf_16" => new WideCodec("utf-16", 2, isBigEndian: false, hasMark: true),
            "utf_16_le" => new WideCodec("utf-16-le", 2, isBigEndian: false, hasMark: false),
            "utf_16_be" => new WideCodec("utf-16-be", 2, isBigEndian: true, hasMark: false),
            "utf_32" => new WideCodec("utf-32", 4, isBigEndian: false, hasMark: true),
            "utf_32_le" => new WideCodec("utf-32-le", 4, isBigEndian: false, hasMark: false),
            "utf_32_be" => new WideCodec("utf-32-be", 4, isBigEndian: true, hasMark: false),
            "unicode_escape" => new EscapeCodec(isRaw: false),
            "raw_unicode_escape" => new EscapeCodec(isRaw: true),
            _ => null,
        };

    [Bounded("It builds a static table.")]
    private static Dictionary<string, Lazy<Codec?>> Read()
    {
        var all = new Dictionary<string, Lazy<Codec?>>();
        using var reader = new StreamReader(typeof(Codecs).Assembly.GetManifestResourceStream("Codecs.txt")!);
        while (reader.ReadLine()?.Split(':') is [var head, var ranges])
        {
            string[] names = head.Split(' ');
            var codec = new Lazy<Codec?>(() =>
                ranges.Length == 0 ? Make(names[0]) : new TableCodec(CharactersOf(ranges))
            );
            foreach (string name in names)
                all[name] = codec;
        }
        return all;
    }

    [Bounded("It builds a static table.")]
    private static string CharactersOf(string ranges) =>
        string.Concat(
            from range in ranges.Split(' ')
            let ends = Array.ConvertAll(range.Split('-'), end => Convert.ToInt32(end, 16))
            from code in Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)
            select (char)code
        );
}
