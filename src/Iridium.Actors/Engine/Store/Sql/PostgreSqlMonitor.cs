using System.Data;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Looks at the server's view of Iridium's transactions, to tell a slow server from a connection that has gone silent.
/// It uses new connections, because the pooled ones may be the silent ones. It is thread-safe.
/// </summary>
/// <remarks>
/// Each transaction holds a shared advisory lock with a random key, its marker, by which it can be found even behind
/// PgBouncer. A role can see and end its own backends, so this needs no privileges.
/// </remarks>
/// <param name="createSource">Creates a data source without a pool.</param>
internal sealed class PostgreSqlMonitor(Func<NpgsqlDataSource> createSource, StoreLocation location, ILogger logger)
    : IAsyncDisposable
{
    /// <summary>
    /// A backend belongs to the role that has logged in. After <c>ALTER ROLE app SET role = owner</c>, the current role
    /// could neither see nor end it. The setting ends with the query, so it does not stay in PgBouncer's connection.
    /// </summary>
    private const string UseLoginRole = "SELECT set_config('role', 'none', TRUE)";

    private static readonly string Transactions = $"""
        FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid
        WHERE l.locktype = 'advisory' AND l.classid = {PostgreSqlTransaction.MarkerSpace}
            AND a.datname = current_database() AND a.usename = current_user
        """;

    private static readonly string SelectWorking =
        $"SELECT CAST(l.objid AS BIGINT) AS id {Transactions} AND a.wait_event_type IS DISTINCT FROM 'Client'";

    private static readonly string EndStalled = $"""
        SELECT CAST(a.pid AS BIGINT) AS id, pg_terminate_backend(a.pid) {Transactions}
            AND a.wait_event_type = 'Client' AND a.state_change < clock_timestamp() - @silence
        """;

    private readonly Lock _gate = new();
    private Task<HashSet<long>?> _working = Task.FromResult<HashSet<long>?>(null);
    private NpgsqlDataSource _source = createSource();
    private bool _isDisposed;

    /// <summary>Returns what holds back the vacuum of this database the most; null if only the caller does.</summary>
    /// <remarks>
    /// A transaction that has written counts in any database, because all later snapshots reach back to it. It comes
    /// before those snapshots, which are as old as it is, since ending them would not help.
    /// </remarks>
    public static async Task<HeldSnapshot?> FindOldestSnapshotAsync(SqlTransaction transaction)
    {
        List<HeldSnapshot> oldest = await transaction.QueryAsync(
            $"""
            SELECT holder, CAST(age AS BIGINT) AS age, remedy,
                CAST(COALESCE(EXTRACT(EPOCH FROM clock_timestamp() - since), -1) AS BIGINT) AS seconds
            FROM (
                SELECT format('the process %s (role %L, application %L)', pid, usename, application_name) AS holder,
                    GREATEST(age(backend_xmin), age(backend_xid)) AS age, age(backend_xid) AS own_age,
                    xact_start AS since, format('SELECT pg_terminate_backend(%s)', pid) AS remedy
                FROM pg_stat_activity
                WHERE pid <> pg_backend_pid() AND usename IS NOT NULL
                    AND (datname IS NULL OR datname = current_database() OR backend_xid IS NOT NULL)
                UNION ALL
                SELECT format('the replication slot %L', slot_name), age(xmin), NULL, NULL,
                    format('SELECT pg_drop_replication_slot(%L)', slot_name)
                FROM pg_replication_slots
                UNION ALL
                SELECT format('the prepared transaction %L', gid), age(transaction), age(transaction), prepared,
                    format('ROLLBACK PREPARED %L', gid)
                FROM pg_prepared_xacts
            ) holders
            WHERE age IS NOT NULL ORDER BY age DESC, (own_age = age) IS TRUE DESC, since LIMIT 1
            """,
            row => new HeldSnapshot(
                row.Text("holder"),
                row.Long("age"),
                row.Long("seconds") is >= 0 and var seconds ? TimeSpan.FromSeconds(seconds) : null,
                row.Text("remedy")
            )
        );
        return oldest.FirstOrDefault();
    }

    /// <summary>
    /// Returns whether the server can be reached and does nothing for a transaction: it does not know the transaction,
    /// or waits for its client. Concurrent callers share one query.
    /// </summary>
    public async Task<bool> IsUnattendedAsync(int marker)
    {
        Task<HashSet<long>?> working;
        lock (_gate)
        {
            if (_working.IsCompleted)
                _working = Task.Run(() => TryQueryAsync(SelectWorking));
            working = _working;
        }
        return await working.ConfigureAwait(false) is { } markers && !markers.Contains(marker);
    }

    /// <summary>
    /// Rolls back the transactions of all nodes that have waited this long for their clients. The server's own timeouts
    /// do not end one whose connection went silent between two statements of a pipeline.
    /// </summary>
    public async Task EndStalledAsync(TimeSpan silence)
    {
        HashSet<long>? ended = await TryQueryAsync(EndStalled, silence).ConfigureAwait(false);
        foreach (long backend in ended ?? [])
        {
            logger.LogWarning(
                "Ended backend {Backend} of the store {Store}, whose node had gone silent within a transaction.",
                backend,
                location
            );
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
            _isDisposed = true;
        return _source.DisposeAsync();
    }

    /// <returns>The column <c>id</c>; null if the server cannot be asked.</returns>
    private async Task<HashSet<long>?> TryQueryAsync(string sql, TimeSpan? silence = null)
    {
        NpgsqlDataSource source = Volatile.Read(ref _source);
        try
        {
            using NpgsqlCommand command = source.CreateCommand($"{UseLoginRole}; {sql}");
            if (silence is { } value)
                command.Parameters.AddWithValue(nameof(silence), value);
            NpgsqlDataReader reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
            await using (reader.ConfigureAwait(false))
            {
                await reader.NextResultAsync().ConfigureAwait(false);
                HashSet<long> values = [];
                while (await reader.ReadAsync().ConfigureAwait(false))
                    values.Add(reader.GetInt64("id"));
                return values;
            }
        }
        catch (Exception error)
            when (error is NpgsqlException or TimeoutException or ObjectDisposedException or SocketException)
        {
            logger.LogDebug("The transactions of {Store} cannot be listed: {Reason}", location, error.Message);
            if (PostgreSqlPool.IsRejectedPassword(error))
                Replace(source);
            return null;
        }
    }

    /// <summary>Has the next query ask for the password, which a periodic provider keeps until its refresh.</summary>
    private void Replace(NpgsqlDataSource rejected)
    {
        lock (_gate)
        {
            if (_isDisposed || _source != rejected)
                return;
            _source = createSource();
        }
        rejected.Dispose();
    }
}
