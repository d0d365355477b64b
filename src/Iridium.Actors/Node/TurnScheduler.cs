namespace Iridium.Actors.Node;

/// <summary>
/// Shares the VM threads among tenants by CPU time, and in round robin among one tenant's programs. It grants only as
/// many turns as there are threads, so a call to an idle program never queues behind more than one slice per thread. It
/// is thread-safe.
/// </summary>
/// <remarks>
/// A program whose thread is long-running (see <see cref="VmThreadPool"/>) holds no turn. It counts against its
/// tenant's share of such threads.
/// </remarks>
internal sealed class TurnScheduler(int threads)
{
    /// <summary>
    /// A tenant that has had the node to itself for this long is not metered when its programs handle a message.
    /// </summary>
    private const long AloneMilliseconds = 1000;

    /// <summary>
    /// How far a busy tenant may fall behind the others, in ticks. Slices are charged only when they end, so without
    /// this a tenant with short slices would lose its thread to one with long slices.
    /// </summary>
    private const long MaxCredit = 20 * TimeSpan.TicksPerMillisecond;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<Account, long> _waiting = new();
    private readonly HashSet<Account> _held = [];
    private Account? _latest;
    private long _contendedAt = -AloneMilliseconds;
    private long _virtualTime;
    private int _granted;
    private int _longRunning;

    public LongWorkPermits Permits { get; } = new(4 * Math.Max(4, threads));

    /// <summary>One tenant's share.</summary>
    public sealed class Account
    {
        internal Queue<Ticket> Waiting { get; } = [];

        /// <summary>
        /// The CPU time that it has used, in ticks, without credit for time in which it did not compete.
        /// </summary>
        internal long VirtualTime { get; set; }

        /// <summary>The seconds that it may run without queuing: a quarter of a thread, and 2 ms at once.</summary>
        internal TokenBucket Immediate { get; } = new(0.25, 0.002);

        internal LongWorkPermits.Account Permits { get; } = new();

        internal bool IsQueued { get; set; }

        internal int LongRunningThreads { get; set; }
    }

    /// <summary>One program's place in the queue.</summary>
    /// <param name="notify">Tells the program that it has a turn. It must not block.</param>
    public sealed class Ticket(Account account, Action notify)
    {
        internal Account Account => account;

        internal Action Notify => notify;

        internal bool IsGranted { get; set; }

        internal bool IsCancelled { get; set; }

        /// <summary>
        /// It can be two: a program's next message may start before the thread of the previous one has reported its
        /// end.
        /// </summary>
        internal int LongRunningThreads { get; set; }

        internal bool HoldsTurn => IsGranted && LongRunningThreads == 0;
    }

    /// <summary>
    /// Returns whether a program may run one slice in the message that it is handling, without queuing for a turn.
    /// </summary>
    public bool MayRunNow(Ticket ticket)
    {
        Account account = ticket.Account;
        lock (_lock)
        {
            long now = Environment.TickCount64;
            if (_latest != account)
                (_contendedAt, _latest) = (_latest is null ? _contendedAt : now, account);
            if (IsHeld(account))
                return false;
            if (now - _contendedAt >= AloneMilliseconds)
                return true;
            return account.Waiting.Count == 0 && account.Immediate.Delay == TimeSpan.Zero;
        }
    }

    public void Request(Ticket ticket)
    {
        Account account = ticket.Account;
        lock (_lock)
        {
            if (!account.IsQueued)
                account.VirtualTime = Math.Max(account.VirtualTime, _virtualTime);
            account.Waiting.Enqueue(ticket);
            Queue(account);
            Grant();
        }
    }

    /// <summary>Accounts for a slice, and passes on the turn if the ticket had one.</summary>
    /// <param name="wantsMore">
    /// Requests the next turn before this one is passed on. Otherwise a tenant with one program could never run twice
    /// in a row.
    /// </param>
    public void Complete(Ticket ticket, TimeSpan used, bool wantsMore = false)
    {
        Account account = ticket.Account;
        lock (_lock)
        {
            account.VirtualTime = Math.Max(account.VirtualTime, _virtualTime - MaxCredit) + used.Ticks;
            if (ticket.HoldsTurn)
                _granted--;
            if (!ticket.IsGranted && Environment.TickCount64 - _contendedAt < AloneMilliseconds)
                account.Immediate.Spend(Math.Min(used.TotalSeconds, 0.05));
            ticket.IsGranted = false;
            if (_latest != account)
                (_contendedAt, _latest) = (Environment.TickCount64, account);
            if (wantsMore)
                account.Waiting.Enqueue(ticket);
            Queue(account);
            Grant();
        }
    }

    public void Cancel(Ticket ticket)
    {
        lock (_lock)
        {
            if (ticket.HoldsTurn)
                _granted--;
            (ticket.IsGranted, ticket.IsCancelled) = (false, true);
            Grant();
        }
    }

    /// <summary>Records that a thread has been replaced, and passes on the turn of the program that it runs.</summary>
    /// <param name="ticket">Null if the thread runs no program's message.</param>
    public void BeginLongRunning(Ticket? ticket) => CountLongRunning(ticket, 1);

    /// <summary>Records that a replaced thread has finished.</summary>
    public void EndLongRunning(Ticket? ticket) => CountLongRunning(ticket, -1);

    private void CountLongRunning(Ticket? ticket, int change)
    {
        lock (_lock)
        {
            _longRunning += change;
            if (ticket is not null)
            {
                if (ticket.HoldsTurn)
                    _granted--;
                ticket.LongRunningThreads += change;
                ticket.Account.LongRunningThreads += change;
                if (ticket.HoldsTurn)
                    _granted++;
            }
            foreach (Account account in _held)
                Queue(account);
            _held.Clear();
            Grant();
        }
    }

    /// <summary>
    /// A tenant starts no slice while it has as many long-running threads as it could get permits for. This bounds the
    /// number of threads, because the pool replaces every one that is stuck.
    /// </summary>
    private bool IsHeld(Account account) =>
        LongWorkPermits.IsAtShare(account.LongRunningThreads, Permits.Count - _longRunning);

    private void Queue(Account account)
    {
        if (account.IsQueued || account.Waiting.Count == 0)
            return;
        account.IsQueued = true;
        _waiting.Enqueue(account, account.VirtualTime);
    }

    private void Grant()
    {
        while (_granted < threads && _waiting.TryDequeue(out Account? account, out long position))
        {
            account.IsQueued = false;
            if (IsHeld(account))
            {
                _held.Add(account);
                continue;
            }
            // It has run since it was queued, so it belongs further back.
            if (position == account.VirtualTime && account.Waiting.Dequeue() is { IsCancelled: false } ticket)
            {
                (_virtualTime, ticket.IsGranted) = (Math.Max(_virtualTime, position), true);
                if (ticket.HoldsTurn)
                    _granted++;
                ticket.Notify();
            }
            Queue(account);
        }
    }
}
