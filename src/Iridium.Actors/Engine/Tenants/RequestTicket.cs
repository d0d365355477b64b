using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// One admitted request. It has a place in its tenant's account until it is disposed, and charges that account.
/// </summary>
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

    /// <summary>Whether it is for <see cref="RequestAccount.Background"/> work, which takes no place.</summary>
    public bool IsBackground { get; init; }

    /// <summary>The memory that it has reserved.</summary>
    public long Bytes { get; private set; }

    private RequestPermits.Party Party => IsBackground ? account.Background : account.Party;

    private RequestPermits.Permit Permit => field ??= new(Party, this);

    public override Task TakePermitAsync() => HasEnded ? Task.CompletedTask : budget.Permits.StartAsync(Permit);

    public override void ReleasePermit() => budget.Permits.End(Permit);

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

    /// <remarks>A tenant gets half of the store's readers.</remarks>
    public override async Task<T> ReadAsync<T>(Func<Task<T>> read, int readers, TimeSpan timeout)
    {
        SemaphoreSlim reads = account.Reads(permits: Math.Max(1, readers / 2));
        using var late = new CancellationTokenSource(timeout, budget.Time);
        using var permit = await SemaphorePermit.TakeAsync(reads, late.Token).ConfigureAwait(false);
        long began = budget.Time.GetTimestamp();
        Task<T> reading = read();
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        TimeSpan duration = budget.Time.GetElapsedTime(began);
        account.CountRead(duration);
        Party.Spend(duration);
        return await reading.ConfigureAwait(false);
    }

    /// <remarks>
    /// A permit is released when its request waits, so permits alone would let a flood of changes queue hundreds of
    /// transactions before another tenant's commit: at SQLite's one writer, or for PostgreSQL's connections.
    /// </remarks>
    public override async Task<T> WriteAsync<T>(Func<Task<T>> write, int lanes, TimeSpan timeout)
    {
        SemaphoreSlim writes = account.Writes(permits: Math.Max(1, lanes / 2));
        using var late = new CancellationTokenSource(timeout, budget.Time);
        using var permit = await SemaphorePermit.TakeAsync(writes, late.Token).ConfigureAwait(false);
        return await write().ConfigureAwait(false);
    }

    public void Dispose()
    {
        End();
        ReleasePermit();
        TryResize(0);
        if (!IsBackground)
            budget.Leave(account);
        Telemetry.RecordRequest(account.Tenant, TimeSpan.FromTicks(_cpuTicks));
    }

    protected override void Charge(TimeSpan used)
    {
        Interlocked.Add(ref _cpuTicks, used.Ticks);
        account.CountCpu(used);
        if (budget.MeasuresCpu)
            Party.Spend(used);
    }

    /// <summary>A request that is within all other limits can run as its tenant's only large one.</summary>
    private long ChargeFor(long bytes) => Math.Clamp(bytes - Allowance, 0, maxBytes / 2);
}
