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

    private readonly Lock _lock = new();
    private long _cpuTicks;

    public RequestAccount Account => account;

    /// <summary>The memory that it has reserved.</summary>
    public long Bytes { get; private set; }

    public Task TakeTurnAsync(CancellationToken cancellationToken) => budget.TakeTurnAsync(account, cancellationToken);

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
            await TakeTurnAsync(late.Token).ConfigureAwait(false);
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
        Telemetry.RecordRequest(account.Tenant, TimeSpan.FromTicks(_cpuTicks));
    }

    protected override void ChargeCpu(TimeSpan time)
    {
        Interlocked.Add(ref _cpuTicks, time.Ticks);
        account.CountCpu(time);
        budget.Spend(account, time);
    }

    /// <summary>A request that is within all other limits can run as its tenant's only large one.</summary>
    private long ChargeFor(long bytes) => Math.Clamp(bytes - Allowance, 0, maxBytes / 2);
}
