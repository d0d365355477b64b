using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Hooks;

/// <summary>Collects a sample of asks and the usage of all, and writes them each second. It is thread-safe.</summary>
/// <remarks>A crash loses what has not been written. During an outage it is kept, as far as there is room.</remarks>
internal sealed class AskLog(StoreSession session, NodeEnvironment environment, ILogger logger)
{
    private const long IntervalMilliseconds = 1000;

    /// <summary>A tenant's buffer is written by one transaction.</summary>
    private const long MaxCost = TransactionSize.Page;

    private readonly Lock _lock = new();
    private readonly Dictionary<Tenant, Buffer> _buffers = [];

    /// <summary>Each tenant has at most one write in flight, and waits for no other tenant's.</summary>
    private readonly Dictionary<Tenant, Task> _writes = [];
    private long _dueAt;

    /// <summary>Returns whether an ask is to be logged.</summary>
    public bool TrySample(Tenant tenant, bool hasFailed)
    {
        if ((hasFailed ? tenant.Hooks.Failures : tenant.Hooks.Successes).TryTake())
            return true;
        tenant.Hooks.HasSkipped = true;
        return false;
    }

    public void Add(Tenant tenant, LoggedAsk ask)
    {
        lock (_lock)
        {
            Buffer buffer = BufferOf(tenant);
            buffer.Asks.Enqueue(ask);
            for (buffer.Cost += ask.Cost; buffer.Cost > MaxCost; tenant.Hooks.HasSkipped = true)
                buffer.Cost -= buffer.Asks.Dequeue().Cost;
        }
    }

    public void AddUsage(Tenant tenant, DeploymentUsage used)
    {
        tenant.AddUnrecorded(used.Deployment, used.Calls, used.Fuel);
        Telemetry.RecordFuel(tenant.Name, used.Fuel);
        lock (_lock)
        {
            Dictionary<string, (long Calls, long Fuel)> usage = BufferOf(tenant).Usage;
            (long calls, long fuel) = usage.GetValueOrDefault(used.Deployment);
            usage[used.Deployment] = (calls + used.Calls, fuel + used.Fuel);
        }
    }

    /// <summary>Begins to write in the background, unless it has just done so. Call it regularly.</summary>
    public void FlushIfDue()
    {
        if (environment.Milliseconds < _dueAt)
            return;
        _dueAt = environment.Milliseconds + IntervalMilliseconds;
        _ = StartWrites();
    }

    /// <summary>Writes all that has been added, unless the store is unavailable. It never throws.</summary>
    public async Task FlushAsync()
    {
        await StartWrites().ConfigureAwait(false);
        // The first round has passed over the tenants that were being written.
        await StartWrites().ConfigureAwait(false);
    }

    /// <returns>A task that completes with all writes in flight.</returns>
    private Task StartWrites()
    {
        lock (_lock)
        {
            foreach (Tenant tenant in _writes.Keys.Where(tenant => _writes[tenant].IsCompleted))
                _writes.Remove(tenant);
            foreach ((Tenant tenant, Buffer buffer) in _buffers)
            {
                if (_writes.ContainsKey(tenant) || session.ReachableStore is not { } store)
                    continue;
                _buffers.Remove(tenant);
                _writes[tenant] = Task.Run(() => WriteAsync(store, tenant, buffer));
            }
            return Task.WhenAll(_writes.Values);
        }
    }

    private Buffer BufferOf(Tenant tenant) =>
        _buffers.TryGetValue(tenant, out Buffer? buffer) ? buffer : _buffers[tenant] = new Buffer();

    private async Task WriteAsync(ProgramStore store, Tenant tenant, Buffer buffer)
    {
        try
        {
            foreach ((string deployment, (long calls, long fuel)) in buffer.Usage)
            {
                await tenant.RecordUsageAsync(new(deployment, calls, fuel), mayCreate: false).ConfigureAwait(false);
                tenant.AddUnrecorded(deployment, -calls, -fuel);
            }
            if (buffer.Asks.Count == 0)
                return;
            // A backtest learns from this that it has not seen all.
            foreach (
                LoggedAsk ask in buffer.Asks.Where(one =>
                    tenant.Hooks.HasSkipped && one.Event.Source == EventNames.AskSource
                )
            )
                ask.Event.Source = EventNames.SampledAskSource;
            tenant.Hooks.HasSkipped = false;
            if (!tenant.IsStored)
                await new AskTable(store).CreateTenantAsync(tenant.Name).ConfigureAwait(false);
            await new AskTable(store).AddAsync(tenant.Name, [.. buffer.Asks]).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // The write may have been committed, so repeating it could count failures twice.
            tenant.Hooks.HasSkipped = true;
            if (failure is not IridiumException)
                logger.OperationFailed(failure, $"Logging the asks of tenant {tenant.Name}");
        }
    }

    private sealed class Buffer
    {
        public Queue<LoggedAsk> Asks { get; } = [];

        public Dictionary<string, (long Calls, long Fuel)> Usage { get; } = [];

        public long Cost { get; set; }
    }
}
