using System.CommandLine;
using System.Text.Json;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>jobs</c> and its subcommands, and the commands that start a job.</summary>
internal static class JobCommands
{
    private const int MaxReconnects = 30;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinPoll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPoll = TimeSpan.FromMilliseconds(250);

    public static Command Create(ClientCommands commands)
    {
        var id = new Argument<string>("job") { Description = "The job's id" };
        Command show = commands.Define("show", "Show a job's status and progress", [id], async (words, session) =>
            Print(session, await session.Api.GetAsync(PathOf(words.GetRequiredValue(id))))
        );
        Command wait = commands.Define(
            "wait",
            "Show a job's progress until it ends; the exit code is 1 unless it completes without failures",
            [id],
            async (words, session) =>
            {
                JsonElement job = await WaitAsync(
                    session,
                    await session.Api.GetAsync(PathOf(words.GetRequiredValue(id)))
                );
                Print(session, job);
                ThrowUnlessCompleted(session, job);
                ThrowIfAnyFailed(session, job);
            }
        );
        var count = new Argument<int?>("count")
        {
            Description = "The most programs to act on in a second; without it, there is no limit",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command rate = commands.Define(
            "rate",
            "Change the rate of a running job",
            [id, count],
            async (words, session) =>
            {
                string path = ApiClient.WithQuery(
                    $"{PathOf(words.GetRequiredValue(id))}/rate",
                    ("rate", words.GetValue(count) is { } given ? $"{given}" : null)
                );
                JsonElement job = (await session.Api.SendAsync(HttpMethod.Put, path)).Body;
                session.Print(job, $"The rate of job {job.Text("id")} is now: {RateOf(job)}.");
            }
        );
        Command cancel = commands.Define(
            "cancel",
            "Cancel a batch or an upgrade; what it has done stays done",
            [id],
            async (words, session) =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, PathOf(words.GetRequiredValue(id)));
                session.Confirm($"Cancelled job {words.GetValue(id)}.");
            }
        );
        var status = new Option<string>("--status")
        {
            Description = "Only the programs with this outcome",
            HelpName = "outcome",
        };
        status.CompletionSources.Add("succeeded", "failed", "skipped");
        Command outcomes = commands.Define(
            "outcomes",
            "List what a batch has done to each program",
            [id, status],
            (words, session) => ListOutcomesAsync(session, words.GetRequiredValue(id), words.GetValue(status))
        );
        return commands.Define(
            "jobs",
            "List batches, upgrades and deletions that are running or have ended recently",
            [show, outcomes, wait, rate, cancel],
            (_, session) => ListAsync(session)
        );
    }

    /// <summary>Defines a command that starts a job, and waits for it unless it is told not to.</summary>
    /// <param name="defaultRate">The server's default, for the help.</param>
    /// <param name="pathOf">Returns the route that starts the job for the argument.</param>
    /// <param name="report">Prints the result of a job that has completed.</param>
    /// <param name="describeLoss">For a job that destroys data: returns the question that a terminal is asked.</param>
    public static Command DefineStart(
        ClientCommands commands,
        string name,
        string description,
        Argument<string> target,
        string defaultRate,
        HttpMethod method,
        Func<string, string> pathOf,
        Action<ClientSession, JsonElement> report,
        Func<ClientSession, string, Task<string>>? describeLoss = null
    )
    {
        var rate = new Option<int?>("--rate")
        {
            Description = $"The most programs to act on in a second; the default is {defaultRate}",
            HelpName = "count",
        };
        var noWait = new Option<bool>("--no-wait")
        {
            Description = "Print the job's id instead of waiting for the job",
        };
        Option<bool> yes = Confirmation.NewOption();
        Symbol[] symbols = describeLoss is null ? [target, rate, noWait] : [target, rate, noWait, yes];
        return commands.Define(name, description, symbols, async (words, session) =>
        {
            if (describeLoss is not null && Confirmation.CanAsk && !words.GetValue(yes))
                await Confirmation.RequireAsync(session, await describeLoss(session, words.GetRequiredValue(target)));
            string path = ApiClient.WithQuery(
                pathOf(words.GetRequiredValue(target)),
                ("wait", "false"),
                ("rate", words.GetValue(rate) is { } given ? $"{given}" : null)
            );
            JsonElement job = await StartAsync(session, method, path);
            if (words.GetValue(rate) is { } wanted && wanted != job.Number("rate"))
                Note(
                    session,
                    $"Job {job.Text("id")} was already running, and keeps its rate: {RateOf(job)}. "
                        + $"`iridium jobs rate` changes it."
                );
            await FollowAsync(session, job, words.GetValue(noWait), completed =>
            {
                report(session, completed);
                return Task.CompletedTask;
            });
        });
    }

    public static async Task<JsonElement> StartAsync(
        ClientSession session,
        HttpMethod method,
        string path,
        string? body = null,
        string? idempotencyKey = null
    )
    {
        try
        {
            return (await session.Api.SendAsync(method, path, body, idempotencyKey)).Body;
        }
        catch (OperationCanceledException)
        {
            session.Errors.WriteLine(
                $"The job may have started. `iridium jobs{TenantOption(session)}` lists it if so."
            );
            throw;
        }
    }

    /// <summary>Waits for a job that has been started, or prints its id.</summary>
    /// <param name="report">Prints the result of the job if it completes.</param>
    public static async Task FollowAsync(
        ClientSession session,
        JsonElement job,
        bool noWait,
        Func<JsonElement, Task> report
    )
    {
        if (noWait)
        {
            session.Print(job, job.Text("id"));
            Note(session, HowToFollow(session, job));
            return;
        }
        job = await WaitAsync(session, job);
        ThrowUnlessCompleted(session, job);
        await report(job);
        ThrowIfAnyFailed(session, job);
    }

    /// <summary>Standard output has only the job's id, so that a script can take it.</summary>
    private static void Note(ClientSession session, string text)
    {
        if (!session.Json)
            session.Errors.WriteLine(ClientSession.Sanitize(text));
    }

    private static string PathOf(string job) => $"/jobs/{ApiClient.Segment(job)}";

    private static string TenantOption(ClientSession session) =>
        session.Tenant is { } tenant ? $" --tenant {tenant}" : "";

    private static string HowToFollow(ClientSession session, JsonElement job) =>
        $"`iridium jobs wait "
        + $"{job.Text("id")}{(job.Text("action") == "deleteTenant" ? "" : TenantOption(session))}` follows it.";

    private static string TitleOf(JsonElement job) =>
        job.Text("action") switch
        {
            "upgrade" => $"upgrade {job.Text("deployment")}",
            "deleteDeployment" => $"delete deployment {job.Text("deployment")}",
            "deleteTenant" => $"delete tenant {job.Text("tenant")}",
            "call" => $"call {job.Text("deployment")} {job.Text("function")}",
            var other => $"{other} {job.Text("deployment")}",
        };

    private static string RateOf(JsonElement job) =>
        job.Number("rate") is > 0 and var rate ? $"{rate:N0} a second" : "no limit";

    private static string ProgressOf(JsonElement job) => $"{job.Number("processed"):N0} of {job.Number("total"):N0}";

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.Api.ListAsync("/jobs"),
            "There are no jobs. A batch, `iridium upgrade` and the deletion of a deployment or tenant start one.",
            ("JOB", row => row.Text("id")),
            ("ACTION", TitleOf),
            ("STATUS", row => row.Text("status")),
            ("PROGRAMS", ProgressOf),
            ("FAILED", row => $"{row.Number("failed"):N0}"),
            ("STARTED", row => ClientSession.Format(row.Time("createdAt")))
        );

    private static Task ListOutcomesAsync(ClientSession session, string job, string? status) =>
        session.PrintTableAsync(
            session.Api.ListAsync(ApiClient.WithQuery($"{PathOf(job)}/outcomes", ("status", status))),
            "The job has no such outcomes. Only a batch keeps them.",
            ("PROGRAM", row => row.Text("program")),
            ("OUTCOME", row => row.Text("status")),
            ("DETAIL", row => row.Text("detail"))
        );

    private static void Print(ClientSession session, JsonElement job)
    {
        (string Label, string? Value)[] rows =
        [
            ("Job", job.Text("id")),
            ("Action", TitleOf(job)),
            ("Filter", job.TextOrNull("filter")),
            ("Status", job.Text("status")),
            ("Reason", job.TextOrNull("error")),
            ("Programs", ProgressOf(job)),
            (
                "Outcomes",
                $"{job.Number("succeeded"):N0} succeeded, {job.Number("failed"):N0} failed, "
                    + $"{job.Number("skipped"):N0} skipped"
            ),
            ("Rate", RateOf(job)),
            ("Started", ClientSession.Format(job.Time("createdAt"))),
            ("Ended", job.Time("endedAt") is { } end ? ClientSession.Format(end) : null),
        ];
        session.Print(
            job,
            string.Join(
                '\n',
                rows.Where(row => row.Value is not null).Select(row => $"{row.Label + ":", -12}{row.Value}")
            )
        );
    }

    private static async Task<JsonElement> WaitAsync(ClientSession session, JsonElement job)
    {
        try
        {
            using ProgressBar bar = session.ShowProgress(TitleOf(job), "programs");
            for (TimeSpan poll = MinPoll; job.Text("status") == "running"; poll = poll < MaxPoll ? poll * 1.5 : poll)
            {
                bar.Report(job.Number("processed"), job.Number("total"));
                await Task.Delay(poll, session.Interrupted);
                job = await ReadAgainAsync(session, job);
            }
            return job;
        }
        catch (Exception stopped) when (stopped is OperationCanceledException || IsOutage(stopped))
        {
            session.Errors.WriteLine(
                ClientSession.Sanitize($"Job {job.Text("id")} continues. {HowToFollow(session, job)}")
            );
            throw;
        }
    }

    /// <summary>A job survives the restart of a node, and so does the wait for it.</summary>
    private static async Task<JsonElement> ReadAgainAsync(ClientSession session, JsonElement job)
    {
        for (int failures = 0; ; failures++)
        {
            try
            {
                return await session.Api.GetAsync(PathOf(job.Text("id")));
            }
            catch (Exception failure) when (failures < MaxReconnects && IsOutage(failure))
            {
                await Task.Delay(ReconnectDelay, session.Interrupted);
            }
        }
    }

    private static bool IsOutage(Exception failure) =>
        failure is ApiException { Status: 429 or 503 or 504 } or UserErrorException { Code: ExitCode.NotReached };

    private static void ThrowUnlessCompleted(ClientSession session, JsonElement job)
    {
        bool hasReachedAll = job.Number("failed") > 0 && job.Number("processed") == job.Number("total");
        if (job.Text("status") == "completed" || (hasReachedAll && job.Text("action") == "upgrade"))
            return;
        string ending = job.Text("status") == "cancelled" ? "was cancelled" : "failed";
        string reason = job.TextOrNull("error") is { } error ? $": {error.TrimEnd('.')}" : "";
        throw new UserErrorException(
            new(
                ClientSession.Sanitize($"job {job.Text("id")} {ending} after {ProgressOf(job)} programs{reason}"),
                session.Api.Address,
                "what it has done stays done; start it again for the other programs",
                ExitCode.Stopped
            )
        );
    }

    private static void ThrowIfAnyFailed(ClientSession session, JsonElement job)
    {
        if (job.Number("failed") == 0)
            return;
        bool isUpgrade = job.Text("action") == "upgrade";
        throw new UserErrorException(
            new(
                isUpgrade
                    ? "some instances are still behind"
                    : $"the action failed for {ClientSession.Count(job.Number("failed"), "program")}",
                session.Api.Address,
                isUpgrade
                    ? "`iridium deployments` lists them with their reasons"
                    : $"`iridium jobs outcomes {job.Text("id")} --status failed{TenantOption(session)}` lists them",
                ExitCode.Stopped
            )
        );
    }
}
