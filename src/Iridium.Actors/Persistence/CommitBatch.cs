using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Writes the commits of different programs in one transaction.</summary>
/// <remarks>
/// Each commit begins with one guard statement, which locks the program's row, checks the epoch and writes either one
/// row or none. The rest of the commit is written only if it wrote one. Under read committed, a guard that had to wait
/// for the lock checks the row again, so it sees a concurrent activation or deletion. To avoid deadlocks, every
/// transaction in the store locks tenants first, by name, and then programs, by instance.
/// </remarks>
internal sealed class CommitBatch(SqlTransaction transaction, StoreOptions options)
{
    private readonly Dictionary<string, TenantChange> _tenants = [];
    private readonly Dictionary<OriginKey, long?> _origins = [];
    private readonly List<long> _newOrigins = [];

    public async ValueTask<bool> WriteAsync(List<PendingCommit> commits)
    {
        commits.Sort((left, right) => left.Instance.CompareTo(right.Instance));
        bool changesTenants = commits.Exists(commit => commit.ChangesTenant);
        if (changesTenants)
            await LockTenantsAsync(commits).ConfigureAwait(false);

        List<PendingCommit> nearLimit = [];
        foreach (PendingCommit commit in commits)
        {
            (commit.Guard, commit.Rejection) = (null, CommitOutcome.Fenced);
            if (commit.Commit.OriginBlobs is not null && _origins[OriginKey.Of(commit.Commit.Program)] is null)
                continue;
            if (commit.Commit.Kind != CommitKind.Create)
                commit.Guard = GuardEpoch(commit);
            else if (!TryGuardCreation(commit))
                nearLimit.Add(commit);
        }

        // Entries alone need nothing but their guards, which go to the server together with COMMIT.
        if (!changesTenants && !commits.Exists(commit => commit.HasAttachments))
            return true;
        await transaction.FlushAsync().ConfigureAwait(false);
        foreach (PendingCommit commit in nearLimit)
            await CreateNearLimitAsync(commit).ConfigureAwait(false);
        List<PendingCommit> accepted = commits.FindAll(commit => commit.Outcome == CommitOutcome.Committed);
        await WriteDataAsync(accepted).ConfigureAwait(false);
        WriteCatalog(accepted);
        if (_newOrigins.Count > 0 && accepted.Count < commits.Count)
            OriginTable.DeleteUnused(transaction, [.. _newOrigins]);
        return true;
    }

    private async ValueTask LockTenantsAsync(List<PendingCommit> commits)
    {
        var tenants = commits
            .Where(commit => commit.ChangesTenant)
            .Select(commit => commit.Tenant)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Select(name => (Name: name, Query: TenantTable.Lock(transaction, name)))
            .ToList();
        var origins = commits
            .Select(pending => pending.Commit)
            .Where(commit => commit.Kind == CommitKind.Create || commit.OriginBlobs is not null)
            .GroupBy(commit => OriginKey.Of(commit.Program))
            .Select(same =>
                (same.Key, Blobs: same.First().OriginBlobs ?? [], Query: OriginTable.Find(transaction, same.Key))
            )
            .ToList();
        await transaction.FlushAsync().ConfigureAwait(false);
        foreach ((string name, SqlQuery<LockedTenant> query) in tenants)
        {
            if (query.Rows is [var tenant])
                _tenants[name] = new TenantChange(tenant);
        }
        foreach (
            (
                OriginKey key,
                IReadOnlyList<ReadOnlyMemory<byte>> blobs,
                SqlQuery<(long? Id, bool IsDeployed)> query
            ) in origins
        )
        {
            (long? id, bool isDeployed) = query.Rows[0];

            // A deployment that was found without its tenant's lock was added just now, and could be deleted again.
            bool canCreate = key.Deployment.Length == 0 || (isDeployed && _tenants.ContainsKey(key.Tenant));
            _origins[key] = canCreate ? await FindOrAddOriginAsync(key, id).ConfigureAwait(false) : null;
            if (!canCreate || id is not null)
                continue;
            foreach (ReadOnlyMemory<byte> blob in blobs)
                BlobTable.Put(transaction, BlobHash.Of(blob.Span), blob);
        }
    }

    private async ValueTask<long> FindOrAddOriginAsync(OriginKey key, long? id)
    {
        if (_tenants.TryGetValue(key.Tenant, out TenantChange? tenant))
        {
            if (id is not null)
                return id.Value;
        }
        else
        {
            _tenants[key.Tenant] = tenant = new TenantChange(
                await TenantTable.CreateAndLockAsync(transaction, key.Tenant).ConfigureAwait(false)
            );
        }
        _newOrigins.Add(await OriginTable.AddAsync(transaction, tenant.Row.Id, key).ConfigureAwait(false));
        return _newOrigins[^1];
    }

    private SqlStatement GuardEpoch(PendingCommit commit)
    {
        long epoch = commit.Commit.Program.Epoch;
        return (commit.Commit.Kind, commit.Entry) switch
        {
            (CommitKind.Append, { } entry) => HistoryTables.Append(transaction, commit.Instance, epoch, entry),
            (CommitKind.Activate, { } entry) => HistoryTables.AppendAfterRecovery(
                transaction,
                commit.Instance,
                epoch - 1,
                entry
            ),
            (var kind, _) => transaction.Add(
                "UPDATE iridium_program SET epoch = epoch WHERE instance = $1 AND epoch = $2",
                commit.Instance,
                kind == CommitKind.Activate ? epoch - 1 : epoch
            ),
        };
    }

    /// <returns>False if the tenant is at its limit, provided that all earlier creations succeed.</returns>
    private bool TryGuardCreation(PendingCommit commit)
    {
        if (_origins[OriginKey.Of(commit.Commit.Program)] is not { } origin)
            return true;
        TenantChange tenant = _tenants[commit.Tenant];
        if (tenant.Row.Programs + tenant.Creations.Count >= commit.Commit.MaxPrograms)
            return false;
        commit.Guard = CatalogTable.Insert(transaction, tenant.Row.Id, origin, commit.Commit);
        tenant.Creations.Add(commit.Guard);
        return true;
    }

    private async ValueTask CreateNearLimitAsync(PendingCommit commit)
    {
        _tenants[commit.Tenant].Creations.RemoveAll(guard => guard.Changes == 0);
        SqlQuery<ProgramRecord>? existing = TryGuardCreation(commit)
            ? null
            : CatalogTable.Find(transaction, commit.Commit.Program.Id);
        await transaction.FlushAsync().ConfigureAwait(false);
        if (existing is { Rows: [] })
            commit.Rejection = CommitOutcome.TooManyPrograms;
    }

    private async ValueTask WriteDataAsync(List<PendingCommit> accepted)
    {
        List<(long Instance, SqlQuery<HistoryBounds> Bounds)> snapshots = [];
        foreach (PendingCommit pending in accepted)
        {
            (ProgramCommit commit, long instance) = (pending.Commit, pending.Instance);
            if (commit.Kind == CommitKind.Create && pending.Entry is { } entry)
                HistoryTables.Insert(transaction, instance, entry);
            if (commit.Output.Count > 0)
                OutputTable.Append(transaction, instance, commit.Output, options.MaxOutputCharacters);
            foreach (StoredResult result in commit.Results)
                ResultTable.Put(transaction, instance, result);
            if (pending.Snapshot is not { } snapshot)
                continue;
            HistoryTables.PutSnapshot(transaction, instance, snapshot);
            if (commit.PinsHistory)
                HistoryRetention.Pin(transaction, instance, snapshot.SequenceNr, options.MaxPinnedHistoryBytes);
            DateTimeOffset cutoff = HistoryRetention.Cutoff(snapshot.Timestamp, options.HistoryRetention);
            snapshots.Add(
                (instance, HistoryRetention.FindBounds(transaction, instance, options.MaxHistoryBytes, cutoff))
            );
        }
        if (snapshots.Count == 0)
            return;
        await transaction.FlushAsync().ConfigureAwait(false);
        foreach ((long instance, SqlQuery<HistoryBounds> bounds) in snapshots)
            HistoryRetention.Prune(transaction, instance, bounds.Rows);
    }

    private void WriteCatalog(List<PendingCommit> accepted)
    {
        foreach (
            IGrouping<string, PendingCommit> commits in accepted
                .Where(commit => commit.ChangesTenant)
                .GroupBy(commit => commit.Tenant)
        )
        {
            long tenant = _tenants[commits.Key].Row.Id;
            var usage = new TenantUsage(0, 0, 0, 0);
            List<ProgramCommit> checkpoints = [];
            foreach (PendingCommit pending in commits)
            {
                ProgramCommit commit = pending.Commit;
                bool isNew = commit.Kind == CommitKind.Create;
                usage = new TenantUsage(
                    usage.Programs + (isNew ? 1 : 0),
                    usage.Calls + commit.UsedCalls,
                    usage.Fuel + commit.UsedFuel,
                    usage.StoredBytes + (isNew ? pending.Entry?.Data.Length ?? 0 : 0)
                );

                // A new row already has its state and the size of its first entry.
                if (commit.State is not null && (!isNew || pending.HasAttachments))
                    checkpoints.Add(commit);
                if (commit.OriginBlobs is not null)
                    CatalogTable.SetOrigin(
                        transaction,
                        pending.Instance,
                        _origins[OriginKey.Of(commit.Program)]!.Value
                    );
                if (commit.State?.Status >= ProgramStatus.Completed)
                    WatchTable.MakeDue(transaction, tenant, commit.Program.Id.Name);
            }
            TenantTable.AddUsage(
                transaction,
                tenant,
                usage,
                [.. checkpoints.Select(commit => commit.Program.Instance)]
            );
            foreach (ProgramCommit commit in checkpoints)
                CatalogTable.Checkpoint(transaction, commit);
        }
    }

    private sealed record TenantChange(LockedTenant Row)
    {
        public List<SqlStatement> Creations { get; } = [];
    }
}
