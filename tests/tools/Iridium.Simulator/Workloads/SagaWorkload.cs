using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Each order is a workflow of its own: it reserves stock in another program, waits, charges, and gives the stock back
/// if the charge is declined. It then ends itself, and a watch reports that.
/// </summary>
internal sealed class SagaWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "shop";

    private const string Stock = """
        import asyncio, host
        log = []
        async def note(what, item):
            await asyncio.sleep(len(log) % 3)
            log.append(f"{what} {item}")
        def closed(item):
            log.append(f"closed {item}")
            host.report("closed", item)
        def state(): return log
        """;

    private const string Order = """
        import asyncio, host
        from iridium import HostError, call, end, instance, me, watch
        async def place(item, charge, seconds):
            stock = instance("stock")
            watch(me(), stock.closed, item)
            try:
                await call(stock.note, "reserved", item)
                await asyncio.sleep(seconds)
                try:
                    await call(host.report, charge, item)
                except HostError:
                    await call(stock.note, "returned", item)
            except (TimeoutError, RuntimeError):
                await call(host.report, "abandoned", item)
            end(me())
        """;

    private static readonly ProgramId StockId = ProgramId.Create(Tenant, "stock");

    private readonly List<(string Item, bool IsDeclined)> _orders = [];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "stock", Stock);
        await Clients.DeployAsync(Tenant, "order", Order);
    }

    public override async Task RunAsync()
    {
        await WhileBusyAsync(3, PlaceAsync);
        await World.FaultsOver;
        foreach ((string item, _) in _orders.Where(order => World.Items.IsSafe(order.Item)))
            await World.UntilAsync($"'{OrderOf(item).Name}' has closed", () => World.Host.Has("closed", item));
    }

    public override async Task CheckAsync()
    {
        string[] log = await Clients.CallOnceAsync<string[]>(StockId, "state");
        foreach ((string item, bool isDeclined) in _orders.Where(order => World.Items.IsSafe(order.Item)))
        {
            // Only the quarantine of the stock makes a call to it fail.
            if (World.HasQuarantined && World.Host.Has("abandoned", item))
                continue;
            string steps = string.Join(", ", log.Where(line => line.EndsWith(item, StringComparison.Ordinal)));
            string expected = $"reserved {item}, {(isDeclined ? $"returned {item}, " : "")}closed {item}";
            Check(steps == expected, OrderOf(item), $"Each step of a saga happens once, but its steps are: {steps}.");
            Check(World.Host.Has(isDeclined ? "declined" : "paid", item), OrderOf(item), "It was never charged.");
        }
    }

    private static ProgramId OrderOf(string item) => ProgramId.Create(Tenant, "order", item.Trim('<', '>'));

    private async Task PlaceAsync()
    {
        string item = World.Items.Next();
        bool isDeclined = Random.Chance(0.3);
        object[] arguments = [item, isDeclined ? "declined" : "paid", Random.Next(12)];
        await Clients.RepeatAsync(OrderOf(item).Name, $"place({item})", node =>
            Clients.HandleOf(node, OrderOf(item)).SendAsync("place", arguments, new() { IdempotencyKey = item })
        );
        _orders.Add((item, isDeclined));
    }
}
