using Iridium.Actors.Engine.Store;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Batches;

/// <summary>Actions on all programs that match a filter.</summary>
public sealed class BatchTests : IAsyncLifetime
{
    private const string Order = """
        import asyncio
        from iridium import label, instance
        cents, paid, notes = 0, False, []
        def place(amount):
            global cents
            cents = amount
            label(status="open", rest=str(cents % 3), size="large" if cents > 1 else "small")
        def pay():
            global paid
            paid = True
            label(status="paid")
        def note(text):
            if cents == 3: raise ValueError("no notes")
            notes.append(text)
            label(status="noted")
            return len(notes)
        def state(): return f"{cents} {paid} {len(notes)}"
        def spread(): instance("order", f"z{cents}").place(0)
        async def approve(): await asyncio.Event().wait()
        """;

    private static readonly ProgramQuery Orders = new() { Deployment = "order" };

    private static readonly Batch Note = new(JobAction.Call, Orders) { Function = "note", Arguments = ["secret-note"] };

    private readonly TestStore _store = new();
    private readonly FaultyStore _faults = new();

    // A test has either a node of its own or a tenant on the shared node.
    private TestNode _node = null!;
    private TestTenant _tenant = null!;

    private IridiumClient Client => _tenant?.Client ?? _node.Client;

    private IridiumJobs Jobs => Client.Jobs;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_tenant?.DisposeAsync() ?? _node.DisposeAsync());
        _store.Dispose();
    }

    [Fact]
    public async Task A_call_reaches_each_match_once_and_keeps_each_outcome()
    {
        await CreateTenantAsync(40);
        Batch batch = Note with { Query = Labelled("rest", "0"), IdempotencyKey = "first" };

        BatchPreview preview = await Jobs.PreviewAsync(batch);
        JobDescription job = await Jobs.StartAsync(batch);

        Assert.Equal((14, 10), (preview.Count, preview.Sample.Length));
        Assert.Equal("Completed 13 1 0", await EndOfAsync(job));
        Assert.Equal(job.Id, (await Jobs.StartAsync(batch)).Id);
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() =>
            Jobs.StartAsync(batch with { Query = Labelled("rest", "1") })
        );
        Assert.Equal(("note", "label rest=0"), (job.Function, (await Jobs.GetAsync(job.Id))!.Filter));
        Assert.Equal(
            [
                new("order/0", JobOutcomeStatus.Succeeded, "1"),
                new JobOutcome("order/12", JobOutcomeStatus.Succeeded, "1"),
            ],
            await Jobs.ListOutcomesAsync(job.Id).Take(2).ToListAsync()
        );
        JobOutcome failed = await Jobs.ListOutcomesAsync(job.Id, JobOutcomeStatus.Failed).SingleAsync();
        Assert.Equal(("order/3", "ValueError: no notes"), (failed.Program, failed.Detail));
        Assert.Equal("6 False 1", await StateAsync(6));
        Assert.Equal("7 False 0", await StateAsync(7));
        await using TestTenant other = await TestTenant.CreateAsync();
        await Assert.ThrowsAsync<JobNotFoundException>(() =>
            other.Client.Jobs.ListOutcomesAsync(job.Id).ToListAsync().AsTask()
        );
    }

    [Fact]
    public async Task A_key_cannot_be_used_again_with_other_filters()
    {
        await CreateTenantAsync(2);
        Batch batch = Note with { Programs = ["order/0"], IdempotencyKey = "first" };
        await Jobs.StartAsync(batch);

        Batch[] others =
        [
            batch with
            {
                Programs = ["order/1"],
            },
            batch with
            {
                Programs = null,
            },
            batch with
            {
                Query = Orders with { Status = ProgramStatus.Idle },
            },
        ];
        foreach (Batch other in others)
            await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => Jobs.StartAsync(other));
    }

    [Fact]
    public async Task A_tenant_that_stores_too_much_can_delete_by_a_filter()
    {
        await CreateTenantAsync(4);
        await _tenant.SetLimitsAsync(new TenantLimits { MaxStoredBytes = 1 });
        await TestNode.Until(async () => await Record.ExceptionAsync(() => StateAsync(0)) is QuotaExceededException);

        JobDescription job = await Jobs.StartAsync(new Batch(JobAction.Delete, Labelled("size", "large")));

        Assert.Equal("Completed 2 0 0", await EndOfAsync(job));
    }

    [Fact]
    public async Task A_batch_deletes_programs_whose_watches_take_several_transactions()
    {
        await StartAsync(4);
        _store.Execute(
            """
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000)
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, awaits)
            SELECT tenant, name || '-' || i, 'watch', name, 'waiting', 'other' FROM iridium_program, n
            """
        );

        _store.Execute(
            """
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, position, run, event)
            SELECT tenant, name, 'event', name, 'queued', 1, 0, instance FROM iridium_program
            """
        );

        Assert.Equal("Completed 2 0 0", await RunAsync(new Batch(JobAction.Delete, Labelled("size", "large"))));

        Assert.Equal(2, _store.Scalar("SELECT cancelled_events FROM iridium_job"));
        Assert.Equal((2, 6000), (_store.Count("iridium_program"), _store.Count("iridium_inbox WHERE kind = 'watch'")));
    }

    /// <summary>The payment comes after the step has found the order to match, and before its action.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Long")]
    public async Task An_order_that_is_paid_just_before_its_deletion_stays(bool isPassivated)
    {
        await StartAsync(3, passivates: isPassivated);
        var batch = new Batch(JobAction.Delete, Labelled("status", "open"));
        int payments = 0;
        _faults.After = operation =>
        {
            // A passivated order is listed, and then its receipt is looked up. An active one is only listed.
            bool isChecked = isPassivated
                ? operation.Keys is [var key] && key.EndsWith("-0", StringComparison.Ordinal)
                : operation.Subject is ProgramQuery { Instances: not null };
            return isChecked && Interlocked.Increment(ref payments) == 1 ? Program(1).Call("pay") : Task.CompletedTask;
        };

        JobDescription job = await Jobs.StartAsync(batch);

        Assert.Equal("Completed 2 0 1", await EndOfAsync(job));
        Assert.Equal("1 True 0", await StateAsync(1));
        Assert.Equal(1, await Client.CountProgramsAsync());
        Assert.Equal(0, _store.Count("iridium_tombstone"));
        Assert.Equal(3, await Jobs.ListOutcomesAsync(job.Id).CountAsync());
    }

    [Fact]
    public async Task Calls_that_were_committed_just_before_a_crash_are_counted_and_not_repeated()
    {
        await StartAsync(3, passivates: true);
        _faults.After = operation =>
            operation.Commit is { Results.Count: > 0 } ? new TaskCompletionSource().Task : Task.CompletedTask;

        JobDescription job = await Jobs.StartAsync(Note with { Query = Labelled("status", "open") });
        await TestNode.Until(() => _store.Count("iridium_call") >= 3);
        await _node.CrashAsync();
        await _node.DisposeAsync();
        Assert.Equal(0, _store.Scalar("SELECT succeeded FROM iridium_job"));
        _store.ExpireLeases();
        _node = await TestNode.StartAsync(_store.Location);

        Assert.Equal("Completed 3 0 0", await EndOfAsync(job));
        Assert.Equal("2 False 1", await StateAsync(2));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Each_action_takes_only_the_programs_that_it_applies_to()
    {
        await StartAsync(6, passivates: true);
        CallId waiting = await Program(0).SendAsync("approve", []);
        await Program(3).SendAsync("note", ["fails"]);
        await TestNode.Until(Program(3), order => order.Status == ProgramStatus.Failed);
        await UntilPassivatedAsync();
        _store.Execute("UPDATE iridium_program SET status = 'faulted' WHERE name IN ('order/4', 'order/5')");

        Assert.Equal("Completed 1 0 0", await RunAsync(new Batch(JobAction.Dismiss, Orders)));
        Assert.Equal(ProgramStatus.Idle, (await Program(3).DescribeAsync()).Status);

        Assert.Equal(
            "Completed 1 0 0",
            await RunAsync(new Batch(JobAction.Cancel, Orders with { Status = ProgramStatus.Waiting }))
        );
        var cancelled = await Assert.ThrowsAnyAsync<PythonException>(() => Client.GetResultAsync<object?>(waiting));
        Assert.Contains("CancelledError", cancelled.Message);

        Assert.Equal("Completed 0 1 0", await RunAsync(Note with { Programs = ["order/4", "order/none"] }));
        Assert.Equal("Completed 1 0 0", await RunAsync(new Batch(JobAction.Resume, Labelled("rest", "1"))));
        Assert.Equal("4 False 0", await StateAsync(4));

        Assert.Equal("Completed 4 0 0", await RunAsync(new Batch(JobAction.Terminate, Labelled("size", "large"))));
        Assert.Equal(4, await Client.CountProgramsAsync(Orders with { Status = ProgramStatus.Terminated }));
        Assert.Equal(2, (await Jobs.PreviewAsync(new Batch(JobAction.Terminate, Orders))).Count);
        Assert.Empty((await _node.Cluster.VerifyStoreAsync()).Findings);

        Assert.Equal("Completed 6 0 0", await RunAsync(new Batch(JobAction.Delete, Orders)));
        Assert.Equal(0, _store.Count("iridium_journal"));
        Assert.Equal(6, _store.Count("iridium_outcome"));
    }

    [Fact]
    public async Task A_batch_leaves_out_the_programs_that_are_created_after_its_start()
    {
        await CreateTenantAsync(40);

        Assert.Equal("Completed 40 0 0", await RunAsync(new Batch(JobAction.Call, Orders) { Function = "spread" }));
        Assert.Equal(80, await Client.CountProgramsAsync(Orders));
    }

    [Fact]
    public async Task A_dry_run_calls_copies_on_the_current_version()
    {
        await StartAsync(4, passivates: true);
        await _node.DeployAsync("order", Order.Replace("return len(notes)", "return -len(notes)"));

        BatchPreview notes = await Jobs.PreviewAsync(Note, dryRun: true);
        BatchPreview spread = await Jobs.PreviewAsync(Note with { Function = "spread", Arguments = [] }, dryRun: true);

        Assert.Equal(new JobOutcome("order/0", JobOutcomeStatus.Succeeded, "It would return -1."), notes.Trials[0]);
        Assert.Equal(new JobOutcome("order/3", JobOutcomeStatus.Failed, "ValueError: no notes"), notes.Trials[3]);
        Assert.Contains("place() of 'order/z1'", spread.Trials[1].Detail);
        Assert.Equal(4, await Client.CountProgramsAsync(Orders));
        Assert.Equal("0 False 0", await StateAsync(0));
        Assert.Empty(await Jobs.ListAsync());
    }

    [Fact]
    public async Task A_bad_batch_is_rejected()
    {
        await CreateTenantAsync(1);
        var delete = new Batch(JobAction.Delete, Orders);

        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.StartAsync(delete with { Query = new() }));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            Jobs.StartAsync(delete with { Action = JobAction.DeleteTenant })
        );
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.StartAsync(delete with { Function = "note" }));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            Jobs.StartAsync(delete with { Query = new() { Deployment = "ordr" } })
        );

        Assert.Equal("Completed 0 0 0", await RunAsync(delete with { Programs = [] }));
    }

    [Fact]
    public async Task A_cancelled_batch_stops_and_the_deletion_of_its_deployment_leaves_nothing_of_it()
    {
        await StartAsync(200);
        JobDescription job = await Jobs.StartAsync(Note with { Rate = 1 });
        await TestNode.Until(async () => (await Jobs.GetAsync(job.Id))!.Succeeded > 0);

        Assert.True(await Jobs.CancelAsync(job.Id));
        Assert.StartsWith("Cancelled", await EndOfAsync(job));
        Assert.Equal("99 False 0", await StateAsync(99));

        await RunAsync(new Batch(JobAction.Delete, Orders) { Programs = ["order/177"] });
        await Client.DeleteDeploymentAsync("order");
        Assert.Empty(_store.Search("secret-note"));
        Assert.Equal(0, _store.Count("iridium_outcome"));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task The_outcomes_of_a_batch_are_swept_when_later_jobs_have_displaced_it()
    {
        await StartAsync(2);
        JobDescription first = await Jobs.StartAsync(Note);
        await EndOfAsync(first);
        ProgramStore store = _node.Services.Session.Store!;

        for (int later = 0; later < JobTable.MaxEnded; later++)
        {
            long id = NodeEnvironment.Default.NewAscendingId();
            DateTimeOffset now = _node.Services.Clock.Now;
            JobRecord job = JobRecord.New(id, JobAction.Upgrade, first.Tenant, "order", null, 0, now);
            await store.Jobs.EndAsync(await store.Jobs.StartAsync(job, $"{later}"), JobStatus.Cancelled, null, now);
        }
        await store.Sweeper.SweepAsync(_node.Services.Clock.Now);

        Assert.Null(await Jobs.GetAsync(first.Id));
        Assert.Equal((JobTable.MaxEnded, 0), (_store.Count("iridium_job"), _store.Count("iridium_outcome")));
    }

    [Theory]
    [InlineData(ProgramOrder.Newest, "2 0 3 1")]
    [InlineData(ProgramOrder.Oldest, "1 3 0 2")]
    public async Task Lists_are_sorted_by_time_and_continue_after_a_position(ProgramOrder order, string keys)
    {
        await StartAsync(4, passivates: true);
        _store.Execute(
            $"""
            UPDATE iridium_program SET created_at = CASE name WHEN 'order/0' THEN {TestStore.Time(7)}
                WHEN 'order/2' THEN {TestStore.Time(9)} ELSE {TestStore.Time(5)} END
            """
        );
        var all = new ProgramQuery { Order = order };
        ProgramQuery[] queries =
        [
            all,
            all with
            {
                Deployment = "order",
                Status = ProgramStatus.Idle,
            },
            all with
            {
                Labels = new Dictionary<string, string> { ["status"] = "open" },
            },
        ];
        await Program(3).Call("state");
        await TestNode.Until(Program(3), active => active.Status == ProgramStatus.Idle);

        foreach (ProgramQuery query in queries)
        {
            List<ProgramDescription> listed = await Client.ListProgramsAsync(query).ToListAsync();
            Assert.Equal(keys, string.Join(' ', listed.Select(program => program.Id.Key)));
            for (int index = 0; index < listed.Count; index++)
            {
                ProgramQuery rest = query with { After = query.PositionOf(listed[index]) };
                Assert.Equal(
                    listed.Skip(index + 1).Select(program => program.Id),
                    await Client.ListProgramsAsync(rest).Select(program => program.Id).ToListAsync()
                );
            }
        }
        Assert.Throws<ArgumentException>(() => Client.ListProgramsAsync(all with { After = "order/1" }));
    }

    [Fact]
    public async Task A_filter_by_status_finds_a_program_that_is_passivated_after_its_row_was_read()
    {
        await StartAsync(1, passivates: true);
        _faults.Before = read => read.Subject is ProgramQuery ? Program(0).Call("pay") : Task.CompletedTask;
        _faults.After = read => read.Subject is ProgramQuery ? UntilGoneAsync() : Task.CompletedTask;

        var idle = Client.ListProgramsAsync(Orders with { Status = ProgramStatus.Idle });

        Assert.Single(await idle.ToListAsync());

        Task UntilGoneAsync() => TestNode.Until(Program(0), program => program.Node is null);
    }

    private static ProgramQuery Labelled(string name, string value) =>
        Orders with
        {
            Labels = new Dictionary<string, string> { [name] = value },
        };

    private ProgramHandle Program(int key) => Client.GetProgram("order", $"{key}");

    private Task<string> StateAsync(int key) => Program(key).Call<string>("state");

    private async Task<string> RunAsync(Batch batch) => await EndOfAsync(await Jobs.StartAsync(batch));

    private async Task<string> EndOfAsync(JobDescription job)
    {
        job = await Jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);
        return $"{job.Status} {job.Succeeded} {job.Failed} {job.Skipped}";
    }

    private Task UntilPassivatedAsync() =>
        TestNode.Until(() => _store.Scalar("SELECT COUNT(*) FROM iridium_program WHERE owner IS NOT NULL") == 0);

    private async Task CreateTenantAsync(int orders)
    {
        _tenant = await TestTenant.CreateAsync();
        await PlaceAsync(orders);
    }

    private async Task StartAsync(int orders, bool passivates = false)
    {
        _node = await TestNode.StartAsync(
            _store.Location,
            configure: options =>
                options.Node.PassivateAfter = passivates ? TimeSpan.FromMilliseconds(200) : TimeSpan.FromHours(1),
            build: iridium => _faults.Install(iridium, _store.Location)
        );
        await PlaceAsync(orders);
        if (passivates)
            await UntilPassivatedAsync();
    }

    /// <summary>Places orders whose amounts are their keys.</summary>
    private async Task PlaceAsync(int orders)
    {
        await Client.DeployAsync("order", TestNode.Source(Order, "order.py"));
        await Task.WhenAll(Enumerable.Range(0, orders).Select(key => Program(key).Call("place", key)));
    }
}
