using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.RateLimits;

/// <summary>
/// A node's side of the rate limits. While the node is the issuer, this has a <see cref="RateLimitMachine"/>, which
/// makes all decisions, and performs the effects that the machine asks for.
/// </summary>
internal sealed class RateLimitActor : ReceiveActor, IWithTimers, IRateLimitHost
{
    /// <summary>How often the issuer looks for waiting calls of which it has not been told.</summary>
    private const int SurveyMilliseconds = 5000;

    /// <summary>Trades how promptly the issuer does its periodic work against messages while idle.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly Parts _parts;
    private readonly ClockAlarm _alarm;
    private readonly long _origin;
    private RateLimitMachine? _machine;
    private bool _hadLease;
    private bool _isReading;
    private long _surveyAt;
    private IReadOnlyList<WaitingCount> _waiting = [];
    private RestWatch _rest;

    public RateLimitActor(Parts parts)
    {
        _parts = parts;
        _alarm = new ClockAlarm(parts.Clock, Self, new Alarm());
        _origin = parts.Clock.Provider.GetTimestamp();
        Receive<Request>(OnRequest);
        Receive<Outcome>(outcome => outcome.Machine == _machine, outcome => outcome.Apply(outcome.Machine));
        Receive<Refreshed>(refreshed => Respond(refreshed.Request, _machine?.States ?? (IResponse)new Done()));
        Receive<Surveyed>(OnSurveyed);
        Receive<Tick>(_ => OnTick());
        Receive<ClusterView>(_ => OnTick());
        Receive<RestProbe>(probe => _rest.Probe = probe);
        // The alarm only has the machine continue, and an outcome of an earlier term does not matter.
        ReceiveAny(_ => { });
    }

    public sealed record Parts(
        NodePermits Permits,
        ClusterMembership Membership,
        StoreSession Session,
        InboxDelivery Inbox,
        ClusterClock Clock
    );

    private sealed record Tick;

    private sealed record Alarm;

    private sealed record Outcome(RateLimitMachine Machine, Action<RateLimitMachine> Apply);

    private sealed record Refreshed(Request Request);

    /// <param name="Waiting">Null if the calls were not counted.</param>
    private sealed record Surveyed(IReadOnlyList<WaitingCount>? Waiting);

    public ITimerScheduler Timers { get; set; } = null!;

    public TimeSpan Now => _parts.Clock.Provider.GetElapsedTime(_origin);

    public long Milliseconds => _parts.Clock.Environment.Milliseconds;

    bool IRateLimitHost.IsClockStill => _parts.Clock.Provider != _parts.Clock.Environment.Time;

    RateLimitRules IRateLimitHost.Rules => _parts.Permits.Catalog.Current;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, TickInterval);
    }

    protected override void PostStop()
    {
        _alarm.Dispose();
        Publish([]);
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        // A process that wakes from a pause must notice that its lease has expired before it grants anything.
        FollowIssuer();
        bool isHandled = base.AroundReceive(receive, message);
        _machine?.Continue();
        DateTimeOffset? next = _machine?.ContinueAt is { } at ? _parts.Clock.Now + (at - Now) : null;
        if (next is { } due)
            _alarm.Set(due);
        // The calls that waited for a predecessor should not wait for a tick too.
        if (_machine is { IsOpen: true } && _surveyAt == 0)
            OnTick();
        // The probe knows this actor by the reference of its backoff supervisor.
        if (_rest.Probe is not null)
            _rest.Report(Context.Parent, FindWork(), next);
        return isHandled;
    }

    private string? FindWork() =>
        _isReading || _machine is { IsOpen: false } || _machine?.States.Limits.Any(limit => limit.InMemory > 0) == true
            ? "Calls are about to pass a rate limit."
            : null;

    private void FollowIssuer()
    {
        ClusterView view = _parts.Membership.View;
        bool hasLease = view.HasLease(view.Self);
        bool isIssuer =
            NodePermits.IssuerOf(view)?.Profile.Id == view.Self.Profile.Id
            && (hasLease ? _parts.Session.HasLease : !_parts.Session.IsCutOff);
        // Before it had a lease, the node could not know whether another was the issuer.
        if (_machine is not null && (!isIssuer || hasLease != _hadLease))
        {
            _machine = null;
            Publish([]);
        }
        _hadLease = hasLease;
        if (!isIssuer || _machine is not null)
            return;
        _machine = new RateLimitMachine(_parts.Clock.Environment.Random.NextInt64(1, long.MaxValue), this);
        _machine.OnMembers(NodePermits.MembersOf(view));
        _surveyAt = 0;
    }

    private void OnTick()
    {
        _machine?.OnMembers(NodePermits.MembersOf(_parts.Membership.View));
        bool counts = _machine is { IsOpen: true } && Milliseconds >= _surveyAt;
        if (_isReading || _parts.Session.ReachableStore is not { } store || !(counts || _parts.Permits.Catalog.IsStale))
            return;
        _isReading = true;
        if (counts)
            _surveyAt = Milliseconds + SurveyMilliseconds;
        ReadAsync().PipeTo(Self, failure: _ => new Surveyed(null));

        async Task<Surveyed> ReadAsync()
        {
            await _parts.Permits.Catalog.GetAsync().ConfigureAwait(false);
            return new Surveyed(counts ? await store.RateLimits.CountWaitingAsync().ConfigureAwait(false) : null);
        }
    }

    private void OnSurveyed(Surveyed surveyed)
    {
        _isReading = false;
        if (surveyed.Waiting is null || _machine is not { IsOpen: true })
            return;
        Publish(surveyed.Waiting);
        foreach (WaitingCount waiting in surveyed.Waiting)
            _machine.OnWaiting(waiting.Limit, waiting.Tenant);
    }

    private void Publish(IReadOnlyList<WaitingCount> waiting)
    {
        foreach (WaitingCount before in _waiting)
            Telemetry.RecordWaitingCalls(before.Limit, before.Tenant, -before.Calls);
        foreach (WaitingCount count in waiting)
            Telemetry.RecordWaitingCalls(count.Limit, count.Tenant, count.Calls);
        _waiting = waiting;
    }

    private void OnRequest(Request request)
    {
        switch (request.Body)
        {
            case ListPermits list:
                Respond(request, _parts.Permits.List(list));
                return;
            case RefreshLimits:
                var refreshed = new Refreshed(request);
                _parts
                    .Permits.Catalog.GetAsync(isChanged: true)
                    .AsTask()
                    .PipeTo(Self, Sender, _ => refreshed, _ => refreshed);
                return;
            case var _ when _machine is not { IsOpen: true }:
                Respond(request, new Busy("it does not keep the rate limits"));
                return;
            case AskPermit ask:
                _machine!.OnAsk(ask, request.Program.Tenant, new Requester(request, Sender));
                return;
            case ReturnPermit permit:
                _machine!.OnReturn(permit.Node, permit.Ticket, permit.IsOfOtherTerm);
                break;
            case NoteWaiting waiting:
                _machine!.OnWaiting(waiting.Limit, request.Program.Tenant);
                break;
            case ResumeLimit resume:
                _machine!.OnResume(resume.Limit, resume.IsOfTenant ? request.Program.Tenant : null);
                break;
            case PauseLimit pause:
                _machine!.OnPause(pause.Limit, pause.Duration, pause.IsOfTenant ? request.Program.Tenant : null);
                break;
        }
        Respond(request, new Done());
    }

    private void Respond(Request request, IResponse response) =>
        Sender.Tell(request.ReplyWith(response), ActorRefs.NoSender);

    void IRateLimitHost.Respond(object asker, IResponse response)
    {
        var requester = (Requester)asker;
        ((IActorRef)requester.Address).Tell(requester.Request.ReplyWith(response), ActorRefs.NoSender);
    }

    void IRateLimitHost.ListPermits(long node)
    {
        var request = new ListPermits(_parts.Membership.View.Self.Profile.Id, _machine!.Term);
        Run(ListAsync(), failed: null, (machine, list) => machine.OnListed(node, list));

        // The term opens with these lists, and must know the operators' limits by then.
        async Task<PermitList?> ListAsync()
        {
            await _parts.Permits.Catalog.GetAsync().ConfigureAwait(false);
            Peer? peer = _parts.Membership.View.FindAny(node);
            return await _parts.Permits.SendAsync(peer, ProgramId.DefaultTenant, request).ConfigureAwait(false)
                as PermitList;
        }
    }

    /// <remarks>After a failure, the next survey finds the calls.</remarks>
    void IRateLimitHost.WakeCalls(string limit, string tenant, int count)
    {
        var none = new WokenCalls(0, HasMore: false);
        Task<WokenCalls>? waking = _parts.Session.Store?.RateLimits.WakeCallsAsync(limit, tenant, count);
        _rest.NoteAction();
        Run(waking ?? Task.FromResult(none), none, (machine, woken) =>
        {
            machine.OnWoken(limit, tenant, woken);
            if (woken.Calls > 0)
                _parts.Inbox.NudgeNotices(tenant);
        });
    }

    private void Run<T>(Task<T> effect, T failed, Action<RateLimitMachine, T> apply)
    {
        RateLimitMachine current = _machine!;
        effect.PipeTo(Self, success: OutcomeOf, failure: _ => OutcomeOf(failed));

        Outcome OutcomeOf(T result) => new(current, machine => apply(machine, result));
    }
}
