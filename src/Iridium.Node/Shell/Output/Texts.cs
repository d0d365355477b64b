using Iridium.Actors;
using Iridium.Actors.Engine.Protocol;
using Iridium.Node.Text;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>
/// The tutorial's texts, and the long or shared messages of a session. <see cref="ReplyTexts"/> formats replies, and
/// <see cref="Tables"/> formats lists.
/// </summary>
internal static class Texts
{
    // The tutorial's texts, which must not change.
    public const string Banner = "Welcome to Iridium! Let's be productive!";
    public const string Prompt = ">>> ";
    public const string PathPrompt = "Please enter the path to the file you wish to load: ";
    public const string Farewell = "Farewell! Have a great day!";
    public const string InvalidCommand = "Invalid command!";
    public const string ClusterStarted = "Started cluster server!";
    public const string JoinAttempt = "Attempting to join cluster...";
    public const string JoinSuccess = "Connected to cluster!";
    public const string CouldNotJoin = "Could not connect to cluster!";
    public const string KnownNodes = "Listing Known Nodes:";
    public const string Registers = "Listing registers and all contents:";
    public const string Program = "Listing instructions currently in VM's program vector:";
    public const string Symbols = "Listing symbols table:";

    public const string ContinuationPrompt = "... ";
    public const string ListOfCommands = "!help lists the commands.";
    public const string Busy = "A program is still running in this shell's VM. Ctrl+C or !kill stops it.";
    public const string NothingRuns = "No program is running in this shell's VM. !ps lists the background programs.";
    public const string Stopped = "Stopped.";

    private static readonly string AliasRule = $"1 to {NodeAlias.MaxLength} of A-Z a-z 0-9 . _ -";

    public static string LineTooLong(int limit) =>
        $"The line was discarded because it is longer than {limit} characters. Put the code in a file.";

    public static string DidYouMean(string name) => $"Did you mean {name}? {ListOfCommands}";

    public static string InvalidAlias(string text) => $"`{text}` is not a valid alias. Use {AliasRule}";

    public static string InvalidPeer(string text) =>
        $"`{text}` is not a node address. Specify a host and a port, such as 127.0.0.1 2254.";

    /// <summary>Names a program in a message. A script's id says little, so its file is added.</summary>
    public static string Label(ProgramId id, string file) => id.Node is null ? id.Name : $"{id} {file}";

    public static string OutputTruncated(string program) => $"The earlier output of {program} is no longer retained.";

    public static string RunsOnce(string program) =>
        $"A durable script runs only once. To run it again, delete it first: !delete {program}";

    public static string StoreUnavailable(string reason) =>
        $"This node cannot run named programs: {reason.TrimEnd('.')}.";

    public static string JoinFailed(JoinFailure reason, string detail) =>
        reason switch
        {
            JoinFailure.AliasTaken => $"The alias is taken by {detail}. Start this node with another --node-alias.",
            JoinFailure.NoCluster => $"{detail} is not in a cluster yet. Type !start_cluster there first.",
            JoinFailure.InvalidAlias => $"This node's alias is invalid. Use {AliasRule}",
            JoinFailure.TimedOut =>
                $"No reply from {detail}. Check that a node is running there, and use the address that its "
                    + $"!start_cluster printed.",
            JoinFailure.CannotConnect => $"No connection to {detail}.",
            JoinFailure.AlreadyMember => "This node is already in a cluster. !cluster_members lists the nodes.",
            JoinFailure.InvalidEndpoint =>
                $"{detail} is not another node's address. !start_cluster on the other node prints the address to join.",
            JoinFailure.NoEndpoint => "This node was started without a cluster endpoint.",
            JoinFailure.Leaving => $"{detail} is leaving its cluster.",
            JoinFailure.Busy => "This node is already joining a cluster.",
            JoinFailure.StoreInUse => $"This node's store is in use by {detail}, which could not be joined. "
                + "Stop that node's cluster, or start this node with another --store.",
            _ => $"Unknown reason {reason:D}: {detail}",
        };

    public static string JoinedInstead(string member) =>
        $"This node's store belongs to the cluster of {member}, so this node has joined that cluster.";

    public static string AliasStillTaken(string holder, TimeSpan timeout) =>
        $"{holder} has this node's alias. It may have just stopped, so the join is retried for "
        + $"{timeout.TotalSeconds:0.#} s.";

    public static string AliasTaken(string alias, string holder) =>
        $"The alias {alias} is taken by {holder}, so this node is leaving. Start it with another --node-alias.";

    /// <summary>
    /// Describes a membership change in the tutorial's words, followed by Akka.NET's address and status.
    /// </summary>
    public static ScreenLine MemberChanged(MemberChanged changed)
    {
        string alias = changed.Alias;
        (string text, TextStyle style) = changed.Change switch
        {
            MemberChange.Hello => ($"Hello from {alias}", TextStyle.Good),
            MemberChange.Joined => ($"{alias} joined", TextStyle.Good),
            MemberChange.Unreachable => ($"{alias} is unreachable", TextStyle.Warning),
            MemberChange.Reachable => ($"{alias} is reachable again", TextStyle.Good),
            MemberChange.Leaving => ($"{alias} is leaving", TextStyle.Quiet),
            MemberChange.Left => ($"{alias} left", TextStyle.Warning),
            MemberChange.Removed => ($"{alias} was removed", TextStyle.Warning),
            MemberChange.Downed => ($"{alias} was downed", TextStyle.Warning),
            _ => ($"{alias}: {changed.Change}", TextStyle.Warning),
        };
        return ScreenLine.Of(
            new TextSpan(style, text),
            new TextSpan(TextStyle.Quiet, $"  {changed.Address} {changed.Status}")
        );
    }

    /// <summary>
    /// Describes how an evaluation ended, or returns <see langword="null"/> if that needs no message.
    /// </summary>
    public static (string Text, TextStyle Style)? EvaluationEnded(RunResult result) =>
        result.Stop switch
        {
            // Every typed line ends by running past its last instruction.
            Stop.RanOff => null,
            Stop.Halted => ($"The program {result.ToText()}.", TextStyle.Quiet),
            Stop.Crashed or Stop.Illegal or Stop.Raised => ($"The program {result.ToText()}.", TextStyle.Bad),
            _ => (Stopped, TextStyle.Warning),
        };

    public static (string Text, TextStyle Style) ProgramExited(string label, ProgramExit exit)
    {
        string after = $"after {exit.Fuel} instructions";
        (string text, TextStyle style) = exit.Status switch
        {
            ProgramStatus.Completed => ($"finished with code {exit.Code} {after}", TextStyle.Quiet),
            ProgramStatus.Failed => (
                $"{exit.Crash?.Result.ToText() ?? $"failed with code {exit.Code}"} {after}",
                TextStyle.Bad
            ),
            ProgramStatus.Lost => ("was lost with its node", TextStyle.Bad),
            _ => ($"was killed {after}", TextStyle.Warning),
        };
        string restart = exit.RestartsIn is { } delay ? $"; restarting in {delay.TotalSeconds:0.0##} s" : "";
        return ($"{label} {text}{restart}", style);
    }

    /// <summary>Returns a crash report without its first line, which says how the program ended.</summary>
    public static string Details(CrashReport report)
    {
        string text = report.ToText();
        return text[(text.IndexOf('\n') + 1)..];
    }

    public static string Suppressed(int lines) => $"... {lines} more lines were not shown";
}
