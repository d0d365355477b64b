using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Cluster;

namespace Iridium.Actors.Persistence;

/// <summary>Refreshes the <see cref="StoreSession"/> regularly, and whenever the cluster changes.</summary>
internal sealed class StoreActor : ReceiveActor, IWithTimers
{
    private readonly StoreSession _session;
    private bool _isRefreshing;
    private bool _isStale;

    public StoreActor(StoreSession session)
    {
        _session = session;
        Receive<Refresh>(_ => OnRefresh());
        Receive<ClusterView>(_ => OnRefresh());
        Receive<Refreshed>(_ => OnRefreshed());
    }

    private sealed record Refresh;

    private sealed record Refreshed;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Self.Tell(new Refresh());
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
