using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Calls programs that have no journal. One can be lost with its node or its worker, but for no other reason. Its
/// callers must then be told, and no call may run twice.
/// </summary>
internal sealed class InMemoryWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        seen = set()
        def add(item):
            is_new = item not in seen
            seen.add(item)
            return is_new
        """;

    /// <summary>The node of each program that has answered.</summary>
    private readonly Dictionary<ProgramId, SimulatedNode> _homes = [];

    /// <summary>
    /// The key of each of several programs, which spread over the nodes. It changes when one is lost.
    /// </summary>
    private readonly int[] _keys = [0, 1000, 2000];

    public override Task SetUpAsync() =>
        Clients.DeployAsync(ProgramId.DefaultTenant, "cache", Source, new DeployOptions { IsDurable = false });

    public override Task RunAsync() => WhileBusyAsync(1, AddAsync);

    public override Task CheckAsync() => Task.CompletedTask;

    private async Task AddAsync()
    {
        int index = Random.Next(_keys.Length);
        int key = _keys[index];
        ProgramId cache = ProgramId.Create(ProgramId.DefaultTenant, "cache", $"{key}");
        string item = World.Items.Next();
        bool? isNew = await Clients.RetryAsync<bool?>(cache.Name, $"add({item})", async node =>
        {
            if (IsCutOff(cache))
                return null;
            try
            {
                return await Clients
                    .HandleOf(node, cache)
                    .CallAsync<bool>("add", [item], new() { IdempotencyKey = item });
            }
            catch (ProgramEndedException)
            {
                CheckLoss(cache);
                return null;
            }
            catch (ProgramRejectedException)
            {
                return null;
            }
        });
        Check(
            isNew != false || !World.Items.IsSafe(item),
            cache,
            $"Each call takes effect once, but {item} has twice."
        );
        if (isNew is null)
            _keys[index] = Math.Max(_keys[index], key + 1);
        if (isNew is not null && OwnerOf(cache) is { } home)
            _homes.TryAdd(cache, home);
    }

    private SimulatedNode? OwnerOf(ProgramId cache)
    {
        long owner = World.Store.Read("SELECT owner FROM iridium_program WHERE name = $1", cache.Name);
        return World.AllNodes.Find(node => node.Id == owner);
    }

    /// <summary>
    /// One node may never reach the store again. Its in-memory programs cannot move, and they need the store for the
    /// results of keyed calls, and to report their loss.
    /// </summary>
    private bool IsCutOff(ProgramId cache) =>
        !World.IsBusy && OwnerOf(cache) is { StoreOutage: not SimulatedStore.Outage.None };

    private void CheckLoss(ProgramId cache)
    {
        // After a rewind, all nodes drop all their activations.
        if (_homes.TryGetValue(cache, out SimulatedNode? home) && !World.Store.MayHaveLost(TimeSpan.Zero))
            Check(home.MayHaveLostMemory, cache, $"An in-memory program stays with its node, but {home} has lost it.");
    }
}
