using Microsoft.Extensions.Logging;
using Npgsql;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// A PostgreSQL database. Behind a pooler it keeps no state in a session, so it works through PgBouncer in transaction
/// mode.
/// </summary>
internal sealed class PostgreSqlDatabase : SqlDatabase
{
    /// <summary>Retries get past a broken connection; the limit lets a real outage reach the caller.</summary>
    private const int MaxAttempts = 3;

    /// <summary>How long a transaction may wait for its node while another transaction waits for a lock.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    private readonly NpgsqlConnectionStringBuilder _settings;
    private readonly Action<NpgsqlDataSourceBuilder>? _configure;
    private readonly string? _searchPath;
    private readonly SemaphoreSlim _readers;
    private readonly PostgreSqlMonitor _monitor;
    private volatile PostgreSqlPool _pool;
    private volatile bool _isDisposed;
    private volatile bool _hasSettings;
    private long _vacuumedAt = NodeEnvironment.Default.Milliseconds;

    /// <param name="configure">The application's changes to every data source.</param>
    public PostgreSqlDatabase(StoreLocation location, ILogger logger, Action<NpgsqlDataSourceBuilder>? configure)
        : base(location, logger)
    {
        _configure = configure;
        _settings = CreateBuilder().ConnectionStringBuilder;

        // PgBouncer rejects it as a startup parameter.
        _searchPath = _settings.SearchPath;
        _settings.SearchPath = null;
        var unpooled = new NpgsqlConnectionStringBuilder(_settings.ConnectionString)
        {
            Pooling = false,
            CommandTimeout = 4,
        };
        _monitor = new PostgreSqlMonitor(() => CreateSource(unpooled), location, logger);

        // A transaction has its own deadline.
        _settings.CommandTimeout = 0;
        _settings.IncludeFailedBatchedCommand = true;

        _readers = new SemaphoreSlim(Turns);
        _pool = CreatePool();
    }

    public override int Lanes => Math.Max(1, _settings.MaxPoolSize / 4);

    // A burst of reads must leave connections for commits and leases.
    protected override int Turns => Math.Max(1, _settings.MaxPoolSize / 2);

    // Data exception, integrity violation, insufficient resources, limit exceeded, corruption.
    public override bool IsRejection(Exception? cause) =>
        cause is PostgresException { InvariantSeverity: "ERROR" } error
        && error.SqlState[..2] is "22" or "23" or "53" or "54" or "XX";

    public override async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _monitor.DisposeAsync().ConfigureAwait(false);
        await Task.Run(_pool.Dispose).ConfigureAwait(false);
    }

    protected internal override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
        RunAsync(body, isWrite, isForLease: false);

    protected override Task<T> RunForLeaseAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
        RunAsync(body, isWrite, isForLease: true);

    /// <summary>
    /// Turns on prepared statements and the settings of sessions, unless a pooler is in between: it reports a process
    /// id of its own.
    /// </summary>
    protected internal override async Task ConfigureAsync()
    {
        if (_settings.ShouldSerialize("Max Auto Prepare"))
            return;
        using var timeout = new CancellationTokenSource(Timeout);
        PostgreSqlPool pool = _pool;
        NpgsqlConnection connection = await pool.TakeAsync(isForLease: false, timeout.Token).ConfigureAwait(false);
        try
        {
            using var command = new NpgsqlCommand("SELECT pg_backend_pid()", connection);
            if (!connection.ProcessID.Equals(await command.ExecuteScalarAsync(timeout.Token).ConfigureAwait(false)))
                return;
        }
        finally
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            pool.Return(null);
        }
        _settings.MaxAutoPrepare = 256;
        _settings.AutoPrepareMinUsages = 2;
        _settings.SearchPath = _searchPath;
        // As Npgsql does, this takes PGOPTIONS only if the connection string has no options.
        string? own = _settings.Options ?? System.Environment.GetEnvironmentVariable("PGOPTIONS");
        _settings.Options = $"{own} {PostgreSqlTransaction.SessionSettings}";
        _hasSettings = true;
        ReplacePool(_pool);
    }

    /// <summary>
    /// Autovacuum does the work, but an open transaction holds it back. So this ends those that their nodes have given
    /// up, even if they block nobody.
    /// </summary>
    protected internal override async Task<bool> VacuumAsync()
    {
        long now = Environment.Milliseconds;
        if (now - _vacuumedAt < Timeout.TotalMilliseconds)
            return false;
        _vacuumedAt = now;
        await _monitor.EndStalledAsync(Timeout).ConfigureAwait(false);
        return false;
    }

    protected internal override string? Advise(Exception error) =>
        (error as PostgresException)?.SqlState switch
        {
            _ when PostgreSqlPool.IsAtLimit(error) =>
                "Raise the limit of connections, or lower the 'Maximum Pool Size' of the server's clients.",
            PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName =>
                "Run 'iridium store migrate' as a role that can create tables in the schema, and grant this "
                    + "role SELECT, INSERT, UPDATE and DELETE on them.",
            PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidAuthorizationSpecification =>
                "Check the user name and the password.",
            PostgresErrorCodes.InvalidCatalogName => "Create the database, or correct its name.",
            PostgresErrorCodes.DiskFull => "Free some space on the server's disk.",
            PostgresErrorCodes.ReadOnlySqlTransaction => "Connect to the primary server.",
            PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedColumn => SchemaAdvice,
            null when error is NpgsqlException => "Check that the server is running and can be reached.",
            _ => null,
        };

    private async Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite, bool isForLease)
    {
        // The body does not configure its awaits, so it must leave the context of a user interface or an actor.
        if (SynchronizationContext.Current is not null || TaskScheduler.Current != TaskScheduler.Default)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var timeout = new CancellationTokenSource(Timeout);
        using IDisposable? permit =
            isWrite || isForLease
                ? null
                : await SemaphorePermit.TakeAsync(_readers, timeout.Token).ConfigureAwait(false);
        return await RunUntilCommittedAsync(body, isWrite, isForLease, timeout).ConfigureAwait(false);
    }

    /// <summary>Repeats a transaction as long as it has certainly been rolled back for a passing reason.</summary>
    private async Task<T> RunUntilCommittedAsync<T>(
        Func<SqlTransaction, ValueTask<T>> body,
        bool isWrite,
        bool isForLease,
        CancellationTokenSource deadline
    )
    {
        CancellationToken timeout = deadline.Token;
        int lostConnections = 0;
        while (true)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            PostgreSqlPool pool = _pool;
            NpgsqlConnection connection;
            try
            {
                connection = await pool.TakeAsync(isForLease, timeout).ConfigureAwait(false);
            }
            catch (Exception error) when (pool != _pool && error is NpgsqlException or ObjectDisposedException)
            {
                continue;
            }
            catch (PostgresException error) when (PostgreSqlPool.IsRejectedPassword(error) && pool.MayAskAgain)
            {
                // A periodic provider would keep the wrong password until its next refresh.
                ReplacePool(pool);
                continue;
            }
            var transaction = new PostgreSqlTransaction(
                connection,
                _monitor,
                isWrite,
                _searchPath,
                pool.HasSettings,
                timeout
            )
            {
                RenewDeadline = () => deadline.CancelAfter(Timeout),
            };
            try
            {
                T result = await body(transaction).ConfigureAwait(false);
                await transaction.CommitAsync().ConfigureAwait(false);
                return result;
            }
            catch (PostgresException error) when (PostgreSqlTransaction.IsBlocked(error))
            {
                LogRepetition("waited for a lock", error);
            }
            catch (NpgsqlException error) when (transaction.HasLostServer(error))
            {
                // After a restart, a failover or a silent connection, the other pooled connections are useless too.
                ReplacePool(pool);
                if (transaction.MayHaveCommitted(error))
                    throw;
                lostConnections++;
                if (lostConnections == MaxAttempts)
                    throw;
                LogRepetition("lost its connection", error);
                continue;
            }
            finally
            {
                transaction.Close(pool);
            }
            await _monitor.EndStalledAsync(MaxSilence).WaitAsync(timeout).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Starts an empty pool, unless another transaction has just done so. Clearing the old one would not be enough,
    /// because a silent connection keeps its place in it.
    /// </summary>
    private void ReplacePool(PostgreSqlPool old)
    {
        if (_isDisposed || old != _pool)
            return;
        PostgreSqlPool created = CreatePool();
        PostgreSqlPool unused = Interlocked.CompareExchange(ref _pool, created, old) == old ? old : created;
        _ = Task.Run(unused.Dispose);
    }

    private void LogRepetition(string cause, Exception error) =>
        Logger.LogDebug("Repeating a transaction on {Store} that {Cause}: {Reason}", Location, cause, error.Message);

    private PostgreSqlPool CreatePool()
    {
        bool hasSettings = _hasSettings;
        return new(CreateSource(_settings), _settings.MaxPoolSize, Logger) { HasSettings = hasSettings };
    }

    /// <param name="settings">They include the application's changes, and replace what it sets again.</param>
    private NpgsqlDataSource CreateSource(NpgsqlConnectionStringBuilder settings)
    {
        NpgsqlDataSourceBuilder builder = CreateBuilder();
        builder.ConnectionStringBuilder.ConnectionString = settings.ConnectionString;
        return builder.Build();
    }

    private NpgsqlDataSourceBuilder CreateBuilder()
    {
        var builder = new NpgsqlDataSourceBuilder(Location.Target) { Name = Location.ToString() };
        builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false));
        // A policy replaces the connection string's Check Certificate Revocation, which is off by default.
        builder.UseSslClientAuthenticationOptionsCallback(tls =>
            tls.CertificateChainPolicy = OfflineChain.CreatePolicy(tls.CertificateRevocationCheckMode)
        );
        _configure?.Invoke(builder);
        return builder;
    }
}
