using System.IO.Hashing;
using System.Security.Cryptography;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>The retained results of calls.</summary>
internal sealed class ResultTable(SqlDatabase database)
{
    /// <summary>Longer keys are stored as hashes, because PostgreSQL limits the size of an index entry.</summary>
    public const int MaxKeyBytes = 256;

    /// <summary>The results that one read returns have at most this size, unless there is only one.</summary>
    public const int MaxReadBytes = 4 << 20;

    // No encoded string starts with this byte.
    private const byte HashMarker = 0xFE;

    private static readonly byte[] EventKeyPrefix = EncodeKey($"{CallKey.Of(0, 0, EventRoute.KeyPrefix)}");

    public static void Put(SqlTransaction transaction, long instance, StoredResult result)
    {
        var row = ResultRow.Of(instance, EncodeKey(result.Key), result.ExpiresAt, result.Data);
        SqlText sequence = HistoryTables.LatestSequence(instance);
        transaction.Add(
            $"""
            {Insert(instance, row, sequence)}
            ON CONFLICT (tenant, instance, key) DO UPDATE SET expires_at = excluded.expires_at,
                checksum = excluded.checksum,
                data = excluded.data, sequence = excluded.sequence
            """
        );
    }

    /// <param name="sequence">That of the program's latest entry.</param>
    public static SqlText Insert(long instance, ResultRow row, SqlText sequence)
    {
        SqlText tenant = Owned.TenantOf(instance);
        bool isOfEvent = row.Key.AsSpan().StartsWith(EventKeyPrefix);
        return $"""
            INSERT INTO iridium_call (tenant, instance, key, expires_at, checksum, data, sequence, handled_at)
            VALUES ({tenant}, {instance}, {row.Key}, {row.ExpiresAt}, {row.Checksum}, {row.Data}, {sequence},
                CASE WHEN {isOfEvent} THEN {Db.Now} END)
            """;
    }

    /// <summary>Deletes a page of the results of old events. The inbox keeps those from running again.</summary>
    public static ValueTask<bool> DeleteHandledAsync(SqlTransaction transaction, long instance, DateTimeOffset end) =>
        transaction.DeletePageAsync("iridium_call", $"{Owned.By(instance)} AND handled_at < {end}");

    public static void Delete(SqlTransaction transaction, long instance, string key)
    {
        byte[] encoded = EncodeKey(key);
        transaction.Add($"DELETE FROM iridium_call WHERE {Owned.By(instance)} AND key = {encoded}");
    }

    /// <summary>
    /// Reads the retained result of each key. It is null if there is none, or if it had expired at
    /// <paramref name="now"/>.
    /// </summary>
    /// <returns>
    /// The results of the first keys, as far as they fit into <see cref="ResultTable.MaxReadBytes"/>.
    /// </returns>
    public async Task<StoredResult?[]> FindAllAsync(
        ProgramRecord program,
        IReadOnlyList<string> keys,
        DateTimeOffset now
    )
    {
        long instance = program.Instance;
        await CommitPage.FinishAsync(database, program).ConfigureAwait(false);
        SqlQuery<StoredResult>?[] queries = await database
            .ReadAsync(program.Id.Tenant, QueryAsync, subject: keys)
            .ConfigureAwait(false);
        return [.. queries.Select(query => query?.Rows.SingleOrDefault())];

        async ValueTask<SqlQuery<StoredResult>?[]> QueryAsync(SqlTransaction transaction)
        {
            if (keys is [var only])
                return [Find(transaction, only)];
            SqlQuery<long>[] sizes =
            [
                .. keys.Select(key => transaction.Add<long>($"SELECT length(data) {Retained(key)}")),
            ];
            await transaction.FlushAsync();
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

        SqlText Retained(string key) =>
            $"FROM iridium_call WHERE {Owned.By(instance)} AND key = {EncodeKey(key)} AND expires_at > {now}";

        SqlQuery<StoredResult> Find(SqlTransaction transaction, string key) =>
            transaction.Add($"SELECT {ResultRow.Columns} {Retained(key)}", row =>
                ResultRow.Read(row).ToResult(instance, key)
            );
    }

    /// <summary>Returns a retained result unless it had expired at <paramref name="now"/>.</summary>
    public async Task<StoredResult?> FindAsync(ProgramRecord program, string key, DateTimeOffset now) =>
        (await FindAllAsync(program, [key], now).ConfigureAwait(false))[0];

    public static ulong HashOf(string key) => XxHash3.HashToUInt64(EncodeKey(key));

    /// <summary>Returns the <see cref="ResultTable.HashOf"/> of the keys of a program's retained results.</summary>
    public async Task<IReadOnlyList<ulong>> HashKeysAsync(ProgramRecord program, int limit)
    {
        IAsyncEnumerable<byte[]> keys = database.EnumerateAsync<byte[]>(program.Id.Tenant, After);
        return await keys.Take(limit).Select(key => XxHash3.HashToUInt64(key)).ToListAsync().ConfigureAwait(false);

        SqlText After(byte[]? last) =>
            $"""
                SELECT key FROM iridium_call WHERE {Owned.By(program.Instance)}
                {SqlText.If(last is not null, $"AND key > {last}")} ORDER BY key
                """;
    }

    /// <summary>Deletes one page of expired results in each of the database's lanes.</summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        int limit = TransactionSize.PageRows * database.Lanes;
        SqlText expired = $"expires_at <= {now} ORDER BY expires_at";
        IReadOnlyList<(string? Name, int Results)> tenants = await database
            .QueryAsync(
                NodeTask.Housekeeping,
                $"""
                SELECT (SELECT name FROM iridium_tenant WHERE id = page.tenant) AS name, COUNT(*) AS results
                FROM (SELECT tenant FROM iridium_call WHERE {expired} LIMIT {limit}) page GROUP BY page.tenant
                """,
                row => (row.TextOrNull("name"), row.Int("results"))
            )
            .ConfigureAwait(false);
        int lanes = (tenants.Sum(tenant => tenant.Results) + TransactionSize.PageRows - 1) / TransactionSize.PageRows;
        var pages = Enumerable.Range(0, lanes).Select(_ => database.WriteAsync(NodeTask.Housekeeping, "sweep", Delete));
        bool[] areFull = await Task.WhenAll(pages).ConfigureAwait(false);
        foreach (string tenant in tenants.Select(tenant => tenant.Name).OfType<string>())
            database.Storage[tenant].NoteChange();
        return areFull.Contains(true);

        // The lanes skip each other's rows, and those that a commit is replacing.
        ValueTask<bool> Delete(SqlTransaction write) =>
            write.DeletePageAsync("iridium_call", $"{expired} {Db.SkipLocked}");
    }

    // PostgreSQL limits the size of an index entry.
    private static byte[] EncodeKey(string key) =>
        ColumnCodec.Encode(key) is var bytes && bytes.Length <= MaxKeyBytes
            ? bytes
            : [HashMarker, .. SHA256.HashData(bytes)];
}
