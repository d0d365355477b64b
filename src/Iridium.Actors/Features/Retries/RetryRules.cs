using System.Collections.Immutable;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Store;
using Iridium.Runtime.Retries;

namespace Iridium.Actors.Features.Retries;

/// <summary>The decisions of a <see cref="Retrier"/> that need no store and no worker.</summary>
internal static class RetryRules
{
    /// <exception cref="RetryRejectedException">The program has no call that could continue.</exception>
    public static void RequireRetryable(ProgramRecord program)
    {
        string? obstacle = program switch
        {
            { Origin.Kind: not ProgramKind.Service } => "it is a one-shot program, and has no calls",
            _ when program.Id.Key.StartsWith(EventNames.AskKeyPrefix, StringComparison.Ordinal) =>
                "it was asked for a hook's answer, and its caller has been told of the failure, which needs no repair",
            { State.Status.IsFinal: true } when program.Id.Deployment != program.Origin.Deployment =>
                "it has ended, and a child has no successor, so its failed calls and timers can only be dismissed",
            { State.Status.IsFinal: true } => "it has ended, so its failed runs can only be redelivered or dismissed",
            { State.Status: ProgramStatus.Faulted } => "it is faulted, and must be resumed first",
            { Suspension: not null } => "it is suspended, and must be resumed first",
            { State.ReservedUntil: not null } => "it is being restored",
            _ => null,
        };
        if (obstacle is not null)
            throw Reject(program.Id, RetryRejection.NotRetryable, obstacle);
    }

    /// <param name="why">A clause without a final period.</param>
    public static RetryRejectedException Reject(
        ProgramId program,
        RetryRejection reason,
        string why,
        string? difference = null
    )
    {
        string detail = difference is null ? "" : $": {difference.TrimEnd('.')}";
        return new RetryRejectedException(
            $"'{program}' cannot be retried: {why}{detail}. Nothing was changed. {AdviceFor(reason)}",
            reason,
            difference
        );
    }

    /// <summary>Returns the rejection of a retry that has lost to another repair.</summary>
    public static RetryRejectedException Lost(ProgramId program) =>
        Reject(program, RetryRejection.NoFailure, "its run was retried, redelivered or dismissed");

    /// <summary>Returns what the reader can do next. A customer reads it too, so it names no command.</summary>
    private static string AdviceFor(RetryRejection reason) =>
        reason switch
        {
            RetryRejection.NoFailure => "Its status shows which calls have failed, and which still wait.",
            RetryRejection.NotRetryable => "Its status shows whether it can still run.",
            RetryRejection.EffectNotRepeated or RetryRejection.ArgumentsChanged =>
                "Deploy a version that keeps the earlier steps and replies as they were, and retry again.",
            RetryRejection.UpgradeRejected => "Deploy a version that accepts that state, and retry again.",
            RetryRejection.StepWouldRepeat => "If that may happen twice, retry again and choose to repeat the step.",
            RetryRejection.CallerContinued => "Check what the caller has done, and make a new call if one is needed.",
            RetryRejection.HandlerGone => "If it was renamed, redeliver the event. Otherwise dismiss the failure.",
            _ => "Check what the call has done. Then redeliver its event, make a new call, or dismiss the failure.",
        };

    /// <summary>Returns what cannot be true in a worker's answer; null if it can.</summary>
    public static string? Check(RetryVerdict verdict, StoredHistory stored) =>
        verdict switch
        {
            RetryVerdict.Prepared { Commit.Snapshot: null } => "it has no state",
            RetryVerdict.Prepared prepared when !AreShort([prepared.SourceHash]) => TooLong,
            RetryVerdict.Prepared { Callees: var calls } when !calls.All(call => AreShort([call.Text])) => TooLong,
            RetryVerdict.MovedOn { Keys.Length: > RetryVerdict.MovedOn.MaxKeys } => "it has too many keys",
            RetryVerdict.MovedOn { Callees: var calls } when !calls.All(call => AreShort([call.Text])) => TooLong,
            RetryVerdict.MovedOn moved when !AreShort(moved.Effects) => TooLong,
            RetryVerdict.Prepared prepared => Check(prepared.Summary)
                ?? StepCheck.Check(prepared.Resting)
                ?? StepCheck.Check(prepared.LinkedImage)
                ?? StepCheck.Check(prepared.Commit, stored),
            RetryVerdict.Repeated repeated => Check(repeated.Summary),
            RetryVerdict.Rejected rejected when !AreShort([rejected.Message, rejected.Difference ?? ""]) => TooLong,
            _ => null,
        };

    public static RetryResult ResultOf(ProgramId program, RetrySummary summary, int version) =>
        new()
        {
            Program = program.Name,
            Function = summary.Function,
            Version = version,
            Call = summary.Call.Length == 0 ? null : new CallId(program.Name, summary.Call),
            Failure = summary.Failure,
            Effects = summary.Effects,
            Answers = summary.Answers,
            Changes = summary.Changes,
            Next = summary.Next,
            Outcome = summary.Outcome,
            FailsAgain = summary.FailsAgain,
        };

    private static string TooLong => "its texts are too long";

    private static string? Check(RetrySummary summary)
    {
        bool isShort =
            AreShort([summary.Function, summary.Call, summary.Failure, summary.Outcome ?? ""])
            && AreShort(summary.Effects)
            && AreShort(summary.Answers)
            && AreShort(summary.Changes)
            && AreShort(summary.Next);
        return isShort ? null : TooLong;
    }

    private static bool AreShort(ImmutableArray<string> lines) =>
        lines.Length <= RetrySummary.MaxLines && lines.All(line => line.Length <= RetrySummary.MaxText);
}
