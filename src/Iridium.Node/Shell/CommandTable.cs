using System.Collections.Immutable;
using System.Text.Json;

namespace Iridium.Node.Shell;

/// <summary>The kind of an argument, which determines its completions.</summary>
public enum ArgumentKind
{
    File = 0,
    Alias = 1,

    /// <summary>A named program or an unnamed script.</summary>
    Program = 2,
    NamedProgram = 3,
    Host = 4,
    Port = 5,
    Command = 6,
    Text = 7,

    /// <summary>Whatever a command of the tool takes next. Its prefix is the whole line.</summary>
    Tool = 8,
}

/// <param name="Name">The name that help shows in angle brackets.</param>
/// <param name="Option">
/// The option that introduces the value, such as <c>--on</c>; <see langword="null"/> for a positional argument.
/// </param>
/// <param name="IsFlag">Whether the option takes no value.</param>
/// <param name="TakesRest">Whether the argument takes all remaining words.</param>
/// <param name="TakesLine">Whether the argument takes the rest of the line verbatim.</param>
public sealed record CommandArgument(
    string Name,
    ArgumentKind Kind,
    bool Required = true,
    string? Option = null,
    bool IsFlag = false,
    bool TakesRest = false,
    bool TakesLine = false
)
{
    /// <summary>The syntax for help, such as <c>[--on &lt;alias&gt;]</c>.</summary>
    public string Syntax
    {
        get
        {
            string value =
                IsFlag ? ""
                : TakesRest || TakesLine ? $"<{Name}>..."
                : $"<{Name}>";
            string text = Option is null ? value : $"{Option} {value}".TrimEnd();
            return Required ? text : $"[{text}]";
        }
    }
}

/// <summary>One command of the shell.</summary>
/// <param name="Name">The name, with its exclamation mark.</param>
/// <param name="Summary">One line for the list of commands.</param>
/// <param name="Details">Further text for <c>!help &lt;command&gt;</c>; may be empty.</param>
/// <param name="Arguments">The arguments, in the order that help shows.</param>
public sealed record CommandEntry(
    ShellCommand Command,
    string Summary,
    string Details,
    params ImmutableArray<CommandArgument> Arguments
)
{
    /// <summary>What the user types, such as <c>!load_file</c>.</summary>
    public string Name { get; } = "!" + JsonNamingPolicy.SnakeCaseLower.ConvertName($"{Command}");

    /// <summary>The name and arguments, as help shows them.</summary>
    public string Syntax => string.Join(' ', Arguments.Select(argument => argument.Syntax).Prepend(Name));
}

/// <summary>The commands of the shell. The parser, help and completion are all driven by this table.</summary>
public static class CommandTable
{
    private static readonly CommandArgument On = new("alias", ArgumentKind.Alias, Required: false, Option: "--on");
    private static readonly CommandArgument Name = new("name", ArgumentKind.Text, Required: false, Option: "--name");
    private static readonly CommandArgument NamedProgram = new("name", ArgumentKind.NamedProgram);
    private static readonly CommandArgument OptionalProgram = new("program", ArgumentKind.Program, Required: false);
    private static readonly CommandArgument OptionalFile = new("file", ArgumentKind.File, Required: false);
    private static readonly CommandArgument Rest = new("argument", ArgumentKind.Text, Required: false, TakesRest: true);

    public static ImmutableArray<CommandEntry> Entries { get; } =
    [
        new(
            ShellCommand.Help,
            "Lists the commands, or describes one.",
            "",
            new CommandArgument("command", ArgumentKind.Command, Required: false)
        ),
        new(
            ShellCommand.LoadFile,
            "Runs a Python or assembly file in this shell's VM.",
            """
            Prompts for the file if none is specified. The code is appended to the VM's program, so you can inspect its
            registers, symbols and variables afterward, and continue from its state. Ctrl+C stops it.
            """,
            OptionalFile,
            Rest
        ),
        new(
            ShellCommand.Spawn,
            "Runs a Python or assembly script in the background, on any node.",
            """
            Prompts for the file if none is specified. The script's output appears at this prompt, wherever it runs.
            --on      the alias of the node to run on (`!cluster_members` lists them)
            --restart restart the script when it crashes
            --durable give the script a cluster-wide name, and resume it on another node if its node fails
            --name    the name of a durable script; the default is the file's name
            --        pass all remaining words to the script, even if they look like options
            """,
            OptionalFile,
            On,
            Flag("restart"),
            Flag("durable"),
            Name,
            Rest
        ),
        new(
            ShellCommand.Send,
            "Sends a line of input to a durable script.",
            "Everything after the name is sent verbatim.",
            NamedProgram,
            new CommandArgument("line", ArgumentKind.Text, Required: false, TakesLine: true)
        ),
        new(
            ShellCommand.Attach,
            "Shows a program's output at this prompt.",
            """
            Output continues where this shell last showed it, or starts at the oldest retained line. A named program
            that prints faster than the shell shows is slowed, so no line is lost. Use it also for programs started
            with start().
            """,
            NamedProgram
        ),
        new(
            ShellCommand.Detach,
            "Stops showing a program's output.",
            "The program keeps running, and is no longer slowed by this shell.",
            NamedProgram
        ),
        new(
            ShellCommand.Move,
            "Moves a durable program to another node.",
            "That node becomes the program's preferred node. If it fails, the program resumes elsewhere.",
            NamedProgram,
            new CommandArgument("alias", ArgumentKind.Alias)
        ),
        new(
            ShellCommand.Drain,
            "Moves all durable programs off a node.",
            "A node that is stopped by !quit or SIGTERM drains itself.",
            new CommandArgument("alias", ArgumentKind.Alias)
        ),
        new(
            ShellCommand.Debug,
            "Steps backward and forward through a durable program's history.",
            """
            The debugger works on a copy, and the program keeps running. Its commands include `failure`, `back`, `step`,
            `last total` and `variables`. `help` lists them all, and `quit` returns to the shell.
            """,
            NamedProgram
        ),
        new(
            ShellCommand.Kill,
            "Stops the code that is running at this prompt, or terminates a program.",
            """
            `!kill 3` terminates script 3 of this node, and `!kill node2/3` script 3 of node2. A named program
            keeps its data until `!delete` removes it.
            """,
            OptionalProgram
        ),
        new(
            ShellCommand.State,
            "Shows the position and timers of a program's VM, or this prompt's variables.",
            "`!describe` shows a program's waiting tasks and last failure.",
            OptionalProgram
        ),
        new(
            ShellCommand.Trace,
            "Traces the next instructions of a running program.",
            "`!trace node2/3 50` traces 50 instructions. The default is 20 and the limit is 100. "
                + "The program is not affected.",
            OptionalProgram with
            {
                Required = true,
            },
            new CommandArgument("count", ArgumentKind.Text, Required: false)
        ),
        new(
            ShellCommand.StartCluster,
            "Starts a cluster that other nodes can join.",
            "If a running cluster uses this node's store, the node joins that cluster instead."
        ),
        new(
            ShellCommand.JoinCluster,
            "Joins the cluster of another node.",
            "For example: !join_cluster 127.0.0.1 2254, or !join_cluster localhost:2254",
            new CommandArgument("host", ArgumentKind.Host),
            new CommandArgument("port", ArgumentKind.Port, Required: false)
        ),
        new(ShellCommand.ClusterMembers, "Lists the nodes of the cluster.", ""),
        new(ShellCommand.Registers, "Lists the registers of this shell's VM.", ""),
        new(ShellCommand.ClearRegisters, "Sets the VM's registers to zero.", ""),
        new(ShellCommand.Program, "Lists the VM's program.", ""),
        new(ShellCommand.ClearProgram, "Clears the VM's program, stack and heap.", ""),
        new(ShellCommand.Reset, "Resets the VM: registers, program, stack, heap and variables.", ""),
        new(ShellCommand.Symbols, "Lists the VM's labels and constants.", ""),
        new(ShellCommand.History, "Lists the lines typed so far.", ""),
        new(ShellCommand.Quit, "Ends this session.", ""),
    ];

    /// <summary>
    /// Introduces a command of the tool whose name the shell also has, as in <c>!iridium history cart</c>.
    /// </summary>
    public const string ToolPrefix = "!iridium";

    /// <summary>
    /// The commands of the tool that the shell passes on. The remote shell has no authentication, so this must have
    /// none that reads or writes arbitrary files of the node, or that manages tenants, tokens, secrets or approvals.
    /// </summary>
    public static ImmutableArray<string> ToolCommands { get; } =
    [
        .. (
            "call cancel delete deploy deployments describe dismiss failures history jobs logs ps "
            + "query restore result resume retry rollback send start terminate upgrade"
        ).Split(' '),
    ];

    /// <summary>The names of all commands, with their exclamation marks.</summary>
    public static IEnumerable<string> Names =>
        Entries.Select(entry => entry.Name).Union(ToolCommands.Select(name => $"!{name}"));

    private static readonly Dictionary<string, CommandEntry> ByName = Entries.ToDictionary(
        entry => entry.Name,
        StringComparer.OrdinalIgnoreCase
    );

    /// <param name="name">The name in any case, with or without its exclamation mark.</param>
    public static CommandEntry? Find(string name) => ByName.GetValueOrDefault(name.StartsWith('!') ? name : "!" + name);

    private static CommandArgument Flag(string name) =>
        new(name, ArgumentKind.Text, Required: false, Option: $"--{name}", IsFlag: true);
}
