using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>Writes one import to the store in short transactions, so that it appears entirely or not at all.</summary>
/// <remarks>
/// Programs, versions and watches are written to their ordinary tables, under the import's id. While that pause has
/// the reason <c>staging</c>, they hold their names and count as usage, but no reader sees them. Changing that one row
/// publishes them all. Disposing the session before that removes them.
/// </remarks>
internal sealed class ImportSession(SqlDatabase database, string tenant, TenantLimits quotas) : IAsyncDisposable
{
    private const string Unchanged = "Nothing was imported.";

    private readonly CancellationTokenSource _disposed = new();
    private readonly ImportTable _imports = new(database);
    private readonly Dictionary<string, DeploymentState> _states = [];
    private Task? _renewing;
    private long _stagedVersions;
    private long _stagedBatches;
    private bool _hasFilledTenant;
    private DeploymentRecord? _joined;

    public long Id { get; } = PauseTable.NewId();

    public long TenantId { get; private set; }

    public TenantLimits Quotas { get; set; } = quotas;

    /// <summary>Available once the import has begun.</summary>
    public EventImport Events => field ??= new EventImport(database, TenantId, Id);

    /// <summary>Whether the events that the tenant has taken before are meant for the imported deployments.</summary>
    public bool RoutesOwnEvents { get; set; }

    /// <summary>The links of the imported programs have been revoked this often, and must stay revoked.</summary>
    public long LinkEpoch { get; set; }

    /// <summary>Written when the import is published; null for none.</summary>
    public TenantSettings? Settings { get; set; }

    /// <summary>
    /// Whether the programs may join a deployment that exists, provided that it has the same code in each version.
    /// </summary>
    public bool JoinsDeployment { get; set; }

    /// <summary>Binds the import to the tenant as it is now, so that its deletion ends the import.</summary>
    /// <exception cref="ProgramRejectedException">Another import into the tenant is running.</exception>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        TenantId = await _imports.BeginAsync(Id, tenant, cancellationToken).ConfigureAwait(false);
        _renewing = _imports.KeepRenewingAsync(Id, _disposed.Token);
    }

    /// <exception cref="ProgramRejectedException">A name is taken, or the import was abandoned.</exception>
    /// <exception cref="QuotaExceededException">The tenant has no room.</exception>
    public async Task StageAsync(ImportBatch batch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        (int versions, DeploymentRecord? joined) = await database
            .WriteAsync("import", transaction => WriteAsync(transaction, batch))
            .ConfigureAwait(false);
        _stagedVersions += versions;
        _stagedBatches++;
        _joined ??= joined;
        database.Storage.Add(tenant, batch.StoredBytes);
        // These are counted too, or a failover that loses the last one would publish a truncated blob.
        foreach (Func<SqlTransaction, ValueTask<bool>> step in BlobTable.RemainingSteps(batch.Blobs))
        {
            await database.WriteAsync("import", transaction => CountAsync(transaction, step)).ConfigureAwait(false);
            _stagedBatches++;
        }
        await RequireRoomAsync().ConfigureAwait(false);

        async ValueTask<bool> CountAsync(SqlTransaction transaction, Func<SqlTransaction, ValueTask<bool>> step)
        {
            await LockAsync(transaction);
            return await step(transaction);
        }
    }

    /// <inheritdoc cref="TenantSettings.WriteAsync" path="/returns"/>
    public async Task<List<string>> PublishAsync()
    {
        try
        {
            for (long after = 0; ; _stagedBatches++)
            {
                (long? next, List<string> omissions) = await database
                    .WriteAsync("import", transaction => TryPublishAsync(transaction, after))
                    .ConfigureAwait(false);
                if (next is null)
                    return omissions;
                after = next.Value;
            }
        }
        catch (StoreUnavailableException outage)
        {
            throw new StoreUnavailableException(
                $"{outage.Message} The import {PauseTable.Format(Id)} has happened either entirely or not at all. "
                    + "`iridium ps --status suspended` shows which.",
                outage
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        _disposed.Dispose();
        if (_renewing is null)
            return;
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await _imports.AbandonAsync(Id, TenantId).ConfigureAwait(false);
            database.Storage.NoteChange(tenant);
            // The count that has refused the archive would refuse the tenant's calls too.
            if (_hasFilledTenant)
                await database.Storage[tenant].CountAsync().ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // The import is no longer renewed, so the sweep removes its rows.
        }
    }

    /// <summary>
    /// Routes a page of the tenant's own events, and publishes the import if that was the last. Publishers take the
    /// same lock, so each event is routed either here or by its publisher.
    /// </summary>
    private async ValueTask<(long? Next, List<string> Omissions)> TryPublishAsync(
        SqlTransaction transaction,
        long after
    )
    {
        await LockAsync(transaction);
        if (RoutesOwnEvents && await Events.RouteOwnAsync(transaction, after) is { } next)
            return (next, []);
        long staged = await transaction.FindAsync<long>(
            $"SELECT COUNT(*) FROM iridium_deployment WHERE tenant = {TenantId} AND imported_by = {Id}"
        );
        bool hasLostVersions = staged != _stagedVersions;
        if (_joined is not null)
        {
            List<DeploymentRecord> versions = await ReadVersionsAsync(transaction, _joined.Name);
            hasLostVersions |= !versions.Exists(version => version.DeployedAt == _joined.DeployedAt);
        }
        if (hasLostVersions)
            throw DeploymentDeleted();
        if (await DeploymentNames.FindConflictAsync(transaction, TenantId, Id) is { } name)
            throw new ProgramRejectedException(
                $"The name '{name}' would belong to both a deployment and a program that another one started. "
                    + $"{Unchanged} Delete one of them, or import under another tenant."
            );
        Events.Publish(transaction);
        foreach ((string deployment, DeploymentState state) in _states)
            new DeploymentStates(database).Write(transaction, TenantId, deployment, state);
        FailureInbox.AppendImported(transaction, TenantId, Id);
        transaction.Add(
            $"UPDATE iridium_tenant SET link_epoch = {LinkEpoch} WHERE id = {TenantId} AND link_epoch < {LinkEpoch}"
        );
        List<string> omissions = Settings is null ? [] : await Settings.WriteAsync(transaction, TenantId);
        ImportTable.Publish(transaction, Id, TenantId);
        Revisions.Advance(transaction, tenant);
        return (null, omissions);
    }

    private async ValueTask LockAsync(SqlTransaction transaction)
    {
        long? tenantId = await TenantTable.LockAsync(transaction, tenant);
        if (tenantId != TenantId)
            throw new ProgramRejectedException($"The tenant {tenant} was deleted during the import. {Unchanged}");
        if (!await ImportTable.TryRenewAsync(transaction, Id))
            throw new ProgramRejectedException(
                $"The import was abandoned, because this node did not reach the store for too long. {Unchanged} "
                    + "Import again."
            );
        // Each transaction of the import is counted, which shows whether the store has lost an earlier one.
        SqlText count = $"UPDATE iridium_pause SET steps = steps + 1 WHERE id = {Id} AND steps = {_stagedBatches}";
        if (await transaction.ExecuteAsync(count) == 0)
            throw new ProgramRejectedException(
                $"The store has gone back in time, and has lost a part of the import. {Unchanged} Import again."
            );
    }

    /// <returns>The number of versions that were inserted, and the latest version of a joined deployment.</returns>
    private async ValueTask<(int, DeploymentRecord?)> WriteAsync(SqlTransaction transaction, ImportBatch batch)
    {
        DeletionLog.Hold(transaction);
        await LockAsync(transaction);
        (int, DeploymentRecord? Joined) versions = await WriteVersionsAsync(transaction, batch);
        await CheckOriginsAsync(transaction, batch, _joined ?? versions.Joined);
        var origins = batch.Origins.ToDictionary(key => key, key => OriginTable.AddAndHold(transaction, key));
        await transaction.FlushAsync();
        if (origins.Values.Any(held => held.Count == 0))
            throw DeploymentDeleted();
        List<SqlStatement> rows = batch.Parts.ConvertAll(part =>
            part.IsFirst
                ? Insert(transaction, part, origins[OriginKey.Of(part.Program.Record)].Rows[0])
                : Extend(transaction, part)
        );
        await transaction.FlushAsync();
        if (rows.FindIndex(row => row.Changes == 0) is >= 0 and var conflict)
            throw await ExplainAsync(transaction, batch.Parts[conflict]);
        foreach (Action<SqlTransaction> insert in batch.Inserts)
            insert(transaction);
        // These stay if the import fails. Until they expire, they can only fail a request that is older.
        if (batch.Deletions.Count > 0)
            await DeletionLog.ImportAsync(transaction, tenant, batch.Deletions);
        foreach ((BlobHash hash, ReadOnlyMemory<byte> data) in batch.Blobs)
            BlobTable.BeginPut(transaction, hash, data, ImportTable.OwnerOf(tenant, Id));
        await AddUsageAsync(transaction, batch);
        return versions;
    }

    private async ValueTask<(int, DeploymentRecord?)> WriteVersionsAsync(SqlTransaction transaction, ImportBatch batch)
    {
        int inserted = 0;
        DeploymentRecord? joined = null;
        foreach (IGrouping<string, DeploymentRecord> deployment in batch.Versions.GroupBy(version => version.Name))
        {
            List<DeploymentRecord> existing = await ReadVersionsAsync(transaction, deployment.Key);
            joined = existing.LastOrDefault();
            if (joined is not null && !JoinsDeployment)
                throw DeploymentExists(deployment.Key);
            if (joined is { State: DeploymentState.Disabled })
                DeploymentStates.RequireActive(joined.Name, joined.State);
            foreach (DeploymentRecord version in deployment)
            {
                DeploymentRecord? same = existing.Find(other => other.Version == version.Version);
                if (version.Version > joined?.Version || (same is not null && same.Template != version.Template))
                    throw new ProgramRejectedException(
                        $"The deployment '{version.Name}' of the tenant {tenant} has other code than the "
                            + $"archive, or none, in version "
                            + $"{version.Version}. {Unchanged} Import under another tenant, or delete the deployment."
                    );
                if (same is not null)
                    continue;
                // A deployment that the programs join keeps its own state and schedules.
                if (joined is null && version.State != DeploymentState.Active)
                    _states[version.Name] = version.State;
                DeploymentRecord added = joined is null ? version : version with { Schedules = null };
                transaction.Add(DeploymentTable.Insert(TenantId, added, $"{Id}"));
                inserted++;
            }
            RecipeTable.ForgetEarlierOffers(transaction, TenantId, deployment.Key);
        }
        return (inserted, joined);
    }

    /// <summary>A started program brings no version, and must not enter an existing deployment that way.</summary>
    private async ValueTask CheckOriginsAsync(SqlTransaction transaction, ImportBatch batch, DeploymentRecord? joined)
    {
        foreach (IGrouping<string, OriginKey> deployment in batch.Origins.GroupBy(origin => origin.Deployment))
        {
            if (deployment.Key == joined?.Name && deployment.All(origin => origin.Version <= joined.Version))
                continue;
            List<DeploymentRecord> existing = await ReadVersionsAsync(transaction, deployment.Key);
            if (existing.Count > 0)
                throw DeploymentExists(deployment.Key);
        }
    }

    private ProgramRejectedException DeploymentExists(string name) =>
        new(
            $"The deployment '{name}' exists already in the tenant {tenant}. {Unchanged} "
                + "Delete it first, import under another tenant, or export single programs."
        );

    private static ProgramRejectedException DeploymentDeleted() =>
        new($"A deployment was deleted during the import. {Unchanged} Import again.");

    private ValueTask<List<DeploymentRecord>> ReadVersionsAsync(SqlTransaction transaction, string deployment) =>
        transaction.QueryAsync(DeploymentTable.SelectVersions(tenant, deployment), DeploymentTable.Read);

    private SqlStatement Insert(SqlTransaction transaction, ImportBatch.Part part, long origin)
    {
        ProgramRecord program = part.Program.Record;
        (string, SqlValue)[] columns =
        [
            .. CatalogTable.ColumnsOfNew(program, program.State),
            ("tenant", TenantId),
            ("origin", origin),
            ("sender", program.Sender),
            ("imported_by", Id),
            ("proven_sequence", part.Program.LastSequence),
            ("output_end", part.Program.OutputEnd),
            ("oldest_at", OldestOf(part)),
        ];
        SqlStatement insert = transaction.Add(
            $"""
            INSERT INTO iridium_program ({columns:names}, previous_deletion)
            SELECT {columns:values}, {DeletionLog.Imported(program.PreviousDeletion)}
            WHERE NOT EXISTS (SELECT 1 FROM iridium_program WHERE instance = {program.Sender} AND tenant = {TenantId})
            ON CONFLICT DO NOTHING
            """
        );
        LabelTable.Replace(transaction, program.Instance, "", program.State.Labels);
        return insert;
    }

    private static SqlStatement Extend(SqlTransaction transaction, ImportBatch.Part part) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET oldest_at = COALESCE(oldest_at, {OldestOf(part)})
            WHERE instance = {part.Program.Record.Instance}
            """
        );

    /// <summary>Nothing is older than the program. The sweep finds the exact time when this one has passed.</summary>
    private static DateTimeOffset? OldestOf(ImportBatch.Part part) =>
        part.CanExpire ? part.Program.Record.Origin.CreatedAt : null;

    private async ValueTask<Exception> ExplainAsync(SqlTransaction transaction, ImportBatch.Part part)
    {
        ProgramRecord program = part.Program.Record;
        SqlText select =
            $"SELECT name, imported_by FROM iridium_program WHERE {CatalogTable.IsVisible} AND tenant = {TenantId}";
        List<(string Name, long? Import)> rivals = await transaction.QueryAsync(
            $"""
            {select} AND name = {program.Id.Name} UNION ALL {select} AND sender = {program.Sender}
            UNION ALL {select} AND instance = {program.Sender}
            """,
            row => (row.Text("name"), row.LongOrNull("imported_by"))
        );
        if (!part.IsFirst || rivals is not [var rival, ..])
            return new ProgramRejectedException(
                $"'{program.Id}' is being deleted. "
                    + $"{Unchanged} Import again when `iridium jobs` shows that the deletion has ended."
            );
        string problem =
            rival.Name == program.Id.Name
                ? $"The program '{program.Id}' exists already"
                : $"The program '{program.Id}' has the id of '{rival.Name}', which exists already";
        return rival.Import == Id
            ? new InvalidArchiveException($"{problem} earlier in the archive. {Unchanged} Export it again.")
            : new ProgramRejectedException(
                $"{problem} in the tenant {tenant}. {Unchanged} Delete it first, or import under another tenant."
            );
    }

    private async ValueTask AddUsageAsync(SqlTransaction transaction, ImportBatch batch)
    {
        var added = new TenantUsage { Programs = batch.Parts.Count(part => part.IsFirst) };
        TenantTable.AddUsage(transaction, $"id = {TenantId}", added);
        if (Quotas.MaxPrograms is { } limit && await TenantTable.LockQuotaAsync(transaction, tenant, limit) > limit)
            throw Exceeded($"{limit:N0} programs (max-programs)");
    }

    /// <summary>Only a count can tell how much of what has been staged is history.</summary>
    private async Task RequireRoomAsync()
    {
        StorageAccount account = database.Storage[tenant];
        if (FindExcess(account.Estimate) is null)
            return;
        if (FindExcess(await account.CountAsync().ConfigureAwait(false)) is not { } limit)
            return;
        _hasFilledTenant = true;
        throw Exceeded(limit);
    }

    /// <remarks>
    /// The history of suspended programs is not removed, so it needs a bound here. That is twice the budget, because a
    /// busy tenant is somewhat over its budget when it is exported.
    /// </remarks>
    private string? FindExcess(StorageCount count) =>
        count.Stored > Quotas.MaxStoredBytes ? $"{Quotas.MaxStoredBytes:N0} stored bytes (max-stored-bytes)"
        : count.History / 2 > Quotas.MaxHistoryBytes
            ? $"{Quotas.MaxHistoryBytes:N0} bytes of history (max-history-bytes)"
        : null;

    private QuotaExceededException Exceeded(string limit) =>
        new(
            $"With the archive, the tenant {tenant} would exceed its limit of {limit}. {Unchanged} "
                + "Raise the limit with `iridium tenants limits`, and import again."
        );
}
