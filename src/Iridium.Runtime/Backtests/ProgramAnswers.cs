using System.Collections.Immutable;
using Google.Protobuf;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Retries;

namespace Iridium.Runtime.Backtests;

/// <summary>What a real program has asked of the outside, and what it was told.</summary>
/// <param name="IsComplete">Whether its whole history could be read, and only events have reached it.</param>
internal sealed record ProgramAnswers(ImmutableArray<RecordedAnswer> Answers, bool IsComplete)
{
    /// <summary>As much as a plan spends on the recent calls of one instance.</summary>
    private const long MaxFuel = 500_000_000;

    /// <summary>The default of <c>StoreOptions.MaxHistoryBytes</c>.</summary>
    private const long MaxBytes = 4 << 20;

    /// <summary>A faster answer comes at once, so that ordinary latency does not make two timelines differ.</summary>
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    private static readonly ProgramAnswers Unknown = new([], IsComplete: false);

    public long Bytes => Answers.Sum(answer => RecordedAnswer.SizeOf(answer.Result));

    /// <summary>A journal has only the checksums of requests, so it is replayed to find their arguments.</summary>
    public static ProgramAnswers Read(
        Func<ProgramContext> load,
        StoredHistory stored,
        ImmutableArray<ServedFunction> functions,
        CopyRunner copies
    )
    {
        if (stored is { Snapshots: [], Entries: [] })
            return Unknown;
        copies.Limit(MaxFuel, () => new OverBudgetException());
        try
        {
            List<HistorySegment> segments = HistorySegment.Split(load(), stored);
            int first = HistorySegment.FindOldest(segments);
            ProgramAnswers read = Of(new HistoryRecording(segments[first..], copies), segments[first], functions);
            return read.Bytes <= MaxBytes ? read : Unknown;
        }
        catch (Exception unreadable)
            when (unreadable
                    is InvalidDataException
                        or InvalidProtocolBufferException
                        or ReplayDivergenceException
                        or OverBudgetException
            )
        {
            return Unknown;
        }
    }

    private static ProgramAnswers Of(
        HistoryRecording recording,
        HistorySegment start,
        ImmutableArray<ServedFunction> functions
    )
    {
        List<RecordedAnswer> answers = [];
        bool isComplete = start.Snapshot is null;
        long microseconds = 0;
        foreach (RecordedItem item in recording.Items)
        {
            switch (item)
            {
                case RecordedItem.TimeRead read:
                    microseconds = Math.Max(microseconds, read.Reading.Wall);
                    break;
                case RecordedItem.Started { Call: var call }:
                    microseconds = Math.Max(microseconds, call.At * TimeSpan.MicrosecondsPerMillisecond);
                    isComplete &= call.Event is not null || call.Sender == 0;
                    break;
                case RecordedItem.Requested { Step: { Request.IsMessage: false } step }:
                    answers.Add(
                        Of(step, DateTimeOffset.UnixEpoch + TimeSpan.FromMicroseconds(microseconds), functions)
                    );
                    break;
            }
        }
        return new([.. answers], isComplete);
    }

    private static bool IsOutage(RecordedStep step) =>
        step.Result is { Type: not ("" or "TypeError" or "ValueError" or "OverflowError") }
        || step.ReadHttpFailure()?.Status is 408 or 429 or >= 500;

    private static RecordedAnswer Of(RecordedStep step, DateTimeOffset at, ImmutableArray<ServedFunction> functions)
    {
        OutsideRequest request = step.Request;
        var delay = TimeSpan.FromMicroseconds(step.Result?.At - request.Operation?.StartedAt ?? 0);
        var summary = new RequestSummary(request, functions);
        return new RecordedAnswer(
            summary.Key,
            Causation.KeyOf(request.Cause, request.Operation?.Checksum ?? step.Result?.Request ?? 0, request.Kept),
            at,
            step.IsInterrupted ? null : step.Result!.ToData(),
            delay < MinDelay ? TimeSpan.Zero : delay
        )
        {
            IsOpen = step is { Result: null, IsGivenUp: false },
            IsOutage = !step.IsInterrupted && IsOutage(step),
            SignatureHash = summary.SignatureHash,
        };
    }
}
