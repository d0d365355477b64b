namespace Iridium.Runtime.Workers;

/// <summary>
/// Decides which work runs next. Tenants share the threads by the time that they have used. Within a tenant, work is
/// done in order, except that new work goes before the continuations of long computations.
/// </summary>
/// <param name="maxContinuations">
/// How many continuations may run at once. With one more thread than that, a short call never waits for a computation.
/// </param>
internal sealed class FairQueue<T>(int maxContinuations)
    where T : class
{
    /// <summary>After this much new work in a row, a tenant's continuation goes first.</summary>
    private const int MaxOvertakes = 16;

    /// <summary>How far a tenant can be ahead of the others, which bounds its wait after one long item.</summary>
    private static readonly TimeSpan MaxDebt = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The tenants that have waiting or running work, or a debt. A scan of them chooses the next item.
    /// </summary>
    private readonly Dictionary<string, Account> _accounts = [];
    private TimeSpan _virtualTime;
    private int _continuations;

    /// <summary>An item that has been taken, and must be passed to <see cref="Complete"/>.</summary>
    public readonly record struct Turn(T Item, string Tenant, bool IsContinuation);

    public int Count { get; private set; }

    public void Add(string tenant, T item, bool isContinuation)
    {
        if (!_accounts.TryGetValue(tenant, out Account? account))
        {
            account = new Account(tenant) { VirtualTime = _virtualTime };
            _accounts.Add(tenant, account);
        }
        (isContinuation ? account.Continuations : account.New).Enqueue(item);
        Count++;
    }

    /// <returns>Null if nothing may run now.</returns>
    public Turn? Take()
    {
        bool mayContinue = _continuations < maxContinuations;
        Account? next = null;
        foreach (Account account in _accounts.Values)
        {
            if (account.IsIdle && account.VirtualTime < _virtualTime)
                _accounts.Remove(account.Tenant);
            bool isReady = account.New.Count > 0 || (mayContinue && account.Continuations.Count > 0);
            if (isReady && (next is null || account.VirtualTime < next.VirtualTime))
                next = account;
        }
        if (next is null)
            return null;
        bool continues =
            mayContinue && next.Continuations.Count > 0 && (next.New.Count == 0 || next.Overtakes >= MaxOvertakes);
        next.Overtakes = continues ? 0 : next.Overtakes + 1;
        next.Running++;
        _continuations += continues ? 1 : 0;
        _virtualTime = TimeSpan.FromTicks(Math.Max(_virtualTime.Ticks, next.VirtualTime.Ticks));
        Count--;
        return new Turn((continues ? next.Continuations : next.New).Dequeue(), next.Tenant, continues);
    }

    public void Complete(Turn turn, TimeSpan used)
    {
        Account account = _accounts[turn.Tenant];
        account.Running--;
        account.VirtualTime = TimeSpan.FromTicks(
            Math.Min((account.VirtualTime + used).Ticks, (_virtualTime + MaxDebt).Ticks)
        );
        _continuations -= turn.IsContinuation ? 1 : 0;
    }

    private sealed class Account(string tenant)
    {
        public string Tenant => tenant;

        public Queue<T> New { get; } = [];

        public Queue<T> Continuations { get; } = [];

        /// <summary>The time that it has used, without credit for time in which it had no work.</summary>
        public TimeSpan VirtualTime { get; set; }

        public long Overtakes { get; set; }

        public int Running { get; set; }

        public bool IsIdle => New.Count == 0 && Continuations.Count == 0 && Running == 0;
    }
}
