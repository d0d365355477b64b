using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Dedicated threads that each own a connection, so that waiting for a lock or the disk never blocks the thread pool.
/// </summary>
internal sealed class SqliteWorkers
{
    private readonly BlockingCollection<Job> _jobs = [];
    private readonly Func<SqliteSession> _connect;
    private readonly SqlDatabase _database;
    private readonly Task[] _threads;

    public SqliteWorkers(SqlDatabase database, int count, Func<SqliteSession> connect)
    {
        _connect = connect;
        _database = database;
        using (ExecutionContext.SuppressFlow())
            _threads = [.. Enumerable.Range(0, count).Select(_ => StartThread())];

        Task StartThread() =>
            Task.Factory.StartNew(Work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public async Task<T> RunAsync<T>(Func<SqliteSession, T> work)
    {
        using var deadline = new CancellationTokenSource(_database.Timeout);
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            _jobs.Add(new Job(result.Task, Run, result.TrySetException));
        }
        catch (InvalidOperationException)
        {
            throw new ObjectDisposedException(nameof(SqliteWorkers));
        }
        try
        {
            return await result.Task.WaitAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            throw new TimeoutException();
        }
        finally
        {
            result.TrySetCanceled();
        }

        void Run(SqliteSession session)
        {
            session.RenewDeadline = () => deadline.CancelAfter(_database.Timeout);
            result.TrySetResult(work(session));
        }
    }

    /// <summary>Finishes the queued jobs and closes the connections.</summary>
    public Task StopAsync()
    {
        _jobs.CompleteAdding();
        return Task.WhenAll(_threads);
    }

    private void Work()
    {
        Thread.CurrentThread.Name = "Iridium SQLite";
        SqliteSession? session = null;
        foreach (Job job in _jobs.GetConsumingEnumerable())
        {
            try
            {
                if (!job.Result.IsCanceled)
                    job.Run(session ??= _connect());
            }
            catch (Exception error)
            {
                job.Fail(error);

                // A connection keeps its file descriptor and its read-only mode, so only a new one notices that the
                // disk is back. A database in memory lives only as long as its connection.
                bool needsNewConnection =
                    !_database.Location.IsInMemory
                    && error is IOException or SqliteException { SqliteErrorCode: not raw.SQLITE_CONSTRAINT };
                if (needsNewConnection)
                {
                    session?.Dispose();
                    session = null;
                }
            }
        }
        session?.Dispose();
    }

    /// <param name="Result">Cancelled when its caller has stopped waiting.</param>
    private sealed record Job(Task Result, Action<SqliteSession> Run, Func<Exception, bool> Fail);
}
