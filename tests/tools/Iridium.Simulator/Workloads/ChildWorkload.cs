using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// For each item, a program starts a child under the same name, calls it, and ends it. Each child must get only its own
/// call.
/// </summary>
internal sealed class ChildWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Parent = """
        import child
        from iridium import Ended, end, start
        log, interruptions = [], 0
        def run(item):
            global interruptions
            try:
                started = start(child, name=f"child-{interruptions}")
                taken = started.take(item)
                end(started)
                if taken != [item]: log.append(f"the child for {item} has taken {taken}")
            except Ended:
                log.append(f"the child for {item} has ended before its call")
            except (TimeoutError, RuntimeError):
                interruptions += 1
        def state(): return log
        """;

    private const string Child = """
        taken = []
        def take(item):
            taken.append(item)
            return taken
        """;

    private static readonly ProgramId ParentId = ProgramId.Create("family", "parent");

    public override Task SetUpAsync()
    {
        var source = new ProgramSource(Parent, "parent.py")
        {
            Modules = new Dictionary<string, PythonModule> { ["child"] = new(Child, "child.py") },
        };
        return Clients.RepeatAsync(null, "the deploy of parent", node =>
            node.Client.ForTenant(ParentId.Tenant).DeployAsync(ParentId.Name, source)
        );
    }

    public override async Task RunAsync()
    {
        while (World.IsBusy)
        {
            await Clients.CallOnceAsync<object?>(ParentId, "run", World.Items.Next());
            await World.DelayAsync(0.1, 5);
        }
    }

    public override async Task CheckAsync()
    {
        string[] log = await Clients.CallOnceAsync<string[]>(ParentId, "state");
        Check(
            log is [] || World.Store.MayHaveLost(TimeSpan.Zero),
            ParentId,
            $"A child gets only the requests that were meant for it, but {log.FirstOrDefault()}."
        );
    }
}
