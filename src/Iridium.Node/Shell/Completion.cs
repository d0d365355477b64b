using System.Collections.Immutable;
using Iridium.Node.Options;

namespace Iridium.Node.Shell;

/// <summary>What may stand where the cursor is.</summary>
/// <param name="Start">Where in the line the word begins that a candidate replaces.</param>
/// <param name="Candidates">Whole words, in the order to offer them.</param>
/// <param name="Kind">What belongs there, for a screen that knows more candidates, such as files.</param>
public sealed record CompletionOffer(int Start, ImmutableArray<string> Candidates, ArgumentKind? Kind);

/// <summary>Completes a line that is being typed, as the <see cref="CommandTable"/> has its words.</summary>
public static class Completion
{
    private static readonly CompletionOffer None = new(0, [], null);

    /// <param name="line">As far as it is typed.</param>
    /// <param name="cursor">Where the cursor stands, from 0; what is behind it does not count.</param>
    /// <param name="known">The aliases, pids or programs that there are; asked only where one belongs.</param>
    public static CompletionOffer For(string line, int cursor, Func<ArgumentKind, IEnumerable<string>> known)
    {
        string typed = line[..Math.Clamp(cursor, 0, line.Length)];
        int start = StartOfWord(typed);
        string word = typed[start..];
        string before = typed[..start].Trim();
        if (before.Length == 0)
        {
            return word.StartsWith('!') || (word.Length == 0 && typed.Length == 0)
                ? new(start, Beginning(word, CommandTable.Entries.Select(entry => entry.Name)), ArgumentKind.Command)
                : None;
        }
        if (before[0] != '!') return None;
        ImmutableArray<string> words = CommandParser.Words(before);
        return CommandTable.Find(words[0]) is { } entry ? ForArgument(entry, words, start, word, known) : None;
    }

    /// <summary>Where the last word begins; a quote that is open holds words together.</summary>
    private static int StartOfWord(string typed)
    {
        int start = 0;
        char quote = '\0';
        for (int at = 0; at < typed.Length; at++)
        {
            if (quote != '\0') quote = typed[at] == quote ? '\0' : quote;
            else if (char.IsWhiteSpace(typed[at])) start = at + 1;
            else if (at == start && typed[at] is '"' or '\'') quote = typed[at];
        }
        return start;
    }

    private static CompletionOffer ForArgument(
        CommandEntry entry, ImmutableArray<string> words, int start, string word,
        Func<ArgumentKind, IEnumerable<string>> known)
    {
        CommandArgument? option = Option(entry, words[^1]);
        if (option is { IsFlag: false }) return Offer(option.Kind, start, word, known);
        if (word.StartsWith('-'))
        {
            IEnumerable<string> unused = entry.Arguments.Select(argument => argument.Option).OfType<string>()
                .Where(name => !words.Contains(name));
            return new(start, Beginning(word, unused), null);
        }

        // Words that are options or their values take no place.
        int place = 0;
        for (int index = 1; index < words.Length; index++)
        {
            CommandArgument? named = Option(entry, words[index]);
            if (named is null) place++;
            else if (!named.IsFlag) index++;
        }
        CommandArgument? argument = entry.Arguments.Where(one => one.Option is null).ElementAtOrDefault(place);
        return argument is null ? None : Offer(argument.Kind, start, word, known);
    }

    private static CompletionOffer Offer(
        ArgumentKind kind, int start, string word, Func<ArgumentKind, IEnumerable<string>> known)
    {
        IEnumerable<string> candidates = kind switch
        {
            ArgumentKind.Command => CommandTable.Entries.Select(entry => entry.Name[(word.StartsWith('!') ? 0 : 1)..]),
            ArgumentKind.Alias or ArgumentKind.Pid or ArgumentKind.Program => known(kind),
            ArgumentKind.Host => ["127.0.0.1"],
            ArgumentKind.Port => ["2254"],
            _ => [],
        };
        return new(start, Beginning(word, candidates), kind);
    }

    private static CommandArgument? Option(CommandEntry entry, string word) =>
        entry.Arguments.FirstOrDefault(argument => argument.Option == word);

    private static ImmutableArray<string> Beginning(string word, IEnumerable<string> candidates) =>
    [
        .. candidates
            .Where(one => one.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            .Order(StringComparer.Ordinal),
    ];
}
