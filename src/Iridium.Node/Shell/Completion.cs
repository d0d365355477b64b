using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace Iridium.Node.Shell;

/// <summary>The completions at the cursor.</summary>
/// <param name="Start">The index of the word that a candidate replaces.</param>
/// <param name="Candidates">Complete words, sorted.</param>
/// <param name="Kind">The expected argument, so that a screen can add candidates such as files.</param>
public sealed record CompletionOffer(int Start, ImmutableArray<string> Candidates, ArgumentKind? Kind);

/// <summary>Completes commands and their arguments according to the <see cref="CommandTable"/>.</summary>
public static partial class Completion
{
    private static readonly CompletionOffer None = new(0, [], null);

    /// <param name="cursor">The cursor's index. Text after it is ignored.</param>
    /// <param name="known">
    /// Returns the existing aliases or programs for a prefix. It is called only where one is expected.
    /// </param>
    public static CompletionOffer For(string line, int cursor, Func<ArgumentKind, string, IEnumerable<string>> known)
    {
        string typed = line[..Math.Clamp(cursor, 0, line.Length)];
        int start = WordSyntax().Matches(typed).First(one => one.Index + one.Length == typed.Length).Index;
        string word = typed[start..];
        string before = typed[..start].Trim();
        if (before.Length == 0)
        {
            return word.StartsWith('!') || (word.Length == 0 && typed.Length == 0)
                ? new(start, StartingWith(word, CommandTable.Names), ArgumentKind.Command)
                : None;
        }
        if (before[0] != '!')
            return None;
        ImmutableArray<string> words = CommandParser.Words(before);
        if (CommandTable.Find(words[0]) is { } entry)
            return ForArgument(entry, words, start, word, known);
        if (CommandParser.Parse(before) is not CommandLine.Tool tool)
            return None;
        string[] offered = [.. known(ArgumentKind.Tool, string.Join(' ', [.. tool.Words, word]))];
        // Where the tool has nothing to offer, most of its commands take a program.
        return offered.Length > 0
            ? new(start, StartingWith(word, offered), ArgumentKind.Tool)
            : Offer(
                tool.Words[0] is "deploy" or "start" ? ArgumentKind.File : ArgumentKind.NamedProgram,
                start,
                word,
                known
            );
    }

    /// <summary>An open quote groups words. After white space, the last word is empty.</summary>
    [GeneratedRegex("""('[^']*'?|"[^"]*"?)?\S*""")]
    private static partial Regex WordSyntax();

    private static CompletionOffer ForArgument(
        CommandEntry entry,
        ImmutableArray<string> words,
        int start,
        string word,
        Func<ArgumentKind, string, IEnumerable<string>> known
    )
    {
        CommandArgument? option = Option(entry, words[^1]);
        if (option is { IsFlag: false })
            return Offer(option.Kind, start, word, known);
        if (word.StartsWith('-'))
        {
            IEnumerable<string> unused = entry
                .Arguments.Select(argument => argument.Option)
                .OfType<string>()
                .Where(name => !words.Contains(name));
            return new(start, StartingWith(word, unused), null);
        }

        // Options and their values do not count as positional arguments.
        int position = 0;
        for (int index = 1; index < words.Length; index++)
        {
            CommandArgument? named = Option(entry, words[index]);
            if (named is null)
                position++;
            else if (!named.IsFlag)
                index++;
        }
        CommandArgument? argument = entry.Arguments.Where(one => one.Option is null).ElementAtOrDefault(position);
        return argument is null ? None : Offer(argument.Kind, start, word, known);
    }

    private static CompletionOffer Offer(
        ArgumentKind kind,
        int start,
        string word,
        Func<ArgumentKind, string, IEnumerable<string>> known
    )
    {
        IEnumerable<string> candidates = kind switch
        {
            ArgumentKind.Command => CommandTable.Names.Select(name => name[(word.StartsWith('!') ? 0 : 1)..]),
            ArgumentKind.Alias or ArgumentKind.NamedProgram or ArgumentKind.Program => known(kind, word),
            ArgumentKind.Host => ["127.0.0.1"],
            ArgumentKind.Port => ["2254"],
            _ => [],
        };
        return new(start, StartingWith(word, candidates), kind);
    }

    private static CommandArgument? Option(CommandEntry entry, string word) =>
        entry.Arguments.FirstOrDefault(argument => argument.Option == word);

    private static ImmutableArray<string> StartingWith(string word, IEnumerable<string> candidates) =>
        [
            .. candidates
                .Where(one => one.StartsWith(word, StringComparison.OrdinalIgnoreCase))
                .Order(StringComparer.Ordinal),
        ];
}
