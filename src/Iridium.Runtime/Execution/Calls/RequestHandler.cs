using Iridium.Runtime.Events;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Decides what becomes of a call, a line or a query for a result: it is new, a duplicate, out of order, or rejected.
/// </summary>
internal sealed class RequestHandler(
    ProgramRuntime runtime,
    ProgramContext context,
    OutputGate gate,
    Inbox inbox,
    InputLines input,
    HostCallBroker host,
    RuntimeExecutor executor
)
{
    /// <summary>Three hundred years. A longer delay would not be a valid date.</summary>
    private const long MaxDelayMilliseconds = 10_000_000_000_000;

    /// <summary>Beyond this, all are forgotten, which costs each only a transmission.</summary>
    private const int MaxRetryingSenders = 1000;

    /// <summary>
    /// For each sender, the number of its latest call that repeated an idempotency key. Such a call is not journaled,
    /// but the sender's next request follows it. Forgetting a number only makes the sender transmit that request again.
    /// </summary>
    private Dictionary<long, long>? _latestRetries;

    /// <summary>Returns the key to look up among the stored results before the request can be handled.</summary>
    public CallKey? KeyToLookUp(Request request)
    {
        CallKey? key = request.ResultKey(mayBeRepeated: IsDuplicate(request));
        return key is { } wanted && !inbox.Knows(wanted) ? key : null;
    }

    /// <summary>
    /// Returns whether a request would change the program. One without a function only waits for the top-level code.
    /// </summary>
    public bool WouldTakeEffect(Request request, CallResult? stored) =>
        request.Body switch
        {
            Invoke invoke => invoke is { Function.Length: > 0, Cancels: 0 } && IsNew(request, invoke, stored),
            WriteLine => !IsDuplicate(request),
            var other => other is Terminate,
        };

    /// <summary>
    /// Handles an <see cref="Invoke"/>, <see cref="WriteLine"/>, <see cref="GetResult"/>, <see cref="CancelCall"/> or
    /// <see cref="Terminate"/>.
    /// </summary>
    public void Handle(DeliveredRequest delivery, DateTimeOffset now)
    {
        Invariant.Require(runtime.IsLive, "Only a live program takes requests.");
        runtime.Journal.Advance(now);
        Request request = delivery.Request;
        bool needsSuccessor =
            executor.IsNameFree
            || (
                request.Body is Invoke { IsOwn: true }
                && executor is { MayStartAgain: true, HasFailedToInitialize: false }
            );
        if (needsSuccessor && TryStartAgain(request, delivery.Stored) is { } notYet)
        {
            runtime.Respond(delivery, notYet);
            return;
        }
        IResponse? ended = executor.EndedResponse;
        IResponse? response = request.Body switch
        {
            _ when ended is null && IsOutOfOrder(request) => new Resend(),
            Invoke { Cancels: not 0 } cancellation => CancelForCaller(request, cancellation, ended is null),
            Invoke invoke => OnInvoke(delivery, invoke, ended),
            WriteLine line => OnLine(request, line, ended),
            GetResult get => OnGetResult(delivery, get),
            CancelCall cancel => OnCancel(CallKey.Parse(cancel.Key), cancel.By, delivery.Stored),
            Terminate { Graceful: { } end, By: var by } when context.IsService => executor.End(end, by),
            Terminate { By: var by } => executor.Terminate(by) || request.Attempt > 1 ? new Done() : ended,
            var other => throw new ArgumentException($"The runtime does not handle {other.GetType().Name}."),
        };
        if (response is not null)
            runtime.Respond(delivery, response);
        if (inbox.HasCancellations || (host.Ending.HasBegun && !executor.HasEnded))
            runtime.Tick(now);
        runtime.Deadlocks.SendProbes();
    }

    /// <summary>Handles an <see cref="Invoke"/> that has an event from the store.</summary>
    /// <param name="catchUp">
    /// Runs what precedes the event. It is accepted only afterward, because that code could fail or end the instance.
    /// </param>
    public void HandleEvent(DeliveredRequest delivery, DateTimeOffset now, Action catchUp)
    {
        runtime.Journal.Advance(now);
        var call = (Invoke)delivery.Request.Body;
        bool isNew = IsNew(delivery.Request, call, delivery.Stored);
        // The program must not take the event by itself while it catches up, or one commit would accept it twice.
        long? starvedSince = host.Events.Starved?.Since;
        host.Events.Starved = null;
        // A task may await this event, and a timer waits for any earlier one. Held back, neither would ever end.
        if (isNew && call.Event!.IsOverQuota && !runtime.HasUnfinishedWork)
        {
            runtime.Respond(delivery, Failed.OverQuota);
            return;
        }
        if (isNew && FindObstacle() is { } obstacle)
        {
            host.Events.NoteRefusal(delivery, starvedSince);
            runtime.Respond(delivery, obstacle);
            return;
        }
        // The row of a copy is gone too, unless an import has brought it back.
        if (!isNew)
            gate.RequireCommit();
        Handle(delivery with { Request = delivery.Request with { Body = EventGate.Bind(call, context.Image) } }, now);
        if (!isNew || inbox.Knows(CallKey.Of(0, 0, call.IdempotencyKey)))
            gate.AcceptEvent(new AcceptedEvent(call.IdempotencyKey!, isNew));

        IResponse? FindObstacle()
        {
            // A successor in the same row keeps the undelivered messages of its predecessor.
            bool needsSuccessor = executor is { HasEnded: true, HasFailedToInitialize: false };
            if (needsSuccessor && TryStartAgain(delivery.Request, delivery.Stored) is { } notYet)
                return notYet;
            if (executor.IsStarting)
                host.Events.StartFor(call);
            catchUp();
            if (executor.HasEnded && (executor.HasFailedToInitialize || call.Function is ""))
                return executor.EndedResponse;
            if (executor.IsStarting)
                return host.Events.AwaitTurn("its top-level code has not succeeded yet");
            if (executor.HasEnded || host.Ending.HasBegun)
                return new Busy(
                    host.AwaitsHost ? "it is ending, and waits for its requests to be answered" : "it is ending"
                );
            if (runtime.Upgrades.IsPending)
                return host.Events.AwaitTurn("it is being upgraded");
            if (FollowsTimer(call.Event!))
                return host.Events.AwaitRead();
            Call? current = runtime.IsInCall ? runtime.RunningCall : null;
            return host.Events.FindObstacle(call, current, isBusy: runtime.IsInCall || executor.WillRun);
        }
    }

    /// <summary>Accepts the <see cref="EventGate.Starved"/> event if its handler would run next.</summary>
    public void TakeStarvedEvent()
    {
        if (host.Events.Starved is not var (delivery, since) || !executor.MayComplete || runtime.Upgrades.IsPending)
            return;
        var call = (Invoke)delivery.Request.Body;
        if (!executor.Service.WouldBeginEvent(call.Event!.PublishedAt, since) || FollowsTimer(call.Event))
            return;
        host.Events.Starved = null;
        if (host.Events.FindObstacle(call, current: null, isBusy: false) is not null)
            return;
        // Its sender has had a refusal. The number would make that sender's earlier requests look accepted.
        delivery = delivery with { Request = delivery.Request with { Number = 0 } };
        if (OnInvoke(delivery, EventGate.Bind(call, context.Image), ended: null, passed: inbox.First) is not Accepted)
            return;
        gate.AcceptEvent(new AcceptedEvent(call.IdempotencyKey!, IsNew: true));
        gate.WakeEvents();
    }

    /// <summary>Drops the results that a request without a number acknowledges, in later replays too.</summary>
    public void Acknowledge(Request request, DateTimeOffset now)
    {
        if (executor.HasEnded || !inbox.Deduplication.KeepsResultBefore(request.Sender, request.Acknowledged))
            return;
        runtime.Journal.Advance(now);
        runtime.Record(RecordForMessage(request with { Number = 0 }));
    }

    /// <summary>Turns a call away in its turn, because its sender's earlier calls may not have arrived.</summary>
    public void Refuse(DeliveredRequest delivery, Failed failure) =>
        runtime.Respond(
            delivery,
            executor.EndedResponse is null && IsOutOfOrder(delivery.Request) ? new Resend() : failure
        );

    /// <summary>Stores a result that belongs to no call. Later responses wait until it is committed.</summary>
    public void KeepResult(CallKey key, CallResult result)
    {
        inbox.Store(key, result);
        gate.RequireCommit();
    }

    /// <param name="ended">The response to new calls if the program has ended.</param>
    /// <param name="passed">The queued call ahead of which an event goes; null for the end of the queue.</param>
    /// <returns>Null if the requester now waits for the result.</returns>
    public IResponse? OnInvoke(DeliveredRequest delivery, Invoke invoke, IResponse? ended, Call? passed = null)
    {
        Request request = delivery.Request;
        var key = CallKey.Of(request.Sender, request.Number, invoke.IdempotencyKey);
        if (!IsNew(request, invoke, delivery.Stored))
            return OnDuplicate(delivery, invoke, key);
        bool isOfOtherSource =
            request.Creation?.SourceHash is { } source
            && !context.Template.HasSource(source)
            && request.Creation.Lineage != context.Template.Lineage;
        if (isOfOtherSource)
            return new Failed(
                FailureKind.Rejected,
                $"The name '{context.Id}' is taken by a program with other source."
            );
        if (!context.IsService)
        {
            string message =
                $"'{context.Id}' is a one-shot program, and has no functions to call. Deploy it as a service.";
            return invoke.Function is ""
                ? new Done()
                : new Failed(FailureKind.MissingFunction, message, invoke.Function);
        }
        if (ended is not null)
            return ended;
        // If the call that ends the program is undone, the program continues.
        if (host.Ending.HasBegun)
            return new Busy("it is ending");
        if (
            invoke is { Event: null, WasTimer: false }
            && !runtime.Upgrades.IsPending
            && host.Events.RefuseCall(invoke.Function) is { } forged
        )
            return forged;
        // A call that may close a deadlock must be queued to be found, and a blocked program's queue never shrinks.
        bool isSuspect = invoke.Chain?.Contains(context.Id.Name) == true;
        if (passed is null && inbox.IsFull(invoke.Mode, isSuspect ? int.MaxValue : context.Options.MaxQueuedCalls))
            return new Busy($"{inbox.Count:N0} calls are queued");
        // Room for a delayed call may be days away, so Busy would hold up everything behind it.
        if (invoke.DelayMilliseconds > 0 && host.Schedule.Bytes >= Schedule.MaxBytes)
            return new Failed(
                FailureKind.Rejected,
                $"The timers and delayed calls of '{context.Id}' exceed {Schedule.MaxBytes:N0} bytes. "
                    + $"Send the call again when some have fired."
            );
        var call = new Call
        {
            Sender = request.Sender,
            Number = request.Number,
            Acknowledged = request.Acknowledged,
            IsFromNamedProgram = invoke.IsFromNamedProgram,
            WasTimer = invoke.WasTimer,
            At = runtime.Now.ToUnixTimeMilliseconds(),
            Function = invoke.Function,
            Arguments = invoke.Arguments.ToByteString(),
            Mode = (int)invoke.Mode,
            TraceParent = invoke.TraceParent ?? "",
            IdempotencyKey = invoke.IdempotencyKey ?? "",
            Request = invoke.JsonHash == 0 ? 0 : HashOf(invoke),
            // The key is all that remembers the use of a link, so it must outlast the link.
            KeptFrom = invoke.Link is { Nonce: not 0 } once ? once.ExpiresAt : 0,
            Cause = Causation.ToBytes(invoke.Cause),
            AwaitsVersion = runtime.Upgrades.AwaitedVersion,
            IsRetained = invoke.Mode == CallMode.Send || invoke.IdempotencyKey is not null,
            Due =
                invoke.DelayMilliseconds > 0
                    ? runtime.Journal.Clock.After(
                        TimeSpan.FromMilliseconds(Math.Min(invoke.DelayMilliseconds, MaxDelayMilliseconds))
                    )
                    : 0,
        };
        if (invoke is { Schedule: not 0, Mode: CallMode.OneWay, IdempotencyKey: null })
        {
            call.Schedule = invoke.Schedule;
            call.Overlap = (int)invoke.Overlap;
            if (inbox.Occurrences.MustSkip(call))
                return Accept(RecordForMessage(request));
        }
        if (invoke.Caller is { } caller)
            call.Caller = caller;
        if (invoke.KeptKeys is { } kept)
            call.Kept = KeptKey.Parser.ParseFrom(kept);
        if (invoke.Chain is { } chain)
            call.Chain.AddRange(chain);
        if (call.Due > 0)
            runtime.Journal.RecordTime();
        EventGate.Mark(call, invoke);
        call.Event?.Passes = $"{passed?.Key}";
        if (invoke.IsFromInbox)
            call.Run = ProgramRun.KeyOf(call.IdempotencyKey);
        runtime.Record(new JournalRecord { CallAccepted = call });
        if (invoke.IsFromInbox)
            gate.AcceptEvent(new AcceptedEvent(call.IdempotencyKey, IsNew: true));
        if (invoke.Mode != CallMode.Call)
            return new Accepted();
        inbox.Await(call.Key, delivery);
        return null;
    }

    public IResponse OnCancel(CallKey key, string by, CallResult? stored)
    {
        if (inbox.FindPending(key) is not { } call)
            return (inbox.FindResult(key) ?? stored)?.ToResponse() ?? NotFound();
        if (executor.Service.HasStarted(call, executor.Current!))
            return executor.Service.RequestCancel(call, by);
        var withdrawal = new Withdrawal { Key = key.ToString(), At = runtime.Now.ToUnixTimeMilliseconds() };
        return Accept(new JournalRecord { CallWithdrawn = withdrawal });
    }

    /// <summary>Returns whether a timer that was due before an event still waits for a read of the inbox.</summary>
    private bool FollowsTimer(EventMark mark) =>
        runtime.AwaitsEvents(mark.PublishedAt < runtime.Now ? mark.PublishedAt : runtime.Now);

    private IResponse OnLine(Request request, WriteLine write, IResponse? ended)
    {
        if (IsDuplicate(request))
            return new Accepted();
        if (context.IsService)
            return new Failed(
                FailureKind.Rejected,
                $"'{context.Id}' is a service, and reads no input. Call one of its functions."
            );
        if (ended is not null)
            return ended;
        if (input.IsClosed && write.Line is not null)
            return new Failed(FailureKind.Rejected, $"The input of '{context.Id}' is closed.");
        if (input.IsFull(context.Options.MaxQueuedCalls))
            return new Busy($"{input.Count:N0} lines are queued");
        var line = new Line
        {
            Sender = request.Sender,
            Number = request.Number,
            At = runtime.Now.ToUnixTimeMilliseconds(),
        };
        if (write.Line is not null)
            line.Text = write.Line.AsStored();
        return Accept(new JournalRecord { LineAccepted = line });
    }

    private IResponse? OnGetResult(DeliveredRequest delivery, GetResult get)
    {
        var key = CallKey.Parse(get.Key);
        if (inbox.FindPending(key) is null)
            return (inbox.FindResult(key) ?? delivery.Stored)?.ToResponse() ?? NotFound();
        if (!get.Waits)
            return new Accepted();
        if (delivery.Request.Sender == key.Sender)
            inbox.Watch(key);
        inbox.Await(key, delivery);
        return null;
    }

    /// <summary>Starts an instance whose name is free again, if the request is a new call that may create it.</summary>
    /// <returns>The response if the request must be repeated first; otherwise null.</returns>
    private IResponse? TryStartAgain(Request request, CallResult? stored)
    {
        if (
            request is not { Creation: not null, Body: Invoke { Cancels: 0 } invoke }
            || !IsNew(request, invoke, stored)
        )
            return null;
        if (IsOutOfOrder(request))
            return new Resend();
        // The store must have seen the end, because that notifies the watchers.
        if (gate.NeedsCommit)
            return new Busy("it is being deleted");
        runtime.Record(new JournalRecord { Restarted = true });
        return null;
    }

    /// <summary>
    /// Handles <see cref="Invoke.Cancels"/>. The outcome is the response to the cancelled call itself.
    /// </summary>
    /// <param name="isInOrder">
    /// False while the program rejects calls. The message's number is then not recorded, because it would make earlier
    /// calls look accepted.
    /// </param>
    private IResponse CancelForCaller(Request request, Invoke cancellation, bool isInOrder)
    {
        var key = CallKey.Of(request.Sender, cancellation.Cancels, null);
        bool isNew = IsNew(request, cancellation, stored: null);
        if (isNew && cancellation is { Probe: not 0, Chain: [_, ..] path })
            runtime.Deadlocks.FollowProbe(key, cancellation.Probe, path);
        else if (isNew && cancellation.Chain is { } chain)
            runtime.Deadlocks.ExtendChain(key, chain);
        else if (isNew && !cancellation.IsInquiry)
            OnCancel(key, "its caller", stored: null);
        if (isNew && isInOrder)
            runtime.Record(RecordForMessage(request));
        return cancellation.IsInquiry && !OutlastsCancellation(key) ? new Done() : new Accepted();
    }

    /// <summary>
    /// Whether a cancelled call is still running. It does not count as such while the program has yet to run up to the
    /// cancellation, as after an outage.
    /// </summary>
    private bool OutlastsCancellation(CallKey key) =>
        inbox.FindPending(key) is { } call && !(inbox.IsCancellationRequested(call) && executor.WillRun);

    private bool IsOutOfOrder(Request request) =>
        request.Previous > inbox.Deduplication.Latest(request.Sender)
        && request.Previous > (_latestRetries?.GetValueOrDefault(request.Sender) ?? 0);

    /// <summary>Whether a request is not a repetition of one that the program has accepted.</summary>
    private bool IsNew(Request request, Invoke invoke, CallResult? stored) =>
        invoke.IdempotencyKey is null
            ? !IsDuplicate(request)
            : stored is null && !inbox.Knows(CallKey.Of(0, 0, invoke.IdempotencyKey));

    /// <summary>Returns the record by which a message that starts no call is recognized when it is repeated.</summary>
    private JournalRecord RecordForMessage(Request request) =>
        new()
        {
            MessageAccepted = new Call
            {
                Sender = request.Sender,
                Number = request.Number,
                Acknowledged = request.Acknowledged,
                IsFromNamedProgram = request.Body is Invoke { IsFromNamedProgram: true },
                At = runtime.Now.ToUnixTimeMilliseconds(),
                Mode = (int)CallMode.OneWay,
            },
        };

    private Accepted Accept(JournalRecord record)
    {
        runtime.Record(record);
        return new Accepted();
    }

    /// <summary>
    /// The lower half identifies a call by its converted arguments, and the upper half by its JSON if it has any.
    /// Either shows a repetition, because the same JSON is converted differently once an upgrade has changed a hint.
    /// </summary>
    private static ulong HashOf(Invoke invoke)
    {
        if (invoke.Link is { Nonce: not 0 and var nonce })
            return (ulong)nonce;
        ulong converted = Call.HashOf(invoke.Function, invoke.Arguments);
        return invoke.JsonHash == 0 ? converted : ((ulong)invoke.JsonHash << 32) | (uint)converted;
    }

    private static bool SharesHalf(ulong one, ulong other) => one >> 32 == other >> 32 || (uint)one == (uint)other;

    private bool IsDuplicate(Request request) => request.Number <= inbox.Deduplication.Latest(request.Sender);

    private IResponse? OnDuplicate(DeliveredRequest delivery, Invoke invoke, CallKey key)
    {
        Call? pending = inbox.FindPending(key);
        CallResult? result = inbox.FindResult(key) ?? delivery.Stored;
        if (key.IdempotencyKey is not null)
            NoteRetry(delivery.Request);
        bool reusesKey =
            key.IdempotencyKey is not null
            && result is not { IsCorrupt: true }
            && !SharesHalf(HashOf(invoke), pending is null ? result!.Request : pending.RequestHash);
        if (reusesKey)
        {
            return new Failed(
                FailureKind.IdempotencyConflict,
                $"The idempotency key '{key.IdempotencyKey}' was already used on '{context.Id}' for "
                    + $"another function or other arguments. Use a new key for a new request."
            );
        }
        if (invoke.Mode == CallMode.Call)
            return OnGetResult(delivery, new GetResult(key.ToString(), Waits: true));
        // A call that is repeated as a send has timed out, and its caller holds the call id.
        bool retains =
            invoke.Mode == CallMode.Send
            && key.IdempotencyKey is null
            && (pending is null ? result is not null : !pending.IsRetained);
        var number = new CallNumber { Sender = key.Sender, Number = key.Number };
        return retains ? Accept(new JournalRecord { ResultRetained = number }) : new Accepted();
    }

    private void NoteRetry(Request request)
    {
        if (_latestRetries is null || _latestRetries.Count > MaxRetryingSenders)
            _latestRetries = [];
        _latestRetries[request.Sender] = Math.Max(_latestRetries.GetValueOrDefault(request.Sender), request.Number);
    }

    private Failed NotFound() =>
        new(
            FailureKind.CallNotFound,
            $"'{context.Id}' has no such call, or its result has expired (iridium.store.result-retention)."
        );
}
