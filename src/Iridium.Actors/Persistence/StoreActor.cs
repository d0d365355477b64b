using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Cluster;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Refreshes the <see cref="StoreSession"/> regularly, and whenever the cluster changes. It also has the session check
/// its lease, and probe the store after a failed commit.
/// </summary>
internal sealed class StoreActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly StoreSession _session;
    private bool _isRefreshing;
    private bool _isStale;
    private bool _isProbing;

    public StoreActor(StoreSession session)
    {
        _session = session;
        Receive<Refresh>(_ => OnRefresh());
        Receive<ClusterView>(_ => OnClusterChanged());
        Receive<Refreshed>(_ => OnRefreshed());
        Receive<Check>(_ => OnCheck());
        Receive<Probed>(_ => _isProbing = false);
    }

    private sealed record Refresh;

    private sealed record Refreshed;

    private sealed record Check;

    private sealed record Probed;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Self.Tell(new Refresh());
        Timers.StartPeriodicTimer(nameof(Check), new Check(), CheckInterval);
    }

    private void OnClusterChanged()
    {
        _session.CheckLease();
        OnRefresh();
    }

    private void OnCheck()
    {
        _session.CheckLease();
        if (_isProbing || !_session.Writes.IsDue)
            return;
        _isProbing = true;
        Task.Run(_session.ProbeAsync).PipeTo(Self, success: () => new Probed(), failure: _ => new Probed());
    }

    private void OnRefresh()
    {
        if (_isRefreshing)
        {
            _isStale = true;
            return;
        }
        (_isRefreshing, _isStale) = (true, false);
        Task.Run(_session.RefreshAsync).PipeTo(Self, success: () => new Refreshed(), failure: _ => new Refreshed());
    }

    private void OnRefreshed()
    {
        _isRefreshing = false;
        if (_isStale)
            OnRefresh();
        else
            Timers.StartSingleTimer(
                nameof(Refresh),
                new Refresh(),
                _session.Problem is null ? LeasePolicy.RenewInterval : StoreSession.RetryInterval
            );
    }
}
