using System.IO.Hashing;
using System.Security.Cryptography;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>The retained results of calls.</summary>
internal static class ResultTable
{
    public const int MaxKeyBytes = 256;

    /// <summary>The results that one read returns have at most this size, unless there is only one.</summary>
    public const int MaxReadBytes = 4 << 20;

    /// <summary>
    /// On SQLite, the sweep and the commits take turns, so a page must have more results than a batch of commits.
    /// </summary>
    private const int SweepPage = 4096;

    // No encoded string starts with this byte.
    private const byte HashMarker = 0xFE;

    private const string SubtractStored = $"""
        - COALESCE((SELECT {StoredBytes.OfResult} FROM iridium_call
            WHERE instance = $1 AND key = $2 AND expires_at <= $3), 0)
        WHERE instance = $1
        """;

    public static void Put(SqlTransaction transaction, long instance, StoredResult result)
    {
        byte[] key = EncodeKey(result.Key);
        transaction.Add(
            $"""
            UPDATE iridium_program SET proven_sequence = {HistoryTables.LatestSequence},
                unbilled_bytes = unbilled_bytes + $4 {SubtractStored}
            """,
            instance,
            key,
            long.MaxValue,
            StoredBytes.Of(result.Data.Length, key)
        );
        transaction.Add(
            $"""
            INSERT INTO iridium_call (instance, {ResultRow.Columns}, sequence)
            VALUES ($1, $2, $3, $4, $5, {HistoryTables.LatestSequence})
            ON CONFLICT (instance, key) DO UPDATE SET expires_at = excluded.expires_at, checksum = excluded.checksum,
                data = excluded.data, sequence = excluded.sequence
            """,
            instance,
            key,
            result.ExpiresAt,
            ResultRow.Of(instance, key, result.ExpiresAt, result.Data).Checksum,
            result.Data
        );
    }

    public static void Delete(SqlTransaction transaction, long instance, string key)
    {
        byte[] encoded = EncodeKey(key);
        transaction.Add(
            $"UPDATE iridium_program SET unbilled_bytes = unbilled_bytes {SubtractStored}",
            instance,
            encoded,
            long.MaxValue
        );
        transaction.Add("DELETE FROM iridium_call WHERE instance = $1 AND key = $2", instance, encoded);
    }

    public static async Task<StoredResult?[]> FindAsync(
        SqlDatabase database,
        long instance,
        IReadOnlyList<string> keys,
        DateTimeOffset now
    )
    {
        SqlQuery<StoredResult>?[] queries = await database.ReadAsync(QueryAsync).ConfigureAwait(false);
        return [.. queries.Select(query => query?.Rows.SingleOrDefault())];

        async ValueTask<SqlQuery<StoredResult>?[]> QueryAsync(SqlTransaction transaction)
        {
            if (keys is [var only])
                return [Find(transaction, only)];
            SqlQuery<long>[] sizes = [.. keys.Select(key => Measure(transaction, key))];
            await transaction.FlushAsync().ConfigureAwait(false);
            List<SqlQuery<StoredResult>?> fitting = [];
            long bytes = 0;
            foreach ((string key, SqlQuery<long> size) in keys.Zip(sizes))
            {
                bytes += size.Rows.Sum();
                if (bytes > MaxReadBytes && fitting.Count > 0)
                    break;
                fitting.Add(size.Count == 0 ? null : Find(transaction, key));
            }
            return [.. fitting];
        }

        SqlQuery<long> Measure(SqlTransaction transaction, string key) =>
            transaction.Add(
                "SELECT length(data) FROM iridium_call WHERE instance = $1 AND key = $2 AND expires_at > $3",
                row => row.Long(),
                instance,
                EncodeKey(key),
                now
            );

        SqlQuery<StoredResult> Find(SqlTransaction transaction, string key) =>
            transaction.Add(
                $"SELECT {ResultRow.Columns} FROM iridium_call WHERE instance = $1 AND key = $2 AND expires_at > $3",
                row => ResultRow.Read(row).ToResult(instance, key),
                instance,
                EncodeKey(key),
                now
            );
    }

    public static ulong HashOf(string key) => XxHash3.HashToUInt64(EncodeKey(key));

    public static Task<IReadOnlyList<ulong>> HashKeysAsync(SqlDatabase database, long instance, int limit) =>
        database.QueryAsync(
            "SELECT key FROM iridium_call WHERE instance = $1 LIMIT $2",
            row => XxHash3.HashToUInt64(row.Bytes()),
            instance,
            limit
        );

    /// <summary>Deletes one page of expired results in each of the database's lanes.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset now)
    {
        int limit = SweepPage * database.Lanes;
        IReadOnlyList<(long Instance, DateTimeOffset ExpiresAt)> expired = await database
            .QueryAsync(
                "SELECT instance, expires_at FROM iridium_call WHERE expires_at <= $1 ORDER BY expires_at LIMIT $2",
                row => (row.Long(), row.Time()),
                now,
                limit
            )
            .ConfigureAwait(false);
        if (expired.Count == 0)
            return false;
        // Each program is in one lane, so that the lanes do not wait for each other's locks.
        long[] programs = [.. expired.Select(result => result.Instance).Distinct()];
        int lanes = (expired.Count + SweepPage - 1) / SweepPage;
        bool[] areFull = await Task.WhenAll(
                programs
                    .Chunk((programs.Length + lanes - 1) / lanes)
                    .Select(lane =>
                        database.WriteAsync("sweep", transaction =>
                            DeleteExpiredAsync(transaction, lane, expired[^1].ExpiresAt)
                        )
                    )
            )
            .ConfigureAwait(false);
        return expired.Count == limit || areFull.Contains(true);
    }

    /// <returns>Whether it has deleted a full page.</returns>
    private static async ValueTask<bool> DeleteExpiredAsync(
        SqlTransaction transaction,
        long[] instances,
        DateTimeOffset until
    )
    {
        List<LockedProgram> programs = await CatalogTable.LockAsync(transaction, instances).ConfigureAwait(false);
        // The unary plus keeps the search off the primary key, where it would read all results of each program.
        List<(long Instance, long Bytes)> deleted = await transaction
            .QueryAsync(
                $$"""
                DELETE FROM iridium_call WHERE {rows FROM iridium_call
                    WHERE expires_at <= $2 AND +instance {in $1} ORDER BY expires_at LIMIT $3}
                RETURNING instance, CAST({{StoredBytes.OfResult}} AS BIGINT)
                """,
                row => (row.Long(), row.Long()),
                instances,
                until,
                SweepPage
            )
            .ConfigureAwait(false);
        foreach (var ofProgram in deleted.GroupBy(result => result.Instance))
        {
            transaction.Add(
                "UPDATE iridium_program SET unbilled_bytes = unbilled_bytes - $2 WHERE instance = $1",
                ofProgram.Key,
                ofProgram.Sum(result => result.Bytes)
            );
        }
        StoredBytes.Bill(transaction, programs);
        return deleted.Count == SweepPage;
    }

    // PostgreSQL limits the size of an index entry.
    private static byte[] EncodeKey(string key) =>
        ColumnCodec.Encode(key) is var bytes && bytes.Length <= MaxKeyBytes
            ? bytes
            : [HashMarker, .. SHA256.HashData(bytes)];
}
