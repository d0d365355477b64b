using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// For each item, a client or a program has a clerk charge it, and an operator deletes that clerk while copies of the
/// request may still be on their way. Somebody may then create a successor. A bank counts the charges, and no item may
/// have two.
/// </summary>
/// <remarks>
/// A host function could not count them: a call that runs again in a successor has the same cause, so its host calls
/// look like harmless repetitions.
/// </remarks>
internal sealed class SuccessorWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "office";

    private const string Bank = """
        import host
        charges = []
        def charge(item):
            charges.append(item)
            if charges.count(item) == 1: host.report("charged", item)
        def state(): return charges
        """;

    private const string Clerk = """
        import asyncio
        from iridium import instance, send
        async def charge(item, seconds):
            send(instance("bank").charge, item)
            await asyncio.sleep(seconds)
        def ping(): pass
        """;

    private const string Boss = """
        import host, temp
        from iridium import Ended, call, instance, send, start
        async def awaits(clerk, item, seconds):
            try:
                await call(instance(*clerk.split("/")).charge, item, seconds)
            except Ended:
                pass
            host.report("awaited", item)
        def blocks(clerk, item, seconds):
            try:
                instance(*clerk.split("/")).charge(item, seconds)
            except (Ended, TimeoutError):
                pass
        def sends(clerk, item, seconds):
            send(instance(*clerk.split("/")).charge, item, seconds)
        def starts(clerk, item, seconds):
            try:
                start(temp, name=clerk)
            except (RuntimeError, TimeoutError):
                pass
        """;

    private const string Temp = """
        import time
        from iridium import instance, me, send
        send(instance("bank").charge, repr(me()))
        time.sleep(2)
        """;

    private static readonly ProgramId BankId = ProgramId.Create(Tenant, "bank");

    private readonly List<Order> _orders = [];

    private enum Caller
    {
        Client,
        ClientWithKey,
        Awaits,
        Blocks,
        Sends,
        Starts,
    }

    /// <param name="Charge">What the bank notes for it.</param>
    private sealed record Order(string Item, string Charge, Caller Caller, ProgramId Clerk, bool IsDeleted);

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "bank", Bank);
        await Clients.DeployAsync(Tenant, "clerk", Clerk);
        var boss = new ProgramSource(Boss, "boss.py")
        {
            Modules = new Dictionary<string, PythonModule> { ["temp"] = new(Temp, "temp.py") },
        };
        await Clients.RepeatAsync(null, "the deploy of boss", node =>
            node.Client.ForTenant(Tenant).DeployAsync("boss", boss)
        );
    }

    public override Task RunAsync() => WhileBusyAsync(1, OrderAsync);

    public override async Task CheckAsync()
    {
        List<Order> safe = _orders.FindAll(order => World.Items.IsSafe(order.Item));
        foreach (Order order in safe.Where(one => one is { IsDeleted: false, Caller: not Caller.Client }))
            await World.UntilAsync($"'{order.Clerk.Name}' has charged {order.Item}", () => IsCharged(order));
        // A passivated boss asks for its result much later, and only that can bring its clerk back.
        foreach (Order order in safe.Where(one => one.Caller == Caller.Awaits))
            await World.UntilAsync($"the call for {order.Item} has ended", () => World.Host.Has("awaited", order.Item));
        await World.DelayAsync(5, 10);
        string[] charges = await Clients.CallOnceAsync<string[]>(BankId, "state");
        foreach (Order order in safe)
            Check(
                charges.Count(charge => charge == order.Charge) <= 1,
                order.Clerk,
                $"A request for a deleted program never runs in its successor, but {order.Item} ({order.Caller}) has."
            );
    }

    private bool IsCharged(Order order) => World.Host.Has("charged", order.Charge);

    private async Task OrderAsync()
    {
        string item = World.Items.Next();
        Caller caller = Random.Pick(Enum.GetValues<Caller>());
        string key = item[1..^1];
        bool hasOwnDeployment = caller != Caller.Starts && Random.Chance(0.15);
        ProgramId clerk =
            caller == Caller.Starts
                ? ProgramId.Create(Tenant, $"temp-{key}")
                : ProgramId.Create(Tenant, hasOwnDeployment ? $"agency-{key}" : "clerk", key);
        string charge = caller == Caller.Starts ? $"<program {clerk.Name}>" : item;
        var order = new Order(item, charge, caller, clerk, Random.Chance(0.8));
        _orders.Add(order);
        try
        {
            if (hasOwnDeployment)
                await Clients.DeployAsync(Tenant, clerk.Deployment, Clerk);
            await RequestAsync(order, ProgramId.Create(Tenant, "boss", key));
            if (order.IsDeleted)
                await DeleteAsync(order, hasOwnDeployment);
        }
        // A rewind can take back the order's own deployment.
        catch (ProgramNotFoundException) when (hasOwnDeployment) { }
    }

    private async Task RequestAsync(Order order, ProgramId boss)
    {
        int seconds = Random.Pick(0, 3, 20);
        switch (order.Caller)
        {
            case Caller.Client:
                SimulatedNode picked = await Clients.PickNodeAsync();
                var brief = new CallOptions { Timeout = Random.Between(0.05, 15) };
                _ = Clients.HandleOf(picked, order.Clerk).CallAsync<object?>("charge", [order.Item, seconds], brief);
                break;
            // The attempts that time out leave copies behind. One that began after the deletion would be a new call.
            case Caller.ClientWithKey:
                await Clients.RepeatAsync(order.Clerk.Name, $"charge({order.Item})", node =>
                {
                    var keyed = new CallOptions { IdempotencyKey = order.Item, Timeout = Random.Between(0.05, 5) };
                    return Clients.HandleOf(node, order.Clerk).CallAsync<object?>("charge", [order.Item, 0], keyed);
                });
                break;
            default:
                var once = new CallOptions { IdempotencyKey = order.Item };
                string function = order.Caller.ToString().ToLowerInvariant();
                await Clients.RepeatAsync(boss.Name, $"{function}({order.Item})", node =>
                    Clients.HandleOf(node, boss).SendAsync(function, [order.Clerk.Name, order.Item, seconds], once)
                );
                break;
        }
    }

    private async Task DeleteAsync(Order order, bool deletesDeployment)
    {
        while (World.IsBusy && !IsCharged(order) && Random.Chance(0.99))
            await World.DelayAsync(0.01, 0.5);
        await World.DelayAsync(0.01, 10);
        string deployment = order.Clerk.Deployment;
        if (deletesDeployment)
        {
            await Clients.RepeatAsync(order.Clerk.Name, "the deletion of its deployment", node =>
                node.Client.ForTenant(Tenant).StartDeleteDeploymentAsync(deployment)
            );
            await Clients.DeployAsync(Tenant, deployment, Clerk);
        }
        else
        {
            await Clients.RepeatAsync(order.Clerk.Name, "the deletion", node =>
                Clients.HandleOf(node, order.Clerk).DeleteAsync()
            );
        }
        if (order.Caller == Caller.Starts || Random.Chance(0.5))
            return;
        try
        {
            await Clients.CallOnceAsync<object?>(order.Clerk, "ping");
        }
        // An attempt to delete that was given up can still take effect.
        catch (ProgramEndedException) { }
    }
}
