using System.Collections.Immutable;
using System.Globalization;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>Every text that a person sees in a session, in one place. Tables are in <see cref="Tables"/>.</summary>
internal static class Texts
{
    public const string Banner = "Welcome to Iridium! Let's be productive!";
    public const string Prompt = ">>> ";
    public const string MorePrompt = "... ";
    public const string PathPrompt = "Please enter the path to the file you wish to load: ";
    public const string Farewell = "Farewell! Have a great day!";
    public const string InvalidCommand = "Invalid command!";
    public const string ClusterStarted = "Started cluster server!";
    public const string JoinAttempt = "Attempting to join cluster...";
    public const string JoinSuccess = "Connected to cluster!";
    public const string JoinFailure = "Could not connect to cluster!";
    public const string KnownNodes = "Listing Known Nodes:";
    public const string NoNodes = "None yet: !start_cluster starts a cluster, !join_cluster <ip> <port> joins one.";
    public const string NoPrograms = "No programs run. !spawn <file> starts one.";
    public const string Registers = "Listing registers and all contents:";
    public const string Program = "Listing instructions currently in VM's program vector:";
    public const string EmptyProgram = "The program is empty. A line of assembly is added to it and run.";
    public const string Symbols = "Listing symbols table:";
    public const string NoSymbols = "No symbols. A label is declared as in `start: inc $0`.";
    public const string RegistersCleared = "All registers are zero.";
    public const string ProgramCleared = "The program is empty.";
    public const string MachineReset = "The machine is as new.";
    public const string NoVariables = "No variables. A line such as `total = 5` makes one.";
    public const string Commands =
        "A line that starts with ! is a command; anything else is Python or assembly, run at once:";
    public const string ListOfCommands = "!help lists the commands.";
    public const string HelpHint = "!help <command> says more about one of them.";
    public const string StillRunning = "The program is still running. Ctrl+C or !kill ends it.";
    public const string Busy = "A program is still running in this shell's machine. Ctrl+C or !kill ends it.";
    public const string WaitsForLine = "The program waits for a line: it gets the next one typed.";
    public const string NothingRuns = "No program runs in this shell's machine. `!ps` lists those in the background.";
    public const string Stopped = "Stopped.";
    public const string Forgotten = "Never mind.";
    public const string NameNeedsDurable = "Only durable programs have names: add --durable, or leave out --name.";
    public const string NoFile = "No file was given.";
    public const string TooManyLines = "Too many lines are waiting; this one is left out.";

    public static string LineTooLong(int limit) =>
        Invariant($"A line has at most {limit} characters; this one was left out. Put the program into a file.");

    public static string DidYouMean(string name) => $"Did you mean {name}? {ListOfCommands}";

    public static string Usage(CommandEntry entry) => $"Usage: {entry.Syntax}";

    public static string BadAlias(string text) =>
        $"`{text}` is not an alias: 1 to {Alias.MaxLength} of A-Z a-z 0-9 . _ -";

    public static string BadName(string text) =>
        $"`{text}` is not a name: {ProgramName.Rule}. Give one with --name.";

    public static string BadPid(string text) =>
        $"`{text}` is not a program's number. `!kill 3` means program 3 of this node, `!kill node2/3` that of node2.";

    public static string BadCount(string text) =>
        Invariant($"`{text}` is not a number of instructions: 1 to {MessageLimits.Steps}.");

    public static string Started(CallMessages.Started started) => started.IsNew
        ? $"Started {started.Name}{(started.IsDurable ? "" : $" as {started.Pid}, in the memory of its node")}. Its functions can be called: iridium call {started.Name} <function> <argument>..."
        : $"{started.Name} runs already{(started.IsDurable ? "" : $", as {started.Pid}")}.";

    public static string NotStarted(CallMessages.StartFailed failed) => failed.Reason switch
    {
        StartFailure.NameTaken =>
            $"Another program is called {failed.Name}: {failed.Detail}. Give this one a name with --name.",
        StartFailure.StatementsFailed =>
            $"{failed.Name} was not started, since its statements failed:\n{failed.Detail}",
        _ => $"{failed.Name} was not started: {failed.Detail}.",
    };

    public const string SendNeedsStore = "Lines go to durable programs, which need a cluster (!start_cluster) and its store.";

    /// <summary>Where a program stands.</summary>
    public static string Inspected(string who, ProgramState state, CrashReport report) =>
        $"{who} is {State(state)}\n{Details(report)}";

    public static string State(ProgramState state) =>
        Enum.IsDefined(state) ? state.ToString().ToLowerInvariant() : "unknown";

    public static string BadPeer(string text) =>
        $"`{text}` is no node's address: give its host and its port, such as 127.0.0.1 2254.";

    public static string BadPort(string text) => $"`{text}` is not a port: 1 to 65535.";

    public static string Unreadable(string path, string reason) => $"{path} cannot be read: {reason}";

    public static string ImageInShell(string name) =>
        $"{name} is an image. !spawn runs it; !load_file takes the source.";

    public static string RejectedImage(string name, string reason) => $"{name} is not an image that can run: {reason}";

    public static string Spawned(Pid pid, string program) => $"Spawned {pid} {program}";

    /// <param name="isNew">Whether this session has spawned the program.</param>
    /// <param name="from">Where its output goes on in the eyes of this session.</param>
    public static string Following(DurableMessages.Follows follows, bool isNew, long from)
    {
        string where = Invariant($"{follows.Program} on {follows.Node} (process {follows.Process})");
        string cut = follows.Start > from ? "; its older output is not kept" : "";
        return (isNew ? "Spawned " : "Attached to ") + where + cut;
    }

    public static string Removed(string program) => $"Ended {program}; its name is free again.";

    public static string IsIgnored(string program) =>
        $"{program} reads no lines: it has ended, or its functions are called.";

    public static string RunsOnce(string program) =>
        $"This was its one run. `!kill {program}` forgets it; then it can be spawned anew.";

    public static string Moved(string program) => $"{program} has moved.";

    public static string Drained(string node) => $"No durable program is left on {node}, and none will come.";

    public static string IsAttached(string program) => $"{program} is attached to this shell already.";

    public static string IsNotAttached(string program) => $"{program} is not attached to this shell.";

    public static string Detached(string program) => $"Detached from {program}; !attach {program} shows more.";

    public static string GoesOn(DurableMessages.Follows follows) =>
        $"{follows.Program} goes on at {follows.Node}, nothing lost";

    public static string DurableRefused(DurableMessages.Refused refused) => refused.Reason == DurableMessages.NameTaken
        ? $"{refused.Program}: {refused.Reason}. Give this one another with --name, or end that one: !kill {refused.Program}"
        : $"{refused.Program}: {refused.Reason}.";

    public static string HistoryPrompt(string program) => $"({program}) ";

    public static string NoStore(string reason) => $"No durable programs run here: {reason.TrimEnd('.')}.";

    /// <summary>Why a durable program stands still.</summary>
    public static string Waits(ProgramRow row) =>
        row.State == ProgramState.Stalled ? $"{row.Name} waits: {row.Detail}" : $"{row.Name ?? row.Program} is {row.Detail}";

    public static string NoDurable(string name) => $"There is no durable program {name}.";

    public static (string Text, TextStyle Style) DurableEnded(DurableMessages.Ended ended)
    {
        string how = ended.State switch
        {
            ProgramState.Finished => Invariant($"finished with code {ended.Code}"),
            ProgramState.Crashed => Invariant($"crashed with code {ended.Code}"),
            _ => "was ended",
        };
        string next = ended.RestartsIn is { } pause ? Invariant($"; starts again in {pause.TotalSeconds:0.0##} s") : "";
        return (
            Invariant($"{ended.Program} {how} after {ended.Instructions} instructions{next}"),
            ended.State == ProgramState.Crashed ? TextStyle.Bad : TextStyle.Quiet);
    }

    public static string Refused(SpawnRefusal reason, string detail) => reason switch
    {
        SpawnRefusal.UnknownNode => $"There is no node {detail}. !cluster_members lists the nodes.",
        SpawnRefusal.UnreachableNode => $"{detail} cannot be reached now. !cluster_members shows where it stands.",
        SpawnRefusal.TooLong => $"The program is too long to be sent: {detail}.",
        SpawnRefusal.BadImage => $"The image was refused: {detail}",
        SpawnRefusal.GroupFull => $"The group has as many programs as it may: {detail}.",
        SpawnRefusal.NodeFull => $"The node runs as many programs as it may ({detail}). !kill ends one.",
        SpawnRefusal.Leaving => $"{detail} is leaving the cluster.",
        SpawnRefusal.AliasTaken => $"The node takes no programs: {detail} has the same alias.",
        _ => Unknown(reason, detail),
    };

    public static string Killed(Pid pid) => $"Killed {pid}.";

    public static string Failed(Pid pid, RequestFailure reason) => reason switch
    {
        RequestFailure.NoSuchProgram => $"There is no program {pid}. !ps lists the programs.",
        RequestFailure.AlreadyEnded => $"{pid} has ended already.",
        RequestFailure.UnknownNode => $"There is no node {pid.Node}. !cluster_members lists the nodes.",
        RequestFailure.UnreachableNode => $"{pid.Node} cannot be reached now.",
        _ => Unknown(reason, $"{pid}"),
    };

    public static string JoinFailed(JoinRefusal reason, string detail) => reason switch
    {
        JoinRefusal.AliasTaken =>
            $"The alias is taken by {detail}. Start this node with another --node-alias.",
        JoinRefusal.NoCluster => $"{detail} is in no cluster yet. Type !start_cluster there first.",
        JoinRefusal.BadAlias =>
            $"This node's alias is not one: 1 to {Alias.MaxLength} of A-Z a-z 0-9 . _ -",
        JoinRefusal.TimedOut =>
            $"No answer from {detail}. Is a node running there, and is that the address it shows at !start_cluster?",
        JoinRefusal.CannotConnect => $"No connection to {detail}.",
        JoinRefusal.AlreadyMember => "This node is in a cluster already. !cluster_members lists the nodes.",
        JoinRefusal.BadEndpoint =>
            $"{detail} is not another node's address. !start_cluster at the other node shows the one to join.",
        JoinRefusal.NoEndpoint => "This node was started without a cluster endpoint.",
        JoinRefusal.Leaving => $"{detail} is leaving its cluster.",
        JoinRefusal.Busy => "This node is joining a cluster already.",
        _ => Unknown(reason, detail),
    };

    public static string AliasStillTaken(string holder, TimeSpan timeout) =>
        Invariant($"{holder} has this node's alias; it may just have ended, so this is tried for {timeout.TotalSeconds:0.#} s.");

    public static string AliasTaken(string alias, string holder) =>
        $"The alias {alias} is taken by {holder}: this node leaves. Start it with another --node-alias.";

    public static string MachineLost(string reason) =>
        $"This shell's machine failed and was started anew, empty: {reason}";

    public static string AlreadyMember(string address) => $"It runs already, at {address}.";

    public static string Endpoint(string address) => $"Others join with !join_cluster {HostAndPort(address)}";

    public static string NoAnswer(string who) => $"No answer from {who}.";

    /// <summary>What happened to a node, in the tutorial's words, with Akka's status beside them.</summary>
    public static ScreenLine NodeEvent(ClusterMessages.NodeEvent happened)
    {
        string who = happened.Alias;
        (string text, TextStyle style) = happened.Change switch
        {
            NodeChange.Hello => ($"Hello from {who}", TextStyle.Good),
            NodeChange.Joined => ($"{who} joined", TextStyle.Good),
            NodeChange.Unreachable => ($"{who} is unreachable", TextStyle.Warning),
            NodeChange.Reachable => ($"{who} is reachable again", TextStyle.Good),
            NodeChange.Leaving => ($"{who} is leaving", TextStyle.Quiet),
            NodeChange.Left => ($"{who} left", TextStyle.Warning),
            NodeChange.Removed => ($"{who} was removed", TextStyle.Warning),
            NodeChange.Downed => ($"{who} was downed", TextStyle.Warning),
            _ => ($"{who}: something that this version does not know (change {happened.Change:D})", TextStyle.Warning),
        };
        return ScreenLine.Of(
            new TextSpan(style, text), new TextSpan(TextStyle.Quiet, $"  {happened.Address} {happened.Status}"));
    }

    /// <summary>How a line, or a file run in the shell's machine, ended; null where nothing needs to be
    /// said.</summary>
    public static (string Text, TextStyle Style)? EvaluationEnded(RunResult result) => result.Stop switch
    {
        // A line runs past its end: that is how lines end.
        Stop.RanOff => null,
        Stop.Halted => ($"The program {result.ToText()}.", TextStyle.Quiet),
        Stop.Crashed or Stop.Illegal or Stop.Raised => ($"The program {result.ToText()}.", TextStyle.Bad),
        _ => (Stopped, TextStyle.Warning),
    };

    public static (string Text, TextStyle Style) ProgramEnded(VmMessages.Ended ended)
    {
        string who = $"{ended.Pid} {ended.Program}";
        string after = Invariant($" after {ended.Instructions} instructions");
        (string text, TextStyle style) = ended.State switch
        {
            ProgramState.Finished => (Invariant($"{who} finished with code {ended.Code}{after}"), TextStyle.Quiet),
            ProgramState.Crashed => ($"{who} {Crash(ended)}{after}", TextStyle.Bad),
            ProgramState.Killed => ($"{who} was killed{after}", TextStyle.Warning),
            ProgramState.Failed => ($"{who} was lost{after}: its node failed to run it", TextStyle.Bad),
            ProgramState.Lost => ($"{who} was lost with its node", TextStyle.Bad),
            _ => ($"{who} ended{after} in a way that this version does not know ({ended.State:D})", TextStyle.Bad),
        };
        string next = ended.RestartsIn is { } pause
            ? Invariant($"; starts again in {pause.TotalSeconds:0.0##} s")
            : "";
        return (text + next, style);
    }

    /// <summary>The report of a crash without its first line, which says how the program ended.</summary>
    public static string Details(CrashReport report)
    {
        string text = report.ToText();
        return text[(text.IndexOf('\n') + 1)..];
    }

    public static string ProgramRestarted(Pid pid, string program, int run) =>
        Invariant($"{pid} {program} started again, run {run}");

    public static string Suppressed(int lines) => Invariant($"... {lines} more lines left out, they came too fast");

    public static string MorePrograms(string node, int omitted) =>
        Invariant($"... and {omitted} more on {node}");

    private static string Crash(VmMessages.Ended ended) =>
        ended.Crash?.Result.ToText() ?? Invariant($"crashed with code {ended.Code}");

    private static string HostAndPort(string address)
    {
        string endpoint = address[(address.LastIndexOf('@') + 1)..];
        int colon = endpoint.LastIndexOf(':');
        return colon < 0 ? endpoint : $"{endpoint[..colon]} {endpoint[(colon + 1)..]}";
    }

    // A newer node may have reasons that this one has no words for.
    private static string Unknown(Enum reason, string detail) =>
        $"A reason that this version does not know ({reason:D}): {detail}";

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
