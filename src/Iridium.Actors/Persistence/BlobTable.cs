using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>What a blob is stored for.</summary>
/// <param name="Deployment">For a program that has none, it is empty or starts with a slash.</param>
internal readonly record struct BlobOwner(string Tenant, string Deployment);

/// <summary>
/// Images and templates by hash. A blob is deleted when no row refers to it and nothing holds it. Storing a blob holds
/// it for a day, in which a version or a program can come to refer to it, unless its owner is deleted first.
/// </summary>
internal static class BlobTable
{
    private const int PageSize = 256;

    private const string Release = "UPDATE iridium_blob_hold SET held_at = 0, tenant = NULL, deployment = NULL";

    private static readonly TimeSpan Hold = TimeSpan.FromDays(1);

    public static async Task<BlobHash> PutAsync(SqlDatabase database, ReadOnlyMemory<byte> blob, BlobOwner owner)
    {
        BlobHash hash = await Task.Run(() => BlobHash.Of(blob.Span)).ConfigureAwait(false);
        return await database
            .WriteAsync("blob", transaction =>
            {
                Put(transaction, hash, blob, owner);
                return ValueTask.FromResult(hash);
            })
            .ConfigureAwait(false);
    }

    public static void Put(SqlTransaction transaction, BlobHash hash, ReadOnlyMemory<byte> blob, BlobOwner owner)
    {
        // Otherwise a sweep that cannot see the new hold yet could delete the blob that the insert has just found.
        transaction.Lock(AdvisoryLock.Blobs);
        // A stored blob that differs from one of the same hash is corrupt, and is replaced.
        transaction.Add(
            """
            INSERT INTO iridium_blob (hash, data) VALUES ($1, $2)
            ON CONFLICT (hash) DO UPDATE SET data = excluded.data WHERE iridium_blob.data <> excluded.data
            """,
            hash.Hex,
            blob
        );
        transaction.Add(
            "INSERT INTO iridium_blob_hold (hash, held_at, tenant, deployment) VALUES ($1, {now}, $2, $3)",
            hash.Hex,
            owner.Tenant,
            owner.Deployment
        );
    }

    public static async Task<byte[]> GetAsync(SqlDatabase database, BlobHash hash)
    {
        byte[]? blob = await database
            .FindAsync("SELECT data FROM iridium_blob WHERE hash = $1", row => row.Bytes(), hash.Hex)
            .ConfigureAwait(false);
        return blob is not null && BlobHash.Of(blob) == hash
            ? blob
            : throw new StoreDamagedException(
                $"The code {hash.Hex} is {(blob is null ? "missing from" : "corrupt in")} the store. "
                    + "Deploying the same source again replaces it. "
                    + "`iridium store verify` says which version it belongs to."
            );
    }

    /// <returns>"missing" or "corrupt"; null if the blob is intact, or nothing refers to it any more.</returns>
    public static Task<string?> FindDamageAsync(SqlDatabase database, BlobHash hash) =>
        database.FindAsync(
            """
            SELECT (SELECT data FROM iridium_blob WHERE hash = $1)
            WHERE EXISTS (SELECT 1 FROM iridium_deployment WHERE template = $1 OR image = $1)
                OR EXISTS (SELECT 1 FROM iridium_origin WHERE template = $1 OR image = $1)
            """,
            row =>
                row.BytesOrNull() is not { } blob ? "missing"
                : BlobHash.Of(blob) != hash ? "corrupt"
                : null!,
            hash.Hex
        );

    /// <summary>
    /// Returns whether the store keeps a template and its image for the programs that have run on it.
    /// </summary>
    public static async Task<bool> HasOriginAsync(SqlDatabase database, BlobHash template) =>
        await database
            .FindAsync("SELECT image FROM iridium_origin WHERE template = $1 LIMIT 1", row => row.Text(), template.Hex)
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
            INSERT INTO iridium_blob_hold (hash, held_at)
            SELECT template, 0 FROM {{table}} WHERE {{condition}} UNION SELECT image, 0 FROM {{table}}
                WHERE {{condition}}
            """,
            arguments
        );
        return transaction.Add($"DELETE FROM {table} WHERE {condition}", arguments);
    }

    public static Task ReleaseAsync(SqlDatabase database, BlobOwner owner) =>
        database.ExecuteAsync(
            "blob",
            $"{Release} WHERE tenant = $1 AND deployment = $2",
            owner.Tenant,
            owner.Deployment
        );

    public static void ReleaseTenant(SqlTransaction transaction, string tenant) =>
        transaction.Add($"{Release} WHERE tenant = $1", tenant);

    public static void ReleaseDeployment(SqlTransaction transaction, long tenant, string deployment) =>
        transaction.Add(
            $"{Release} WHERE tenant = (SELECT name FROM iridium_tenant WHERE id = $1) AND deployment = $2",
            tenant,
            deployment
        );

    /// <summary>Removes one page of expired or released holds, and their blobs unless those are still needed.</summary>
    /// <returns>Whether the page was full.</returns>
    public static Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset now) =>
        SweepUpToAsync(database, HistoryRetention.Cutoff(now, Hold));

    /// <summary>Like <see cref="SweepAsync"/>, but only for released holds.</summary>
    public static Task<bool> SweepReleasedAsync(SqlDatabase database) =>
        SweepUpToAsync(database, DateTimeOffset.UnixEpoch);

    private static async Task<bool> SweepUpToAsync(SqlDatabase database, DateTimeOffset cutoff)
    {
        IReadOnlyList<string> hashes = await database
            .QueryAsync(
                "SELECT hash FROM iridium_blob_hold WHERE held_at <= $1 ORDER BY held_at LIMIT $2",
                row => row.Text(),
                cutoff,
                PageSize
            )
            .ConfigureAwait(false);
        return hashes.Count > 0
            && await database
                .DeleteAsync(transaction =>
                {
                    transaction.Lock(AdvisoryLock.Blobs);
                    foreach (string hash in hashes.Distinct())
                    {
                        transaction.Add(
                            "DELETE FROM iridium_blob_hold WHERE hash = $1 AND held_at <= $2",
                            hash,
                            cutoff
                        );
                        transaction.Add(
                            """
                            DELETE FROM iridium_blob WHERE hash = $1 AND NOT EXISTS (SELECT 1 FROM iridium_blob_hold
                                WHERE hash = $1)
                                AND NOT EXISTS (SELECT 1 FROM iridium_deployment WHERE template = $1 OR image = $1)
                                AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE template = $1 OR image = $1)
                            """,
                            hash
                        );
                    }
                    return ValueTask.FromResult(hashes.Count == PageSize);
                })
                .ConfigureAwait(false);
    }
}
