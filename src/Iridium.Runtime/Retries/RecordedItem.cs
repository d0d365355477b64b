using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Retries;

/// <summary>One item of a <see cref="HistoryRecording"/>.</summary>
internal abstract record RecordedItem
{
    /// <summary>The time has advanced. A reading without a count has fired timers and deadlines.</summary>
    public sealed record TimeRead(ClockReading Reading) : RecordedItem;

    /// <summary>A call has been accepted, cancelled or withdrawn, or its caller has stopped waiting.</summary>
    public sealed record Input(JournalRecord Record) : RecordedItem;

    /// <summary>A timer of the program or of its event loop has fired.</summary>
    public sealed record TimerFired : RecordedItem;

    /// <summary>A blocking wait for time has ended.</summary>
    public sealed record Woke : RecordedItem;

    /// <summary>The end of a step, which a retry can take back.</summary>
    public abstract record Outcome(RecordedStep Step) : RecordedItem;

    public sealed record Requested(RecordedStep Step) : RecordedItem;

    /// <summary>A step's result has reached the program.</summary>
    public sealed record Answered(RecordedStep Step) : Outcome(Step);

    /// <summary>The code that waited for a step has got its result, or has given up on it.</summary>
    public sealed record Taken(RecordedStep Step) : Outcome(Step);

    /// <param name="Segment">The index of the segment in which the call began.</param>
    /// <param name="Ordinal">How many calls had begun in that segment before.</param>
    /// <param name="Tasks">The names of the coroutines that were tasks already.</param>
    public sealed record Started(Call Call, int Segment, int Ordinal, int Version, IReadOnlySet<string> Tasks)
        : RecordedItem;

    /// <param name="Call">Null for a background task.</param>
    /// <param name="Steps">The program's <see cref="Progress.Steps"/> at that point.</param>
    public sealed record Ended(Call? Call, string Function, CallResult Result, long Steps) : RecordedItem
    {
        /// <inheritdoc cref="RecordedStep.LastWait"/>
        public int LastWait { get; init; }

        /// <summary>A call that was cancelled has done what it was asked to.</summary>
        public bool IsFailure => Result.Failure != 0 && Result.Type != CallResult.Cancelled;

        public bool IsCancelled => Result.Failure != 0 && !IsFailure;

        /// <summary>Whether no caller was waiting for it, so that a failure makes the program failed.</summary>
        public bool IsUnobserved => Call is null or { IsUnobserved: true };

        /// <summary>The <see cref="ProgramRun.Key"/> of its run.</summary>
        public long Run { get; init; } = Call is null ? 0 : ProgramRun.KeyOf(Call);

        /// <summary>Whether someone outside the program can have its result.</summary>
        public bool IsDelivered => Call is { Sender: not 0 } and ({ IsRetained: true } or { CallMode: CallMode.Call });

        /// <summary>The <see cref="CallKey"/> under which its result can be had; otherwise empty.</summary>
        public string Key => IsDelivered ? Call!.Key.ToString() : "";

        public string Summary => Result.Message.Split('\n')[0];

        /// <summary>Returns the stand-in for the end of a call or task that still waits. No recording has it.</summary>
        public static Ended NotYet(Call? call, string function) => new(call, function, new CallResult(), Steps: -1);
    }

    /// <summary>An earlier retry has postponed the timers of the event loop by this many microseconds.</summary>
    /// <param name="Kept">That retry's <see cref="RetryRecord.Kept"/>.</param>
    public sealed record Postponed(long Delay, KeptKey? Kept) : RecordedItem;
}

/// <summary>A request that a program has made, and what became of it.</summary>
internal sealed class RecordedStep(OutsideRequest request, string text)
{
    /// <summary>A retry can give the request a new number.</summary>
    public OutsideRequest Request { get; set; } = request;

    public string Text => text;

    /// <summary>Null if it has none, because it is in flight or the program has given up on it.</summary>
    public HostResult? Result { get; set; }

    /// <summary>Whether the program continued only after its result. That is optional for a message.</summary>
    public bool IsAwaited { get; set; } = !request.IsMessage;

    /// <summary>Whether the program has stopped waiting for it, or has cancelled it.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>For a step that has ended: whether a timeout or a cancellation has ended it.</summary>
    public bool IsInterrupted => Result is null or { IsCancelled: true };

    /// <summary>Whether it has taken effect, and the program has waited for that.</summary>
    public bool HasCompleted => Result is { IsCancelled: false } && !IsError && !HadNoEffect && !IsGivenUp;

    /// <summary>The call whose code has made it; null for a background task.</summary>
    public Call? Owner { get; init; }

    /// <summary>
    /// Whether it has failed, and can be made again. A function that runs at most once, and has started, cannot. Its
    /// error is replayed like a result.
    /// </summary>
    public bool IsError =>
        Result is { Type: not ("" or "HostOutcomeUnknown"), IsCancelled: false, IsUnrepeatable: false };

    /// <summary>The identity of the exception that the requesting code was handling; otherwise null.</summary>
    public int? Handling { get; init; }

    /// <summary>Its idempotency key; empty if it goes to another program.</summary>
    public Guid Key { get; set; }

    /// <summary>The latest time that the program is known to have seen before it made the request.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>How many steps precede it in a recording that knows of read-only functions.</summary>
    public int Ordinal { get; init; }

    /// <summary>The <see cref="Ordinal"/> of the first step after the last wait of the task behind it.</summary>
    public int LastWait { get; init; }

    /// <summary>Whether it calls a host function that only reads.</summary>
    public bool IsRead { get; init; }

    /// <summary>
    /// Whether it only reads, or failed before it could have an effect: its arguments did not fit, its approval was
    /// refused, its recipient lacked the function, or it was refused or cancelled before it left.
    /// </summary>
    public bool HadNoEffect =>
        IsRead
        || Request.IsLookup
        || Result switch
        {
            { Origin.Length: > 0 } => false,
            { WasRefused: true } => Request.Message == 0,
            { Type: "AttributeError" } => Request.Message != 0,
            { Type: "HostRejected" } or { IsCancelled: true, Message: HostCallBroker.Unsent } => true,
            { Type: "TypeError" } failure => failure.Message.StartsWith(
                $"{Request.Function.Split('.')[^1]}()",
                StringComparison.Ordinal
            ),
            _ => false,
        };

    /// <summary>Returns what marks the error for an HTTP response, and its status; null below 300.</summary>
    public (Guid Mark, long Status)? ReadHttpFailure()
    {
        if (Request is not { Program: "", Function: HttpLibrary.SendFunction } || Result is not { Type: "" })
            return null;
        var reply = DataReader.ToHostValue(Result.Value.ToArrayWithoutCopy(), isPublic: true).Ref as DictObject;
        long status = reply?.Get("status").Bits ?? 0;
        return status >= 300 && Guid.TryParse(reply!.Get("step").String, out Guid mark) ? (mark, status) : null;
    }
}
