using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Workflows fail after their charge, in their own code or in a program that they call. An operator deploys a fix and
/// retries them. The host checks that no effect gets a second idempotency key.
/// </summary>
internal sealed class FixWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "fixes";

    private const string Source = """
        import asyncio, host
        from iridium import call, info, instance
        log = []
        async def place(item, bug):
            log.append("placed")
            await call(host.report, "billed", item)
            if bug == 0: raise KeyError(item)
            await asyncio.sleep(2)
            await asyncio.gather(call(host.report, "picked", item), call(host.report, "invoiced", item))
            if bug == 1: raise KeyError(item)
            log.append(await call(instance(info().deployment, "parcel").post, item, bug))
            if bug == 3: raise KeyError(item)
            await call(host.report, "delivered", item)
        def post(item, bug):
            log.append("packed")
            host.report("packed", item)
            if bug == 2: raise KeyError(item)
            return " ".join(log)
        def state(): return " ".join(log)
        """;

    private const string OpenFailures =
        "SELECT COUNT(*) FROM iridium_program WHERE name = $1 AND unobserved_failures > dismissed_failures";

    private static readonly string Fixed = string.Join('\n', Source.Split('\n').Where(line => !line.Contains("raise")));

    private static readonly ProgramId[] Orders =
    [
        .. Enumerable.Range(1, 3).Select(one => ProgramId.Create(Tenant, $"sale{one}")),
    ];

    private readonly Dictionary<ProgramId, string> _delivered = [];

    public override async Task SetUpAsync()
    {
        foreach (ProgramId order in Orders)
            await Clients.DeployAsync(Tenant, order.Name, Source);
    }

    public override Task RunAsync() => Task.WhenAll(Orders.Select(PlaceAsync));

    public override async Task CheckAsync()
    {
        foreach ((ProgramId order, _) in _delivered.Where(one => World.Items.IsSafe(one.Value)))
        {
            string state = await Clients.CallOnceAsync<string>(order, "state");
            Check(state == "placed packed", order, $"A retry changes no variable twice, but it has: {state}.");
        }
    }

    /// <summary>A rewind can lose the call, and a quarantine can fail it in other ways.</summary>
    private bool IsGivenUp(string item) => !World.Items.IsSafe(item) || World.HasQuarantined;

    private async Task PlaceAsync(ProgramId order)
    {
        await SometimeAsync();
        string item = World.Items.Next();
        object[] arguments = [item, Random.Next(4)];
        await Clients.RepeatAsync(order.Name, $"place({item})", node =>
            Clients.HandleOf(node, order).SendAsync("place", arguments, new() { IdempotencyKey = item })
        );
        await World.UntilAsync($"'{order.Name}' has failed", () =>
            IsGivenUp(item) || World.Store.Read(OpenFailures, order.Name) > 0
        );
        await Clients.DeployAsync(Tenant, order.Name, Fixed, new DeployOptions { SkipPlan = true });
        if (IsGivenUp(item) || !await TryRetryAsync(order, item))
            return;
        await World.UntilAsync($"'{order.Name}' has delivered", () =>
            IsGivenUp(item) || World.Host.Has("delivered", item)
        );
        if (!IsGivenUp(item))
            _delivered.Add(order, item);
    }

    private async Task<bool> TryRetryAsync(ProgramId order, string item)
    {
        try
        {
            if (Random.Next(2) == 0)
                return await TryBatchAsync(order, item);
            await Clients.RepeatAsync(order.Name, "the retry", node =>
                Clients.HandleOf(node, order).RetryAsync(new RetryOptions { IdempotencyKey = item })
            );
            return true;
        }
        catch (IridiumException refused) when (refused is RetryRejectedException or ProgramNotFoundException)
        {
            Check(IsGivenUp(item), order, $"Nothing forbids its retry, but: {refused.Message}");
            return false;
        }
        catch (JobNotFoundException) when (IsGivenUp(item))
        {
            return false;
        }
    }

    private async Task<bool> TryBatchAsync(ProgramId order, string item)
    {
        var failed = new ProgramQuery { Deployment = order.Name, Status = ProgramStatus.Failed };
        var batch = new Batch(JobAction.Retry, failed) { Where = "'placed' in log", IdempotencyKey = item };
        JobDescription job = await Clients.RetryAsync(null, $"the retry of all {order.Name}", node =>
            node.Client.ForTenant(Tenant).Jobs.StartAsync(batch)
        );
        string isRunning = $"{StoreChecks.RunningJobs} AND id = {Convert.ToInt64(job.Id, 16)}";
        await World.UntilAsync($"job {job.Id} has ended", () => IsGivenUp(item) || World.Store.Read(isRunning) == 0);
        if (IsGivenUp(item))
            return false;
        List<JobOutcome> outcomes = await Clients.RetryAsync(null, "the outcomes", node =>
            node.Client.ForTenant(Tenant).Jobs.ListOutcomesAsync(job.Id).ToListAsync().AsTask()
        );
        bool isRetried = outcomes is [{ Status: JobOutcomeStatus.Succeeded }];
        Check(isRetried || IsGivenUp(item), order, $"A batch retries it once, but: {string.Join(", ", outcomes)}");
        return isRetried;
    }
}
