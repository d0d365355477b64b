using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// A slow job upgrades passivated instances that nothing else activates. It must count each exactly once, whichever
/// nodes run its steps.
/// </summary>
internal sealed class JobWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "fleet";

    private const string Deployment = "meter";

    private const string Instances = """
        SELECT COUNT(*) FROM iridium_program p JOIN iridium_origin o ON o.id = p.origin WHERE o.deployment = $1
        """;

    private readonly int _count = world.Random.Next(8, 20);
    private TimeSpan _began;

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, Deployment, "def edition(): return 1");
        await Task.WhenAll(Enumerable.Range(0, _count).Select(StartAsync));
        // An active instance would be upgraded by the deploy.
        await World.UntilAsync("the meters are passivated", () => CountInstances("p.owner IS NULL") == _count);
        await Clients.DeployAsync(Tenant, Deployment, "def edition(): return 2", new DeployOptions { SkipPlan = true });
    }

    public override async Task RunAsync()
    {
        await World.DelayAsync(0.1, 10);
        _began = Now;
        await Clients.RepeatAsync(null, "the start of the job", node =>
            node.Client.ForTenant(Tenant).GetDeploymentHandle(Deployment).StartUpgradeAsync(instancesPerSecond: 1)
        );
    }

    public override async Task CheckAsync()
    {
        await World.UntilAsync("all jobs have ended", () => World.Store.Read(StoreChecks.RunningJobs) == 0);
        IReadOnlyList<JobDescription> jobs = await Clients.RetryAsync(null, "the jobs", node =>
            node.Client.ForTenant(Tenant).Jobs.ListAsync()
        );
        // An attempt that the client has given up can start a second job.
        if (World.Store.MayHaveLost(_began) || jobs is not [var job])
            return;
        long upgraded = CountInstances("o.version = 2");
        World.Log.Check(
            job.Status == (job.Failed > 0 ? JobStatus.Failed : JobStatus.Completed)
                && job.Processed == _count
                && job.Succeeded <= upgraded,
            null,
            $"A job counts each program once, but of {_count} instances {upgraded} are upgraded, and it is {job}."
        );
    }

    private long CountInstances(string condition) => World.Store.Read($"{Instances} AND {condition}", Deployment);

    private Task StartAsync(int key)
    {
        var meter = ProgramId.Create(Tenant, Deployment, $"{key}");
        return Clients.RepeatAsync(meter.Name, "the start", node => Clients.HandleOf(node, meter).StartAsync());
    }
}
