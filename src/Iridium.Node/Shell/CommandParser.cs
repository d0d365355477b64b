using System.Collections.Immutable;
using System.Text;
using Iridium.Node.Options;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Shell;

/// <summary>
/// Understands a line from the prompt by the <see cref="CommandTable"/>. Words are parted by white space; one with
/// spaces in it stands between double or single quotes. Options stand anywhere; behind <c>--</c> nothing is one. Never
/// throws: whatever is typed is one of the five things a line can be.
/// </summary>
/// <remarks>System.CommandLine, which reads the words of the process, would need as much code around it: it splits
/// lines at double quotes alone, keeps its error texts to itself, and does not know what kind of thing an argument
/// is.</remarks>
public static class CommandParser
{
    public static CommandLine Parse(string line)
    {
        string text = line.Trim();
        if (text.Length == 0) return new CommandLine.Nothing();
        // What people type in every other shell.
        if (text is "quit" or "exit" or "quit()" or "exit()") text = "!quit";
        else if (text == "help") text = "!help";
        if (text[0] != '!') return new CommandLine.Assembly(line);

        ImmutableArray<Word> words = Split(text);
        string name = words[0].Text;
        if (CommandTable.Find(name) is not { } entry) return Unknown(name);
        return Match(entry, words.AsSpan()[1..], text);
    }

    /// <param name="name">With its exclamation mark; no command is called so.</param>
    internal static CommandLine.Unknown Unknown(string name) =>
        new(name, Spelling.Nearest(name, CommandTable.Entries.Select(entry => entry.Name)));

    /// <summary>The words of a line, without their quotes. A quote that is not closed reaches to the end.</summary>
    public static ImmutableArray<string> Words(string text) => [.. Split(text).Select(word => word.Text)];

    /// <param name="Start">Where it begins in the line.</param>
    private readonly record struct Word(string Text, bool WasQuoted, int Start);

    private static CommandLine Match(CommandEntry entry, ReadOnlySpan<Word> words, string line)
    {
        var values = ImmutableDictionary.CreateBuilder<string, string>();
        var rest = ImmutableArray.CreateBuilder<string>();
        var places = new Queue<CommandArgument>(entry.Arguments.Where(argument => argument.Option is null));
        bool optionsEnded = false;
        for (int index = 0; index < words.Length; index++)
        {
            (string word, bool quoted, int start) = words[index];
            if (places.TryPeek(out CommandArgument? last) && last.TakesLine)
            {
                values[places.Dequeue().Name] = line[start..];
                break;
            }
            if (!quoted && !optionsEnded && word == "--")
            {
                optionsEnded = true;
            }
            else if (!quoted && !optionsEnded && word.StartsWith("--", StringComparison.Ordinal))
            {
                if (OptionOf(entry, word) is not { } option) return Misuse(entry, $"There is no option {word}.");
                if (values.ContainsKey(option.Name)) return Misuse(entry, $"{word} is given twice.");
                if (!option.IsFlag && index + 1 == words.Length)
                    return Misuse(entry, $"{word} needs its <{option.Name}>.");
                values[option.Name] = option.IsFlag ? "" : words[++index].Text;
            }
            else if (places.TryPeek(out CommandArgument? place))
            {
                if (place.TakesRest) rest.Add(word);
                else values[places.Dequeue().Name] = word;
            }
            else
            {
                return Misuse(entry, $"`{word}` is one argument too many.");
            }
        }
        CommandArgument? missing = places.FirstOrDefault(argument => argument.Required);
        return missing is null
            ? new CommandLine.Command(entry, values.ToImmutable(), rest.ToImmutable())
            : Misuse(entry, $"The <{missing.Name}> is missing.");
    }

    private static CommandArgument? OptionOf(CommandEntry entry, string word) => entry.Arguments
        .FirstOrDefault(argument => string.Equals(argument.Option, word, StringComparison.OrdinalIgnoreCase));

    private static CommandLine.Misused Misuse(CommandEntry entry, string problem) => new(entry, problem);

    private static ImmutableArray<Word> Split(string text)
    {
        var words = ImmutableArray.CreateBuilder<Word>();
        int index = 0;
        while (true)
        {
            while (index < text.Length && char.IsWhiteSpace(text[index])) index++;
            if (index == text.Length) return words.ToImmutable();
            words.Add(ReadWord(text, ref index));
        }
    }

    // Quotes open only at the start of a word, so that a file may be called O'Hara's.
    private static Word ReadWord(string text, ref int index)
    {
        int start = index;
        if (text[index] is '"' or '\'')
        {
            char quote = text[index++];
            int end = text.IndexOf(quote, index);
            string quoted = end < 0 ? text[index..] : text[index..end];
            index = end < 0 ? text.Length : end + 1;
            return new Word(quoted, WasQuoted: true, start);
        }
        var word = new StringBuilder();
        while (index < text.Length && !char.IsWhiteSpace(text[index])) word.Append(text[index++]);
        return new Word(word.ToString(), WasQuoted: false, start);
    }
}
