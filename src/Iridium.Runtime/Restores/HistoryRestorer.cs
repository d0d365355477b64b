using Google.Protobuf;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Restores;

/// <summary>Computes a program's state at a point in its history, and the commit that makes it the present.</summary>
internal sealed class HistoryRestorer(RecordedHistory history, ImageCache images, CopyRunner copies)
{
    private readonly ProgramContext _context = images.ContextOf(history);
    private readonly StoredHistory _stored = history.Stored;

    /// <summary>Returns the commit that fails the pending calls, and replaces the state.</summary>
    public PastRestored Restore(RestorePast request)
    {
        StoredProgram intact = _stored.Latest ?? throw new InvalidDataException("The program has no history.");
        // The present is what the intact entries lead to. The restore's own entry follows the damaged ones.
        ProgramRuntime present = ProgramRuntime.Recover(_context, intact with { OutputEnd = _stored.OutputEnd });
        present.Journal.SequenceNr = _stored.LastSequence;
        bool hasLostEntries = intact.SequenceNr < _stored.LastSequence;
        bool knowsPresent = !hasLostEntries;
        try
        {
            copies.Replay(present);
        }
        catch (ReplayDivergenceException)
        {
            // A restore is a way out of this. The calls that the replay did not reach fail as pending ones do.
            knowsPresent = false;
        }
        ProgramSnapshot past = ProgramSnapshot.Parser.ParseFrom(request.Snapshot);
        long[]? started = knowsPresent ? request.StartedHostCalls : null;
        HashSet<long> kept = RestoreMerge.KeepUnfinished(past, present, [.. request.EndedRuns], _context);
        // The store has the run that is blocked in the present as running.
        ProgramRun[] waiting =
            present.RunningCall is { } call && kept.Contains(ProgramRun.KeyOf(call))
                ? [RunLog.Describe(present, call, present.Output.End)]
                : [];
        IEnumerable<ProgramRun> schedules = past
            .Timers.Except(present.Host.Schedule.Timers)
            .Where(timer => timer.Call.Run != 0)
            .Select(timer => RunLog.Describe(present, timer));
        waiting = [.. waiting, .. schedules];
        RuntimeCommit commit = present.RestoreTo(past, kept, started, request.Change, request.Now);
        return new PastRestored(commit with { Runs = waiting }, hasLostEntries, [.. kept]);
    }

    public PastFound FindPast(RestorePoint point)
    {
        IReadOnlyList<StoredEntry> entries = _stored.Entries;
        bool isBeforeUpgrade = point == RestorePoint.BeforeUpgrade;
        long number = point.EntryNumber
            ?? (isBeforeUpgrade ? entries.LastOrDefault(IsUpgrade).SequenceNr : LastNumberAt(point.Time));
        long last = LastNumberAt(DateTimeOffset.MaxValue);
        if (_stored.Damage is { } damage && !IsIntact(point, number))
        {
            throw new RequestRejectedException(
                $"The history of '{_context.Id}' is damaged at or before the point {point}, so nothing was "
                    + $"changed. {damage} "
                    + "Give the number of an earlier entry."
            );
        }
        bool isRecorded = number != 0 && number <= last;
        if (!isRecorded || _stored.UpTo(number, isBeforeUpgrade ? number - 1 : number) is not { } span)
        {
            StoredEntry first = entries is [{ SequenceNr: 1 } created, ..]
                ? created
                : _stored.Snapshots.FirstOrDefault();
            throw new RequestRejectedException(
                $"The retained history of '{_context.Id}' has no {(isBeforeUpgrade ? "upgrade" : $"point {point}")}. "
                    + $"It has entries from {first.SequenceNr} ({first.Timestamp.UtcDateTime:O}) to {last} "
                    + $"(iridium.store.history-retention, iridium.store.max-history-bytes)."
            );
        }
        StoredEntry[] replayed = [.. span.Entries];
        if (isBeforeUpgrade)
        {
            JournalEntry upgrade = replayed[^1].Parse();
            RestoreMerge.Replace(upgrade.Records, upgrade.Records.TakeWhile(record => record.Upgraded is null));
            replayed[^1] = StoredEntry.Of(upgrade);
        }
        ProgramRuntime copy = ProgramRuntime.Recover(_context, span with { Entries = replayed });
        copies.Replay(copy);
        // The calls that an entry has accepted belong to it, unless they ran only after the upgrade.
        long start = copy.Execution.Fuel;
        while (copy.Execution.Fuel - start < copy.Limits.CallFuel)
        {
            bool belongsToEntry = !isBeforeUpgrade || copy.Current.IsRunning;
            if (!belongsToEntry || !copies.ReplaySlice(copy))
                break;
        }
        if (copy.Execution.HasEnded)
            throw new RequestRejectedException($"'{_context.Id}' had ended at {point}. Choose an earlier point.");
        ProgramSnapshot past = copy.ForkState();
        long[] runs = [.. copy.Inbox.Tasks.Concat(past.Timers.Select(one => one.Call)).Select(ProgramRun.KeyOf)];
        return new PastFound(past.ToByteArray(), isBeforeUpgrade ? number - 1 : number, past.Identity.Template, runs);
    }

    private static bool IsUpgrade(StoredEntry entry) => entry.Parse().Records.Any(one => one.Upgraded is not null);

    private long LastNumberAt(DateTimeOffset? time) =>
        _stored.Entries.Concat(_stored.Snapshots).Max(one => one.Timestamp <= time ? one.SequenceNr : (long?)null) ?? 0;

    /// <summary>
    /// Returns whether a damaged history proves that an entry is the point, and can be replayed up to it.
    /// </summary>
    private bool IsIntact(RestorePoint point, long number)
    {
        bool HasEntry(long sequenceNr) => _stored.Entries.Any(entry => entry.SequenceNr == sequenceNr);
        if (point == RestorePoint.BeforeUpgrade)
        {
            // A later upgrade could be among the damaged entries.
            return number > 0
                && _stored.Entries.Count(entry => entry.SequenceNr > number) == _stored.LastSequence - number;
        }
        if (point.EntryNumber is null)
            return number == _stored.LastSequence || HasEntry(number + 1);
        return HasEntry(number) || _stored.Snapshots.Any(snapshot => snapshot.SequenceNr == number);
    }
}
