namespace Iridium.Actors.Node;

/// <summary>
/// Limits how many threads do <see cref="Vm.Execution.LongWork"/> at once, because each may use a program's whole
/// memory limit as scratch space. A free permit goes to the waiting tenant that has held permits for the least time. It
/// is thread-safe, and never blocks.
/// </summary>
internal sealed class LongWorkPermits(int count)
{
    /// <summary>
    /// How far a tenant may fall behind the others, in ticks. It keeps a tenant with occasional long work at the head
    /// of the queue.
    /// </summary>
    private const long MaxCredit = TimeSpan.TicksPerSecond;

    private readonly Lock _lock = new();

    /// <summary>In order of arrival. Each entry is a blocked thread, so the list is short enough to search.</summary>
    private readonly List<(Account Account, Action Notify)> _waiting = [];

    private long _virtualTime;
    private int _granted;

    /// <summary>One tenant's share.</summary>
    public sealed class Account
    {
        internal int Granted { get; set; }

        /// <summary>
        /// The time for which it has held permits, in ticks, with little credit for time in which it wanted none.
        /// </summary>
        internal long VirtualTime { get; set; }
    }

    public int Count => count;

    public int Waiting
    {
        get
        {
            lock (_lock)
                return _waiting.Count;
        }
    }

    /// <summary>
    /// A tenant gets no more once it has a third as many as are still free. One tenant alone thus gets a quarter, each
    /// further one leaves some for the next, and a tenant that has none is never at its share.
    /// </summary>
    public static bool IsAtShare(int taken, int free) => taken > 0 && 3 * taken >= free;

    /// <param name="notify">Called when the permit is granted, which may be at once. It must not block.</param>
    public void Request(Account account, Action notify)
    {
        lock (_lock)
        {
            account.VirtualTime = Math.Max(account.VirtualTime, _virtualTime - MaxCredit);
            _waiting.Add((account, notify));
            Grant();
        }
    }

    public void Release(Account account, TimeSpan held)
    {
        lock (_lock)
        {
            account.VirtualTime += held.Ticks;
            account.Granted--;
            _granted--;
            Grant();
        }
    }

    private void Grant()
    {
        while (_granted < count && FindNext() is >= 0 and var next)
        {
            (Account account, Action notify) = _waiting[next];
            _waiting.RemoveAt(next);
            _virtualTime = Math.Max(_virtualTime, account.VirtualTime);
            account.Granted++;
            _granted++;
            notify();
        }
    }

    private int FindNext()
    {
        int next = -1;
        for (int index = 0; index < _waiting.Count; index++)
        {
            Account account = _waiting[index].Account;
            if (
                !IsAtShare(account.Granted, count - _granted)
                && (next < 0 || account.VirtualTime < _waiting[next].Account.VirtualTime)
            )
                next = index;
        }
        return next;
    }
}
