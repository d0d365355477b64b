using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Node.Text;
using Iridium.Palladium;
using static System.FormattableString;

namespace Iridium.Node.Shell;

/// <summary>Formats the replies to a session's requests.</summary>
internal static partial class ReplyTexts
{
    /// <summary>
    /// The parameter that .NET appends to an <see cref="ArgumentException"/>, which means nothing at a prompt.
    /// </summary>
    [GeneratedRegex(@" \(Parameter '[^']*'\)")]
    private static partial Regex ParameterName { get; }

    public static ImmutableArray<ScreenLine> Of(ShellRequest request, ShellReply reply) =>
        reply switch
        {
            ShellReply.Done => Done(request),
            ShellReply.Failed { Error: DeploymentRejectedException { Plan: { } plan } } =>
            [
                .. Plain(plan.ToText()),
                .. Bad("Nothing was deployed. Correct the source, or see what `!deploy` advises."),
            ],
            ShellReply.Failed failed => Failed(request, failed.Error),
            ShellReply.FileRead { File: SourceFile.Unreadable unreadable } => Bad(unreadable.Reason),
            ShellReply.VmViewed viewed => View(viewed.View),
            ShellReply.VmBusy => Warning(Texts.Busy),
            // A durable script is announced when its node is known.
            ShellReply.Spawned { Id.Node: not null } spawned => Plain($"Spawned {spawned.Id} {spawned.File}"),
            ShellReply.Started started => Started(started),
            ShellReply.Programs programs => Programs(programs),
            ShellReply.Terminated terminated => Plain($"Killed {terminated.Id}."),
            ShellReply.Deleted { IsDeploymentKept: true } deleted => Plain(
                $"Deleted {deleted.Id}. {Texts.DeploymentHasInstances(deleted.Id.Name)}"
            ),
            ShellReply.Deleted deleted => Plain($"Deleted {deleted.Id}."),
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
                ? Texts.JoinFailure
                : $"The command timed out after {timeout.TotalSeconds:0.###} s. "
                    + "It may still take effect; check with !ps."
        );

    /// <summary>Returns an error's message as a user should see it.</summary>
    public static string MessageOf(Exception error) =>
        error switch
        {
            UncaughtException { Traceback.Length: > 0 } uncaught => uncaught.Traceback.TrimEnd(),
            LimitException { Traceback.Length: > 0 } exceeded => exceeded.Traceback.TrimEnd(),
            ArgumentException => ParameterName.Replace(error.Message, ""),
            _ => error.Message,
        };

    private static ImmutableArray<ScreenLine> Done(ShellRequest request) =>
        request switch
        {
            ShellRequest.ClearVm { Part: VmPart.Registers } => Quiet("All registers are zero."),
            ShellRequest.ClearVm { Part: VmPart.Program } => Quiet("The program is empty."),
            ShellRequest.ClearVm => Quiet("The VM was reset."),
            ShellRequest.Move move => Plain($"Moved {move.Program} to {move.Node}."),
            ShellRequest.Drain drain => Plain($"Drained {drain.Node}. It hosts no durable programs until it restarts."),
            _ => [],
        };

    private static ImmutableArray<ScreenLine> Failed(ShellRequest request, Exception error) =>
        Bad(
            (request, error) switch
            {
                (_, JoinFailedException failed) =>
                    $"{Texts.JoinFailure}\n{Texts.JoinFailed(failed.Reason, failed.Detail)}",
                (_, ProgramNotFoundException) => $"{error.Message} !ps lists the programs.",
                (_, NodeUnavailableException) => $"{error.Message} !cluster_members lists the nodes.",
                (ShellRequest.Start start, PythonException) =>
                    $"{start.Name} was not started because its top-level code failed:\n{MessageOf(error)}",
                _ => MessageOf(error),
            }
        );

    private static ImmutableArray<ScreenLine> Deployed(Deployment deployment) =>
        [
            .. deployment.Plan is { } plan ? Plain(plan.ToText()) : [],
            .. Plain($"Deployed {deployment.Name} version {deployment.Version}"),
        ];

    private static ImmutableArray<ScreenLine> Started(ShellReply.Started started)
    {
        Deployment deployment = started.Deployment;
        string name = started.Id.Name;
        if (deployment.IsNew && !started.IsNew)
            return Deployed(deployment);
        return
        [
            .. deployment.IsNew
                ? Deployed(deployment)
                : Plain($"{name} version {deployment.Version} is already deployed."),
            .. Plain(
                started.IsNew
                    ? $"Started {name}. Call its functions with: iridium call {name} <function> <argument>..."
                    : $"{name} is already running."
            ),
        ];
    }

    private static ImmutableArray<ScreenLine> Programs(ShellReply.Programs list) =>
        [
            .. list.All.IsEmpty
                ? Quiet("No programs are running. !spawn <file> starts one.")
                : Tables.Programs(list.All, list.Now),
            .. list.HasMore ? Quiet($"... only the first {RequestHandler.PageSize} named programs are shown") : [],
            .. list.All.SelectMany(program => Problems(program, withTraceback: false)),
            .. list.UnresponsiveNodes.SelectMany(node => Warning($"No reply from {node}.")),
            .. list.StoreError is { } error ? Warning($"Named programs are not listed: {error.TrimEnd('.')}.") : [],
        ];

    private static IEnumerable<ScreenLine> Inspected(ProgramDescription program, ProgramInspection? inspection)
    {
        string status = Texts.Status(program.Status);
        string verb = program.Status.Shown switch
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
                Plain($"Timer at {Time(timer.Due)}: {timer.Function}() of {timer.Program}")
            )
                ?? [],
            .. program.Tasks.SelectMany(task => Plain(TextOf(task))),
            .. Problems(program, withTraceback: true),
        ];
    }

    private static string TextOf(ProgramTask task) =>
        $"{task.Name} waits in {task.Function}() for {task.WaitsFor}"
        + (task.Until is { } until ? $" until {Time(until)}" : "")
        + (task.Call is null ? "" : $" (call {task.Call})")
        + (task.Line == 0 ? "" : $"\n  {task.File}:{task.Line}  {task.Source}");

    private static IEnumerable<ScreenLine> Problems(ProgramDescription program, bool withTraceback)
    {
        string name = program.Id.Name;
        if (program.Detail is { Length: > 0 } detail)
        {
            bool isStalled = program.Status == ProgramStatus.Stalled;
            yield return ScreenLine.Of(
                isStalled ? $"{name} is stalled: {detail}" : $"{name}: {detail}",
                isStalled ? TextStyle.Warning : TextStyle.Quiet
            );
        }
        if (program.LastFailure is { } failure)
        {
            string function = failure.Function.Length == 0 ? "" : $" in {failure.Function}()";
            string count = program.Failures > 1 ? $" ({program.Failures:N0} failures in all)" : "";
            string message = failure.Message.Split('\n')[0];
            if (!message.StartsWith(failure.Type, StringComparison.Ordinal))
                message = $"{failure.Type}: {message}";
            yield return ScreenLine.Of(
                $"{name} last failed{function} at {Time(failure.Time)}: {message}{count}",
                TextStyle.Bad
            );
            if (withTraceback && failure.Traceback.Length > 0)
                foreach (ScreenLine line in Bad(failure.Traceback))
                    yield return line;
        }
        if (program.Status == ProgramStatus.Faulted)
            yield return ScreenLine.Of(
                $"{name} is quarantined. `!resume {name}` retries; add --skip to fail the offending call.",
                TextStyle.Warning
            );
    }

    private static ImmutableArray<ScreenLine> View(VmView view) =>
        view switch
        {
            VmView.Variables { All.IsEmpty: true } => Quiet("No variables. A line such as `total = 5` defines one."),
            VmView.Variables variables => Tables.Variables(variables.All),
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

    private static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("u");

    private static ImmutableArray<ScreenLine> Plain(string text) => ScreenLine.Lines(text);

    private static ImmutableArray<ScreenLine> Quiet(string text) => ScreenLine.Lines(text, TextStyle.Quiet);

    private static ImmutableArray<ScreenLine> Warning(string text) => ScreenLine.Lines(text, TextStyle.Warning);

    private static ImmutableArray<ScreenLine> Bad(string text) => ScreenLine.Lines(text, TextStyle.Bad);
}
