using System.Globalization;
using System.IO.Compression;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Unicode;

/// <summary>
/// Character names, decompositions and properties that .NET lacks or has only on some machines. They are loaded on
/// first use from a file that <c>make_data.py</c> generates.
/// </summary>
[Bounded("It builds static tables once, and looks up one character at a time.")]
internal sealed class UnicodeData
{
    private static readonly Lazy<UnicodeData> Loaded = new(() => new UnicodeData());

    private readonly int[] _runs;
    private readonly Properties[] _properties;

    private UnicodeData()
    {
        using Stream source = typeof(UnicodeData).Assembly.GetManifestResourceStream("UnicodeData.bin")!;
        using var reader = new StreamReader(new ZLibStream(source, CompressionMode.Decompress));
        string[] parts = reader.ReadToEnd().Split("\n\n");
        foreach ((int code, string name) in ReadLines(parts[0]))
        {
            Names[code] = name;
            Codes[name] = code;
        }
        foreach ((int code, string text) in ReadLines(parts[1]))
            AddDecomposition(code, text);
        string[] runs = parts[2].Split('\n');
        _runs = Array.ConvertAll(runs, run => ReadCode(run.AsSpan(0, run.IndexOf(' '))));
        var known = new Dictionary<string, Properties>();
        _properties = Array.ConvertAll(runs, run => known.GetOrAdd(run[(run.IndexOf(' ') + 1)..], Properties.Of));
    }

    public static UnicodeData Instance => Loaded.Value;

    public Dictionary<int, string> Names { get; } = [];

    public Dictionary<string, int> Codes { get; } = [];

    /// <summary>The decompositions. Compatibility decompositions have a tag, such as <c>compat</c>.</summary>
    public Dictionary<int, (string Tag, int[] Parts)> Decompositions { get; } = [];

    /// <summary>The canonical compositions of character pairs.</summary>
    public Dictionary<(int First, int Second), int> Compositions { get; } = [];

    public Properties PropertiesOf(int code)
    {
        int index = Array.BinarySearch(_runs, code);
        return _properties[index < 0 ? ~index - 1 : index];
    }

    private static int ReadCode(ReadOnlySpan<char> digits) =>
        int.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    private static IEnumerable<(int Code, string Text)> ReadLines(string part)
    {
        int code = -1;
        foreach (string line in part.Split('\n'))
        {
            int mark = line.IndexOf(':');
            code = mark == 0 ? code + 1 : ReadCode(line.AsSpan(0, mark - 1));
            yield return (code, line[(mark + 1)..]);
        }
    }

    private void AddDecomposition(int code, string text)
    {
        bool isExcluded = text[0] == '!';
        string[] parts = text[(isExcluded ? 1 : 0)..].Split(' ');
        string tag = parts[0][0] == '<' ? parts[0].Trim('<', '>') : "";
        int[] codes = [.. parts.Skip(tag.Length > 0 ? 1 : 0).Select(digits => ReadCode(digits))];
        Decompositions[code] = (tag, codes);
        if (tag.Length == 0 && codes.Length == 2 && !isExcluded)
            Compositions[(codes[0], codes[1])] = code;
    }

    /// <param name="Combining">The canonical combining class, or 0 for a starter.</param>
    /// <param name="Width">The East Asian width.</param>
    /// <param name="Direction">The bidirectional class.</param>
    /// <param name="IsMirrored">Whether the character is mirrored in right-to-left text.</param>
    public sealed record Properties(int Combining, string Width, string Direction, bool IsMirrored)
    {
        public static Properties Of(string row)
        {
            string[] parts = row.Split(' ');
            int combining = int.Parse(parts[0], CultureInfo.InvariantCulture);
            return new(combining, parts[1], parts[2] == "-" ? "" : parts[2], parts[3] == "1");
        }
    }
}
