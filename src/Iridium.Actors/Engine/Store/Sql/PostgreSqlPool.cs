using Microsoft.Extensions.Logging;
using Npgsql;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Lends the connections of a data source. If the server refuses another connection, transactions wait for those that
/// are open. It is thread-safe.
/// </summary>
/// <remarks>
/// Npgsql takes "too many connections" for a failure of the server, and then closes every connection that comes back to
/// its pool. Other clients would get their places. So for a while after a refusal, connections stay here and pass from
/// one transaction to the next. One always stays for the lease, which must not wait behind long transactions.
/// </remarks>
/// <param name="size">The size of the data source's pool. Nobody waits there, where no kept connection arrives.</param>
internal sealed class PostgreSqlPool(NpgsqlDataSource source, int size, ILogger logger) : IDisposable
{
    /// <summary>The pause after a refusal. Each attempt costs the server a process and a line in its log.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long after a refusal connections are kept. Then other clients can have them.</summary>
    private static readonly TimeSpan ScarcityDuration = TimeSpan.FromSeconds(10);

    /// <summary>Limits the requests to a vault whose password stays wrong.</summary>
    private static readonly TimeSpan PasswordInterval = TimeSpan.FromSeconds(2);

    private readonly long _createdAt = NodeEnvironment.Default.Milliseconds;
    private readonly Lock _gate = new();
    private readonly Stack<NpgsqlConnection> _kept = [];

    // A waiter gets an open connection, or null as the permission to open one.
    private readonly Queue<TaskCompletionSource<NpgsqlConnection?>> _leaseWaiters = [];
    private readonly Queue<TaskCompletionSource<NpgsqlConnection?>> _otherWaiters = [];
    private int _lent;
    private int _opening;
    private int _reserved;
    private NpgsqlException? _refusal;
    private long _refusedAt;
    private bool _isDisposed;

    /// <summary>Whether its connections have the <see cref="PostgreSqlTransaction.SessionSettings"/>.</summary>
    public bool HasSettings { get; init; }

    /// <summary>Whether it is old enough to be replaced for its password, whose provider is then asked again.</summary>
    public bool MayAskAgain => NodeEnvironment.Default.Milliseconds - _createdAt >= PasswordInterval.TotalMilliseconds;

    private TimeSpan SinceRefusal => TimeSpan.FromMilliseconds(NodeEnvironment.Default.Milliseconds - _refusedAt);

    private bool IsScarce => _refusal is not null && SinceRefusal < ScarcityDuration;

    private bool MayOpen =>
        _lent + _opening + _kept.Count < size && (!IsScarce || (_opening == 0 && SinceRefusal >= RetryInterval));

    /// <summary>Returns whether the server, or PgBouncer, has reached a limit of connections.</summary>
    public static bool IsAtLimit(Exception? error) =>
        error switch
        {
            PostgresException { SqlState: PostgresErrorCodes.TooManyConnections } => true,
            // PgBouncer has one code for all its errors, and names the setting, such as max_client_conn.
            PostgresException { SqlState: PostgresErrorCodes.ProtocolViolation } pooler => pooler.MessageText.Contains(
                "(max_",
                StringComparison.Ordinal
            ),
            // With several hosts, there is an error for each.
            NpgsqlException { InnerException: AggregateException all } => all.InnerExceptions.Any(IsAtLimit),
            _ => false,
        };

    /// <summary>Returns whether the server, or PgBouncer, has not accepted a password or a cloud's token.</summary>
    public static bool IsRejectedPassword(Exception error) =>
        error is PostgresException refusal
        && refusal.SqlState switch
        {
            PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidAuthorizationSpecification => true,
            PostgresErrorCodes.ProtocolViolation => refusal.MessageText.Contains(
                "authentication failed",
                StringComparison.Ordinal
            ),
            _ => false,
        };

    /// <summary>Returns an open connection. The caller must pass it to <see cref="Return"/>.</summary>
    /// <exception cref="ObjectDisposedException">The pool was disposed, possibly during the wait.</exception>
    public async Task<NpgsqlConnection> TakeAsync(bool isForLease, CancellationToken timeout)
    {
        try
        {
            NpgsqlConnection? connection = null;
            while (connection is null)
            {
                connection = await WaitAsync(isForLease, timeout).ConfigureAwait(false);
                connection ??= await TryOpenAsync(timeout).ConfigureAwait(false);
            }
            return connection;
        }
        // The time can end during a pause or during the next attempt. In both cases, the refusal is what has used it.
        catch (Exception error) when (timeout.IsCancellationRequested && error is not ObjectDisposedException)
        {
            lock (_gate)
            {
                if (IsScarce)
                    throw _refusal!;
            }
            throw;
        }
    }

    /// <param name="connection">The connection if it is open and in no transaction; null if it has been closed.</param>
    public void Return(NpgsqlConnection? connection)
    {
        lock (_gate)
        {
            _lent--;
            if (connection is not null)
                _kept.Push(connection);
            Serve();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Serve();
        }
        source.Dispose();
    }

    private async Task<NpgsqlConnection?> WaitAsync(bool isForLease, CancellationToken timeout)
    {
        var waiter = new TaskCompletionSource<NpgsqlConnection?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (isForLease && size > 1)
                _reserved = 1;
            (isForLease ? _leaseWaiters : _otherWaiters).Enqueue(waiter);
            Serve();
        }
        // A node without any connection gets none back, so only the time can end its pause.
        while (!waiter.Task.IsCompleted)
        {
            Task pause = waiter.Task.WaitAsync(RetryInterval, timeout);
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                if (timeout.IsCancellationRequested)
                    waiter.TrySetCanceled(timeout);
                Serve();
            }
        }
        return await waiter.Task.ConfigureAwait(false);
    }

    /// <returns>Null if the server has refused, and the caller should wait.</returns>
    private async Task<NpgsqlConnection?> TryOpenAsync(CancellationToken timeout)
    {
        NpgsqlConnection? connection = null;
        try
        {
            connection = await source.OpenConnectionAsync(timeout).ConfigureAwait(false);
        }
        catch (NpgsqlException error)
        {
            if (!TryNoteRefusal(error))
                throw;
        }
        finally
        {
            lock (_gate)
            {
                _opening--;
                if (connection is not null)
                    _lent++;
                Serve();
            }
        }
        return connection;
    }

    /// <returns>Whether waiting can help.</returns>
    private bool TryNoteRefusal(NpgsqlException error)
    {
        lock (_gate)
        {
            // Open connections outlive a change of the password, which its provider may not know yet. And with several
            // hosts, Npgsql skips one that has refused, and says that it has found none.
            bool isPassing = IsScarce || IsRejectedPassword(error);
            if (!IsAtLimit(error) && !(isPassing && _lent + _kept.Count > 0))
                return false;
            if (!IsScarce)
            {
                logger.LogWarning(
                    "The store has refused another connection, so transactions wait for those that this node has: "
                        + "{Reason}",
                    error.Message
                );
            }
            _refusal = error;
            _refusedAt = NodeEnvironment.Default.Milliseconds;
            return true;
        }
    }

    /// <summary>Serves the waiters as far as possible, and gives Npgsql the connections that need not stay.</summary>
    private void Serve()
    {
        Serve(_leaseWaiters, reserved: 0);
        Serve(_otherWaiters, _reserved);
        int wanted =
            _isDisposed ? 0
            : IsScarce ? size
            : _reserved;
        while (_kept.Count > wanted)
            _kept.Pop().Dispose();
    }

    /// <param name="reserved">How many of the kept connections these waiters must leave.</param>
    private void Serve(Queue<TaskCompletionSource<NpgsqlConnection?>> waiters, int reserved)
    {
        while (waiters.TryPeek(out TaskCompletionSource<NpgsqlConnection?>? waiter))
        {
            // If the lease's connection is the only one that the node can get, all transactions must share it.
            bool isOnlyOne = IsScarce && _kept.Count == 1 && _lent + _opening == 0;
            if (waiter.Task.IsCompleted)
            {
                // It has timed out.
            }
            else if (_isDisposed)
            {
                waiter.SetException(new ObjectDisposedException(nameof(PostgreSqlPool)));
            }
            else if (_kept.Count > reserved || isOnlyOne)
            {
                _lent++;
                waiter.SetResult(_kept.Pop());
            }
            else if (MayOpen)
            {
                _opening++;
                waiter.SetResult(null);
            }
            else
            {
                return;
            }
            waiters.Dequeue();
        }
    }
}
