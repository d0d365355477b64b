using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Retries;

/// <summary>Finds a call in a program's history, and decides what becomes of a request to retry it.</summary>
internal sealed class HistoryRetrier(TryRetry request, ImageCache images, CopyRunner copies)
{
    /// <summary>A retry replays a history several times, and holds up its tenant's other tools meanwhile.</summary>
    private const long MaxFuel = 4_000_000_000;

    /// <summary>What each slice counts, so that a history without computation is bounded too.</summary>
    private const int SliceOverhead = 100;

    private long? _failedRun;

    public RetryVerdict Run()
    {
        copies.Overhead = SliceOverhead;
        copies.Limit(MaxFuel, () =>
            new RetryRefusal(RetryRejection.HistoryGone, $"replaying its history takes more than {MaxFuel:N0} fuel")
        );
        try
        {
            return Decide();
        }
        catch (RetryRefusal refusal)
        {
            return Reject(refusal.Reason, refusal.Message, refusal.Difference);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            return Reject(RetryRejection.HistoryGone, "its history cannot be replayed", unreadable.Message);
        }
    }

    private RetryVerdict.Rejected Reject(RetryRejection reason, string message, string? difference) =>
        new(
            reason,
            RetryBuilder.Shorten(message),
            difference is null ? null : RetryBuilder.Shorten(difference),
            _failedRun
        );

    private static bool Has(HistorySegment segment, Func<JournalRecord, bool> isWanted) =>
        segment.Entries.Any(entry => entry.Parse().Records.Any(isWanted));

    private static RetryVerdict.MovedOn Describe(CallFootprint footprint, FailedAttempt attempt)
    {
        RecordedStep[] steps = [.. footprint.Steps.Where(step => !step.HadNoEffect)];
        // A failed host call is made again with its key, as by any retry. A failed call is examined in its callee.
        ILookup<bool, RecordedStep> byFailure = steps.ToLookup(step =>
            step.IsError || attempt.FailedSteps.Contains(step)
        );
        // An attempt that has failed early passes on the keys that it has inherited and not used.
        IEnumerable<(long, Guid)> keys = (attempt.Start.Call.Kept?.Steps ?? [])
            .Select(kept => ((long)kept.Request, Key: Causation.FromBytes(kept.Key)))
            .Concat(footprint.Steps.Select(one => ((long)one.Request.Hash, one.Key)))
            .Where(one => one.Key != Guid.Empty)
            .Distinct();
        return new RetryVerdict.MovedOn(
            RetryBuilder.Lines([.. footprint.Changes, .. byFailure[false].Select(step => $"called {step.Text}")]),
            [.. keys.TakeLast(RetryVerdict.MovedOn.MaxKeys)],
            [.. byFailure[true].Where(step => step.Request.Message != 0).Select(ReopenedCall.Of)]
        );
    }

    private RetryVerdict Decide()
    {
        ProgramContext context = images.ContextOf(request.History);
        List<HistorySegment> segments = HistorySegment.Split(context, request.History.Stored);
        // A callee only records the key, because its caller has been searched for it.
        string? key = request.Order.Mode == RetryMode.Resume ? request.Order.IdempotencyKey : null;
        if (key is not null && FindRetry(segments, key) is { } done)
            return new RetryVerdict.Repeated(new RetrySummary(done.Function, done.Call, done.Failure));
        if (request.Order.IsExcluded)
            return new RetryVerdict.Unmatched();
        int oldest = HistorySegment.FindOldest(segments);
        if (request.Order.Mode is RetryMode.ResumeForCaller or RetryMode.Examine)
            return DecideForCaller(context, segments, oldest);
        // Most failures are in the latest call, so the history is replayed in growing parts from there.
        int first = Math.Max(oldest, segments.FindLastIndex(segment => Has(segment, record => record.IsCall)));
        while (true)
        {
            var recording = new HistoryRecording(segments[first..], copies, readOnly: request.ReadOnlyFunctions);
            if (Decide(context, recording, out bool hasFailure) is { } verdict)
                return verdict;
            if (first == oldest)
                throw NotFound(isWhole: segments[first].Snapshot is null, hasFailure);
            first = Math.Max(oldest, 2 * first - segments.Count);
        }
    }

    private static RetryRecord? FindRetry(List<HistorySegment> segments, string key) =>
        segments.Select(segment => segment.FinalRestore?.Retry).LastOrDefault(retry => retry?.IdempotencyKey == key);

    private RetryRefusal NotFound(bool isWhole, bool hasFailure) =>
        (isWhole, hasFailure) switch
        {
            (true, true) => new(RetryRejection.NotRetryable, "its task was not started by a call"),
            (true, false) => new(
                RetryRejection.NoFailure,
                request.Order is { Call: null, Run: null } ? "none of its calls has failed" : "it has no such call"
            ),
            _ => new(
                RetryRejection.HistoryGone,
                $"its history no longer has {(hasFailure ? "the start of the call" : "the failure")} "
                    + "(iridium.store.history-retention, iridium.store.max-history-bytes), or it has been restored"
            ),
        };

    /// <returns>Null if the recording does not go back far enough.</returns>
    private RetryVerdict? Decide(ProgramContext context, HistoryRecording recording, out bool hasFailure)
    {
        hasFailure = false;
        bool isPending = request.Order.Call is { } key && recording.Present.IsPending(CallKey.Parse(key));
        if (request.Order.IsWaiting && (isPending || request.Order.Call is null))
        {
            hasFailure = true;
            return FindWaiting(recording) is { } waiting ? Build(context, recording, waiting) : null;
        }
        if (isPending)
            throw new RetryRefusal(RetryRejection.NoFailure, "the call has not failed, and is still in progress");
        if (FindOutcome(recording) is not { } outcome)
            return null;
        if (outcome.Result.Failure == 0)
            throw new RetryRefusal(RetryRejection.NoFailure, "the call has succeeded");
        hasFailure = true;
        _failedRun = outcome is { IsFailure: true, IsUnobserved: true } ? outcome.Run : null;
        if (FindCaller(outcome) is { } caller)
            return caller;
        return FailedAttempt.Find(recording.Items, outcome) is { } attempt ? Build(context, recording, attempt) : null;
    }

    /// <summary>
    /// A shared program can have run for long since the call, and its history can have gaps. So it is replayed in
    /// growing parts from the call, and only until it is seen to have moved on.
    /// </summary>
    /// <param name="oldest">The first of the segments that lead to the present.</param>
    private RetryVerdict DecideForCaller(ProgramContext context, List<HistorySegment> segments, int oldest)
    {
        var key = CallKey.Parse(request.Order.Call!);
        int first = segments.FindLastIndex(segment => Has(segment, record => record.CallAccepted?.Key == key));
        first = first < 0 ? oldest : first;
        int last = first;
        while (last + 1 < segments.Count && segments[last].LeadsTo(segments[last + 1]))
            last++;
        for (int end = first + 1; ; end = Math.Min(2 * end - first, last + 1))
        {
            var footprint = new CallFootprint(key, copies);
            var recording = new HistoryRecording(segments[first..end], copies, footprint, request.ReadOnlyFunctions);
            bool isPresent = end == segments.Count;
            if (isPresent && recording.Present.IsPending(key))
                return new RetryVerdict.NotFailed(Result: null);
            IEnumerable<RecordedItem.Input> inputs = recording.Items.OfType<RecordedItem.Input>();
            if (inputs.Any(input => input.Record.CallWithdrawn?.Key == request.Order.Call))
                return new RetryVerdict.MovedOn([], [], []);
            RecordedItem.Ended? outcome = FindOutcome(recording);
            if (outcome is { Result.Failure: 0 })
                return new RetryVerdict.NotFailed(outcome.Result);
            FailedAttempt? attempt = outcome is null ? null : FailedAttempt.Find(recording.Items, outcome);
            if (attempt is null && end > last)
                throw NotFound(isWhole: oldest == 0 && segments[0].Snapshot is null, hasFailure: outcome is not null);
            if (attempt is null || (end <= last && attempt.FindContinuation() is null))
                continue;
            return (isPresent ? TryResume(context, recording, attempt) : null) ?? Describe(footprint, attempt);
        }
    }

    /// <returns>Null if the call is to be made anew.</returns>
    private RetryVerdict? TryResume(ProgramContext context, HistoryRecording recording, FailedAttempt attempt)
    {
        try
        {
            return request.Order.Mode == RetryMode.Examine ? null : Build(context, recording, attempt);
        }
        catch (RetryRefusal refusal)
            when (request.Order.RepeatsStep || (attempt.IsShared && refusal.Reason != RetryRejection.ArgumentsChanged))
        {
            return null;
        }
    }

    private RetryVerdict Build(ProgramContext context, HistoryRecording recording, FailedAttempt attempt)
    {
        UpgradeOffer? target = request.Target is null ? null : images.Load(request.Target);
        if (attempt.IsWaiting && request.Order.IsOfBatch && !(recording.VersionOf(attempt) < target?.Version))
            throw new RetryRefusal(RetryRejection.NoFailure, "it waits on the current version already");
        recording.Present.OmitsHeap = true;
        return new RetryBuilder(request, context, recording, attempt, target, copies).Diagnose().Build();
    }

    /// <summary>
    /// Returns the oldest call that waits, because the later ones are repeated with it. Without one, it is the call
    /// that has created the oldest background task.
    /// </summary>
    /// <returns>Null if the recording does not go back to its start.</returns>
    private FailedAttempt? FindWaiting(HistoryRecording recording)
    {
        ProgramRuntime present = recording.Present;
        Call? call = present.StartedCalls.FirstOrDefault(one =>
            request.Order.Call is null || one.Key.ToString() == request.Order.Call
        );
        if (call is not null)
            return FailedAttempt.Find(recording.Items, RecordedItem.Ended.NotYet(call, call.Function));
        if (request.Order.Call is not null)
            throw new RetryRefusal(RetryRejection.NoFailure, "the call has not started yet");
        HashSet<string> tasks = [.. present.Current.Loop.ListFunctions()];
        return tasks.Count == 0
            ? throw new RetryRefusal(RetryRejection.NoFailure, "none of its calls is waiting")
            : tasks
                .Select(task => FailedAttempt.Find(recording.Items, RecordedItem.Ended.NotYet(null, task)))
                .OfType<FailedAttempt>()
                .MinBy(attempt => (attempt.Start.Segment, attempt.Start.Ordinal));
    }

    private RecordedItem.Ended? FindOutcome(HistoryRecording recording)
    {
        IEnumerable<RecordedItem.Ended> outcomes = recording.Items.OfType<RecordedItem.Ended>();
        if (request.Order.Call is { } text)
        {
            var key = CallKey.Parse(text);
            return outcomes.LastOrDefault(ended => ended.Call is { Sender: not 0 } call && call.Key == key);
        }
        if (request.Order.Run is { } run)
            return outcomes.LastOrDefault(ended => ended.Run == run);
        return outcomes.LastOrDefault(ended =>
            ended.IsFailure || (ended is { IsCancelled: true, Call: not null } && !request.Order.IsOfBatch)
        );
    }

    /// <summary>A program that has received the failure must be rewound too.</summary>
    private static RetryVerdict.HasCaller? FindCaller(RecordedItem.Ended failure)
    {
        if (failure.IsUnobserved || failure.Call!.Cause.IsEmpty)
            return null;
        Call call = failure.Call;
        string? caller = call.Caller.Length > 0 ? call.Caller : call.Chain.LastOrDefault();
        return caller is null
            ? throw new RetryRefusal(RetryRejection.CallerContinued, "its caller has received the failure")
            : new RetryVerdict.HasCaller(caller, call.Number);
    }
}
