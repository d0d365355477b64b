using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Engine.Activations;

/// <summary>The place of a host call among its tenant's <c>MaxConcurrentHostCalls</c>. It is thread-safe.</summary>
/// <remarks>
/// A function gives it back while it waits for programs of that tenant. Those may need a host call to answer, and
/// enough such functions would wait for each other until their timeouts.
/// </remarks>
internal sealed class HostCallSlot(Tenant tenant)
{
    private readonly Lock _gate = new();
    private RateLimitLease? _lease;
    private int _waits;
    private bool _hasEnded;

    /// <summary>The slot of the host function that is running.</summary>
    public static AsyncLocal<HostCallSlot?> Ambient { get; } = new();

    private string Tenant => tenant.Name;

    /// <summary>Waits for the answer of a program, without the caller's slot if that is of the same tenant.</summary>
    public static Task<T> WaitAsync<T>(string tenant, Task<T> answer) =>
        Ambient.Value is { } slot && slot.Tenant == tenant ? slot.LendAsync(answer) : answer;

    public async ValueTask TakeAsync(CancellationToken cancelled) =>
        Keep(await tenant.HostCalls.AcquireAsync(1, cancelled).ConfigureAwait(false));

    public bool TryTake()
    {
        RateLimitLease lease = tenant.HostCalls.AttemptAcquire();
        if (lease.IsAcquired)
            Keep(lease);
        return lease.IsAcquired;
    }

    /// <param name="hasEnded">Whether the call is over. A task that its function has left behind takes no slot.</param>
    public void Return(bool hasEnded = false)
    {
        lock (_gate)
        {
            _lease?.Dispose();
            (_lease, _hasEnded) = (null, _hasEnded || hasEnded);
        }
    }

    private async Task<T> LendAsync<T>(Task<T> answer)
    {
        Interlocked.Increment(ref _waits);
        Return();
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Interlocked.Decrement(ref _waits) == 0 && !Volatile.Read(ref _hasEnded))
            await TakeAsync(CancellationToken.None).ConfigureAwait(false);
        return await answer.ConfigureAwait(false);
    }

    private void Keep(RateLimitLease lease)
    {
        lock (_gate)
        {
            if (_lease is null && _waits == 0 && !_hasEnded)
                _lease = lease;
            else
                lease.Dispose();
        }
    }
}
