using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// For each item, a shop is blocked on an office, which has a packer call the shop. That is a deadlock only if the
/// office still waits for the packer. A real one must be found, and no other reported.
/// </summary>
internal sealed class DeadlockWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "mall";

    private const string Source = """
        import asyncio, host
        from iridium import call, info, instance, send
        released = asyncio.Event()
        def at(role): return instance("ring", role + info().key[1:])
        def shop(kind, item):
            async def main(): await call(at("o").office, kind, item)
            asyncio.run(main())
        async def office(kind, item):
            packing = asyncio.ensure_future(call(at("p").packer, item))
            if kind == "AwaitsLate": await asyncio.sleep(2)
            if not kind.startswith("Awaits"): await asyncio.wait([packing], timeout=0.5)
            send(at("p").release)
            if kind.startswith("Awaits"): await packing
            if kind == "Lingers": await asyncio.sleep(3)
        async def packer(item):
            await released.wait()
            try:
                at("s").note()
            except (RuntimeError, TimeoutError) as error:
                if "deadlock" in str(error): host.report("deadlock", item)
            host.report("packed", item)
        def release(): released.set()
        def note(): pass
        """;

    private readonly Dictionary<string, (ProgramId Shop, Office Kind)> _rings = [];

    private enum Office
    {
        Awaits,
        AwaitsLate,

        /// <summary>It stops waiting for the packer, and returns.</summary>
        Returns,

        /// <summary>It stops waiting for the packer, and keeps the shop blocked for a while.</summary>
        Lingers,
    }

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "ring", Source);

    public override Task RunAsync() => WhileBusyAsync(3, OrderAsync);

    public override async Task CheckAsync()
    {
        foreach ((string item, (ProgramId shop, Office kind)) in _rings.Where(ring => World.Items.IsSafe(ring.Key)))
        {
            if (World.HasQuarantined)
                return;
            await World.UntilAsync($"the packer of '{shop.Name}' has ended", () => World.Host.Has("packed", item));
            bool isReported = World.Host.Has("deadlock", item);
            if (kind is Office.Returns or Office.Lingers)
                Check(!isReported, shop, $"Only a cycle of waits is a deadlock, but {item} ({kind}) has reported one.");
        }
        if (World.HasQuarantined)
            return;
        // The packer's call can time out before its deadlock is found: under faults, and while tenants take turns.
        // Each attempt is of the same kind, or one kind that is found would excuse the other.
        Office awaiting = Random.Pick(Office.Awaits, Office.AwaitsLate);
        string last;
        do
        {
            last = await OrderAsync(awaiting);
            await World.UntilAsync($"the packer of {last} has ended", () => World.Host.Has("packed", last));
        } while (World.Settings.Slowdown > 1 && !World.Host.Has("deadlock", last));
        Check(World.Host.Has("deadlock", last), _rings[last].Shop, $"A deadlock is found, but that of {last} was not.");
    }

    private Task OrderAsync() => OrderAsync(Random.Pick(Enum.GetValues<Office>()));

    private async Task<string> OrderAsync(Office kind)
    {
        string item = World.Items.Next();
        ProgramId shop = ProgramId.Create(Tenant, "ring", $"s{item[1..^1]}");
        _rings.Add(item, (shop, kind));
        var once = new CallOptions { IdempotencyKey = item };
        await Clients.RepeatAsync(shop.Name, $"shop({item})", node =>
            Clients.HandleOf(node, shop).SendAsync("shop", [$"{kind}", item], once)
        );
        return item;
    }
}
