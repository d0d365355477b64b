using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Archives;

/// <summary>Writes one import to the store in short transactions, so that it appears entirely or not at all.</summary>
/// <remarks>
/// The rows are written to their ordinary tables. They count as usage, but <see cref="TenantTable.IdOf"/> hides them,
/// and the import's pause keeps them from running. One last transaction publishes them all. Disposing the session
/// before that removes them.
/// </remarks>
internal sealed class ImportSession(SqlDatabase database, string tenant, TenantLimits quotas) : IAsyncDisposable
{
    private const string Unchanged = "Nothing was imported.";

    private readonly CancellationTokenSource _disposed = new();
    private readonly long _id = PauseTable.NewId();
    private readonly ImportTable _imports = new(database);
    private Task? _renewing;
    private long _stagedBatches;
    private bool _hasFilledTenant;

    public long TenantId { get; private set; }

    public TenantLimits Quotas { get; set; } = quotas;

    /// <summary>Available once the import has begun.</summary>
    public EventImport Events => field ??= new EventImport(database, TenantId);

    /// <summary>The links of the imported programs have been revoked this often, and must stay revoked.</summary>
    public long LinkEpoch { get; set; }

    /// <summary>Written when the import is published; null for none.</summary>
    public TenantSettings? Settings { get; set; }

    /// <summary>Binds the import to the tenant as it is now, so that its deletion ends the import.</summary>
    /// <exception cref="ProgramRejectedException">The tenant exists, or another import of it is running.</exception>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        TenantId = await _imports.BeginAsync(_id, tenant, cancellationToken).ConfigureAwait(false);
        _renewing = _imports.KeepRenewingAsync(_id, _disposed.Token);
    }

    /// <exception cref="ProgramRejectedException">The import was abandoned.</exception>
    /// <exception cref="QuotaExceededException">The tenant has no room.</exception>
    public async Task StageAsync(ImportBatch batch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await database
            .WriteAsync(tenant, "import", transaction => WriteAsync(transaction, batch))
            .ConfigureAwait(false);
        _stagedBatches++;
        database.Storage[tenant].Add(batch.StoredBytes);
        // These are counted too, or a failover that loses the last one would publish a truncated blob.
        foreach (Func<SqlTransaction, ValueTask<bool>> step in BlobTable.RemainingSteps(batch.Blobs))
            await StepAsync(step).ConfigureAwait(false);
        await RequireRoomAsync().ConfigureAwait(false);
    }

    /// <summary>Writes the rate limits and credentials. They are valid at once, so they come last.</summary>
    /// <returns>A sentence for each credential that was left out.</returns>
    public async Task<List<string>> StageSettingsAsync()
    {
        List<string> omissions = [];
        if (Settings is not { } settings)
            return omissions;
        foreach (var page in settings.Inserts(TenantId, _id).Chunk(SecretTable.PageSize))
        {
            SqlStatement[] inserts = await StepAsync(async transaction =>
                {
                    TenantDescription own = await TenantTable.ReadAsync(transaction, TenantId);
                    return settings.Secrets.Count > 0 && own.Isolation is { Kind: IsolationKind.Shared }
                        ? throw SecretTable.SharedWorker(tenant)
                        : Array.ConvertAll(page, row => transaction.Add(row.Insert));
                })
                .ConfigureAwait(false);
            omissions.AddRange(
                page.Where((_, i) => inserts[i].Changes == 0).Select(row => row.Omission).OfType<string>()
            );
        }
        while (await StepAsync(settings.Revocation(tenant, _id).TakePageAsync).ConfigureAwait(false))
            continue;
        return omissions;
    }

    /// <inheritdoc cref="StageSettingsAsync" path="/returns"/>
    public async Task<List<string>> PublishAsync()
    {
        ValueTask<bool> Release(SqlTransaction write) =>
            BlobTable.ReleaseSurplusAsync(write, TenantId, (BlobOwnerKind.Import, $"{_id}"));
        try
        {
            while (await database.WriteAsync(tenant, "blob", Release).ConfigureAwait(false))
                continue;
            List<string> omissions = await StageSettingsAsync().ConfigureAwait(false);
            await StepAsync(WritePublicationAsync).ConfigureAwait(false);
            return omissions;
        }
        catch (StoreUnavailableException outage)
        {
            throw new StoreUnavailableException(
                $"{outage.Message} The import has happened either entirely or not at all. "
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
            await _imports.AbandonAsync(tenant, _id, TenantId).ConfigureAwait(false);
            database.Storage[tenant].NoteChange();
            // The count that has refused the archive would refuse the tenant's calls too.
            if (_hasFilledTenant)
                await database.Storage[tenant].CountAsync().ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // The import is no longer renewed, so the sweep removes its rows.
        }
    }

    /// <summary>Runs a transaction of the import, which fails if that has ended or has lost an earlier one.</summary>
    private async Task<T> StepAsync<T>(Func<SqlTransaction, ValueTask<T>> step)
    {
        T result = await database
            .WriteAsync(tenant, "import", async transaction =>
            {
                await LockAsync(transaction);
                return await step(transaction);
            })
            .ConfigureAwait(false);
        _stagedBatches++;
        return result;
    }

    private async ValueTask<bool> WritePublicationAsync(SqlTransaction transaction)
    {
        if (await DeploymentNames.FindConflictAsync(transaction, TenantId) is { } name)
            throw Invalid($"The name '{name}' belongs to both a deployment and a program that another one started");
        if (Events.Mismatch is { } id)
            throw Invalid($"The waiting event '{id}' differs from the one in the log");
        transaction.Add(
            $"UPDATE iridium_tenant SET link_epoch = {LinkEpoch} WHERE id = {TenantId} AND link_epoch < {LinkEpoch}"
        );
        if (Settings is not null)
            await Settings.WriteLimitsAsync(transaction, TenantId);
        ImportTable.Publish(transaction, _id, TenantId);
        Revisions.Advance(transaction, tenant);
        return true;
    }

    private async ValueTask LockAsync(SqlTransaction transaction)
    {
        long? tenantId = await TenantTable.LockRowAsync(transaction, tenant);
        if (tenantId != TenantId)
            throw new ProgramRejectedException($"The tenant {tenant} was deleted during the import. {Unchanged}");
        if (!await ImportTable.TryRenewAsync(transaction, _id))
            throw new ProgramRejectedException(
                $"The import was abandoned, because this node did not reach the store for too long. {Unchanged} "
                    + "Import again."
            );
        // Each transaction of the import is counted, which shows whether the store has lost an earlier one.
        SqlText count = $"UPDATE iridium_pause SET steps = steps + 1 WHERE id = {_id} AND steps = {_stagedBatches}";
        if (await transaction.ExecuteAsync(count) == 0)
            throw new ProgramRejectedException(
                $"The store has gone back in time, and has lost a part of the import. {Unchanged} Import again."
            );
    }

    private async ValueTask<bool> WriteAsync(SqlTransaction transaction, ImportBatch batch)
    {
        DeletionLog.Hold(transaction);
        await LockAsync(transaction);
        WriteVersions(transaction, batch.Versions);
        if (batch.Versions.Count > 0)
            await DeploymentTable.LimitHandlersAsync(transaction, TenantId);
        var origins = batch.Origins.ToDictionary(key => key, key => OriginTable.AddAndHold(transaction, key));
        await transaction.FlushAsync();
        List<SqlStatement> rows = batch.Programs.ConvertAll(program =>
            Insert(transaction, program, origins[OriginKey.Of(program.Record)].Rows[0])
        );
        await transaction.FlushAsync();
        if (rows.FindIndex(row => row.Changes == 0) is >= 0 and var repeated)
            throw Invalid($"'{batch.Programs[repeated].Record.Id}' has the name or the id of an earlier program");
        foreach (Action<SqlTransaction> insert in batch.Inserts)
            insert(transaction);
        // Nothing is older than the program. The sweep finds the exact time when this one has passed.
        transaction.Add(
            $"""
            UPDATE iridium_program SET oldest_at = COALESCE(oldest_at, created_at)
            WHERE instance IN {batch.Expiring.ToArray()}
            """
        );
        // These stay if the import fails. Until they expire, they can only fail a request that is older.
        if (batch.Deletions.Count > 0)
            await DeletionLog.ImportAsync(transaction, tenant, batch.Deletions);
        foreach ((BlobHash hash, ReadOnlyMemory<byte> data) in batch.Blobs)
            BlobTable.BeginPut(transaction, hash, data, ImportTable.OwnerOf(tenant, _id));
        TenantTable.AddUsage(transaction, $"id = {TenantId}", programs: batch.Programs.Count);
        return true;
    }

    private void WriteVersions(SqlTransaction transaction, List<DeploymentRecord> versions)
    {
        foreach (DeploymentRecord version in versions)
        {
            if (version.State != DeploymentState.Active)
                new DeploymentStates(database).Write(transaction, TenantId, version.Name, version.State);
            transaction.Add(DeploymentTable.Insert(TenantId, version));
        }
        foreach (string deployment in versions.Select(version => version.Name).Distinct())
            RecipeTable.ForgetEarlierOffers(transaction, TenantId, deployment);
    }

    private static InvalidArchiveException Invalid(string problem) =>
        new($"{problem}. {Unchanged} Export the tenant again.");

    private SqlStatement Insert(SqlTransaction transaction, StagedProgram staged, long origin)
    {
        ProgramRecord program = staged.Record;
        (string, SqlValue)[] columns =
        [
            .. CatalogTable.ColumnsOfNew(program, program.State),
            ("tenant", TenantId),
            ("origin", origin),
            ("sender", program.Sender),
            ("proven_sequence", staged.LastSequence),
            ("output_end", staged.OutputEnd),
        ];
        SqlStatement insert = transaction.Add(
            $"""
            INSERT INTO iridium_program ({columns:names}, previous_deletion)
            VALUES ({columns:values}, {DeletionLog.Imported(program.PreviousDeletion)}) ON CONFLICT DO NOTHING
            """
        );
        LabelTable.Replace(transaction, program.Instance, "", program.State.Labels);
        return insert;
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
