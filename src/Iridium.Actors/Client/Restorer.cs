using Google.Protobuf;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Client;

/// <summary>
/// Returns a durable program to a point in its history. It works on the store alone, so that it can also help a program
/// that cannot be activated.
/// </summary>
internal sealed class Restorer(ProgramId id, ClientContext context, NodeServices node, IProgramStore store)
{
    private const int SliceFuel = 1_000_000;

    /// <summary>How long the program stays inactive if this node fails during the restore.</summary>
    private static readonly TimeSpan Exclusion = TimeSpan.FromSeconds(30);

    public async Task RestoreAsync(ProgramRecord program, RestorePoint point, CancellationToken cancellationToken)
    {
        CallAdmission.Check(await node.Tenants.GetAsync(id.Tenant).ConfigureAwait(false));
        try
        {
            InstanceHistory history = await InstanceHistory
                .LoadAsync(node, store, program, allowsDamage: true)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            (ProgramSnapshot past, long number) = await Task.Run(
                    () => StateAt(history, point, cancellationToken),
                    cancellationToken
                )
                .ConfigureAwait(false);
            await RequireVersionAsync(past.Identity.Template, point).ConfigureAwait(false);
            (ProgramRecord fenced, CatalogState earlier) = await FenceAsync(program.Instance, cancellationToken)
                .ConfigureAwait(false);
            try
            {
                await context
                    .BroadcastAsync(id.Tenant, new Release(id.Name), CancellationToken.None)
                    .ConfigureAwait(false);
                await CommitAsync(fenced, past, number).ConfigureAwait(false);
            }
            catch (Exception damage) when (damage is InvalidDataException or StoreDamagedException)
            {
                await store
                    .OverwriteAsync(fenced, fenced.State with { Detail = earlier.Detail, WakeAt = node.Clock.Now })
                    .ConfigureAwait(false);
                throw;
            }
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            throw new ProgramRejectedException(
                $"The history of '{id}' cannot be replayed, so nothing was changed. {unreadable.Message}"
            );
        }
    }

    /// <summary>A node can still have the code of a version that the store has dropped.</summary>
    private async Task RequireVersionAsync(string templateHash, RestorePoint point)
    {
        Template template = await node.Catalog.GetTemplateAsync(templateHash).ConfigureAwait(false);
        if (template.Deployment.Length == 0)
            return;
        if (
            await store.FindDeploymentAsync(id.Tenant, template.Deployment, template.Version).ConfigureAwait(false)
            is null
        )
            throw new ProgramRejectedException(
                $"At {point}, '{id}' ran version {template.Version} of '{template.Deployment}', which has been pruned "
                    + "or deleted, so nothing was changed. Choose a later point, or recover the program from a backup."
            );
    }

    private (ProgramSnapshot State, long Number) StateAt(
        InstanceHistory history,
        RestorePoint point,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<StoredEntry> entries = history.Stored.Entries;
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
                        .Concat(history.Stored.Snapshots)
                        .Where(entry => entry.Timestamp <= point.Time)
                        .Select(entry => entry.SequenceNr)
                        .DefaultIfEmpty()
                        .Max()
            );
        long last = entries.Concat(history.Stored.Snapshots).Select(entry => entry.SequenceNr).DefaultIfEmpty().Max();
        if (history.Stored.Damage is { } damage && !IsIntact(history, point, number))
        {
            throw new ProgramRejectedException(
                $"The history of '{id}' is damaged at or before the point {point}, so nothing was changed. {damage} "
                    + "Give the number of an earlier event."
            );
        }
        if (number == 0 || number > last || history.UpTo(number, isBeforeUpgrade ? number - 1 : number) is not { } span)
        {
            StoredEntry first = entries is [{ SequenceNr: 1 } created, ..]
                ? created
                : history.Stored.Snapshots.FirstOrDefault();
            throw new ProgramRejectedException(
                $"The retained history of '{id}' has no {(isBeforeUpgrade ? "upgrade" : $"point {point}")}. "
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
            history.Context,
            span.Snapshot,
            span.SequenceNr,
            replayed,
            storedOutputEnd: long.MaxValue / 2
        );
        Replay(copy, cancellationToken);
        // The calls that an event has accepted belong to it, unless they ran only after the upgrade.
        long start = copy.Execution.Fuel;
        while (
            (!isBeforeUpgrade || copy.Execution.Current!.IsRunning)
            && copy.Execution.Fuel - start < copy.Limits.CallFuel
            && copy.RunCopy(node.Engine, SliceFuel)
        )
            cancellationToken.ThrowIfCancellationRequested();
        return copy.Execution.HasEnded
            ? throw new ProgramRejectedException($"'{id}' had ended at {point}. Choose an earlier point.")
            : (ProgramSnapshot.Parser.ParseFrom(copy.Fork().Snapshot), isBeforeUpgrade ? number - 1 : number);
    }

    /// <summary>
    /// Returns whether a damaged history proves that an event is the point, and can be replayed up to it.
    /// </summary>
    private static bool IsIntact(InstanceHistory history, RestorePoint point, long number)
    {
        StoredHistory stored = history.Stored;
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
        while (copy.IsRecovering && copy.RunCopy(node.Engine, SliceFuel))
            cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Takes the program's row from its activation, if it has one, and keeps others from starting.</summary>
    private async Task<(ProgramRecord Fenced, CatalogState Earlier)> FenceAsync(
        long instance,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await store.FindProgramAsync(id).ConfigureAwait(false) is not { } record || record.Instance != instance)
                throw Interfered();
            CatalogState state = ActivationFailure.Interrupted(record.State, node.Clock.Now + Exclusion) with
            {
                Owner = null,
                Detail = Placement.RestoringDetail,
            };
            ProgramRecord fenced = record.WithNewEpoch() with { State = state };
            if (await store.ReplaceAsync(record, fenced).ConfigureAwait(false))
                return (fenced, record.State);
        }
    }

    private async Task CommitAsync(ProgramRecord fenced, ProgramSnapshot past, long number)
    {
        ProgramRecord current = await store.FindProgramAsync(id).ConfigureAwait(false) ?? throw Interfered();
        InstanceHistory history = await InstanceHistory
            .LoadAsync(node, store, current, allowsDamage: true)
            .ConfigureAwait(false);
        StoredHistory stored = history.Stored;
        InstanceHistory.Span intact = history.Latest ?? throw Interfered();
        if (intact.SequenceNr + intact.Entries.Count < stored.LastSequence)
            await HistoryTables
                .MarkLostAsync(store.Database, fenced.Instance, stored.LastSequence)
                .ConfigureAwait(false);
        Template restored = await node.Catalog.GetTemplateAsync(past.Identity.Template).ConfigureAwait(false);
        int latest =
            restored.Deployment.Length == 0
                ? 0
                : (await store.FindDeploymentAsync(id.Tenant, restored.Deployment).ConfigureAwait(false))?.Version ?? 0;
        // The present is what the intact entries lead to. The restore's own entry follows the damaged ones.
        ProgramRuntime present = ProgramRuntime.Recover(
            history.Context,
            intact.Snapshot,
            stored.LastSequence - intact.Entries.Count,
            intact.Entries,
            stored.OutputEnd
        );
        try
        {
            Replay(present, CancellationToken.None);
        }
        catch (ReplayDivergenceException)
        {
            // A restore is a way out of this. The calls that the replay did not reach fail as pending ones do.
        }
        DateTimeOffset now = node.Clock.Now;
        RuntimeCommit taken = present.RestoreTo(
            past,
            new VersionChange
            {
                From = current.Origin.Version,
                To = restored.Version,
                Point = number,
            },
            now
        );
        ProgramRecord record = fenced.WithNewEpoch() with
        {
            Origin = Activation.OriginOf(restored, restored.Hash, fenced.Origin.CreatedAt),
        };
        ProgramCommit commit = ProgramJournal.CommitOf(record, CommitKind.Activate, taken, now, node.Options.Store) with
        {
            PreviousEpoch = fenced.Epoch,
            OriginBlobs = [],
            State = fenced.State with
            {
                Status = ProgramStatus.Passivated,
                Detail = null,
                WakeAt = now,
                EndedAt = null,
                ExitCode = 0,
                Crashes = null,
                HeldVersion = latest,
                Rejection = null,
            },
        };
        if (await store.CommitAsync(commit).ConfigureAwait(false) != CommitOutcome.Committed)
            throw Interfered();
    }

    private ProgramRejectedException Interfered() =>
        new($"'{id}' was deleted, restored or activated by someone else meanwhile, so this restore changed nothing.");
}
