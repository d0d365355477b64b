using System.Text.RegularExpressions;
using Iridium.Node.Shell;

namespace Iridium.Node.Terminal;

/// <summary>What tab offers: the commands' own words, and this machine's files where a file belongs.</summary>
/// <param name="known">The aliases, pids or programs that there are now.</param>
/// <param name="names">What a name in Python may be that has begun.</param>
public sealed partial class LineCompletion(
    Func<ArgumentKind, string, IEnumerable<string>> known, Func<string, IEnumerable<string>> names)
{
    /// <summary>More choices than this fill a screen and help nobody.</summary>
    private const int MostFiles = 200;

    /// <summary>A name, with those of the objects that it belongs to, at the end of what was typed.</summary>
    [GeneratedRegex(@"[\p{L}_][\w.]*$")]
    private static partial Regex Name { get; }

    public CompletionWords For(string typed)
    {
        if (typed.Length > 0 && !typed.StartsWith('!'))
        {
            Match name = Name.Match(typed);
            return new(name.Index, name.Success ? [.. names(name.Value)] : [], EndsWord: false);
        }
        CompletionOffer offer = Completion.For(typed, typed.Length, known);
        return offer.Kind == ArgumentKind.File
            ? new(offer.Start, [.. Files(typed[offer.Start..])])
            : new(offer.Start, offer.Candidates);
    }

    private static IEnumerable<string> Files(string word)
    {
        string quote = word.StartsWith('"') || word.StartsWith('\'') ? word[..1] : "";
        string typed = word[quote.Length..];
        int slash = typed.LastIndexOf('/') + 1;
        (string folder, string start) = (typed[..slash], typed[slash..]);
        string place = folder.StartsWith("~/", StringComparison.Ordinal)
            ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), folder[2..])
            : folder.Length == 0 ? "." : folder;
        try
        {
            return
            [
                .. new DirectoryInfo(place).EnumerateFileSystemInfos(start + "*")
                    .Where(entry => start.Length > 0 || !entry.Name.StartsWith('.'))
                    .Take(MostFiles)
                    .Select(entry => Quoted(folder + entry.Name, entry is DirectoryInfo, quote))
                    .Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception closed) when (closed is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [];
        }
    }

    /// <summary>A path as it must be typed. A folder's quote stays open, for what follows.</summary>
    private static string Quoted(string path, bool isFolder, string quote)
    {
        if (quote.Length == 0 && path.Any(char.IsWhiteSpace)) quote = path.Contains('"') ? "'" : "\"";
        return quote + path + (isFolder ? "/" : quote);
    }
}
