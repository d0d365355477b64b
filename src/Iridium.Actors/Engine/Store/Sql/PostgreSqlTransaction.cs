using Npgsql;
using NpgsqlTypes;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>Collects statements and sends them as one batch, including <c>BEGIN</c> and <c>COMMIT</c>.</summary>
/// <param name="connection">An open connection, which <see cref="Close"/> gives back.</param>
/// <param name="hasSettings">Whether the connection has the <see cref="SessionSettings"/>.</param>
/// <param name="timeout">Ends the wait for a reply.</param>
internal sealed class PostgreSqlTransaction(
    NpgsqlConnection connection,
    PostgreSqlMonitor monitor,
    bool isWrite,
    string? searchPath,
    bool hasSettings,
    CancellationToken timeout
) : SqlTransaction
{
    /// <summary>The first half of the key of each transaction's marker; see <see cref="PostgreSqlMonitor"/>.</summary>
    public const int MarkerSpace = LockSpace - 1;

    /// <summary>The options of a connection with which a transaction that keeps its plans needs no settings.</summary>
    public const string SessionSettings =
        "-c plan_cache_mode=force_generic_plan -c idle_in_transaction_session_timeout=5000 "
        + "-c lock_timeout=1s -c enable_seqscan=off -c jit=off";

    // "Irid" in ASCII: the first half of the key of the lock on a schema.
    private const int LockSpace = 0x49726964;

    /// <summary>A connection plans its statements again after this many of them.</summary>
    /// <remarks>
    /// While a table is nearly empty, all indexes that begin with the tenant cost the same, and a plan can search any
    /// of them by the tenant alone. PostgreSQL would keep that plan until it next analyzes the table. Transactions are
    /// the wrong unit: a busy node has few large ones, and its tables grow fastest.
    /// </remarks>
    private const int ReplanInterval = 320;

    /// <summary>The slowest transfer of arguments that is not mistaken for silence.</summary>
    private const int MinBytesPerMillisecond = 500;

    /// <summary>How often a round trip without a reply asks whether the server works on it.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1.25);

    /// <summary>
    /// The first half of the key of a store's locks. Advisory locks belong to a database, which can hold many stores.
    /// </summary>
    private static readonly SqlText StoreSpace = $"CAST(CAST('iridium_store' AS REGCLASS) AS INTEGER)";

    /// <summary>
    /// PostgreSQL counts microseconds from here. Times are sent and read as that number, because an application's
    /// switches change how Npgsql converts a <see cref="DateTimeOffset"/>.
    /// </summary>
    private static readonly DateTimeOffset Epoch = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>How many statements each connection has run with its plans, by its server's process id.</summary>
    /// <remarks>Npgsql keeps no state for a pooled connection. Two that share an entry only replan unevenly.</remarks>
    private static readonly int[] PlanAges = new int[4096];

    private readonly CancellationTokenSource _abandoned = new();
    private readonly int _marker = Random.Shared.Next();
    private readonly List<SqlStatement> _added = [];
    private readonly List<PostgreSqlCommand> _pending = [];
    private readonly HashSet<SqlStatement> _required = [];
    private Task _roundTrip = Task.CompletedTask;
    private int _statements;
    private int _rowsRead;
    private long _sentBytes;
    private bool _hasReply;
    private bool _isCommitting;
    private bool _isSilent;
    private bool _avoidsWaiting;
    private bool _keepsPlans;

    public override bool CanChainWrites => true;

    /// <summary>Returns whether a transaction was rolled back because of another one's locks.</summary>
    public static bool IsBlocked(PostgresException error) =>
        error.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected;

    /// <summary>Returns whether an error means that the connection no longer leads to the primary server.</summary>
    public bool HasLostServer(NpgsqlException error) =>
        _isSilent
        || connection.FullState != System.Data.ConnectionState.Open
        || error.SqlState == PostgresErrorCodes.ReadOnlySqlTransaction;

    /// <summary>Returns whether the transaction may have changed the store, although it has lost the server.</summary>
    public bool MayHaveCommitted(NpgsqlException error)
    {
        // A server that shuts down leaves its notice on each idle connection. If that is the first reply, no statement
        // was run.
        bool wasNeverRun = !_hasReply && error.SqlState == PostgresErrorCodes.AdminShutdown;
        return isWrite && _isCommitting && !wasNeverRun;
    }

    public override void Lock(AdvisoryLock name)
    {
        // Before its first migration, a store has no table that could identify it.
        if (name == AdvisoryLock.Schema)
            Add($"SELECT pg_advisory_xact_lock({LockSpace:literal}, hashtext(current_schema()))", _ => true);
        else
            Add(LockOf((int)name), _ => true);
    }

    public override void Share(AdvisoryLock name) =>
        Add($"SELECT pg_advisory_xact_lock_shared({StoreSpace}, CAST({(int)name} AS INTEGER))", _ => true);

    public override void Require(SqlStatement statement) => _required.Add(statement);

    public override void AvoidWaiting() => _avoidsWaiting = true;

    public override void KeepPlans() => _keepsPlans = true;

    public ValueTask CommitAsync()
    {
        ref int age = ref PlanAges[(uint)connection.ProcessID % PlanAges.Length];
        age += _statements;
        if (age >= ReplanInterval)
        {
            age = 0;
            Add($"DISCARD PLANS");
        }
        Add($"COMMIT");
        _isCommitting = true;
        return FlushAsync();
    }

    public override async ValueTask FlushAsync()
    {
        if (!_hasReply)
            _added.InsertRange(0, [Begin(), LocalSettings()]);
        if (_added.Count == 0)
            return;
        foreach (SqlStatement statement in _added)
        {
            if (_pending is not [.., var last] || !last.TryAdd(statement))
                _pending.Add(new PostgreSqlCommand(statement, _required));
        }
        _added.Clear();
        _roundTrip = ExecuteAsync();
        await WaitForReplyAsync(TimeSpan.FromMilliseconds(_sentBytes / MinBytesPerMillisecond)).ConfigureAwait(false);
        await _roundTrip.ConfigureAwait(false);
        _pending.Clear();
    }

    /// <summary>Gives up the connection. It never waits for the server, which may not reply.</summary>
    public void Close(PostgreSqlPool pool)
    {
        if (_isCommitting && _roundTrip.IsCompletedSuccessfully)
            pool.Return(connection);
        else
            _ = RollBackAsync(pool);
    }

    protected override void Enqueue(SqlStatement statement)
    {
        _statements++;
        _added.Add(statement);
    }

    private SqlStatement Begin() =>
        new($"BEGIN ISOLATION LEVEL {SqlText.Raw(isWrite ? "READ COMMITTED" : "REPEATABLE READ READ ONLY")}");

    private SqlQuery<bool> LocalSettings()
    {
        SqlText select = $"""
            SELECT set_config('lock_timeout', {(_avoidsWaiting ? "100ms" : "1s")}, true),
                pg_advisory_xact_lock_shared({MarkerSpace:literal}, CAST({_marker} AS INTEGER))
            """;
        // These two apply at once, so they can share a statement. The others must precede its planning.
        if (hasSettings && _keepsPlans)
            return new(select, _ => true) { IsIndependent = true, IsPreamble = true };
        // A node that freezes within a transaction must not keep its locks. Every query has an index, and a plan that
        // was cached while a table was small must not scan it later.
        return new(
            $"""
            {select}, set_config('search_path', COALESCE({searchPath}, current_setting('search_path')), true),
                set_config('plan_cache_mode', {(_keepsPlans ? "force_generic_plan" : "auto")}, true),
                set_config('idle_in_transaction_session_timeout', '5000', true),
                set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)
            """,
            _ => true
        );
    }

    private static SqlText LockOf(int key) => $"SELECT pg_advisory_xact_lock({StoreSpace}, CAST({key} AS INTEGER))";

    /// <summary>
    /// Waits as long as the server works on the round trip, or cannot be reached by a new connection either. A reply
    /// can be on its way during one probe, so it takes two in a row to show that the connection is silent.
    /// </summary>
    /// <param name="transfer">How long the arguments may take to reach the server.</param>
    private async ValueTask WaitForReplyAsync(TimeSpan transfer)
    {
        bool wasUnattended = false;
        for (TimeSpan wait = ProbeInterval + transfer; ; wait = ProbeInterval)
        {
            int rowsRead = Volatile.Read(ref _rowsRead);
            await _roundTrip.WaitAsync(wait, timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_roundTrip.IsCompleted)
                return;
            timeout.ThrowIfCancellationRequested();
            Task<bool> probe = monitor.IsUnattendedAsync(_marker);
            await Task.WhenAny(_roundTrip, probe).WaitAsync(timeout).ConfigureAwait(false);
            if (_roundTrip.IsCompleted)
                return;
            bool isUnattended = await probe.ConfigureAwait(false) && Volatile.Read(ref _rowsRead) == rowsRead;
            _isSilent = isUnattended && wasUnattended;
            if (_isSilent)
                throw new NpgsqlException("A connection has gone silent");
            wasUnattended = isUnattended;
        }
    }

    private async Task ExecuteAsync()
    {
        using NpgsqlBatch batch = connection.CreateBatch();
        List<SqlValue> arguments = [];
        _sentBytes = 0;
        foreach (PostgreSqlCommand pending in _pending)
        {
            var command = new NpgsqlBatchCommand(pending.Text);
            arguments.Clear();
            foreach (SqlStatement statement in pending.Statements)
                statement.Sql.CopyArgumentsTo(arguments);
            foreach (SqlValue argument in arguments)
            {
                command.Parameters.Add(ToParameter(argument));
                _sentBytes += argument.Bytes.Length;
            }
            batch.BatchCommands.Add(command);
        }
        try
        {
            await ReadResultsAsync(batch).ConfigureAwait(false);
        }
        catch (PostgresException error) when (ConflictOf(error, batch) is { } conflict)
        {
            throw conflict;
        }
        for (int i = 0; i < _pending.Count; i++)
        {
            if (!_pending[i].IsCounted)
                _pending[i].Statements[0].Changes = batch.BatchCommands[i].RecordsAffected;
        }
    }

    private async Task ReadResultsAsync(NpgsqlBatch batch)
    {
        NpgsqlDataReader reader = await batch.ExecuteReaderAsync(_abandoned.Token).ConfigureAwait(false);
        await using (reader.ConfigureAwait(false))
        {
            _hasReply = true;
            var row = new Row(reader);
            foreach (PostgreSqlCommand command in _pending)
            {
                if (!command.IsCounted && !command.Statements[0].ReturnsRows)
                    continue;
                while (await reader.ReadAsync(_abandoned.Token).ConfigureAwait(false))
                {
                    if (command.IsCounted)
                        ReadCounts(reader, command.Statements);
                    else
                        command.Statements[0].Read(row);
                    _rowsRead++;
                }
                await reader.NextResultAsync(_abandoned.Token).ConfigureAwait(false);
            }
        }
    }

    private static void ReadCounts(NpgsqlDataReader reader, List<SqlStatement> statements)
    {
        for (int column = 0; column < statements.Count; column++)
        {
            statements[column].IsCounted = true;
            statements[column].Changes = (int)reader.GetInt64(column);
        }
    }

    private SqlConflictException? ConflictOf(PostgresException error, NpgsqlBatch batch)
    {
        PostgreSqlCommand? failed = error.BatchCommand is { } command
            ? _pending.ElementAtOrDefault(batch.BatchCommands.IndexOf(command))
            : null;
        if (_avoidsWaiting && IsBlocked(error))
            return new SqlConflictException(failed?.Statements[^1], isBlocked: true);
        return
            error.SqlState == PostgresErrorCodes.InvalidTextRepresentation
            && failed?.FindUnmet(error.MessageText) is { } unmet
            ? new SqlConflictException(unmet, isBlocked: false)
            : null;
    }

    private async Task RollBackAsync(PostgreSqlPool pool)
    {
        // Npgsql cancels by blocking its caller on a new connection, for as long as the server is paused.
        if (!_roundTrip.IsCompleted)
            _ = Task.Factory.StartNew(
                _abandoned.Cancel,
                default,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        await _roundTrip.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        pool.Return(null);
    }

    private static NpgsqlParameter ToParameter(SqlValue value) =>
        value switch
        {
            { Type: SqlType.Integer, IsNull: true } => Typed(NpgsqlDbType.Bigint, null),
            { Type: SqlType.Integer } => new NpgsqlParameter<long> { TypedValue = value.Integer },
            { Type: SqlType.Boolean } => new NpgsqlParameter<bool> { TypedValue = value.Integer != 0 },
            { Type: SqlType.Time, IsNull: true } => Typed(NpgsqlDbType.TimestampTz, null),
            { Type: SqlType.Time } => new NpgsqlParameter<long>
            {
                NpgsqlDbType = NpgsqlDbType.TimestampTz,
                TypedValue = (value.Integer - StoredTime.TicksOf(Epoch)) / TimeSpan.TicksPerMicrosecond,
            },
            { Type: SqlType.Text } => Typed(NpgsqlDbType.Text, value.Text),
            { Type: SqlType.Integers } => new NpgsqlParameter<long[]> { TypedValue = value.Integers },
            { IsNull: true } => Typed(NpgsqlDbType.Bytea, null),
            _ => new NpgsqlParameter<ReadOnlyMemory<byte>> { TypedValue = value.Bytes },
        };

    private static NpgsqlParameter Typed(NpgsqlDbType type, object? value) =>
        new() { NpgsqlDbType = type, Value = value ?? DBNull.Value };

    private sealed class Row(NpgsqlDataReader reader) : SqlRow
    {
        protected override int ColumnCount => reader.FieldCount;

        protected override string GetName(int column) => reader.GetName(column);

        protected override bool IsNull(int column) => reader.IsDBNull(column);

        protected override long GetLong(int column) =>
            Type.GetTypeCode(reader.GetFieldType(column)) switch
            {
                TypeCode.Int32 => reader.GetInt32(column),
                TypeCode.Boolean => reader.GetBoolean(column) ? 1 : 0,
                _ => reader.GetInt64(column),
            };

        protected override DateTimeOffset GetTime(int column) =>
            Epoch.AddTicks(reader.GetInt64(column) * TimeSpan.TicksPerMicrosecond);

        protected override string GetText(int column) => reader.GetString(column);

        protected override byte[] GetBytes(int column) => reader.GetFieldValue<byte[]>(column);
    }
}
