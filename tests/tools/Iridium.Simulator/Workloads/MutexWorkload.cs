using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Workflows compete for a mutex in another program, and give up after a while. A cancellation that meets a success
/// must neither lose the lock nor give it to two.
/// </summary>
internal sealed class MutexWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "locks";

    private const string Mutex = """
        import asyncio
        lock = asyncio.Lock()
        log = []
        async def acquire(item):
            await lock.acquire()
            log.append(item)
        def release(item):
            log.append(item)
            if lock.locked(): lock.release()
        def state(): return log
        """;

    private const string User = """
        import asyncio, host
        from iridium import call, instance
        async def work(item, patience):
            mutex = instance("mutex")
            try:
                await asyncio.wait_for(call(mutex.acquire, item), patience)
                await asyncio.sleep(patience / 2)
                await call(mutex.release, item)
            except TimeoutError:
                pass
            finally:
                await call(host.report, "worked", item)
        """;

    private static readonly ProgramId MutexId = ProgramId.Create(Tenant, "mutex");

    private readonly List<(ProgramId User, string Item)> _started = [];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "mutex", Mutex);
        await Clients.DeployAsync(Tenant, "user", User);
    }

    public override async Task RunAsync()
    {
        await WhileBusyAsync(1, StartAsync);
        await World.FaultsOver;
        foreach ((ProgramId user, string item) in _started.Where(one => World.Items.IsSafe(one.Item)))
            await World.UntilAsync($"the work {item} of '{user.Name}' has ended", () => World.Host.Has("worked", item));
    }

    public override async Task CheckAsync()
    {
        // A rewind can take back a release, and the quarantine of the mutex makes one fail.
        if (World.HasQuarantined || !_started.TrueForAll(one => World.Items.IsSafe(one.Item)))
            return;
        string[] log = await Clients.CallOnceAsync<string[]>(MutexId, "state");
        Check(
            log.Chunk(2).All(turn => turn is [var acquired, var released] && acquired == released),
            MutexId,
            $"Whoever acquires a mutex learns that, and releases it, but its turns are {string.Concat(log)}."
        );
    }

    private async Task StartAsync()
    {
        string item = World.Items.Next();
        var user = ProgramId.Create(Tenant, "user", $"{Random.Next(4)}");
        object[] arguments = [item, Random.Between(0.005, 5).TotalSeconds];
        await Clients.RepeatAsync(user.Name, $"work({item})", node =>
            Clients.HandleOf(node, user).SendAsync("work", arguments, new() { IdempotencyKey = item })
        );
        _started.Add((user, item));
    }
}
