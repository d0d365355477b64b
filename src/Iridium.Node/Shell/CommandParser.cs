using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Shell;

/// <summary>
/// Parses a line from the prompt according to the <see cref="CommandTable"/>. White space separates words, and single
/// or double quotes group them. Options may appear anywhere before <c>--</c>. Parsing never throws.
/// </summary>
/// <remarks>
/// System.CommandLine would need as much code around it: it splits only at double quotes, does not expose its error
/// messages, and has no argument kinds for completion.
/// </remarks>
public static partial class CommandParser
{
    public static CommandLine Parse(string line)
    {
        string text = line.Trim();
        if (text.Length == 0)
            return new CommandLine.Empty();
        // These are habits from other shells.
        if (text is "quit" or "exit" or "quit()" or "exit()")
            text = "!quit";
        else if (text == "help")
            text = "!help";
        if (text[0] != '!')
            return new CommandLine.Code(line);

        ImmutableArray<Word> words = Split(text);
        string name = words[0].Text;
        if (CommandTable.Find(name) is { } entry)
            return Match(entry, words.AsSpan()[1..], text);
        bool hasPrefix = name == CommandTable.ToolPrefix && words.Length > 1;
        string command = hasPrefix ? words[1].Text : name[1..].ToLowerInvariant();
        return (CommandTable.ToolCommands.Contains(command), command, words[(hasPrefix ? 2 : 1)..]) switch
        {
            (false, _, _) => Unknown($"!{command}"),
            // Without options, an expression needs no quotes, and keeps those that it has.
            (_, "query", [var program, var expression, ..] all) when !HasOption(all) => new CommandLine.Tool([
                command,
                "--",
                program.Text,
                text[expression.Start..],
            ]),
            (_, _, var rest) => new CommandLine.Tool([command, .. rest.Select(word => word.Text)]),
        };
    }

    /// <param name="name">The unknown name, with its exclamation mark.</param>
    internal static CommandLine.Unknown Unknown(string name) => new(name, Spelling.Nearest(name, CommandTable.Names));

    /// <summary>
    /// Splits a line into words and removes their quotes. An unclosed quote extends to the end of the line.
    /// </summary>
    public static ImmutableArray<string> Words(string text) => [.. Split(text).Select(word => word.Text)];

    /// <param name="Start">The word's index in the line.</param>
    private readonly record struct Word(string Text, bool WasQuoted, int Start);

    /// <summary>After the first word, only two dashes start an option, because <c>-f</c> is also Python.</summary>
    private static bool HasOption(ImmutableArray<Word> words) =>
        words[0].Text.StartsWith('-')
        || words.Any(word => word is { WasQuoted: false, Text: ['-', '-', >= 'a' and <= 'z', ..] });

    private static CommandLine Match(CommandEntry entry, ReadOnlySpan<Word> words, string line)
    {
        var values = ImmutableDictionary.CreateBuilder<string, string>();
        var rest = ImmutableArray.CreateBuilder<string>();
        var positional = new Queue<CommandArgument>(entry.Arguments.Where(argument => argument.Option is null));
        bool optionsEnded = false;
        for (int index = 0; index < words.Length; index++)
        {
            (string word, bool quoted, int start) = words[index];
            if (positional.TryPeek(out CommandArgument? last) && last.TakesLine)
            {
                values[positional.Dequeue().Name] = line[start..];
                break;
            }
            if (!quoted && !optionsEnded && word == "--")
            {
                optionsEnded = true;
            }
            else if (!quoted && !optionsEnded && word.StartsWith("--", StringComparison.Ordinal))
            {
                if (OptionOf(entry, word) is not { } option)
                    return new CommandLine.Invalid(entry, $"There is no option {word}.");
                if (values.ContainsKey(option.Name))
                    return new CommandLine.Invalid(entry, $"{word} is specified twice.");
                if (!option.IsFlag && index + 1 == words.Length)
                    return new CommandLine.Invalid(entry, $"{word} needs a value for <{option.Name}>.");
                values[option.Name] = option.IsFlag ? "" : words[++index].Text;
            }
            else if (positional.TryPeek(out CommandArgument? next))
            {
                if (next.TakesRest)
                    rest.Add(word);
                else
                    values[positional.Dequeue().Name] = word;
            }
            else
            {
                return new CommandLine.Invalid(entry, $"Unexpected argument `{word}`.");
            }
        }
        CommandArgument? missing = positional.FirstOrDefault(argument => argument.Required);
        return missing is null
            ? new CommandLine.Command(entry, values.ToImmutable(), rest.ToImmutable())
            : new CommandLine.Invalid(entry, $"The argument <{missing.Name}> is missing.");
    }

    private static CommandArgument? OptionOf(CommandEntry entry, string word) =>
        entry.Arguments.FirstOrDefault(argument =>
            string.Equals(argument.Option, word, StringComparison.OrdinalIgnoreCase)
        );

    private static ImmutableArray<Word> Split(string text) =>
        [
            .. from word in WordSyntax().Matches(text)
            let quoted = word.Groups["quoted"]
            select new Word(quoted.Success ? quoted.Value : word.Value, quoted.Success, word.Index),
        ];

    // Quotes open only at the start of a word, so that a file may be called O'Hara's.
    [GeneratedRegex("""'(?<quoted>[^']*)'?|"(?<quoted>[^"]*)"?|\S+""")]
    private static partial Regex WordSyntax();
}
