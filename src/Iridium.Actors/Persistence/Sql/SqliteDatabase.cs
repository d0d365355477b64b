using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using SQLitePCL;

namespace Iridium.Actors.Persistence.Sql;

/// <summary>A SQLite database in WAL mode, with one writing connection and separate reading ones.</summary>
internal sealed class SqliteDatabase : SqlDatabase
{
    private const int Readers = 2;

    // A few free pages are reused sooner than it pays to move them.
    private const int SparePages = 256;

    private readonly CancellationTokenSource _closing = new();
    private readonly SqliteWorkers _writer;
    private readonly SqliteWorkers _readers;
    private volatile bool _hasExisted;

    public SqliteDatabase(StoreLocation location, ILogger logger)
        : base(location, logger)
    {
        _writer = new SqliteWorkers(1, Connect, canReconnect: !location.IsInMemory);
        _readers = location.IsInMemory ? _writer : new SqliteWorkers(Readers, Connect, canReconnect: true);
    }

    public override bool IsRejection(Exception? cause) =>
        cause
            is OutOfMemoryException
                or SqliteException
                {
                    SqliteErrorCode: raw.SQLITE_TOOBIG
                        or raw.SQLITE_NOMEM
                        or raw.SQLITE_CONSTRAINT
                        or raw.SQLITE_FULL
                        or raw.SQLITE_CORRUPT
                };

    public override async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);

        // In turn, because only a connection that closes alone merges the write-ahead log into the file.
        await _readers.StopAsync().ConfigureAwait(false);
        await _writer.StopAsync().ConfigureAwait(false);
    }

    protected override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
        (isWrite ? _writer : _readers).RunAsync(
            session =>
            {
                // An open connection would keep acknowledging writes to a deleted file.
                if (isWrite)
                    ThrowIfMissing();
                return session.InTransaction(body, isWrite);
            },
            Timeout
        );

    protected override Task ConfigureAsync() =>
        _writer.RunAsync(
            session =>
            {
                // It can be chosen only before the first page is written.
                if (session.ReadPragma("page_count") == 0)
                    session.Add("PRAGMA auto_vacuum = INCREMENTAL");
                session.Add("PRAGMA journal_mode = WAL");
                return _hasExisted = true;
            },
            Timeout
        );

    protected override Task<bool> VacuumAsync() =>
        _writer.RunAsync(
            session =>
            {
                long free = session.ReadPragma("freelist_count");
                if (free <= SparePages)
                    return false;
                session.Add("PRAGMA incremental_vacuum(2048)");
                long left = session.ReadPragma("freelist_count");
                if (left > SparePages && left < free)
                    return true;

                // The file shrinks only at a checkpoint.
                session.Add("PRAGMA wal_checkpoint(TRUNCATE)");
                return false;
            },
            Timeout
        );

    protected override string? Advise(Exception error) =>
        error switch
        {
            SqliteException { SqliteErrorCode: raw.SQLITE_FULL } => "Free some space on its disk.",
            SqliteException { SqliteErrorCode: raw.SQLITE_IOERR } =>
                "Check that its disk is mounted, writable and not full.",
            SqliteException { SqliteErrorCode: raw.SQLITE_READONLY or raw.SQLITE_CANTOPEN or raw.SQLITE_PERM }
            or UnauthorizedAccessException =>
                "Check that the location names a file, and that this user can write to the file and its folder.",
            SqliteException { SqliteErrorCode: raw.SQLITE_NOTADB } => "Choose another location.",
            SqliteException { SqliteErrorCode: raw.SQLITE_CORRUPT } => "Restore it from a backup.",
            // SQLite has no error code for these.
            SqliteException { SqliteErrorCode: raw.SQLITE_ERROR, Message: var message }
                when ((string[])["no such table", "no such column", "has no column"]).Any(message.Contains) =>
                SchemaAdvice,
            FileNotFoundException => "Put it back, or restart the node to begin with an empty store.",
            _ => null,
        };

    private SqliteSession Connect()
    {
        ThrowIfMissing();
        if (!_hasExisted && !Location.IsInMemory && Path.GetDirectoryName(Location.Target) is { } folder)
            Directory.CreateDirectory(folder);
        return new SqliteSession(Location.Target, canCreate: !_hasExisted, Timeout, _closing.Token);
    }

    private void ThrowIfMissing()
    {
        if (_hasExisted && !Location.IsInMemory && !File.Exists(Location.Target))
            throw new FileNotFoundException("the file was deleted or moved");
    }
}
