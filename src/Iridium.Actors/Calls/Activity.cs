using Akka.Actor;
using Timer = Iridium.Actors.Records.Timer;

namespace Iridium.Actors;

/// <summary>
/// Finds out when no call is under way among the programs of one node. Who takes a call says that it is busy before the
/// sender hears of it, so there is no moment in between.
/// </summary>
/// <param name="fuel">Instructions that they may take together.</param>
internal sealed class Activity(long fuel)
{
    private readonly CancellationTokenSource _exhausted = new();
    private long _fuelLeft = fuel;
    private readonly Dictionary<IActorRef, Entry> _entries = [];
    private TaskCompletionSource<Timer[]>? _quiet;

    private sealed record Entry(string? Program, bool IsBusy, Timer[] Timers);

    /// <summary>When their fuel is used up.</summary>
    public CancellationToken Exhausted => _exhausted.Token;

    public void Spend(long instructions)
    {
        if (Interlocked.Add(ref _fuelLeft, -instructions) < 0) _exhausted.Cancel();
    }

    public void Set(IActorRef actor, string program, bool isBusy) => Set(actor, new Entry(program, isBusy, []));

    public void Set(IActorRef actor, Agenda agenda) =>
        Set(actor, new Entry(null, agenda.Outgoing.Count > 0, [.. agenda.Timers]));

    public void Remove(IActorRef actor) => Set(actor, (Entry?)null);

    /// <returns>The timers that are left then.</returns>
    public Task<Timer[]> Quiet()
    {
        lock (_entries)
        {
            _quiet = new TaskCompletionSource<Timer[]>(TaskCreationOptions.RunContinuationsAsynchronously);
            Look();
            return _quiet.Task;
        }
    }

    private void Set(IActorRef actor, Entry? entry)
    {
        lock (_entries)
        {
            if (entry is null) _entries.Remove(actor);
            else _entries[actor] = entry;
            Look();
        }
    }

    private void Look()
    {
        if (_quiet is null || _entries.Values.Any(entry => entry.IsBusy)) return;
        HashSet<string?> living = [.. _entries.Values.Select(entry => entry.Program)];
        ILookup<bool, Timer> watches = _entries.Values.SelectMany(entry => entry.Timers)
            .ToLookup(one => one.Watched.Length > 0);
        // Who watches a program that has ended is about to hear it.
        if (watches[true].All(watch => living.Contains(watch.Watched))) _quiet.TrySetResult([.. watches[false]]);
    }
}
