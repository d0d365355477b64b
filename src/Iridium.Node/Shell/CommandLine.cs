using System.Collections.Immutable;

namespace Iridium.Node.Shell;

/// <summary>A parsed line from the prompt.</summary>
public abstract record CommandLine
{
    private CommandLine() { }

    /// <summary>Only white space.</summary>
    public sealed record Empty : CommandLine;

    /// <summary>Python or assembly for the prompt's VM.</summary>
    public sealed record Code(string Text) : CommandLine;

    /// <summary>A command with valid arguments.</summary>
    /// <param name="Values">The values by argument name. A flag that is present has an empty value.</param>
    /// <param name="Rest">The values of the variadic argument.</param>
    public sealed record Command(
        CommandEntry Entry,
        ImmutableDictionary<string, string> Values,
        ImmutableArray<string> Rest
    ) : CommandLine
    {
        public string? this[string argument] => Values.GetValueOrDefault(argument);
    }

    /// <summary>A command line of the tool, without the word <c>iridium</c>.</summary>
    public sealed record Tool(ImmutableArray<string> Words) : CommandLine;

    /// <summary>No command has this name.</summary>
    /// <param name="Nearest">A command with a similar name, if there is one.</param>
    public sealed record Unknown(string Name, string? Nearest) : CommandLine;

    /// <summary>A known command with invalid arguments.</summary>
    /// <param name="Problem">One sentence for the user.</param>
    public sealed record Invalid(CommandEntry Entry, string Problem) : CommandLine;
}
