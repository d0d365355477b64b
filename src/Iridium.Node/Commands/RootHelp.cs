using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Iridium.Node.Options;
using Spelling = Iridium.Vm.Assembly.Spelling;

namespace Iridium.Node.Commands;

/// <summary>
/// Prints <c>iridium --help</c> and the topics of <c>iridium help</c>. System.CommandLine cannot group commands, so it
/// prints only the help of a single command.
/// </summary>
/// <param name="standard">The action that prints the help of a single command.</param>
internal sealed class RootHelp(HelpAction standard) : SynchronousCommandLineAction
{
    private const string NodeTopic = "node";
    private const string CommandsTopic = "commands";

    /// <summary>Each command is in exactly one group, which a test checks.</summary>
    private static readonly (string Task, string[] Commands)[] Groups =
    [
        ("Write a script", ["run", "check", "test", "debug", "build", "stubs"]),
        ("Deploy it", ["deploy", "start", "deployments", "upgrade", "rollback"]),
        ("Send it events", ["publish", "ask", "events", "runs", "redeliver", "webhooks", "links"]),
        ("Call it", ["call", "send", "result", "cancel", "query", "pending"]),
        ("Inspect programs", ["ps", "describe", "logs", "history", "files"]),
        ("Repair failures", ["failures", "retry", "dismiss", "restore", "resume", "jobs"]),
        ("Remove or move", ["terminate", "delete", "export", "import"]),
        ("Manage tenants", ["tenants", "token", "secrets", "recipes", "settings", "rate-limits"]),
        ("Run a cluster", ["dev", "doctor", "certs", "store", "host", "pbm"]),
        ("Serve assistants", ["mcp"]),
        ("Use this tool", ["help", "completion"]),
    ];

    /// <summary>A missing argument is no error when the user asks for help.</summary>
    public override bool ClearsParseErrors => true;

    /// <summary>Replaces the root's help, and adds the command <c>help</c>.</summary>
    public static void AddTo(RootCommand root)
    {
        HelpOption option = root.Options.OfType<HelpOption>().Single();
        option.Action = new RootHelp((HelpAction)option.Action!);
        // A shell would complete the start of a path, such as /home, to these.
        option.Aliases.Remove("/h");
        option.Aliases.Remove("/?");

        var topic = new ListArgument("topic", $"A command, `{CommandsTopic}` or `{NodeTopic}`") { HelpName = "topic" };
        topic.CompletionSources.Add(_ => TopicsOf(root));
        root.Add(new LocalCommand("help", "Describe a command, all commands, or the options of a node", [topic], run =>
            {
                WriteTopic(root, run.Get(topic), run.Output);
                return ExitCode.Ok;
            }));
    }

    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root)
            return standard.Invoke(parseResult);

        IEnumerable<string> groups = Groups.Select(group => $"  {group.Task, -18}{string.Join(", ", group.Commands)}");
        string overview = $"""
            {root.Description}

            Usage:
              iridium [options]            Start a node with a shell
              iridium <file> [arguments]   Run a program without a node; - is standard input
              iridium <command> [options]  Run one of the commands below

            Commands:
            {string.Join('\n', groups)}

            Common options of a node:
              --node-alias <alias>         This node's name in the cluster
              --start-cluster              Start a cluster of one
              --join <host:port>           Join the cluster of another node
              --config <path>              Read settings and seed nodes from a HOCON file
              --store <location>           SQLite file, or PostgreSQL connection string
              --http-port <port>           Port of the HTTP API and the dashboard
              --daemon-mode                Run without a shell until SIGTERM

            Examples:
              iridium dev --demo           Try three nodes and a small shop
              iridium deploy cart.py       Deploy a module to a running node
              iridium call cart/ada add 2  Call a function of one of its instances

            More help:
              iridium <command> --help     The arguments and options of a command
              iridium help commands        What each command does
              iridium help node            All options of a node: network, TLS, logs
              iridium --version            The version
            """;
        parseResult.InvocationConfiguration.Output.WriteLine(overview.ReplaceLineEndings());
        return (int)ExitCode.Ok;
    }

    private static IEnumerable<string> TopicsOf(Command command)
    {
        IEnumerable<string> names = command.Subcommands.Select(inner => inner.Name);
        return command is RootCommand ? [CommandsTopic, NodeTopic, .. names] : names;
    }

    private static void WriteTopic(RootCommand root, string[] topic, TextWriter output)
    {
        if (topic is [CommandsTopic])
            WriteCommands(root, output);
        else if (topic is [NodeTopic])
            WriteHelp(CreateNodeCommand(), [], output);
        else
            WriteHelp(root, topic, output);
    }

    private static void WriteCommands(RootCommand root, TextWriter output)
    {
        Dictionary<string, Command> commands = root.Subcommands.ToDictionary(command => command.Name);
        int width = commands.Keys.Max(name => name.Length);
        foreach ((string task, string[] names) in Groups)
        {
            output.WriteLine($"{task}:");
            foreach (string name in names)
                output.WriteLine($"  {name.PadRight(width)}  {commands[name].Description}");
            output.WriteLine();
        }
    }

    /// <summary>Creates a command that has the root's options and none of its subcommands.</summary>
    private static Command CreateNodeCommand()
    {
        var node = new Command(
            "iridium",
            "Starts a node. An option overrides its environment variable, which overrides the configuration file."
        );
        foreach (Option option in new SettingOptions(_ => null).All)
            node.Add(option);
        node.Add(new HelpOption { Hidden = true });
        return node;
    }

    /// <param name="path">The names of a command and its parents, such as <c>store verify</c>.</param>
    private static void WriteHelp(Command root, string[] path, TextWriter output)
    {
        Command command = root;
        foreach (string name in path)
            command = command.Subcommands.FirstOrDefault(inner => inner.Name == name) ?? throw Unknown(name, command);
        root.Parse([.. path, "--help"]).Invoke(new InvocationConfiguration { Output = output });
    }

    private static UserErrorException Unknown(string name, Command parent)
    {
        string called = RunnableCommand.FullName(parent);
        string? near = Spelling.Nearest(name, TopicsOf(parent));
        string next = near is null || near == name ? $"run `{called} --help`" : $"did you mean `{near}`?";
        return new UserErrorException($"`{called}` has no command `{name}`", "command line", next);
    }
}
