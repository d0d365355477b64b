using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Makes one attempt to delete a deployment or a tenant whose programs have timers. Either all of it must be gone
/// afterwards, or none.
/// </summary>
internal sealed class DeletionWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "leaving";

    private const string Source = """
        from iridium import send
        log = []
        def add(item):
            log.append(item)
            send(_tick, after=9)
        def _tick(): send(_tick, after=9)
        def state(): return log
        """;

    private readonly Dictionary<ProgramId, string> _items = [];
    private bool _isAcknowledged;

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "clock", Source);
        for (int key = Random.Next(2, 7); key > 0; key--)
        {
            ProgramId program = ProgramId.Create(Tenant, "clock", $"{key}");
            // All journals are searched for this text, and a short one can occur in another by chance.
            _items.Add(program, $"{World.Items.Next()} of a clock");
            await Clients.CallOnceAsync<object?>(program, "add", _items[program]);
        }
    }

    public override async Task RunAsync()
    {
        await SometimeAsync();
        SimulatedNode node = await Clients.PickNodeAsync();
        TimeSpan began = Now;
        bool deletesTenant = Random.Chance(0.5);
        World.Log.Write($"{node}", $"deletes the {(deletesTenant ? "tenant" : "deployment")} of the clocks");
        // A rate of one program a second leaves time for faults during the job.
        Task<JobDescription?> deletion = deletesTenant
            ? node.Tenants.StartDeleteAsync(Tenant, programsPerSecond: 1)
            : node.Client.ForTenant(Tenant).StartDeleteDeploymentAsync("clock", programsPerSecond: 1);
        try
        {
            await Clients.OnAsync(node, deletion);
        }
        catch (Exception failure) when (Clients.IsTransient(failure, began))
        {
            return;
        }
        TimeSpan ended = Now;
        bool isFound = await IsCallableAsync(_items.Keys.First());
        await World.FaultsOver;
        _isAcknowledged = !World.Store.MayHaveLost(began);
        Check(
            !(isFound && _isAcknowledged),
            _items.Keys.First(),
            $"A deleted program cannot be called, but it has answered after {ended.TotalSeconds:0.000} s."
        );
    }

    public override async Task CheckAsync()
    {
        await World.UntilAsync("all jobs have ended", () => World.Store.Read(StoreChecks.RunningJobs) == 0);
        bool[] found = await Task.WhenAll(_items.Keys.Select(IsCallableAsync));
        bool isDeleted = _isAcknowledged || found.Contains(false);
        if (!isDeleted)
            return;
        foreach (((ProgramId program, string item), bool isFound) in _items.Zip(found))
        {
            Check(!isFound, program, "A deletion takes all programs or none, but this one has survived.");
            Check(!World.Store.HasJournaled(item), program, "Deleted means gone, but its journal is in the store.");
        }
        await Clients.DeployAsync(Tenant, "clock", Source);
        string[] log = await Clients.CallOnceAsync<string[]>(_items.Keys.First(), "state");
        Check(log is [], _items.Keys.First(), "What takes a deleted name starts empty, but it has the old state.");
    }

    private async Task<bool> IsCallableAsync(ProgramId program)
    {
        return await Clients.RetryAsync(program.Name, "state()", async node =>
        {
            try
            {
                return await Clients.HandleOf(node, program).CallAsync<string[]>("state", []) is [_];
            }
            catch (Exception gone) when (gone is ProgramNotFoundException or ProgramEndedException)
            {
                return false;
            }
        });
    }
}
