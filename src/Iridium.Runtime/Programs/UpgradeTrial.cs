using Google.Protobuf;
using Iridium.Palladium.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Programs;

/// <summary>Tries an upgrade on copies of one program. Nothing that the copies do leaves them.</summary>
internal sealed class UpgradeTrial(
    ProgramContext context,
    UpgradeOffer offer,
    IEngine engine,
    DateTimeOffset now,
    CancellationToken cancellationToken
)
{
    /// <summary>
    /// The most events of one instance that are replayed. A long workflow has one for each host call.
    /// </summary>
    public const int MaxEvents = 5_000;

    private const int SliceFuel = 1_000_000;

    /// <summary>The fuel that the search for a point between calls may use.</summary>
    private const long MaxSearchFuel = 500_000_000;

    private const string TooLong =
        "the recent calls did too much work to be replayed in full, so a failure in the rest does not show here";

    private const string NotRecorded =
        "the new code makes a request that has no recorded result, so a failure after it does not show here";

    private const string EarlierStateRejects =
        "the recent calls were not replayed, because the state before them would reject the upgrade";

    private readonly List<string> _warnings = [];

    /// <summary>The copy of the present state after its upgrade; null if that state lacks a call.</summary>
    private PythonMachine? _upgraded;

    /// <summary>
    /// What the replay has left out, and where the upgraded state has another form than the replay on the new code gave
    /// it.
    /// </summary>
    public IEnumerable<string> Warnings => _warnings.Distinct();

    /// <summary>The fuel that all copies have used so far.</summary>
    public long Fuel { get; private set; }

    /// <summary>Whether the copies report what they print. By default all of it counts as stored already.</summary>
    public bool KeepsOutput { get; init; }

    /// <summary>The copy of the present state, once it has been offered the upgrade.</summary>
    public ProgramRuntime? Copy { get; private set; }

    /// <summary>Whether the upgrade leaves a task on its old code, or has to wait for a plain call.</summary>
    public bool WaitsOnOldCode { get; private set; }

    /// <summary>Upgrades a copy of the program as it is now. A plain call that is blocked is undone first.</summary>
    /// <returns>Null if the program is never in a state that can be upgraded, such as a script that computes.</returns>
    public UpgradeOutcome? Upgrade(ReadOnlyMemory<byte>? snapshot, IEnumerable<ReadOnlyMemory<byte>> entries)
    {
        ProgramRuntime copy = Replay(snapshot, entries);
        for (long limit = Fuel + Limits(copy); Fuel < limit && Run(copy, () => copy.RunCopy(engine, SliceFuel)); )
            continue;
        bool isInCall = copy.Execution.Current is { IsRunning: true, Function: not null };
        bool isBlocked = isInCall && copy.IsBlocked;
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
        Copy = copy;
        WaitsOnOldCode =
            outcome is { Rejection: null }
            && (isBlocked || (outcome.Report.OldCode.Length > 0 && copy.Execution.Current!.Calls!.Loop.TaskCount > 0));
        _upgraded = isInCall ? null : copy.Execution.Current!.Machine as PythonMachine;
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
    public ReplayResult ReplayCalls(
        ReadOnlyMemory<byte>? snapshot,
        IReadOnlyList<ReadOnlyMemory<byte>> entries,
        int calls
    )
    {
        if (Record(snapshot, entries, calls) is not { } recording)
            return ReplayResult.None;
        if (ReplayUpgraded(recording, offer) is not { } after)
        {
            _warnings.Add(EarlierStateRejects);
            return ReplayResult.None;
        }
        ReplayResult result = after.Compare(context.Id.Name);
        if (after.LacksResult)
            _warnings.Add(NotRecorded);
        if (!after.IsComplete || recording.IsCut)
            _warnings.Add(TooLong);
        else if (_upgraded is not null && after.Runtime.Execution.Current is { IsRunning: false } replayed)
            _warnings.AddRange(StateShape.Compare(_upgraded.Values, replayed.Python.Values));
        if (result.Findings.Count == 0)
            return result;
        // Any upgrade changes the heap, and so the point at which a limit is reached. A difference that unchanged code
        // has too says nothing about the new code.
        CallReplay? unchanged = ReplayUpgraded(recording, CurrentCodeAs(offer.Version));
        IReadOnlyList<ReplayFinding> ofAnyUpgrade = unchanged?.Compare(context.Id.Name).Findings ?? [];
        return result with { Findings = [.. result.Findings.Where(finding => !ofAnyUpgrade.Any(finding.IsLike))] };
    }

    /// <summary>
    /// Runs calls that an earlier version has served on the current and on the new code. Their results may have changed
    /// since, so only the calls that fail on the new code alone are returned.
    /// </summary>
    /// <param name="snapshot">
    /// The state before <paramref name="entries"/>, which all ran on one earlier version.
    /// </param>
    public ReplayResult ReplayEarlierCalls(
        ReadOnlyMemory<byte>? snapshot,
        IReadOnlyList<ReadOnlyMemory<byte>> entries,
        int calls
    )
    {
        if (Record(snapshot, entries, calls) is not { } recording)
            return ReplayResult.None;
        UpgradeOffer current = CurrentCodeAs(context.Template.Version);
        ReplayFinding[] failures = NewFailuresOf(ReplayUpgraded(recording, current, offer));
        if (failures.Length == 0 || ReplayUpgraded(recording, current) is not { } control)
            return ReplayResult.None;
        HashSet<(int, string)> known = [.. NewFailuresOf(control).Select(CallOf)];
        failures = [.. failures.Where(failure => !known.Contains(CallOf(failure)))];
        return new ReplayResult(failures.Length, failures);

        ReplayFinding[] NewFailuresOf(CallReplay? replay) =>
            [.. replay?.Compare(context.Id.Name).Findings.Where(finding => finding.NewFailure is not null) ?? []];

        static (int, string) CallOf(ReplayFinding finding) => (finding.Input, finding.Difference.Call);
    }

    public static bool IsCall(ProgramEvent happened) =>
        happened.CallAccepted is { Function.Length: > 0 } || happened.HasTimerFired;

    private static long Limits(ProgramRuntime copy) => Math.Min(copy.Limits.CallFuel, long.MaxValue / 4);

    /// <summary>Replays the latest calls of a history on the code that served them.</summary>
    /// <returns>Null if the history has no call that follows a point between calls.</returns>
    private Recording? Record(ReadOnlyMemory<byte>? snapshot, IReadOnlyList<ReadOnlyMemory<byte>> entries, int calls)
    {
        JournalEntry[] parsed = [.. entries.Select(entry => JournalEntry.Parser.ParseFrom(entry.Span))];
        long searchLimit = Fuel + MaxSearchFuel;
        // The upgrade needs a point between calls, so the comparison begins at the first such point.
        foreach (int first in FindStarts(parsed, calls))
        {
            if (Fuel >= searchLimit)
            {
                _warnings.Add(TooLong);
                break;
            }
            ProgramEvent[] events = [.. parsed.Skip(first).SelectMany(entry => entry.Events).Take(MaxEvents + 1)];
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
            if (old.Execution.Current!.IsRunning || old.Execution.HasEnded)
                continue;
            byte[] start = old.Fork().Snapshot;
            var before = new CallReplay(ProgramRuntime.Recover(context, start, 0, [], 0), events, null, Drain);
            before.Run();
            return new Recording(start, events, before);
        }
        return null;
    }

    /// <summary>
    /// Returns the entries at which the replay of the latest calls can begin, the earliest first. It goes back no more
    /// than <see cref="MaxEvents"/>, except to find the latest call.
    /// </summary>
    private List<int> FindStarts(JournalEntry[] entries, int calls)
    {
        List<int> starts = [];
        int found = 0;
        int events = 0;
        for (int index = entries.Length - 1; index >= 0 && found < calls; index--)
        {
            events += entries[index].Events.Count;
            int accepted = entries[index].Events.Count(IsCall);
            if (found > 0 && events > MaxEvents)
            {
                if (entries.Take(index + 1).Any(entry => entry.Events.Any(IsCall)))
                    _warnings.Add(TooLong);
                break;
            }
            found += accepted;
            // The start of a history can be the only point before its calls at which no call is running.
            if (accepted > 0 || (index == 0 && found > 0))
                starts.Add(index);
        }
        starts.Reverse();
        return starts;
    }

    private UpgradeOffer CurrentCodeAs(int version) =>
        offer with
        {
            Target = new ProgramVersion(
                new Template(context.Template) { Version = version, Prunes = false },
                context.Image!
            ),
        };

    /// <summary>
    /// Upgrades the state at the start of a recording to each version in turn, and replays the calls.
    /// </summary>
    /// <returns>
    /// Null if that state rejects an upgrade, which can happen although the present state accepts it.
    /// </returns>
    private CallReplay? ReplayUpgraded(Recording recording, params UpgradeOffer[] versions)
    {
        ProgramRuntime copy = ProgramRuntime.Recover(context, recording.Start, 0, [], 0);
        var after = new CallReplay(copy, recording.Events, recording.Baseline, Drain);
        foreach (UpgradeOffer version in versions)
        {
            if (Upgrade(copy, version, after.Now) is not { Rejection: null })
                return null;
        }
        copy.SetRandomPosition(ProgramSnapshot.Parser.ParseFrom(recording.Start).RandomNumbers);
        after.Run();
        return after;
    }

    private ProgramRuntime Replay(ReadOnlyMemory<byte>? snapshot, IEnumerable<ReadOnlyMemory<byte>> entries)
    {
        long storedOutputEnd = KeepsOutput ? 0 : long.MaxValue / 2;
        ProgramRuntime copy = ProgramRuntime.Recover(context, snapshot, 0, entries, storedOutputEnd);
        while (copy.IsRecovering)
            Run(copy, () => copy.RunCopy(engine, SliceFuel));
        return copy;
    }

    private UpgradeOutcome? Upgrade(ProgramRuntime copy, UpgradeOffer target, DateTimeOffset time)
    {
        copy.Upgrades.Cancellation = (cancellationToken, used => Fuel += used);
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

    /// <summary>A part of a history, and what the code that served it did.</summary>
    /// <param name="Start">The snapshot before the events.</param>
    private sealed record Recording(byte[] Start, ProgramEvent[] Events, CallReplay Baseline)
    {
        /// <summary>Whether the history continues after the events.</summary>
        public bool IsCut => Events.Length > MaxEvents;
    }
}
