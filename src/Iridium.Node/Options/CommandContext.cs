using System.CommandLine;

namespace Iridium.Node.Options;

/// <summary>What a running command has: its command line, and where it writes.</summary>
internal abstract record CommandContext(ParseResult Words, TextWriter Output, TextWriter Errors)
{
    public T? Get<T>(Option<T> option) => Words.GetValue(option);

    /// <remarks>The parser has rejected a command line that lacks a required argument.</remarks>
    public T Get<T>(Argument<T> argument) => Words.GetValue(argument)!;

    /// <summary>Returns an error in the use of this command.</summary>
    public UserErrorException Misuse(string what, string next) =>
        new(what, RunnableCommand.FullName(Words.CommandResult.Command), next);
}
