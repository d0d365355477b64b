using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Retries;

/// <summary>
/// The part of a <see cref="HistoryRecording"/> from the start of a failed call. It finds the steps that have failed,
/// and decides whether the program has done anything since that forbids a retry.
/// </summary>
/// <remarks>A waiting call has no failed steps. Those of a cancelled call are the interrupted ones.</remarks>
internal sealed class FailedAttempt
{
    private readonly List<RecordedItem> _items;
    private readonly int _start;
    private readonly int _end;

    /// <summary>The index at which the call was cancelled; otherwise that of its end.</summary>
    private readonly int _interruption;

    private readonly Blame _blame;

    private FailedAttempt(List<RecordedItem> items, int start, int end, RecordedItem.Ended failure, Blame blame)
    {
        _blame = blame;
        _items = items;
        _start = start;
        _end = end;
        Failure = failure;
        _interruption = failure.IsCancelled ? FindCancellation() : end;
        FailedSteps = failure.IsFailure ? FindFailedSteps() : FindCancelledSteps();
        int turn = failure.IsFailure ? FindTurn(FailedSteps) : _interruption;
        Turn = IsWaiting ? int.MaxValue : turn - start - 1;
    }

    public RecordedItem.Started Start => (RecordedItem.Started)_items[_start];

    public RecordedItem.Ended Failure { get; }

    public bool IsWaiting => _end == _items.Count;

    /// <summary>Whether the program has had other work since the call began.</summary>
    public bool IsShared =>
        Start.Tasks.Count > 0 || Items.Exists(item => item is RecordedItem.Started) || FindContinuation() is not null;

    /// <summary>Everything after the start, up to the present.</summary>
    public List<RecordedItem> Items => field ??= _items[(_start + 1)..];

    /// <summary>The steps whose failures have ended the call. Its own code has failed if there are none.</summary>
    public HashSet<RecordedStep> FailedSteps { get; }

    /// <summary>
    /// The index in <see cref="Items"/> of the last input before the first failed step was requested, or else before
    /// the failure. It is negative if there is none. A cancelled call is repeated up to its cancellation, and one that
    /// waits up to the present.
    /// </summary>
    public int Turn { get; }

    /// <summary>The index in <see cref="Items"/> at which the last call of a timer has ended; otherwise -1.</summary>
    public int LastTimer =>
        Items.FindLastIndex(item => item is RecordedItem.Ended { Call.Sender: 0 } && !ReferenceEquals(item, Failure));

    /// <summary>The requests since the start, in order.</summary>
    public IEnumerable<RecordedStep> Steps => Items.OfType<RecordedItem.Requested>().Select(item => item.Step);

    /// <summary>The requests from before the start, which may still have been in flight then.</summary>
    public IEnumerable<RecordedStep> EarlierSteps =>
        _items.Take(_start).OfType<RecordedItem.Requested>().Select(item => item.Step);

    /// <summary>Whether the exception is a timeout, has one in its group, or was raised in place of one.</summary>
    public bool FollowsTimeout => Failure.Result.Parts.Any(part => part.IsTimeout);

    /// <summary>The same, unless the code has raised another exception in its place.</summary>
    private bool NamesTimeout => Failure.Result.Parts.Any(part => part is { IsTimeout: true, IsReplaced: false });

    /// <summary>The call's steps that have failed or timed out since its last effect.</summary>
    public RecordedStep[] LastFailures =>
        [
            .. TakenAfter(Math.Max(_start, _items.FindLastIndex(_end, IsEffect)))
                .Where(step => step.IsError || (step.IsInterrupted && FollowsTimeout)),
        ];

    /// <returns>Null if the recording does not go back to the start of the call.</returns>
    public static FailedAttempt? Find(List<RecordedItem> items, RecordedItem.Ended failure)
    {
        int end = failure.Steps < 0 ? items.Count : items.FindLastIndex(item => ReferenceEquals(item, failure));
        if (end == 0)
            return null;
        // A background task belongs to the last call before which no such task existed.
        int start = items.FindLastIndex(end - 1, item =>
            item is RecordedItem.Started started
            && (failure.Call is { } call ? IsSame(started.Call, call) : !started.Tasks.Contains(failure.Function))
        );
        return start < 0 ? null : new FailedAttempt(items, start, end, failure, Blame.Named);
    }

    /// <summary>An async call continues as a copy of its message, so a reference cannot identify it.</summary>
    public static bool IsSame(Call one, Call other) =>
        (one.Sender, one.Number, one.Timer, one.Function) == (other.Sender, other.Number, other.Timer, other.Function)
        && (one.Sender != 0 || one.Due == other.Due);

    public FailedAttempt With(Blame blame) => new(_items, _start, _end, Failure, blame);

    /// <summary>Returns whether an item cancels the call or a failed step. The retry takes that back.</summary>
    public bool IsCancellation(RecordedItem item) =>
        item switch
        {
            RecordedItem.Input { Record: var input } => Failure.IsCancelled
                && input.CancellationRequested == Failure.Call?.Key.ToString(),
            RecordedItem.Requested { Step.Request: { IsCancellation: true } request } => FailedSteps.Any(step =>
                request.Arguments.Span.SequenceEqual(BitConverter.GetBytes(step.Request.Message))
            ),
            _ => false,
        };

    /// <summary>
    /// Returns what the program has done since the failure; null if nothing. A call that it has only accepted, such as
    /// a delayed one, is accepted again by the retry.
    /// </summary>
    public string? FindContinuation()
    {
        HashSet<(long, long)> accepted = [];
        foreach (RecordedItem item in _items.Skip(_end + 1))
        {
            switch (item)
            {
                case RecordedItem.Input { Record.CallAccepted: { } call }:
                    accepted.Add((call.Sender, call.Number));
                    break;
                case RecordedItem.Started { Call: var call } when accepted.Contains((call.Sender, call.Number)):
                    return $"run a call of {call.Function}()";
                case RecordedItem.TimerFired:
                    return "fired a timer";
            }
        }
        return null;
    }

    /// <exception cref="RetryRefusal">The program has continued, or has acted on the failure.</exception>
    public void RequireUntouched()
    {
        if (IsWaiting)
            return;
        if (FindContinuation() is { } what)
            throw new RetryRefusal(RetryRejection.ProgramContinued, $"since the failure, the program has {what}");
        if (FindLaterEffect() is not { } later)
            return;
        int failedAt = FindFailure();
        string failed =
            Failure.IsCancelled ? "it was cancelled"
            : failedAt < 0 ? "its code had failed"
            : $"{((RecordedItem.Taken)_items[failedAt]).Step.Text} had failed";
        throw new RetryRefusal(
            RetryRejection.EffectAfterFailure,
            $"after {failed}, it has done something that a retry cannot take back",
            later.Text
        );
    }

    /// <summary>Returns the first effect after the failure, such as a refund; null if there is none.</summary>
    public RecordedStep? FindLaterEffect()
    {
        int failedAt = FindFailure();
        RecordedStep? later = RequestsAfter(failedAt < 0 ? _interruption : Math.Min(failedAt, _interruption))
            .FirstOrDefault();
        return FailedSteps.Count > 0 || _blame != Blame.Named ? later : Steps.FirstOrDefault(IsReaction) ?? later;
    }

    /// <summary>
    /// Returns the reads that have followed both the call's last wait and its last completed effect, and the steps that
    /// have failed since. A retry takes them back, because the answers on which the call has decided may have changed.
    /// </summary>
    /// <remarks>
    /// The last wait is that of the task whose step has failed, when it requested that step. A later sleep, such as one
    /// of the task that receives the exception, does not make the step's reason any older.
    /// </remarks>
    public HashSet<RecordedStep> FindStaleSteps()
    {
        int lastWait = FailedSteps.Count > 0 ? FailedSteps.Min(step => step.LastWait) : Failure.LastWait;
        HashSet<RecordedStep> stale = [];
        HashSet<RecordedStep> inFlight = [];
        foreach (RecordedItem item in Failure.IsFailure ? _items[(_start + 1).._end] : [])
        {
            switch (item)
            {
                case RecordedItem.Requested { Step: { Request.IsCancellation: false } step }
                    when step.Owner is null || Failure.Call is null || IsOwn(step):
                    if (!CanBeTakenBack(step))
                        stale.Clear();
                    else if ((step.IsRead && step.Ordinal >= lastWait) || stale.Count > 0)
                        stale.Add(step);
                    if (!step.Request.IsMessage)
                        inFlight.Add(step);
                    break;
                case RecordedItem.Taken { Step: var step } when inFlight.Contains(step):
                    inFlight.Remove(step);
                    if (!CanBeTakenBack(step))
                        stale.Clear();
                    break;
            }
        }
        return stale;
    }

    /// <summary>Returns the <see cref="Turn"/> for a retry that also takes back these steps.</summary>
    public int TurnBefore(HashSet<RecordedStep> stale) => Math.Min(Turn, FindTurn(stale) - _start - 1);

    /// <summary>
    /// A failed host call can be, if its key can be kept for it, which takes a call. A failed call to another program
    /// cannot, because that may have had effects of its own.
    /// </summary>
    private bool CanBeTakenBack(RecordedStep step) =>
        step.HadNoEffect || (step.Request.Program is "" && IsOwn(step) && (step.IsError || FailedSteps.Contains(step)));

    private static bool IsWakeUp(RecordedItem item) =>
        item is RecordedItem.Input or RecordedItem.Answered or RecordedItem.TimeRead { Reading.Count: 0 };

    private static bool IsEffect(RecordedItem item) =>
        item is RecordedItem.Requested { Step: { HadNoEffect: false, Request.IsCancellation: false } };

    private IEnumerable<RecordedStep> TakenIn(Range range) =>
        _items.Take(range).OfType<RecordedItem.Taken>().Select(item => item.Step);

    /// <summary>Returns the call's steps that have ended between an index and its own end.</summary>
    private IEnumerable<RecordedStep> TakenAfter(int index) =>
        TakenIn((index + 1).._end)
            .Where(step => !step.Request.IsMessage && (step.Owner is null || Failure.Call is null || IsOwn(step)));

    private int FindFailure() => FindFirstTaken(FailedSteps);

    private int FindFirstTaken(HashSet<RecordedStep> steps) =>
        _items.FindIndex(item => item is RecordedItem.Taken taken && steps.Contains(taken.Step));

    private IEnumerable<RecordedStep> RequestsAfter(int index) =>
        _items
            .Skip(index + 1)
            .OfType<RecordedItem.Requested>()
            .Where(item => !item.Step.HadNoEffect && !IsCancellation(item))
            .Select(item => item.Step);

    private bool IsOwn(RecordedStep step) => step.Owner is { } owner && Failure.Call is { } call && IsSame(owner, call);

    /// <summary>No input shows that another call of the same program has cancelled it.</summary>
    private int FindCancellation()
    {
        int requested = _items.FindIndex(_start, _end - _start, item =>
            item is RecordedItem.Input && IsCancellation(item)
        );
        return requested >= 0 ? requested : _end;
    }

    private HashSet<RecordedStep> FindCancelledSteps() =>
        [.. TakenIn(_interruption..).Where(step => !step.Request.IsMessage && step.IsInterrupted && IsOwn(step))];

    /// <summary>Returns whether a step was made while the code handled an exception that has ended the call.</summary>
    private bool IsReaction(RecordedStep step) =>
        !step.IsRead && Failure.Result.Parts.Any(part => !part.IsReplaced && part.Identity == step.Handling);

    private HashSet<RecordedStep> FindFailedSteps()
    {
        HashSet<RecordedStep> failed = _blame switch
        {
            Blame.Named => FindCauses(),
            Blame.Last => [.. LastFailures],
            _ => [],
        };
        failed.UnionWith([.. FindParallelFailures(failed), .. FindParallelResponses(failed)]);
        // A task group cancels its other steps when one fails. Without the failure, they must run to their end.
        int first = FindFirstTaken(failed);
        if (first >= 0)
            failed.UnionWith(TakenAfter(first).Where(step => step.IsInterrupted));
        return failed;
    }

    /// <summary>
    /// The step that has failed is the last that the failure records. Steps with the same exception belong to it,
    /// unless the program made another request between them, as a loop of attempts does. A cancellation does not count,
    /// because a task group sends one between the failures of its steps.
    /// </summary>
    private HashSet<RecordedStep> FindCauses()
    {
        List<RecordedStep> together = [];
        for (int index = _end; index > _start; index--)
        {
            if (_items[index] is RecordedItem.Taken { Step: { Request.IsMessage: false } step })
                together.Add(step);
            if (_items[index] is not RecordedItem.Requested { Step.Request.IsCancellation: false })
                continue;
            if (together.Exists(IsCause))
                break;
            together.Clear();
        }
        var errors = together.Where(IsCause).Select(one => (one.Result?.Type, one.Result?.Message)).ToHashSet();
        return
        [
            .. together.Where(one =>
                IsCause(one) || (one.IsError && errors.Contains((one.Result!.Type, one.Result.Message)))
            ),
        ];
    }

    private int FindTurn(ICollection<RecordedStep> steps)
    {
        int first = _items.FindIndex(item => item is RecordedItem.Requested made && steps.Contains(made.Step));
        int before = first < 0 ? _end : first;
        int slept = FindEndOfSleep(before);
        // A wait whose timeout has ended the call is made again, with all of its time.
        if (first < 0 && slept > _start && (_blame == Blame.Last ? FollowsTimeout : NamesTimeout))
            slept = FindEndOfSleep(slept);
        int turn = Math.Max(slept, _items.FindLastIndex(before, IsWakeUp));
        // The first reading after a retry only resumes the turn at which that retry has stopped. If it counted, each
        // retry without a fix would move the turn on, until a copy failed before it.
        while (FindRetryResumedAt(turn) is { } retry)
            turn = Math.Max(FindEndOfSleep(retry), _items.FindLastIndex(retry, IsWakeUp));
        return turn;
    }

    /// <summary>Returns the index of the retry after which an item is the first reading of the clock.</summary>
    private int? FindRetryResumedAt(int index)
    {
        if (index <= _start || _items[index] is not RecordedItem.TimeRead)
            return null;
        int previous = _items.FindLastIndex(index - 1, item =>
            item is not (RecordedItem.Taken or RecordedItem.Woke or RecordedItem.TimerFired)
        );
        return _items[previous] is RecordedItem.Postponed ? previous : null;
    }

    /// <summary>
    /// Returns the index of the last reading of the clock that has ended a sleep, or -1. The code that wakes can use
    /// the same reading, so its count does not tell. A retry that began before it would sleep a second time.
    /// </summary>
    private int FindEndOfSleep(int before)
    {
        int woke = _items.FindLastIndex(before, item => item is RecordedItem.TimerFired or RecordedItem.Woke);
        return woke < 0 ? -1 : _items.FindLastIndex(woke, item => item is RecordedItem.TimeRead);
    }

    /// <summary>
    /// An outage fails parallel steps alike, and only the first of them ends the call. The others would end it again,
    /// unless they belong to another call.
    /// </summary>
    private IEnumerable<RecordedStep> FindParallelFailures(HashSet<RecordedStep> failed)
    {
        HashSet<string?> types = [.. failed.Select(step => step.Result?.Type)];
        HashSet<RecordedStep> taken = [.. TakenIn(.._end)];
        return _items.Skip(_end + 1).Any(item => item is RecordedItem.Ended { Call: not null })
            ? []
            : Steps.Where(step => step.IsError && types.Contains(step.Result!.Type) && !taken.Contains(step));
    }

    /// <summary>
    /// After <c>gather()</c>, only the first 503 is raised. The call's requests that were in flight with it, and have
    /// the same status, would end it again.
    /// </summary>
    private IEnumerable<RecordedStep> FindParallelResponses(HashSet<RecordedStep> failed)
    {
        HashSet<long?> statuses = [.. failed.Select(step => step.ReadHttpFailure()?.Status).Where(code => code > 0)];
        if (statuses.Count == 0)
            return [];
        int requested = _items.FindIndex(item => item is RecordedItem.Requested made && failed.Contains(made.Step));
        return Steps
            .Except(TakenIn(..requested))
            .Except(RequestsAfter(FindFirstTaken(failed)))
            .Where(step => (step.Owner is null || IsOwn(step)) && statuses.Contains(step.ReadHttpFailure()?.Status));
    }

    private bool IsCause(RecordedStep step)
    {
        // A step that the program has given up on has raised nothing, unlike one whose callee was cancelled.
        if (step.IsInterrupted)
            return NamesTimeout || (step.Result is not null && Failure.Result.Type == CallResult.StrayCancellation);
        if (Failure.Result.Parts.All(part => part.Step == Guid.Empty))
            return false;
        // Whether a host function's replaced error was handled is left to the diagnosis, because the bug can be in the
        // handler. The HTTP libraries replace every error, and a callee stays failed until it is retried.
        bool mayBeReplaced = step.Request.Function == HttpLibrary.SendFunction || step.Result!.Origin.Length > 0;
        Guid? mark = step.IsError ? step.Request.Cause : step.ReadHttpFailure()?.Mark;
        return Failure.Result.Parts.Any(part => part.Step == mark && (mayBeReplaced || !part.IsReplaced));
    }
}

/// <summary>Which steps a <see cref="FailedAttempt"/> takes for the cause of its failure.</summary>
internal enum Blame
{
    /// <summary>Those that its exception names.</summary>
    Named,

    /// <summary>None, because the code has handled their failures.</summary>
    None,

    /// <summary>Its <see cref="FailedAttempt.LastFailures"/>, or else a wait that has timed out.</summary>
    Last,
}
