using System.Collections.Immutable;
using Google.Protobuf;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Restores;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Retries;

/// <summary>
/// Rewinds a copy of a program to the start of a failed call, upgrades it, has it repeat the failed attempt, and
/// returns the commit that makes it the present.
/// </summary>
internal sealed class RetryBuilder(
    TryRetry request,
    ProgramContext context,
    HistoryRecording recording,
    FailedAttempt attempt,
    UpgradeOffer? target,
    CopyRunner copies
)
{
    /// <summary>Each needs two previews, and a summary has room for far fewer changes.</summary>
    private const int MaxComparedVariables = 1000;

    /// <summary>How long the present program may go on after the retry has read its history.</summary>
    private static readonly TimeSpan CommitTime = TimeSpan.FromSeconds(1);

    private ProgramRuntime Present => recording.Present;

    private RecordedItem.Ended Failure => attempt.Failure;

    /// <summary>The present without its heap. It must be read before <see cref="Commit"/> ends the present.</summary>
    private ProgramSnapshot PresentState => field ??= Present.ForkState();

    private HashSet<long> InFlight => NumbersInFlight(PresentState);

    public static string Shorten(string text) => Excerpt.Within(text, RetrySummary.MaxText).AsStored();

    /// <summary>Returns the builder whose attempt has the steps that the retry is to make again.</summary>
    /// <remarks>
    /// An exception does not prove which step has failed. Code can raise another in place of a step's, and a timeout
    /// looks like an earlier one that was handled. So unless the exception names a step that nothing has followed, a
    /// copy decides: if it gets past the failure with every recorded error, then those were handled.
    /// </remarks>
    public RetryBuilder Diagnose()
    {
        if (!Failure.IsFailure || attempt.FindContinuation() is not null)
            return this;
        bool hasActed = attempt.FindLaterEffect() is not null;
        bool hasSuspect =
            attempt is { FailedSteps.Count: 0 } and ({ FollowsTimeout: true } or { LastFailures: not [] });
        if (!hasActed && !hasSuspect)
            return this;
        RetryBuilder handled = With(Blame.None);
        if (handled.GetsPastFailure())
            return handled;
        return hasActed ? this : With(Blame.Last);

        RetryBuilder With(Blame blame) => new(request, context, recording, attempt.With(blame), target, copies);
    }

    /// <exception cref="RetryRefusal">The retry would repeat an effect, or take one back.</exception>
    public RetryVerdict.Prepared Build()
    {
        attempt.RequireUntouched();
        if (PresentState.Exit is not null || PresentState.Ending is not null)
            throw new RetryRefusal(RetryRejection.NotRetryable, "the program has ended");
        Rehearsal rehearsal = Rehearse(attempt.Turn);
        // What the new code does differently belongs to the real program. On the copy, it would happen in the past.
        // But timers that have fired since must not be taken back, and a schedule would not catch up on them.
        bool hasDeparted = !Failure.IsFailure && rehearsal.Replay.Departure is not null;
        if (hasDeparted)
        {
            int turn = Math.Max(rehearsal.Replay.Departure!.Value, attempt.LastTimer);
            rehearsal = Rehearse(Math.Min(turn, attempt.Turn));
        }
        // The recorded answers show whether the new code would pass other arguments to a step that may have happened.
        RetryReplay recorded = rehearsal.Replay;
        recorded.Verify();
        rehearsal = StopBeforeReads() ?? rehearsal;
        (ProgramRuntime copy, RetryReplay replay, RetrySummary summary, Identity start, UpgradeOutcome? upgrade) =
            rehearsal;
        RetryRecord record = RecordOf(summary, replay, copy);
        record.Kept = KeepKeys(replay, recorded);
        ProgramSnapshot state = copy.ForkState();
        if (!Failure.IsFailure)
            RequireTimeForNewSteps(replay, copy, state);
        KeepDeferredRequests(state, context.For(start).Template.Version, copy.Version);
        RecordedStep[] reopened = FindReopened(replay, state);
        record.LaterOutput = recording.CountOutputAfter(attempt.Start, state.OutputEnd);
        RuntimeCommit commit = Commit(record, replay, state, copy.Version, endsEarly: Failure.IsFailure || hasDeparted);
        commit = commit with
        {
            WaitingSince = copy.WaitingSince,
            Runs = [.. DescribeTimers(state), .. DescribeRuns(replay)],
            // A shorter timeout in the new code can have ended a step whose approval is still open.
            SettledHostCalls = [.. commit.SettledHostCalls, .. InFlight.Except(NumbersInFlight(state))],
        };
        if (record.Kept is { } kept)
            state.Causation.Kept.Add(kept.Clone());

        ProgramRuntime next = OpenCopy(copy.Context, state);
        var preview = new RetryPreview(next, Failure, request.Now, copies);
        // The next activation drops output below the stored offset, so no line is printed twice.
        state.OutputEnd -= preview.CountRepeatedOutput(recording.LastOutput(record.LaterOutput));
        CallResult? outcome = replay.Result ?? preview.Result;
        if (attempt.IsWaiting && outcome is { Failure: not 0 })
            throw new RetryRefusal(
                RetryRejection.EffectNotRepeated,
                "the call would fail at once on the new code",
                next.Current.Describe(outcome)
            );
        summary = summary with
        {
            Answers = Lines(
                attempt
                    .Steps.Where(step =>
                        step is { IsRead: true, Result: not null } && replay.Repeated.ContainsKey(step)
                    )
                    .Select(WithAge)
            ),
            Next = Lines(preview.Requests),
            Outcome = outcome is null ? null : Shorten(next.Current.Describe(outcome)),
            FailsAgain = outcome is { Failure: not 0 },
        };
        commit = commit with { Snapshot = state.ToByteArray() };
        return new RetryVerdict.Prepared(summary, commit, start.Template, IsUpgraded: upgrade is not null)
        {
            LinkedImage = upgrade?.LinkedImage,
            IsCallingHost = Present.IsCallingHost || HasAttemptDueBy(request.Now + CommitTime),
            Resting = attempt.IsWaiting && outcome is null ? DescribeRest(next, state) : null,
            SourceHash = copy.Context.Template.SourceHash,
            Callees = [.. reopened.Where(step => step.Request.Message != 0).Select(ReopenedCall.Of)],
        };
    }

    /// <param name="next">A copy of the state, after it has done all that it could.</param>
    /// <returns>Null if it has had anything to do, or has a request to repeat.</returns>
    private static RestingProgram? DescribeRest(ProgramRuntime next, ProgramSnapshot state)
    {
        if (next.Execution.Fuel != state.Machine.Fuel || next is not { IsIdle: true, AwaitsProgramSince: null })
            return null;
        ImmutableArray<ProgramTask> tasks = next.Tasks;
        string labels = ProgramLabels.Of(next.Current.Python.Values);
        return new RestingProgram(tasks, WaitingPlace.Of(next, tasks), next.NextWakeUp, labels);
    }

    public static ImmutableArray<string> Lines(IEnumerable<string> lines)
    {
        string[] all = [.. lines];
        const int Listed = RetrySummary.MaxLines - 1;
        return all.Length <= RetrySummary.MaxLines
            ? [.. all.Select(Shorten)]
            : [.. all.Take(Listed).Select(Shorten), $"and {all.Length - Listed:N0} more"];
    }

    /// <summary>Returns the numbers of the host calls that a state waits for.</summary>
    private static HashSet<long> NumbersInFlight(ProgramSnapshot state)
    {
        HashSet<long> numbers = [.. state.Loop?.Operations.Select(operation => operation.Number) ?? []];
        if (state.Pending is not null)
            numbers.Add(state.Machine.HostCalls + 1);
        return numbers;
    }

    /// <summary>Returns the steps that had ended, and that the copy has in flight again.</summary>
    private static RecordedStep[] FindReopened(RetryReplay replay, ProgramSnapshot state)
    {
        HashSet<ByteString?> open = [.. state.Loop?.Operations.Select(one => one.Cause) ?? [], state.Pending?.Cause];
        return
        [
            .. replay.Repeated.Keys.Where(step =>
                !step.Request.IsMessage
                && open.Contains(Causation.ToBytes(step.Request.Cause))
                && !replay.IsInFlight(step)
            ),
        ];
    }

    private static Dictionary<string, ProgramVariable> VariablesOf(ProgramRuntime program) =>
        VariableReader
            .Read(program.Current.Machine, 0, new VariableQuery(Count: MaxComparedVariables))
            .Variables.DistinctBy(variable => variable.Name)
            .ToDictionary(variable => variable.Name);

    /// <summary>Returns the runs of the timers that the retry takes back or sets. It changes their keys.</summary>
    private IEnumerable<ProgramRun> DescribeTimers(ProgramSnapshot state)
    {
        foreach (ScheduledCall timer in RetryMerge.AdoptTimerRuns(state, PresentState))
            yield return RunLog.Describe(Present, timer) with
            {
                Status = RunStatus.Cancelled,
                EndedAt = request.Now,
                Outcome = "A retry has taken back its timer.",
            };
        foreach (ScheduledCall timer in state.Timers.Except(PresentState.Timers).Where(one => one.Call.Run != 0))
            yield return RunLog.Describe(Present, timer);
    }

    /// <summary>Returns the run that is retried, the one that continues it, and those that end in the retry.</summary>
    private IEnumerable<ProgramRun> DescribeRuns(RetryReplay replay)
    {
        ProgramRun run = RunOf(attempt.Start.Call);
        if (!attempt.IsWaiting)
            yield return run with
            {
                Key = Failure.Run,
                Status = RunStatus.Retried,
                IsObserved = Failure is not { IsFailure: true, IsUnobserved: true },
            };
        // A background task has no run until it fails again.
        if (!attempt.IsWaiting && Failure.Call is not null)
            yield return run;
        if (replay.Result is { } own)
            yield return RunLog.End(Present, run, attempt.Start.Call, own);
        foreach ((Call call, CallResult result) in replay.NewResults)
            yield return RunLog.End(Present, RunOf(call), call, result);

        ProgramRun RunOf(Call call) =>
            RunLog.Describe(Present, call, Present.Output.End) with
            {
                StartedAt = request.Now,
            };
    }

    /// <summary>Opens a copy that fires no timer which may be waiting for an event in the present program.</summary>
    /// <remarks>Only the real program has an inbox, and so can find out whether an earlier event waits.</remarks>
    private ProgramRuntime OpenCopy(ProgramContext version, ProgramSnapshot state)
    {
        ProgramRuntime copy = CopyRunner.Open(version, state);
        long?[] timers = [Present.Host.NextTimer?.Due, Present.Current.Loop.NextTimer];
        if (timers.Min() is { } first && first <= Present.Monotonic + DelayOf(Present))
            copy.Host.Events.Expect(new NextEvent(Present.Journal.Clock.ToWall(Math.Max(0, first - 1))));
        return copy;
    }

    /// <summary>Returns whether the retry would be accepted, and the call would not fail again at once.</summary>
    private bool GetsPastFailure()
    {
        try
        {
            attempt.RequireUntouched();
            (ProgramRuntime copy, RetryReplay replay, _, _, _) = Rehearse(attempt.Turn);
            replay.Verify();
            ProgramRuntime next = OpenCopy(copy.Context, copy.ForkState());
            return new RetryPreview(next, Failure, copy.Now, copies).Result is not { Failure: not 0 };
        }
        catch (RetryRefusal)
        {
            return false;
        }
    }

    /// <summary>Returns a copy that has yet to make the reads whose answers may be out of date.</summary>
    /// <returns>Null if there are none.</returns>
    /// <exception cref="RetryRefusal">What another call has done since depends on their answers.</exception>
    private Rehearsal? StopBeforeReads()
    {
        if (attempt.FindStaleSteps() is not { Count: > 0 } stale)
            return null;
        try
        {
            Rehearsal rehearsal = Rehearse(attempt.TurnBefore(stale), stale);
            rehearsal.Replay.Verify();
            // A read can time out in the copy, while that repeats another call.
            HashSet<long> open = NumbersInFlight(rehearsal.Copy.ForkState());
            if (rehearsal.Replay.NewSteps.All(one => one.Request.IsMessage || open.Contains(one.Request.Number)))
                return rehearsal;
        }
        catch (RetryRefusal refusal) when (refusal.Reason != RetryRejection.HistoryGone)
        {
            // Its message blames the new code, which has passed with the recorded answers.
        }
        throw new RetryRefusal(
            RetryRejection.ProgramContinued,
            "it would act on an old answer, and cannot ask again, because the program has done other work since",
            WithAge(attempt.Steps.First(stale.Contains))
        );
    }

    /// <summary>
    /// Returns the idempotency keys of the failed steps that this retry, or an earlier one, has taken back. A fee that
    /// has timed out may have been charged, so it needs its key if the new answers lead to it again.
    /// </summary>
    /// <param name="recorded">Knows how the new code would request each of them.</param>
    private KeptKey? KeepKeys(RetryReplay replay, RetryReplay recorded)
    {
        var kept = new KeptKey { Key = Causation.ToBytes(Causation.Of(attempt.Start.Call)) };
        foreach (
            RecordedStep step in attempt
                .Steps.Where(replay.Stale.Contains)
                .Except(replay.Repeated.Keys)
                .Where(one => !one.HadNoEffect)
        )
        {
            OutsideRequest next = recorded.Repeated.GetValueOrDefault(step, step.Request);
            kept.Steps.Add(new KeptKey { Request = next.Hash, Key = Causation.ToBytes(step.Key) });
        }
        KeptKey? earlier = attempt
            .Items.OfType<RecordedItem.Postponed>()
            .LastOrDefault(one => one.Kept?.Key == kept.Key)
            ?.Kept;
        IEnumerable<Guid> used = attempt.Steps.Where(step => !step.HadNoEffect).Select(step => step.Key);
        kept.Steps.AddRange(earlier?.Steps.ExceptBy(used, one => Causation.FromBytes(one.Key)) ?? []);
        return kept.Steps.Count > 0 ? kept : null;
    }

    private string WithAge(RecordedStep read)
    {
        TimeSpan age = request.Now - read.At;
        (int count, string unit) = age switch
        {
            { Days: > 0 } => (age.Days, "day"),
            { Hours: > 0 } => (age.Hours, "hour"),
            { Minutes: > 0 } => (age.Minutes, "minute"),
            _ => (Math.Max(0, age.Seconds), "second"),
        };
        return $"{Excerpt.Of(read.Text)}, from {count} {unit}{(count == 1 ? "" : "s")} ago";
    }

    /// <summary>Rewinds and upgrades a copy, and steers it through the attempt.</summary>
    private Rehearsal Rehearse(int turn, HashSet<RecordedStep>? stale = null)
    {
        (ProgramSnapshot past, int reads) = recording.Rewind(attempt.Start);
        bool isAwaited = attempt.IsWaiting || request.Order.Mode == RetryMode.ResumeForCaller;
        RetryMerge.Prepare(past, PresentState, Failure.Call, isAwaited);
        // A replay applies a cancellation as early as it can, which may be before the start of its call.
        if (Failure is { IsCancelled: true, Call: { } cancelled })
        {
            past.Loop?.Cancellations.Remove(cancelled.Key.ToString());
            past.Queue[0].StoppedBy = "";
        }
        ProgramRuntime copy = OpenCopy(context, past);
        copy.Journal.LatestDeletion = request.LatestDeletion;
        RetrySummary summary = Summarize(copy, attempt.Steps.Except(attempt.FailedSteps));

        // A call that never reads the clock leaves no time in the journal but that of its arrival.
        var arrival = DateTimeOffset.FromUnixTimeMilliseconds(attempt.Start.Call.At);
        copy.Activate(arrival > copy.Now && reads == 0 ? arrival : copy.Now);
        UpgradeOutcome? upgrade = target?.Version > copy.Version ? Upgrade(copy, target) : null;
        copy.Execution.SetRandomPosition(past.RandomNumbers);
        var replay = new RetryReplay(copy, attempt, InFlight, turn, copies) { Stale = stale ?? [] };
        replay.Run(reads, request.Now);
        return new Rehearsal(copy, replay, summary, past.Identity, upgrade);
    }

    /// <summary>
    /// A copy goes on after a new step if it has yet to repeat a later call. The step has not left the copy, so a
    /// timeout that passes meanwhile would end it without a chance.
    /// </summary>
    private void RequireTimeForNewSteps(RetryReplay replay, ProgramRuntime copy, ProgramSnapshot state)
    {
        long? due = copy.Current.Loop.NextTimer;
        bool isOverdue = due <= copy.Monotonic + DelayOf(copy) && due != Present.Current.Loop.NextTimer;
        HashSet<long> open = NumbersInFlight(state);
        foreach ((OutsideRequest step, string text) in replay.NewSteps.Where(one => !one.Request.IsMessage))
        {
            if (isOverdue || !open.Contains(step.Number))
                throw new RetryRefusal(
                    RetryRejection.EffectNotRepeated,
                    "the new code adds a step in the past, whose time would be up before it could run",
                    text
                );
        }
    }

    /// <summary>Returns the microseconds by which a copy's clock is behind.</summary>
    private long DelayOf(ProgramRuntime copy) =>
        Math.Max(0, (request.Now - copy.Now).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>
    /// Whether a <see cref="Palladium.RetryPolicy"/> begins a further attempt by this time. The journal does not record
    /// that.
    /// </summary>
    private bool HasAttemptDueBy(DateTimeOffset time)
    {
        IEnumerable<long> due = Present
            .Host.Operations.InFlight.Where(one => one is { FailedAttempts: > 0, IsDeferred: false })
            .Select(one => one.RetryDue);
        if (Present.Host.Pending is { FailedAttempts: > 0, Deferred: 0 } blocking)
            due = due.Append(blocking.Deadline);
        return due.Any(at => Present.Journal.Clock.ToWall(at) <= time);
    }

    private RetrySummary Summarize(ProgramRuntime past, IEnumerable<RecordedStep> steps)
    {
        Dictionary<string, ProgramVariable> before = VariablesOf(past);
        IEnumerable<string> changes =
            from now in VariablesOf(Present).Values
            let was = before.GetValueOrDefault(now.Name)
            where was is not null && (was.Value, was.Count) != (now.Value, now.Count)
            select $"{now.Name}: {was.Value} -> {now.Value}";
        return new RetrySummary(Shorten(Failure.Function), Failure.Key, Shorten(Failure.Summary))
        {
            Effects = Lines(
                steps.Where(step => !step.HadNoEffect && !step.Request.IsCancellation).Select(step => step.Text)
            ),
            Changes = Lines(changes),
        };
    }

    private UpgradeOutcome Upgrade(ProgramRuntime copy, UpgradeOffer target)
    {
        copy.Upgrades.ClearInheritedCall();
        UpgradeOutcome? outcome = copies.Upgrade(copy, target, copy.Now, fuel: 0);
        if (outcome is { Rejection: null })
            return outcome;
        // A rewound event is a queued call, which keeps its handler's name. Only a redelivery routes it again.
        string[] handlers = [.. Handler.Parse(target.Target.Template.Handlers).Select(one => one.Function)];
        Call? stranded = copy.Inbox.Queued.FirstOrDefault(one =>
            one is { Event: not null, Function: not "" } && !handlers.Contains(one.Function)
        );
        throw Failure.IsFailure && stranded is not null
            ? new RetryRefusal(
                RetryRejection.HandlerGone,
                $"the handler {stranded.Function}() no longer exists in version {target.Version}"
            )
            : new RetryRefusal(
                RetryRejection.UpgradeRejected,
                $"its state at the start of the call rejects version {target.Version}",
                outcome?.Rejection
            );
    }

    /// <summary>The watches and starts of migrations that the program has run already must not be made again.</summary>
    private void KeepDeferredRequests(ProgramSnapshot state, int from, int to)
    {
        if (Present.Version == to)
            RestoreMerge.Replace(state.Deferred, PresentState.Deferred);
        else if (Present.Version != from && state.Deferred.Any(deferred => deferred.Module.Length == 0))
            throw new RetryRefusal(
                RetryRejection.UpgradeRejected,
                $"a migration would set its watches twice; upgrade the program to version {to} first"
            );
    }

    /// <summary>Makes the last changes to the copy, and notes what a later retry must know about them.</summary>
    private RetryRecord RecordOf(RetrySummary summary, RetryReplay replay, ProgramRuntime copy)
    {
        var record = new RetryRecord
        {
            IdempotencyKey = request.Order.IdempotencyKey ?? "",
            Function = summary.Function,
            Call = summary.Call,
            Failure = summary.Failure,
            Steps = Failure.Steps,
            ContinuesAt = Failure.IsFailure ? copy.Monotonic : replay.RanUntil,
            WasCancelled = Failure.IsCancelled,
        };
        foreach (RecordedStep step in attempt.Steps.Where(step => !replay.Repeated.ContainsKey(step)))
            record.Dropped.Add(Causation.ToBytes(step.Request.Cause));
        foreach ((Call call, CallResult result) in replay.NewResults)
        {
            var withoutArguments = new Call(call) { Arguments = ByteString.Empty };
            record.Ended.Add(new EndedCall { Call = withoutArguments, Result = result });
        }
        foreach ((long message, CallResult result) in request.CalleeResults)
        {
            if (replay.Repeated.Keys.FirstOrDefault(one => one.Request.Message == message) is not { } step)
                continue;
            HostResultData data = HostResults.OfResponse(result.ToResponse(), step.Request.Program);
            HostResult answer = HostResult.Of(0, 0, data, 0, new ProgramClock(null));
            answer.Cause = Causation.ToBytes(step.Request.Cause);
            replay.Answer(step, answer);
            record.Answered.Add(answer);
        }
        // The time until the retry does not count against a failed call's timeouts. The event loop has one clock, so
        // the timers of other tasks are spared unless a timeout would end the call at once. A call that waits keeps its
        // deadlines, and so does a cancelled one, unless it has a step to make again.
        ProgramLoop loop = copy.Current.Loop;
        long delay = DelayOf(copy);
        bool keepsDeadlines = !Failure.IsFailure && attempt.FailedSteps.Count == 0;
        bool isAlone = Failure.IsFailure && Present.Current.Loop.NextTimer is null;
        if (!keepsDeadlines && loop.NextTimer is { } due && (isAlone || due <= copy.Monotonic + delay))
        {
            record.Postponed = delay;
            loop.Postpone(delay);
        }
        return record;
    }

    /// <summary>
    /// Ends the present, and carries it into the copy's state. The commit has the present's snapshot.
    /// </summary>
    /// <param name="endsEarly">Whether the copy has stopped before the end of the attempt.</param>
    private RuntimeCommit Commit(
        RetryRecord record,
        RetryReplay replay,
        ProgramSnapshot state,
        int version,
        bool endsEarly
    )
    {
        var change = new VersionChange
        {
            From = Present.Version,
            To = version,
            Retry = record,
        };
        RuntimeCommit commit = Present.EndForRetry(change, request.Now);
        ProgramSnapshot present = ProgramSnapshot.Parser.ParseFrom(commit.Snapshot);
        long storedEnd = request.History.Stored.OutputEnd;
        present.OutputEnd = Math.Max(present.OutputEnd, storedEnd);
        HashSet<long> sent =
        [
            .. replay.Repeated.Where(one => !replay.IsInFlight(one.Key)).Select(one => one.Value.Message),
        ];
        if (endsEarly)
            RetryMerge.PostponeCancelledTimers(state, present);
        state.IsUntried = NumbersInFlight(present).Count == 0 && !Present.Execution.CanRun;
        RetryMerge.Combine(state, present, sent);
        RecordedStep? blocking = replay.Repeated.Keys.FirstOrDefault(step =>
            replay.IsInFlight(step) && state.Pending?.Cause == Causation.ToBytes(step.Request.Cause)
        );
        RetryMerge.AdoptSteps(state, present, blocking?.Request.Number ?? 0);
        foreach ((long message, byte[]? keys) in request.RepeatedCalls)
            RetryMerge.MakeAnew(state, message, keys is null ? null : KeptKey.Parser.ParseFrom(keys));
        if (Failure.Call is { } failed)
            RetryMerge.Reopen(state, failed, request.Now);
        foreach ((Call call, CallResult result) in replay.NewResults)
            result.At = Math.Max(call.KeptFrom, request.Now.ToUnixTimeMilliseconds());
        return commit with
        {
            Results =
            [
                .. commit.Results.Where(one => one.Key != Failure.Call?.Key),
                .. replay.NewResults.Select(one => (one.Call.Key, one.Result)),
            ],
            Output = [.. commit.Output.Where(chunk => chunk.End > storedEnd).Select(Unstored)],
        };

        OutputChunk Unstored(OutputChunk chunk)
        {
            int stored = (int)Math.Max(0, storedEnd - chunk.Offset);
            return chunk with { Offset = chunk.Offset + stored, Text = chunk.Text[stored..] };
        }
    }

    /// <param name="Start">The program's identity at the start of the call.</param>
    private sealed record Rehearsal(
        ProgramRuntime Copy,
        RetryReplay Replay,
        RetrySummary Summary,
        Identity Start,
        UpgradeOutcome? Upgrade
    );
}
