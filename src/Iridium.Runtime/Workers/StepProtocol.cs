using System.Collections.Immutable;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Gives a program its inputs and the time, and lets it run briefly. The answer is a <see cref="StepResult"/>. A
/// program has at most one step in flight.
/// </summary>
/// <param name="Program">The number that the node has given to the activation.</param>
internal sealed record Step(long Program, DateTimeOffset Now) : WorkerRequest
{
    /// <summary>What the program starts from. Only its first step has it.</summary>
    public Opening? Opening { get; init; }

    /// <summary>Whether the store has confirmed the latest commit since the previous step.</summary>
    public bool IsCommitted { get; init; }

    /// <summary>Whether the program may take new inputs once its replay has ended.</summary>
    public bool MayGoLive { get; init; }

    /// <summary>Whether it then fails its running or next call, as an operator has asked.</summary>
    public bool SkipsCall { get; init; }

    /// <summary>The tenant's limits, if they have changed.</summary>
    public RecordedLimits? Limits { get; init; }

    public OfferedVersion? Offer { get; init; }

    /// <inheritdoc cref="Journal.LatestDeletion"/>
    public long? LatestDeletion { get; init; }

    /// <summary>What the program's runs said when its latest commit was confirmed.</summary>
    public FailureState Failures { get; init; } = FailureState.None;

    /// <inheritdoc cref="EventGate.HeldVersion"/>
    public int HeldVersion { get; init; }

    /// <inheritdoc cref="EventGate.IsOfferedEvents"/>
    public bool IsOfferedEvents { get; init; }

    /// <summary>What the node has found in the program's inbox since the previous step; otherwise null.</summary>
    public NextEvent? NextEvent { get; init; }

    /// <summary>The worker keeps them until the program is live.</summary>
    public ImmutableArray<StepInput> Inputs { get; init; } = [];

    /// <summary>The requests to handle, in order. See <see cref="StepResult.Handled"/>.</summary>
    public ImmutableArray<DeliveredRequest> Requests { get; init; } = [];

    public Pace Pace { get; init; }

    /// <summary>The most slices of fuel to run.</summary>
    public int Slices { get; init; } = 1;

    public bool FiresTimers { get; init; }

    /// <inheritdoc cref="ProgramRuntime.HoldsSchedules"/>
    public bool HoldsSchedules { get; init; }

    /// <inheritdoc cref="RuntimeExecutor.IsOvergrown"/>
    public bool IsOvergrown { get; init; }

    /// <inheritdoc cref="RuntimeCallRunner.IsCautious"/>
    public bool IsCautious { get; init; }

    /// <summary>Whether the node records spans, and so wants to know when calls start and end.</summary>
    public bool IsTracing { get; init; }

    /// <summary>Whether calls and timers that succeed are listed as runs. Events and failures always are.</summary>
    public bool ListsAllRuns { get; init; }

    public CommitRule Commit { get; init; }

    /// <summary>The bytes of results that the answer may have beyond <see cref="ResultSize.Large"/>.</summary>
    public long Room { get; init; }

    /// <summary>
    /// Whether the step only continues a computation. Other steps go first, because a caller waits for them.
    /// </summary>
    public bool IsContinuation { get; init; }
}

/// <param name="Node">The alias of the owner node.</param>
/// <param name="IsFailover">Whether the previous owner did not release the program.</param>
/// <param name="Stored">Null for a new program.</param>
/// <param name="Secret">For a new program, the key of its random numbers.</param>
internal sealed record Opening(
    ProgramId Id,
    StoredVersion Code,
    RuntimeOptions Options,
    RecordedLimits Limits,
    string Node,
    bool IsFailover,
    StoredProgram? Stored,
    byte[] Secret
)
{
    /// <summary>The host calls that the node is still making for a program that it has parked.</summary>
    public long[] RunningCalls { get; init; } = [];
}

/// <summary>How much a program may compute in a step.</summary>
internal enum Pace
{
    Paused,
    ReplayOnly,
    Running,
}

/// <summary>When a step ends with a commit.</summary>
internal enum CommitRule
{
    Never,

    /// <summary>If an effect waits for it, a snapshot is due, or much output has gathered.</summary>
    IfNeeded,
    Always,

    /// <summary>Always, and with a snapshot if that is cheaper than the replay.</summary>
    Passivation,

    /// <summary>Always, and with a snapshot if anything has changed: for another release, or for parking.</summary>
    Shutdown,
}

/// <summary>The outcome of something that the node has done for a program.</summary>
internal abstract record StepInput
{
    /// <summary>When it reached the activation; null if that does not matter.</summary>
    public DateTimeOffset? At { get; init; }

    public sealed record HostCallCompleted(long Number, HostResultData Result) : StepInput;

    public sealed record MessageCompleted(long Number, IResponse Response) : StepInput;

    /// <summary>A call to another program has been accepted by this instance, and has no result yet.</summary>
    public sealed record MessageAccepted(long Number, long Instance, bool WakesCaller) : StepInput;

    /// <summary>The sends to another program wait until something changes, such as its deployment's state.</summary>
    public sealed record MessagesHeld(string Program, string Reason) : StepInput;

    /// <summary>Asks for a <see cref="StepNotice.CallersFound"/>.</summary>
    /// <param name="Since">Unix milliseconds.</param>
    public sealed record FindSilentCallers(long Since) : StepInput;

    /// <summary>These callers cannot repeat their requests any more.</summary>
    public sealed record ForgetCallers(IReadOnlyList<SilentCaller> Callers) : StepInput;
}

/// <param name="Handled">
/// How many of the step's requests were handled. The others must be delivered again: the program is not live yet, has
/// ended, or needs a stored result for the first of them.
/// </param>
/// <param name="Commit">What must be written in one transaction; null if nothing.</param>
/// <param name="Effects">
/// What the program does to the outside. The node holds these until the latest commit, of this step or an earlier one,
/// has succeeded.
/// </param>
internal sealed record StepResult(
    int Handled,
    RuntimeCommit? Commit,
    ImmutableArray<ProgramEffect> Effects,
    ImmutableArray<StepNotice> Notices,
    ProgramState State
) : WorkerResponse;

/// <summary>
/// The answer to the first step of a new program whose first request does not bind. The program has not been created,
/// and none of the step's other requests has been handled.
/// </summary>
internal sealed record CreationRefused(Failed Failure) : WorkerResponse;

/// <summary>All that the node knows about a program after a step.</summary>
internal sealed record ProgramState
{
    /// <summary>Whether it takes new inputs.</summary>
    public bool IsLive { get; init; }

    public bool IsRecovering { get; init; }

    /// <summary>Whether another step would make progress without an input.</summary>
    public bool CanRun { get; init; }

    /// <summary>Whether <see cref="CommitRule.IfNeeded"/> would commit.</summary>
    public bool NeedsCommit { get; init; }

    /// <summary>Whether it needs a step as soon as its latest commit has succeeded.</summary>
    public bool AwaitsConfirmation { get; init; }

    /// <inheritdoc cref="ProgramRuntime.IsIdle"/>
    public bool IsIdle { get; init; }

    /// <inheritdoc cref="ProgramRuntime.IsCallingHost"/>
    public bool IsCallingHost { get; init; }

    /// <inheritdoc cref="ProgramRuntime.IsWaitingForProgram"/>
    public bool IsWaitingForProgram { get; init; }

    public bool HasQueries { get; init; }

    /// <summary>The <see cref="Step.Room"/> that its next waiting results need; 0 if none wait.</summary>
    public long WantedRoom { get; init; }

    /// <summary>The size of all its waiting results, which count as its memory.</summary>
    public long WaitingBytes { get; init; }

    public ProgramStatus Status { get; init; }

    /// <summary>Where it waits, if its status is <see cref="ProgramStatus.Waiting"/>; otherwise null.</summary>
    public SourceLocation? WaitsAt { get; init; }

    /// <summary>Which of its template's old host functions it can still call; see <c>OldHostCalls.Mask</c>.</summary>
    public long OldCalls { get; init; }

    /// <summary>Its labels, in the form of <c>ProgramLabels</c>.</summary>
    public string Labels { get; init; } = "";

    public string? Detail { get; init; }

    /// <summary>How it has ended; null if it has not.</summary>
    public ProgramEnd? End { get; init; }

    public int Restarts { get; init; }

    public long Fuel { get; init; }

    public long Calls { get; init; }

    /// <inheritdoc cref="ProgramRuntime.Pending"/>
    public int Pending { get; init; }

    /// <summary>The number of senders that it remembers.</summary>
    public int Callers { get; init; }

    /// <inheritdoc cref="RuntimeExecutor.InputRequest"/>
    public long InputRequest { get; init; }

    /// <summary>When its next timer or deadline is due.</summary>
    public DateTimeOffset? NextWakeUp { get; init; }

    /// <summary>Whether a timer that is due waits for a <see cref="Step.NextEvent"/>.</summary>
    public bool AwaitsEvents { get; init; }

    /// <inheritdoc cref="ProgramRuntime.AwaitsProgramSince"/>
    public DateTimeOffset? AwaitsProgramSince { get; init; }

    /// <summary>Whether a task awaits a call to another program whose end would not wake this one.</summary>
    public bool AwaitsUnwatchedCall { get; init; }

    /// <summary>An estimate of the memory that it holds.</summary>
    public long LiveBytes { get; init; }

    /// <summary>The offset after all that it has printed.</summary>
    public long OutputEnd { get; init; }

    /// <summary>Whether it has output that no commit has taken.</summary>
    public bool HasUnstoredOutput { get; init; }
}

/// <param name="HasFailedToInitialize">Whether it is a service whose top-level code failed.</param>
/// <param name="IsNameFree">See <see cref="RuntimeExecutor.IsNameFree"/>.</param>
internal sealed record ProgramEnd(int Code, DateTimeOffset At, bool HasFailedToInitialize, bool IsNameFree);

/// <summary>Something that the node records. It does not leave the node, so it waits for no commit.</summary>
internal abstract record StepNotice
{
    /// <summary>The replay has ended with these counts.</summary>
    public sealed record WentLive(long Calls, long Fuel) : StepNotice;

    public abstract record OfFailure(ProgramFailure Failure) : StepNotice;

    /// <summary>A call or run has failed while no caller was waiting, or has exceeded a limit.</summary>
    /// <param name="Count">How many have, including this one.</param>
    /// <param name="Run">See <see cref="Failures.ReportedFailure.Run"/>.</param>
    public sealed record Failed(long Count, ProgramFailure Failure, long? Run = null, int Depth = 0)
        : OfFailure(Failure);

    /// <summary>A call has raised an exception, which its caller receives.</summary>
    public sealed record Raised(ProgramFailure Failure, bool IsLive) : OfFailure(Failure);

    /// <summary>The program has tried the version that it was offered last.</summary>
    /// <param name="Rejection">Null if it runs that version now.</param>
    /// <param name="LinkedImage">The new image, if it also has old code that suspended calls still run.</param>
    /// <param name="SourceHash">The source hash of the program's module in that version.</param>
    public sealed record Upgraded(
        long Fuel,
        TimeSpan Duration,
        string? Rejection,
        LinkedImage? LinkedImage,
        string SourceHash
    ) : StepNotice;

    /// <summary>The waiting tasks have changed.</summary>
    public sealed record TasksChanged(ImmutableArray<ProgramTask> Tasks) : StepNotice;

    public sealed record CallersFound(IReadOnlyList<SilentCaller> Callers) : StepNotice;

    /// <summary>A call has left the queue after this time.</summary>
    public sealed record CallDequeued(TimeSpan Waited) : StepNotice;

    public sealed record TimerFired(TimeSpan Lateness) : StepNotice;

    /// <summary>A traced call has started to run.</summary>
    /// <param name="Span">
    /// Stands for the span in the trace parents of what the call causes; see <see cref="SpanAlias"/>.
    /// </param>
    /// <param name="Cause">The trace parent of what made the call; empty if that is not traced.</param>
    /// <param name="IsLinked">Whether no caller waits for the call.</param>
    /// <param name="Timer">The number of the timer that made it; otherwise 0.</param>
    public sealed record SpanStarted(
        string Span,
        string Function,
        string Cause,
        bool IsLinked,
        long Timer,
        DateTimeOffset At
    ) : StepNotice
    {
        /// <summary>Null unless it is the start of a handler.</summary>
        public EventAttributes? Event { get; init; }
    }

    /// <param name="Error">The type of the failure; empty if the call returned.</param>
    public sealed record SpanEnded(string Span, string Error, DateTimeOffset At) : StepNotice;
}

/// <param name="Subject">Empty if the event has none.</param>
internal sealed record EventAttributes(string Id, string Type, string Subject, string Source);

/// <summary>
/// The trace parent that a worker uses for a span, whose real id only the node knows. A timer can outlive the node's
/// memory of that id, so the alias includes the nearest real cause.
/// </summary>
internal static class SpanAlias
{
    private const char Separator = '|';

    public static string Create(string name, string cause) => $"{name}{Separator}{CauseOf(cause)}";

    /// <summary>Returns the nearest real trace parent; empty if there is none.</summary>
    public static string CauseOf(string traceParent) => traceParent[(traceParent.IndexOf(Separator) + 1)..];
}
