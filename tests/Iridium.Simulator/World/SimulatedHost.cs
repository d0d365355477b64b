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

    public static ImmutableArray<string> FunctionNames { get; } = ["host.report"];

    /// <summary>The time at which each report was last made.</summary>
    public Dictionary<string, TimeSpan> Reports { get; } = [];

    public bool Has(string what, string item) => Reports.ContainsKey($"{what} {item}");

    /// <summary>Adds <c>host.report(what, item)</c>. It declines a <c>what</c> that is <c>"declined"</c>.</summary>
    public void AddTo(HostFunctions functions, SimulatedNode node) =>
        functions.Add("report", async (HostCallContext context, IdempotencyKey key, string what, string item) =>
        {
            Record(node, context.Program, key, what, item);
            await Task.Delay(world.Random.Between(0.001, 2), node.Process);
            return what == "declined" ? throw new HostException("declined") : world.Random.Next();
        });

    private void Record(SimulatedNode node, string? program, IdempotencyKey key, string what, string item)
    {
        string report = $"{what} {item}";
        TimeSpan now = world.Timeline.Now;
        world.Log.Write($"{node}", $"calls the host: {report}", program);
        Reports[report] = now;
        _keys.TryAdd(report, (key, now));
        _meanings.TryAdd(key, report);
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
