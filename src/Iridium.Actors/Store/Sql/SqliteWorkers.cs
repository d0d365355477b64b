using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Iridium.Actors.Store.Sql;

/// <summary>
/// Dedicated threads that each own a connection, so that waiting for a lock or the disk never blocks the thread pool.
/// </summary>
internal sealed class SqliteWorkers
{
    private readonly BlockingCollection<Job> _jobs = [];
    private readonly Func<SqliteSession> _connect;
    private readonly bool _canReconnect;
    private readonly Task[] _threads;

    /// <param name="canReconnect">False if the data lives only as long as the connection.</param>
    public SqliteWorkers(int count, Func<SqliteSession> connect, bool canReconnect)
    {
        _connect = connect;
        _canReconnect = canReconnect;
        using (ExecutionContext.SuppressFlow())
        {
            _threads =
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(_ =>
                        Task.Factory.StartNew(
                            Work,
                            CancellationToken.None,
                            TaskCreationOptions.LongRunning,
                            TaskScheduler.Default
                        )
                    ),
            ];
        }
    }

    public async Task<T> RunAsync<T>(Func<SqliteSession, T> work, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout);
        var job = new Job<T>(session =>
        {
            session.RenewDeadline = () => deadline.CancelAfter(timeout);
            return work(session);
        });
        try
        {
            _jobs.Add(job);
        }
        catch (InvalidOperationException)
        {
            throw new ObjectDisposedException(nameof(SqliteWorkers));
        }
        try
        {
            return await job.Task.WaitAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            throw new TimeoutException();
        }
        finally
        {
            job.Abandon();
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
                if (!job.IsAbandoned)
                    job.Run(session ??= _connect());
            }
            catch (Exception error)
            {
                job.Fail(error);

                // A connection keeps its file descriptor and its read-only mode, so only a new one notices that the
                // disk is back.
                bool needsNewConnection =
                    _canReconnect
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

    private abstract class Job
    {
        public abstract bool IsAbandoned { get; }

        public abstract void Run(SqliteSession session);

        public abstract void Fail(Exception error);
    }

    private sealed class Job<T>(Func<SqliteSession, T> work) : Job
    {
        private readonly TaskCompletionSource<T> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Task => _result.Task;

        public override bool IsAbandoned => Task.IsCanceled;

        public void Abandon() => _result.TrySetCanceled();

        public override void Run(SqliteSession session) => _result.TrySetResult(work(session));

        public override void Fail(Exception error) => _result.TrySetException(error);
    }
}
