using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>
/// <c>ps</c>, <c>describe</c>, <c>logs</c>, <c>history</c>, <c>dismiss</c>, <c>terminate</c> and <c>delete</c>.
/// </summary>
internal static class ProgramCommands
{
    public static Command[] Create()
    {
        var program = new TextArgument("program", "deployment, deployment/key, or node/number for an unnamed script");
        var target = new TextArgument(
            "program",
            "deployment, deployment/key or node/number; with a filter or --all, a deployment"
        );
        var variables = new FlagOption("--variables", "Show its variables instead, which activates it");
        var follow = new FlagOption("--follow", "Wait for more output until the program ends", "-f");
        var limit = new Option<int>("--limit")
        {
            Description = "The number of entries, up to 1000",
            HelpName = "count",
            DefaultValueFactory = _ => 20,
        };

        string PathOf(ClientSession session) => $"/programs/{ApiPath.Of(session.Get(program))}";
        string TargetOf(ClientSession session) => $"/programs/{ApiPath.Of(session.Get(target))}";
        async Task ChangeAsync(ClientSession session, HttpMethod method, string action, string done)
        {
            using HttpResponseMessage response = await session.Api.OpenAsync(method, TargetOf(session) + action);
            await session.Api.ReadAsync<JsonElement>(response);
            EventCommands.NoteCancelled(session, response);
            session.Report($"{done} {session.Get(target)}.");
        }

        Command WithBatch(string name, string done, string description, Func<ClientSession, Task> one)
        {
            var batch = new BatchOptions(name, done);
            return new ClientCommand(name, description, [target, .. batch.Options], session =>
                batch.AreGiven(session) ? batch.RunAsync(session, session.Get(target)) : one(session)
            );
        }

        return
        [
            new ListCommand().Create(),
            new ClientCommand(
                "describe",
                "Show a program's status, its waiting tasks and its last failure",
                [program, variables],
                session =>
                    session.Get(variables)
                        ? ShowVariablesAsync(session, PathOf(session))
                        : DescribeAsync(session, PathOf(session))
            ),
            new ClientCommand("logs", "Print what a program has printed", [program, follow], session =>
                PrintOutputAsync(session, PathOf(session), session.Get(follow))
            ),
            new ClientCommand(
                "history",
                "List a durable program's calls, timers, host calls and upgrades, the latest first",
                [program, limit],
                session => ShowHistoryAsync(session, $"{PathOf(session)}/-/history?limit={session.Get(limit)}")
            ),
            RetryCommand.Create(),
            WithBatch(
                "dismiss",
                "Dismissed the failures of",
                "Mark the failures of a failed service as dealt with",
                session => DismissAsync(session, TargetOf(session), session.Get(target))
            ),
            WithBatch("terminate", "Terminated", "Stop a program for good, and keep its data", session =>
                ChangeAsync(session, HttpMethod.Post, "/-/terminate", "Terminated")
            ),
            WithBatch("delete", "Deleted", "Delete a program with its data and its unnamed children", async session =>
            {
                await ChangeAsync(session, HttpMethod.Delete, "", "Deleted");
                await ShowChildrenAsync(session, session.Get(target));
            }),
        ];
    }

    /// <summary>Names the programs that a deleted one leaves behind.</summary>
    private static async Task ShowChildrenAsync(ClientSession session, string parent)
    {
        string path = ApiPath.WithQuery("/programs", ("parent", parent), ("limit", 10));
        string[] names =
        [
            .. (await session.Api.GetAsync<ProgramPage>(path)).Value.Items.Select(child => child.Id.Name),
        ];
        if (names.Length > 0)
            session.Report(
                $"The programs that it has started under names stay, such as {string.Join(", ", names)}. "
                    + $"`iridium ps --parent {parent}` lists them all."
            );
    }

    private static async Task DismissAsync(ClientSession session, string path, string name) =>
        session.Print(await session.Api.PostAsync<Dismissal>($"{path}/-/dismiss"), result => result.Dismissed switch
            {
                0 => $"{name} has no open failure.",
                1 => $"Dismissed the failure of {name}.",
                var count => $"Dismissed {count:N0} failures of {name}.",
            });

    private static async Task DescribeAsync(ClientSession session, string path)
    {
        Received<ProgramDescription> found = await session.Api.GetAsync<ProgramDescription>(path);
        // A description computes these two from what only a node has.
        bool isDurable = found.Part<bool>(nameof(ProgramDescription.IsDurable)).Value;
        var labels = found.Part<OrderedDictionary<string, string>?>(nameof(ProgramDescription.Labels)).Value;
        session.Print(found, program => Describe(program, isDurable, labels));
    }

    private static string Describe(ProgramDescription program, bool isDurable, IDictionary<string, string>? labels)
    {
        string version = program.Version > 0 ? $", version {program.Version} of {program.Deployment}" : "";
        string[] pairs = [.. labels?.Select(label => $"{label.Key}={label.Value}") ?? []];
        // Only an active program knows its pending calls.
        string pending = program.Node is null ? "" : $", {program.Pending:N0} pending";
        string unseen = $"{ClientSession.Count(program.OpenFailures, "failure")} that no caller has seen";
        string kind = program.Kind == ProgramKind.OneShot ? "one-shot" : program.Kind.ToName();
        string facts = ClientSession.Facts([
            ("Program", program.Id),
            ("Status", ListCommand.StatusOf(program) + (program.Detail is { } detail ? $" ({detail})" : "")),
            ("Kind", $"{kind}, {(isDurable ? "durable" : "in memory")}"),
            ("Code", program.File + version),
            ("Rejected", program.Rejection is { } upgrade ? $"version {upgrade.Version}: {upgrade.Reason}" : null),
            ("Labels", pairs.Length > 0 ? string.Join(", ", pairs) : null),
            ("Node", program.Node),
            ("Calls", $"{program.Calls:N0} completed{pending}"),
            ("Fuel", $"{program.Fuel:N0}"),
            ("Restarts", program.Restarts > 0 ? program.Restarts : null),
            ("Created", program.CreatedAt),
            ("Next timer", program.NextWakeUp),
            ("Ended", program.EndedAt is { } end ? $"{ClientSession.Format(end)}, exit code {program.ExitCode}" : null),
            ("Open", program.OpenFailures > 0 ? $"{unseen}; use `iridium retry` or `iridium dismiss`" : null),
            ("Failures", program.LastFailure is { } last ? DescribeFailures(program.Failures, last) : null),
            .. program.Tasks.Select(task => ("Waiting", (object?)DescribeTask(task))),
        ]);
        string? cause = program.LastFailure?.Traceback is { Length: > 0 } traceback
            ? traceback.TrimEnd()
            : program.LastFailure?.Message;
        return cause is { Length: > 0 } ? $"{facts}\n{cause}" : facts;
    }

    private static string DescribeFailures(long count, ProgramFailure last) =>
        (
            count > 0 ? $"{count:N0}"
            : last.Type == "Undelivered" ? "messages that were not delivered"
            : "only exceptions that callers received"
        ) + $", the last at {ClientSession.Format(last.Time)}";

    private static string DescribeTask(ProgramTask task) =>
        $"{task.Name} in {task.Function}() for {task.WaitsFor}"
        + (task.Until is { } until ? $" until {ClientSession.Format(until)}" : "")
        + (task.Call is { } call ? $" (call {call})" : "")
        + (task.Line > 0 ? $"\n{"", -12}  {task.File}:{task.Line}  {task.Source}" : "");

    private static async Task ShowVariablesAsync(ClientSession session, string path) =>
        await session.PrintTableAsync(
            (await session.Api.GetAsync<ProgramVariable[]>($"{path}/-/variables")).Items<ProgramVariable>(),
            "The program has no variables.",
            ("NAME", row => row.Name),
            ("VALUE", row => row.Value)
        );

    private static async Task ShowHistoryAsync(ClientSession session, string path) =>
        await session.PrintTableAsync(
            (await session.Api.GetAsync<Page<TimelineEntry>>(path)).Items<TimelineEntry>(nameof(Page<>.Items)),
            "The program has no history yet.",
            ("ENTRY", row => row.SequenceNr),
            ("TIME", row => row.Time),
            ("DURATION", DurationOf),
            ("KIND", row => row.Kind),
            ("WHAT", row => row.HasArguments ? $"{row.Name}({row.Arguments})" : row.Name),
            ("OUTCOME", row => row.Failure?.Message ?? row.Result ?? (row.End is null ? "in flight" : ""))
        );

    /// <summary>Returns how long an entry of the history took, or has taken so far.</summary>
    private static string DurationOf(TimelineEntry entry) =>
        (entry.Duration ?? (entry.End is null ? DateTimeOffset.UtcNow - entry.Time : null)) switch
        {
            null => "-",
            { TotalSeconds: < 1 } time => $"{Math.Max(0, time.TotalMilliseconds):0} ms",
            { TotalMinutes: < 1 } time => $"{time.TotalSeconds:0.0} s",
            { TotalHours: < 1 } time => $"{time.Minutes} min {time.Seconds} s",
            { TotalDays: < 1 } time => $"{time.Hours} h {time.Minutes} min",
            { } time => $"{time.Days} d {time.Hours} h",
        };

    private static async Task PrintOutputAsync(ClientSession session, string path, bool follow)
    {
        long offset = 0;
        for (int failures = 0; ; failures++)
        {
            try
            {
                string output = $"{path}/-/output?offset={offset}&follow={follow}";
                await foreach (Received<OutputChunk> chunk in session.Api.ReadEventsAsync<OutputChunk>(output))
                {
                    offset = chunk.Value.End;
                    failures = 0;
                    string text = chunk.Value.Text;
                    if (session.Json)
                        session.PrintJson(chunk.Json);
                    else
                        session.Output.Write(Console.IsOutputRedirected ? text : ClientSession.Sanitize(text));
                    session.Output.Flush();
                }
                return;
            }
            catch (Exception lost) when (follow && offset > 0 && ClientSession.IsOutage(lost))
            {
                // Offsets survive restarts, so following continues without a gap.
                if (!await session.WaitToReconnectAsync(failures))
                    throw;
            }
        }
    }
}
