using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Images and templates by hash. A blob is deleted only when nothing has stored it or referred to it for a day.
/// </summary>
internal static class BlobTable
{
    private static readonly TimeSpan Hold = TimeSpan.FromDays(1);

    public static async Task<BlobHash> PutAsync(SqlDatabase database, ReadOnlyMemory<byte> blob)
    {
        BlobHash hash = await Task.Run(() => BlobHash.Of(blob.Span)).ConfigureAwait(false);
        return await database
            .WriteAsync("blob", transaction =>
            {
                Put(transaction, hash, blob);
                return ValueTask.FromResult(hash);
            })
            .ConfigureAwait(false);
    }

    public static void Put(SqlTransaction transaction, BlobHash hash, ReadOnlyMemory<byte> blob)
    {
        // Otherwise a sweep that cannot see the new hold yet could delete the blob that the insert has just found.
        transaction.Lock(AdvisoryLock.Blobs);
        transaction.Add("INSERT INTO iridium_blob (hash, data) VALUES ($1, $2) ON CONFLICT DO NOTHING", hash.Hex, blob);
        transaction.Add("INSERT INTO iridium_blob_hold (hash, held_at) VALUES ($1, {now})", hash.Hex);
    }

    public static async Task<byte[]> GetAsync(SqlDatabase database, BlobHash hash)
    {
        byte[]? blob = await database
            .FindAsync("SELECT data FROM iridium_blob WHERE hash = $1", row => row.Bytes(), hash.Hex)
            .ConfigureAwait(false);
        return blob is not null && BlobHash.Of(blob) == hash
            ? blob
            : throw new InvalidDataException(
                $"Blob {hash.Hex} is {(blob is null ? "missing from" : "corrupt in")} the store. "
                    + $"Restore the store from a backup."
            );
    }

    /// <summary>Deletes rows that refer to a template and an image, and holds those blobs for a day.</summary>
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
            SELECT template, {now} FROM {{table}} WHERE {{condition}} UNION ALL SELECT image, {now} FROM {{table}}
                WHERE {{condition}}
            """,
            arguments
        );
        return transaction.Add($"DELETE FROM {table} WHERE {condition}", arguments);
    }

    /// <summary>Removes one page of expired holds, and their blobs unless those are still needed.</summary>
    /// <returns>Whether the page was full.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset now, int limit)
    {
        DateTimeOffset cutoff = HistoryRetention.Cutoff(now, Hold);
        IReadOnlyList<string> hashes = await database
            .QueryAsync(
                "SELECT hash FROM iridium_blob_hold WHERE held_at <= $1 ORDER BY held_at LIMIT $2",
                row => row.Text(),
                cutoff,
                limit
            )
            .ConfigureAwait(false);
        return hashes.Count > 0
            && await database
                .WriteAsync("sweep", transaction =>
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
                    return ValueTask.FromResult(hashes.Count == limit);
                })
                .ConfigureAwait(false);
    }
}
