using System.Diagnostics;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// One SQLite connection with its prepared statements. It belongs to one thread, and runs each statement at once.
/// </summary>
/// <remarks>
/// Statements use the native API, because <see cref="SqliteCommand"/> cannot bind a span and sleeps 150 ms when the
/// database is busy.
/// </remarks>
internal sealed class SqliteSession : SqlTransaction, IDisposable
{
    // SQLite's own backoff grows to 100 ms, which lets a busy process starve the others. A short timeout that is
    // repeated polls evenly.
    private const int BusyMilliseconds = 3;

    private readonly SqliteConnection _connection;
    private readonly sqlite3 _handle;
    private readonly Dictionary<SqlTemplate, PreparedStatement> _statements = [];
    private readonly List<SqlValue> _arguments = [];
    private readonly TimeSpan _timeout;
    private readonly CancellationToken _closing;
    private long _transientSteps;

    public SqliteSession(string path, bool canCreate, TimeSpan timeout, CancellationToken closing)
    {
        _timeout = timeout;
        _closing = closing;
        SqliteOpenMode mode = canCreate ? SqliteOpenMode.ReadWriteCreate : SqliteOpenMode.ReadWrite;
        _connection = new SqliteConnection(
            new SqliteConnectionStringBuilder
            {
                DataSource = path,
                Mode = mode,
                Pooling = false,
            }.ToString()
        );
        try
        {
            _connection.Open();
            _handle = _connection.Handle!;
            raw.sqlite3_busy_timeout(_handle, BusyMilliseconds);
            Add($"PRAGMA synchronous = FULL");
            Add($"PRAGMA fullfsync = ON"); // On macOS, fsync alone does not flush the drive's cache.
            Add($"PRAGMA secure_delete = ON"); // An erased subject must not stay in free pages.
            Add($"PRAGMA temp_store = MEMORY");
            Add($"PRAGMA cache_size = -16384");
            Add($"PRAGMA journal_size_limit = 8388608");
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>
    /// The instructions that SQLite has run on this connection: a measure of work that does not depend on the machine.
    /// </summary>
    public long Steps => _transientSteps + _statements.Values.Sum(statement => statement.Steps);

    public SqliteConnection Connection => _connection;

    /// <summary>Whether the latest transaction has called <see cref="AllowReserve"/>.</summary>
    public bool IsReserveAllowed { get; private set; }

    public override void AllowReserve() => IsReserveAllowed = true;

    public T InTransaction<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite)
    {
        IsReserveAllowed = false;
        Add(SqlText.Raw(isWrite ? "BEGIN IMMEDIATE" : "BEGIN"));
        try
        {
            ValueTask<T> task = body(this);
            if (!task.IsCompleted)
                throw new InvalidOperationException("A transaction awaited something other than its statements.");
            T result = task.GetAwaiter().GetResult();
            Add($"COMMIT");
            return result;
        }
        finally
        {
            Subject = null;
            MayNumberDeletions = false;
            if (raw.sqlite3_get_autocommit(_handle) == 0)
                Add($"ROLLBACK");
        }
    }

    public long ReadPragma(string name) => Add<long>($"PRAGMA {SqlText.Raw(name)}").Rows[0];

    public override void Require(SqlStatement statement)
    {
        if (statement.Count != 1)
            throw new SqlConflictException(statement, isBlocked: false);
    }

    public override ValueTask FlushAsync() => ValueTask.CompletedTask;

    public void Dispose()
    {
        foreach (PreparedStatement statement in _statements.Values)
            statement.Handle.Dispose();
        _connection.Dispose();
    }

    protected override void Enqueue(SqlStatement statement)
    {
        long start = Stopwatch.GetTimestamp();

        // A statement can be busy only while it takes its first lock, so repeating it is safe.
        while (!TryRun(statement))
        {
            ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, this);
            if (Stopwatch.GetElapsedTime(start) > _timeout)
                throw new TimeoutException("The database is locked.");
            Thread.Yield();
        }
    }

    private bool TryRun(SqlStatement statement)
    {
        SqlTemplate template = statement.Sql.Template;
        if (!_statements.TryGetValue(template, out PreparedStatement? prepared))
        {
            string sql = SqlDialect.Sqlite.Translate(template.ToString());
            int result = raw.sqlite3_prepare_v2(_handle, sql, out sqlite3_stmt handle);
            if (IsBusy(result))
                return false;
            prepared = new PreparedStatement(handle);
            if (!template.IsTransient)
                _statements.Add(template, prepared);
        }
        try
        {
            List<SqlValue> arguments = statement.Sql.CopyArgumentsTo(_arguments);
            int count = Math.Min(arguments.Count, prepared.ParameterCount);
            for (int i = 0; i < count; i++)
                SqliteException.ThrowExceptionForRC(prepared.Bind(i + 1, arguments[i]), _handle);
            int code = raw.sqlite3_step(prepared.Handle);
            while (code == raw.SQLITE_ROW)
            {
                statement.Read(prepared);
                code = raw.sqlite3_step(prepared.Handle);
            }
            if (IsBusy(code))
                return false;
            statement.Changes = raw.sqlite3_changes(_handle);
            return true;
        }
        finally
        {
            _arguments.Clear();
            raw.sqlite3_reset(prepared.Handle);
            raw.sqlite3_clear_bindings(prepared.Handle);
            if (template.IsTransient)
            {
                _transientSteps += prepared.Steps;
                prepared.Handle.Dispose();
            }
        }
    }

    private bool IsBusy(int code)
    {
        if ((code & 0xFF) == raw.SQLITE_BUSY)
            return true;
        SqliteException.ThrowExceptionForRC(code, _handle);
        return false;
    }

    private sealed class PreparedStatement(sqlite3_stmt handle) : SqlRow
    {
        public sqlite3_stmt Handle => handle;

        /// <summary>The last arguments can belong to a part that only PostgreSQL has.</summary>
        public int ParameterCount { get; } = raw.sqlite3_bind_parameter_count(handle);

        public long Steps => raw.sqlite3_stmt_status(handle, raw.SQLITE_STMTSTATUS_VM_STEP, 0);

        protected override int ColumnCount => raw.sqlite3_column_count(handle);

        public int Bind(int index, in SqlValue value) =>
            value switch
            {
                { IsNull: true } => raw.SQLITE_OK,
                { Type: SqlType.Integer or SqlType.Boolean or SqlType.Time } => raw.sqlite3_bind_int64(
                    handle,
                    index,
                    value.Integer
                ),
                { Type: SqlType.Text } => raw.sqlite3_bind_text(handle, index, value.Text),
                { Type: SqlType.Integers } => raw.sqlite3_bind_text(
                    handle,
                    index,
                    $"[{string.Join(',', value.Integers)}]"
                ),
                { Bytes.IsEmpty: true } => raw.sqlite3_bind_zeroblob(handle, index, 0),
                _ => raw.sqlite3_bind_blob(handle, index, value.Bytes.Span),
            };

        protected override string GetName(int column) => raw.sqlite3_column_name(handle, column).utf8_to_string();

        protected override bool IsNull(int column) => raw.sqlite3_column_type(handle, column) == raw.SQLITE_NULL;

        protected override long GetLong(int column) => raw.sqlite3_column_int64(handle, column);

        protected override string GetText(int column) => raw.sqlite3_column_text(handle, column).utf8_to_string();

        protected override byte[] GetBytes(int column) => raw.sqlite3_column_blob(handle, column).ToArray();
    }
}
