using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Text;
using Iridium.Palladium;

namespace Iridium.Node.Shell;

/// <summary>Formats the replies to a session's requests.</summary>
internal static class ReplyTexts
{
    public static ImmutableArray<ScreenLine> Of(ShellRequest request, ShellReply reply) =>
        reply switch
        {
            ShellReply.Done => Done(request),
            ShellReply.Failed failed => Bad(MessageOf(failed.Error)),
            ShellReply.VmViewed viewed => View(viewed.View),
            ShellReply.VmBusy => Warning(Texts.Busy),
            // A durable script is announced when its node is known.
            ShellReply.Spawned { Id.Node: not null } spawned => Plain($"Spawned {spawned.Id} {spawned.File}"),
            ShellReply.Inspected inspected => [.. Inspected(inspected.Program, inspected.Inspection)],
            ShellReply.History { Text: { } text } => Plain(text),
            ShellReply.Joined joined when request is ShellRequest.StartCluster => ClusterStarted(joined.Result),
            ShellReply.Joined => ScreenLine.Lines(Texts.JoinSuccess, TextStyle.Good),
            ShellReply.Members members => Members(members.All),
            _ => [],
        };

    public static ImmutableArray<ScreenLine> TimedOut(ShellRequest request, TimeSpan timeout) =>
        Bad(
            request is ShellRequest.JoinCluster
                ? Texts.CouldNotJoin
                : $"The command timed out after {timeout.TotalSeconds:0.###} s. "
                    + "It may still take effect; check with !ps."
        );

    /// <summary>Returns an error's message as a user should see it.</summary>
    private static string MessageOf(Exception error) =>
        error switch
        {
            JoinFailedException failed => $"{Texts.CouldNotJoin}\n{Texts.JoinFailed(failed.Reason, failed.Detail)}",
            ProgramNotFoundException => $"{error.Message} !ps lists the programs.",
            NodeUnavailableException => $"{error.Message} !cluster_members lists the nodes.",
            UncaughtException { Traceback.Length: > 0 } uncaught => uncaught.Traceback.TrimEnd(),
            LimitException { Traceback.Length: > 0 } exceeded => exceeded.Traceback.TrimEnd(),
            // .NET appends the name of a parameter, which means nothing at a prompt.
            ArgumentException => error.Message.Split(" (Parameter '")[0],
            _ => error.Message,
        };

    private static ImmutableArray<ScreenLine> Done(ShellRequest request) =>
        request switch
        {
            ShellRequest.ClearVm { Part: VmPart.Registers } => Quiet("All registers are zero."),
            ShellRequest.ClearVm { Part: VmPart.Program } => Quiet("The program is empty."),
            ShellRequest.ClearVm => Quiet("The VM was reset."),
            ShellRequest.Kill kill => Plain($"Terminated {kill.Program}."),
            ShellRequest.Move move => Plain($"Moved {move.Program} to {move.Node}."),
            ShellRequest.Drain drain => Plain($"Drained {drain.Node}. It hosts no durable programs until it restarts."),
            _ => [],
        };

    private static IEnumerable<ScreenLine> Inspected(ProgramDescription program, ProgramInspection? inspection)
    {
        string status = program.Status.ToName();
        string verb = program.Status switch
        {
            ProgramStatus.Completed or ProgramStatus.Failed => "has",
            ProgramStatus.Terminated or ProgramStatus.Lost => "was",
            _ => "is",
        };
        return
        [
            .. inspection?.Trace.SelectMany(step => Plain(step)) ?? [],
            .. Plain($"{Texts.Label(program.Id, program.File)} {verb} {status}"),
            .. inspection is null ? [] : Plain(Texts.Details(inspection.Machine)),
            .. inspection?.Timers.SelectMany(timer =>
                Plain($"Timer at {timer.Due.UtcDateTime:u}: {timer.Function}() of {timer.Program}")
            )
                ?? [],
        ];
    }

    private static ImmutableArray<ScreenLine> View(VmView view) =>
        view switch
        {
            VmView.Variables { All.IsEmpty: true } => Quiet("No variables. A line such as `total = 5` defines one."),
            VmView.Variables variables => [.. variables.All.Select(one => ScreenLine.Of($"{one.Name} = {one.Value}"))],
            VmView.Registers registers => [.. Plain(Texts.Registers), .. Tables.Registers(registers)],
            VmView.Program { Listing: "" } => Quiet(
                "The program is empty. Each line of assembly is appended to it and run."
            ),
            VmView.Program program => [.. Plain(Texts.Program), .. Plain(program.Listing)],
            VmView.Symbols { Table.IsEmpty: false } symbols =>
            [
                .. Plain(Texts.Symbols),
                .. Tables.Symbols(symbols.Table),
            ],
            _ => Quiet("No symbols. A label is declared as in `start: inc $0`."),
        };

    private static ImmutableArray<ScreenLine> ClusterStarted(JoinResult result)
    {
        string endpoint = result.Address[(result.Address.LastIndexOf('@') + 1)..];
        if (endpoint.LastIndexOf(':') is >= 0 and int colon)
            endpoint = $"{endpoint[..colon]} {endpoint[(colon + 1)..]}";
        return
        [
            .. result switch
            {
                { WasMember: true } => Warning($"This node is already in a cluster, as {result.Address}."),
                { HasJoinedInstead: true } => Warning(Texts.JoinedInstead(result.Address)),
                _ => Plain(Texts.ClusterStarted),
            },
            .. Quiet($"Other nodes can join with !join_cluster {endpoint}"),
        ];
    }

    private static ImmutableArray<ScreenLine> Members(ImmutableArray<ClusterMember> members) =>
        [
            .. Plain(Texts.KnownNodes),
            .. members.IsEmpty
                ? Quiet("None yet: !start_cluster starts a cluster, !join_cluster <ip> <port> joins one.")
                : Tables.Members(members),
        ];

    private static ImmutableArray<ScreenLine> Plain(string text) => ScreenLine.Lines(text);

    private static ImmutableArray<ScreenLine> Quiet(string text) => ScreenLine.Lines(text, TextStyle.Quiet);

    private static ImmutableArray<ScreenLine> Warning(string text) => ScreenLine.Lines(text, TextStyle.Warning);

    private static ImmutableArray<ScreenLine> Bad(string text) => ScreenLine.Lines(text, TextStyle.Bad);
}
