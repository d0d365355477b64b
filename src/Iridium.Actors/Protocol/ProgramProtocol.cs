using System.Collections.Immutable;

namespace Iridium.Actors.Protocol;

/// <summary>
/// The envelope of every request to a program or a node. Its sender repeats it until it gets a final
/// <see cref="Reply"/>.
/// </summary>
/// <param name="Program">The recipient. For an <see cref="INodeRequest"/> its name is empty.</param>
internal sealed record Request(ProgramId Program, IRequest Body) : IIridiumMessage
{
    /// <summary>Identifies the request within its outbox.</summary>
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
    /// For a durable program's request: the generation of the store that has the request's causes. If the store has
    /// gone back in time since, they may be lost, and the request must have no effect.
    /// </summary>
    public long? Generation { get; init; }

    /// <summary>How to create the program if it does not exist; null if it must not be created.</summary>
    public Creation? Creation { get; init; }

    public Reply ReplyWith(IResponse body, long instance = 0) => new(Correlation, Attempt, body, instance);
}

/// <param name="Instance">
/// Not 0 if the sender is the program's VmActor, which later requests can then address directly.
/// </param>
internal sealed record Reply(long Correlation, int Attempt, IResponse Body, long Instance) : IIridiumMessage;

internal interface IRequest : IIridiumMessage;

internal interface IResponse : IIridiumMessage;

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

    /// <summary>The programs that are blocked on this call, for deadlock detection.</summary>
    public string[]? Chain { get; init; }

    /// <summary>A program that may be passivated while it awaits the result, and must then be woken for it.</summary>
    public string? Caller { get; init; }

    /// <summary>Whether the sender has a catalog row, which shows whether it can still repeat the request.</summary>
    public bool IsFromNamedProgram { get; init; }

    public long DelayMilliseconds { get; init; }

    /// <summary>
    /// Identifies the host call or timer of another program that has made this call; empty for a client's call. The
    /// idempotency keys of the callee's host calls come from it.
    /// </summary>
    public Guid Cause { get; init; }

    /// <summary>The W3C <c>traceparent</c> of the call, if it is sampled.</summary>
    public string? TraceParent { get; init; }
}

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
internal sealed record CancelCall(string Key) : IRequest;

/// <summary>
/// Evaluates a Python expression on a copy of the program. The reply is <see cref="Returned"/> or <see cref="Failed"/>.
/// </summary>
internal sealed record Query(string Expression) : IRequest;

/// <summary>A long poll for what a subscriber has not seen. The reply is <see cref="Updates"/>.</summary>
/// <param name="Subscriber">Identifies the subscription; 0 for a single read, which gets its reply at once.</param>
/// <param name="Exits">The run of the latest exit that was seen.</param>
/// <param name="Run">The latest run that was seen to start.</param>
/// <param name="InputRequest">The latest <see cref="Updates.InputRequest"/> that was seen.</param>
/// <param name="Node">The id of the node that replied last.</param>
internal sealed record ReadUpdates(long Subscriber, long Offset, int Exits, int Run, long InputRequest, long Node)
    : IRequest;

internal sealed record Unsubscribe(long Subscriber) : IRequest;

internal sealed record Inspect(int TraceInstructions) : IRequest;

/// <summary>The reply is <see cref="Variables"/>.</summary>
internal sealed record ReadVariables(VariableQuery Query) : IRequest;

internal sealed record Terminate : IRequest;

/// <summary>
/// The reply is <see cref="Done"/> when the program runs on that node, which the catalog already names as preferred.
/// </summary>
internal sealed record MoveTo(string Node) : IRequest;

/// <summary>Activates a passivated program. The reply is <see cref="Done"/> when its owner is committed.</summary>
internal sealed record Wake : IRequest;

/// <summary>
/// Upgrades a program now if it can be, even to a version that it has rejected. The reply is its
/// <see cref="Descriptions"/> afterward.
/// </summary>
internal sealed record Upgrade : IRequest;

/// <summary>Copies an in-memory program for a plan. The reply is <see cref="StateCopied"/>.</summary>
internal sealed record CopyState : IRequest;

internal sealed record StateCopied(byte[] Snapshot) : IResponse;

/// <summary>The request is committed. It is final unless the sender waits for a result.</summary>
internal sealed record Accepted : IResponse;

internal sealed record Done : IResponse;

/// <summary>The request was not accepted, and should be repeated after a delay.</summary>
internal sealed record Busy(string Reason) : IResponse
{
    /// <summary>
    /// Whether the program waits for an operator to resume it. A client is told so, and another program keeps waiting.
    /// </summary>
    public bool IsSuspended { get; init; }
}

/// <summary>
/// The request arrived before its <see cref="Request.Previous"/> one, or the activation is gone. It should be repeated
/// at once.
/// </summary>
internal sealed record Resend : IResponse;

internal sealed record Returned(byte[] Value) : IResponse;

/// <param name="Type">The Python exception's class, the limit's name, or the missing function.</param>
internal sealed record Failed(FailureKind Kind, string Message, string Type = "", string Traceback = "") : IResponse
{
    public static Failed Deleted(ProgramId program) =>
        new(FailureKind.Ended, $"The program '{program}' was deleted before the call completed.");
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
}

/// <param name="Start">
/// The oldest offset in the node's memory. Older output of a durable program is in the store.
/// </param>
/// <param name="Exit">The next exit, if <paramref name="Output"/> reaches it.</param>
/// <param name="Run">The run that the output belongs to.</param>
/// <param name="InputRequest">Not 0 if the script waits for a line; different for each wait.</param>
internal sealed record Updates(
    long Start,
    ImmutableArray<OutputChunk> Output,
    ProgramExit? Exit,
    int Run,
    long InputRequest,
    long Node,
    ProgramAttached Owner
) : IResponse
{
    /// <summary>The instance whose older output can be read from the store; 0 if it is not durable.</summary>
    public long StoredAs { get; init; }

    /// <summary>The offset after all output so far.</summary>
    public long End { get; init; }

    /// <summary>The fuel used so far.</summary>
    public long Fuel { get; init; }

    /// <summary>Whether a new run is a restart, rather than a prompt's next evaluation.</summary>
    public bool Restarts { get; init; }

    /// <summary>Whether the program ends with <see cref="Exit"/>.</summary>
    public bool IsFinal { get; init; }
}

internal sealed record Inspected(ProgramInspection Inspection) : IResponse;

internal sealed record Variables(VariablePage Page) : IResponse;

/// <summary>Stands in for a body that does not fit into a frame. The recipient fetches it in pieces.</summary>
/// <param name="Source">The address of the node that offers it.</param>
internal sealed record LargeBody(string Source, Guid Id, int Length) : IRequest, IResponse;

internal sealed record FetchPiece(Guid Id, int Offset) : IIridiumMessage;

/// <param name="Bytes">Empty if the body is no longer offered.</param>
internal sealed record Piece(byte[] Bytes) : IIridiumMessage;
