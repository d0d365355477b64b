using Google.Protobuf;
using Iridium.Runtime.Programs;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>Computes a program's state at a point in its history, and the commit that makes it the present.</summary>
internal sealed class HistoryRestorer(ProgramContext context, StoredHistory stored, IEngine engine)
{
    private const int SliceFuel = 1_000_000;

    private readonly HistorySpans _history = new(stored);

    /// <summary>Returns the commit that fails the pending calls, and replaces the state.</summary>
    /// <param name="started">The host calls that the store marks as started.</param>
    public PastRestored Restore(byte[] past, long[] started, VersionChange change, DateTimeOffset now)
    {
        HistorySpans.Span intact = _history.Latest ?? throw new InvalidDataException("The program has no history.");
        // The present is what the intact entries lead to. The restore's own entry follows the damaged ones.
        ProgramRuntime present = ProgramRuntime.Recover(
            context,
            intact.Snapshot,
            stored.LastSequence - intact.Entries.Count,
            intact.Entries,
            stored.OutputEnd
        );
        bool hasLostEvents = intact.SequenceNr + intact.Entries.Count < stored.LastSequence;
        bool knowsPresent = !hasLostEvents;
        try
        {
            Replay(present, CancellationToken.None);
        }
        catch (ReplayDivergenceException)
        {
            // A restore is a way out of this. The calls that the replay did not reach fail as pending ones do.
            knowsPresent = false;
        }
        RuntimeCommit commit = present.RestoreTo(
            ProgramSnapshot.Parser.ParseFrom(past),
            knowsPresent ? started : null,
            change,
            now
        );
        return new PastRestored(commit, hasLostEvents);
    }

    public PastFound FindPast(RestorePoint point, CancellationToken cancellationToken)
    {
        IReadOnlyList<StoredEntry> entries = stored.Entries;
        bool isBeforeUpgrade = point == RestorePoint.BeforeUpgrade;
        long number = point.EventNumber
            ?? (
                isBeforeUpgrade
                    ? entries
                        .LastOrDefault(entry =>
                            JournalEntry
                                .Parser.ParseFrom(entry.Data.Span)
                                .Events.Any(happened => happened.Upgraded is not null)
                        )
                        .SequenceNr
                    : entries
                        .Concat(stored.Snapshots)
                        .Where(entry => entry.Timestamp <= point.Time)
                        .Select(entry => entry.SequenceNr)
                        .DefaultIfEmpty()
                        .Max()
            );
        long last = entries.Concat(stored.Snapshots).Select(entry => entry.SequenceNr).DefaultIfEmpty().Max();
        if (stored.Damage is { } damage && !IsIntact(point, number))
        {
            throw new RequestRejectedException(
                $"The history of '{context.Id}' is damaged at or before the point {point}, so nothing was "
                    + $"changed. {damage} "
                    + "Give the number of an earlier event."
            );
        }
        bool isRecorded = number != 0 && number <= last;
        if (!isRecorded || _history.UpTo(number, isBeforeUpgrade ? number - 1 : number) is not { } span)
        {
            StoredEntry first = entries is [{ SequenceNr: 1 } created, ..]
                ? created
                : stored.Snapshots.FirstOrDefault();
            throw new RequestRejectedException(
                $"The retained history of '{context.Id}' has no {(isBeforeUpgrade ? "upgrade" : $"point {point}")}. "
                    + $"It has events from {first.SequenceNr} ({first.Timestamp.UtcDateTime:O}) to {last} "
                    + $"(iridium.store.history-retention, iridium.store.max-history-bytes)."
            );
        }
        ReadOnlyMemory<byte>[] replayed = [.. span.Entries];
        if (isBeforeUpgrade)
        {
            JournalEntry upgrade = JournalEntry.Parser.ParseFrom(replayed[^1].Span);
            replayed[^1] = new JournalEntry
            {
                Events = { upgrade.Events.TakeWhile(happened => happened.Upgraded is null) },
                Progress = upgrade.Progress,
            }.ToByteArray();
        }
        ProgramRuntime copy = ProgramRuntime.Recover(
            context,
            span.Snapshot,
            span.SequenceNr,
            replayed,
            storedOutputEnd: long.MaxValue / 2
        );
        Replay(copy, cancellationToken);
        // The calls that an event has accepted belong to it, unless they ran only after the upgrade.
        long start = copy.Execution.Fuel;
        while (copy.Execution.Fuel - start < copy.Limits.CallFuel)
        {
            bool belongsToEvent = !isBeforeUpgrade || copy.Execution.Current!.IsRunning;
            if (!belongsToEvent || !copy.RunCopy(engine, SliceFuel))
                break;
            cancellationToken.ThrowIfCancellationRequested();
        }
        if (copy.Execution.HasEnded)
            throw new RequestRejectedException($"'{context.Id}' had ended at {point}. Choose an earlier point.");
        byte[] snapshot = copy.Fork().Snapshot;
        return new PastFound(
            snapshot,
            isBeforeUpgrade ? number - 1 : number,
            HistoryHeaders.OfSnapshot(snapshot)!.Template
        );
    }

    /// <summary>
    /// Returns whether a damaged history proves that an event is the point, and can be replayed up to it.
    /// </summary>
    private bool IsIntact(RestorePoint point, long number)
    {
        bool HasEntry(long sequenceNr) => stored.Entries.Any(entry => entry.SequenceNr == sequenceNr);
        if (point == RestorePoint.BeforeUpgrade)
        {
            // A later upgrade could be among the damaged events.
            return number > 0
                && stored.Entries.Count(entry => entry.SequenceNr > number) == stored.LastSequence - number;
        }
        if (point.EventNumber is null)
            return number == stored.LastSequence || HasEntry(number + 1);
        return HasEntry(number) || stored.Snapshots.Any(snapshot => snapshot.SequenceNr == number);
    }

    private void Replay(ProgramRuntime copy, CancellationToken cancellationToken)
    {
        while (copy.IsRecovering && copy.RunCopy(engine, SliceFuel))
            cancellationToken.ThrowIfCancellationRequested();
    }
}
