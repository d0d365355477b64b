using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>What the name of a <see cref="BlobOwner"/> refers to.</summary>
internal enum BlobOwnerKind
{
    Deployment,

    /// <summary>An import, until its rows refer to its blobs.</summary>
    Import,

    /// <summary>A script without a deployment, which starts programs from its modules.</summary>
    Starter,

    /// <summary>A feature that has code of its own, such as <c>kv</c>.</summary>
    BuiltIn,

    /// <summary>A table whose reference was deleted. The hold has ended, so the sweep checks the blob.</summary>
    Table,
}

/// <summary>What a blob is stored for.</summary>
internal readonly record struct BlobOwner(string Tenant, string Name, BlobOwnerKind Kind = BlobOwnerKind.Deployment)
{
    /// <summary>
    /// Whether the tenant must exist. A program of a deleted tenant runs until its node notices the deletion, and must
    /// not create the tenant again.
    /// </summary>
    public bool RequiresTenant { get; init; }
}

/// <summary>
/// Images and templates by hash. A blob is deleted when no row refers to it and nothing holds it. Storing a blob holds
/// it for a day, in which a version or a program can come to refer to it, unless its owner is deleted first. A
/// tenant pays for a blob for as long as one of its own rows refers to it or holds it.
/// </summary>
internal sealed class BlobTable(SqlDatabase database)
{
    /// <summary>About what the rows take that hold a blob and refer to it.</summary>
    private const int RowBytes = 1000;

    /// <summary>Keeps each transaction of the sweep short when many holds end together.</summary>
    private const int PageSize = 256;

    private static readonly SqlText Release = $"UPDATE iridium_blob_hold SET held_since = NULL";

    private static readonly SqlText IsHeld = $"{Db.Unindexed("held_since")} IS NOT NULL";

    /// <summary>Protects a new blob from the sweep until a version or a program refers to it.</summary>
    private static readonly TimeSpan Hold = TimeSpan.FromDays(1);

    /// <summary>Far longer than the two transactions of a deploy may take.</summary>
    private static readonly TimeSpan LastHold = TimeSpan.FromMinutes(10);

    private sealed record EndedHold(string Hash, long Tenant, bool Fits);

    /// <summary>
    /// Stores a blob if it is new, and protects it from the sweep for a day or until its owner is deleted.
    /// </summary>
    public async Task<BlobHash> PutAsync(ReadOnlyMemory<byte> blob, BlobOwner owner) =>
        (await PutAllAsync([blob], owner, maxStoredBytes: null).ConfigureAwait(false))[0];

    /// <summary>Stores all blobs as <see cref="PutAsync"/> does, if the tenant has room for all.</summary>
    /// <exception cref="QuotaExceededException">
    /// One is new to the tenant, which would store more than it may.
    /// </exception>
    public async Task<BlobHash[]> PutAllAsync(ReadOnlyMemory<byte>[] blobs, BlobOwner owner, long? maxStoredBytes)
    {
        BlobHash[] hashes = await Task.Run(() => Array.ConvertAll(blobs, blob => BlobHash.Of(blob.Span)))
            .ConfigureAwait(false);
        long bytes = 0;
        foreach ((BlobHash hash, ReadOnlyMemory<byte> blob) in hashes.Zip(blobs))
        {
            if (maxStoredBytes is null || await IsNewAsync(owner.Tenant, hash).ConfigureAwait(false))
                bytes += RowBytes + blob.Length;
        }
        if (bytes > 0)
            await database
                .Storage.RequireRoomAsync(owner.Tenant, bytes, maxStoredBytes, "The code", StorageNeed.Code)
                .ConfigureAwait(false);
        await database
            .WriteAsync(owner.Tenant, "blob", async transaction =>
            {
                if (!owner.RequiresTenant)
                    TenantTable.Create(transaction, owner.Tenant);
                SqlText exists = $"SELECT 1 FROM iridium_tenant WHERE name = {owner.Tenant} {Db.Share}";
                if (!await transaction.FindAsync<bool>(exists))
                    throw new ProgramNotFoundException($"The tenant {owner.Tenant} has been deleted.");
                foreach ((BlobHash hash, ReadOnlyMemory<byte> blob) in hashes.Zip(blobs))
                    BeginPut(transaction, hash, blob, owner);
                return true;
            })
            .ConfigureAwait(false);
        database.Storage[owner.Tenant].Add(Math.Max(bytes, RowBytes));
        await EndPutAsync(database, owner.Tenant, hashes.Zip(blobs)).ConfigureAwait(false);
        return hashes;
    }

    /// <summary>Like <see cref="Put"/>, but leaves a large blob's content to <see cref="EndPutAsync"/>.</summary>
    public static void BeginPut(SqlTransaction transaction, BlobHash hash, ReadOnlyMemory<byte> blob, BlobOwner owner)
    {
        if (!BlobPieces.AreWrittenApart(blob))
        {
            Put(transaction, hash, blob, owner);
            return;
        }
        AddHold(transaction, hash, owner);
        Write(transaction, hash.Hex, (byte[]?)null);
    }

    /// <summary>Completes the blobs of a committed transaction. Only then may a version refer to them.</summary>
    public static async Task EndPutAsync(
        SqlDatabase database,
        string tenant,
        IEnumerable<(BlobHash, ReadOnlyMemory<byte>)> blobs
    )
    {
        foreach (Func<SqlTransaction, ValueTask<bool>> step in RemainingSteps(blobs))
            await database.WriteAsync(tenant, "blob", step).ConfigureAwait(false);
    }

    /// <summary>Returns the transactions of <see cref="EndPutAsync"/>, for a caller that must add to each.</summary>
    public static IEnumerable<Func<SqlTransaction, ValueTask<bool>>> RemainingSteps(
        IEnumerable<(BlobHash Hash, ReadOnlyMemory<byte> Data)> blobs
    ) =>
        blobs
            .Where(blob => BlobPieces.AreWrittenApart(blob.Data))
            .SelectMany(blob => BlobPieces.StepsOf(blob.Hash, blob.Data));

    private Task<bool> IsNewAsync(string tenant, BlobHash hash) =>
        database.FindAsync<bool>(
            tenant,
            $"SELECT {IsUnused($"{hash.Hex}", $"AND tenant = {TenantTable.IdOf(tenant)}")}"
        );

    /// <summary>Stores a blob for a tenant that exists.</summary>
    public static void Put(SqlTransaction transaction, BlobHash hash, ReadOnlyMemory<byte> blob, BlobOwner owner)
    {
        AddHold(transaction, hash, owner);
        if (BlobPieces.AreUsedFor(blob))
        {
            // A program's linked image is committed with its upgrade, so all its pieces count as one value.
            (TransactionSize? size, transaction.Size) = (transaction.Size, null);
            BlobPieces.Put(transaction, hash, BlobPieces.Of(blob));
            transaction.Size = size;
            size?.AddValue(blob.Length);
            Write(transaction, hash.Hex, (byte[]?)null);
        }
        else
            Write(transaction, hash.Hex, blob);
    }

    private static void AddHold(SqlTransaction transaction, BlobHash hash, BlobOwner owner)
    {
        // Otherwise a sweep that cannot see the new hold yet could delete the blob that an insert has just found.
        transaction.Lock(AdvisoryLock.Blobs);
        transaction.Add(
            $"""
            INSERT INTO iridium_blob_hold (tenant, kind, holder, id, hash, held_since)
            SELECT id, {owner.Kind}, {owner.Name}, {Db.Random}, {hash.Hex}, {Db.Now}
            FROM iridium_tenant WHERE name = {owner.Tenant}
            """
        );
    }

    /// <summary>Writes a blob's row. A stored one that differs from it is corrupt, and is replaced.</summary>
    public static void Write(SqlTransaction transaction, string hash, SqlValue data) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_blob (hash, data) VALUES ({hash}, {data})
            ON CONFLICT (hash) DO UPDATE SET data = excluded.data WHERE iridium_blob.data IS DISTINCT FROM excluded.data
            """
        );

    public async Task<byte[]> GetAsync(string tenant, BlobHash hash) =>
        (await GetAsync(tenant, hash, extra: null).ConfigureAwait(false)).Blob;

    /// <param name="extra">Another blob for the same statement. It is left out if it is large or damaged.</param>
    /// <exception cref="ProgramNotFoundException">It was swept after the caller had read its row.</exception>
    public async Task<(byte[] Blob, byte[]? Extra)> GetAsync(string tenant, BlobHash hash, BlobHash? extra)
    {
        (byte[]? blob, byte[]? other) = await BlobPieces.GetAsync(database, tenant, hash, extra).ConfigureAwait(false);
        if (blob is null && await FindDamageAsync(tenant, hash).ConfigureAwait(false) is null)
            throw new ProgramNotFoundException("The program or deployment has just been deleted, and its code too.");
        return blob is not null && BlobHash.Of(blob) == hash
            ? (blob, other is not null && BlobHash.Of(other) == extra ? other : null)
            : throw new StoreDamagedException(
                $"The code {hash.Hex} is {(blob is null ? "missing from" : "corrupt in")} the store. "
                    + "Deploying the same source again replaces it. "
                    + "`iridium store verify` says which version it belongs to."
            );
    }

    /// <summary>Reads those of some blobs that are stored and intact. The small ones take one round trip.</summary>
    /// <remarks>Each large one is read when it is needed, so that they are not all in memory at once.</remarks>
    public async IAsyncEnumerable<(BlobHash Hash, byte[] Data)> FindAllAsync(BlobHash[] hashes)
    {
        SqlText list = SqlText.Join(", ", hashes.Select(SqlText (hash) => $"{hash.Hex}"));
        IReadOnlyList<(BlobHash, byte[]?)> rows = await database
            .QueryAsync(NodeTask.Administration, $"SELECT hash, data FROM iridium_blob WHERE hash IN ({list})", row =>
                (new BlobHash(row.Text("hash")), row.BytesOrNull("data"))
            )
            .ConfigureAwait(false);
        foreach ((BlobHash hash, byte[]? data) in rows)
        {
            byte[]? blob = data ?? await ReadAsync(NodeTask.Administration, hash).ConfigureAwait(false);
            if (blob is not null && BlobHash.Of(blob) == hash)
                yield return (hash, blob);
        }
    }

    /// <returns>"missing" or "corrupt"; null if the blob is intact, or nothing refers to it any more.</returns>
    public async Task<string?> FindDamageAsync(string tenant, BlobHash hash)
    {
        // A blob is stored before anything refers to it and deleted afterwards, so one that is absent between two
        // checks of its references is really missing.
        if (!await IsReferencedAsync(tenant, hash).ConfigureAwait(false))
            return null;
        byte[]? blob = await ReadAsync(tenant, hash).ConfigureAwait(false);
        if (blob is not null && BlobHash.Of(blob) == hash)
            return null;
        if (!await IsReferencedAsync(tenant, hash).ConfigureAwait(false))
            return null;
        return blob is null ? "missing" : "corrupt";
    }

    private Task<bool> IsReferencedAsync(string tenant, BlobHash hash) =>
        database.FindAsync<bool>(
            tenant,
            $"""
            SELECT 1 WHERE EXISTS (SELECT 1 FROM iridium_deployment WHERE template = {hash.Hex} OR image = {hash.Hex})
                OR EXISTS (SELECT 1 FROM iridium_origin WHERE template = {hash.Hex} OR image = {hash.Hex})
            """
        );

    private async Task<byte[]?> ReadAsync(SqlAccount account, BlobHash hash) =>
        (await BlobPieces.GetAsync(database, account, hash).ConfigureAwait(false)).Blob;

    /// <summary>
    /// Returns whether the store keeps a template and its image because a tenant has deployed or run them.
    /// </summary>
    /// <remarks>
    /// Blobs are shared by all tenants. A hash that a worker has written must pass this check before it is read.
    /// </remarks>
    public Task<bool> HasVersionAsync(string tenant, BlobHash template)
    {
        SqlText matches = $"template = {template.Hex} AND tenant = {TenantTable.IdOf(tenant)}";
        return database.FindAsync<bool>(
            tenant,
            $"""
            SELECT 1 WHERE EXISTS (SELECT 1 FROM iridium_origin WHERE {matches})
                OR EXISTS (SELECT 1 FROM iridium_deployment WHERE {matches})
            """
        );
    }

    /// <summary>Deletes rows that refer to a template and an image, and has the sweep check those blobs.</summary>
    public static SqlStatement DeleteReferences(SqlTransaction transaction, string table, SqlText condition)
    {
        SqlText rows = $"FROM {SqlText.Raw(table)} WHERE {condition}";
        transaction.Add(
            $"""
            INSERT INTO iridium_blob_hold (tenant, kind, holder, id, hash)
            SELECT tenant, {BlobOwnerKind.Table}, {table}, {Db.Random}, hash
            FROM (SELECT tenant, template AS hash {rows} UNION SELECT tenant, image {rows}) released
            """
        );
        return transaction.Add($"DELETE {rows}");
    }

    /// <summary>Ends the protection of the blobs that were stored for an owner.</summary>
    public Task ReleaseAsync(BlobOwner owner) =>
        database.ExecuteAsync(
            owner.Tenant,
            "blob",
            $"""
            {Release} WHERE tenant = {TenantTable.RowOf(owner.Tenant)} AND kind = {owner.Kind} AND holder = {owner.Name}
            """
        );

    /// <summary>Releases a page of an owner's or a deleted tenant's holds, and returns whether it was full.</summary>
    /// <remarks>An owner keeps its latest page, because a deploy in flight may need those.</remarks>
    public static async ValueTask<bool> ReleaseSurplusAsync(
        SqlTransaction transaction,
        long tenant,
        (BlobOwnerKind Kind, string Name)? owner = null
    )
    {
        SqlText ofOwner = owner is var (kind, name) ? (SqlText)$"AND kind = {kind} AND holder = {name}" : SqlText.Empty;
        SqlText page = $"""
            FROM iridium_blob_hold WHERE tenant = {tenant} {ofOwner} AND {IsHeld}
            ORDER BY held_since DESC LIMIT {PageSize} OFFSET {(owner is null ? 0 : PageSize)}
            """;
        return await transaction.ExecuteAsync($"{Release} WHERE {Db.Rows(page)}") == PageSize;
    }

    /// <summary>Releases the holds of a tenant, if its row has been deleted.</summary>
    public static void ForgetTenant(SqlTransaction transaction, long tenant)
    {
        SqlText isGone = $"NOT EXISTS (SELECT 1 FROM iridium_tenant t WHERE t.id = {tenant})";
        transaction.Add($"{Release} WHERE tenant = {tenant} AND {IsHeld} AND {isGone}");
    }

    public static void ReleaseOwner(SqlTransaction transaction, long tenant, BlobOwnerKind kind, string name) =>
        transaction.Add($"{Release} WHERE tenant = {tenant} AND kind = {kind} AND holder = {name} AND {IsHeld}");

    /// <summary>
    /// Has the holds on the blobs of a version that is being pruned end soon. They cannot end at once, because a deploy
    /// of the same source may have stored its image, and not yet its version.
    /// </summary>
    public static void ShortenHolds(
        SqlTransaction transaction,
        long tenant,
        string deployment,
        long version,
        DateTimeOffset now
    )
    {
        DateTimeOffset heldAt = now - Hold + LastHold;
        SqlText ofVersion = $"tenant = {tenant} AND version = {version}";
        transaction.Add(
            $"""
            UPDATE iridium_blob_hold SET held_since = {heldAt}
            WHERE +tenant = {tenant} AND kind = 'deployment' AND holder = {deployment}
                AND held_since > {heldAt} AND hash IN (
                SELECT template FROM iridium_origin WHERE {ofVersion} AND deployment = {deployment}
                UNION SELECT template FROM iridium_deployment WHERE {ofVersion} AND name = {deployment}
                UNION SELECT image FROM iridium_deployment WHERE {ofVersion} AND name = {deployment})
            """
        );
    }

    /// <summary>Removes one page of expired or released holds, and their blobs unless those are still needed.</summary>
    /// <returns>Whether the page was full.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        SqlAccount account = NodeTask.Housekeeping;
        bool hasReleased = await SweepAsync(account, $"held_since IS NULL").ConfigureAwait(false);
        bool hasExpired = await SweepAsync(account, $"held_since <= {HistoryRetention.Cutoff(now, Hold)}")
            .ConfigureAwait(false);
        return hasReleased || hasExpired;
    }

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public static SqlText Sweepable(DateTimeOffset now) =>
        $"""
            SELECT 1 FROM iridium_blob_hold WHERE held_since IS NULL
            UNION ALL SELECT 1 FROM iridium_blob_hold WHERE held_since <= {HistoryRetention.Cutoff(now, Hold)}
            """;

    /// <summary>Removes one page of a tenant's released holds, and their blobs unless those are still needed.</summary>
    /// <returns>Whether the page was full.</returns>
    public Task<bool> SweepReleasedAsync(SqlAccount account, long tenant) =>
        SweepAsync(account, $"held_since IS NULL AND tenant = {tenant}");

    /// <summary>Removes all of a tenant's released holds, and their blobs unless those are still needed.</summary>
    public async Task SweepAllReleasedAsync(SqlAccount account, long tenant)
    {
        while (await SweepReleasedAsync(account, tenant).ConfigureAwait(false))
            continue;
    }

    private async Task<bool> SweepAsync(SqlAccount account, SqlText hasEnded)
    {
        // Adding up the pieces would read thousands of rows for each hold, so each counts as a typical one.
        SqlText bytes = $"""
            COALESCE((SELECT length(data) FROM iridium_blob WHERE hash = h.hash), {ContentChunker.MaxBytes / 4:literal}
                * (SELECT MAX(place) FROM iridium_blob_piece WHERE whole = h.hash), 0)
            """;
        SqlText page = Db.Paged($"hash, tenant", bytes, $"FROM iridium_blob_hold h WHERE {hasEnded}", PageSize);
        var holds = await database.QueryAsync<EndedHold>(account, $"SELECT * FROM {page}").ConfigureAwait(false);
        return holds.Count > 0 && await database.DeleteAsync(account, Remove).ConfigureAwait(false);

        ValueTask<bool> Remove(SqlTransaction transaction)
        {
            transaction.Lock(AdvisoryLock.Blobs);
            foreach (((string hash, long tenant, _), int count) in holds.Where(hold => hold.Fits).CountBy(hold => hold))
            {
                SqlText ended = $"FROM iridium_blob_hold WHERE hash = {hash} AND tenant = {tenant} AND {hasEnded}";
                transaction.Add($"DELETE FROM iridium_blob_hold WHERE {Db.Rows($"{ended} LIMIT {count}")}");
                transaction.Add(
                    $"""
                    DELETE FROM iridium_blob WHERE hash = {hash} AND {IsUnused($"{hash}", SqlText.Empty)}
                        AND NOT EXISTS (SELECT 1 FROM iridium_blob_piece WHERE piece = {hash})
                    """
                );
                BlobPieces.Sweep(transaction, hash);
            }
            return ValueTask.FromResult(holds.Any(hold => !hold.Fits));
        }
    }

    /// <summary>Returns a condition: no row holds a blob or refers to it.</summary>
    /// <param name="filter">A further condition on those rows, with its AND.</param>
    public static SqlText IsUnused(SqlText hash, SqlText filter) =>
        $"""
            NOT EXISTS (SELECT 1 FROM iridium_blob_hold WHERE hash = {hash} {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_deployment WHERE template = {hash} {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_deployment WHERE image = {hash} {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE template = {hash} {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE image = {hash} {filter})
            """;
}
