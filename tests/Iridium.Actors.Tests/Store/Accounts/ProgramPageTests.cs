using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Tests.Store;

/// <summary>
/// Programs that together own more rows than one transaction may change. <see cref="TransactionBoundAttribute"/> fails
/// a test whose operation doesn't divide them.
/// </summary>
public sealed class ProgramPageTests : StoreTest
{
    private const int Rows = 18_000;

    private static readonly CatalogState Ended = new() { Status = ProgramStatus.Terminated, EndedAt = Now };

    [Theory]
    [InlineData("disable", 6, "waiting", "cancelled")]
    [InlineData("disable", 1, "waiting", "cancelled")]
    [InlineData("delete", 1, "waiting", "cancelled")]
    [InlineData("erase", 1, "waiting", "cancelled")]
    [InlineData("disable", 1, "failed", "cancelled")]
    [InlineData("delete", 6, "waiting", "cancelled")]
    [InlineData("delete", 1, "failed", "dismissed")]
    [InlineData("erase", 6, "waiting", "cancelled")]
    public async Task All_runs_are_closed_with_their_programs(string how, int programs, string before, string after)
    {
        DeploymentRecord app = await DeployAsync("app");
        for (int index = 0; index < programs; index++)
            await CreateAsync(NewProgram($"app/{index}", of: app) with { Parent = new(Subject, Sender: null) });
        AddRuns(Rows / programs, before);

        await (
            how == "disable" ? DisableAsync(app)
            : how == "delete" ? DeleteDeploymentAsync("app")
            : EraseAsync()
        );

        Assert.Equal((Rows, 0), (Runs(after), Database.Count("iridium_program WHERE ended_at IS NULL")));

        async Task EraseAsync()
        {
            // A run leads from the subject's event to the parent of all these programs.
            await Store.Events.AppendAsync(
                Tenant,
                [
                    new()
                    {
                        Id = "1",
                        Type = "go",
                        Subject = "s",
                    },
                ],
                Now
            );
            Database.Execute(
                """
                UPDATE iridium_program SET parent_sender = 1;
                INSERT INTO iridium_run (tenant, deployment, program, key, status, event, started_at, ended_at, cause)
                SELECT tenant, 'app', 'app/s', 1, 'succeeded', number, published_at, published_at, data
                FROM iridium_event
                """
            );
            for (var eraser = new SubjectEraser(Store.Database, Tenant, "s"); (await eraser.ErasePageAsync()).HasMore; )
                continue;
        }
    }

    [Fact]
    public async Task Between_two_pages_a_run_waits_exactly_if_its_program_is_alive()
    {
        DeploymentRecord app = await DeployAsync("app");
        for (int index = 0; index < 3; index++)
            await CreateAsync($"app/{index}", of: app);
        AddRuns(2000, "waiting");
        JobRecord job = (await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "app", null, Now))!;

        Assert.Equal(1, await Store.DeletionJobs.StepAsync(job, 256, Now));

        Assert.Equal((2, 4000), (Database.Count("iridium_program"), Runs("waiting")));
    }

    [Fact]
    public async Task Many_failures_are_dismissed()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(Rows, "failed");

        Assert.Equal(Rows, await Store.DismissAsync(program));

        Assert.Equal(Rows, Runs("dismissed"));
    }

    [Fact]
    public async Task Many_failures_stay_open_through_an_end_and_a_replacement()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(Rows, "failed");

        await CommitAsync(Checkpoint(program, Ended) with { HadFailures = true });
        await Store.Deletions.DeleteProgramAsync(program, isReplacement: true);

        Assert.Equal(Rows, Runs("failed"));
        Assert.Equal(Rows, await Store.DismissLeftAsync(program.Id));
    }

    [Fact]
    public async Task A_successor_takes_more_than_a_page_of_failures_and_its_deletion_closes_them()
    {
        ProgramRecord program = await CreateAsync("p", Ended);
        AddRuns(Rows, "failed");
        await Store.Deletions.DeleteProgramAsync(program, isReplacement: true);
        ProgramRecord next = NewProgram("p") with { PreviousDeletion = long.MaxValue };
        await CommitAsync(Creation(next) with { HadFailures = true });

        Assert.Equal(Rows, Database.Count($"iridium_run WHERE status = 'failed' AND instance = {next.Instance}"));
        await Store.Deletions.DeleteProgramAsync(next);
        Assert.Equal(0, Runs("failed"));
    }

    [Fact]
    public async Task A_program_expires_after_an_end_with_more_than_a_page_of_failures_that_nothing_can_repair()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(Rows, "failed");
        Database.Execute("UPDATE iridium_run SET handler = NULL");

        await CommitAsync(Checkpoint(program, Ended) with { HadFailures = true });

        Assert.Equal(0, Runs("failed"));
        await SweepAsync(Now.AddYears(1));
        Assert.Equal(0, Database.Count("iridium_program"));
    }

    [Fact]
    public async Task A_name_is_freed_at_once_although_its_deleted_holder_has_many_failures()
    {
        await CreateAsync("app/1", of: await DeployAsync("app"));
        AddRuns(Rows, "failed");
        await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "app", null, Now);

        Assert.True(await Store.Deletions.FreeNameAsync(new(Tenant, "app/1")));

        Assert.Equal((0, 0), (Database.Count("iridium_program"), Runs("failed")));
    }

    [Fact]
    public async Task Ends_that_share_a_transaction_cancel_many_runs()
    {
        ProgramRecord[] programs = await Task.WhenAll(Enumerable.Range(0, 12).Select(name => CreateAsync($"p{name}")));
        AddRuns(3000, "waiting");

        await Task.WhenAll(await QueueTogetherAsync([.. programs.Select(program => Checkpoint(program, Ended))]));

        Assert.Equal(36_000, Runs("cancelled"));
    }

    [Fact]
    public async Task A_commit_prunes_a_page_of_the_finished_runs()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(Rows, "cancelled");
        Database.Execute("UPDATE iridium_run SET event = NULL");

        await CommitAsync(Append(program, 2) with { Runs = [new ProgramRun(-256, new(), Now, 0)] });

        Assert.Equal(Rows - 1000, Runs("cancelled"));
    }

    [Fact]
    public async Task Ended_programs_with_many_watches_expire()
    {
        for (int index = 0; index < 6; index++)
            await CreateAsync($"p{index}", Ended);
        AddWatches(Rows / 6);

        await SweepAsync(Now.AddYears(1));

        Assert.Equal((0, 0), (Database.Count("iridium_program"), Database.Count("iridium_inbox")));
    }

    [Fact]
    public async Task A_pass_reports_only_some_of_the_stalls_of_one_tenant()
    {
        for (int index = 0; index < 20; index++)
            await CreateAsync($"d{index}", of: await DeployAsync($"d{index}"));
        await CreateAsync("quiet", of: await DeployAsync("quiet", tenant: "other"));
        AddRuns(1, "queued");
        Database.Execute("UPDATE iridium_run SET deployment = program");

        await Store.Stalls.SweepAsync(Now.AddHours(1));
        Assert.Equal(16 + 1, Database.Count("iridium_deployment WHERE stall = 'announced'"));
        await Store.Stalls.SweepAsync(Now.AddHours(1));
        Assert.Equal(20 + 1, Database.Count("iridium_deployment WHERE stall = 'announced'"));
    }

    private static long Subject => DeletionLog.SubjectOf("app/s");

    private static string Numbers(int count) =>
        $"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})";

    private long Runs(string status) => Database.Count($"iridium_run WHERE status = '{status}'");

    private async Task DisableAsync(DeploymentRecord deployment)
    {
        await Store.States.TrySetAsync(deployment, DeploymentState.Disabled, Now);
        await Store.States.FinishDisablingAsync(Tenant, deployment.Name, Now);
    }

    /// <summary>Gives each program runs of events, which outlive it.</summary>
    private void AddRuns(int count, string status) =>
        Database.Execute(
            $"""
            {Numbers(
                count
            )} INSERT INTO iridium_run (tenant, deployment, program, key, status, instance, event, handler,
                started_at, ended_at, cause)
            SELECT tenant, 'app', name, i, '{status}', instance, -i, 'f', created_at,
                CASE WHEN '{status}' IN ('failed', 'cancelled') THEN created_at END, @bytes FROM iridium_program, n
            """,
            [0]
        );

    /// <summary>Has each program watch the program <c>other</c>.</summary>
    private void AddWatches(int count) =>
        Database.Execute(
            $"""
            {Numbers(count)} INSERT INTO iridium_inbox (tenant, key, kind, target, state, awaits)
            SELECT tenant, name || '-' || i, 'watch', name, 'waiting', 'other' FROM iridium_program, n
            """
        );
}
