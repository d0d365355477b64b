using Iridium.Runtime.Programs;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>Finds a failed call in a program's history, and decides what becomes of a request to retry it.</summary>
internal sealed class HistoryRetrier(
    TryRetry request,
    ImageCache images,
    IEngine engine,
    CancellationToken cancellationToken
)
{
    private readonly RetryBudget _budget = new(engine, cancellationToken);

    public RetryTried Run()
    {
        RetryVerdict verdict;
        try
        {
            verdict = Decide();
        }
        catch (RetryRefusal refusal)
        {
            verdict = Reject(refusal.Reason, refusal.Message, refusal.Difference);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            verdict = Reject(RetryRejection.HistoryGone, "its history cannot be replayed", unreadable.Message);
        }
        catch (OperationCanceledException)
        {
            // The node discards the verdict, and bills the fuel.
            verdict = new RetryVerdict.Unmatched();
        }
        return new RetryTried(_budget.Fuel, verdict);
    }

    private static RetryVerdict.Rejected Reject(RetryRejection reason, string message, string? difference) =>
        new(reason, RetryBuilder.Shorten(message), difference is null ? null : RetryBuilder.Shorten(difference));

    private static bool HasCall(HistorySegment segment) =>
        segment.Entries.Any(entry => JournalEntry.Parser.ParseFrom(entry.Data.Span).Events.Any(UpgradeTrial.IsCall));

    /// <summary>Returns whether a replay of one segment leads to the next, and no restore has undone it.</summary>
    private static bool Leads(HistorySegment segment, HistorySegment next)
    {
        long start = segment.Snapshot?.SequenceNr ?? 0;
        return start + segment.Entries.Count == next.Snapshot!.Value.SequenceNr
            && segment.FinalRestore is null or { Retry: not null };
    }

    private RetryVerdict Decide()
    {
        StoredHistory stored = request.History.Stored;
        ProgramContext context = images.ContextOf(request.History);
        List<HistorySegment> segments = HistorySegment.Split(context, stored.Snapshots, stored.Entries);
        // A callee only records the key, because its caller has been searched for it.
        string? key = request.Mode == RetryMode.Resume ? request.IdempotencyKey : null;
        if (key is not null && FindRetry(segments, key) is { } done)
            return new RetryVerdict.Repeated(new RetrySummary(done.Function, done.Call, done.Failure, false));
        if (!Matches())
            return new RetryVerdict.Unmatched();
        int oldest = segments.Count - 1;
        while (oldest > 0 && Leads(segments[oldest - 1], segments[oldest]))
            oldest--;
        // Most failures are in the latest call, so the history is replayed in growing parts from there.
        int first = Math.Max(oldest, segments.FindLastIndex(HasCall));
        while (true)
        {
            var recording = new HistoryRecording(segments[first..], _budget);
            if (Decide(context, recording, out bool hasFailure) is { } verdict)
                return verdict;
            if (first == oldest)
                throw NotFound(isWhole: segments[first].Snapshot is null, hasFailure);
            first = Math.Max(oldest, 2 * first - segments.Count);
        }
    }

    private static RetryRecord? FindRetry(List<HistorySegment> segments, string key) =>
        segments.Select(segment => segment.FinalRestore?.Retry).LastOrDefault(retry => retry?.IdempotencyKey == key);

    private bool Matches()
    {
        if (request.Filter is not { } filter)
            return true;
        var search = new Search(filter, [request.History], RetryBudget.MaxFuel, request.Now);
        Searched searched = new FilterRunner(search, images, engine, cancellationToken).Run();
        _budget.Spend(searched.Fuel);
        return searched.Outcomes is [{ Verdict: SearchVerdict.Match }];
    }

    private RetryRefusal NotFound(bool isWhole, bool hasFailure) =>
        (isWhole, hasFailure) switch
        {
            (true, true) => new(RetryRejection.NotRetryable, "the task that has failed was not started by a call"),
            (true, false) => new(
                RetryRejection.NoFailure,
                request.Call is null ? "none of its calls has failed" : "it has no such call"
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
        if (request.Call is { } key && recording.Present.IsPending(CallKey.Parse(key)))
            return NotFailed(result: null, "the call is still in progress");
        if (FindOutcome(recording) is not { } outcome)
            return null;
        if (!outcome.IsFailure)
            return NotFailed(
                outcome.Result,
                $"the call has {(outcome.Result.Failure == 0 ? "succeeded" : "been cancelled")}"
            );
        hasFailure = true;
        if (request.Mode != RetryMode.ResumeForCaller && FindCaller(outcome) is { } caller)
            return caller;
        if (FailedAttempt.Find(recording.Items, outcome) is not { } attempt)
            return null;
        UpgradeOffer? target = request.Target is null ? null : images.Load(request.Target);
        var builder = new RetryBuilder(request, context, recording, attempt, _budget);
        return request.Mode == RetryMode.Again ? builder.Describe() : builder.Build(target);
    }

    private RetryVerdict NotFailed(CallResult? result, string reason) =>
        request.Mode == RetryMode.ResumeForCaller
            ? new RetryVerdict.NotFailed(result)
            : throw new RetryRefusal(RetryRejection.NoFailure, reason);

    private Happening.Ended? FindOutcome(HistoryRecording recording)
    {
        IEnumerable<Happening.Ended> outcomes = recording.Items.OfType<Happening.Ended>();
        if (request.Call is { } text)
        {
            var key = CallKey.Parse(text);
            return outcomes.LastOrDefault(ended => ended.Call is { Sender: not 0 } call && call.Key == key);
        }
        Happening.Ended[] failures = [.. outcomes.Where(ended => ended.IsFailure)];
        return failures.LastOrDefault(ended => ended.IsUnobserved && request.PrefersUnobserved)
            ?? failures.LastOrDefault();
    }

    /// <summary>
    /// A program that has received the failure must be rewound too, unless the call is only sent again.
    /// </summary>
    private RetryVerdict.HasCaller? FindCaller(Happening.Ended failure)
    {
        if (request.Mode == RetryMode.Again || failure.IsUnobserved || failure.Call!.Cause.IsEmpty)
            return null;
        Call call = failure.Call;
        string? caller = call.Caller.Length > 0 ? call.Caller : call.Chain.LastOrDefault();
        return caller is null
            ? throw new RetryRefusal(RetryRejection.CallerContinued, "its caller has received the failure")
            : new RetryVerdict.HasCaller(caller, call.Number);
    }
}
