using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>What one tenant's requests use on a node, and the queues in which they wait. It is thread-safe.</summary>
/// <param name="tenant">Empty for the requests of operators that concern the whole cluster.</param>
internal sealed class RequestAccount(string tenant)
{
    /// <summary>The requests that compile, replay or render at once. Each can hold a history in memory.</summary>
    public const int MaxCostly = 8;

    /// <summary>Absorbs a burst of costly requests, but rejects a backlog that would grow without bound.</summary>
    public const int MaxCostlyQueued = 200;

    /// <summary>One slow client with a result of the largest default size leaves room for others.</summary>
    public const int MaxResultBytes = 20 << 20;

    private readonly Lock _lock = new();
    private RequestUsage _usage = new();
    private ConcurrencyLimiter? _costly;
    private long _requests;
    private long _cpuTicks;

    public string Tenant => tenant;

    public RequestPermits.Party Party { get; } = new();

    /// <summary>
    /// Its deliveries, timers and jobs. They wait apart from its requests, so that a backlog of events delays neither
    /// the acknowledgment of the next one nor the request that pauses them.
    /// </summary>
    public RequestPermits.Party Background =>
        LazyInitializer.EnsureInitialized(ref field, () => new RequestPermits.Party { Principal = Party });

    /// <summary>
    /// The steps that its programs cause themselves. They wait apart from its deliveries, so that a handler that has
    /// started does not wait behind the whole backlog after each host call.
    /// </summary>
    public RequestPermits.Party Steps =>
        LazyInitializer.EnsureInitialized(ref field, () => new RequestPermits.Party { Principal = Party });

    /// <summary>
    /// Its large results, while they are fetched from a worker, another node or the store, while they are converted,
    /// and while their clients read them.
    /// </summary>
    public ByteWindow Results { get; } = new(MaxResultBytes);

    public ConcurrencyLimiter Costly =>
        LazyInitializer.EnsureInitialized(ref _costly, static () =>
            new(new ConcurrencyLimiterOptions { PermitLimit = MaxCostly, QueueLimit = MaxCostlyQueued })
        );

    /// <summary>Its requests in flight. Only the <see cref="RequestBudget"/> changes this and the next two.</summary>
    public int InFlight { get; set; }

    /// <summary>The memory of its large bodies, and of the responses that wait for their clients.</summary>
    public long Bytes { get; set; }

    /// <summary>Whether a response has found no room, and none of its memory has been released since.</summary>
    public bool IsFull { get; set; }

    /// <summary>Its requests without a token whose bodies are arriving, the oldest first. Lock it to use it.</summary>
    public List<(RequestTicket Ticket, CancellationTokenSource Stop)> Arriving { get; } = [];

    public RequestUsage Usage =>
        _usage with
        {
            Count = Volatile.Read(ref _requests),
            CpuSeconds = TimeSpan.FromTicks(Volatile.Read(ref _cpuTicks)).TotalSeconds,
            BufferedBytes = Bytes,
        };

    public void CountRequest() => Interlocked.Increment(ref _requests);

    public void CountCpu(TimeSpan used) => Interlocked.Add(ref _cpuTicks, used.Ticks);

    public void CountRead(TimeSpan duration)
    {
        lock (_lock)
            _usage = _usage with { StoreSeconds = _usage.StoreSeconds + duration.TotalSeconds };
        Telemetry.RecordStoreRead(tenant, duration);
    }

    public void CountRejection(string limit)
    {
        lock (_lock)
            _usage = _usage with { Rejected = _usage.Rejected + 1 };
        Telemetry.RecordRejection(tenant, limit);
    }

    /// <summary>A new tenant of the same name must not see what a deleted one has used.</summary>
    public void ForgetUsage()
    {
        lock (_lock)
            _usage = new RequestUsage();
        Volatile.Write(ref _requests, 0);
        Volatile.Write(ref _cpuTicks, 0);
    }
}
