using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>Writes the commits of different programs in one transaction.</summary>
/// <remarks>
/// <para>
/// Each commit begins with one guard statement, which locks the program's row, checks its epoch and the end of its
/// journal, and writes or finds one row or none. The rest of the commit is written only if there is one. Under read
/// committed, a guard that had to wait for the lock checks the row again, so it sees a concurrent activation or
/// deletion.
/// </para>
/// <para>
/// Commits of different programs never wait for each other.
/// </para>
/// <para>
/// The <see cref="SqlTransaction.Subject"/> of each statement is the list of the commits that it is written for.
/// </para>
/// </remarks>
/// <param name="wasStored">
/// Whether an origin has been committed before. If it has been deleted since, the commit is repeated in a slower mode.
/// </param>
internal sealed class CommitBatch(SqlTransaction transaction, StoreOptions options, Predicate<OriginKey> wasStored)
{
    /// <summary>What it may still prune. Hundreds of small snapshots could each free megabytes.</summary>
    private long _roomToPrune = 3 * TransactionSize.Page;

    public async ValueTask<bool> WriteAsync(List<PendingCommit> commits, CommitMode mode)
    {
        transaction.KeepPlans();
        if (mode != CommitMode.Waiting)
            transaction.AvoidWaiting();

        // All transactions lock programs in this order, which avoids deadlocks.
        commits = [.. commits.OrderBy(commit => commit.Instance)];
        foreach (PendingCommit commit in commits)
            commit.Reset(mode);
        List<PendingCommit> promoted = commits.FindAll(commit => commit.Commit.FollowsShort && !commit.IsShort);
        if (promoted.Count > 0)
        {
            transaction.Subject = promoted;
            await ShortRunTable.PromoteAsync(
                transaction,
                [.. promoted.Select(commit => ShortRunTable.Of(commit.Commit.Program.Id))]
            );
        }
        if (mode == CommitMode.Optimistic)
            await WriteOptimisticallyAsync(commits);
        else
            await WriteCheckedAsync(commits);
        return true;
    }

    private static IEnumerable<PendingCommit[]> ByOrigin(IEnumerable<PendingCommit> commits) =>
        commits
            .Where(commit => commit.Origin is not null)
            .GroupBy(commit => commit.Origin)
            .Select(same => same.ToArray());

    private static IEnumerable<PendingCommit[]> ByTenant(IEnumerable<PendingCommit> commits) =>
        commits
            .GroupBy(commit => commit.Tenant)
            .OrderBy(same => same.Key, StringComparer.Ordinal)
            .Select(same => same.Count() == 1 ? same.First().Alone : [.. same]);

    /// <summary>Sends everything at once, and has the database roll back if a guard fails.</summary>
    private async ValueTask WriteOptimisticallyAsync(List<PendingCommit> commits)
    {
        foreach (PendingCommit[] same in ByOrigin(commits))
        {
            // No guard has this subject, so each gets a snapshot from after the wait for the origin.
            transaction.Subject = same;
            OriginKey origin = same[0].Origin!;
            if (same[0].Commit.Kind == CommitKind.Create && wasStored(origin))
                transaction.Require(transaction.AddIndependent(OriginTable.Holding(origin)));
            else
                transaction.Require((await HoldOriginAsync(same)).Id);
        }
        foreach (PendingCommit commit in commits)
        {
            Guard(commit);
            if (!commit.IsOnlyGuard)
                transaction.Require(commit.Guard!);
        }
        await WriteRestAsync(commits);
    }

    /// <summary>
    /// Waits for the guards, and writes the rest of those commits that have passed. All have one tenant.
    /// </summary>
    private async ValueTask WriteCheckedAsync(List<PendingCommit> commits)
    {
        Dictionary<OriginKey, HeldOrigin> origins = [];
        foreach (PendingCommit[] same in ByOrigin(commits))
            origins[same[0].Origin!] = await HoldOriginAsync(same);
        Dictionary<PendingCommit, SqlStatement[]> needed = [];
        foreach (PendingCommit commit in commits)
        {
            transaction.Subject = commit.Alone;
            needed[commit] =
            [
                .. InboxTable.LockAccepted(transaction, commit.Commit),
                .. RunRepairs.LockRetried(transaction, commit.Commit),
            ];
        }
        if (origins.Count > 0 || needed.Values.Any(rows => rows.Length > 0))
            await transaction.FlushAsync();
        List<PendingCommit> possible = commits.FindAll(commit =>
            (commit.Origin is null || origins[commit.Origin].Id.Count > 0) && needed[commit].All(row => row.Count > 0)
        );
        foreach (PendingCommit commit in possible)
            Guard(commit);
        await transaction.FlushAsync();

        List<PendingCommit> accepted = commits.FindAll(commit => commit.Outcome == CommitOutcome.Committed);
        await WriteRestAsync(accepted);
        foreach (PendingCommit[] rejected in ByOrigin(commits.Except(accepted)))
        {
            transaction.Subject = rejected;
            HeldOrigin origin = origins[rejected[0].Origin!];

            // An older origin may be held by other creations, and deleting it would wait for them.
            // No other transaction can hold one that is not committed yet.
            if (origin.IsNew && !accepted.Exists(commit => commit.Origin == rejected[0].Origin))
                OriginTable.DeleteUnused(transaction, [.. origin.Id.Rows]);
        }
    }

    /// <summary>Interns the origin of some commits, and keeps it from being deleted.</summary>
    private async ValueTask<HeldOrigin> HoldOriginAsync(PendingCommit[] commits)
    {
        transaction.Subject = commits;
        OriginKey origin = commits[0].Origin!;
        SqlStatement insert = OriginTable.Intern(transaction, origin);
        if (commits.Select(commit => commit.Commit.OriginBlobs).FirstOrDefault(blobs => blobs is [_, ..]) is { } blobs)
        {
            // The blobs can be large, so they are sent only for a new origin.
            await transaction.FlushAsync();
            var owner = new BlobOwner(origin.Tenant, origin.Deployment);
            foreach (ReadOnlyMemory<byte> blob in insert.Changes > 0 ? blobs : [])
                BlobTable.Put(transaction, BlobHash.Of(blob.Span), blob, owner);
        }
        return new HeldOrigin(insert, OriginTable.Hold(transaction, origin));
    }

    private void Guard(PendingCommit pending)
    {
        transaction.Subject = pending.Alone;
        ProgramCommit commit = pending.Commit;
        long epoch = commit.Kind == CommitKind.Activate ? commit.PreviousEpoch : commit.Program.Epoch;
        pending.Guard = (commit.Kind, pending.Entry) switch
        {
            _ when pending.IsShort => ShortRunTable.Write(transaction, pending),
            (CommitKind.Create, _) when pending.IsPacked => transaction.Add<long>(
                CatalogTable.CheckCreation(pending.Origin!, commit)
            ),
            (CommitKind.Create, _) => CatalogTable.Insert(transaction, pending.Origin!, commit),
            _ when pending.IsPacked => CatalogTable.Remove(transaction, pending.Instance, epoch),
            (CommitKind.Append, { } entry) => HistoryTables.Append(transaction, pending.Instance, epoch, entry),
            (_, { } entry) => HistoryTables.AppendAfterRecovery(transaction, commit, entry),
            _ => HistoryTables.CheckEnd(transaction, pending.Instance, epoch, commit.PreviousFuel, commit.JournalEnd),
        };
    }

    private async ValueTask WriteRestAsync(List<PendingCommit> accepted)
    {
        List<Action> prunings = [];
        foreach (PendingCommit commit in accepted.Where(commit => !commit.IsShort))
        {
            transaction.Subject = commit.Alone;
            if (commit.IsPacked)
                PackedInstanceTable.Write(transaction, commit.Commit);
            else
                WriteData(commit);
            if (commit.Surplus is not [])
                CommitPage.StoreSurplus(transaction, commit, options);
            if (commit.Snapshot is { } snapshot)
                prunings.Add(WriteSnapshot(commit, snapshot));
        }
        if (prunings.Count > 0)
            await transaction.FlushAsync();
        foreach (Action prune in prunings)
            prune();
        foreach (PendingCommit[] commits in ByTenant(accepted.Where(commit => commit.ChangesTenant)))
            WriteCatalog(commits);
        foreach (
            PendingCommit commit in accepted.Where(one => one is { IsPacked: false, Commit.MayHaveFailures: true })
        )
        {
            transaction.Subject = commit.Alone;
            commit.Failures = transaction.Add(RunRepairs.StateOf(commit.Instance), RunRepairs.Read);
        }
    }

    private void WriteData(PendingCommit pending)
    {
        ProgramCommit commit = pending.Commit;
        if (commit.Kind == CommitKind.Create && pending.Entry is { } entry)
            HistoryTables.Insert(transaction, pending.Instance, entry);
        if (commit.Kind == CommitKind.Create && CatalogTable.PrecedesOwnEvent(commit))
            ShortRunTable.Exclude(transaction, commit.Program);
        if (commit is { Kind: CommitKind.Create, Program.Parent: { } parent })
            Deletions.RenewIfDeleted(transaction, pending.Instance, parent);
        WriteData(transaction, pending.FirstPage, options);
    }

    /// <summary>Writes the rows that a commit or one of its pages names.</summary>
    public static void WriteData(SqlTransaction transaction, ProgramCommit commit, StoreOptions options)
    {
        long instance = commit.Program.Instance;
        if (commit.Output.Count > 0)
            OutputTable.Append(transaction, commit, options.MaxOutputCharacters);
        if (commit.ReopenedCall is { } reopened)
            ResultTable.Delete(transaction, instance, reopened);
        foreach (StoredResult result in commit.Results)
            ResultTable.Put(transaction, instance, result);
        if (commit.Labels is { } labels)
            LabelTable.Replace(transaction, instance, labels.Before, labels.After);
        if (commit is { Labels: not null, State: null })
            CatalogTable.SetLabels(transaction, instance, commit.Labels);
        foreach (FailureOccurrence failure in commit.Failures)
            FailureInbox.Append(transaction, instance, failure);
        // Whoever cancels an event also locks its row before its run.
        RunTable.EndRedeliveredSends(transaction, commit, options.HistoryRetention);
        if (commit.AcceptedEvents.Count > 0)
            InboxTable.Accept(transaction, commit);
        RunTable.Write(transaction, commit, options.HistoryRetention);
        if (commit.SettledHostCalls.Count > 0)
        {
            PendingCallTable.Settle(transaction, commit, options);
            RateLimitTable.Settle(transaction, commit.Program.Id, [.. commit.SettledHostCalls]);
        }
        if (commit.WakesEvents)
            InboxTable.Wake(transaction, commit.Program.Id, commit.EventPosition);
        if (commit.WakesCallers)
            Notices.AnnounceDismissal(transaction, commit.Program);
        foreach (CallWatch watch in commit.CallWatches)
            Notices.Put(transaction, Notice.OfResult(commit.Program.Id, watch), watch.IsDue);
    }

    /// <returns>Pins and prunes the history, once the transaction has been flushed.</returns>
    private Action WriteSnapshot(PendingCommit commit, PackedEntry snapshot)
    {
        long instance = commit.Instance;
        long maxPinned = options.MaxPinnedHistoryBytes;
        HistoryTables.PutSnapshot(transaction, instance, snapshot);
        DateTimeOffset cutoff = HistoryRetention.Cutoff(snapshot.Timestamp, options.HistoryRetention);
        SqlQuery<HistoryBounds> bounds = HistoryRetention.FindBounds(
            transaction,
            instance,
            options.MaxHistoryBytes,
            cutoff
        );
        SqlQuery<HistoryBounds>? waiting = FindSince(commit.Commit.WaitingSince);
        SqlQuery<HistoryBounds>? failed = FindSince(commit.Commit.FailedSince);
        return () =>
        {
            transaction.Subject = commit.Alone;
            if (commit.Commit.PinsHistory || failed is not null)
            {
                long after = failed?.Rows[0].WholeStart ?? bounds.Rows[0].Previous;
                HistoryRetention.Pin(transaction, instance, after, snapshot.SequenceNr, maxPinned, cutoff);
            }
            long cost = bounds.Rows[0].Start == 0 ? 0 : Math.Min(bounds.Rows[0].Cost, TransactionSize.Page);
            bool hasRoom = cost <= _roomToPrune;
            _roomToPrune -= hasRoom ? cost : 0;
            HistoryRetention.Prune(transaction, instance, bounds.Rows, waiting?.Rows[0], hasRoom);
        };

        SqlQuery<HistoryBounds>? FindSince(DateTimeOffset? start) =>
            start is { } since ? HistoryRetention.FindBounds(transaction, instance, maxPinned, since) : null;
    }

    /// <summary>Writes the usage and the catalog rows of one tenant's commits.</summary>
    private void WriteCatalog(PendingCommit[] commits)
    {
        string tenant = commits[0].Tenant;
        long programs = commits.Sum(commit => commit.AddedPrograms);
        DeploymentUsage[] used = DeploymentUsage.Sum(
            from pending in commits
            let commit = pending.Commit
            select new DeploymentUsage(commit.Program.Origin.Deployment, commit.UsedCalls, commit.UsedFuel)
        );
        transaction.Subject = commits;
        if (programs != 0 || used.Length > 0)
            TenantTable.AddUsage(transaction, $"name = {tenant}", programs, used);
        foreach (PendingCommit pending in commits.Where(commit => !commit.IsShort))
        {
            transaction.Subject = pending.Alone;
            ProgramCommit commit = pending.Commit;
            if (pending.IsCheckpoint)
                CatalogTable.Checkpoint(transaction, commit);
            if (commit.OriginBlobs is not null)
                OriginTable.Assign(transaction, pending.Origin!, pending.Instance);
            if (pending.IsPacked)
                pending.WokenNotices = transaction.AddIndependent(
                    Notices.Waking(TenantTable.IdOf(tenant), commit.Program.Id.Name).All
                );
            else if (pending.Surplus is [])
                Closure.Of(commit, options.HistoryRetention)?.Begin(transaction, pending);
        }
    }

    /// <param name="Id">Finds no row if the origin's version has been deleted.</param>
    private sealed record HeldOrigin(SqlStatement Insert, SqlQuery<long> Id)
    {
        /// <summary>Whether this transaction has added the origin. It is known after the next flush.</summary>
        public bool IsNew => Insert.Changes > 0;
    }
}
