using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Tests.Retries;

/// <summary>Batches that retry many programs, and what retries cost their tenant.</summary>
public sealed class RetryBatchTests : RetryTestBase
{
    private static readonly Batch RetryAll = new(JobAction.Retry, new ProgramQuery { Deployment = "order" });

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_batch_skips_a_failure_that_is_dismissed_after_its_selection()
    {
        Shop.Faults = new FaultyStore();
        IridiumClient client = await DeployManyAsync(Charging.Replace("place()", "place(n)"), count: 2);
        Shop.Faults.Before = operation =>
            IsHistoryRead(operation) ? client.GetProgram("order", "1").DismissFailuresAsync() : Task.CompletedTask;

        JobDescription job = await client.Jobs.StartAsync(RetryAll with { Rate = 1 });

        Assert.Equal("Completed 0 1 1", await EndOfAsync(job));
    }

    /// <summary>The failure is closed after the step has found the order to match, and before its action.</summary>
    [Theory]
    [InlineData(JobAction.Delete, false, true)]
    [InlineData(JobAction.Delete, true, false)]
    [InlineData(JobAction.Terminate, true, true)]
    [InlineData(JobAction.Terminate, true, false)]
    [Trait("Category", "Long")]
    public async Task A_batch_of_failed_programs_skips_one_whose_failure_is_closed_just_before_the_action(
        JobAction action,
        bool isPassivated,
        bool isRetried
    )
    {
        Shop.Faults = new FaultyStore();
        if (isPassivated)
            Shop.Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(200);
        await FailAsync(Charging);
        await FixAsync(Charging);
        await TestNode.Until(Order, order => order.Version == 2 || isPassivated);
        if (isPassivated)
            await TestNode.Until(() => Shop.Store.Count("iridium_program WHERE owner IS NOT NULL") == 0);
        int checks = 0;
        Shop.Faults.After = operation =>
        {
            bool isCheck = operation.Subject is ProgramQuery { Instances: not null };
            if (!isCheck || Interlocked.Increment(ref checks) > 1)
                return Task.CompletedTask;
            return isRetried ? Order.RetryAsync() : Order.DismissFailuresAsync();
        };

        var failed = new ProgramQuery { Deployment = "order", Status = ProgramStatus.Failing };
        JobDescription job = await Shop.Client.Jobs.StartAsync(new Batch(action, failed));

        Assert.Equal("Completed 0 0 1", await EndOfAsync(job));
        Assert.Equal("placed", await Order.Call<string>("state"));
    }

    [Fact]
    public async Task A_batch_of_idle_programs_skips_one_that_fails_just_before_the_action()
    {
        Shop.Faults = new FaultyStore();
        await Shop.StartAsync();
        await Shop.DeployAsync("order", Header + Charging);
        await Order.Call("state");
        await TestNode.Until(() => Shop.Store.Count("iridium_program WHERE owner IS NOT NULL") == 1);
        int checks = 0;
        Shop.Faults.After = async operation =>
        {
            bool isCheck = operation.Subject is ProgramQuery { Instances: not null };
            if (!isCheck || Interlocked.Increment(ref checks) > 1)
                return;
            await Order.SendAsync("place", []);
            await UntilFailedAsync();
        };

        var idle = new ProgramQuery { Deployment = "order", Status = ProgramStatus.Idle };
        JobDescription job = await Shop.Client.Jobs.StartAsync(new Batch(JobAction.Delete, idle));

        Assert.Equal("Completed 0 0 1", await EndOfAsync(job));
    }

    [Fact]
    public async Task The_copies_of_a_retry_count_toward_the_memory_of_its_tenant()
    {
        Shop.Faults = new FaultyStore();
        await FailAsync(Charging);
        Tenant tenant = await Shop.Node.Services.Tenants.GetAsync(Shop.Client.Tenant);
        int during = 0;
        Shop.Faults.Before = operation =>
        {
            if (IsHistoryRead(operation))
                during = tenant.Memory.Programs;
            return Task.CompletedTask;
        };

        await Order.RetryAsync(new RetryOptions { DryRun = true });

        Assert.Equal((2, 1), (during, tenant.Memory.Programs));
    }

    [Fact]
    public async Task A_damaged_program_fails_alone_in_a_batch()
    {
        Shop.Faults = new FaultyStore();
        string source = Charging.Replace("place()", "place(n)");
        IridiumClient client = await DeployManyAsync(source, count: 3);
        await FixAsync(source);
        long damaged = Shop.Store.Scalar("SELECT MIN(instance) FROM iridium_program");
        Shop.Faults.Before = operation =>
            IsHistoryRead(operation) && damaged.Equals(operation.Subject)
                ? Task.FromException(new StoreDamagedException("Its code is missing."))
                : Task.CompletedTask;

        Assert.Equal("Completed 2 1 0", await EndOfAsync(await client.Jobs.StartAsync(RetryAll)));
    }

    /// <summary>Retries that start together all pass the check of the tenant's fuel before any has paid.</summary>
    [Fact]
    public async Task A_batch_has_few_retries_in_progress()
    {
        const int InProgress = 16;
        Shop.Faults = new FaultyStore();
        IridiumClient client = await DeployManyAsync(Charging.Replace("place()", "place(n)"), InProgress + 4);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Shop.Faults.Before = operation => IsRetry(operation) ? held.Task : Task.CompletedTask;

        JobDescription job = await client.Jobs.StartAsync(RetryAll);
        await TestNode.Until(() => Shop.Faults.Operations.Count(IsRetry) >= InProgress);
        int started = Shop.Faults.Operations.Count(IsHistoryRead);
        held.SetResult();

        Assert.Equal(InProgress, started);
        Assert.Equal($"Completed 0 {InProgress + 4} 0", await EndOfAsync(job));

        static bool IsRetry(FaultyStore.Operation operation) =>
            operation.Commit is { Runs: [{ Status: RunStatus.Retried }, ..] };
    }

    [Fact]
    public async Task A_batch_retries_the_matching_programs_once_and_keeps_each_outcome()
    {
        Shop.NeedsOwnNode = true;
        const string Source = """
            from iridium import label
            async def place(n):
                label(country="AT" if n == 5 else "DE")
                await call(host.step, f"charge {n}")
                raise KeyError("sku")  # bug
                if n == 3: raise ValueError("still wrong")
                await call(host.step, f"ship {n}")
            """;
        IridiumClient client = await DeployManyAsync(Source, count: 6);
        await client.GetProgram("order", "2").CallAsync<string>("state", []);
        await client.GetProgram("order", "4").DismissFailuresAsync();
        await FixAsync(Source);
        var labels = new Dictionary<string, string> { ["country"] = "DE" };
        var batch = new Batch(JobAction.Retry, new ProgramQuery { Deployment = "order", Labels = labels });

        BatchPreview preview = await client.Jobs.PreviewAsync(batch, dryRun: true);
        Assert.Equal(6, Shop.Effects().Length);
        JobDescription job = await client.Jobs.StartAsync(batch);
        await Shop.CrashAsync();
        job = await Shop.Client.Jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);

        string[] expected = ["order/0 Succeeded", "order/1 Succeeded", "order/2 Failed", "order/3 Failed"];
        List<JobOutcome> outcomes = await Shop.Client.Jobs.ListOutcomesAsync(job.Id).ToListAsync();
        Assert.Equal(expected, preview.Trials.Select(trial => $"{trial.Program} {trial.Status}"));
        Assert.Equal(expected, outcomes.Select(outcome => $"{outcome.Program} {outcome.Status}"));
        Assert.Contains("run a call", outcomes[2].Detail);
        Assert.Contains("still wrong", outcomes[3].Detail);
        foreach (string key in (string[])["0", "1"])
            await TestNode.Until(Shop.Client.GetProgram("order", key), _ => Shop.Effects().Contains($"ship {key}"));
        Assert.Equal(6, Shop.Effects().Count(effect => effect.StartsWith("charge", StringComparison.Ordinal)));
        Shop.AssertKeysAreStable();
    }

    private async Task<string> EndOfAsync(JobDescription job)
    {
        job = await Shop.Client.Jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);
        return $"{job.Status} {job.Succeeded} {job.Failed} {job.Skipped}";
    }

    /// <summary>Deploys a workflow, and waits until it has failed in a number of instances.</summary>
    private async Task<IridiumClient> DeployManyAsync(string source, int count)
    {
        await Shop.StartAsync();
        await Shop.DeployAsync("order", Header + source);
        for (int key = 0; key < count; key++)
        {
            ProgramHandle order = Shop.Client.GetProgram("order", $"{key}");
            await order.SendAsync("place", [key]);
            await TestNode.Until(order, failed => failed.OpenFailures == 1);
        }
        return Shop.Client;
    }
}
