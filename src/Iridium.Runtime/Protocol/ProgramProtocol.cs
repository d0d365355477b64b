using System.Collections.Immutable;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Files;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Signatures;
using Iridium.Runtime.Batches;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Protocol;

/// <summary>
/// The envelope of every request to a program or a node. Its sender repeats it until it gets a final
/// <see cref="Reply"/>.
/// </summary>
/// <param name="Program">The recipient. For an <c>INodeRequest</c> its name is empty.</param>
internal sealed record Request(ProgramId Program, IRequest Body) : IIridiumMessage
{
    /// <summary>Identifies the request within its transmitter.</summary>
    public long Correlation { get; init; }

    /// <summary>Counts transmissions, from 1.</summary>
    public int Attempt { get; init; }

    /// <summary>The node or program instance that numbers the request.</summary>
    public long Sender { get; init; }

    /// <summary>Ascends for each sender, with gaps. The recipient deduplicates calls and lines by it.</summary>
    public long Number { get; init; }

    /// <summary>
    /// The number that the recipient must have accepted before this request; 0 for none. This keeps pipelined requests
    /// in order.
    /// </summary>
    public long Previous { get; init; }

    /// <summary>The sender needs no result of a call below this number.</summary>
    public long Acknowledged { get; init; }

    /// <summary>
    /// The instance that has accepted the request, so that a successor of the same name does not run it again;
    /// otherwise 0.
    /// </summary>
    public long Instance { get; init; }

    /// <summary>
    /// The number of the latest deletion that the sender knew of when it made the request. If the recipient's name has
    /// been deleted since, a copy may have run before that, although the sender has had no reply.
    /// </summary>
    public long LatestDeletion { get; init; }

    /// <summary>
    /// For a durable program's request: the generation of the store that has the request's causes. If the store has
    /// gone back in time since, they may be lost, and the request must have no effect.
    /// </summary>
    public long? Generation { get; init; }

    /// <summary>How to create the program if it does not exist; null if it must not be created.</summary>
    public Creation? Creation { get; init; }

    /// <summary>
    /// For a request to a node or to one of its scripts: the id of that node; otherwise 0. A node that restarts at the
    /// same address gets messages for its predecessor until that has been removed.
    /// </summary>
    public long NodeId { get; init; }

    /// <summary>How often NodeActors have passed this transmission on.</summary>
    public int Hops { get; init; }

    /// <summary>
    /// The id of a node that has passed it on although the catalog names that node as the program's owner; otherwise 0.
    /// </summary>
    public long ReleasedBy { get; init; }

    /// <summary>The nodes that have passed it on because of their host functions; null if none has.</summary>
    public Declined? Declined { get; init; }

    /// <summary>
    /// Returns the key under which the store may have this request's result; null if it cannot have one.
    /// </summary>
    /// <param name="mayBeRepeated">Whether the program may have accepted the request before.</param>
    public CallKey? ResultKey(bool mayBeRepeated) =>
        Body switch
        {
            Invoke { IdempotencyKey: { } key } => CallKey.Of(0, 0, key),
            Invoke { Mode: CallMode.Call } when mayBeRepeated => CallKey.Of(Sender, Number, null),
            GetResult get => CallKey.Parse(get.Key),
            CancelCall cancel => CallKey.Parse(cancel.Key),
            BatchRequest batch => BatchRequest.ReceiptKeyOf(batch.Job),
            _ => null,
        };

    /// <summary>Whether it comes from <c>start()</c>, which takes over the name of a service that has ended.</summary>
    public bool ReplacesEnded(ProgramKind ended) =>
        Body is Invoke && Creation?.Template is not null && ended == ProgramKind.Service;

    public Reply ReplyWith(IResponse body, long instance = 0) =>
        new(Correlation, Attempt, body, instance) { Tenant = Program.Tenant };
}

/// <param name="Nodes">The ids of those that cannot serve the version which a program should be on.</param>
/// <param name="Fallback">One of them that can serve the version which it is on; 0 if there is none.</param>
internal sealed record Declined(ImmutableArray<long> Nodes, long Fallback);

/// <param name="Instance">
/// Not 0 if the sender is the program's VmActor, which later requests can then address directly. It is the id under
/// which the program sends, because that survives an export.
/// </param>
internal sealed record Reply(long Correlation, int Attempt, IResponse Body, long Instance) : IIridiumMessage
{
    /// <summary>
    /// The latest deletion that the program's node knows of; null if no program has replied. A caller that is told of a
    /// successor thus also learns of the deletion before it.
    /// </summary>
    public long? LatestDeletion { get; init; }

    /// <summary>Whose memory a large reply uses until the other node has fetched it.</summary>
    public string Tenant { get; init; } = "";
}

internal interface IRequest : IIridiumMessage;

internal interface IResponse : IIridiumMessage;

internal static class ResultSize
{
    /// <summary>From this size on, a result waits in its worker until the node has room for it.</summary>
    public const int Large = 64 << 10;

    /// <summary>Returns the bytes of a response that a program chooses.</summary>
    public static long Of(IResponse response) =>
        response switch
        {
            Returned returned => returned.Value.Length,
            Failed failed => sizeof(char) * ((long)failed.Message.Length + failed.Type.Length + failed.Traceback.Length)
                + (failed.Exception?.Length ?? 0),
            _ => 0,
        };
}

/// <summary>Who needs a call's result.</summary>
internal enum CallMode
{
    /// <summary>The sender waits for it.</summary>
    Call,

    /// <summary>The sender waits until the call is committed. The result is retained under its call id.</summary>
    Send,

    /// <summary>The sender waits until the call is committed. The result is discarded.</summary>
    OneWay,
}

/// <summary>
/// Calls a function, creating the instance if necessary. The reply is <see cref="Returned"/>, <see cref="Accepted"/> or
/// <see cref="Failed"/>.
/// </summary>
/// <param name="Function">Empty to wait only for the top-level code.</param>
internal sealed record Invoke(string Function, byte[] Arguments, CallMode Mode) : IRequest
{
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Whether <see cref="Arguments"/> is JSON, which the worker converts by the function's type hints before the
    /// program accepts the call.
    /// </summary>
    public bool IsJson { get; init; }

    /// <summary>
    /// Whether it starts a failed timer or send anew. Like an event, it has a queued run and a row in the inbox
    /// under its <see cref="IdempotencyKey"/>.
    /// </summary>
    public bool IsFromInbox { get; init; }

    /// <summary>Whether that call has failed under the program's own name. Then it also starts a successor.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Whether that call was the program's own timer, and so reaches the same functions as a timer.</summary>
    public bool WasTimer { get; init; }

    /// <summary>For a converted call with an idempotency key: a hash of its JSON. Otherwise 0.</summary>
    public uint JsonHash { get; init; }

    /// <summary>
    /// The programs that are blocked on this call, for deadlock detection. Together with <see cref="Cancels"/>, nothing
    /// is cancelled: they have begun to wait for that earlier call.
    /// </summary>
    public string[]? Chain { get; init; }

    /// <summary>
    /// If not 0, the message looks for a deadlock behind the call in <see cref="Cancels"/>. Its <see cref="Chain"/> is
    /// the path that it has taken, and the first program of that is blocked on its call of this number.
    /// </summary>
    public long Probe { get; init; }

    /// <summary>A program that may be passivated while it awaits the result, and must then be woken for it.</summary>
    public string? Caller { get; init; }

    /// <summary>Whether the sender has a catalog row, which shows whether it can still repeat the request.</summary>
    public bool IsFromNamedProgram { get; init; }

    public long DelayMilliseconds { get; init; }

    /// <summary>
    /// If not 0, nothing is called: the sender cancels its call of this number. As a one-way call, a cancellation is
    /// durable, follows the call that it cancels, and takes effect once.
    /// </summary>
    public long Cancels { get; init; }

    /// <summary>
    /// Whether the call in <see cref="Cancels"/> was cancelled earlier, and the sender only asks whether to stop
    /// waiting for it. The response is <see cref="Accepted"/> if so, and <see cref="Done"/> if the call's result may be
    /// on its way.
    /// </summary>
    public bool IsInquiry { get; init; }

    /// <summary>The number of the sender's schedule whose occurrence this is; otherwise 0.</summary>
    public long Schedule { get; init; }

    /// <summary>What the recipient does if the previous occurrence of <see cref="Schedule"/> has not ended.</summary>
    public Overlap Overlap { get; init; }

    /// <summary>
    /// Identifies the host call or timer of another program that has made this call; empty for a client's call. The
    /// idempotency keys of the callee's host calls come from it.
    /// </summary>
    public Guid Cause { get; init; }

    /// <summary>For a call that a retry makes anew, the serialized idempotency keys of its earlier attempt.</summary>
    public byte[]? KeptKeys { get; init; }

    /// <summary>The W3C <c>traceparent</c> of the call, if it is sampled.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The depth of the events that the call causes.</summary>
    public int Depth { get; init; }

    /// <summary>Null unless it takes an event to its handler.</summary>
    public EventMark? Event { get; init; }

    /// <summary>Null unless somebody has used a link.</summary>
    public LinkUse? Link { get; init; }
}

/// <param name="Position">The instance has no event before this position in the inbox.</param>
/// <param name="IsSerial">Whether the handler's next event waits for it, and all events wait after its failure.</param>
internal sealed record EventMark(long Position, bool IsSerial)
{
    /// <summary>When the event was stored. Later timers wait for it.</summary>
    public DateTimeOffset PublishedAt { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>The version from which the handler was chosen.</summary>
    public int Version { get; init; }

    /// <summary>A hash of that version's handlers.</summary>
    public long Handlers { get; init; }

    /// <summary>Whether the sender knows of no earlier attempt to deliver it. It is only a hint.</summary>
    public bool IsFirstAttempt { get; init; }

    /// <summary>Whether its tenant may start no run, so that only an instance with unfinished work takes it.</summary>
    public bool IsOverQuota { get; init; }

    /// <summary>The message with which the call fails instead of starting; otherwise null.</summary>
    public string? Refusal { get; init; }

    /// <summary>Whether it takes the place of an earlier run. Someone has asked for it, so it is no loop.</summary>
    public bool IsRedelivered { get; init; }

    /// <summary>The signature of the stored event, once the arguments are the handler's; otherwise null.</summary>
    public string? Signature { get; init; }
}

/// <summary>What a link allows its call. The program checks it again, because the call can be late.</summary>
/// <param name="Instance">As in <see cref="Request.Instance"/>.</param>
/// <param name="Restarts">How many instances that row has had before the link's.</param>
/// <param name="ExpiresAt">Unix milliseconds.</param>
/// <param name="Nonce">
/// 0 unless the link is for one use. It then stands for the arguments under the idempotency key, so that a copy of this
/// use is a repetition, and any other use a conflict.
/// </param>
internal sealed record LinkUse(long Instance, int Restarts, long ExpiresAt, LinkArguments Arguments, long Nonce)
{
    /// <param name="run">The number of the program's current run.</param>
    /// <returns>Null if the program may accept the call.</returns>
    public Failed? FindRefusal(int run, DateTimeOffset now) =>
        run == Restarts + 1 && now.ToUnixTimeMilliseconds() < ExpiresAt
            ? null
            : new Failed(FailureKind.Ended, "The link has expired, or its instance has ended.");
}

/// <summary>Has a program's open failures read again. The reply is <see cref="Done"/>.</summary>
internal sealed record FailuresClosed : IRequest;

/// <summary>How to create a program that does not exist.</summary>
/// <param name="Template">The hash of its template; null to use the deployment of its name.</param>
/// <param name="Node">The alias of its preferred node.</param>
/// <param name="SourceHash">With a template: an existing program must have the same source.</param>
internal sealed record Creation(string? Template, string? Node, string? SourceHash = null)
{
    public static Creation FromDeployment { get; } = new(null, null);

    /// <summary>
    /// With a template: an existing program may also be any version of this module of a deployment, as
    /// <c>deployment/module</c>.
    /// </summary>
    public string? Lineage { get; init; }

    /// <summary>Identifies a call of <c>start()</c> in all its repetitions; otherwise 0.</summary>
    public long StartId { get; init; }

    /// <summary>Null unless a named program starts it.</summary>
    public Parentage? Parent { get; init; }
}

/// <summary>Which program has started another.</summary>
/// <param name="NameHash">A hash of the parent's name, which can be personal data and must not outlast it.</param>
/// <param name="Sender">The parent's id as a sender, if it has given the child no name; otherwise null.</param>
internal sealed record Parentage(long NameHash, long? Sender)
{
    /// <summary>The id of the parent's row. Only the child's creation has it.</summary>
    public long Instance { get; init; }
}

/// <param name="Line">Null closes the input.</param>
internal sealed record WriteLine(string? Line) : IRequest;

/// <summary>
/// The reply is the call's result, <see cref="Accepted"/> while it is pending, or a <see cref="Failed"/>.
/// </summary>
/// <param name="Key">A <see cref="CallId.Key"/>.</param>
/// <param name="Waits">Whether the result follows <see cref="Accepted"/> when there is one.</param>
internal sealed record GetResult(string Key, bool Waits) : IRequest;

/// <summary>
/// The reply is <see cref="Accepted"/> if the call was pending, its result if it had one, or a <see cref="Failed"/>.
/// </summary>
/// <param name="Key">A <see cref="CallId.Key"/>.</param>
/// <param name="By">Who asks, as the reason of the call's run names them.</param>
internal sealed record CancelCall(string Key, string By = "its caller") : IRequest;

/// <summary>
/// Evaluates a Python expression on a copy of the program. The reply is <see cref="Returned"/> or <see cref="Failed"/>.
/// </summary>
internal sealed record Query(string Expression) : IRequest;

internal sealed record Inspect(int TraceInstructions) : IRequest
{
    /// <summary>The program runs these one by one, within a single step.</summary>
    public const int MaxTrace = 100;
}

/// <summary>The reply is <see cref="Variables"/>.</summary>
internal sealed record ReadVariables(VariableQuery Query) : IRequest;

/// <summary>Ends a program, by default at once. The reply is <see cref="Done"/>, or how it had ended before.</summary>
internal sealed record Terminate : IRequest
{
    /// <summary>Null unless another program has called <c>end()</c>, which lets a service run its cleanup.</summary>
    public GracefulEnd? Graceful { get; init; }

    /// <inheritdoc cref="CancelCall.By"/>
    public string By { get; init; } = "";
}

/// <param name="Cause">Identifies the request, so that a repetition does not end the program's successor.</param>
/// <param name="FreesName">Whether the next call starts an instance again, without its state.</param>
/// <param name="Waits">Whether the reply is <see cref="Busy"/> until the program has ended.</param>
internal sealed record GracefulEnd(Guid Cause, bool FreesName, bool Waits);

/// <summary>Activates a passivated program. The reply is <see cref="Done"/> when its owner is committed.</summary>
internal sealed record Wake : IRequest;

/// <summary>
/// Tells a program that one of its pending calls has been decided. The reply is <see cref="Done"/>. From then on the
/// program is not idle until it has the decision, so even after a crash it needs no further message.
/// </summary>
/// <param name="Number">The number of the host call.</param>
internal sealed record CheckHostCall(long Number) : IRequest;

/// <summary>
/// Tells a program that a call which it has made has ended. Its activation asks for the result by itself. The reply is
/// <see cref="Busy"/> until the program has committed that, because it could still be passivated without it.
/// </summary>
/// <param name="Message">The number of the call.</param>
internal sealed record CheckCall(long Message) : IRequest;

/// <summary>
/// Upgrades a program now if it can be, even to a version that it has rejected. The reply is its
/// <c>Descriptions</c> afterward.
/// </summary>
internal sealed record Upgrade : IRequest;

/// <summary>The request is committed. It is final unless the sender waits for a result.</summary>
internal sealed record Accepted : IResponse
{
    /// <summary>Whether the store has a watch that wakes the <see cref="Invoke.Caller"/> when the call ends.</summary>
    public bool WakesCaller { get; init; }
}

internal sealed record Done : IResponse;

/// <summary>An event was not accepted, because its instance stays on a version that has other handlers.</summary>
internal sealed record OnOtherVersion(int Version) : IResponse;

/// <summary>The request was not accepted, and should be repeated after a delay.</summary>
internal sealed record Busy(string Reason) : IResponse
{
    /// <summary>
    /// Whether the program waits for an operator to resume it. A client is told so, and another program keeps waiting.
    /// </summary>
    public bool IsSuspended { get; init; }

    /// <summary>Whether the program exists. The request is then meant for it, and not for a successor.</summary>
    public bool HasMetProgram { get; init; }

    /// <summary>For an event: whether the program wakes its events when the obstacle is gone.</summary>
    public bool WakesEvents { get; init; }
}

/// <summary>
/// The request arrived before its <see cref="Request.Previous"/> one, or the activation is gone. It should be repeated
/// at once.
/// </summary>
internal sealed record Resend : IResponse;

/// <summary>
/// This copy of the request was not accepted, because the program's name was deleted after its
/// <see cref="Request.LatestDeletion"/>.
/// </summary>
/// <param name="Deletion">The number of that deletion. A worker leaves it to its node.</param>
internal sealed record Outdated(long Deletion = 0) : IResponse;

internal sealed record Returned(byte[] Value) : IResponse
{
    /// <inheritdoc cref="HostResultData.HasAbsorbedCancellation"/>
    public bool HasAbsorbedCancellation { get; init; }
}

/// <param name="Type">The Python exception's class, the limit's name, or the missing function.</param>
internal sealed record Failed(FailureKind Kind, string Message, string Type = "", string Traceback = "") : IResponse
{
    /// <summary>The Python exception, as <see cref="ExceptionWriter"/> has written it; otherwise null.</summary>
    public byte[]? Exception { get; init; }

    /// <inheritdoc cref="HostResultData.HasAbsorbedCancellation"/>
    public bool HasAbsorbedCancellation { get; init; }

    /// <summary>Turns away an event that <see cref="EventMark.IsOverQuota"/>.</summary>
    public static Failed OverQuota =>
        new(FailureKind.Quota, "its tenant is over its limit of stored bytes (MaxStoredBytes)");

    /// <summary>Tells a caller how a program has ended.</summary>
    public static Failed Ended(ProgramId program, ProgramStatus status, bool isNameFree = false)
    {
        string how = status switch
        {
            ProgramStatus.Completed => "has completed",
            ProgramStatus.Failed => "has failed",
            ProgramStatus.Lost => "was lost with its node or its worker",
            _ => "was terminated",
        };
        string advice = program.Node is null && !isNameFree ? " Delete it to use its name again." : "";
        return new(FailureKind.Ended, $"The program '{program}' {how}.{advice}");
    }

    public static Failed CannotHandle(ProgramId program, IRequest request) =>
        new(FailureKind.Rejected, $"'{program}' cannot handle the request {request.GetType().Name}.");

    /// <summary>Returns the response to a client that names one of the host's own functions; otherwise null.</summary>
    public static Failed? RefuseInternal(string function) =>
        HostFilesModule.Find(function).IsBound
            ? new(FailureKind.MissingFunction, $"The program has no function '{function}'.", function)
            : null;

    private const string WasDeleted = "was deleted before the call completed.";

    public static Failed Deleted(ProgramId program) => new(FailureKind.Ended, $"The program '{program}' {WasDeleted}");

    /// <summary>Returns whether it is <see cref="Deleted"/>, so that an attempt may have run.</summary>
    public bool MayHaveRun() => Kind == FailureKind.Ended && Message.EndsWith(WasDeleted, StringComparison.Ordinal);
}

/// <remarks>The numbers are stored.</remarks>
internal enum FailureKind
{
    Raised = 1,
    Limit = 2,
    MissingFunction = 3,
    Ended = 4,
    NotFound = 5,
    Faulted = 6,
    Rejected = 7,
    IdempotencyConflict = 8,
    CallNotFound = 9,
    Quota = 10,
    NodeUnavailable = 11,
    StoreUnavailable = 12,
    Suspended = 20,
    InvalidArguments = 30,
    TooLarge = 31,
}

internal sealed record Variables(VariablePage Page) : IResponse;

/// <summary>The parts of a <c>ProgramInspection</c> that only the worker knows.</summary>
internal sealed record StateInspected(
    ImmutableArray<string> Functions,
    ImmutableArray<ProgramTimer> Timers,
    ImmutableArray<ProgramVariable> Variables,
    ImmutableArray<string> Trace,
    CrashReport Machine
) : IResponse, ILocalMessage;
