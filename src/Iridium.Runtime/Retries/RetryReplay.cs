using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Retries;

/// <summary>
/// Steers a live copy of a rewound program through a <see cref="FailedAttempt"/>, with the recorded inputs, times and
/// results. Nothing leaves the copy. It stops as soon as the copy has repeated everything that the outside has seen, so
/// that the rest runs in the real program.
/// </summary>
/// <remarks>
/// A request repeats a recorded one if it asks the same of the same recipient, at whatever position. It then takes over
/// the recorded cause and message number, so a step that continues live keeps its idempotency key.
/// </remarks>
/// <param name="copy">The live copy, on the new code, just before the failed call.</param>
/// <param name="inFlight">The numbers of the host calls that the present program waits for.</param>
/// <param name="turn">From where it stops as soon as it can; see <see cref="FailedAttempt.Turn"/>.</param>
internal sealed class RetryReplay(
    ProgramRuntime copy,
    FailedAttempt attempt,
    IReadOnlySet<long> inFlight,
    int turn,
    CopyRunner copies
) : IRequestTracker
{
    /// <summary>How many waits of its own the new code can add before it repeats an effect.</summary>
    private const int MaxExtraWaits = 100;

    private readonly Dictionary<object, Queue<RecordedStep>> _candidates = [];
    private readonly Dictionary<Guid, RecordedStep> _earlier = [];
    private readonly Dictionary<RecordedStep, OutsideRequest> _repeated = [];
    private readonly Dictionary<long, RecordedStep> _byNumber = [];
    private readonly HashSet<RecordedStep> _answered = [];
    private readonly Queue<RecordedStep> _ready = [];

    /// <summary>The steps that the copy has yet to repeat.</summary>
    private readonly HashSet<RecordedStep> _owedSteps = [];

    /// <summary>The results of overlapping calls that the copy has yet to repeat.</summary>
    private readonly Dictionary<CallKey, RecordedItem.Ended> _owedResults = [];
    private readonly List<(OutsideRequest Request, string Text)> _new = [];
    private readonly HashSet<string> _withdrawn = [];
    private readonly HashSet<string> _failedBefore = [];
    private RetryRefusal? _refusal;
    private int _position = -1;

    /// <summary>The position of the latest item that has found the copy waiting.</summary>
    private int _wokenAt = -1;
    private long _readsLeft;
    private bool _isOutOfReads;

    /// <summary>The steps that the retry takes back; see <see cref="FailedAttempt.FindStaleSteps"/>.</summary>
    public HashSet<RecordedStep> Stale { get; init; } = [];

    /// <summary>The results of the calls that have ended in the copy, and had none before.</summary>
    public List<(Call Call, CallResult Result)> NewResults { get; } = [];

    /// <summary>The retried call's result, if it has ended in the copy.</summary>
    public CallResult? Result { get; private set; }

    /// <summary>The recorded steps that the copy has repeated, each with the copy's own request.</summary>
    public IReadOnlyDictionary<RecordedStep, OutsideRequest> Repeated => _repeated;

    /// <summary>
    /// The position of the item that woke the copy before it first did something new: a request, or the end of a call.
    /// </summary>
    public int? Departure { get; private set; }

    /// <summary>The time of the copy's latest work, on its monotonic clock.</summary>
    public long RanUntil { get; private set; } = copy.Monotonic;

    /// <summary>The requests that the recording does not have.</summary>
    public IReadOnlyList<(OutsideRequest Request, string Text)> NewSteps => _new;

    public bool IsPaused => _refusal is not null || (_position >= turn && OwesNothing);

    private bool OwesNothing => _owedSteps.Count == 0 && _owedResults.Count == 0;

    private IEnumerable<JournalRecord> Inputs =>
        attempt.Items.OfType<RecordedItem.Input>().Select(input => input.Record);

    private DataDifference Difference => new(copy.Current.Python.Values);

    /// <param name="reads">How often the failed attempt read its first time.</param>
    public void Run(int reads, DateTimeOffset now)
    {
        IndexAttempt();
        copy.Track(this, includesMessages: false);
        foreach (JournalRecord withdrawal in Inputs.Where(input => input.CallWithdrawn is not null))
        {
            _withdrawn.Add(withdrawal.CallWithdrawn.Key);
            copy.Repeat(withdrawal);
        }
        // The copy has no inbox. Only the recorded lag keeps a timer that was overdue after a pause behind its events.
        ProgramClock clock = copy.Journal.Clock;
        Func<DateTimeOffset?>? liveLimit = clock.FindTimerLimit;
        clock.FindTimerLimit = null;
        Continue(ReadsAt(reads));
        for (_position = 0; _position < attempt.Items.Count && _refusal is null; _position++)
            Apply(attempt.Items[_position]);
        Continue(long.MaxValue);
        clock.FindTimerLimit = liveLimit;
        for (int waits = 0; waits < MaxExtraWaits && !IsPaused && !OwesNothing && _new.Count == 0; waits++)
        {
            // A wait that the recorded lag has prolonged is over already.
            DateTimeOffset? next =
                copy.CanRun ? copy.Now
                : copy.AwaitsEvents(now) ? copy.NextWakeUpWithoutTimers
                : copy.NextWakeUp;
            if (next is not { } due || due > now)
                break;
            copy.Tick(due > copy.Now ? due : copy.Now);
            Continue(long.MaxValue);
        }
    }

    /// <exception cref="RetryRefusal">The new code has not repeated what has happened.</exception>
    public void Verify()
    {
        CheckOwedSteps();
        if (_owedResults.Values.MinBy(ended => ended.Steps) is { } first)
            Refuse($"{first.Function}() has already replied to its caller, and the retry would have to run it again");
        if (_refusal is not null)
            throw _refusal;
    }

    /// <summary>Gives a failed step the result that its callee has had since.</summary>
    public void Answer(RecordedStep step, HostResult result) => copy.Repeat(_repeated[step].Number, result);

    /// <summary>Returns whether a step was in flight when the program stopped, and so simply continues.</summary>
    public bool IsInFlight(RecordedStep step) => step.Result is null && inFlight.Contains(step.Request.Number);

    public bool TryReadClock()
    {
        _isOutOfReads = _readsLeft == 0;
        if (!_isOutOfReads)
            _readsLeft--;
        return !_isOutOfReads;
    }

    public void Requested(OutsideRequest request)
    {
        RanUntil = copy.Monotonic;
        if (!request.IsMessage && _earlier.Remove(request.Cause, out RecordedStep? earlier))
        {
            Match(earlier, request);
            return;
        }
        if (_candidates.GetValueOrDefault(Renamed(request).Content) is not { Count: > 0 } same)
        {
            _new.Add((request, request.ToText(copy.Current)));
            if (!request.IsCancellation)
                Departure ??= _wokenAt;
            return;
        }
        RecordedStep step = same.Dequeue();
        _owedSteps.Remove(step);
        Match(step, TakeOverIdentity(request, step));
        if (!step.IsAwaited || _answered.Contains(step))
            _ready.Enqueue(step);
    }

    /// <summary>
    /// A new timeout can expire before a recorded result arrives. The code would then take a charge that has been made
    /// for one that has failed, and make it again.
    /// </summary>
    public void GaveUp(long number)
    {
        if (_byNumber.GetValueOrDefault(number) is not { HasCompleted: true } step)
            return;
        Refuse("the new code gives up on a step that has completed, as after a shorter timeout", step.Text);
        // A copy that stopped at an earlier point would give up on it in the real program.
        Departure = null;
    }

    public void CallFinished(Call? call, CallResult result)
    {
        if (_owedResults.Remove(KeyOf(call!), out RecordedItem.Ended? before))
        {
            CompareResults(before, result);
            return;
        }
        var ended = new RecordedItem.Ended(call, call!.Function, result, 0);
        bool isRetried = attempt.Failure.Call is { } failed && FailedAttempt.IsSame(call, failed);
        if (isRetried)
            Result = result;
        bool mustSucceed = isRetried || ended.IsDelivered || !_failedBefore.Contains(call.Function);
        if (isRetried || ended.IsDelivered)
            Departure ??= _wokenAt;
        if (ended.IsFailure && mustSucceed)
            RefuseFailure(ended);
        else if (ended.IsDelivered)
            NewResults.Add((call, result));
    }

    public void TaskFailed(string function, CallResult result)
    {
        if (!_failedBefore.Contains(function))
            RefuseFailure(new RecordedItem.Ended(null, function, result, 0));
    }

    private static CallKey KeyOf(Call call) => CallKey.Of(call.Sender, call.Number, idempotencyKey: null);

    /// <summary>Notes what the outside has seen of the attempt, which the copy must repeat.</summary>
    private void IndexAttempt()
    {
        foreach (RecordedStep step in attempt.EarlierSteps)
            _earlier[step.Request.Cause] = step;
        foreach (RecordedItem.Requested made in attempt.Items.OfType<RecordedItem.Requested>())
        {
            RecordedStep step = made.Step;
            // A failed or stale step that had no effect can be requested anew, with any arguments. A refused one keeps
            // its key if they are the same: it may have been sent before a crash, and have lost its grant since.
            bool isVoid = step is { HadNoEffect: true, Result: not { WasRefused: true } };
            if ((isVoid && (IsFailed(step) || Stale.Contains(step))) || attempt.IsCancellation(made))
                continue;
            object content = Renamed(step.Request).Content;
            _candidates.TryAdd(content, []);
            _candidates[content].Enqueue(step);
            if (!step.HadNoEffect && !Stale.Contains(step))
                _owedSteps.Add(step);
        }
        foreach (var ended in attempt.Items.OfType<RecordedItem.Ended>().Where(one => one != attempt.Failure))
        {
            if (ended.IsDelivered)
                _owedResults[KeyOf(ended.Call!)] = ended;
            if (ended.IsFailure)
                _failedBefore.Add(ended.Function);
        }
    }

    /// <summary>Returns a request as it is compared: a former name in a host call counts as the present one.</summary>
    private OutsideRequest Renamed(OutsideRequest request)
    {
        if (request is not { Program: "", Target.IsEmpty: true })
            return request;
        var renames = HostRenames.Of(copy.Current.Python.Values.Program);
        var awaited = request.Operation is null ? default : CallPreview.Read(request.Arguments.Memory);
        return request with
        {
            Function = renames.FunctionOf(request.Function),
            Arguments = renames.Normalize(request.Function, awaited)?.ToByteString() ?? request.Arguments,
        };
    }

    private bool IsFailed(RecordedStep step) => attempt.FailedSteps.Contains(step);

    private void Match(RecordedStep step, OutsideRequest request)
    {
        _repeated[step] = request;
        _byNumber[request.Number] = step;
    }

    private OutsideRequest TakeOverIdentity(OutsideRequest request, RecordedStep step)
    {
        OutsideRequest recorded = step.Request;
        if (request.Pending is { } pending)
        {
            pending.Cause = Causation.ToBytes(recorded.Cause);
            pending.Message = recorded.Message;
            pending.Kept = recorded.Kept;
        }
        if (request.Operation is not { } operation)
            return request.IsMessage ? request : request with { Message = recorded.Message };
        operation.Cause = Causation.ToBytes(recorded.Cause);
        operation.Message = recorded.Message;
        operation.Kept = recorded.Kept;
        // The store's rows of a host call, such as its approval, belong to its number. A step that is in flight keeps
        // them. A step that has failed needs new ones, because its old ones are closed.
        if (IsInFlight(step))
            operation.Number = recorded.Number;
        return OutsideRequest.Of(operation);
    }

    private void Apply(RecordedItem item)
    {
        // From here on the program's time stands still, so that no timeout ends a step that continues live.
        bool isOver = _position > turn && OwesNothing;
        if (!copy.CanRun)
            _wokenAt = _position;
        switch (item)
        {
            case RecordedItem.TimeRead { Reading: var reading } when !isOver:
                copy.Journal.Clock.Replay(reading);
                copy.Tick(copy.Now);
                Continue(ReadsAt(reading.Count));
                break;
            case RecordedItem.Postponed postponed when !isOver:
                copy.Current.Loop.Postpone(postponed.Delay);
                break;
            case RecordedItem.Input { Record: { CallWithdrawn: null } input } when !attempt.IsCancellation(item):
                if (input.CallAccepted is not { } call || !_withdrawn.Contains(call.Key.ToString()))
                    copy.Repeat(input.Clone());
                Continue(reads: 0);
                break;
            case RecordedItem.Answered { Step: var step } when !IsFailed(step):
                _answered.Add(step);
                if (_repeated.ContainsKey(step))
                    _ready.Enqueue(step);
                Continue(reads: 0);
                break;
        }
    }

    /// <summary>
    /// Returns how often the copy may read the current time. Changed code can need more reads, so they are limited only
    /// where the failed attempt went on computing at a later time.
    /// </summary>
    private long ReadsAt(int recorded)
    {
        if (recorded == 0)
            return 0;
        for (int index = _position + 1; index < attempt.Items.Count; index++)
        {
            if (attempt.Items[index] is RecordedItem.TimeRead { Reading.Count: > 0 })
                return recorded;
            if (attempt.Items[index] is RecordedItem.TimeRead or RecordedItem.Input or RecordedItem.Answered)
                break;
        }
        return long.MaxValue;
    }

    /// <summary>Runs the copy, and gives it the results that had arrived by now, until it waits for more.</summary>
    private void Continue(long reads)
    {
        _readsLeft = reads;
        _isOutOfReads = false;
        while (true)
        {
            while (_ready.TryDequeue(out RecordedStep? step))
            {
                OutsideRequest request = _repeated[step];
                if (request.IsMessage)
                    copy.CompleteMessage(request.Message, new Accepted(), copy.Now);
                else
                    copy.Repeat(request.Number, step.Result!);
            }
            if (IsPaused || _isOutOfReads || !copy.CanRun)
                return;
            copies.RunSlice(copy, copy.Now);
            RanUntil = copy.Monotonic;
            copy.TakeEffects();
        }
    }

    private void CompareResults(RecordedItem.Ended before, CallResult result)
    {
        CallResult was = before.Result;
        bool isSame =
            was.Failure == result.Failure && (was.Failure == 0 ? was.Value == result.Value : was.Type == result.Type);
        if (isSame)
            return;
        string difference =
            was.Failure == 0 && result.Failure == 0
                ? Difference.Of("result", was.Value.Memory, result.Value.Memory)
                : $"{copy.Current.Describe(was)} -> {copy.Current.Describe(result)}";
        Refuse(
            $"{before.Function}() has already replied to its caller, and the new code would reply differently",
            difference
        );
    }

    private void Refuse(string reason, string? difference = null) =>
        _refusal ??= new RetryRefusal(RetryRejection.EffectNotRepeated, reason, difference);

    private void RefuseFailure(RecordedItem.Ended ended) =>
        Refuse(
            "the new code fails before it gets as far as the call has come",
            $"{ended.Function}() raises {ended.Summary}"
        );

    /// <summary>
    /// A step whose outcome is open need not be repeated, if the new code cannot request it later under another key.
    /// </summary>
    private bool MayBeLeftOut(RecordedStep step)
    {
        bool isOpen = IsFailed(step) || (step is { Result: null, Request.IsMessage: false } && !IsInFlight(step));
        bool isGone =
            Renamed(step.Request) is { Program: "", Target.IsEmpty: true } request
            && !copy.Context.Template.HostFunctions.Contains(request.Function);
        return isOpen && (Result is { Failure: 0 } || isGone);
    }

    private void CheckOwedSteps()
    {
        foreach (RecordedStep step in attempt.Steps.Where(_owedSteps.Contains))
        {
            if (_new.Find(made => Renamed(made.Request).Name == Renamed(step.Request).Name) is ({ } changed, var text))
                throw new RetryRefusal(
                    RetryRejection.ArgumentsChanged,
                    "the new code would pass other arguments to a step that may already have happened",
                    text != step.Text
                        ? $"calls {text}, was {step.Text}"
                        : $"calls {changed.Name}() differently: "
                            + Difference.OfArguments(step.Request.Arguments.Memory, changed.Arguments.Memory)
                );
            if (MayBeLeftOut(step))
                continue;
            string state =
                IsInFlight(step) ? "is in progress"
                : IsFailed(step) ? "may have happened"
                : "has happened";
            Refuse(
                $"the new code leaves out or puts off a step that {state}",
                _new is [var first, ..] ? $"calls {first.Text}, was {step.Text}" : $"no longer calls {step.Text}"
            );
            return;
        }
    }
}
