using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Runs transactions on one database, with a timeout, and reports its errors as
/// <see cref="StoreUnavailableException"/>. Each transaction names the <see cref="SqlAccount"/> that it works for.
/// </summary>
/// <remarks>
/// A transaction's body may be run again after a rollback, and must await nothing except its
/// <see cref="SqlTransaction"/>. It never runs in its caller's context, so it needs no <c>ConfigureAwait</c>.
/// </remarks>
internal abstract class SqlDatabase(StoreLocation location, ILogger logger) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ReceiptChain _receipts = new();
    private Task<string>? _opening;
    private FairSemaphore<object>? _reads;
    private FairSemaphore<object>? _writes;

    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    public StoreLocation Location => location;

    /// <summary>The source of the ids and epochs that this process writes.</summary>
    public NodeEnvironment Environment { get; init; } = NodeEnvironment.Default;

    /// <summary>Is told how long each read has taken for a tenant, or for its part of a shared one.</summary>
    public Action<string, TimeSpan> CountRead { get; set; } = (_, _) => { };

    /// <summary>How many batches of commits can usefully be in flight at once. Each occupies one <i>lane</i>.</summary>
    public virtual int Lanes => 1;

    /// <summary>How many of the <see cref="Lanes"/> one tenant may occupy; see <see cref="CommitQueue"/>.</summary>
    public virtual int LanesOfTenant => 2;

    /// <inheritdoc cref="ReceiptChain.Generation"/>
    public long Generation => _receipts.Generation;

    /// <summary>
    /// Whether the store has gone back in time. All writes then fail, until <see cref="AcceptRewindAsync"/>.
    /// </summary>
    public bool HasGoneBack => _receipts.IsBroken;

    /// <summary>The number of the latest deletion that this process has seen committed.</summary>
    public HighWaterMark LatestDeletion { get; } = new();

    /// <summary>What this process knows about the bytes that tenants store.</summary>
    public StorageMeter Storage => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(this, logger));

    protected ILogger Logger => logger;

    /// <summary>How many reads of accounts run at once, and how many of their writes are in flight.</summary>
    protected virtual int Turns => 2;

    /// <summary>Further turns for reads, which do not raise an account's share.</summary>
    protected virtual int SpareReads => 0;

    public static SqlDatabase Create(
        StoreLocation location,
        ILogger logger,
        Action<NpgsqlDataSourceBuilder>? configure = null
    ) =>
        location.Dialect == SqlDialect.Sqlite
            ? new SqliteDatabase(location, logger)
            : new PostgreSqlDatabase(location, logger, configure);

    /// <summary>Checks or migrates the schema, once, and returns the store's id.</summary>
    public Task<string> OpenAsync()
    {
        lock (_gate)
        {
            if (_opening is null or { IsFaulted: true } or { IsCanceled: true })
                _opening = Task.Run(OpenOnceAsync);
            return _opening;
        }
    }

    /// <summary>Runs a transaction that sees one snapshot of the database and takes no locks.</summary>
    /// <param name="subject">What it is about. Tests choose by this and the operation which one fails.</param>
    public virtual async Task<T> ReadAsync<T>(
        SqlAccount account,
        Func<SqlTransaction, ValueTask<T>> body,
        object? subject = null,
        [CallerMemberName] string operation = ""
    )
    {
        await OpenAsync().ConfigureAwait(false);
        using FairSemaphore<object>.Permit? turn = await TakeTurnAsync(account, isWrite: false).ConfigureAwait(false);
        TimeSpan began = Environment.Elapsed;
        try
        {
            return await RunCountedAsync(account, turn, operation, body, isWrite: false).ConfigureAwait(false);
        }
        finally
        {
            string[] tenants = account.Tenants;
            TimeSpan duration = Environment.Elapsed - began;
            foreach (string tenant in tenants)
                CountRead(tenant, duration / tenants.Length);
        }
    }

    /// <summary>Adds queries for each of some items to one transaction, and returns them when it has run.</summary>
    public Task<T[]> ReadEachAsync<TItem, T>(
        SqlAccount account,
        string operation,
        TItem[] items,
        Func<SqlTransaction, TItem, T> query
    ) =>
        ReadAsync(
            account,
            read =>
            {
                read.KeepPlans();
                return ValueTask.FromResult(Array.ConvertAll(items, item => query(read, item)));
            },
            items,
            operation
        );

    /// <summary>Runs a read transaction without creating or migrating the schema.</summary>
    public Task<T> InspectAsync<T>(Func<SqlTransaction, ValueTask<T>> body) =>
        TranslateErrorsAsync(RunAsync(body, isWrite: false));

    public async Task<IReadOnlyList<T>> QueryAsync<T>(
        SqlAccount account,
        SqlText sql,
        Func<SqlRow, T> map,
        [CallerMemberName] string operation = ""
    ) =>
        await ReadAsync(account, transaction => ValueTask.FromResult(transaction.Add(sql, map).Rows), sql, operation)
            .ConfigureAwait(false);

    /// <summary>Runs a frequent query; see <see cref="SqlTransaction.KeepPlans"/>.</summary>
    public Task<List<T>> QueryByKeysAsync<T>(
        SqlAccount account,
        SqlText sql,
        Func<SqlRow, T> map,
        [CallerMemberName] string operation = ""
    )
    {
        return ReadAsync(account, Read, sql, operation);

        ValueTask<List<T>> Read(SqlTransaction transaction)
        {
            transaction.KeepPlans();
            return new(transaction.Add(sql, map).Rows);
        }
    }

    /// <summary>Runs a query whose rows <see cref="SqlRow.As"/> can read.</summary>
    public Task<IReadOnlyList<T>> QueryAsync<T>(
        SqlAccount account,
        SqlText sql,
        [CallerMemberName] string operation = ""
    ) => QueryAsync(account, sql, row => row.As<T>(), operation);

    /// <summary>Returns the first row of a query; the default if there is none.</summary>
    public async Task<T?> FindAsync<T>(
        SqlAccount account,
        SqlText sql,
        Func<SqlRow, T> map,
        [CallerMemberName] string operation = ""
    ) => await QueryAsync(account, sql, map, operation).ConfigureAwait(false) is [var row, ..] ? row : default;

    public Task<T?> FindAsync<T>(SqlAccount account, SqlText sql, [CallerMemberName] string operation = "") =>
        FindAsync(account, sql, row => row.As<T>(), operation);

    /// <summary>Runs a write transaction, which is on disk when the task completes.</summary>
    /// <param name="operation">What the transaction is for, as a tag of the metrics.</param>
    /// <param name="subject">What it is about; see <see cref="ReadAsync"/>.</param>
    /// <exception cref="SqlConflictException">The body has asked for it.</exception>
    public virtual async Task<T> WriteAsync<T>(
        SqlAccount account,
        string operation,
        Func<SqlTransaction, ValueTask<T>> body,
        object? subject = null
    )
    {
        await OpenAsync().ConfigureAwait(false);
        using FairSemaphore<object>.Permit? turn = await TakeTurnAsync(account, isWrite: true).ConfigureAwait(false);
        return await WriteWithReceiptAsync(account, turn, operation, body).ConfigureAwait(false);
    }

    /// <summary>
    /// Continues from what a store that has gone back now holds, and makes all other processes notice. The caller must
    /// first drop everything that it remembers of the store.
    /// </summary>
    /// <param name="repair">Adds statements to the transaction that accepts the loss.</param>
    public async Task AcceptRewindAsync(Action<SqlTransaction> repair)
    {
        (_, long generation) = await TranslateErrorsAsync(RunAsync(ReplaceGeneration, isWrite: true))
            .ConfigureAwait(false);
        _receipts.Restart(generation);

        // If the generation differs already, another process has noticed first, and replacing it would disturb that
        // one. The revision is random too, because the next numbers may have been used in the lost history.
        ValueTask<(string, long)> ReplaceGeneration(SqlTransaction transaction)
        {
            long fresh = Environment.Random.NextInt64(1L << 62);
            transaction.Add(
                $"""
                UPDATE iridium_store SET revision = {fresh},
                    generation = CASE generation WHEN {Generation} THEN {fresh} ELSE generation END
                """
            );
            repair(transaction);
            return StoreSchema.ReadIdentityAsync(transaction);
        }
    }

    /// <returns>The number of rows that the statement has changed.</returns>
    public async Task<int> ExecuteAsync(SqlAccount account, string operation, SqlText sql) =>
        (
            await WriteAsync(account, operation, write => ValueTask.FromResult(write.Add(sql))).ConfigureAwait(false)
        ).Changes;

    /// <summary>Runs a write transaction that deletes data, and so must succeed on a full disk if it can.</summary>
    public Task<T> DeleteAsync<T>(SqlAccount account, Func<SqlTransaction, ValueTask<T>> body) =>
        WriteAsync(account, "delete", transaction =>
        {
            transaction.AllowReserve();
            return body(transaction);
        });

    /// <returns>The number of rows that the statement has changed.</returns>
    public Task<int> DeleteAsync(SqlAccount account, SqlText sql) =>
        DeleteAsync(account, transaction => transaction.ExecuteAsync(sql));

    /// <summary>Looks for a page of work without taking a lock, and writes only if there is any.</summary>
    /// <param name="query">Selects the ids for the body.</param>
    /// <returns>False if there are none; otherwise what the body returns.</returns>
    public async Task<bool> WriteIfAnyAsync(
        SqlAccount account,
        string operation,
        SqlText query,
        Func<SqlTransaction, long[], ValueTask<bool>> body,
        [CallerMemberName] string reader = ""
    )
    {
        long[] page = [.. await QueryAsync<long>(account, query, reader).ConfigureAwait(false)];
        return page.Length > 0
            && await WriteAsync(account, operation, transaction => body(transaction, page)).ConfigureAwait(false);
    }

    /// <summary>Removes the copies of deleted rows from the database's log, if a node can do that.</summary>
    public async Task ScrubAsync(SqlAccount account)
    {
        using FairSemaphore<object>.Permit? turn = await TakeTurnAsync(account, isWrite: true).ConfigureAwait(false);
        await TranslateErrorsAsync(TruncateLogAsync()).ConfigureAwait(false);
    }

    /// <summary>Returns some free space to the file system.</summary>
    /// <returns>Whether there is more.</returns>
    public async Task<bool> ReclaimSpaceAsync()
    {
        await OpenAsync().ConfigureAwait(false);
        return await TranslateErrorsAsync(VacuumAsync()).ConfigureAwait(false);
    }

    /// <summary>
    /// Whether a transaction certainly rolled back, for a reason that may lie in the data of one of its statements.
    /// </summary>
    public abstract bool IsRejection(Exception? cause);

    public abstract ValueTask DisposeAsync();

    protected internal abstract Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite);

    /// <summary>Runs a transaction of <see cref="NodeTask.Lease"/>.</summary>
    protected virtual Task<T> RunForLeaseAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
        RunAsync(body, isWrite);

    /// <summary>
    /// Applies settings. It is called only after the database is known to be empty or a store of a supported version.
    /// </summary>
    protected internal abstract Task ConfigureAsync();

    protected internal abstract Task<bool> VacuumAsync();

    /// <returns>Whether the database has such a log.</returns>
    protected virtual Task<bool> TruncateLogAsync() => Task.FromResult(false);

    /// <summary>Says what an operator can do about an error; null if its own message is all that is known.</summary>
    protected internal abstract string? Advise(Exception error);

    /// <summary>Reports a transaction that has exceeded its bound. It was not stopped, so nothing is lost.</summary>
    protected virtual void ReportOversized(string report)
    {
        logger.LogWarning(
            "Other tenants may have waited because of a bug in Iridium. Please report it. {Report}",
            report
        );
        // Tests fail on these files. They would not see an exception that a caller handles, or one in another process.
        if (System.Environment.GetEnvironmentVariable("IRIDIUM_TEST_OVERSIZED_TRANSACTIONS") is not { } folder)
            return;
        string file = Path.Combine(Directory.CreateDirectory(folder).FullName, Path.GetRandomFileName());
        File.WriteAllText(file, report);
        File.Move(file, $"{file}.txt");
    }

    /// <summary>The advice for a missing table or column, which the schema's version does not explain.</summary>
    protected static string SchemaAdvice =>
        "Its tables were altered. "
        + "Restore a backup, choose another location, or delete the store if you no longer need its programs.";

    /// <summary>
    /// Waits for an account's turn. An account gets at most half of the turns, so that its slow transactions leave room
    /// for those of others.
    /// </summary>
    private async ValueTask<FairSemaphore<object>.Permit?> TakeTurnAsync(SqlAccount account, bool isWrite)
    {
        if (!account.TakesTurns)
            return null;
        FairSemaphore<object> turns;
        int count = isWrite ? Turns : Turns + SpareReads;
        lock (_gate)
            turns = (isWrite ? ref _writes : ref _reads) ??= new(count, Math.Max(1, Turns / 2));
        using var late = new CancellationTokenSource(Timeout, Environment.Time);
        return await TranslateErrorsAsync(turns.TakeAsync(account.Owner, late.Token).AsTask()).ConfigureAwait(false);
    }

    /// <summary>Runs a transaction, charges its size to its turn, and holds it to the bound.</summary>
    private async Task<T> RunCountedAsync<T>(
        SqlAccount account,
        FairSemaphore<object>.Permit? turn,
        string operation,
        Func<SqlTransaction, ValueTask<T>> body,
        bool isWrite
    )
    {
        TransactionSize? size = null;
        try
        {
            Task<T> running =
                account.Owner is NodeTask.Lease ? RunForLeaseAsync(Count, isWrite) : RunAsync(Count, isWrite);
            return await TranslateErrorsAsync(running).ConfigureAwait(false);
        }
        finally
        {
            if (size is not null)
                turn?.Charge(FairQueue.CostOf(size.Rows, size.Bytes));
            if (size?.ExceededBy is { } statement)
                ReportOversized(
                    $"The transaction '{operation}' for {account} had {size.Rows} rows and {size.Bytes} bytes. "
                        + $"It exceeded the bound in this statement: {statement}"
                );
        }

        async ValueTask<T> Count(SqlTransaction transaction)
        {
            transaction.Size = size = new TransactionSize { CountsRemovals = account.Owner is not string[] };
            try
            {
                return await body(transaction);
            }
            finally
            {
                // A connection of SQLite is also its next transaction.
                transaction.Size = null;
            }
        }
    }

    private async Task<T> WriteWithReceiptAsync<T>(
        SqlAccount account,
        FairSemaphore<object>.Permit? turn,
        string operation,
        Func<SqlTransaction, ValueTask<T>> body
    )
    {
        long start = Stopwatch.GetTimestamp();
        ReceiptChain.Receipt receipt = _receipts.Begin();
        WriteOutcome outcome = WriteOutcome.Unknown;
        SqlTransaction? lastAttempt = null;
        try
        {
            T result = await RunCountedAsync(account, turn, operation, WithReceipt, isWrite: true)
                .ConfigureAwait(false);
            outcome = WriteOutcome.Committed;
            LatestDeletion.Raise(lastAttempt!.LatestDeletion?.Rows[0]);
            StoreMetrics.RecordTransaction(location.Dialect.Name, operation, start, error: null);
            return result;
        }
        catch (SqlConflictException unmet) when (unmet is { IsBlocked: false, Statement.Subject: ReceiptChain.Receipt })
        {
            outcome = WriteOutcome.WentBack;
            throw new StoreUnavailableException(
                $"The store {location} has gone back in time, so this write was rejected. Try again."
            );
        }
        catch (StoreUnavailableException error)
        {
            StoreMetrics.RecordTransaction(location.Dialect.Name, operation, start, error.InnerException ?? error);
            throw;
        }
        finally
        {
            _receipts.End(receipt, outcome);
        }

        ValueTask<T> WithReceipt(SqlTransaction transaction)
        {
            lastAttempt = transaction;
            receipt.Write(transaction);
            return body(transaction);
        }
    }

    private async Task<string> OpenOnceAsync()
    {
        int version = await InspectAsync(read => StoreSchema.ReadVersionAsync(read, location)).ConfigureAwait(false);
        // An export only reads, so it may use a replica. A node checks the settings of an existing store itself.
        if (version < StoreSchema.Version)
            await StoreSettings.RequireAsync(this).ConfigureAwait(false);
        await TranslateErrorsAsync(ConfigureAndMigrateAsync(version)).ConfigureAwait(false);
        (string id, long generation) = await InspectAsync(StoreSchema.ReadIdentityAsync).ConfigureAwait(false);
        _receipts.Restart(generation);
        return id;
    }

    private async Task<bool> ConfigureAndMigrateAsync(int version)
    {
        await ConfigureAsync().ConfigureAwait(false);
        if (version >= StoreSchema.Version)
            return false;
        bool isMigrated = await RunAsync(transaction => StoreSchema.MigrateAsync(transaction, location), isWrite: true)
            .ConfigureAwait(false);
        if (isMigrated)
            logger.LogInformation(
                "Migrated the store {Store} to schema version {Version}.",
                location,
                StoreSchema.Version
            );
        return isMigrated;
    }

    private async Task<T> TranslateErrorsAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation.ConfigureAwait(false);
        }
        catch (Exception error) when (error is TimeoutException or OperationCanceledException)
        {
            throw new StoreUnavailableException(
                $"The store {location} did not respond within {Timeout.TotalSeconds} s. "
                    + $"Check that it is running, and that no other process holds a lock on it.",
                error
            );
        }
        catch (Exception error)
            when (error
                    is DbException
                        or IOException
                        or UnauthorizedAccessException
                        or OutOfMemoryException
                        or ObjectDisposedException
                        or System.Net.Sockets.SocketException
            )
        {
            string reason = error is ObjectDisposedException ? "it is closed" : error.Message.TrimEnd('.');
            throw new StoreUnavailableException(
                $"The store {location} is unavailable: {reason}. {Advise(error)}".TrimEnd(),
                error
            );
        }
    }
}
