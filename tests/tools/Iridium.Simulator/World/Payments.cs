using Iridium.Palladium;

namespace Iridium.Simulator.World;

/// <summary>
/// The host functions of scenarios. <c>host.charge(item)</c> returns another number each time, and
/// <c>host.flaky(item)</c> fails in each of its three attempts. Each item must have one idempotency key, and each key
/// one item.
/// </summary>
internal sealed class Payments(Simulation world)
{
    /// <summary>Charging this crashes the node.</summary>
    public const string Poison = "poison";

    private readonly OrderedDictionary<string, IdempotencyKey> _keys = [];
    private int _calls;

    /// <summary>The items in the order of their first charges.</summary>
    public string InOrder => string.Join(" ", _keys.Keys);

    /// <summary>The items in alphabetical order, for charges that are concurrent.</summary>
    public string Sorted => string.Join(" ", _keys.Keys.Order(StringComparer.Ordinal));

    /// <summary>The item of each start of <c>host.slow</c>, <c>host.slow_retry</c> and <c>host.stubborn</c>.</summary>
    public List<string> SlowStarts { get; } = [];

    public bool Has(string item) => _keys.ContainsKey(item);

    public void AddTo(HostFunctions functions, SimulatedNode node)
    {
        functions.Add("charge", (IdempotencyKey key, string item) => ChargeAsync(node, key, item));
        functions.Add(
            "flaky",
            async Task<int> (IdempotencyKey key, string item) =>
            {
                await ChargeAsync(node, key, item);
                throw new IOException("the connection was reset");
            },
            new HostFunctionOptions { Retry = new RetryPolicy() }
        );
        functions.Add("slow", WaitAsync, new HostFunctionOptions { IsAtMostOnce = true });
        functions.Add("stubborn", (string item, double seconds) => WaitAsync(item, seconds, CancellationToken.None));
        functions.Add(
            "slow_retry",
            (string item, double seconds, CancellationToken cancelled) =>
            {
                if (SlowStarts.Contains(item))
                    return WaitAsync(item, seconds, cancelled);
                SlowStarts.Add(item);
                throw new IOException("the connection was reset");
            },
            new HostFunctionOptions { Retry = new RetryPolicy() }
        );

        async Task<string> WaitAsync(string item, double seconds, CancellationToken cancelled)
        {
            world.Log.Write($"{node}", $"starts {item}");
            SlowStarts.Add(item);
            await Task.Delay(TimeSpan.FromSeconds(seconds), node.Process, cancelled);
            return item;
        }
    }

    private async Task<int> ChargeAsync(SimulatedNode node, IdempotencyKey key, string item)
    {
        world.Log.Write($"{node}", $"charges {item}");
        world.Log.Check(
            _keys.All(earlier => earlier.Key == item == (earlier.Value == key)),
            null,
            $"A host call keeps its idempotency key and shares it with no other, but the charge of {item} does not."
        );
        _keys.TryAdd(item, key);
        _calls++;
        int receipt = _calls;
        if (item == Poison)
            node.Crash("is poisoned");
        await Task.Delay(world.Random.Between(0.001, 0.1), node.Process);
        return receipt;
    }
}
