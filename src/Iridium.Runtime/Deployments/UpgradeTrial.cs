using Iridium.Palladium.Code;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Retries;
using Iridium.Runtime.Workers;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Deployments;

/// <summary>Tries an upgrade on copies of one program, for a plan.</summary>
internal sealed class UpgradeTrial(TryUpgrade request, ImageCache images, CopyRunner copies)
{
    /// <summary>The fuel that the search for a point between calls may use.</summary>
    private const long MaxSearchFuel = 500_000_000;

    private const string TooLong =
        "the recent calls did too much work to be replayed in full, so a failure in the rest does not show here";

    private const string NotRecorded =
        "the new code makes a request that has no recorded result, so a failure after it does not show here";

    private const string EarlierStateRejects =
        "the recent calls were not replayed, because the state before them would reject the upgrade";

    private readonly ProgramContext _context = images.ContextOf(request.History);
    private readonly StoredHistory _history = request.History.Stored;
    private readonly UpgradeOffer _offer = images.Load(request.Offer);
    private readonly List<string> _warnings = [];

    /// <summary>The copy of the present state after its upgrade; null if that state lacks a call.</summary>
    private PythonMachine? _upgraded;

    /// <summary>Runs the top-level code as a new instance would, until it waits for something outside.</summary>
    public static StartTried Start(TryStart request, ImageCache images, CopyRunner copies)
    {
        var context = new ProgramContext(request.Id, request.Code.Template, images.Find(request.Code), request.Options);
        ProgramRuntime copy = CopyRunner.Create(context, request.Limits, request.Now);
        while (copy is { CanRun: true, Execution.Current: { IsRunning: true, HostCalls: 0 } })
            copies.RunSlice(copy, request.Now);
        // After a host call, the failure might depend on the instance's key.
        if (!copy.Execution.HasFailedToInitialize || copy.Current.HostCalls > 0)
            return new StartTried(Failure: null);
        ProgramFailure failure = copy.Execution.Failures.Take()[0].Failure;
        return new StartTried(
            failure.Traceback.Length > 0
                ? $"The top-level code raised {failure.Message}.\n{failure.Traceback}".TrimEnd()
                : failure.Message
        );
    }

    /// <summary>Upgrades a copy of the program as it is now, and then replays its latest calls.</summary>
    public UpgradeTried Run()
    {
        if (_history.Latest is not { } latest)
            return new UpgradeTried();
        ProgramRuntime present = ProgramRuntime.Recover(_context, latest);
        copies.Replay(present);
        copies.CatchUp(present, present.Limits.CallFuel);
        bool isInCall = present.IsInCall;
        bool isBlocked = isInCall && present.IsBlocked;
        present = CopyRunner.ActivateBetweenCalls(present, _context, request.Now);
        UpgradeOutcome? outcome = copies.Upgrade(present, _offer, request.Now, present.Limits.CallFuel);
        var tried = new UpgradeTried { Rejection = outcome?.Rejection, UpgradeFuel = outcome?.Fuel ?? 0 };
        if (outcome is not { Rejection: null })
            return tried;
        if (!_context.IsService)
            return tried with { Report = outcome.Report };
        RuntimeMachine upgraded = present.Current;
        _upgraded = isInCall ? null : upgraded.Python;
        bool waitsOnOldCode = isBlocked || (outcome.Report.OldCode.Length > 0 && upgraded.Loop.TaskCount > 0);
        ReplayResult? replay = request.Calls > 0 ? Replay() : null;
        return tried with
        {
            Report = outcome.Report,
            Replay = replay,
            Warnings = [.. _warnings.Distinct()],
            WaitsOnOldCode = waitsOnOldCode,
            Obstacle = waitsOnOldCode ? FindObstacle() : null,
        };
    }

    /// <summary>Returns why a retry could not move the call that waits to the new code; null if it could.</summary>
    private string? FindObstacle()
    {
        var order = new RetryOrder(RetryMode.Resume) { IsWaiting = true };
        var retry = new TryRetry(request.History, request.Offer, order, request.Now);
        return new HistoryRetrier(retry, images, copies).Run() is RetryVerdict.Rejected rejected
            ? $"{rejected.Message}{(rejected.Difference is null ? "" : $": {rejected.Difference}")}"
            : null;
    }

    private ReplayResult Replay()
    {
        ReplayResult replay = ReplayCalls(_history.Recent(request.Calls)!);
        // Without the earlier calls, a deploy that closely follows another would not be checked at all.
        if (replay.Calls > 0 || _history.BeforeUpgrade(request.Calls) is not { } earlier)
            return replay;
        try
        {
            return ReplayEarlierCalls(earlier);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            // Another release may have written that history. The instance itself has been tried.
            return ReplayResult.None;
        }
    }

    /// <summary>Runs calls that the current version has served on it and on the new code, and compares them.</summary>
    private ReplayResult ReplayCalls(StoredProgram span)
    {
        if (Record(span) is not { } recording)
            return ReplayResult.None;
        if (ReplayUpgraded(recording, _offer) is not { } after)
        {
            _warnings.Add(EarlierStateRejects);
            return ReplayResult.None;
        }
        ReplayResult result = after.Compare(_context.Id.Name);
        if (after.LacksResult)
            _warnings.Add(NotRecorded);
        if (!after.IsComplete || recording.IsCut)
            _warnings.Add(TooLong);
        else if (_upgraded is not null && after.Copy.Current is { IsRunning: false } replayed)
            _warnings.AddRange(StateShape.Compare(_upgraded.Values, replayed.Python.Values));
        if (result.Findings.Count == 0)
            return result;
        // Any upgrade changes the heap, and so the point at which a limit is reached. A difference that unchanged code
        // has too says nothing about the new code.
        CallReplay? unchanged = ReplayUpgraded(recording, CurrentCodeAs(_offer.Version));
        IReadOnlyList<ReplayFinding> ofAnyUpgrade = unchanged?.Compare(_context.Id.Name).Findings ?? [];
        return result with { Findings = [.. result.Findings.Where(finding => !ofAnyUpgrade.Any(finding.IsLike))] };
    }

    /// <summary>
    /// Runs calls that an earlier version has served on the current and on the new code. Their results may have changed
    /// since, so only the calls that fail on the new code alone are returned.
    /// </summary>
    private ReplayResult ReplayEarlierCalls(StoredProgram span)
    {
        if (Record(span) is not { } recording)
            return ReplayResult.None;
        UpgradeOffer current = CurrentCodeAs(_context.Template.Version);
        ReplayFinding[] failures = NewFailuresOf(ReplayUpgraded(recording, current, _offer));
        if (failures.Length == 0 || ReplayUpgraded(recording, current) is not { } control)
            return ReplayResult.None;
        HashSet<(int, string)> known = [.. NewFailuresOf(control).Select(CallOf)];
        failures = [.. failures.Where(failure => !known.Contains(CallOf(failure)))];
        return new ReplayResult(failures.Length, failures);

        ReplayFinding[] NewFailuresOf(CallReplay? replay) =>
            [.. replay?.Compare(_context.Id.Name).Findings.Where(finding => finding.NewFailure is not null) ?? []];

        static (int, string) CallOf(ReplayFinding finding) => (finding.Input, finding.Difference.Call);
    }

    /// <summary>Replays the latest calls of a history on the code that served them.</summary>
    /// <returns>Null if the history has no call that follows a point between calls.</returns>
    private Recording? Record(StoredProgram span)
    {
        JournalEntry[] parsed = [.. span.Entries.Select(entry => entry.Parse())];
        long searchLimit = copies.Fuel + MaxSearchFuel;
        // The upgrade needs a point between calls, so the comparison begins at the first such point.
        foreach (int first in FindStarts(parsed, request.Calls))
        {
            if (copies.Fuel >= searchLimit)
            {
                _warnings.Add(TooLong);
                break;
            }
            JournalRecord[] records =
            [
                .. parsed.Skip(first).SelectMany(entry => entry.Records).Take(CallReplay.MaxRecords + 1),
            ];
            // A program's first calls are committed together with its creation, before its top-level code has finished.
            bool isFromStart = span.Snapshot is null && first == 0;
            StoredEntry[] earlier = isFromStart
                ? [StoredEntry.Of(new JournalEntry { Records = { records[0] } })]
                : [.. span.Entries.Take(first)];
            ProgramRuntime old = ProgramRuntime.Recover(_context, span with { Entries = earlier });
            copies.Replay(old);
            DateTimeOffset began = CallReplay.StartOf(records);
            if (isFromStart)
            {
                old.Activate(began);
                copies.Drain(old, began);
            }
            copies.CatchUp(old, old.Limits.CallFuel);
            if (old.Current.IsRunning || old.Execution.HasEnded)
                continue;
            ProgramSnapshot start = old.ForkState();
            ProgramRuntime copy = CopyRunner.Open(_context, start);
            copy.Activate(began);
            var before = new CallReplay(copy, records, baseline: null, copies);
            before.Run();
            return new Recording(start, records, before);
        }
        return null;
    }

    /// <summary>
    /// Returns the entries at which the replay of the latest calls can begin, the earliest first. It goes back no more
    /// than <see cref="CallReplay.MaxRecords"/>, except to find the latest call.
    /// </summary>
    private List<int> FindStarts(JournalEntry[] entries, int calls)
    {
        List<int> starts = [];
        int found = 0;
        int records = 0;
        for (int index = entries.Length - 1; index >= 0 && found < calls; index--)
        {
            // The new code would never get that event under that name. The backtest shows what it does with it instead.
            if (
                entries[index]
                    .Records.Any(record =>
                        record.CallAccepted is { Event: not null } call && !KeepsHandler(call.Function)
                    )
            )
                break;
            records += entries[index].Records.Count;
            int accepted = entries[index].Records.Count(record => record.IsCall);
            if (found > 0 && records > CallReplay.MaxRecords)
            {
                if (entries.Take(index + 1).Any(entry => entry.Records.Any(record => record.IsCall)))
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

    /// <summary>Returns whether the new code has a handler of this name for the same events and instances.</summary>
    private bool KeepsHandler(string function)
    {
        return FormsIn(_context.Template) is { Count: > 0 } forms && forms.IsSubsetOf(FormsIn(_offer.Target.Template));

        HashSet<(string, bool)> FormsIn(Template version) =>
            [
                .. version
                    .ParsedHandlers.Where(one => one.Function == function)
                    .Select(one => (one.Pattern, one.Kind == HandlerKind.Own)),
            ];
    }

    private UpgradeOffer CurrentCodeAs(int version)
    {
        var template = new Template(_context.Template) { Version = version, Prunes = false };
        return _offer with { Target = new ProgramVersion(template, _context.Image!) };
    }

    /// <summary>
    /// Upgrades the state at the start of a recording to each version in turn, and replays the calls.
    /// </summary>
    /// <returns>
    /// Null if that state rejects an upgrade, which can happen although the present state accepts it.
    /// </returns>
    private CallReplay? ReplayUpgraded(Recording recording, params UpgradeOffer[] versions)
    {
        ProgramRuntime copy = CopyRunner.Open(_context, recording.Start);
        DateTimeOffset began = CallReplay.StartOf(recording.Records);
        copy.Activate(began);
        var after = new CallReplay(copy, recording.Records, recording.Baseline, copies);
        foreach (UpgradeOffer version in versions)
        {
            if (copies.Upgrade(copy, version, began, copy.Limits.CallFuel) is not { Rejection: null })
                return null;
        }
        copy.Execution.SetRandomPosition(recording.Start.RandomNumbers);
        after.Run();
        return after;
    }

    /// <summary>A part of a history, and what the code that served it did.</summary>
    /// <param name="Start">The snapshot before the records.</param>
    private sealed record Recording(ProgramSnapshot Start, JournalRecord[] Records, CallReplay Baseline)
    {
        /// <summary>Whether the history continues after the records.</summary>
        public bool IsCut => Records.Length > CallReplay.MaxRecords;
    }
}
