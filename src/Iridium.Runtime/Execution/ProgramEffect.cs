using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Something that a program does to the outside. It is plain data, which passes from a worker to its node unchanged.
/// The <see cref="OutputGate"/> says when it may be performed.
/// </summary>
internal abstract record ProgramEffect
{
    /// <param name="Requester">As in <see cref="DeliveredRequest"/>.</param>
    /// <param name="Attempt">The transmission of the request that this answers.</param>
    public sealed record Respond(long Requester, int Attempt, IResponse Response) : ProgramEffect;

    public sealed record Print(OutputChunk Chunk) : ProgramEffect;

    /// <param name="Level">As in Python's <c>logging</c>.</param>
    /// <param name="TraceParent">Of the call that the program is in; empty if that is not traced.</param>
    public sealed record Log(int Level, string Logger, string Message, string TraceParent) : ProgramEffect;

    /// <summary>
    /// Performs a host function, or a request of the module <c>iridium</c> that needs the store or another program.
    /// </summary>
    /// <param name="Number">
    /// Identifies the host call in <see cref="ProgramRuntime.CompleteHostCall(long, HostResultData, DateTimeOffset)"/>.
    /// It is the same after a replay.
    /// </param>
    /// <param name="Cause">
    /// What the node derives the call's idempotency key from; empty for a request that an upgrade has deferred.
    /// </param>
    /// <param name="TraceParent">As in <see cref="Log"/>.</param>
    /// <param name="Module">For <c>start()</c>, the module to start.</param>
    /// <param name="Image">For <c>start()</c> at a prompt, the image, which the node does not have.</param>
    public sealed record CallHost(
        long Number,
        HostCallRequest Request,
        Guid Cause,
        string TraceParent,
        ImageSummary? Module = null,
        byte[]? Image = null
    ) : ProgramEffect
    {
        /// <inheritdoc cref="Invoke.Depth"/>
        public int Depth { get; init; }

        /// <summary>Whether an earlier attempt has left the call pending, so that it only needs its decision.</summary>
        public bool IsDeferred { get; init; }

        /// <summary>
        /// Whether the call may have started in the history that a restore has undone. The store has no mark of that.
        /// </summary>
        public bool MayHaveStarted { get; init; }

        /// <summary>The key of the call that the program is in; empty if no caller can ask for its result.</summary>
        public string CallKey { get; init; } = "";

        /// <summary>For <c>start()</c> and <c>end()</c>; null if an upgrade has deferred the request.</summary>
        public Addressee? Addressee { get; init; }

        /// <summary>Adds what the node needs for <c>start()</c> from the image of the requesting machine.</summary>
        public CallHost WithCode(VerifiedImage image, ProgramKind kind) =>
            Request is HostCallRequest.Start start
                ? this with
                {
                    Module = ImageSummary.Of(image, start.Module),
                    Image = kind == ProgramKind.Interactive ? image.ToBytes() : null,
                }
                : this;
    }

    /// <summary>
    /// Delivers a call to another program. The outcome goes to <see cref="ProgramRuntime.CompleteMessage"/>.
    /// </summary>
    /// <param name="Acknowledged">
    /// The program needs no result below this number, as of the commit that releases the effect.
    /// </param>
    public sealed record Send(long Number, string Program, Invoke Invoke, long Acknowledged, Addressee Addressee)
        : ProgramEffect;

    /// <summary>The program no longer waits for the result of a <see cref="Send"/>.</summary>
    /// <param name="IsWithdrawn">
    /// Whether the call need not be delivered any more, because it has been cancelled.
    /// </param>
    public sealed record Abandon(long Number, bool IsWithdrawn = false) : ProgramEffect;

    /// <summary>The program no longer waits for the result of a <see cref="CallHost"/>.</summary>
    public sealed record CancelHostCall(long Number) : ProgramEffect;

    public sealed record Started(int Run) : ProgramEffect;

    /// <param name="IsFinal">Whether the program has ended.</param>
    public sealed record Exited(ProgramExit Exit, bool IsFinal) : ProgramEffect;
}

/// <summary>Says which of the programs that have had a name may run a request.</summary>
/// <param name="LatestDeletion">As in <see cref="Request.LatestDeletion"/>.</param>
/// <param name="IsRepeated">Whether an earlier activation may have sent the request.</param>
/// <param name="Instance">As in <see cref="Request.Instance"/>.</param>
internal sealed record Addressee(long LatestDeletion, bool IsRepeated, long Instance = 0);

/// <summary>A request as a program gets it. The program never learns the address of its sender.</summary>
/// <param name="Requester">The node's number for the sender and its request. All transmissions have the same.</param>
/// <param name="IsLookedUp">Whether the node has looked for a stored result of the request.</param>
/// <param name="Stored">That result, if there is one; see <see cref="RequestHandler.KeyToLookUp"/>.</param>
internal sealed record DeliveredRequest(
    long Requester,
    Request Request,
    bool IsLookedUp = false,
    CallResult? Stored = null
)
{
    /// <summary>Whether the request is older than the deletion of the program's predecessor.</summary>
    public bool IsOutdated { get; init; }

    public ProgramEffect.Respond RespondWith(IResponse response) => new(Requester, Request.Attempt, response);
}

/// <summary>What must be written in one transaction before <see cref="ProgramRuntime.Committed"/> is called.</summary>
/// <param name="SequenceNr">Of <paramref name="Entry"/>, or of the latest entry if there is none.</param>
internal sealed record RuntimeCommit(
    long SequenceNr,
    byte[]? Entry,
    byte[]? Snapshot,
    IReadOnlyList<(CallKey Key, CallResult Result)> Results,
    IReadOnlyList<OutputChunk> Output
)
{
    /// <summary>The numbers of host calls whose rows the commit closes; see <see cref="OutputGate.Settle"/>.</summary>
    public IReadOnlyList<long> SettledHostCalls { get; init; } = [];

    /// <summary>Those of the <see cref="SettledHostCalls"/> whose outcomes are in the journal.</summary>
    public IReadOnlyList<long> AnsweredHostCalls { get; init; } = [];

    /// <summary>The watches of awaited calls that the commit writes, in order.</summary>
    public IReadOnlyList<CallWatch> CallWatches { get; init; } = [];

    /// <summary>The events that the program has accepted since the previous commit.</summary>
    public IReadOnlyList<AcceptedEvent> AcceptedEvents { get; init; } = [];

    /// <summary>The runs that have started, changed or ended since the previous commit.</summary>
    public IReadOnlyList<ProgramRun> Runs { get; init; } = [];

    /// <summary>Who has ended or restored the program, and so cancels its unfinished runs; otherwise empty.</summary>
    public string StoppedBy { get; init; } = "";

    /// <summary>Whether an event that the program has turned away may be accepted now.</summary>
    public bool WakesEvents { get; init; }

    /// <summary>With a snapshot: the time from which a retry of the calls that wait needs the history.</summary>
    public DateTimeOffset? WaitingSince { get; init; }

    /// <summary>The same for the calls that have failed or been cancelled since the previous snapshot.</summary>
    public DateTimeOffset? FailedSince { get; init; }
}

/// <summary>Wakes a program, which may be passivated, when a call that it awaits has ended.</summary>
/// <param name="Sender">The caller's id, which with <paramref name="Number"/> identifies the call.</param>
/// <param name="IsDue">Whether the call has ended.</param>
internal sealed record CallWatch(string Caller, long Sender, long Number, bool IsDue);

/// <summary>A replay did not do what the journal records. The program must not continue on this engine.</summary>
/// <param name="level">The <see cref="Compatibility.Level"/> that wrote the journal; 0 if unknown.</param>
internal sealed class ReplayDivergenceException(string message, int level = 0) : Exception(message)
{
    public int Level => level;
}
