using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Spelling = Iridium.Vm.Assembly.Spelling;

namespace Iridium.Node.Options;

/// <summary>A command that the tool runs. System.CommandLine itself runs only those that print help.</summary>
internal abstract class RunnableCommand : Command
{
    /// <summary>An argument such as <c>@ada</c> is a string, not the name of a file with more arguments.</summary>
    public static readonly ParserConfiguration NoResponseFiles = new() { ResponseFileTokenReplacer = null };

    /// <param name="symbols">The command's arguments, options and subcommands.</param>
    protected RunnableCommand(string name, string description, Symbol[] symbols)
        : base(name, description)
    {
        foreach (Symbol symbol in symbols)
        {
            if (symbol is Argument argument)
                Add(argument);
            else if (symbol is Option option)
                Add(option);
            else
                Add((Command)symbol);
        }
        // The action only marks that neither help nor a subcommand is required.
        SetAction(_ => 0);
    }

    /// <summary>Whether only an argument such as <c>--word</c> is taken for a misspelled option.</summary>
    public virtual bool AcceptsDashedArguments => false;

    /// <summary>Checks a command line, and prints help, the version or completions if it asks for those.</summary>
    /// <returns>Null if the command remains to be run.</returns>
    /// <exception cref="UserErrorException">The command line is wrong.</exception>
    public static ExitCode? Preprocess(ParseResult words, TextWriter output, TextWriter errors)
    {
        Command command = words.CommandResult.Command;
        bool asksForHelp = words.Action is not ParseErrorAction && words.Action != command.Action;
        if (!asksForHelp && ErrorOf(words, command) is { } error)
            throw new UserErrorException(error);
        if (!asksForHelp && command is RunnableCommand or RootCommand)
            return null;
        var streams = new InvocationConfiguration
        {
            Output = output,
            Error = errors,
            EnableDefaultExceptionHandler = false,
        };
        return (ExitCode)words.Invoke(streams);
    }

    private static UserError? ErrorOf(ParseResult words, Command command)
    {
        // An unknown option is parsed as an argument or as an unmatched token. Nothing after `--` is an option.
        IEnumerable<string> unmatched = words
            .CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(argument => argument.Tokens.Select(token => token.Value))
            .Where(word =>
                command is not RunnableCommand { AcceptsDashedArguments: true }
                || (word is ['-', '-', var first, ..] && char.IsAsciiLetter(first))
            )
            .Except(words.Tokens.Select(token => token.Value).SkipWhile(word => word != "--"))
            .Concat(words.UnmatchedTokens);
        if (unmatched.FirstOrDefault(word => word.StartsWith('-') && word.Length > 1) is { } unknown)
            return UnknownOption(unknown.Split('=')[0], command, words.RootCommandResult.Command);

        string help = $"run `{FullName(command)} --help`";
        if (words.UnmatchedTokens is [var extra, ..])
        {
            string? near = Spelling.Nearest(extra, command.Subcommands.Select(inner => inner.Name));
            return new(
                $"unexpected argument `{extra}`",
                "command line",
                near is null ? help : $"did you mean `{command.Name} {near}`?"
            );
        }
        if (words.Errors is not [{ Message: var message }, ..])
            return null;
        // The parser's message names a type of .NET.
        if (
            message.Split('\'') is [_, var value, _, var name, _, var type, ..]
            && type.Contains("System.Int", StringComparison.Ordinal)
        )
            return new($"`{name}` takes a whole number, not `{value}`", "command line", help);
        Argument? missing = command.Arguments.FirstOrDefault(argument =>
            argument.Arity.MinimumNumberOfValues > 0 && words.GetResult(argument) is null or { Tokens.Count: 0 }
        );
        return missing is not null
            ? new($"<{missing.Name}> is missing", FullName(command), help)
            : new(
                string.Join(' ', message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
                "command line",
                help
            );
    }

    private static UserError UnknownOption(string name, Command command, Command root)
    {
        string called = FullName(command);
        if (name == "--server" && called.StartsWith("iridium store", StringComparison.Ordinal))
            return new($"`{called}` uses the store itself, and asks no node", "option --server", "give --store");
        if (name == "--in-memory")
            return new("every deployment is durable", "option --in-memory", "remove the option");
        // These two have the options of a node, or ones that mean something else.
        Command? owner = root.Subcommands.FirstOrDefault(other =>
            other.Name is not ("certs" or "doctor") && other.Options.Any(option => option.Name == name)
        );
        if (command is not RunnableCommand { AcceptsDashedArguments: true } && owner is not null)
        {
            string way = command.Options.Any(option => option.Name == name) ? called : $"iridium {owner.Name}";
            return new($"`{name}` is not an option here", "command line", $"use `{way} {name} …`");
        }
        // Any single letter is similar to any other, so a suggestion would be noise.
        string? suggestion = name.Length <= 2 ? null : Spelling.Nearest(name, command.Options.Select(one => one.Name));
        string help = command is RootCommand ? "iridium help node" : $"{called} --help";
        return new(
            $"`{name}` is not an option",
            "command line",
            suggestion is null ? $"run `{help}`" : $"did you mean {suggestion}? (`{help}` lists them all)"
        );
    }

    public static string FullName(Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{FullName(parent)} {command.Name}" : "iridium";
}
