using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Impatient clients call one program, and retry with their idempotency keys as the documentation advises. Their
/// retries must not add up, even if they reach the program through two nodes at once.
/// </summary>
internal sealed class RetryWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        seen = {}
        def add(item):
            seen[item] = seen.get(item, 0) + 1
        def state(): return seen
        """;

    private static readonly ProgramId Counter = ProgramId.Create(ProgramId.DefaultTenant, "counter");

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(300);

    private readonly List<(string Item, TimeSpan BeganAt, TimeSpan EndedAt)> _added = [];

    public override Task SetUpAsync() => Clients.DeployAsync(Counter.Tenant, Counter.Name, Source);

    public override Task RunAsync() => Task.WhenAll(Enumerable.Range(0, Random.Next(2, 12)).Select(_ => AddAsync()));

    public override async Task CheckAsync()
    {
        if (_added.FindAll(one => !World.Store.MayHaveLost(one.BeganAt, one.EndedAt)) is [_, ..] kept)
            await ReuseKeyAsync(Random.Pick(kept).Item);
        var seen = await Clients.CallOnceAsync<Dictionary<string, int>>(Counter, "state");
        foreach ((string item, TimeSpan began, TimeSpan ended) in _added)
        {
            int times = seen.GetValueOrDefault(item);
            bool isRight = times == 1 || (times == 0 && World.Store.MayHaveLost(began, ended));
            Check(isRight, Counter, $"An idempotency key runs its call once, but {item} has run {times} times.");
        }
    }

    private async Task AddAsync()
    {
        while (World.IsBusy)
        {
            string item = World.Items.Next();
            TimeSpan began = Now;
            var options = new CallOptions
            {
                IdempotencyKey = item,
                Timeout = Patience + 4 * TimeSpan.FromSeconds(World.Settings.MaxStoreLatency),
            };
            Task first = CallAsync(item, options);
            if (Random.Chance(0.5))
            {
                await World.DelayAsync(0.0001, 2 * World.Settings.MaxStoreLatency);
                await CallAsync(item, options);
            }
            await first;
            _added.Add((item, began, Now));
            await World.DelayAsync(0.1, 5);
        }
    }

    private Task CallAsync(string item, CallOptions options) =>
        Clients.RepeatAsync(Counter.Name, $"add({item})", node =>
            Clients.HandleOf(node, Counter).CallAsync<object?>("add", [item], options)
        );

    private async Task ReuseKeyAsync(string key)
    {
        try
        {
            await CallAsync("another item", new CallOptions { IdempotencyKey = key });
            Check(false, Counter, $"Reusing a key for other arguments is an error, but not for {key}.");
        }
        catch (IdempotencyKeyConflictException)
        {
            World.Log.Write("client", $"cannot reuse the key {key}", Counter.Name);
        }
    }
}
