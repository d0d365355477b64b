using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using SQLitePCL;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>A SQLite database in WAL mode, with one writing connection and separate reading ones.</summary>
internal sealed class SqliteDatabase : SqlDatabase
{
    // A few free pages are reused sooner than it pays to move them.
    private const int SparePages = 256;

    // The pages that are moved pass through the write-ahead log, for which a full disk has only the reserve.
    private static readonly SqlText Vacuum = $"PRAGMA incremental_vacuum(512)";

    /// <summary>Bounds how long one vacuum occupies the only writing connection.</summary>
    private const int VacuumRounds = 4;

    private readonly CancellationTokenSource _closing = new();
    private readonly SqliteWorkers _writer;
    private readonly SqliteWorkers _readers;
    private readonly DiskReserve? _reserve;
    private volatile bool _hasExisted;

    public SqliteDatabase(StoreLocation location, ILogger logger)
        : base(location, logger)
    {
        _reserve = location.IsInMemory ? null : new DiskReserve(location.Target);
        _writer = new SqliteWorkers(this, 1, Connect);
        _readers = location.IsInMemory ? _writer : new SqliteWorkers(this, Turns + SpareReads, Connect);
    }

    /// <summary>With those of <see cref="SqlAccount.For"/>, a tenant has four accounts. One reader is left.</summary>
    protected override int SpareReads => 3;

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

    protected internal override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
        (isWrite ? _writer : _readers).RunAsync(session =>
        {
            // An open connection would keep acknowledging writes to a deleted file.
            if (isWrite)
                ThrowIfMissing();
            try
            {
                return session.InTransaction(body, isWrite);
            }
            catch (SqliteException error) when (session.IsReserveAllowed && MayBeFull(error))
            {
                return WithReserve(session, () => session.InTransaction(body, isWrite));
            }
        });

    protected internal override Task ConfigureAsync() =>
        _writer.RunAsync(session =>
        {
            // It can be chosen only before the first page is written.
            if (session.ReadPragma("page_count") == 0)
                session.Add($"PRAGMA auto_vacuum = INCREMENTAL");
            session.Add($"PRAGMA journal_mode = WAL");
            _reserve?.Grow();
            return _hasExisted = true;
        });

    protected override Task<bool> TruncateLogAsync() =>
        _writer.RunAsync(session =>
        {
            TryCheckpoint(session);
            return true;
        });

    protected internal override Task<bool> VacuumAsync() =>
        _writer.RunAsync(session =>
        {
            _reserve?.Grow();
            try
            {
                return Shrink(session);
            }
            catch (SqliteException error) when (MayBeFull(error))
            {
                return WithReserve(session, () => Shrink(session));
            }
        });

    protected internal override string? Advise(Exception error) =>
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

    /// <summary>SQLite reports some failures to grow a file as I/O errors.</summary>
    private static bool MayBeFull(SqliteException error) =>
        error.SqliteErrorCode is raw.SQLITE_FULL or raw.SQLITE_IOERR;

    /// <summary>Returns some free pages to the file system.</summary>
    /// <returns>Whether there are more.</returns>
    private static bool Shrink(SqliteSession session)
    {
        long free = session.ReadPragma("freelist_count");
        for (int round = 0; round < VacuumRounds && free > SparePages; round++)
        {
            session.Add(Vacuum);
            // The file shrinks only at a checkpoint.
            session.Add($"PRAGMA wal_checkpoint(TRUNCATE)");
            long left = session.ReadPragma("freelist_count");
            if (left >= free)
                return false;
            free = left;
        }
        return free > SparePages;
    }

    /// <summary>Empties the write-ahead log, unless the database has no room to take its pages.</summary>
    private static void TryCheckpoint(SqliteSession session)
    {
        try
        {
            session.Add($"PRAGMA wal_checkpoint(TRUNCATE)");
        }
        catch (SqliteException error) when (MayBeFull(error))
        {
            // The log keeps the pages, and continues to grow.
        }
    }

    /// <summary>
    /// Repeats a write that found the disk full. It runs on the writer, so no other write gets the space.
    /// </summary>
    private T WithReserve<T>(SqliteSession session, Func<T> write) =>
        _reserve is null
            ? write()
            : _reserve.Lend(() =>
            {
                TryCheckpoint(session);
                // Overwriting takes as much room in the log as the deletion frees, which can exceed the reserve.
                session.Add($"PRAGMA secure_delete = FAST");
                session.IsOnReserve = true;
                try
                {
                    return write();
                }
                finally
                {
                    session.IsOnReserve = false;
                    session.Add($"PRAGMA secure_delete = ON");
                    TryCheckpoint(session);
                }
            });

    private SqliteSession Connect()
    {
        ThrowIfMissing();
        // SQLite gives its log and its shared memory the permissions of this file.
        if (!_hasExisted && !Location.IsInMemory)
            PrivateFiles.CreateIfMissing(Location.Target);
        return new SqliteSession(Location.Target, canCreate: !_hasExisted, Timeout, _closing.Token);
    }

    private void ThrowIfMissing()
    {
        if (_hasExisted && !Location.IsInMemory && !File.Exists(Location.Target))
            throw new FileNotFoundException("the file was deleted or moved");
    }
}
