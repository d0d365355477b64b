using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>
/// <c>ps</c>, <c>describe</c>, <c>logs</c>, <c>history</c>, <c>dismiss</c>, <c>terminate</c> and <c>delete</c>.
/// </summary>
internal static class ProgramCommands
{
    private const int MaxReconnects = 30;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    public static Command[] Create(ClientCommands commands)
    {
        var program = new Argument<string>("program")
        {
            Description = "deployment, deployment/key, or node/number for an unnamed script",
        };
        var target = new Argument<string>("program")
        {
            Description = "deployment, deployment/key or node/number; with a filter or --all, a deployment",
        };
        var variables = new Option<bool>("--variables")
        {
            Description = "Show its variables instead, which activates it",
        };
        var follow = new Option<bool>("--follow", "-f") { Description = "Wait for more output until the program ends" };
        var limit = new Option<int>("--limit")
        {
            Description = "The number of entries, up to 1000",
            HelpName = "count",
            DefaultValueFactory = _ => 20,
        };

        string PathOf(ParseResult words) => $"/programs/{ApiClient.PathOf(words.GetRequiredValue(program))}";
        string TargetOf(ParseResult words) => $"/programs/{ApiClient.PathOf(words.GetRequiredValue(target))}";
        async Task ChangeAsync(ParseResult words, ClientSession session, HttpMethod method, string action, string done)
        {
            await session.Api.SendAsync(method, TargetOf(words) + action);
            session.Confirm($"{done} {words.GetValue(target)}.");
        }

        Command WithBatch(string name, string done, string description, Func<ParseResult, ClientSession, Task> one)
        {
            var batch = new BatchOptions(name, done);
            return commands.Define(name, description, [target, .. batch.Options], (words, session) =>
                batch.AreGiven(words)
                    ? batch.RunAsync(words, session, words.GetRequiredValue(target))
                    : one(words, session)
            );
        }

        return
        [
            new ListCommand().Create(commands),
            commands.Define(
                "describe",
                "Show a program's status, its waiting tasks and its last failure",
                [program, variables],
                (words, session) =>
                    words.GetValue(variables)
                        ? ShowVariablesAsync(session, PathOf(words))
                        : DescribeAsync(session, PathOf(words))
            ),
            commands.Define("logs", "Print what a program has printed", [program, follow], (words, session) =>
                PrintOutputAsync(session, PathOf(words), words.GetValue(follow))
            ),
            commands.Define(
                "history",
                "List a durable program's calls, timers, host calls and upgrades, the latest first",
                [program, limit],
                (words, session) =>
                    ShowHistoryAsync(session, $"{PathOf(words)}/-/history?limit={words.GetValue(limit)}")
            ),
            RetryCommand.Create(commands),
            WithBatch(
                "dismiss",
                "Dismissed the failures of",
                "Mark the failures of a failed service as dealt with",
                (words, session) => DismissAsync(session, TargetOf(words), words.GetRequiredValue(target))
            ),
            WithBatch("terminate", "Terminated", "Stop a program for good, and keep its data", (words, session) =>
                ChangeAsync(words, session, HttpMethod.Post, "/-/terminate", "Terminated")
            ),
            WithBatch(
                "delete",
                "Deleted",
                "Delete a program with its data and its unnamed children",
                async (words, session) =>
                {
                    await ChangeAsync(words, session, HttpMethod.Delete, "", "Deleted");
                    await ShowChildrenAsync(session, words.GetRequiredValue(target));
                }
            ),
        ];
    }

    /// <summary>Names the programs that a deleted one leaves behind.</summary>
    private static async Task ShowChildrenAsync(ClientSession session, string parent)
    {
        JsonElement page = await session.Api.GetAsync(
            ApiClient.WithQuery("/programs", [("parent", parent), ("limit", "10")])
        );
        string[] names = [.. page.Items("items").Select(child => child.Text("id"))];
        if (names.Length > 0)
            session.Confirm(
                $"The programs that it has started under names stay, such as {string.Join(", ", names)}. "
                    + $"`iridium ps --parent {parent}` lists them all."
            );
    }

    private static async Task DismissAsync(ClientSession session, string path, string name)
    {
        JsonElement result = await session.Api.PostAsync($"{path}/-/dismiss");
        session.Print(
            result,
            result.Number("dismissed") switch
            {
                0 => $"{name} has no open failure.",
                1 => $"Dismissed the failure of {name}.",
                var count => $"Dismissed {count:N0} failures of {name}.",
            }
        );
    }

    private static async Task DescribeAsync(ClientSession session, string path)
    {
        JsonElement program = await session.Api.GetAsync(path),
            failure = program.Field("lastFailure");
        (string Label, string? Value)[] rows =
        [
            ("Program", program.Text("id")),
            (
                "Status",
                ListCommand.StatusOf(program) + (program.TextOrNull("detail") is { } detail ? $" ({detail})" : "")
            ),
            ("Kind", $"{program.Text("kind")}, {(program.Flag("isDurable") ? "durable" : "in memory")}"),
            (
                "Code",
                program.Text("file")
                    + (
                        program.Number("version") > 0
                            ? $", version {program.Number("version")} of {program.Text("deployment")}"
                            : ""
                    )
            ),
            (
                "Rejected",
                program.Field("rejection") is var rejection && rejection.TextOrNull("reason") is { } reason
                    ? $"version {rejection.Number("version")}: {reason}"
                    : null
            ),
            (
                "Labels",
                program.Field("labels") is { ValueKind: JsonValueKind.Object } labels && labels.GetPropertyCount() > 0
                    ? string.Join(", ", labels.EnumerateObject().Select(label => $"{label.Name}={label.Value}"))
                    : null
            ),
            ("Node", program.TextOrNull("node")),
            // Only an active program knows its pending calls.
            (
                "Calls",
                $"{program.Number("calls"):N0} completed"
                    + (program.TextOrNull("node") is null ? "" : $", {program.Number("pending"):N0} pending")
            ),
            ("Fuel", $"{program.Number("fuel"):N0}"),
            ("Created", ClientSession.Format(program.Time("createdAt"))),
            ("Next timer", program.Time("nextWakeUp") is { } due ? ClientSession.Format(due) : null),
            (
                "Ended",
                program.Time("endedAt") is { } end
                    ? $"{ClientSession.Format(end)}, exit code {program.Number("exitCode")}"
                    : null
            ),
            (
                "Open",
                program.Number("openFailures") is > 0 and var open
                    ? $"{ClientSession.Count(open, "failure")} that no caller has seen; "
                        + "use `iridium retry` or `iridium dismiss`"
                    : null
            ),
            (
                "Failures",
                failure.Time("time") is not { } time ? null
                : program.Number("failures") is > 0 and var count
                    ? $"{count:N0}, the last at {ClientSession.Format(time)}"
                : failure.Text("type") == "Undelivered"
                    ? $"messages that were not delivered, the last at {ClientSession.Format(time)}"
                : $"only exceptions that callers received, the last at {ClientSession.Format(time)}"
            ),
        ];
        IEnumerable<string> lines = rows.Where(row => row.Value is not null)
            .Select(row => $"{row.Label + ":", -12}{row.Value}")
            .Concat(program.Items("tasks").Select(DescribeTask));
        string cause = failure.Text("traceback") is { Length: > 0 } traceback
            ? traceback.TrimEnd()
            : failure.Text("message");
        session.Print(program, string.Join('\n', cause.Length > 0 ? lines.Append(cause) : lines));
    }

    private static string DescribeTask(JsonElement task) =>
        $"{"Waiting:", -12}{task.Text("name")} in {task.Text("function")}() for {task.Text("waitsFor")}"
        + (task.Time("until") is { } until ? $" until {ClientSession.Format(until)}" : "")
        + (task.TextOrNull("call") is { } call ? $" (call {call})" : "")
        + (
            task.Number("line") > 0
                ? $"\n{"", -12}  {task.Text("file")}:{task.Number("line")}  {task.Text("source")}"
                : ""
        );

    private static async Task ShowVariablesAsync(ClientSession session, string path) =>
        await session.PrintTableAsync(
            (await session.Api.GetAsync($"{path}/-/variables")).Items().ToAsyncEnumerable(),
            "The program has no variables.",
            ("NAME", row => row.Text("name")),
            ("VALUE", row => row.Text("value"))
        );

    private static async Task ShowHistoryAsync(ClientSession session, string path) =>
        await session.PrintTableAsync(
            (await session.Api.GetAsync(path)).Items("items").ToAsyncEnumerable(),
            "The program has no history yet.",
            ("EVENT", row => row.TextOrNull("sequenceNr") ?? "-"),
            ("TIME", row => ClientSession.Format(row.Time("time"))),
            ("DURATION", DurationOf),
            ("KIND", row => row.Text("kind")),
            ("WHAT", row =>
                row.Flag("hasArguments") ? $"{row.Text("name")}({row.Text("arguments")})" : row.Text("name")
            ),
            ("OUTCOME", row =>
                row.Field("failure").TextOrNull("message")
                ?? row.TextOrNull("result")
                ?? (row.TextOrNull("end") is null ? "in flight" : "")
            )
        );

    /// <summary>Returns how long an entry of the history took, or has taken so far.</summary>
    private static string DurationOf(JsonElement entry)
    {
        TimeSpan? duration =
            entry.TextOrNull("duration") is { } text ? TimeSpan.Parse(text, CultureInfo.InvariantCulture)
            : entry.TextOrNull("end") is null ? DateTimeOffset.UtcNow - entry.Time("time")
            : null;
        return duration switch
        {
            null => "-",
            { TotalSeconds: < 1 } time => $"{Math.Max(0, time.TotalMilliseconds):0} ms",
            { TotalMinutes: < 1 } time => $"{time.TotalSeconds:0.0} s",
            { TotalHours: < 1 } time => $"{time.Minutes} min {time.Seconds} s",
            { TotalDays: < 1 } time => $"{time.Hours} h {time.Minutes} min",
            { } time => $"{time.Days} d {time.Hours} h",
        };
    }

    private static async Task PrintOutputAsync(ClientSession session, string path, bool follow)
    {
        long offset = 0;
        for (int failures = 0; ; failures++)
        {
            try
            {
                await foreach (
                    JsonElement chunk in session.Api.ReadEventsAsync($"{path}/-/output?offset={offset}&follow={follow}")
                )
                {
                    offset = chunk.Number("end");
                    failures = 0;
                    string text = chunk.Text("text");
                    session.Output.Write(
                        session.Json ? $"{ClientSession.Sanitize(chunk)}\n"
                        : Console.IsOutputRedirected ? text
                        : ClientSession.Sanitize(text)
                    );
                    session.Output.Flush();
                }
                return;
            }
            catch (Exception lost) when (follow && CanResume(failures) && IsInterruption(lost))
            {
                // Offsets survive restarts, so following continues without a gap.
                await Task.Delay(ReconnectDelay, session.Interrupted);
            }
        }

        bool CanResume(int failures) => offset > 0 && failures < MaxReconnects;

        static bool IsInterruption(Exception failure) =>
            failure is ApiException { Status: 503 } or UserErrorException { Code: ExitCode.NotReached };
    }
}
