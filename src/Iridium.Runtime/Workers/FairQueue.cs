namespace Iridium.Runtime.Workers;

/// <summary>
/// Decides which work runs next. Tenants share the threads by the time that they have used, and a tenant's work is done
/// in order.
/// </summary>
internal sealed class FairQueue<T>
    where T : class
{
    /// <summary>How far a tenant can be ahead of the others, which bounds its wait after one long item.</summary>
    private static readonly TimeSpan MaxDebt = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The tenants that have waiting or running work, or a debt. A scan of them chooses the next item.
    /// </summary>
    private readonly Dictionary<string, Account> _accounts = [];
    private TimeSpan _virtualTime;

    /// <summary>An item that has been taken, and must be passed to <see cref="Complete"/>.</summary>
    public readonly record struct Turn(T Item, string Tenant);

    public int Count { get; private set; }

    public void Add(string tenant, T item)
    {
        if (!_accounts.TryGetValue(tenant, out Account? account))
        {
            account = new Account(tenant) { VirtualTime = _virtualTime };
            _accounts.Add(tenant, account);
        }
        account.Waiting.Enqueue(item);
        Count++;
    }

    /// <returns>Null if no work is waiting.</returns>
    public Turn? Take()
    {
        Account? next = null;
        foreach (Account account in _accounts.Values)
        {
            if (account.IsIdle && account.VirtualTime < _virtualTime)
                _accounts.Remove(account.Tenant);
            if (account.Waiting.Count > 0 && (next is null || account.VirtualTime < next.VirtualTime))
                next = account;
        }
        if (next is null)
            return null;
        next.Running++;
        _virtualTime = TimeSpan.FromTicks(Math.Max(_virtualTime.Ticks, next.VirtualTime.Ticks));
        Count--;
        return new Turn(next.Waiting.Dequeue(), next.Tenant);
    }

    public void Complete(Turn turn, TimeSpan used)
    {
        Account account = _accounts[turn.Tenant];
        account.Running--;
        account.VirtualTime = TimeSpan.FromTicks(
            Math.Min((account.VirtualTime + used).Ticks, (_virtualTime + MaxDebt).Ticks)
        );
    }

    private sealed class Account(string tenant)
    {
        public string Tenant => tenant;

        public Queue<T> Waiting { get; } = [];

        /// <summary>The time that it has used, without credit for time in which it had no work.</summary>
        public TimeSpan VirtualTime { get; set; }

        public int Running { get; set; }

        public bool IsIdle => Waiting.Count == 0 && Running == 0;
    }
}
