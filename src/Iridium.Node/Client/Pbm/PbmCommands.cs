using System.Collections.Immutable;
using System.Text;
using Iridium.Node.Options;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Client;

/// <summary>An argument, given by its letter, its name or its position.</summary>
internal sealed record PbmArgument(string Name, char Letter, bool IsRequired, string Meaning);

/// <summary>A command of <c>pbm</c>.</summary>
internal sealed record PbmCommand(string Name, ImmutableArray<PbmArgument> Arguments, string Meaning);

/// <summary>A command with its arguments, by name.</summary>
internal sealed record PbmRequest(string Command, Dictionary<string, string> Arguments);

/// <summary>The table of <c>pbm</c>'s commands, from which its parser and its help follow.</summary>
internal static class PbmCommands
{
    private static readonly PbmArgument Node = new(
        "address",
        'a',
        true,
        "the member: akka.tcp://iridium@host:port, host:port, or its alias"
    );

    public static readonly ImmutableArray<PbmCommand> All =
    [
        new("cluster show", [], "every member: address | roles | status | reachability | version"),
        new("cluster status", [], "this node's view of itself and of the cluster"),
        new("cluster leader", [], "the cluster's leader"),
        new(
            "cluster join",
            [new("address", 'a', true, "a member of the cluster to join: host:port")],
            "join the cluster of another node; to the node's own address, start one"
        ),
        new("cluster leave", [Node with { IsRequired = false }], "let a member, or this node, leave gracefully"),
        new("cluster down", [Node], "mark a member as down"),
        new("cluster down-unreachable", [], "mark every unreachable member as down"),
        new("cluster tail", [], "follow the members' changes until Ctrl+C"),
        new("program show", [], "every program: pid | node | file | state | instructions"),
        new(
            "program call",
            [
                new("program", 'p', true, "deployment or deployment/key"),
                new("function", 'f', true, "one of its functions"),
                new("arguments", 'a', false, "a JSON array of positional arguments, such as [5]"),
                new("named", 'n', false, "a JSON object of named arguments"),
                new("tenant", 't', false, "the program's tenant"),
            ],
            "call a function; `iridium call` is shorter"
        ),
        new("program stubs", [], "what programs may import from this node; `iridium stubs` writes the files"),
        new(
            "actor hierarchy",
            [
                new("path", 's', false, "where to start, such as /user/iridium"),
                new("depth", 'd', false, "how many levels to show"),
            ],
            "the tree of this node's actors"
        ),
        new("worker show", [], "this node's workers: process | owner | role | confinement | programs | memory"),
    ];

    /// <summary>
    /// Returns the words that can follow <c>pbm SERVER</c> or its group of commands, for a shell's completion.
    /// </summary>
    /// <param name="typed">
    /// The words of the command line, including <paramref name="partial"/> unless that is empty.
    /// </param>
    public static IEnumerable<string> WordsAfter(string[] typed, string partial)
    {
        string[] words = [.. typed.SkipLast(partial.Length == 0 ? 0 : 1).SkipWhile(word => word != "pbm").Skip(1)];
        IEnumerable<string[]> names = All.Select(command => command.Name.Split(' '));
        return words switch
        {
            [_] => names.Select(name => name[0]).Distinct(),
            [_, var group] => names.Where(name => name[0] == group).SelectMany(name => name.Skip(1)),
            _ => [],
        };
    }

    /// <summary>Parses a command line.</summary>
    /// <exception cref="UserErrorException">It is not a valid command.</exception>
    public static PbmRequest Parse(IReadOnlyList<string> words)
    {
        string name = string.Join(' ', words.Take(2));
        PbmCommand? command = All.FirstOrDefault(c => c.Name == name);
        if (command is null)
        {
            string? meant = Spelling.Nearest(name, All.Select(c => c.Name));
            throw Invalid(
                name.Length == 0 ? "no command is given" : $"`{name}` is not a command",
                "iridium pbm",
                (meant is null ? "" : $"did you mean `{meant}`? ") + "`iridium pbm help` lists them"
            );
        }
        Dictionary<string, string> arguments = [];
        for (int at = 2; at < words.Count; at++)
        {
            string word = words[at];
            PbmArgument? argument = command.Arguments.FirstOrDefault(a =>
                word == $"-{a.Letter}" || word == $"--{a.Name}"
            );
            if (argument is not null)
                at++;
            if (argument is not null && at == words.Count)
                throw Invalid($"`{word}` needs a value", name, $"give {argument.Meaning}");
            bool isOption = word.StartsWith('-') && argument is null;
            argument ??= isOption ? null : command.Arguments.FirstOrDefault(a => !arguments.ContainsKey(a.Name));
            if (argument is null)
                throw Invalid($"`{word}` is not an argument of {name}", "iridium pbm", "`iridium pbm help` lists them");
            arguments[argument.Name] = words[at];
        }
        PbmArgument? missing = command.Arguments.FirstOrDefault(a => a.IsRequired && !arguments.ContainsKey(a.Name));
        return missing is null
            ? new PbmRequest(name, arguments)
            : throw Invalid(
                $"`{name}` needs -{missing.Letter} <{missing.Name}>",
                "iridium pbm",
                $"give {missing.Meaning}"
            );
    }

    private static UserErrorException Invalid(string what, string where, string next) =>
        new(new UserError(what, where, next));

    public static string Help()
    {
        var help = new StringBuilder(
            """
            iridium pbm <host:port or URL> <command> [--output json]

            A node prints its HTTP address when it starts; the default is 127.0.0.1:9110. IRIDIUM_TOKEN holds the token.


            """
        );
        foreach (PbmCommand command in All)
        {
            string arguments = string.Concat(
                command.Arguments.Select(a => a.IsRequired ? $" -{a.Letter} <{a.Name}>" : $" [-{a.Letter} <{a.Name}>]")
            );
            help.AppendLine($"  {command.Name + arguments, -38} {command.Meaning}");
        }
        return help.Append(
                """

                Exit codes: 0 done, 1 the node rejected the command, 2 the command line is wrong, 7 no node replied.

                """
            )
            .ToString();
    }
}
