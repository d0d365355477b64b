using Microsoft.Extensions.Logging;
using Npgsql;

namespace Iridium.Actors.Persistence.Sql;

/// <summary>
/// A PostgreSQL database. It keeps no state in a session, so it works through PgBouncer in transaction mode.
/// </summary>
internal sealed class PostgreSqlDatabase : SqlDatabase
{
    private const int MaxAttempts = 3;

    // A node that freezes within a transaction must not keep its locks. Every query has an index, and a plan that was
    // cached while a table was small must not scan it later.
    private const string LocalSettings = """
        SELECT set_config('idle_in_transaction_session_timeout', '5000', true), set_config('enable_seqscan', 'off',
            true),
            set_config('jit', 'off', true), set_config('search_path', COALESCE($1, current_setting('search_path')),
            true)
        """;

    private readonly NpgsqlConnectionStringBuilder _settings;
    private readonly string? _searchPath;
    private readonly SemaphoreSlim _readers;
    private volatile NpgsqlDataSource _source;
    private volatile bool _isDisposed;

    public PostgreSqlDatabase(StoreLocation location, ILogger logger)
        : base(location, logger)
    {
        _settings = new NpgsqlConnectionStringBuilder(location.Target);

        // PgBouncer rejects it as a startup parameter.
        (_searchPath, _settings.SearchPath) = (_settings.SearchPath, null);

        // A burst of reads must leave connections for commits and leases.
        _readers = new SemaphoreSlim(Math.Max(1, _settings.MaxPoolSize * 2 / 3));
        _source = CreateSource();
    }

    // Data exception, integrity violation, insufficient resources, limit exceeded, corruption.
    public override bool IsRejection(Exception? cause) =>
        cause is PostgresException { InvariantSeverity: "ERROR" } error
        && error.SqlState[..2] is "22" or "23" or "53" or "54" or "XX";

    public override ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return _source.DisposeAsync();
    }

    protected override async Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        if (!isWrite)
            await _readers.WaitAsync(timeout.Token).ConfigureAwait(false);
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                NpgsqlConnection connection = await _source.OpenConnectionAsync(timeout.Token).ConfigureAwait(false);
                await using (connection.ConfigureAwait(false))
                {
                    var transaction = new PostgreSqlTransaction(connection, timeout.Token);
                    try
                    {
                        transaction.Add(
                            isWrite
                                ? "BEGIN ISOLATION LEVEL READ COMMITTED"
                                : "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"
                        );
                        transaction.Add(LocalSettings, _ => true, _searchPath);
                        T result = await body(transaction).ConfigureAwait(false);
                        await transaction.CommitAsync().ConfigureAwait(false);
                        return result;
                    }
                    catch (NpgsqlException error)
                    {
                        // After a restart or a failover, the other pooled connections are useless too.
                        bool isStale =
                            connection.FullState != System.Data.ConnectionState.Open
                            || error.SqlState == PostgresErrorCodes.ReadOnlySqlTransaction;
                        if (isStale)
                            _source.Clear();
                        bool canRetry =
                            error.SqlState == PostgresErrorCodes.DeadlockDetected
                            || (isStale && !IsAmbiguous(error, transaction, isWrite));
                        if (!canRetry || attempt == MaxAttempts)
                            throw;
                        Logger.LogDebug(
                            "Repeating a transaction on {Store} that was rolled back: {Reason}",
                            Location,
                            error.Message
                        );
                    }
                }
            }
        }
        finally
        {
            if (!isWrite)
                _readers.Release();
        }
    }

    /// <summary>
    /// Turns on prepared statements, unless a pooler is in between: it reports a process id of its own.
    /// </summary>
    protected override async Task ConfigureAsync()
    {
        if (_settings.ShouldSerialize("Max Auto Prepare"))
            return;
        using var timeout = new CancellationTokenSource(Timeout);
        using (NpgsqlConnection connection = await _source.OpenConnectionAsync(timeout.Token).ConfigureAwait(false))
        using (var command = new NpgsqlCommand("SELECT pg_backend_pid()", connection))
        {
            if (!connection.ProcessID.Equals(await command.ExecuteScalarAsync(timeout.Token).ConfigureAwait(false)))
                return;
        }
        _settings.MaxAutoPrepare = 128;
        _settings.AutoPrepareMinUsages = 2;
        await Interlocked.Exchange(ref _source, CreateSource()).DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Autovacuum does it.</summary>
    protected override Task<bool> VacuumAsync() => Task.FromResult(false);

    protected override string? Advise(Exception error) =>
        error switch
        {
            PostgresException
            {
                SqlState: PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName
            } => "Run 'iridium store migrate' as a role that can create tables in the schema, and grant this "
                + "role SELECT, INSERT, UPDATE and DELETE on them.",
            PostgresException
            {
                SqlState: PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidAuthorizationSpecification
            } => "Check the user name and the password.",
            PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName } =>
                "Create the database, or correct its name.",
            PostgresException { SqlState: PostgresErrorCodes.DiskFull } => "Free some space on the server's disk.",
            PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction } =>
                "Connect to the primary server.",
            PostgresException { SqlState: PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedColumn } =>
                SchemaAdvice,
            NpgsqlException and not PostgresException => "Check that the server is running and can be reached.",
            _ => null,
        };

    // A server that shuts down leaves its notice on each idle connection. If that is the first reply, no statement was
    // run.
    private static bool IsAmbiguous(NpgsqlException error, PostgreSqlTransaction transaction, bool isWrite) =>
        isWrite
        && transaction.IsCommitting
        && (transaction.HasReply || error.SqlState != PostgresErrorCodes.AdminShutdown);

    private NpgsqlDataSource CreateSource() =>
        new NpgsqlSlimDataSourceBuilder(_settings.ConnectionString) { Name = Location.ToString() }
            .EnableArrays()
            .EnableTransportSecurity()
            .EnableIntegratedSecurity()
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();
}
