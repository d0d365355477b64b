using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Cluster;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Delivery;

/// <summary>
/// Transmits requests and repeats them until they have a final response. A request goes through the shard region until
/// the program's VmActor has replied, and directly to it from then on.
/// </summary>
internal sealed class OutboxActor : ReceiveActor, IWithTimers
{
    private const int MaxCachedRoutes = 20_000;

    private const int TickMilliseconds = 25;

    /// <summary>How long to wait for a response before a request is presumed lost.</summary>
    private const int RetryMilliseconds = 1000;

    /// <summary>
    /// How often that wait doubles while a request gets no response. The recipient is then more likely stalled than
    /// gone, and copies would only add to its load.
    /// </summary>
    private const int MaxDoublings = 2;

    /// <summary>After this time without a response, a request bypasses the shard region.</summary>
    /// <remarks>
    /// Sharding only spreads programs, so no call may depend on it. A region that learns a shard's home while that node
    /// is being removed can miss its termination, and then sends the shard's requests there for ever.
    /// </remarks>
    private const int BypassMilliseconds = 3000;

    /// <summary>How often a request is repeated at once after <see cref="Resend"/>, before it backs off.</summary>
    private const int ImmediateResends = 3;

    /// <summary>The wait shortly after a node was removed, when shards are moving and losses are likely.</summary>
    private const int FailoverRetryMilliseconds = 150;

    private const int FailoverMilliseconds = 3000;

    /// <summary>How often an accepted request is repeated, in case its activation has ended without notice.</summary>
    private const int ReminderMilliseconds = 3000;

    private readonly Routes _routes;
    private readonly Membership _membership;
    private readonly Dictionary<long, PendingRequest> _pending = [];
    private readonly Dictionary<ProgramId, Recipient> _recipients = [];
    private int _maxRecipients = MaxCachedRoutes;
    private ClusterView _view;
    private long _correlations = Random.Shared.NextInt64(1L << 40);
    private long _failoverUntil;
    private bool _isTicking;

    public OutboxActor(Routes routes, Membership membership)
    {
        (_routes, _membership, _view) = (routes, membership, membership.View);
        Receive<PendingRequest>(OnSubmit);
        Receive<Reply>(reply => OnReply(reply, Sender));
        Receive<Deactivated>(deactivated => OnDeactivated(deactivated.Program));
        Receive<Detach>(detach => OnDetach(detach.Request));
        Receive<Withdraw>(withdraw => Finish(withdraw.Request, new Busy("the request was withdrawn")));
        Receive<Tick>(_ => OnTick());
        Receive<ClusterView>(OnClusterChanged);
        Receive<Routes.Changed>(_ => Retransmit([.. _pending.Values]));
    }

    public sealed record Detach(PendingRequest Request);

    public sealed record Withdraw(PendingRequest Request);

    private sealed record Tick;

    public ITimerScheduler Timers { get; set; } = null!;

    private static long Now => Environment.TickCount64;

    private bool IsFailingOver => Now < _failoverUntil;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Context.System.EventStream.Subscribe<Routes.Changed>(Self);
    }

    protected override void PostStop()
    {
        foreach (PendingRequest request in _pending.Values)
            request.Complete(
                new Failed(
                    FailureKind.NodeUnavailable,
                    "This node is shutting down. The outcome of the request is unknown."
                )
            );
    }

    private void OnSubmit(PendingRequest request)
    {
        if (!_recipients.TryGetValue(request.Program, out Recipient? recipient))
        {
            if (_recipients.Count >= _maxRecipients)
                RemoveIdleRecipients();
            _recipients.Add(request.Program, recipient = new Recipient());
        }
        if (recipient.FindOriginal(request) is { } original)
        {
            original.Merge(request);
            return;
        }
        _pending.Add(request.Correlation = ++_correlations, request);
        recipient.Add(request);
        if (!_isTicking)
            ScheduleTick();
        if (request.Channel is { } channel)
            Pump(channel);
        else
            Transmit(request);
    }

    private void OnReply(Reply reply, IActorRef sender)
    {
        if (!_pending.TryGetValue(reply.Correlation, out PendingRequest? request))
            return;
        if (reply.Instance != 0)
            request.Recipient!.Activation = sender;
        request.HasReply = true;
        request.UnansweredSince = null;
        request.Timeouts = 0;
        switch (reply.Body)
        {
            case LargeBody large:
                request.RetryAt = Now + RetryMilliseconds + TransferMilliseconds(large.Length);
                LargeBodies
                    .Of(Context.System)
                    .FetchAsync<Reply>(large)
                    .PipeTo(Self, sender, fetched => fetched ?? reply with { Body = new Resend() });
                break;
            case Accepted when request.AwaitsResult:
                OnAccepted(request, reply.Instance);
                break;
            case Busy { IsSuspended: true } busy when request.FailsWhenSuspended:
                Finish(request, request.SuspendedFailure(busy));
                break;
            case Busy busy when !request.FailsWhenBusy:
                if (request.IsInFlight && reply.Attempt == request.Attempt)
                    OnBusy(request, busy.Reason);
                break;
            case Resend:
                if (reply.Instance == 0)
                    request.Recipient!.Activation = null;
                if (request.IsInFlight && reply.Attempt == request.Attempt)
                    OnResend(request);
                break;
            case Failed { Kind: FailureKind.CallNotFound }
                when request.Body is GetResult get && request.Recipient!.IsUndelivered(CallKey.Parse(get.Key)):
                if (get.Waits)
                    OnBusy(request, "the call has not been delivered yet");
                else
                    Finish(request, new Accepted());
                break;
            case Failed { Kind: FailureKind.CallNotFound }
                when request.Body is CancelCall cancel && request.Recipient!.IsUndelivered(CallKey.Parse(cancel.Key)):
                OnBusy(request, "the call has not been delivered yet");
                break;
            // The client has made a call, not asked for a result, so it must learn that it can repeat the call.
            case Failed { Kind: FailureKind.CallNotFound }
                when request is { Body: Invoke, IsAccepted: true, Owner: null }:
                Finish(
                    request,
                    new Failed(
                        FailureKind.StoreUnavailable,
                        $"The call was accepted, but '{request.Program}' no longer knows it. The store has probably "
                            + "gone back in time, and lost the call. If so, repeat it."
                    )
                );
                break;
            // The rejection of a one-way call would go unnoticed, so it waits for the operator.
            case Failed { Kind: FailureKind.Faulted or FailureKind.StoreUnavailable or FailureKind.Quota } failure
                when request is { Body: Invoke { Mode: CallMode.OneWay }, FailsWhenBusy: false }:
                OnBusy(request, failure.Message);
                break;
            case Failed { Kind: FailureKind.Faulted or FailureKind.StoreUnavailable } failure
                when request is { Body: Invoke, Attempt: > 1 }:
                Finish(
                    request,
                    failure with
                    {
                        Message = $"{failure.Message} The call may have been accepted; its id is {request.CallId}.",
                    }
                );
                break;
            default:
                Finish(request, reply.Body);
                break;
        }
    }

    private void OnAccepted(PendingRequest request, long instance)
    {
        Channel? channel = request.Channel;
        channel?.Accepted(request);
        (request.IsAccepted, request.Instance, request.RetryAt, request.BusyReason) = (
            true,
            instance,
            Now + ReminderMilliseconds,
            null
        );
        request.Resends = 0;
        // The channel may have been rewound since the transmission that was accepted.
        request.IsInFlight = true;
        if (channel is not null)
            Pump(channel);
    }

    private void OnResend(PendingRequest request)
    {
        request.Resends++;
        if (request.Resends <= ImmediateResends)
            Retransmit([request]);
        else
            BackOff(request, request.Resends - ImmediateResends);
    }

    private void OnBusy(PendingRequest request, string reason)
    {
        request.BusyReason = reason;
        BackOff(request, request.Attempt);
    }

    /// <summary>Pauses a request and the rest of its channel, twice as long after each failure.</summary>
    private void BackOff(PendingRequest request, int failures)
    {
        long retryAt = Now + Math.Min(10 << Math.Min(failures, 10), IsFailingOver ? FailoverRetryMilliseconds : 500);
        request.RetryAt = retryAt;
        if (request.InUnaccepted is null)
            return;
        Channel channel = request.Channel!;
        channel.Rewind(pause: true);
        channel.FirstUnaccepted!.RetryAt = retryAt;
        channel.FirstUnaccepted.HasReply = true;
    }

    private void OnDetach(PendingRequest request)
    {
        if (request.Original is { } original)
        {
            original.Dismiss(request);
            FinishIfAbandoned(original);
            return;
        }
        if (!_pending.ContainsKey(request.Correlation) || request.Body is not Invoke { Mode: CallMode.Call } invoke)
            return;
        // The result of a call with an idempotency key is retained anyway, so its recipient need not be told.
        if (invoke.IdempotencyKey is not null)
        {
            request.IsDetached = true;
            FinishIfAbandoned(request);
            return;
        }
        // A new correlation ignores the responses to the call, which would not prove that its result is retained.
        _pending.Remove(request.Correlation);
        _pending.Add(request.Correlation = ++_correlations, request);
        request.Body = invoke with { Mode = CallMode.Send, Arguments = request.IsAccepted ? [] : invoke.Arguments };
        if (request.IsInFlight)
            Transmit(request);
    }

    private void FinishIfAbandoned(PendingRequest request)
    {
        if (request is { IsAccepted: true, AwaitsResult: false })
            Finish(request, new Accepted());
    }

    private void OnDeactivated(ProgramId program)
    {
        if (!_recipients.TryGetValue(program, out Recipient? recipient))
            return;
        recipient.Activation = null;
        if (recipient.IsIdle)
            _recipients.Remove(program);
        else
            Retransmit([.. recipient.Requests]);
    }

    private void OnTick()
    {
        long now = Now;
        PendingRequest[] timedOut =
        [
            .. _pending.Values.Where(request => request.RetryAt <= now && request.InUnaccepted?.Previous is null),
        ];
        foreach (PendingRequest request in timedOut)
        {
            request.Recipient!.Activation = null;
            if (!request.HasReply && !IsFailingOver)
                request.Timeouts++;
        }
        Retransmit(timedOut);
        _isTicking = false;
        if (_pending.Count > 0)
            ScheduleTick();
    }

    private void OnClusterChanged(ClusterView view)
    {
        (bool hasLostNode, _view) = (_view.Nodes.Any(node => view.Find(node.Profile.Id) is null), view);
        if (!hasLostNode)
            return;
        _failoverUntil = Now + FailoverMilliseconds;
        foreach (Recipient recipient in _recipients.Values)
            recipient.Activation = null;
        Retransmit([.. _pending.Values]);
    }

    private void Retransmit(PendingRequest[] requests)
    {
        HashSet<Channel> rewound = [];
        foreach (PendingRequest request in requests)
        {
            if (request.InUnaccepted is null)
                Transmit(request);
            else if (request.Channel is { } channel && rewound.Add(channel))
            {
                channel.Rewind(pause: false);
                Pump(channel);
            }
        }
    }

    private void Pump(Channel channel)
    {
        while (channel.TakeNext() is { } request)
            Transmit(request);
    }

    private void Transmit(PendingRequest request)
    {
        if (request.Response.IsCompleted)
            return;
        // A call that has been accepted needs only its result.
        IRequest body = request is { IsAccepted: true, Body: Invoke { Mode: CallMode.Call } }
            ? new GetResult(request.Key.ToString(), Waits: true)
            : request.Body;
        request.IsInFlight = true;
        request.HasReply = false;
        request.UnansweredSince ??= Now;
        request.Attempt++;
        request.RetryAt =
            Now
            + (
                IsFailingOver
                    ? FailoverRetryMilliseconds
                    : RetryMilliseconds << Math.Min(request.Timeouts, MaxDoublings)
            )
            + TransferMilliseconds(
                body switch
                {
                    Invoke invoke => invoke.Arguments.Length,
                    Spawn spawn => spawn.Image.Length,
                    WriteLine line => line.Line?.Length ?? 0,
                    _ => 0,
                }
            );
        RouteOf(request)
            ?.Tell(
                new Request(request.Program, body)
                {
                    Correlation = request.Correlation,
                    Attempt = request.Attempt,
                    Sender = request.Sender,
                    Number = request.Number,
                    Generation = request.Generation,
                    Previous = Channel.PreviousOf(request),
                    Acknowledged = request.Owner is null ? request.Channel?.Oldest ?? 0 : request.Acknowledged,
                    Instance = request.IsOrdered ? request.Instance : 0,
                    Creation = request.IsAccepted ? null : request.Creation,
                },
                Self
            );
    }

    private ICanTell? RouteOf(PendingRequest request)
    {
        if (request.Recipient!.Activation is { } activation)
            return activation;
        if (request.Program.Node is not { } alias)
            return EntitiesFor(request);
        ClusterView view = _membership.View;
        Peer? node = alias == view.Self.Profile.Alias ? view.Self : view.Find(alias);
        if (node is { IsReachable: true })
            return _routes.NodeOf(node);
        request.BusyReason = $"node {alias} is unreachable";
        if (node is null || (request.Body is INodeRequest && request.Attempt == 1))
        {
            string problem = node is null
                ? $"There is no node {alias} in the cluster."
                : $"Node {alias} is unreachable.";
            Self.Tell(
                new Reply(request.Correlation, request.Attempt, new Failed(FailureKind.NodeUnavailable, problem), 0)
            );
        }
        return null;
    }

    private IActorRef? EntitiesFor(PendingRequest request)
    {
        if (_routes.Entities is { } region)
            return Now - request.UnansweredSince >= BypassMilliseconds ? _routes.LocalEntities : region;
        request.BusyReason = "this node has not joined its cluster yet";
        request.UnansweredSince = null;
        return null;
    }

    private void Finish(PendingRequest request, IResponse response)
    {
        if (!_pending.Remove(request.Correlation))
            return;
        Recipient recipient = request.Recipient!;
        recipient.Remove(request);
        request.Complete(response);
        if (recipient is { IsIdle: true, Activation: null })
            _recipients.Remove(request.Program);
        else if (request.Channel is { } channel)
            Pump(channel);
    }

    private void RemoveIdleRecipients()
    {
        foreach ((ProgramId program, Recipient recipient) in _recipients)
        {
            if (recipient.IsIdle)
                _recipients.Remove(program);
        }
        _maxRecipients = Math.Max(MaxCachedRoutes, 2 * _recipients.Count);
    }

    private void ScheduleTick()
    {
        _isTicking = true;
        Timers.StartSingleTimer(nameof(Tick), new Tick(), TimeSpan.FromMilliseconds(TickMilliseconds));
    }

    /// <summary>Allows for at least 2 MB per second.</summary>
    private static int TransferMilliseconds(int bytes) => bytes / 2000;
}
