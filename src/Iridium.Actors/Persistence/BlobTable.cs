using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>What a blob is stored for.</summary>
/// <param name="Deployment">For a program that has none, it is empty or starts with a slash.</param>
internal readonly record struct BlobOwner(string Tenant, string Deployment)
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
internal static class BlobTable
{
    /// <summary>The owner of the holds of tenants that no longer exist.</summary>
    public const long NoTenant = 0;

    private const int PageSize = 256;

    private const string Release = "UPDATE iridium_blob_hold SET held_at = 0, deployment = NULL";

    private static readonly TimeSpan Hold = TimeSpan.FromDays(1);

    /// <summary>Far longer than the two transactions of a deploy may take.</summary>
    private static readonly TimeSpan LastHold = TimeSpan.FromMinutes(10);

    public static async Task<BlobHash[]> PutAsync(
        SqlDatabase database,
        ReadOnlyMemory<byte>[] blobs,
        BlobOwner owner,
        long? maxStoredBytes
    )
    {
        BlobHash[] hashes = await Task.Run(() => Array.ConvertAll(blobs, blob => BlobHash.Of(blob.Span)))
            .ConfigureAwait(false);
        return await database
            .WriteAsync("blob", async transaction =>
            {
                if (!owner.RequiresTenant)
                    TenantTable.Create(transaction, owner.Tenant);
                List<long> tenants = await transaction
                    .QueryAsync(
                        "SELECT id FROM iridium_tenant WHERE name = $1 {share}",
                        row => row.Long(),
                        owner.Tenant
                    )
                    .ConfigureAwait(false);
                if (tenants.Count == 0)
                    throw new ProgramNotFoundException($"The tenant {owner.Tenant} has been deleted.");
                SqlStatement[] uses = [.. hashes.Zip(blobs, (hash, blob) => Put(transaction, hash, blob, owner))];
                await transaction.FlushAsync().ConfigureAwait(false);
                if (uses.Any(use => use.Changes > 0))
                    await TenantTable
                        .RequireRoomAsync(transaction, owner.Tenant, maxStoredBytes, "The code")
                        .ConfigureAwait(false);
                return hashes;
            })
            .ConfigureAwait(false);
    }

    /// <summary>Stores a blob for a tenant that exists.</summary>
    /// <returns>A statement that changes a row if the blob is new to the tenant.</returns>
    public static SqlStatement Put(
        SqlTransaction transaction,
        BlobHash hash,
        ReadOnlyMemory<byte> blob,
        BlobOwner owner
    )
    {
        // Otherwise a sweep that cannot see the new hold yet could delete the blob that the insert has just found.
        transaction.Lock(AdvisoryLock.Blobs);
        bool isSplit = BlobPieces.AreUsedFor(blob);
        int size = isSplit ? BlobPieces.Put(transaction, hash, blob, owner.Tenant) : blob.Length;
        // A stored blob that differs from one of the same hash is corrupt, and is replaced.
        transaction.Add(
            """
            INSERT INTO iridium_blob (hash, data) VALUES ($1, $2)
            ON CONFLICT (hash) DO UPDATE SET data = excluded.data WHERE iridium_blob.data <> excluded.data
            """,
            hash.Hex,
            isSplit ? blob[..0] : blob
        );
        transaction.Add(
            """
            INSERT INTO iridium_blob_hold (hash, held_at, tenant, deployment)
            SELECT $2, {now}, id, $3 FROM iridium_tenant WHERE name = $1
            """,
            owner.Tenant,
            hash.Hex,
            owner.Deployment
        );
        return AddUse(transaction, owner.Tenant, hash.Hex, size);
    }

    /// <summary>Makes a tenant pay for a blob or a piece, unless it already does.</summary>
    public static SqlStatement AddUse(SqlTransaction transaction, string tenant, string hash, int size) =>
        transaction.Add(
            """
            INSERT INTO iridium_blob_use (tenant, hash, size) SELECT id, $2, $3 FROM iridium_tenant WHERE name = $1
            ON CONFLICT DO NOTHING
            """,
            tenant,
            hash,
            size
        );

    public static async Task<byte[]> GetAsync(SqlDatabase database, BlobHash hash)
    {
        byte[]? blob = await ReadAsync(database, hash).ConfigureAwait(false);
        return blob is not null && BlobHash.Of(blob) == hash
            ? blob
            : throw new StoreDamagedException(
                $"The code {hash.Hex} is {(blob is null ? "missing from" : "corrupt in")} the store. "
                    + "Deploying the same source again replaces it. "
                    + "`iridium store verify` says which version it belongs to."
            );
    }

    /// <summary>Reads those of some blobs that are stored and intact. The small ones take one round trip.</summary>
    public static async Task<Dictionary<BlobHash, byte[]>> FindAllAsync(SqlDatabase database, BlobHash[] hashes)
    {
        IReadOnlyList<(BlobHash, byte[])> rows = await database
            .QueryAsync(
                "SELECT hash, data FROM iridium_blob "
                    + $"WHERE hash IN ({string.Join(", ", hashes.Select((_, index) => $"${index + 1}"))})",
                row => (new BlobHash(row.Text()), row.Bytes()),
                [.. hashes.Select(hash => hash.Hex)]
            )
            .ConfigureAwait(false);
        Dictionary<BlobHash, byte[]> intact = [];
        foreach ((BlobHash hash, byte[] data) in rows)
        {
            byte[]? blob = data is [] ? await BlobPieces.GetAsync(database, hash).ConfigureAwait(false) : data;
            if (blob is not null && BlobHash.Of(blob) == hash)
                intact[hash] = blob;
        }
        return intact;
    }

    /// <returns>"missing" or "corrupt"; null if the blob is intact, or nothing refers to it any more.</returns>
    public static async Task<string?> FindDamageAsync(SqlDatabase database, BlobHash hash)
    {
        // A blob is stored before anything refers to it and deleted afterwards, so one that is absent between two
        // checks of its references is really missing.
        if (!await IsReferencedAsync(database, hash).ConfigureAwait(false))
            return null;
        byte[]? blob = await ReadAsync(database, hash).ConfigureAwait(false);
        if (blob is not null && BlobHash.Of(blob) == hash)
            return null;
        if (!await IsReferencedAsync(database, hash).ConfigureAwait(false))
            return null;
        return blob is null ? "missing" : "corrupt";
    }

    private static async Task<bool> IsReferencedAsync(SqlDatabase database, BlobHash hash) =>
        await database
            .FindAsync(
                """
                SELECT 'yes' WHERE EXISTS (SELECT 1 FROM iridium_deployment WHERE template = $1 OR image = $1)
                    OR EXISTS (SELECT 1 FROM iridium_origin WHERE template = $1 OR image = $1)
                """,
                row => row.Text(),
                hash.Hex
            )
            .ConfigureAwait(false)
            is not null;

    private static async Task<byte[]?> ReadAsync(SqlDatabase database, BlobHash hash)
    {
        byte[]? data = await database
            .FindAsync("SELECT data FROM iridium_blob WHERE hash = $1", row => row.Bytes(), hash.Hex)
            .ConfigureAwait(false);
        return data is [] ? await BlobPieces.GetAsync(database, hash).ConfigureAwait(false) : data;
    }

    /// <summary>
    /// Returns whether the store keeps a template and its image because a tenant has deployed or run them.
    /// </summary>
    /// <remarks>
    /// Blobs are shared by all tenants. A hash that a worker has written must pass this check before it is read.
    /// </remarks>
    public static async Task<bool> HasVersionAsync(SqlDatabase database, string tenant, BlobHash template) =>
        await database
            .FindAsync(
                $"""
                SELECT 'yes'
                WHERE EXISTS (SELECT 1 FROM iridium_origin WHERE template = $2 AND tenant = {TenantTable.IdByName})
                    OR EXISTS (SELECT 1 FROM iridium_deployment WHERE template = $2 AND tenant = {TenantTable.IdByName})
                """,
                row => row.Text(),
                tenant,
                template.Hex
            )
            .ConfigureAwait(false)
            is not null;

    /// <summary>Deletes rows that refer to a template and an image, and has the sweep check those blobs.</summary>
    public static SqlStatement DeleteReferences(
        SqlTransaction transaction,
        string table,
        string condition,
        params SqlValue[] arguments
    )
    {
        transaction.Add(
            $$"""
            INSERT INTO iridium_blob_hold (hash, held_at, tenant)
            SELECT template, 0, tenant FROM {{table}} WHERE {{condition}}
            UNION SELECT image, 0, tenant FROM {{table}} WHERE {{condition}}
            """,
            arguments
        );
        return transaction.Add($"DELETE FROM {table} WHERE {condition}", arguments);
    }

    public static Task ReleaseAsync(SqlDatabase database, BlobOwner owner) =>
        database.ExecuteAsync(
            "blob",
            $"{Release} WHERE tenant = {TenantTable.IdByName} AND deployment = $2",
            owner.Tenant,
            owner.Deployment
        );

    public static void ReleaseTenant(SqlTransaction transaction, long tenant) =>
        transaction.Add($"{Release} WHERE tenant = $1", tenant);

    /// <summary>
    /// Detaches the holds of a tenant whose row has been deleted, because a later tenant can get the same id.
    /// </summary>
    public static void ForgetTenant(SqlTransaction transaction, long tenant)
    {
        const string IsGone = "tenant = $1 AND NOT EXISTS (SELECT 1 FROM iridium_tenant WHERE id = $1)";
        transaction.Add($"DELETE FROM iridium_blob_use WHERE {IsGone}", tenant);
        transaction.Add($"{Release}, tenant = {NoTenant} WHERE {IsGone}", tenant);
    }

    public static void ReleaseDeployment(SqlTransaction transaction, long tenant, string deployment) =>
        transaction.Add($"{Release} WHERE tenant = $1 AND deployment = $2", tenant, deployment);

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
    ) =>
        transaction.Add(
            """
            UPDATE iridium_blob_hold SET held_at = $4 WHERE +tenant = $1 AND deployment = $2 AND held_at > $4
                AND hash IN (
                    SELECT template FROM iridium_origin WHERE tenant = $1 AND deployment = $2 AND version = $3
                    UNION SELECT template FROM iridium_deployment WHERE tenant = $1 AND name = $2 AND version = $3
                    UNION SELECT image FROM iridium_deployment WHERE tenant = $1 AND name = $2 AND version = $3)
            """,
            tenant,
            deployment,
            version,
            now - Hold + LastHold
        );

    /// <summary>Removes one page of expired or released holds, and their blobs unless those are still needed.</summary>
    /// <returns>Whether the page was full.</returns>
    public static Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset now) =>
        SweepAsync(database, HistoryRetention.Cutoff(now, Hold), "ORDER BY held_at", []);

    /// <summary>Removes one page of a tenant's released holds, and their blobs unless those are still needed.</summary>
    /// <returns>Whether the page was full.</returns>
    public static Task<bool> SweepReleasedAsync(SqlDatabase database, long tenant) =>
        SweepAsync(database, DateTimeOffset.UnixEpoch, "AND tenant = $3 AND deployment IS NULL", [tenant]);

    private static async Task<bool> SweepAsync(
        SqlDatabase database,
        DateTimeOffset cutoff,
        string selection,
        SqlValue[] arguments
    )
    {
        IReadOnlyList<(string Hash, long Tenant)> holds = await database
            .QueryAsync(
                $"SELECT hash, tenant FROM iridium_blob_hold WHERE held_at <= $1 {selection} LIMIT $2",
                row => (row.Text(), row.Long()),
                [cutoff, PageSize, .. arguments]
            )
            .ConfigureAwait(false);
        return holds.Count > 0
            && await database
                .DeleteAsync(transaction =>
                {
                    transaction.Lock(AdvisoryLock.Blobs);
                    foreach ((string hash, long tenant) in holds.Distinct())
                    {
                        transaction.Add(
                            "DELETE FROM iridium_blob_hold WHERE hash = $1 AND tenant = $2 AND held_at <= $3",
                            hash,
                            tenant,
                            cutoff
                        );
                        transaction.Add(
                            $"DELETE FROM iridium_blob_use WHERE hash = $1 AND tenant = $2 AND "
                                + $"{IsUnused("AND tenant = $2")}",
                            hash,
                            tenant
                        );
                        transaction.Add($"DELETE FROM iridium_blob WHERE hash = $1 AND {IsUnused("")}", hash);
                        BlobPieces.Sweep(transaction, hash, tenant);
                    }
                    return ValueTask.FromResult(holds.Count == PageSize);
                })
                .ConfigureAwait(false);
    }

    /// <summary>Returns a condition: no row holds the blob <c>$1</c> or refers to it.</summary>
    /// <param name="filter">A further condition on those rows, with its AND.</param>
    private static string IsUnused(string filter) =>
        $"""
            NOT EXISTS (SELECT 1 FROM iridium_blob_hold WHERE hash = $1 {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_deployment WHERE template = $1 {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_deployment WHERE image = $1 {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE template = $1 {filter})
            AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE image = $1 {filter})
            """;
}
