using Iridium.Palladium.Exchange;

namespace Iridium.Runtime.Programs;

/// <summary>
/// The part of a <see cref="HistoryRecording"/> from the start of a failed call. It finds the steps that have failed,
/// and decides whether the program has done anything since that forbids a retry.
/// </summary>
internal sealed class FailedAttempt
{
    private readonly List<Happening> _items;
    private readonly int _start;
    private readonly int _end;

    private FailedAttempt(List<Happening> items, int start, int end)
    {
        _items = items;
        _start = start;
        _end = end;
        FailedSteps = FindFailedSteps(out int turn);
        Turn = turn - start - 1;
    }

    public Happening.Started Start => (Happening.Started)_items[_start];

    public Happening.Ended Failure => (Happening.Ended)_items[_end];

    /// <summary>Everything after the start, up to the present.</summary>
    public List<Happening> Items => field ??= _items[(_start + 1)..];

    /// <summary>The steps whose failures have ended the call. Its own code has failed if there are none.</summary>
    public HashSet<RecordedStep> FailedSteps { get; }

    /// <summary>
    /// The index in <see cref="Items"/> of the last input before the first failed step was requested, or else before
    /// the failure. It is negative if there is none.
    /// </summary>
    public int Turn { get; }

    /// <summary>The requests since the start, in order.</summary>
    public IEnumerable<RecordedStep> Steps => Items.OfType<Happening.Requested>().Select(item => item.Step);

    /// <summary>The requests from before the start, which may still have been in flight then.</summary>
    public IEnumerable<RecordedStep> EarlierSteps =>
        _items.Take(_start).OfType<Happening.Requested>().Select(item => item.Step);

    /// <returns>Null if the recording does not go back to the start of the call.</returns>
    public static FailedAttempt? Find(List<Happening> items, Happening.Ended failure)
    {
        int end = items.FindLastIndex(item => ReferenceEquals(item, failure));
        // A background task belongs to the last call before which no such task existed.
        int start = items.FindLastIndex(end, item =>
            item is Happening.Started started
            && (failure.Call is { } call ? IsSame(started.Call, call) : !started.Tasks.Contains(failure.Function))
        );
        return start < 0 ? null : new FailedAttempt(items, start, end);
    }

    /// <summary>An async call continues as a copy of its message, so a reference cannot identify it.</summary>
    public static bool IsSame(Call one, Call other) =>
        (one.Sender, one.Number, one.Timer, one.Function) == (other.Sender, other.Number, other.Timer, other.Function)
        && (one.Sender != 0 || one.Due == other.Due);

    /// <exception cref="RetryRefusal">The program has continued, or has acted on the failure.</exception>
    public void RequireUntouched()
    {
        foreach (Happening item in _items.Skip(_end + 1))
        {
            if (item is Happening.Input { Event.CallAccepted: { Function.Length: > 0 } call })
                throw Continued($"accepted a call of {call.Function}()");
            if (item is Happening.TimerFired)
                throw Continued("fired a timer");
        }
        int failedAt = _items.FindIndex(item => item is Happening.Taken taken && FailedSteps.Contains(taken.Step));
        int after = failedAt < 0 ? _end : Math.Min(failedAt, _end);
        RecordedStep? later = RequestsAfter(after).FirstOrDefault();
        if (FailedSteps.Count == 0)
            later = Steps.FirstOrDefault(step => step.Handling is var (type, text) && Mentions(type, text)) ?? later;
        if (later is null)
            return;
        string failed = failedAt < 0 ? "its code" : ((Happening.Taken)_items[failedAt]).Step.Text;
        throw new RetryRefusal(
            RetryRejection.EffectAfterFailure,
            $"it has requested an effect after {failed} had failed, which a retry cannot take back",
            later.Text
        );
    }

    private static RetryRefusal Continued(string what) =>
        new(RetryRejection.ProgramContinued, $"since the failure, the program has {what}");

    private static bool IsWakeUp(Happening item) =>
        item is Happening.Input or Happening.Answered or Happening.TimeRead { Reading.Count: 0 };

    private IEnumerable<RecordedStep> RequestsAfter(int index) =>
        _items.Skip(index + 1).OfType<Happening.Requested>().Select(item => item.Step).Where(one => !one.HadNoEffect);

    /// <summary>Returns whether the failure is such an exception, or has one in its chain or its group.</summary>
    private bool Mentions(string type, string message)
    {
        string name = type[(type.LastIndexOf('.') + 1)..];
        string text = message.Split('\n')[0];
        return $"{Failure.Result.Message}\n{Failure.Result.Traceback}"
            .Split('\n')
            .Select(line => line.TrimStart(' ', '|'))
            .Any(line => line.Split(':')[0].Split('.')[^1] == name && line.Contains(text, StringComparison.Ordinal));
    }

    /// <summary>
    /// The step that has failed is the last whose exception the failure mentions. Steps with the same exception belong
    /// to it, unless the program made another request after them, as a loop of attempts does.
    /// </summary>
    private HashSet<RecordedStep> FindFailedSteps(out int turn)
    {
        HashSet<RecordedStep> failed = [];
        RecordedStep? last = null;
        bool hasRequested = false;
        for (int index = _end; index > _start && !(hasRequested && failed.Count > 0); index--)
        {
            hasRequested = _items[index] is Happening.Requested || (hasRequested && failed.Count == 0);
            if (_items[index] is not Happening.Taken { Step: { Request.IsMessage: false } step })
                continue;
            if (last is null && !hasRequested)
                last = step;
            if (!IsCause(step))
                continue;
            failed.Add(step);
            hasRequested = false;
        }
        // Code can raise another exception in place of a host function's, without a trace of it.
        if (failed.Count == 0 && last is { Request.Message: 0 } && IsError(last))
            failed.Add(last);
        failed.UnionWith([.. FindParallelFailures(failed)]);
        int first = _items.FindIndex(item => item is Happening.Requested made && failed.Contains(made.Step));
        int before = first < 0 ? _end : first;
        int slept = FindEndOfSleep(before);
        // A wait whose timeout has ended the call is made again, with all of its time.
        if (first < 0 && slept > _start && Mentions("TimeoutError", ""))
            slept = FindEndOfSleep(slept);
        turn = Math.Max(slept, _items.FindLastIndex(before, IsWakeUp));
        return failed;
    }

    /// <summary>
    /// Returns the index of the last reading of the clock that has ended a sleep, or -1. The code that wakes can use
    /// the same reading, so its count does not tell. A retry that began before it would sleep a second time.
    /// </summary>
    private int FindEndOfSleep(int before)
    {
        int woke = _items.FindLastIndex(before, item => item is Happening.TimerFired or Happening.Woke);
        return woke < 0 ? -1 : _items.FindLastIndex(woke, item => item is Happening.TimeRead);
    }

    /// <summary>
    /// An outage fails parallel steps alike, and only the first of them ends the call. The others would end it again,
    /// unless they belong to another call.
    /// </summary>
    private IEnumerable<RecordedStep> FindParallelFailures(HashSet<RecordedStep> failed)
    {
        HashSet<string?> types = [.. failed.Select(step => step.Result?.Type)];
        HashSet<RecordedStep> taken = [.. _items.Take(_end).OfType<Happening.Taken>().Select(item => item.Step)];
        return _items.Skip(_end + 1).Any(item => item is Happening.Ended { Call: not null })
            ? []
            : Steps.Where(step => IsError(step) && types.Contains(step.Result!.Type) && !taken.Contains(step));
    }

    /// <summary>
    /// A function that runs at most once, and has started, must not be called again. Its error is replayed like a
    /// result.
    /// </summary>
    private static bool IsError(RecordedStep step) =>
        step.Result is { Type: not ("" or "HostOutcomeUnknown"), IsUnrepeatable: false } result
        && result.Type != HostResultData.Cancelled.Type;

    private bool IsCause(RecordedStep step) =>
        step.Result is { } result
            ? IsError(step) && Mentions(result.Type, result.Message)
            : Mentions("TimeoutError", "");
}
