using Iridium.Actors.Client;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// For each item, a parent awaits a child, whose call an operator ends in one of several ways. Nothing calls the parent
/// again, and it must continue at once.
/// </summary>
/// <remarks>
/// A parent that is not woken continues too, when it asks again by itself. Only a deadline tells the two apart, and a
/// deadline holds only without faults. So it counts from the checks, and half of the calls end only then.
/// </remarks>
internal sealed class WakeWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "nursery";

    private const string Source = """
        import host
        from iridium import call, end, instance, me, until
        way = None
        async def parent(child, item):
            try:
                await call(instance("nest", child).child, item)
            except BaseException:
                pass
            host.report("continued", item)
        async def child(item):
            host.report("waiting", item)
            await until(lambda: way)
            if way == "Raises": raise KeyError(item)
        def finish(how):
            global way
            if how == "Ends": end(me())
            else: way = how
        """;

    private readonly List<Family> _families = [];

    /// <summary>The store can be slow, and a node can have room for only five programs, or one worker.</summary>
    private TimeSpan Deadline => TimeSpan.FromSeconds(6) * World.Settings.Slowdown;

    private enum Way
    {
        Returns,
        Raises,
        Ends,
        Cancelled,
        Terminated,
        Restored,
        Deleted,
    }

    private sealed record Family(string Item, ProgramId Parent, ProgramId Child, Way Way)
    {
        public bool HasEnded { get; set; }
    }

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "nest", Source);

    public override Task RunAsync() => WhileBusyAsync(2, FoundAsync);

    public override async Task CheckAsync()
    {
        // The caller of a quarantined program gets an error, and never learns of the call's real end.
        if (World.HasClockJumped || World.HasQuarantined)
            return;
        // A family that is still starting would compete for the tenant's places while the deadline runs.
        List<Family> safe = _families.FindAll(one => World.Items.IsSafe(one.Item));
        foreach (Family family in safe)
            await World.UntilAsync($"'{family.Child.Name}' waits", () => World.Host.Has("waiting", family.Item));
        foreach (Family family in safe.Take(6))
        {
            if (!family.HasEnded)
                await EndAsync(family);
            TimeSpan ended = Now;
            await World.UntilAsync($"'{family.Parent.Name}' continues", () =>
                World.Host.Has("continued", family.Item) || Now - ended > Deadline
            );
            Check(
                World.Host.Has("continued", family.Item),
                family.Parent,
                $"A parent continues when its child's call ends, but that of {family.Item} ({family.Way}) sleeps on."
            );
        }
    }

    private async Task FoundAsync()
    {
        string item = World.Items.Next();
        ProgramId parent = ProgramId.Create(Tenant, "nest", $"parent-{item[1..^1]}");
        ProgramId child = ProgramId.Create(Tenant, "nest", $"child-{item[1..^1]}");
        await Clients.RepeatAsync(child.Name, "its start", node => Clients.HandleOf(node, child).StartAsync());
        var family = new Family(item, parent, child, Random.Pick(Enum.GetValues<Way>()));
        _families.Add(family);
        var once = new CallOptions { IdempotencyKey = item };
        await Clients.RepeatAsync(parent.Name, $"parent({item})", node =>
            Clients.HandleOf(node, parent).SendAsync("parent", [child.Key, item], once)
        );
        await SometimeAsync();
        if (!World.IsBusy || !World.Host.Has("waiting", item) || Random.Chance(0.3))
            return;
        try
        {
            await EndAsync(family);
        }
        // A rewind can take back the child or its call, and a repetition can find the child ended.
        catch (Exception gone) when (gone is ProgramNotFoundException or ProgramEndedException) { }
    }

    private async Task EndAsync(Family family)
    {
        await Clients.RepeatAsync(family.Child.Name, $"the end of its call ({family.Way})", async node =>
        {
            ProgramHandle child = Clients.HandleOf(node, family.Child);
            try
            {
                await (
                    family.Way switch
                    {
                        Way.Cancelled => CancelAsync(node, child),
                        Way.Terminated => child.TerminateAsync(),
                        Way.Restored => child.RestoreAsync(RestorePoint.AtEntry(1)),
                        Way.Deleted => child.DeleteAsync(),
                        _ => child.SendAsync("finish", [$"{family.Way}"]),
                    }
                );
            }
            // An earlier attempt has ended the child.
            catch (ProgramEndedException) { }
            catch (ProgramRejectedException interfered)
            {
                throw new NodeUnavailableException(interfered.Message);
            }
        });
        family.HasEnded = true;
    }

    private static async Task CancelAsync(SimulatedNode node, ProgramHandle child)
    {
        ProgramDescription description = (await child.InspectAsync()).Description;
        // Only a task that waits is listed. After a crash, the child can still be in its call of the host.
        if (description is { Status: ProgramStatus.Running, Tasks: [] })
            throw new NodeUnavailableException("The child does not wait yet.");
        foreach (ProgramTask task in description.Tasks)
            await node.Client.ForTenant(Tenant).CancelAsync(CallId.Parse(task.Call!));
    }
}
