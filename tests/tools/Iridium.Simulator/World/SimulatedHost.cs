using System.Collections.Immutable;
using Iridium.Palladium;

namespace Iridium.Simulator.World;

/// <summary>
/// The outside world, as programs reach it by host functions. It checks what every host call must satisfy, and
/// remembers what it has been told.
/// </summary>
internal sealed class SimulatedHost(Simulation world)
{
    private readonly Dictionary<string, (IdempotencyKey Key, TimeSpan At)> _keys = [];
    private readonly Dictionary<IdempotencyKey, string> _meanings = [];
    private string? _poison;

    public static ImmutableArray<string> FunctionNames { get; } =
    [
        "host.charge",
        "host.crm",
        "host.effect",
        "host.flaky",
        "host.limited",
        "host.refund",
        "host.report",
        "host.slow",
        "host.slow_retry",
        "host.stubborn",
    ];

    public Payments Payments { get; } = new(world);

    public Billing Billing { get; } = new(world);

    public Crm Crm { get; } = new(world);

    /// <summary>The time at which each report was last made.</summary>
    public Dictionary<string, TimeSpan> Reports { get; } = [];

    /// <summary>The items whose refund an operator has begun to approve.</summary>
    public HashSet<string> Approved { get; } = [];

    /// <summary>The item of each refund that has started.</summary>
    public List<string> Refunds { get; } = [];

    /// <summary>The ids of those that the application's handler has completed, in that order.</summary>
    public List<string> HealthEvents { get; } = [];

    /// <summary>Whether the next report becomes one that crashes every node that makes it.</summary>
    public bool IsPoisoned { get; set; }

    /// <summary>Is raised when a report starts, with its program, what it reports, its item and its key.</summary>
    public event Action<string?, string, string, IdempotencyKey>? Reported;

    public bool Has(string what, string item) => Reports.ContainsKey($"{what} {item}");

    /// <summary>
    /// Adds <c>host.report(what, item)</c>, which declines a <c>what</c> that is <c>"declined"</c>, and
    /// <c>host.refund(item)</c>, which requires an approval and runs at most once.
    /// </summary>
    public void AddTo(HostFunctions functions, SimulatedNode node)
    {
        Payments.AddTo(functions, node);
        Billing.AddTo(functions, node);
        Crm.AddTo(functions, node);
        functions.Add("report", async (HostCallContext context, IdempotencyKey key, string what, string item) =>
        {
            Record(node, context.Program, key, what, item);
            if (IsPoisoned && (_poison ??= item) == item)
                node.Crash($"crashes in the host call for {item}");
            await Task.Delay(world.Random.Between(0.001, 2), node.Process);
            return what == "declined" ? throw new HostException("declined") : world.Random.Next();
        });
        functions.Add(
            "refund",
            (HostCallContext context, string item) => RefundAsync(node, context.Program, item),
            new HostFunctionOptions { RequiresApproval = true, IsAtMostOnce = true }
        );
    }

    private Task RefundAsync(SimulatedNode node, string? program, string item)
    {
        world.Log.Write($"{node}", $"refunds {item}", program);
        world.Log.Check(Approved.Contains(item), program, $"The refund {item} has run without an approval.");
        Refunds.Add(item);
        return Task.Delay(world.Random.Between(0.001, 2), node.Process);
    }

    private void Record(SimulatedNode node, string? program, IdempotencyKey key, string what, string item)
    {
        string report = $"{what} {item}";
        TimeSpan now = world.Timeline.Now;
        world.Log.Write($"{node}", $"calls the host: {report}", program);
        Reports[report] = now;
        Reported?.Invoke(program, what, item, key);
        _keys.TryAdd(report, (key, now));
        if (_meanings.TryAdd(key, report))
            world.Runs.Add(node, new Effect(key.Tenant, program ?? "", item, what));
        world.Log.Check(
            _meanings[key] == report,
            program,
            $"An idempotency key has one meaning, but that of '{_meanings[key]}' was used for '{report}'."
        );
        if (!world.Items.IsSafe(item))
            return;
        world.Log.Check(
            _keys[report].Key == key,
            program,
            $"A repeated host call has the same idempotency key, but '{report}' has had two."
        );
        world.Log.Check(
            world.Store.HasJournaled(item),
            program,
            $"Nothing leaves a program before its causes are committed, but the host call '{report}' has."
        );
    }
}

/// <summary>Makes the unique texts that workloads pass to programs, and knows when each was made.</summary>
internal sealed class Items(Timeline timeline, SimulatedStore store)
{
    private readonly Dictionary<string, TimeSpan> _madeAt = [];

    public string Next()
    {
        string item = $"<{_madeAt.Count + 1}>";
        _madeAt.Add(item, timeline.Now);
        return item;
    }

    /// <summary>Returns whether no rewind can have taken back anything that an item has caused.</summary>
    public bool IsSafe(string item) => _madeAt.TryGetValue(item, out TimeSpan madeAt) && !store.MayHaveLost(madeAt);
}
