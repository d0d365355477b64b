using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Workflows fail after their charge, in their own code or in a program that they call, or they get stuck. An operator
/// deploys a fix and retries them. The host checks that no effect gets a second idempotency key, and the programs count
/// how often their calls have run.
/// </summary>
internal sealed class FixWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "fixes";

    private const string Source = """
        import asyncio, host
        from iridium import call, info, instance, label
        log = []
        async def place(item, bug):
            log.append("placed")
            label(role="order")
            await call(host.report, "billed", item)
            if bug == 0: raise KeyError(item)
            await asyncio.sleep(2)
            await asyncio.gather(call(host.report, "picked", item), call(host.report, "invoiced", item))
            if bug == 1: raise KeyError(item)
            log.append(await call(instance(info().deployment, "parcel").post, item, bug))
            if bug == 3: raise KeyError(item)
            await call(instance(info().deployment, "carrier").book, item, bug)
            await call(host.report, "booked", item)
            if bug in (6, 7): await asyncio.Event().wait()  # It is stuck, and does not raise.
            await call(host.report, "delivered", item)
        def book(item, bug):
            if bug == 4: raise KeyError(item)
            log.append("labelled")
            host.report("labelled", item)
            if bug == 5: raise KeyError(item)
        def post(item, bug):
            log.append("packed")
            host.report("packed", item)
            if bug == 2: raise KeyError(item)
            return " ".join(log)
        def state(): return " ".join(log)
        """;

    private const string OpenFailures = "SELECT COUNT(*) FROM iridium_run WHERE program = $1 AND status = 'failed'";

    private static readonly string Fixed = string.Join('\n', Source.Split('\n').Where(line => !line.Contains("raise")));

    private static readonly ProgramId[] Orders =
    [
        .. Enumerable.Range(1, 3).Select(one => ProgramId.Create(Tenant, $"sale{one}")),
    ];

    private readonly Dictionary<ProgramId, (string Item, Bug Bug)> _delivered = [];

    /// <summary>The values of <c>bug</c> in the source. Those below 4 fail in the order or in its own parcel.</summary>
    private enum Bug
    {
        InCarrier = 4,
        InCarrierAfterEffect = 5,
        Stuck = 6,
        StuckAndCancelled = 7,

        /// <summary>The order is moved at any points of its way, with whatever it has in flight.</summary>
        None = 8,
    }

    public override async Task SetUpAsync()
    {
        foreach (ProgramId order in Orders)
            await Clients.DeployAsync(Tenant, order.Name, Source);
    }

    public override Task RunAsync() => Task.WhenAll(Orders.Select(PlaceAsync));

    public override async Task CheckAsync()
    {
        foreach ((ProgramId order, (_, Bug bug)) in _delivered.Where(one => World.Items.IsSafe(one.Value.Item)))
        {
            string state = await Clients.CallOnceAsync<string>(order, "state");
            Check(state == "placed packed", order, $"A retry changes no variable twice, but it has: {state}.");
            string labels = await Clients.CallOnceAsync<string>(CarrierOf(order), "state");
            string expected = bug == Bug.InCarrierAfterEffect ? "labelled labelled" : "labelled";
            Check(labels == expected, order, $"A step is repeated only if asked for, but its callee has: {labels}.");
        }
    }

    private static ProgramId CarrierOf(ProgramId order) => ProgramId.Parse(Tenant, $"{order.Name}/carrier");

    /// <summary>A rewind can lose the call, and a quarantine can fail it in other ways.</summary>
    private bool IsGivenUp(string item) => !World.Items.IsSafe(item) || World.HasQuarantined;

    private async Task PlaceAsync(ProgramId order)
    {
        await SometimeAsync();
        string item = World.Items.Next();
        var bug = (Bug)Random.Next((int)Bug.None + 1);
        await SendAsync(order, "place", [item, (int)bug], new() { IdempotencyKey = item });
        await World.UntilAsync($"'{order.Name}' needs its fix", () => IsGivenUp(item)
            || bug switch
            {
                Bug.None => World.Host.Has("billed", item),
                Bug.Stuck or Bug.StuckAndCancelled => World.Host.Has("booked", item),
                _ => World.Store.Read(OpenFailures, order.Name) > 0,
            });
        if (bug is Bug.InCarrier or Bug.InCarrierAfterEffect && !IsGivenUp(item))
            await SendAsync(CarrierOf(order), "state", [], new() { IdempotencyKey = item });
        if (Random.Chance(0.5))
            await SendAsync(
                order,
                "state",
                [],
                new() { IdempotencyKey = $"later {item}", Delay = TimeSpan.FromDays(3650) }
            );
        await Clients.DeployAsync(Tenant, order.Name, Fixed, new DeployOptions { SkipPlan = true });
        if (IsGivenUp(item) || !await TryRetryAsync(order, item, bug))
            return;
        await World.UntilAsync($"'{order.Name}' has delivered", () =>
            IsGivenUp(item) || World.Host.Has("delivered", item)
        );
        if (!IsGivenUp(item))
            _delivered.Add(order, (item, bug));
    }

    private Task SendAsync(ProgramId program, string function, object[] arguments, CallOptions options) =>
        Clients.RepeatAsync(program.Name, $"{function}({string.Join(", ", arguments)})", node =>
            Clients.HandleOf(node, program).SendAsync(function, arguments, options)
        );

    private async Task<bool> TryRetryAsync(ProgramId order, string item, Bug bug)
    {
        // A node can stall for longer than a move waits for a host function.
        bool isWaiting = bug is Bug.Stuck or Bug.None;
        var options = new RetryOptions
        {
            IdempotencyKey = item,
            Waiting = isWaiting,
            RepeatStep = isWaiting || bug == Bug.InCarrierAfterEffect,
        };
        try
        {
            if (bug == Bug.None)
                await MoveRepeatedlyAsync(order, options);
            else if (bug == Bug.StuckAndCancelled)
                await CancelAndRetryAsync(order, item, options);
            else if (Random.Next(2) == 0)
                return await TryBatchAsync(order, item, options);
            else
                await RetryAsync(order, options);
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

    private Task RetryAsync(ProgramId order, RetryOptions options) =>
        Clients.RepeatAsync(order.Name, "the retry", node => Clients.HandleOf(node, order).RetryAsync(options));

    private async Task MoveRepeatedlyAsync(ProgramId order, RetryOptions options)
    {
        for (int move = 0; move < 4; move++)
        {
            try
            {
                await RetryAsync(order, options with { IdempotencyKey = $"move {move}" });
            }
            catch (RetryRejectedException late)
                when (late.Reason is RetryRejection.NoFailure or RetryRejection.ProgramContinued)
            {
                // The order has ended, or has been faster than each attempt.
            }
            await World.DelayAsync(0.1, 3);
        }
    }

    /// <remarks>A batch cancels exactly once. A repeated request could cancel the call again after its retry.</remarks>
    private async Task CancelAndRetryAsync(ProgramId order, string item, RetryOptions options)
    {
        var all = new ProgramQuery { Deployment = order.Name };
        await RunAsync(
            new Batch(JobAction.Cancel, all) { Programs = [order.Name], IdempotencyKey = $"cancel {item}" },
            item
        );
        while (!IsGivenUp(item))
        {
            try
            {
                await RetryAsync(order, options);
                return;
            }
            catch (RetryRejectedException early) when (early.Reason == RetryRejection.NoFailure)
            {
                await World.DelayAsync(0.1, 1);
            }
        }
    }

    private async Task<JobDescription> RunAsync(Batch batch, string item)
    {
        JobDescription job = await Clients.RetryAsync(null, $"{batch.Action} of all {batch.Query.Deployment}", node =>
            node.Client.ForTenant(Tenant).Jobs.StartAsync(batch)
        );
        string isRunning = $"{StoreChecks.RunningJobs} AND id = {Convert.ToInt64(job.Id, 16)}";
        await World.UntilAsync($"job {job.Id} has ended", () => IsGivenUp(item) || World.Store.Read(isRunning) == 0);
        return job;
    }

    private async Task<bool> TryBatchAsync(ProgramId order, string item, RetryOptions options)
    {
        var query = new ProgramQuery
        {
            Deployment = order.Name,
            Status = options.Waiting ? null : ProgramStatus.Failing,
            Labels = new Dictionary<string, string> { ["role"] = "order" },
        };
        var batch = new Batch(JobAction.Retry, query)
        {
            IdempotencyKey = item,
            Waiting = options.Waiting,
            RepeatStep = options.RepeatStep,
        };
        JobDescription job = await RunAsync(batch, item);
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
