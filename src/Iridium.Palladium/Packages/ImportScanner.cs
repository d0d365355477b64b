using System.Text;
using System.Text.RegularExpressions;

namespace Iridium.Palladium.Packages;

/// <summary>
/// Finds the top-level names that a source might import, without parsing it. A name too many only adds a package that
/// is not needed.
/// </summary>
internal static partial class ImportScanner
{
    /// <summary>Stands for every name, because the source imports one that it computes.</summary>
    public const string Any = "*";

    /// <summary>Generated sources have lines of megabytes, of which only the part around a keyword is read.</summary>
    private const int MaxContext = 1000;

    [GeneratedRegex(
        """
            (?:^|[;:'"])\s*(?:
                from\s+(?<name>\w+)[\w.]*[\s\\]+import\b
              | import[\s\\]+(?<name>\w+)[\w.]*(?:\s+as\s+\w+)?(?:\s*,[\s\\]*(?<name>\w+)[\w.]*(?:\s+as\s+\w+)?)*)
            | (?:import_module|__import__)\(\s*(?:f?['"](?:\.|(?<name>\w+)['".])|(?<any>))
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Import { get; }

    public static HashSet<string> NamesIn(ReadOnlySpan<byte> source)
    {
        var names = new HashSet<string>();
        if (source.StartsWith("\uFEFF"u8))
            source = source[3..];
        while (source.IndexOf("import"u8) is >= 0 and var keyword)
        {
            int start = Math.Max(source[..keyword].LastIndexOf((byte)'\n') + 1, keyword - MaxContext);
            int end = EndOfLine(source, keyword);
            foreach (Match match in Import.Matches(Encoding.UTF8.GetString(source[start..end])))
            {
                names.UnionWith(match.Groups["name"].Captures.Select(name => name.Value));
                if (match.Groups["any"].Success)
                    names.Add(Any);
            }
            source = source[end..];
        }
        return names;
    }

    /// <summary>A line that ends with a backslash or an opening parenthesis continues.</summary>
    private static int EndOfLine(ReadOnlySpan<byte> source, int from)
    {
        int limit = Math.Min(source.Length, from + MaxContext);
        for (int end = from; end < limit; end++)
        {
            if (source[end] == '\n' && source[from..end].TrimEnd((byte)'\r')[^1] is not ((byte)'\\' or (byte)'('))
                return end;
        }
        return limit;
    }
}
