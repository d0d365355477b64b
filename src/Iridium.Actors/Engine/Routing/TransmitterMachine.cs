using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Decides when and where requests are transmitted, until each has a final response. It has no I/O, clock or threads:
/// its methods are its inputs, and its <see cref="ITransmitterHost"/> performs its effects.
/// </summary>
/// <remarks>
/// A call is not lost, because it stays here until its recipient has committed it. It does not run twice, because every
/// copy has the same sender and number, which the recipient's journal records. Calls keep their order, because each
/// names the one that the recipient must accept first; see <see cref="Channel"/>.
/// <para>
/// A successor of a deleted recipient has no such record. So each copy also names the latest deletion before the call,
/// and once the call has been accepted, the instance that has it.
/// </para>
/// <para>
/// A request goes to the NodeActor of the program's home until the program's VmActor has replied, and directly to that
/// from then on, until any node loses its lease. A standby's requests go to a lease holder, through the store.
/// </para>
/// </remarks>
/// <param name="firstCorrelation">A random number, so that a reply to a predecessor matches no request.</param>
internal sealed class TransmitterMachine(ITransmitterHost host, long firstCorrelation)
{
    /// <summary>Routes are pruned above this number, so the cache does not grow with every program called.</summary>
    private const int MaxCachedRoutes = 20_000;

    /// <summary>Requests share one timer, so this is the precision of their retransmissions.</summary>
    private const int TickMilliseconds = 25;

    /// <summary>How long to wait for a response before a request is presumed lost.</summary>
    private const int RetryMilliseconds = 1000;

    /// <summary>
    /// How often that wait doubles while a request gets no response. The recipient is then more likely stalled than
    /// gone, and copies would only add to its load.
    /// </summary>
    private const int MaxDoublings = 2;

    /// <summary>How often a request is repeated at once after <see cref="Resend"/>, before it backs off.</summary>
    private const int ImmediateResends = 3;

    /// <summary>
    /// The wait shortly after a node has lost its lease, when programs are moving and losses are likely.
    /// </summary>
    private const int FailoverRetryMilliseconds = 150;

    /// <summary>Limits the fast retries after a node is lost, so that a longer outage gets normal backoff.</summary>
    private const int FailoverMilliseconds = 3000;

    /// <summary>How often an accepted request is repeated, in case its activation has ended without notice.</summary>
    private const int ReminderMilliseconds = 3000;

    /// <summary>How long a call counts as just made; see <see cref="MayHaveRunElsewhere"/>.</summary>
    private const int FreshMilliseconds = 2000;

    private readonly Dictionary<long, PendingRequest> _pending = [];
    private readonly Dictionary<ProgramId, Recipient> _recipients = [];
    private int _maxRecipients = MaxCachedRoutes;
    private ClusterView _view = host.View;
    private long _correlations = firstCorrelation;
    private long _failoverUntil;
    private bool _isTicking;

    private long Now => host.Milliseconds;

    private bool IsFailingOver => Now < _failoverUntil;

    /// <summary>Counts acceptances and final responses. A repetition that changes nothing does not count.</summary>
    public long Progress { get; private set; }

    /// <summary>Describes a request that is under way; null if all are parked, or wait for a pause.</summary>
    public string? FindWork() =>
        _pending.Values.FirstOrDefault(request =>
            request is not ({ IsParked: true } or { Recipient.IsSuspended: true })
        )
            is { } request
            ? $"A request to '{request.Program}' is under way{(request.BusyReason is { } why ? $": {why}" : "")}."
            : null;

    /// <summary>Repeats the requests that await the end of a program or a pause, which nothing announces.</summary>
    public void RepeatWaiting()
    {
        PendingRequest[] waiting =
        [
            .. _pending.Values.Where(request =>
                request is { Body: Terminate, IsParked: true } or { Recipient.IsSuspended: true }
            ),
        ];
        foreach (PendingRequest request in waiting)
            request.Recipient!.IsSuspended = false;
        Retransmit(waiting);
    }

    /// <summary>The actor has stopped, or restarts.</summary>
    public void Stop()
    {
        foreach (PendingRequest request in _pending.Values)
            request.Lose();
    }

    public void OnSubmit(PendingRequest request)
    {
        if (request.Owner is { HasLostRequest: true })
        {
            request.Lose();
            return;
        }
        if (!_recipients.TryGetValue(request.Program, out Recipient? recipient))
        {
            if (_recipients.Count >= _maxRecipients)
                RemoveIdleRecipients();
            recipient = new Recipient();
            _recipients.Add(request.Program, recipient);
        }
        if (recipient.FindOriginal(request) is { } original)
        {
            Coverage.Reach(RareBranch.RetryMerged);
            original.Merge(request);
            return;
        }
        request.SubmittedAt = Now;
        Correlate(request);
        recipient.Add(request);
        if (!_isTicking)
            ScheduleTick();
        // An earlier activation of its sender has had it accepted.
        if (request is { IsOrdered: true, Instance: not 0 })
            OnAccepted(request, request.Instance, wakesCaller: false);
        if (request is { IsAccepted: false, Channel: { } channel })
            Pump(channel);
        else
            Transmit(request);
    }

    public void OnReply(Reply reply, object sender)
    {
        if (((reply.Body as Outdated)?.Deletion ?? reply.LatestDeletion) is { } deletion)
            host.NoteDeletion(deletion);
        if (!_pending.TryGetValue(reply.Correlation, out PendingRequest? request))
            return;
        // A caller gets the error of a disabled deployment. Nobody would get that of a send, so it waits.
        bool awaitsSuccessor = reply.Body is Failed { Kind: FailureKind.Suspended } && request.WhenHeld is not null;
        if (awaitsSuccessor)
            reply = reply with { Body = new Busy(((Failed)reply.Body).Message) { IsSuspended = true } };
        if ((awaitsSuccessor || IsRefusal(reply)) && reply.Attempt == request.RefusedAttempts + 1)
            request.RefusedAttempts++;
        if (reply.Instance != 0)
            request.Recipient!.Activation = sender;
        request.Recipient!.IsSuspended = reply.Body is Busy { IsSuspended: true };
        request.HasReply = true;
        request.Timeouts = 0;
        switch (reply.Body)
        {
            case LargeBody large:
                // If the fetch fails, the Resend that stands in for this reply must not count as a refusal.
                request.RefusedAttempts = -1;
                request.RetryAt = Now + RetryMilliseconds + TransferMilliseconds(large.Length);
                host.Fetch(request, reply, large, sender);
                break;
            case Accepted accepted when request.AwaitsResult:
                OnAccepted(request, reply.Instance, accepted.WakesCaller);
                break;
            case Busy { IsSuspended: true } busy when request.FailsWhenSuspended:
                Finish(request, request.SuspendedFailure(busy));
                break;
            case Busy busy when !request.FailsWhenBusy:
                if (request.IsInFlight && reply.Attempt == request.Attempt)
                    OnBusy(request, busy.Reason, isHeld: busy.IsSuspended);
                break;
            case Resend:
                if (reply.Instance == 0)
                    request.Recipient!.Activation = null;
                if (request.IsInFlight && reply.Attempt == request.Attempt)
                    OnResend(request);
                break;
            case Outdated outdated:
                // A worker could give this reply to a current request, which would be repeated without a pause.
                bool isOlder = (request.LatestDeletion ?? 0) < outdated.Deletion;
                if (isOlder && reply.Attempt == request.Attempt && !request.IsAccepted)
                    OnOutdated(request, outdated.Deletion);
                break;
            case Failed { Kind: FailureKind.CallNotFound or FailureKind.NotFound }
                when HasOvertakenCall(request, reply):
                Coverage.Reach(RareBranch.ResultAskedBeforeDelivery);
                if (request.Body is GetResult { Waits: false })
                    Finish(request, new Accepted());
                else
                    OnBusy(request, "the call has not been delivered yet");
                break;
            // The client has made a call, not asked for a result, so it must learn that it can repeat the call.
            case Failed { Kind: FailureKind.CallNotFound }
                when request is { Body: Invoke, IsAccepted: true, Owner: null }:
                Coverage.Reach(RareBranch.AcceptedCallLost);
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
            case Failed { Kind: FailureKind.Faulted or FailureKind.StoreUnavailable } failure
                when request is { Body: Invoke { Mode: CallMode.OneWay }, FailsWhenBusy: false }:
                Coverage.Reach(RareBranch.OneWayCallHeldBack);
                OnBusy(request, failure.Message, isHeld: true);
                break;
            case Failed { Kind: FailureKind.Faulted or FailureKind.StoreUnavailable } failure
                when request is { Body: Invoke, Attempt: > 1 }:
                string doubt = $"The call may have been accepted; its id is {request.CallId}.";
                Finish(request, failure with { Message = $"{failure.Message} {doubt}" });
                break;
            case var result
                when request is { Owner: null, Channel: { } channel } && ResultSize.Of(result) >= ResultSize.Large:
                Finish(request, result);
                Acknowledge(request, channel, sender);
                break;
            default:
                Finish(request, reply.Body);
                break;
        }
    }

    /// <summary>
    /// Lets a program drop a large result now. The next call would do that too, but there is none while a burst is
    /// answered. If this message is lost, the program only keeps the result longer.
    /// </summary>
    private void Acknowledge(PendingRequest answered, Channel channel, object activation)
    {
        _correlations++;
        var acknowledgement = new Request(answered.Program, new Wake())
        {
            Correlation = _correlations,
            Attempt = 1,
            Sender = answered.Sender,
            Acknowledged = channel.Requests.FirstOrDefault()?.Number ?? answered.Number + 1,
        };
        host.SendToActivation(activation, acknowledgement);
    }

    /// <summary>
    /// Returns whether a reply shows that its copy has not been accepted. One that finds a program busy or suspended
    /// does not count, because the request has then met that program, and is not for a successor.
    /// </summary>
    private static bool IsRefusal(Reply reply) =>
        reply
            is { Body: Outdated or Resend }
                or { Body: Busy { IsSuspended: false, HasMetProgram: false }, Instance: 0 };

    /// <summary>Returns the call that a request asks about; null if it is another kind of request.</summary>
    private static CallKey? SubjectOf(IRequest request) =>
        request switch
        {
            GetResult get => CallKey.Parse(get.Key),
            CancelCall cancel => CallKey.Parse(cancel.Key),
            _ => null,
        };

    /// <summary>
    /// Returns whether a request about a call of this node may have arrived before that call, which may also be the one
    /// that creates the program.
    /// </summary>
    private static bool HasOvertakenCall(PendingRequest request, Reply reply) =>
        reply.Attempt <= request.LastAttemptBeforeCall
        || (SubjectOf(request.Body) is { } call && request.Recipient!.IsUndelivered(call));

    private void OnAccepted(PendingRequest request, long instance, bool wakesCaller)
    {
        Channel? channel = request.Channel;
        channel?.Accepted(request);
        if (!request.IsAccepted)
            Progress++;
        request.IsAccepted = true;
        bool isNews = request.Instance == 0 || (wakesCaller && !request.WakesCaller);
        request.Instance = instance;
        request.WakesCaller |= wakesCaller;
        if (isNews)
        {
            request.Meter?.ReleasePermit();
            request.WhenAccepted?.Invoke(request);
        }
        request.RetryAt = Now + ReminderMilliseconds;
        request.BusyReason = null;
        request.Resends = 0;
        // The channel may have been rewound since the transmission that was accepted.
        request.IsInFlight = true;
        if (channel is not null)
            Pump(channel);
    }

    /// <summary>
    /// The recipient's name was deleted after the latest deletion that this node knew of. The request may still be the
    /// later of the two, because a node learns of some deletions only with its lease. If the request has never run and
    /// somebody waits for it, it is for the successor.
    /// </summary>
    private void OnOutdated(PendingRequest request, long deletion)
    {
        bool followsFailedOne = request.Channel?.FailedByDeletion >= deletion;
        if (request.FailsWhenBusy)
        {
            Finish(request, new Busy("it has been deleted meanwhile"));
        }
        else if (
            request is { HasNeverRun: true, HasTimedOut: false }
            && !followsFailedOne
            && !MayHaveRunElsewhere(request)
        )
        {
            Coverage.Reach(RareBranch.RequestPassedToSuccessor);
            request.LatestDeletion = deletion;
            // A channel that has been rewound transmits it by itself.
            if (request.IsInFlight)
                Transmit(request);
        }
        else
        {
            Coverage.Reach(RareBranch.RequestOutdated);
            request.Channel?.FailedByDeletion = deletion;
            Finish(request, Failed.Deleted(request.Program));
        }
    }

    /// <summary>
    /// Returns whether a client may have given up on a call, and have made it through another node with the same
    /// idempotency key. A fresh call is exempt: it could as well have reached this node a moment later, and would then
    /// be a new one. So is that of a node that knew of no deletion, which could otherwise call no deleted name.
    /// </summary>
    private bool MayHaveRunElsewhere(PendingRequest request) =>
        request is { Body: Invoke { IdempotencyKey: not null }, LatestDeletion: not null }
        && Now - request.SubmittedAt > FreshMilliseconds;

    private void OnResend(PendingRequest request)
    {
        request.Resends++;
        if (request.Resends <= ImmediateResends)
        {
            Retransmit([request]);
            return;
        }
        Coverage.Reach(RareBranch.ResendBackedOff);
        BackOff(request, request.Resends - ImmediateResends);
    }

    private void OnBusy(PendingRequest request, string reason, bool isHeld = false)
    {
        if (isHeld && reason.Length > 0 && reason != request.BusyReason)
            request.WhenHeld?.Invoke($"{char.ToUpperInvariant(reason[0])}{reason[1..].TrimEnd('.')}.");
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

    public void OnDetach(PendingRequest request)
    {
        request.HasTimedOut = request.Owner is null;
        if (!request.IsCompleted)
            request.Detachment?.SetResult();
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
        Correlate(request);
        request.Body = invoke with { Mode = CallMode.Send };
        if (request.IsInFlight)
            Transmit(request);
    }

    private void FinishIfAbandoned(PendingRequest request)
    {
        if (request is { IsAccepted: true, AwaitsResult: false })
            Finish(request, new Accepted());
    }

    public void OnDeactivated(ProgramId program)
    {
        if (!_recipients.TryGetValue(program, out Recipient? recipient))
            return;
        recipient.Activation = null;
        if (recipient.IsIdle)
            _recipients.Remove(program);
        // Asking for a watched call would activate its program again, although its node may need the memory.
        else
            Retransmit([.. recipient.Requests.Where(request => !request.WakesCaller)]);
    }

    /// <summary>The watch of a call has become due.</summary>
    public void OnAskAgain(PendingRequest request)
    {
        if (request.WakesCaller)
            Transmit(request);
    }

    public void OnTick()
    {
        _isTicking = false;
        if (_pending.Count > 0)
            ScheduleTick();
        long now = Now;
        PendingRequest[] timedOut =
        [
            .. _pending.Values.Where(request => request.RetryAt <= now && request.InUnaccepted?.Previous is null),
        ];
        foreach (PendingRequest request in timedOut)
        {
            request.Recipient!.Activation = null;
            if (request.HasReply || IsFailingOver)
                continue;
            Coverage.Reach(RareBranch.RequestTimedOut);
            request.Timeouts++;
        }
        Retransmit(timedOut);
    }

    public void OnClusterChanged(ClusterView view)
    {
        bool hasLostNode =
            !_view.Leases.IsSubsetOf(view.Leases) || _view.Nodes.Any(node => view.Find(node.Profile.Id) is null);
        bool hasLeftRelay = _view.HasRelayedHolder && !view.HasRelayedHolder;
        bool hasFirstHost = !_view.Destinations.Any() && view.Destinations.Any();
        _view = view;
        if (hasLostNode || hasLeftRelay)
        {
            _failoverUntil = Now + FailoverMilliseconds;
            foreach (Recipient recipient in _recipients.Values)
                recipient.Activation = null;
            Retransmit([.. _pending.Values]);
        }
        else if (hasFirstHost)
        {
            Retransmit([.. _pending.Values.Where(request => request.BusyReason is not null)]);
        }
    }

    public void OnWithdraw(PendingRequest request) => Finish(request, new Busy("the request was withdrawn"));

    private void Correlate(PendingRequest request)
    {
        _correlations++;
        request.Correlation = _correlations;
        _pending.Add(request.Correlation, request);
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
        if (request.IsCompleted)
            return;
        Invariant.Require(!request.IsOrdered || request.Number > 0, "A call has a number that identifies its copies.");
        // A call that has been accepted needs only its result.
        IRequest body = request is { IsAccepted: true, Body: Invoke { Mode: CallMode.Call } }
            ? new GetResult(request.Key.ToString(), Waits: true)
            : request.Body;
        int patience = IsFailingOver
            ? FailoverRetryMilliseconds
            : RetryMilliseconds << Math.Min(request.Timeouts, MaxDoublings);
        request.IsInFlight = true;
        request.HasReply = false;
        request.Attempt++;
        long previous = Channel.PreviousOf(request);
        bool mayOvertakeCall = SubjectOf(request.Body) is { } call
            ? request.Recipient!.IsUnaccepted(call)
            : request.Body is Invoke { Cancels: not 0 } && previous != 0;
        if (mayOvertakeCall)
            request.LastAttemptBeforeCall = request.Attempt;
        request.RetryAt = Now + patience + TransferMilliseconds(SizeOf(body));
        var envelope = new Request(request.Program, body)
        {
            Correlation = request.Correlation,
            Attempt = request.Attempt,
            Sender = request.Sender,
            Number = request.Number,
            Generation = request.Generation,
            Previous = previous,
            Acknowledged = request.Owner is null ? request.Channel?.Oldest ?? 0 : request.Acknowledged,
            Instance = (body as Invoke)?.Link?.Instance
                ?? (request.IsOrdered || body is BatchRequest ? request.Instance : 0),
            LatestDeletion = request.LatestDeletion ?? 0,
            Creation = request.IsAccepted ? null : request.Creation,
        };
        if (RefusalByOlderNode(request.Program, body) is { } refusal)
            host.Answer(envelope.ReplyWith(refusal));
        else if (request.Recipient!.Activation is { } activation)
            host.SendToActivation(activation, envelope);
        else if (request.Program.Node is { } alias)
            SendToNode(alias, request, envelope);
        else
            host.SendToNode(Rendezvous.HomeOf(request.Program, host.View.Destinations) ?? host.View.Self, envelope);
    }

    /// <summary>
    /// Keeps a request from a node whose release does not know it. A named program can be on any node, or move there,
    /// so its request waits until all have been upgraded.
    /// </summary>
    /// <returns>Null if the request may be sent.</returns>
    private IResponse? RefusalByOlderNode(ProgramId program, IRequest body)
    {
        int level = MessageTypes.LevelOf(body);
        foreach (Peer node in host.View.Everyone)
        {
            if (node.Profile.Level >= level || (program.Node is { } name && name != node.Name))
                continue;
            string need = $"{node.Profile.Alias} needs {Compatibility.Describe(level)}, for this request";
            return program.Node is null ? new Busy($"node {need}") : new Failed(FailureKind.Rejected, $"Node {need}.");
        }
        return null;
    }

    private void SendToNode(string alias, PendingRequest request, Request envelope)
    {
        ClusterView view = host.View;
        Peer? node = view.FindRecipient(alias);
        if (node is { IsReachable: true })
        {
            host.SendToNode(node, envelope with { NodeId = node.Profile.Id });
            return;
        }
        request.BusyReason = $"node {alias} is unreachable";
        bool mayHaveArrived = request.Body is not INodeRequest || request.Attempt > 1;
        // Only the scripts of a node without a lease still matter, so nothing else waits for its removal.
        bool isAboutScript = request.Body is Spawn or not INodeRequest;
        if (node is not null && mayHaveArrived && (isAboutScript || view.HasLease(node)))
            return;
        string problem = node is null ? $"There is no node {alias} in the cluster." : $"Node {alias} is unreachable.";
        host.Answer(envelope.ReplyWith(new Failed(FailureKind.NodeUnavailable, problem)));
    }

    private void Finish(PendingRequest request, IResponse response)
    {
        if (!_pending.Remove(request.Correlation))
            return;
        Progress++;
        request.Complete(response);
        Recipient recipient = request.Recipient!;
        recipient.Remove(request);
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
        host.ScheduleTick(TimeSpan.FromMilliseconds(TickMilliseconds));
    }

    /// <summary>Allows for at least 2 MB per second.</summary>
    private static int TransferMilliseconds(int bytes) => bytes / 2000;

    private static int SizeOf(IRequest body) =>
        body switch
        {
            Invoke invoke => invoke.Arguments.Length,
            Spawn spawn => spawn.Image.Length,
            WriteLine line => line.Line?.Length ?? 0,
            _ => 0,
        };
}
