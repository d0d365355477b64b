using System.CommandLine;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>jobs</c> and its subcommands, and the commands that start a job.</summary>
internal static class JobCommands
{
    /// <summary>Polling starts fast, so that the command returns promptly after a short job.</summary>
    private static readonly TimeSpan MinPoll = TimeSpan.FromMilliseconds(20);

    /// <summary>Polling stops slowing once it passes this interval, so that the progress bar keeps moving.</summary>
    private static readonly TimeSpan MaxPoll = TimeSpan.FromMilliseconds(250);

    public static Command Create()
    {
        var id = new TextArgument("job", "The job's id");
        Command show = new ClientCommand("show", "Show a job's status and progress", [id], async session =>
            session.Print(await GetAsync(session, session.Get(id)), Describe)
        );
        Command wait = new ClientCommand(
            "wait",
            "Show a job's progress until it ends; the exit code is 1 unless it completes without failures",
            [id],
            async session =>
            {
                Received<JobDescription> job = await WaitAsync(session, await GetAsync(session, session.Get(id)));
                session.Print(job, Describe);
                ThrowUnlessCompleted(session, job.Value);
                ThrowIfAnyFailed(session, job.Value);
            }
        );
        var count = new Argument<int?>("count")
        {
            Description = "The most programs to act on in a second; without it, there is no limit",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command rate = new ClientCommand("rate", "Change the rate of a running job", [id, count], async session =>
        {
            string path = ApiPath.WithQuery($"{PathOf(session.Get(id))}/rate", ("rate", session.Get(count)));
            session.Print(await session.Api.SendAsync<JobDescription>(HttpMethod.Put, path), job =>
                $"The rate of job {job.Id} is now: {RateOf(job)}."
            );
        });
        Command cancel = new ClientCommand(
            "cancel",
            "Cancel a batch or an upgrade; what it has done stays done",
            [id],
            async session =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, PathOf(session.Get(id)));
                session.Report($"Cancelled job {session.Get(id)}.");
            }
        );
        var status = new TextOption("--status", "outcome", "Only the programs with this outcome");
        status.CompletionSources.Add("succeeded", "failed", "skipped");
        Command outcomes = new ClientCommand(
            "outcomes",
            "List what a batch has done to each program",
            [id, status],
            session => ListOutcomesAsync(session, session.Get(id), session.Get(status))
        );
        return new ClientCommand(
            "jobs",
            "List batches, upgrades and deletions that are running or have ended recently",
            [show, outcomes, wait, rate, cancel],
            ListAsync
        );
    }

    /// <summary>Defines a command that starts a job, and waits for it unless it is told not to.</summary>
    /// <param name="defaultRate">The server's default, for the help.</param>
    /// <param name="pathOf">Returns the route that starts the job for the argument.</param>
    /// <param name="report">Prints the result of a job that has completed.</param>
    /// <param name="describeLoss">For a job that destroys data: returns the question that a terminal is asked.</param>
    public static Command DefineStart(
        string name,
        string description,
        Argument<string> target,
        string defaultRate,
        HttpMethod method,
        Func<string, string> pathOf,
        Action<ClientSession, JobDescription> report,
        Func<ClientSession, string, Task<string>>? describeLoss = null
    )
    {
        var rate = new ValueOption<int?>(
            "--rate",
            "count",
            $"The most programs to act on in a second; the default is {defaultRate}"
        );
        var noWait = new FlagOption("--no-wait", "Print the job's id instead of waiting for the job");
        Option<bool> yes = ClientCommand.NewYesOption();
        Symbol[] symbols = describeLoss is null ? [target, rate, noWait] : [target, rate, noWait, yes];
        return new ClientCommand(name, description, symbols, async session =>
        {
            if (describeLoss is not null && session.CanAsk && !session.Get(yes))
                await session.ConfirmAsync(await describeLoss(session, session.Get(target)));
            string path = ApiPath.WithQuery(
                pathOf(session.Get(target)),
                ("wait", "false"),
                ("rate", session.Get(rate))
            );
            Received<JobDescription> started = await StartAsync(session, method, path);
            JobDescription job = started.Value;
            if (session.Get(rate) is { } wanted && wanted != job.Rate)
                Note(
                    session,
                    $"Job {job.Id} was already running, and keeps its rate: {RateOf(job)}. "
                        + $"`iridium jobs rate` changes it."
                );
            await FollowAsync(session, started, session.Get(noWait), completed =>
            {
                report(session, completed.Value);
                return Task.CompletedTask;
            });
        });
    }

    public static async Task<Received<JobDescription>> StartAsync(
        ClientSession session,
        HttpMethod method,
        string path,
        object? body = null,
        string? idempotencyKey = null
    )
    {
        try
        {
            using HttpResponseMessage response = await session.Api.OpenAsync(method, path, body, idempotencyKey);
            EventCommands.NoteCancelled(session, response);
            return await session.Api.ReadAsync<JobDescription>(response);
        }
        catch (OperationCanceledException) when (session.Interrupted.IsCancellationRequested)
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
        Received<JobDescription> job,
        bool noWait,
        Func<Received<JobDescription>, Task> report
    )
    {
        if (noWait)
        {
            session.Print(job, started => started.Id);
            Note(session, HowToFollow(session, job.Value));
            return;
        }
        job = await WaitAsync(session, job);
        ThrowUnlessCompleted(session, job.Value);
        await report(job);
        ThrowIfAnyFailed(session, job.Value);
    }

    /// <summary>Standard output has only the job's id, so that a script can take it.</summary>
    private static void Note(ClientSession session, string text)
    {
        if (!session.Json)
            session.Warn(text);
    }

    private static string PathOf(string job) => $"/jobs/{ApiPath.Segment(job)}";

    private static Task<Received<JobDescription>> GetAsync(ClientSession session, string job) =>
        session.Api.GetAsync<JobDescription>(PathOf(job));

    private static string TenantOption(ClientSession session) =>
        session.Tenant is { } tenant ? $" --tenant {tenant}" : "";

    private static string HowToFollow(ClientSession session, JobDescription job) =>
        $"`iridium jobs wait {job.Id}"
        + $"{(job.Action is JobAction.DeleteTenant or JobAction.RollOut ? "" : TenantOption(session))}` follows it.";

    private static string TitleOf(JobDescription job) =>
        job.Action switch
        {
            JobAction.Upgrade => $"upgrade {job.Deployment}",
            JobAction.DeleteDeployment => $"delete deployment {job.Deployment}",
            JobAction.DeleteTenant => $"delete tenant {job.Tenant}",
            JobAction.RollOut => $"roll out {job.Deployment} version {job.RecipeVersion}",
            JobAction.Call => $"call {job.Deployment} {job.Function}",
            var other => $"{other.ToName()} {job.Deployment}",
        };

    private static string UnitOf(JobDescription job) =>
        job.Action switch
        {
            JobAction.Redeliver => "events",
            JobAction.RollOut => "tenants",
            _ => "programs",
        };

    private static string RateOf(JobDescription job) =>
        job.Rate is > 0 and var rate ? $"{rate:N0} a second" : "no limit";

    private static string ProgressOf(JobDescription job) => $"{job.Processed:N0} of {job.Total:N0}";

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<JobDescription>("/jobs"),
            $"There are no jobs in {session.TenantText}. "
                + "A batch, `iridium upgrade` and the deletion of a deployment or tenant start one.",
            ("JOB", row => row.Id),
            ("ACTION", TitleOf),
            ("STATUS", row => row.Status),
            ("PROGRAMS", ProgressOf),
            ("FAILED", row => $"{row.Failed:N0}"),
            ("STARTED", row => row.CreatedAt)
        );

    private static Task ListOutcomesAsync(ClientSession session, string job, string? status) =>
        session.PrintTableAsync(
            session.ListAsync<JobOutcome>(ApiPath.WithQuery($"{PathOf(job)}/outcomes", ("status", status))),
            "The job has no such outcomes. Only a batch keeps them.",
            ("PROGRAM", row => row.Program),
            ("OUTCOME", row => row.Status),
            ("DETAIL", row => row.Detail)
        );

    private static string Describe(JobDescription job) =>
        ClientSession.Facts(
            ("Job", job.Id),
            ("Action", TitleOf(job)),
            ("Filter", job.Filter),
            ("Status", job.Status),
            ("Reason", job.Error),
            ("Programs", ProgressOf(job)),
            ("Outcomes", $"{job.Succeeded:N0} succeeded, {job.Failed:N0} failed, {job.Skipped:N0} skipped"),
            ("Rate", RateOf(job)),
            ("Started", job.CreatedAt),
            ("Ended", job.EndedAt)
        );

    private static async Task<Received<JobDescription>> WaitAsync(ClientSession session, Received<JobDescription> job)
    {
        try
        {
            using ProgressBar bar = session.ShowProgress(TitleOf(job.Value), UnitOf(job.Value));
            for (TimeSpan poll = MinPoll; job.Value.Status == JobStatus.Running; poll *= poll < MaxPoll ? 1.5 : 1)
            {
                bar.Report(job.Value.Processed, job.Value.Total);
                await Task.Delay(poll, session.Interrupted);
                job = await ReadAgainAsync(session, job.Value.Id);
            }
            // The other deletions have reported theirs as they began.
            if (job.Value is { Action: JobAction.Delete, CancelledEvents: > 0 and var events })
                EventCommands.NoteCancelled(session, $"{events}");
            return job;
        }
        catch (Exception stopped) when (stopped is OperationCanceledException || ClientSession.IsOutage(stopped))
        {
            session.Warn($"Job {job.Value.Id} continues. {HowToFollow(session, job.Value)}");
            throw;
        }
    }

    /// <summary>A job survives the restart of a node, and so does the wait for it.</summary>
    private static async Task<Received<JobDescription>> ReadAgainAsync(ClientSession session, string job)
    {
        for (int failures = 0; ; failures++)
        {
            try
            {
                return await GetAsync(session, job);
            }
            catch (Exception failure) when (ClientSession.IsOutage(failure))
            {
                if (!await session.WaitToReconnectAsync(failures))
                    throw;
            }
        }
    }

    private static void ThrowUnlessCompleted(ClientSession session, JobDescription job)
    {
        bool hasReachedAll = job.Failed > 0 && job.Processed == job.Total;
        if (job.Status == JobStatus.Completed || (hasReachedAll && job.Action == JobAction.Upgrade))
            return;
        string ending = job.Status == JobStatus.Cancelled ? "was cancelled" : "failed";
        string reason = job.Error is { } error ? $": {error.TrimEnd('.')}" : "";
        throw session.Stopped(
            $"job {job.Id} {ending} after {ProgressOf(job)} {UnitOf(job)}{reason}",
            job.Action == JobAction.RollOut
                ? $"`iridium recipes behind {job.Deployment}` lists the other tenants"
                : $"what it has done stays done; start it again for the other {UnitOf(job)}"
        );
    }

    private static void ThrowIfAnyFailed(ClientSession session, JobDescription job)
    {
        if (job.Failed == 0)
            return;
        if (job.Action == JobAction.RollOut)
            throw session.Stopped(
                $"the rollout has left {ClientSession.Count(job.Failed, "tenant")} behind",
                $"`iridium recipes behind {job.Deployment}` says why"
            );
        bool isUpgrade = job.Action == JobAction.Upgrade;
        throw session.Stopped(
            isUpgrade
                ? "some instances are still behind"
                : $"the action failed for {ClientSession.Count(job.Failed, "program")}",
            isUpgrade
                ? "`iridium deployments` lists them with their reasons"
                : $"`iridium jobs outcomes {job.Id} --status failed{TenantOption(session)}` lists them"
        );
    }
}
