using Google.Protobuf;
using Iridium.Palladium.Upgrades;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Runtime;

/// <summary>Tries an upgrade on copies of one program. Nothing that the copies do leaves them.</summary>
internal sealed class UpgradeTrial(
    ProgramContext context,
    UpgradeOffer offer,
    IEngine engine,
    DateTimeOffset now,
    CancellationToken cancellationToken
)
{
    private const int SliceFuel = 1_000_000;

    /// <summary>The copy of the present state after its upgrade; null if that state lacks a call.</summary>
    private Machine? _upgraded;

    /// <summary>Where the upgraded state has another form than the replay on the new code gave it.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>The fuel that all copies have used so far.</summary>
    public long Fuel { get; private set; }

    /// <summary>Upgrades a copy of the program as it is now. A plain call that is blocked is undone first.</summary>
    /// <returns>Null if the program is never in a state that can be upgraded, such as a script that computes.</returns>
    public UpgradeOutcome? Upgrade(ReadOnlyMemory<byte>? snapshot, IEnumerable<ReadOnlyMemory<byte>> entries)
    {
        ProgramRuntime copy = Replay(snapshot, entries);
        for (long limit = Fuel + Limits(copy); Fuel < limit && Run(copy, () => copy.RunCopy(engine, SliceFuel)); )
            continue;
        bool isInCall = copy.Execution.Current is { IsRunning: true, Function: not null };
        if (isInCall)
        {
            ProgramSnapshot state = ProgramSnapshot.Parser.ParseFrom(copy.Fork().Snapshot);
            Restoration.UndoRunningCall(state);
            copy = ProgramRuntime.Recover(context, state.ToByteArray(), 0, [], 0);
        }
        copy.Activate(now);
        if (isInCall)
            copy.Upgrades.ClearInheritedCall();
        UpgradeOutcome? outcome = Upgrade(copy, offer, now);
        _upgraded = isInCall ? null : copy.Execution.Current!.Machine;
        return outcome;
    }

    /// <summary>Runs the top-level code as a new instance would, until it waits for something outside.</summary>
    /// <returns>Why it fails; null if it does not, or if the failure might depend on the instance's key.</returns>
    public string? Initialize(RecordedLimits limits)
    {
        ProgramRuntime copy = ProgramRuntime.Create(context, new byte[16], limits);
        copy.Activate(now);
        while (copy.CanRun && copy.Execution.Current!.IsRunning && copy.Execution.Current.HostCalls == 0)
            Drain(copy, now, once: true);
        if (!copy.Execution.HasFailedToInitialize || copy.Execution.Current!.HostCalls > 0)
            return null;
        ProgramFailure failure = copy.TakeFailures()[0].Failure;
        return failure.Traceback.Length > 0
            ? $"The top-level code raised {failure.Message}.\n{failure.Traceback}".TrimEnd()
            : failure.Message;
    }

    /// <summary>Runs the latest calls of a history on the old and on the new code, and compares what they do.</summary>
    /// <param name="snapshot">
    /// The state before <paramref name="entries"/>, which all ran on the program's current version.
    /// </param>
    public (int Calls, List<ReplayDifference> Differences) ReplayCalls(
        ReadOnlyMemory<byte>? snapshot,
        IReadOnlyList<ReadOnlyMemory<byte>> entries,
        int calls
    )
    {
        JournalEntry[] parsed = [.. entries.Select(entry => JournalEntry.Parser.ParseFrom(entry.Span))];
        int first = parsed.Length;
        for (int found = 0; first > 0 && found < calls; )
            found += parsed[--first].Events.Count(IsCall);
        // The upgrade needs a point between calls, so the comparison begins at the first such point from there on.
        for (; parsed.Skip(first).Any(entry => entry.Events.Any(IsCall)); first++)
        {
            ProgramEvent[] events = [.. parsed.Skip(first).SelectMany(entry => entry.Events)];
            // A program's first calls are committed together with its creation, before its top-level code has finished.
            bool isFromStart = snapshot is null && first == 0;
            ProgramRuntime old = Replay(
                snapshot,
                isFromStart ? [new JournalEntry { Events = { events[0] } }.ToByteArray()] : entries.Take(first)
            );
            if (isFromStart)
            {
                DateTimeOffset created = CallReplay.StartOf(events);
                old.Activate(created);
                Drain(old, created);
            }
            for (long limit = Fuel + Limits(old); Fuel < limit && Run(old, () => old.RunCopy(engine, SliceFuel)); )
                continue;
            if (!old.Execution.Current!.IsRunning && !old.Execution.HasEnded)
                return Compare(old.Fork().Snapshot, events);
        }
        return (0, []);
    }

    public static bool IsCall(ProgramEvent happened) =>
        happened.CallAccepted is { Function.Length: > 0 } || happened.HasTimerFired;

    private static long Limits(ProgramRuntime copy) => Math.Min(copy.Limits.CallFuel, long.MaxValue / 4);

    private (int, List<ReplayDifference>) Compare(byte[] start, ProgramEvent[] events)
    {
        var before = new CallReplay(ProgramRuntime.Recover(context, start, 0, [], 0), events, null, Drain);
        before.Run();
        (int calls, List<(int Call, ReplayDifference Difference)> differences) = CompareUpgraded(
            offer,
            start,
            events,
            before
        );
        if (differences.Count > 0)
        {
            // Any upgrade changes the heap, and so the point at which a limit is reached. A difference that unchanged
            // code has too says nothing about the new code.
            var unchanged = new ProgramVersion(
                new Template(context.Template) { Version = offer.Version, Prunes = false },
                context.Image!
            );
            differences.RemoveAll(
                CompareUpgraded(offer with { Target = unchanged }, start, events, before).Differences.Contains
            );
        }
        return (calls, [.. differences.Select(one => one.Difference)]);
    }

    private (int Calls, List<(int Call, ReplayDifference Difference)> Differences) CompareUpgraded(
        UpgradeOffer target,
        byte[] start,
        ProgramEvent[] events,
        CallReplay before
    )
    {
        var after = new CallReplay(ProgramRuntime.Recover(context, start, 0, [], 0), events, before, Drain);
        // An earlier state can reject an upgrade that the present one accepts.
        if (Upgrade(after.Runtime, target, after.Now) is not { Rejection: null })
            return (0, []);
        after.Runtime.SetRandomPosition(ProgramSnapshot.Parser.ParseFrom(start).RandomNumbers);
        after.Run();
        if (
            ReferenceEquals(target, offer)
            && _upgraded is not null
            && after.Runtime.Execution.Current is { IsRunning: false } replayed
        )
            Warnings = StateShape.Compare(_upgraded.Values!, replayed.Machine.Values!);
        return after.Compare(context.Id.Name);
    }

    private ProgramRuntime Replay(ReadOnlyMemory<byte>? snapshot, IEnumerable<ReadOnlyMemory<byte>> entries)
    {
        ProgramRuntime copy = ProgramRuntime.Recover(context, snapshot, 0, entries, storedOutputEnd: long.MaxValue / 2);
        while (copy.IsRecovering)
            Run(copy, () => copy.RunCopy(engine, SliceFuel));
        return copy;
    }

    private UpgradeOutcome? Upgrade(ProgramRuntime copy, UpgradeOffer target, DateTimeOffset time)
    {
        copy.Upgrades.Offer(target);
        for (long limit = Fuel + Limits(copy); Fuel < limit && copy.CanRun && copy.Upgrades.IsPending; )
            Drain(copy, time, once: true);
        UpgradeOutcome? outcome = copy.Upgrades.TakeOutcome();
        Fuel += outcome?.Fuel ?? 0;
        return outcome;
    }

    private void Drain(ProgramRuntime copy, DateTimeOffset time) => Drain(copy, time, once: false);

    /// <summary>Runs a live copy until it waits. Its commits go nowhere.</summary>
    private void Drain(ProgramRuntime copy, DateTimeOffset time, bool once)
    {
        long limit = Fuel + 2 * Limits(copy);
        do
        {
            Run(copy, () =>
            {
                copy.RunSlice(engine, SliceFuel, time);
                copy.DiscardCommit();
                return true;
            });
        } while (!once && copy.CanRun && Fuel < limit);
    }

    private bool Run(ProgramRuntime copy, Func<bool> slice)
    {
        cancellationToken.ThrowIfCancellationRequested();
        long before = copy.Execution.Fuel;
        bool progressed = slice();
        Fuel += Math.Max(1, copy.Execution.Fuel - before);
        return progressed;
    }
}
