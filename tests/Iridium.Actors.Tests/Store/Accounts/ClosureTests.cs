using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Tests.Store;

/// <summary>
/// One program has more rows than a transaction may change. <see cref="TransactionBoundAttribute"/> fails a test whose
/// operation doesn't divide them. A commit through the writer alone stands for a node that fails right after it.
/// </summary>
public sealed class ClosureTests : StoreTest
{
    private const int Rows = 20_000;

    private static readonly CatalogState Ended = new() { Status = ProgramStatus.Terminated, EndedAt = Now };

    [Theory]
    [InlineData(100_000, false)]
    [InlineData(Rows, true)]
    public async Task An_end_cancels_all_runs_wakes_all_watchers_and_drops_all_watches(int runs, bool crashes)
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(runs);
        AddNotices("watch", target: "other", awaits: "p");
        AddNotices("watch", target: "p", awaits: "other");
        ProgramCommit end = Checkpoint(program, Ended) with { DropsWatches = true, StoppedBy = "ann" };

        await (crashes ? Store.Writer.CommitAsync(end) : Store.CommitAsync(end));
        if (crashes)
            await SweepAsync(Now);

        Assert.Equal((runs, Rows, Rows), (Runs("cancelled"), Notices("state = 'due'"), Notices("TRUE")));
        Assert.Equal(1, Database.Scalar("SELECT COUNT(DISTINCT outcome) FROM iridium_run"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restore_is_complete_before_the_next_run_starts(bool crashes)
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(Rows);
        AddNotices("result", target: "other", awaits: "p");
        AddNotices("permit", target: "p", awaits: "limit");
        Database.Execute(
            $"""
            {Numbers(Rows)} INSERT INTO iridium_pending (tenant, instance, number, id, kind)
            SELECT tenant, instance, i, 'id' || i, 'start' FROM iridium_program, n
            """
        );
        ProgramCommit restore = Activation(program, 2) with
        {
            DeletesPendingCalls = true,
            WakesCallers = true,
            KeptRuns = [1, Rows],
            SettledAt = Now,
        };

        await (crashes ? Store.Writer.CommitAsync(restore) : Store.CommitAsync(restore));
        await CommitAsync(Activation(restore.Program, 3) with { Runs = [new ProgramRun(-1, new(), Now, 0)] });
        await SweepAsync(Now);

        Assert.Equal((Rows - 2, 3), (Runs("cancelled"), Database.Count("iridium_run WHERE ended_at IS NULL")));
        Assert.Equal((Rows, Rows, 0), (Notices("state = 'due'"), Notices("TRUE"), Database.Count("iridium_pending")));
    }

    [Fact]
    public async Task A_fault_wakes_all_callers_and_no_watcher()
    {
        ProgramRecord program = await CreateAsync("p");
        AddNotices("result", target: "other", awaits: "p");
        await WatchAsync("watch", program.Id, "other");

        await Store.OverwriteAsync(program, new() { Status = ProgramStatus.Faulted });

        Assert.Equal((Rows, 1), (Notices("state = 'due'"), Notices("kind = 'watch' AND state = 'waiting'")));
    }

    [Fact]
    public async Task A_replacement_finishes_an_interrupted_end_before_the_successor_has_watchers()
    {
        ProgramRecord program = await CreateAsync("p");
        AddNotices("watch", target: "other", awaits: "p");
        await Store.Writer.CommitAsync(Checkpoint(program, Ended));

        await Store.Deletions.DeleteProgramAsync(program, isReplacement: true);
        await CreateAsync("p");
        await WatchAsync("later", program.Id, "other");
        await SweepAsync(Now);

        Assert.Equal((Rows, 1), (Notices("state = 'due'"), Notices("key = 'later' AND state = 'waiting'")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_interrupted_deletion_has_ended_its_program_and_the_sweep_finishes_it(int transactions)
    {
        await CreateAsync("app/1", of: await DeployAsync("app"));
        AddRuns(Rows);
        AddNotices("watch", target: "other", awaits: "app/1");
        JobRecord job = (await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "app", null, Now))!;

        for (int step = 0; step < transactions; step++)
            await Store.DeletionJobs.StepAsync((await Store.Jobs.FindAsync(Tenant, job.Id))!, 256, Now);
        Assert.Equal(1, Database.Count("iridium_program WHERE status = 'terminated'"));
        await SweepAsync(Now);

        Assert.Equal((Rows, Rows), (Runs("cancelled"), Notices("state = 'due'")));
        Assert.Equal((0, 1), (Database.Count("iridium_program"), Database.Scalar("SELECT succeeded FROM iridium_job")));
    }

    [Fact]
    public async Task A_live_program_is_deleted_with_all_its_runs_and_watches()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(Rows);
        AddNotices("watch", target: "other", awaits: "p");
        AddNotices("decision", target: "p", awaits: "other");

        Assert.NotNull(await Store.Deletions.DeleteProgramAsync(program));

        Assert.Equal((Rows, Rows, Rows), (Runs("cancelled"), Notices("state = 'due'"), Notices("TRUE")));
        Assert.Equal(0, Database.Count("iridium_program"));
    }

    [Fact]
    public async Task A_watch_that_an_end_has_yet_to_drop_is_not_delivered()
    {
        ProgramRecord program = await CreateAsync("p");
        AddNotices("watch", target: "p", awaits: "other");
        Database.Execute("UPDATE iridium_inbox SET state = 'due'");

        await Store.Writer.CommitAsync(Checkpoint(program, Ended) with { DropsWatches = true });

        Assert.Empty((await Store.Inbox.ReadAsync(new InboxQueue(program.Id, "watch-p-9999"))).Rows);
    }

    [Fact]
    public async Task An_expired_child_passes_all_its_children_to_its_parent()
    {
        ProgramRecord parent = await CreateAsync("parent");
        var parentage = new Parentage(7, parent.Sender) { Instance = parent.Instance };
        ProgramRecord child = await CreateAsync(NewProgram("child", Ended) with { Parent = parentage });
        Database.Execute(
            $"""
            {Numbers(Rows)} INSERT INTO iridium_program
                (tenant, name, instance, origin, created_at, epoch, status, parent, parent_sender)
            SELECT tenant, 'c' || i, i, origin, created_at, 1, 'idle', 8, instance FROM iridium_program, n
            WHERE instance = {child.Instance}
            """
        );

        await SweepAsync(Now.AddYears(1));

        Assert.Equal(Rows, Database.Count($"iridium_program WHERE parent = 7 AND parent_sender = {parent.Sender}"));
    }

    [Fact]
    public async Task An_instance_with_many_watchers_ends_without_being_packed()
    {
        ProgramRecord program = await CreateAsync("p");
        AddNotices("watch", target: "other", awaits: "p");
        var packing = new Packing(new ProgramRun(1, new(), Now, 0), new PackedInstance().ToStored(), MayBeShort: false);

        ProgramCommit end = Checkpoint(program, Ended) with { Packing = packing };

        await CommitAsync(end);

        Assert.True(end.HasWokenNotices);
        Assert.Equal(
            (Rows, 1),
            (Notices("state = 'due'"), Database.Count("iridium_program WHERE ended_at IS NOT NULL"))
        );
    }

    [Fact]
    public async Task An_export_reads_no_run_that_an_end_has_yet_to_cancel()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(100);
        Database.Execute("UPDATE iridium_run SET event = NULL, cause = @bytes", []);
        await Store.Writer.CommitAsync(Checkpoint(program, Ended));

        Assert.Empty(
            await new EventExport(Store.Database, Tenant, program: null, default).ReadRunsAsync().ToListAsync()
        );
    }

    [Fact]
    public async Task The_budget_for_history_leaves_no_waiting_run_to_a_name()
    {
        ProgramRecord program = await CreateAsync("p");
        AddRuns(100);
        Database.Execute("UPDATE iridium_run SET event = NULL");
        await Store.Writer.CommitAsync(Checkpoint(program, Ended));

        await Store.Tenants.UpdateAsync(Tenant, new() { Limits = new() { MaxHistoryBytes = 1 } });
        await Store.Database.Storage[Tenant].MaintainAsync();
        await SweepAsync(Now);

        Assert.Equal(0, Runs("waiting"));
    }

    [Fact]
    public async Task A_program_that_an_archive_has_made_its_own_parent_expires()
    {
        await CreateAsync("p", Ended);
        AddNotices("watch", target: "p", awaits: "other");
        Database.Execute("UPDATE iridium_program SET parent = 7, parent_sender = instance");

        for (int pass = 0; pass < 3; pass++)
            await Store.Sweeper.SweepAsync(Now.AddYears(1));

        Assert.Equal(0, Database.Count("iridium_program"));
    }

    [Fact]
    public async Task A_damaged_closure_does_not_hold_up_the_others()
    {
        await CreateAsync("a");
        ProgramRecord program = await CreateAsync("b");
        AddRuns(100);
        Database.Execute("UPDATE iridium_program SET closure = @bytes WHERE name = 'a'", [0]);
        await Store.Writer.CommitAsync(Checkpoint(program, Ended));

        for (int pass = 0; pass < 40 && Runs("cancelled") < 100; pass++)
            await Record.ExceptionAsync(() => Store.Sweeper.SweepAsync(Now));

        Assert.Equal(100, Runs("cancelled"));
    }

    [Fact]
    public async Task A_deletion_cancels_the_events_from_before_its_beginning_and_no_later_one()
    {
        ProgramRecord program = await CreateAsync("p");
        AddNotices("watch", target: "other", awaits: "p");
        AddEvent("earlier");
        await BeginAsync(program, Deletions.WithChildren);

        AddEvent("later");
        await SweepAsync(Now);

        Assert.Equal((0, 1), (Notices("key = 'earlier'"), Notices("key = 'later'")));
        Assert.Equal(0, Database.Count("iridium_program"));

        void AddEvent(string key) =>
            Database.Execute(
                $"""
                INSERT INTO iridium_inbox (tenant, key, kind, target, state, position, run)
                SELECT tenant, '{key}', 'event', name, 'queued', 1, 0 FROM iridium_program
                """
            );
    }

    [Fact]
    public async Task A_deletion_takes_over_from_an_interrupted_replacement()
    {
        ProgramRecord program = await CreateAsync("p", Ended);
        AddRuns(Rows);
        Database.Execute("UPDATE iridium_run SET status = 'failed', ended_at = started_at, handler = 'f'");
        var replacement = new Closure(ForcedEnd.Replacement, "");
        await BeginAsync(program, replacement);
        await BeginAsync(program, replacement);

        Assert.NotNull(await Store.Deletions.DeleteProgramAsync(program));

        Assert.Equal((Rows, 1), (Runs("dismissed"), Database.Count("iridium_tombstone WHERE sender IS NOT NULL")));
    }

    [Fact]
    public async Task An_interrupted_replacement_leaves_no_run_to_the_name_of_a_deleted_deployment()
    {
        ProgramRecord program = await CreateAsync("app/1", Ended, await DeployAsync("app"));
        AddRuns(3000);
        Database.Execute("UPDATE iridium_run SET status = 'failed', ended_at = started_at, handler = 'f'");
        await BeginAsync(program, new Closure(ForcedEnd.Replacement, ""));

        await DeleteDeploymentAsync("app");

        Assert.Equal(3000, Runs("dismissed"));
    }

    /// <summary>Makes one transaction of a deletion that needs several.</summary>
    private Task BeginAsync(ProgramRecord program, Closure closure) =>
        Store.Database.DeleteAsync(Tenant, async write =>
            await Deletions.TakePageAsync(write, await Deletions.LockAsync(write, [program.Instance]), closure)
        );

    private static string Numbers(int count) =>
        $"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})";

    private long Runs(string status) => Database.Count($"iridium_run WHERE status = '{status}'");

    private long Notices(string condition) => Database.Count($"iridium_inbox WHERE {condition}");

    /// <summary>Gives the only program waiting runs of events, which outlive it.</summary>
    private void AddRuns(int count) =>
        Database.Execute(
            $"""
            {Numbers(count)} INSERT INTO iridium_run
                (tenant, deployment, program, key, status, instance, event, started_at, cause)
            SELECT tenant, 'app', name, i, 'waiting', instance, -i, created_at, @bytes FROM iridium_program, n
            """,
            [0]
        );

    private void AddNotices(string kind, string target, string awaits) =>
        Database.Execute(
            $"""
            {Numbers(Rows)} INSERT INTO iridium_inbox (tenant, key, kind, target, state, awaits)
            SELECT tenant, '{kind}-{target}-' || i, '{kind}', '{target}', 'waiting', '{awaits}' FROM iridium_program, n
            """
        );
}
