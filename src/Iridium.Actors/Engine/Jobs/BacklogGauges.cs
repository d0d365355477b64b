using System.Diagnostics.Metrics;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>Reports what tenants have waiting, failed and stored. Only the node that sweeps has values.</summary>
internal sealed class BacklogGauges : IDisposable
{
    /// <summary>Prometheus' sample configuration scrapes this often.</summary>
    private const long IntervalMilliseconds = 15_000;

    /// <summary>Each gauge has the tenants with the highest values, so that an alert sees the worst.</summary>
    private const int MaxTenants = 100;

    private readonly Meter _meter;
    private readonly ClusterClock _clock;
    private readonly Instrument[] _gauges;
    private volatile Sample? _latest;

    public BacklogGauges(ClusterClock clock, IridiumOptions options)
    {
        _meter = new Meter(new MeterOptions(Telemetry.Name) { Scope = this });
        _clock = clock;
        _gauges =
        [
            Create("iridium.event.waiting", "{event}", "The events that handlers have yet to get.", one => one.Waiting),
            Create("iridium.event.waiting.age", "s", "How long the oldest has waited.", one => one.Age.TotalSeconds),
            Create("iridium.run.failed", "{run}", "Failed runs of events that are still open.", one => one.Failed),
            Create("iridium.deployment.failing", "{deployment}", "The deployments that have open failures.", one =>
                one.FailingDeployments
            ),
            Create("iridium.tenant.stored", "By", "What counts toward MaxStoredBytes.", one => one.StoredBytes),
            Create("iridium.tenant.stored.share", "{share}", "The used share of MaxStoredBytes, from 0 to 1.", one =>
                one.StoredBytes / (double?)LimitOf(one) ?? 0
            ),
        ];

        long? LimitOf(TenantBacklog one) =>
            Tenant.EffectiveLimitsOf(one.Name, new() { MaxStoredBytes = one.MaxStoredBytes }, options).MaxStoredBytes;
    }

    private sealed record Sample(long TakenAt, IReadOnlyList<TenantBacklog> Tenants);

    private long Now => _clock.Environment.Milliseconds;

    /// <summary>Reads the store if that is due, and anyone listens.</summary>
    public async Task RefreshAsync(ProgramStore store)
    {
        if (Now - _latest?.TakenAt < IntervalMilliseconds || !_gauges.Any(gauge => gauge.Enabled))
            return;
        _latest = new Sample(Now, await TenantBacklog.ReadAllAsync(store.Database, _clock.Now).ConfigureAwait(false));
    }

    public void Dispose() => _meter.Dispose();

    private ObservableGauge<double> Create(
        string name,
        string unit,
        string summary,
        Func<TenantBacklog, double> read
    ) => _meter.CreateObservableGauge(name, () => Observe(read), unit, summary);

    private IEnumerable<Measurement<double>> Observe(Func<TenantBacklog, double> read)
    {
        // A node that no longer sweeps must not keep an alert firing.
        if (_latest is not { } sample || Now - sample.TakenAt > 4 * IntervalMilliseconds)
            yield break;
        foreach (TenantBacklog tenant in sample.Tenants.OrderByDescending(read).Take(MaxTenants))
            yield return new(read(tenant), new KeyValuePair<string, object?>("iridium.tenant", tenant.Name));
    }
}
