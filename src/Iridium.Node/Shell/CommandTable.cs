using System.Collections.Immutable;
using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>What an argument is, from which completion knows what to offer.</summary>
public enum ArgumentKind
{
    File,
    Alias,
    Pid,
    Program,
    Host,
    Port,
    Command,
    Text,
}

/// <param name="Name">As help shows it, between angle brackets.</param>
/// <param name="Option">With a name like <c>--on</c>, the argument follows that word anywhere in the line; null: by
/// place.</param>
/// <param name="IsFlag">An option that takes no value.</param>
/// <param name="TakesRest">This and everything after it.</param>
/// <param name="TakesLine">The same, as it was typed.</param>
public sealed record CommandArgument(
    string Name, ArgumentKind Kind, bool Required = true, string? Option = null, bool IsFlag = false,
    bool TakesRest = false, bool TakesLine = false)
{
    /// <summary>As help writes it: <c>[--on &lt;alias&gt;]</c>.</summary>
    public string Syntax
    {
        get
        {
            string value = IsFlag ? "" : TakesRest || TakesLine ? $"<{Name}>..." : $"<{Name}>";
            string text = Option is null ? value : $"{Option} {value}".TrimEnd();
            return Required ? text : $"[{text}]";
        }
    }
}

/// <summary>One command of the shell.</summary>
/// <param name="Command">What it does.</param>
/// <param name="Name">As it is typed, with its exclamation mark.</param>
/// <param name="Arguments">In the order of their places; options after them.</param>
/// <param name="Summary">One line for the list of commands.</param>
/// <param name="Details">More, for <c>!help</c> with this command's name; may be empty.</param>
public sealed record CommandEntry(
    ShellCommand Command, string Name, ImmutableArray<CommandArgument> Arguments, string Summary, string Details)
{
    /// <summary>The name and the arguments as help writes them.</summary>
    public string Syntax => string.Join(' ', Arguments.Select(argument => argument.Syntax).Prepend(Name));
}

/// <summary>The commands of the shell. Parser, help and completion read this table and nothing else.</summary>
public static class CommandTable
{
    private static readonly CommandArgument On = new("alias", ArgumentKind.Alias, Required: false, Option: "--on");
    private static readonly CommandArgument Restart =
        new("restart", ArgumentKind.Text, Required: false, Option: "--restart", IsFlag: true);

    private static readonly CommandArgument Durable =
        new("durable", ArgumentKind.Text, Required: false, Option: "--durable", IsFlag: true);

    private static readonly CommandArgument Memory =
        new("memory", ArgumentKind.Text, Required: false, Option: "--memory", IsFlag: true);

    private static readonly CommandArgument Name =
        new("name", ArgumentKind.Text, Required: false, Option: "--name");

    private static readonly CommandArgument Program = new("name", ArgumentKind.Program);

    private static readonly CommandArgument Rest =
        new("argument", ArgumentKind.Text, Required: false, TakesRest: true);

    private static readonly CommandArgument OptionalFile = new("file", ArgumentKind.File, Required: false);

    public static ImmutableArray<CommandEntry> Entries { get; } =
    [
        Entry(ShellCommand.Help, "!help", "Lists the commands, or explains one.", "",
            new CommandArgument("command", ArgumentKind.Command, Required: false)),
        Entry(ShellCommand.LoadFile, "!load_file", "Runs a file, Python or assembly, in this shell's machine.",
            "Without a file it asks for one. The program is added to the machine's own; afterwards its registers and\n"
            + "symbols can be looked at, and lines typed at the prompt go on from there. Ctrl+C stops it.",
            OptionalFile, Rest),
        Entry(ShellCommand.Spawn, "!spawn",
            "Runs a program, Python or assembly, in the background: here or on another node.",
            "Without a file it asks for one. What the program prints appears at this prompt, wherever it runs.\n"
            + "--on      the alias of the node to run it on (`!cluster_members` lists them)\n"
            + "--restart start it again when it crashes\n"
            + "--durable go on at another node when its own dies; known by its name in the whole cluster\n"
            + "--name    that name; without one it is the file's\n"
            + "--        what follows are the program's arguments, whatever they look like",
            OptionalFile, On, Restart, Durable, Name, Rest),
        Entry(ShellCommand.Start, "!start", "Starts a program whose functions can be called from everywhere.",
            "Its statements run once; then its variables are its state, and its functions its messages. It goes on\n"
            + "when its node dies, until !kill ends it. `iridium call counter add 5` calls it from a command line.\n"
            + "--name    its own in the whole cluster; without one it is the file's\n"
            + "--on      the alias of the node to run it on\n"
            + "--memory  live in the memory of its node: faster, and ended with it",
            OptionalFile, Name, On, Memory, Rest),
        Entry(ShellCommand.Programs, "!ps", "Lists the programs of all nodes.", ""),
        Entry(ShellCommand.Send, "!send", "Gives a durable program a line to read.",
            "What follows the name is the line, as it is typed.",
            Program, new CommandArgument("line", ArgumentKind.Text, Required: false, TakesLine: true)),
        Entry(ShellCommand.Attach, "!attach", "Shows the output of a durable program at this prompt.",
            "It goes on where this shell last saw it, or begins with the oldest lines that are kept. Nothing is left out:\n"
            + "the program waits for the screen.",
            Program),
        Entry(ShellCommand.Detach, "!detach", "Shows no more of a durable program's output.",
            "The program runs on, and no longer waits for this screen.",
            Program),
        Entry(ShellCommand.Move, "!move", "Moves a durable program to another node.",
            "It lives there as long as the node does, and goes on elsewhere then.",
            Program, new CommandArgument("alias", ArgumentKind.Alias)),
        Entry(ShellCommand.Drain, "!drain", "Has all durable programs leave a node, before it is stopped.",
            "A node that ends by !quit or SIGTERM does the same by itself.",
            new CommandArgument("alias", ArgumentKind.Alias)),
        Entry(ShellCommand.Debug, "!debug", "Goes back and forward in a durable program's past.",
            "It is a copy that you go through, while the program runs on: `back`, `back 1000`, `back 3 lines`, `step`, `goto`,\n"
            + "`variables`; `help` lists all, `quit` ends it.",
            Program),
        Entry(ShellCommand.Kill, "!kill", "Ends a program, on whatever node it runs.",
            "`!kill 3` ends program 3 of this node, `!kill node2/3` that of node2, `!kill primes` the durable program of\n"
            + "that name, and forgets it. Without a number it ends the program that a line typed at this prompt left\n"
            + "running.",
            new CommandArgument("pid", ArgumentKind.Pid, Required: false)),
        Entry(
            ShellCommand.State, "!state", "Shows where a running program stands, or the variables of this prompt.", "",
            new CommandArgument("pid", ArgumentKind.Pid, Required: false)),
        Entry(ShellCommand.Trace, "!trace", "Follows a running program for some instructions and shows what each did.",
            "`!trace node2/3 50` follows 50 instructions; without a number it is 20, and 100 at the most. The program\n"
            + "notices nothing, and runs on.",
            new CommandArgument("pid", ArgumentKind.Pid),
            new CommandArgument("count", ArgumentKind.Text, Required: false)),
        Entry(ShellCommand.StartCluster, "!start_cluster", "Starts a cluster of one, which others can join.", ""),
        Entry(ShellCommand.JoinCluster, "!join_cluster", "Joins the cluster that another node is in.",
            "For example: !join_cluster 127.0.0.1 2254, or !join_cluster localhost:2254",
            new CommandArgument("host", ArgumentKind.Host),
            new CommandArgument("port", ArgumentKind.Port, Required: false)),
        Entry(ShellCommand.ClusterMembers, "!cluster_members", "Lists the nodes of the cluster.", ""),
        Entry(ShellCommand.Registers, "!registers", "Lists the registers of this shell's machine.", ""),
        Entry(ShellCommand.ClearRegisters, "!clear_registers", "Sets all its registers to zero.", ""),
        Entry(ShellCommand.Program, "!program", "Lists its program: address, bytes, instruction.", ""),
        Entry(ShellCommand.ClearProgram, "!clear_program", "Empties its program, stack and heap.", ""),
        Entry(ShellCommand.Reset, "!reset", "Makes this machine new: registers, program, stack and heap.", ""),
        Entry(ShellCommand.Symbols, "!symbols", "Lists its labels, constants and their values.", ""),
        Entry(ShellCommand.History, "!history", "Lists the lines typed so far.", ""),
        Entry(ShellCommand.Quit, "!quit", "Ends this session.", ""),
    ];

    private static readonly Dictionary<string, CommandEntry> ByName =
        Entries.ToDictionary(entry => entry.Name, StringComparer.OrdinalIgnoreCase);

    /// <param name="name">In any case, with or without its exclamation mark.</param>
    public static CommandEntry? Find(string name) =>
        ByName.GetValueOrDefault(name.StartsWith('!') ? name : "!" + name);

    public static CommandEntry Of(ShellCommand command) => Entries.First(entry => entry.Command == command);

    private static CommandEntry Entry(
        ShellCommand command, string name, string summary, string details, params CommandArgument[] arguments) =>
        new(command, name, [.. arguments], summary, details);
}
