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
