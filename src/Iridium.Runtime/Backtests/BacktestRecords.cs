using System.Collections.Immutable;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Backtests;

/// <param name="ReadOnly">The qualified names of the host functions that only read.</param>
/// <param name="End">The present, after which the virtual clock runs on for <see cref="Ahead"/>.</param>
internal sealed record BacktestSettings(
    string Tenant,
    RecordedLimits Limits,
    RuntimeOptions Options,
    ImmutableArray<string> ReadOnly,
    DateTimeOffset End
)
{
    /// <summary>Long enough for a yearly renewal to come round.</summary>
    public static readonly TimeSpan Future = TimeSpan.FromDays(400);

    public TimeSpan Ahead { get; init; }

    /// <summary>
    /// Whether it follows one event into the future. All that the event leads to is then on one timeline, which ends
    /// when it is full.
    /// </summary>
    public bool IsSingleEvent { get; init; }

    public ImmutableArray<ServedFunction> Functions { get; init; } = [];
}

/// <summary>All that a backtest knows about one subject.</summary>
internal sealed record SubjectHistory(string Name, ImmutableArray<PastEvent> Events)
{
    /// <summary>Stands for the singleton's events, and for the occurrences of schedules.</summary>
    public const string NoSubject = "(no subject)";

    /// <summary>What its real runs were told, in the order of their requests.</summary>
    public ImmutableArray<RecordedAnswer> Answers { get; init; } = [];

    /// <summary>Today's answers of read-only functions and rejections of arguments, by the requests' keys.</summary>
    public ImmutableArray<(Guid Request, HostResultData Result)> Today { get; init; } = [];

    /// <summary>Whether the node makes no further reads for it.</summary>
    public bool IsOutOfReads { get; init; }

    /// <summary>Whether more than these events has reached its real instance.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>How many failures of its real instance were closed, and so held up no later event.</summary>
    public long ClosedFailures { get; init; }

    /// <summary>When the deployment's schedules start; null unless they run with this subject.</summary>
    public DateTimeOffset? SchedulesStart { get; init; }
}

/// <param name="Number">Its number in the log, which orders the events of one instant.</param>
/// <param name="At">When it was published.</param>
/// <param name="Cause">The deployment's own host call that has caused it; otherwise null.</param>
internal sealed record PastEvent(long Number, DateTimeOffset At, StoredEvent Event, Guid? Cause = null);

/// <summary>What a real request was told.</summary>
/// <param name="Request">Its <see cref="RequestSummary.Key"/>.</param>
/// <param name="Call">Its <see cref="ProgramEffect.CallHost.Cause"/>.</param>
/// <param name="Result">Null if it still waits, or the program gave up on it.</param>
/// <param name="Delay">How long a task waited for it, such as for an approval.</param>
internal sealed record RecordedAnswer(
    Guid Request,
    Guid Call,
    DateTimeOffset At,
    HostResultData? Result,
    TimeSpan Delay
)
{
    /// <summary>The <see cref="NameOfRun"/> of a plain handler; empty for the subject's own instance.</summary>
    public string Run { get; init; } = "";

    /// <summary>Whether the real program still waits for it.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether it has failed for a reason other than its arguments, which would fail it again.</summary>
    public bool IsOutage { get; init; }

    /// <summary>Its <see cref="RequestSummary.SignatureHash"/>.</summary>
    public long SignatureHash { get; init; }

    public static string NameOfRun(string handler, string eventId) => $"{handler} {eventId}";

    public static long SizeOf(HostResultData? result) =>
        100 + ((result?.Value ?? result?.Exception)?.Length ?? 0) + (result?.Message.Length ?? 0);
}

/// <summary>A host call that the node must make, or only check, before a group can be finished.</summary>
internal sealed record WantedRead(string Subject, string Program, Guid Request, HostCallRequest.HostFunction Function)
{
    /// <summary>Whether the function's name is the type of an ask, and its arguments are the answer.</summary>
    public bool IsAnswer { get; init; }
}

/// <param name="Subjects">In the order of the request. It is empty if reads are wanted.</param>
internal sealed record GroupOutcome(ImmutableArray<SubjectOutcome> Subjects)
{
    public ImmutableArray<WantedRead> Reads { get; init; } = [];

    /// <summary>The requests that were only listed. The outcome holds if the host accepts their arguments.</summary>
    public ImmutableArray<WantedRead> Listed { get; init; } = [];

    /// <summary>The subjects outside the group for which its copies have published events.</summary>
    public ImmutableArray<string> Reached { get; init; } = [];

    public long Bytes =>
        Reads.Concat(Listed).Sum(read => (long)read.Function.Arguments.Length + (read.Function.Signature?.Length ?? 0))
        + Subjects.Sum(subject => subject.Bytes);
}

internal sealed record SubjectOutcome(
    VersionOutcome Draft,
    VersionOutcome? Current,
    bool IsChanged,
    ImmutableArray<DraftFailure> Failures,
    VersionOutcome DraftAhead,
    VersionOutcome? CurrentAhead,
    ImmutableArray<BacktestDifference> Differences
)
{
    public long Bytes =>
        Draft.Bytes
        + (Current?.Bytes ?? 0)
        + DraftAhead.Bytes
        + (CurrentAhead?.Bytes ?? 0)
        + Differences.Sum(one => 100 + 2L * one.Examples.Append(one.Function + one.Parameter).Sum(text => text.Length))
        + Failures.Sum(one =>
            one.Bytes + 100 + 2L * (one.Type.Length + one.Location.Length + one.Error.Length + one.Program.Length)
        );
}

/// <param name="Steps">Empty if there is nothing remarkable about the subject.</param>
internal sealed record VersionOutcome(
    int Runs,
    int Failed,
    bool IsInconclusive,
    bool SawToday,
    ImmutableArray<(string Function, int Count)> Effects,
    ImmutableArray<BacktestStep> Steps
)
{
    public long Bytes =>
        Steps.Sum(step => 50 + 2L * step.Text.Length) + Effects.Sum(effect => 50 + 2L * effect.Function.Length);
}

/// <summary>The runs of one subject that fail on the draft in one way.</summary>
/// <param name="IsPlain">Whether they had instances of their own, so that no earlier event mattered.</param>
internal sealed record DraftFailure(string Type, string Location, string Error, bool IsPlain, Excuse? Excuse)
{
    /// <summary>A longer journal is not kept for the debugger, because it would travel with the plan.</summary>
    public const int MaxJournalBytes = 256 << 10;

    public int Runs { get; init; } = 1;

    /// <summary>The name of the first one's copy.</summary>
    public string Program { get; init; } = "";

    /// <summary>That copy's journal up to the failure, for the debugger.</summary>
    public StoredHistory? History { get; init; }

    public long Bytes => History?.Entries.Concat(History.Snapshots).Sum(entry => (long)entry.Data.Length) ?? 0;
}

/// <summary>Why a failure of the draft does not reject the deploy.</summary>
internal enum Excuse
{
    FirstVersion,
    FailsAlready,
    CurrentUnknown,
    TodaysData,
    IncompleteHistory,
    OutdatedEvent,
    PastOutage,
    Ahead,
}

/// <summary>One group or one history has used up its share of a backtest.</summary>
internal sealed class OverBudgetException : Exception;
