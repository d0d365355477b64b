using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Routing;

/// <summary>Stands for an activation that numbers its own requests.</summary>
internal sealed class RequestOwner
{
    /// <summary>
    /// Whether a transmitter has lost one of them. No later one may be transmitted: it would overtake the lost one,
    /// which the recipient would then take for a duplicate when the next activation repeats it.
    /// </summary>
    public bool HasLostRequest { get; set; }
}

/// <summary>
/// A request from its submission to its final response. After submission only its <see cref="TransmitterMachine"/>
/// changes it.
/// </summary>
internal sealed class PendingRequest(ProgramId program, IRequest body)
{
    private readonly TaskCompletionSource<IResponse> _completion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private HashSet<PendingRequest>? _retries;

    public ProgramId Program => program;

    public IRequest Body { get; set; } = body;

    /// <remarks>A cancellation has none, because it would bring back a callee that was deleted.</remarks>
    public Creation? Creation { get; init; } = body is Invoke { Cancels: 0 } ? Creation.FromDeployment : null;

    /// <summary>What the journal of the sending program knows about the recipient.</summary>
    public Addressee? Addressee
    {
        init
        {
            LatestDeletion = value?.LatestDeletion;
            HasOtherCopies = value is { IsRepeated: true };
            Instance = value?.Instance ?? 0;
        }
    }

    /// <summary>Its <see cref="Request.LatestDeletion"/>; null if its node knew of none.</summary>
    public long? LatestDeletion { get; set; }

    /// <summary>Whether an earlier activation of its sender may have transmitted it.</summary>
    public bool HasOtherCopies { get; private init; }

    /// <summary>How many of its transmissions, from the first on, are known not to have been accepted.</summary>
    public int RefusedAttempts { get; set; }

    /// <summary>Whether none of its copies has been accepted, or can still be.</summary>
    public bool HasNeverRun => RefusedAttempts == Attempt && !HasOtherCopies;

    /// <summary>When its transmitter got it, in milliseconds of the node's monotonic clock.</summary>
    public long SubmittedAt { get; set; }

    /// <summary>The activation that numbers the request; null if the node does.</summary>
    public RequestOwner? Owner { get; init; }

    public long Sender { get; set; }

    public long Number { get; set; }

    /// <summary>For an <see cref="Owner"/>'s request: its <see cref="Request.Acknowledged"/>.</summary>
    public long Acknowledged { get; init; }

    /// <inheritdoc cref="Request.Generation"/>
    public long? Generation { get; init; }

    /// <summary>Whether <see cref="Busy"/> is final.</summary>
    public bool FailsWhenBusy { get; init; }

    /// <summary>Whether <see cref="Busy.IsSuspended"/> is final, as it is for a client's request.</summary>
    public bool FailsWhenSuspended { get; set; }

    /// <summary>
    /// Called on the transmitter's thread when the request gets its <see cref="Instance"/>, or its watch.
    /// </summary>
    public Action<PendingRequest>? WhenAccepted { get; init; }

    /// <summary>
    /// Called on the transmitter's thread when a send has a new reason to wait for an operator. Null for a request
    /// that has no run to list the reason in.
    /// </summary>
    public Action<string>? WhenHeld { get; init; }

    /// <summary>Keeps the order of final responses, which continuations of <see cref="Response"/> do not.</summary>
    public Action<IResponse>? WhenCompleted { get; init; }

    /// <summary>The meter of the client's request that has made this one; null if there is none.</summary>
    public RequestMeter? Meter { get; } = RequestMeter.Current;

    /// <summary>Where a large response from another node waits for room; null if it need not.</summary>
    public ByteWindow? Window { get; set; }

    /// <summary>Released with the final response.</summary>
    public IDisposable? Permit { get; set; }

    public Task<IResponse> Response => _completion.Task;

    public bool IsCompleted => Response.IsCompleted;

    /// <summary>Why the recipient last said that it was busy.</summary>
    public string? BusyReason
    {
        get => Original?.BusyReason ?? field;
        set;
    }

    /// <summary>
    /// The earlier call with the same idempotency key that this one has merged into. This one is never transmitted, and
    /// gets that call's response.
    /// </summary>
    public PendingRequest? Original { get; private set; }

    /// <summary>Whether a client has stopped waiting for it.</summary>
    public bool HasTimedOut { get; set; }

    /// <summary>Whether the caller of a call with an idempotency key has stopped waiting.</summary>
    public bool IsDetached { get; set; }

    /// <summary>
    /// Set by a caller that stops waiting. It completes if the transmitter learns of that before the final response.
    /// </summary>
    public TaskCompletionSource? Detachment { get; set; }

    /// <summary>Whether the latest transmission has had a reply.</summary>
    public bool HasReply { get; set; }

    /// <summary>How many transmissions in a row have had no reply in time.</summary>
    public int Timeouts { get; set; }

    /// <summary>How many transmissions have had the reply <see cref="Resend"/> since it was last accepted.</summary>
    public int Resends { get; set; }

    public long Correlation { get; set; }

    public int Attempt { get; set; }

    /// <summary>For a request about a call: its latest attempt that was sent before that call was accepted.</summary>
    public int LastAttemptBeforeCall { get; set; }

    /// <summary>When to transmit it again, in milliseconds of the node's monotonic clock.</summary>
    public long RetryAt { get; set; }

    public bool IsInFlight { get; set; }

    /// <summary>The instance that has accepted it; 0 until then.</summary>
    public long Instance { get; set; }

    public bool IsAccepted { get; set; }

    /// <inheritdoc cref="Accepted.WakesCaller"/>
    public bool WakesCaller { get; set; }

    public Recipient? Recipient { get; set; }

    /// <summary>Null if it is not ordered.</summary>
    public Channel? Channel { get; set; }

    public LinkedListNode<PendingRequest>? InChannel { get; set; }

    public LinkedListNode<PendingRequest>? InUnaccepted { get; set; }

    /// <summary>Whether it changes the program, and so is deduplicated and kept in order.</summary>
    public bool IsOrdered => Body is Invoke or WriteLine;

    /// <summary>Whether another response follows <see cref="Accepted"/>.</summary>
    public bool AwaitsResult =>
        (!IsDetached || _retries is { Count: > 0 })
        && Body is Invoke { Mode: CallMode.Call } or GetResult { Waits: true } or ReadUpdates;

    /// <summary>Whether its program has answered the latest transmission by saying that it takes time.</summary>
    public bool IsParked =>
        HasReply && Resends == 0 && (Body is Terminate ? BusyReason is not null : IsAccepted && BusyReason is null);

    /// <summary>The idempotency key by which a client's retries can merge into it; otherwise null.</summary>
    public string? MergeKey => Owner is null && !FailsWhenBusy ? (Body as Invoke)?.IdempotencyKey : null;

    public CallKey Key => CallKey.Of(Sender, Number, (Body as Invoke)?.IdempotencyKey);

    public CallId CallId => new(Program.Name, Key.ToString());

    /// <summary>Returns whether a call with the same idempotency key asks for the same as this one.</summary>
    public bool IsRepeatedBy(PendingRequest retry) =>
        Body is Invoke first
        && retry.Body is Invoke second
        && first.Mode == second.Mode
        && first.IsJson == second.IsJson
        && first.Link?.Nonce == second.Link?.Nonce
        && first.Function == second.Function
        && first.Arguments.AsSpan().SequenceEqual(second.Arguments)
        && Creation == retry.Creation;

    /// <summary>
    /// Completes when the client's request that has waited for this one may continue. A program can answer thousands at
    /// once, and they must not all run ahead of other tenants.
    /// </summary>
    public Task ResumeAsync() => Meter?.TakePermitAsync() ?? Task.CompletedTask;

    public void Merge(PendingRequest retry)
    {
        retry.Original = this;
        (_retries ??= []).Add(retry);
    }

    /// <summary>Ends a retry whose caller has stopped waiting. This request is still delivered.</summary>
    public void Dismiss(PendingRequest retry)
    {
        _retries!.Remove(retry);
        retry.Complete(new Accepted());
    }

    public Failed SuspendedFailure(Busy busy)
    {
        string doubt = Body is Invoke && Attempt > 1 ? $" The call may have been accepted; its id is {CallId}." : "";
        return new Failed(FailureKind.Suspended, $"{char.ToUpperInvariant(busy.Reason[0])}{busy.Reason[1..]}.{doubt}");
    }

    /// <summary>Fails a request that its transmitter cannot continue. That ends the activation that owns it.</summary>
    public void Lose()
    {
        const string Reason = "This node is shutting down, or has had an error. The outcome of the request is unknown.";
        Owner?.HasLostRequest = true;
        Complete(new Failed(FailureKind.NodeUnavailable, Reason));
    }

    public void Complete(IResponse response)
    {
        Permit?.Dispose();
        if (_completion.TrySetResult(response))
            WhenCompleted?.Invoke(response);
        if (_retries is null)
            return;
        foreach (PendingRequest retry in _retries)
            retry.Complete(response);
        _retries.Clear();
    }
}
