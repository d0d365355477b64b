using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Decides what becomes of a call, a line or a query for a result: it is new, a duplicate, out of order, or rejected.
/// </summary>
internal sealed class RequestHandler(
    ProgramContext context,
    Inbox inbox,
    Schedule schedule,
    Ending ending,
    ProgramClock clock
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

    /// <summary>
    /// Either a record that accepts the request, or a response, or neither if the requester now waits for a pending
    /// call.
    /// </summary>
    public readonly record struct Decision(JournalRecord? Record, IResponse? Response);

    /// <summary>Returns the key to look up among the stored results before the request can be handled.</summary>
    public CallKey? KeyToLookUp(Request request)
    {
        CallKey? key = request.ResultKey(mayBeRepeated: IsDuplicate(request));
        return key is { } wanted && !inbox.Knows(wanted) ? key : null;
    }

    public bool IsOutOfOrder(Request request) =>
        request.Previous > inbox.Deduplication.Latest(request.Sender)
        && request.Previous > (_latestRetries?.GetValueOrDefault(request.Sender) ?? 0);

    /// <summary>Whether a request is not a repetition of one that the program has accepted.</summary>
    public bool IsNew(Request request, Invoke invoke, CallResult? stored) =>
        invoke.IdempotencyKey is null
            ? !IsDuplicate(request)
            : stored is null && !inbox.Knows(CallKey.Of(0, 0, invoke.IdempotencyKey));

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

    /// <summary>Returns the record by which a message that starts no call is recognized when it is repeated.</summary>
    public JournalRecord RecordForMessage(Request request) =>
        new()
        {
            MessageAccepted = new Call
            {
                Sender = request.Sender,
                Number = request.Number,
                Acknowledged = request.Acknowledged,
                IsFromNamedProgram = request.Body is Invoke { IsFromNamedProgram: true },
                At = clock.Now.ToUnixTimeMilliseconds(),
                Mode = (int)CallMode.OneWay,
            },
        };

    /// <param name="ended">The response to new calls if the program has ended.</param>
    public Decision OnInvoke(DeliveredRequest delivery, Invoke invoke, IResponse? ended)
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
            return Respond(
                new Failed(FailureKind.Rejected, $"The name '{context.Id}' is taken by a program with other source.")
            );
        if (context.Template.ProgramKind != ProgramKind.Service)
        {
            return Respond(
                invoke.Function.Length == 0
                    ? new Done()
                    : new Failed(
                        FailureKind.MissingFunction,
                        $"'{context.Id}' is a script, and has no functions to call. Deploy it as a service.",
                        invoke.Function
                    )
            );
        }
        if (ended is not null)
            return Respond(ended);
        // If the call that ends the program is undone, the program continues.
        if (ending.HasBegun)
            return Respond(new Busy("it is ending"));
        // A call that may close a deadlock must be queued to be found, and a blocked program's queue never shrinks.
        bool isSuspect = invoke.Chain?.Contains(context.Id.Name) == true;
        if (inbox.IsFull(isSuspect ? CallMode.OneWay : invoke.Mode, context.Options.MaxQueuedCalls))
            return Respond(new Busy($"{inbox.Count:N0} calls are queued"));
        // Room for a delayed call may be days away, so Busy would hold up everything behind it.
        if (invoke.DelayMilliseconds > 0 && schedule.Bytes >= Schedule.MaxBytes)
            return Respond(
                new Failed(
                    FailureKind.Rejected,
                    $"The timers and delayed calls of '{context.Id}' exceed {Schedule.MaxBytes:N0} bytes. "
                        + $"Send the call again when some have fired."
                )
            );
        var call = new Call
        {
            Sender = request.Sender,
            Number = request.Number,
            Acknowledged = request.Acknowledged,
            IsFromNamedProgram = invoke.IsFromNamedProgram,
            At = clock.Now.ToUnixTimeMilliseconds(),
            Function = invoke.Function,
            Arguments = invoke.Arguments.ToByteString(),
            Mode = (int)invoke.Mode,
            TraceParent = invoke.TraceParent ?? "",
            IdempotencyKey = invoke.IdempotencyKey ?? "",
            Request = invoke.JsonHash == 0 ? 0 : HashOf(invoke),
            // The key is all that remembers the use of a link, so it must outlast the link.
            KeptFrom = invoke.Link is { Nonce: not 0 } once ? once.ExpiresAt : 0,
            Cause = Causation.ToBytes(invoke.Cause),
            IsRetained = invoke.Mode == CallMode.Send || invoke.IdempotencyKey is not null,
            Due =
                invoke.DelayMilliseconds > 0
                    ? clock.After(TimeSpan.FromMilliseconds(Math.Min(invoke.DelayMilliseconds, MaxDelayMilliseconds)))
                    : 0,
        };
        if (invoke is { Schedule: not 0, Mode: CallMode.OneWay, IdempotencyKey: null })
        {
            call.Schedule = invoke.Schedule;
            call.Overlap = (int)invoke.Overlap;
            if (inbox.Occurrences.MustSkip(call))
                return new Decision(RecordForMessage(request), new Accepted());
        }
        if (invoke.Caller is { } caller)
            call.Caller = caller;
        if (invoke.KeptKeys is { } kept)
            call.Kept = KeptKey.Parser.ParseFrom(kept);
        if (invoke.Chain is { } chain)
            call.Chain.AddRange(chain);
        return new Decision(
            new JournalRecord { CallAccepted = call },
            invoke.Mode == CallMode.Call ? null : new Accepted()
        );
    }

    public Decision OnLine(Request request, WriteLine write, ScriptInput input, IResponse? ended)
    {
        if (IsDuplicate(request))
            return Respond(new Accepted());
        if (context.Template.ProgramKind == ProgramKind.Service)
            return Respond(
                new Failed(
                    FailureKind.Rejected,
                    $"'{context.Id}' is a service, and reads no input. Call one of its functions."
                )
            );
        if (ended is not null)
            return Respond(ended);
        if (input.IsClosed && write.Line is not null)
            return Respond(new Failed(FailureKind.Rejected, $"The input of '{context.Id}' is closed."));
        if (input.IsFull(context.Options.MaxQueuedCalls))
            return Respond(new Busy($"{input.Count:N0} lines are queued"));
        var line = new Line
        {
            Sender = request.Sender,
            Number = request.Number,
            At = clock.Now.ToUnixTimeMilliseconds(),
        };
        if (write.Line is not null)
            line.Text = write.Line.AsStored();
        return new Decision(new JournalRecord { LineAccepted = line }, new Accepted());
    }

    public Decision OnGetResult(DeliveredRequest delivery, GetResult get)
    {
        var key = CallKey.Parse(get.Key);
        if (inbox.FindPending(key) is null)
            return Respond((inbox.FindResult(key) ?? delivery.Stored)?.ToResponse() ?? NotFound());
        if (!get.Waits)
        {
            CallKey? first = inbox.First?.Key;
            return Respond(new Accepted { BlockedBy = first == key ? null : first?.IdempotencyKey });
        }
        if (delivery.Request.Sender == key.Sender)
            inbox.Watch(key);
        inbox.Await(key, delivery);
        return default;
    }

    public Decision OnCancel(CallKey key, CallResult? stored, RuntimeExecutor executor)
    {
        if (inbox.FindPending(key) is not { } call)
            return Respond((inbox.FindResult(key) ?? stored)?.ToResponse() ?? NotFound());
        if (executor.Service.HasStarted(call, executor.Current!))
            return Respond(executor.Service.RequestCancel(call));
        return new Decision(
            new JournalRecord
            {
                CallWithdrawn = new Withdrawal { Key = key.ToString(), At = clock.Now.ToUnixTimeMilliseconds() },
            },
            new Accepted()
        );
    }

    private static Decision Respond(IResponse response) => new(null, response);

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

    private Decision OnDuplicate(DeliveredRequest delivery, Invoke invoke, CallKey key)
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
            return Respond(
                new Failed(
                    FailureKind.IdempotencyConflict,
                    $"The idempotency key '{key.IdempotencyKey}' was already used on '{context.Id}' for "
                        + $"another function or other arguments. Use a new key for a new request."
                )
            );
        }
        if (invoke.Mode == CallMode.Call)
            return OnGetResult(delivery, new GetResult(key.ToString(), Waits: true));
        // A call that is repeated as a send has timed out, and its caller holds the call id.
        bool retains =
            invoke.Mode == CallMode.Send
            && key.IdempotencyKey is null
            && (pending is null ? result is not null : !pending.IsRetained);
        return new Decision(
            retains
                ? new JournalRecord
                {
                    ResultRetained = new CallNumber { Sender = key.Sender, Number = key.Number },
                }
                : null,
            new Accepted()
        );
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
