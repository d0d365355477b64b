using Iridium.Actors.Diagnostics;

namespace Iridium.Actors.Node;

/// <summary>
/// One admitted request. It has a place in its tenant's account until it is disposed, and charges that account.
/// </summary>
/// <remarks>
/// A turn is permission to continue, and nothing is held afterward. So a request that waits for a program, or for its
/// client, keeps no other request waiting.
/// </remarks>
/// <param name="maxBytes">The memory that all requests of the node may use.</param>
internal sealed class RequestTicket(RequestBudget budget, RequestAccount account, long maxBytes)
    : RequestMeter,
        IDisposable
{
    /// <summary>
    /// What each request may use outside the budget, so that large requests cannot starve small ones.
    /// </summary>
    private const long Allowance = 32 << 10;

    /// <summary>
    /// The seconds that a request pays in advance for what the meter cannot see: its work in actors and in the store.
    /// </summary>
    /// <remarks>
    /// It gets back the part of <see cref="DepositPeriod"/> that it has not lasted. So a flood pays more as it makes
    /// the node's queues longer, and cannot keep more than a few dozen quick requests in them.
    /// </remarks>
    private const double Deposit = 0.001;

    private static readonly TimeSpan DepositPeriod = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private long _cpuTicks;
    private long? _depositedAt;

    public RequestAccount Account => account;

    /// <summary>The memory that it has reserved.</summary>
    public long Bytes { get; private set; }

    public Task TakeTurnAsync(CancellationToken cancellationToken) => budget.TakeTurnAsync(account, cancellationToken);

    /// <summary>Measures the rest of the calling async method, and everything that it starts.</summary>
    public void Begin()
    {
        Measure();
        if (!budget.IsShared)
            return;
        _depositedAt = budget.Time.GetTimestamp();
        account.Time.Spend(Deposit);
    }

    public override bool HasRoomFor(long bytes)
    {
        lock (_lock)
        {
            long held = Bytes;
            return bytes <= held || (TryResize(bytes) && TryResize(held));
        }
    }

    /// <returns>False if there is no room, in which case nothing has changed. Shrinking always succeeds.</returns>
    public bool TryResize(long bytes)
    {
        lock (_lock)
        {
            if (HasEnded && bytes > 0)
                return true;
            long held = ChargeFor(Bytes);
            long wanted = ChargeFor(bytes);
            if (wanted != held && !budget.TryResize(account, held, wanted, maxBytes))
                return false;
            Bytes = bytes;
            return true;
        }
    }

    /// <inheritdoc cref="RequestAccount.IsFull"/>
    public void NoteFull() => budget.NoteFull(account);

    /// <remarks>
    /// A tenant gets half of the store's readers, and is charged for the part of those that it keeps busy.
    /// </remarks>
    public override async Task<T> ReadAsync<T>(Func<Task<T>> read, int readers, TimeSpan timeout)
    {
        int permits = Math.Max(1, readers / 2);
        SemaphoreSlim reads = account.Reads(permits);
        using var late = new CancellationTokenSource(timeout, budget.Time);
        await reads.WaitAsync(late.Token).ConfigureAwait(false);
        try
        {
            // In the queue, each read of a request that has begun would wait behind all that have not.
            await budget.PayAsync(account, late.Token).ConfigureAwait(false);
            long began = budget.Time.GetTimestamp();
            Task<T> reading = read();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            TimeSpan duration = budget.Time.GetElapsedTime(began);
            account.CountRead(duration);
            budget.Spend(account, duration / permits);
            return await reading.ConfigureAwait(false);
        }
        finally
        {
            reads.Release();
        }
    }

    public void Dispose()
    {
        End();
        TryResize(0);
        budget.Leave(account);
        if (_depositedAt is { } since)
            account.Time.Spend(-Deposit * Math.Max(0, 1 - budget.Time.GetElapsedTime(since) / DepositPeriod));
        Telemetry.RecordRequest(account.Tenant, TimeSpan.FromTicks(_cpuTicks));
    }

    /// <remarks>
    /// The share is one of threads. A node that gets little of its machine would otherwise be full of one tenant's
    /// requests before they had used their share of CPU time.
    /// </remarks>
    protected override void Charge(TimeSpan passed, TimeSpan used)
    {
        Interlocked.Add(ref _cpuTicks, used.Ticks);
        account.CountCpu(used);
        // Quick requests of a tenant that is alone delay nobody, and a debt would send each through the queue.
        if (used > Precision || budget.IsShared)
            budget.Spend(account, passed);
    }

    /// <summary>A request that is within all other limits can run as its tenant's only large one.</summary>
    private long ChargeFor(long bytes) => Math.Clamp(bytes - Allowance, 0, maxBytes / 2);
}
