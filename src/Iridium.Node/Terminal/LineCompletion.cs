using System.Text.RegularExpressions;
using Iridium.Node.Shell;

namespace Iridium.Node.Terminal;

/// <summary>Provides Tab completions for commands, their arguments, files and Python names.</summary>
/// <param name="known">Returns the existing aliases or programs for a prefix.</param>
/// <param name="names">Completes a partial Python name.</param>
public sealed partial class LineCompletion(
    Func<ArgumentKind, string, IEnumerable<string>> known,
    Func<string, IEnumerable<string>> names
)
{
    /// <summary>More candidates than this are not useful on a screen.</summary>
    private const int MaxFiles = 200;

    /// <summary>A dotted name at the end of the input.</summary>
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
        string folder = typed[..slash];
        string start = typed[slash..];
        string position =
            folder.StartsWith("~/", StringComparison.Ordinal)
                ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), folder[2..])
            : folder.Length == 0 ? "."
            : folder;
        try
        {
            return
            [
                .. new DirectoryInfo(position)
                    .EnumerateFileSystemInfos(start + "*")
                    .Where(entry => start.Length > 0 || !entry.Name.StartsWith('.'))
                    .Take(MaxFiles)
                    .Select(entry => Quoted(folder + entry.Name, entry is DirectoryInfo, quote))
                    .Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception closed) when (closed is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [];
        }
    }

    /// <summary>Quotes a path if necessary. A folder's quote is left open, so that the user can continue.</summary>
    private static string Quoted(string path, bool isFolder, string quote)
    {
        if (quote.Length == 0 && path.Any(char.IsWhiteSpace))
            quote = path.Contains('"') ? "'" : "\"";
        return quote + path + (isFolder ? "/" : quote);
    }
}
