using System.Text;
using Google.Protobuf;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Restores;

namespace Iridium.Runtime.Retries;

/// <summary>
/// Replays the latest segments of a history on the code that wrote them, and lists in order what reached the program
/// and what it did to the outside.
/// </summary>
/// <remarks>
/// The list continues across upgrades. It also continues across an earlier retry, as if the attempt that was retried
/// had never failed: its failure and the failures of its steps are left out.
/// </remarks>
internal sealed class HistoryRecording : IRequestTracker
{
    /// <summary>The characters of output that are kept, to recognize what the new code would print again.</summary>
    private const int MaxOutput = 64 << 10;

    private static readonly HashSet<string> NoTasks = [];

    private readonly IReadOnlyList<HistorySegment> _segments;
    private readonly CopyRunner _copies;
    private readonly HashSet<string> _readOnly;
    private readonly CallFootprint? _footprint;
    private readonly Dictionary<(string Call, string Function), int> _resumedOn = [];
    private readonly Dictionary<Guid, RecordedStep> _byCause = [];
    private readonly Dictionary<long, RecordedStep> _byNumber = [];
    private readonly StringBuilder _output = new();

    /// <summary>
    /// For each segment, what to add to an offset in its output to get one in the output that no retry has taken back.
    /// </summary>
    private readonly List<long> _outputShifts = [];

    /// <summary>Null if no function is read-only, so that waits do not matter.</summary>
    private readonly TaskWaits? _waits;
    private int _segment;
    private int _started;
    private bool _isOpening;
    private long _outputEnd;
    private long _endedSteps = -1;

    /// <param name="segments">Consecutive ones that no restore separates. A retry needs them up to the present.</param>
    /// <param name="readOnly">The host functions that only read.</param>
    /// <param name="footprint">Is told what its call does.</param>
    /// <exception cref="ReplayDivergenceException">This engine cannot replay them.</exception>
    public HistoryRecording(
        IReadOnlyList<HistorySegment> segments,
        CopyRunner copies,
        CallFootprint? footprint = null,
        IEnumerable<string>? readOnly = null
    )
    {
        _readOnly = [.. readOnly ?? []];
        _waits = _readOnly.Count > 0 ? new TaskWaits() : null;
        _footprint = footprint;
        _segments = segments;
        _copies = copies;
        for (_segment = 0; _segment < segments.Count; _segment++)
            Record(segments[_segment]);
    }

    public List<RecordedItem> Items { get; } = [];

    /// <summary>The program after its last record, when it has done all that it can without another.</summary>
    public ProgramRuntime Present { get; private set; } = null!;

    private int LastWait => _waits?.LastWait ?? 0;

    /// <summary>Returns the version on which a call has begun, or on which a retry has last resumed it.</summary>
    public int VersionOf(FailedAttempt attempt) =>
        Math.Max(attempt.Start.Version, _resumedOn.GetValueOrDefault((attempt.Failure.Key, attempt.Failure.Function)));

    /// <summary>Returns how many characters the program has printed beyond a copy that was rewound to a call.</summary>
    /// <param name="offset">The end of the copy's output.</param>
    public long CountOutputAfter(RecordedItem.Started start, long offset) =>
        _outputEnd - (offset + _outputShifts[start.Segment]);

    /// <summary>Returns the end of the program's output; empty if that much is not known.</summary>
    public string LastOutput(long length) =>
        length > 0 && length <= _output.Length ? _output.ToString(_output.Length - (int)length, (int)length) : "";

    /// <summary>
    /// Returns the state just before a call began, and how often it had yet to read its current time.
    /// </summary>
    public (ProgramSnapshot State, int Reads) Rewind(RecordedItem.Started start)
    {
        ProgramRuntime copy = Open(_segments[start.Segment], out Queue<JournalEntry> entries, out _);
        var rewinder = new Rewinder(copy, start.Ordinal);
        copy.Journal.Observer = rewinder;
        while (rewinder.Found is null && TryAdvance(copy, entries, end: long.MaxValue))
            copy.TakeEffects();
        return rewinder.Found ?? throw new InvalidOperationException("A replay has not repeated the previous one.");
    }

    public void Replaying(JournalRecord record)
    {
        if (record.ClockRead is { } reading)
            Items.Add(new RecordedItem.TimeRead(reading));
        if (record.HostResult is { RetryDue: 0 } result && _byNumber.TryGetValue(result.Number, out RecordedStep? step))
            Answer(step, result);
        if (record.HasTimerFired)
            Items.Add(new RecordedItem.TimerFired());
        // The runtime changes an accepted call as it runs.
        if (IsInput(record))
            Items.Add(new RecordedItem.Input(record.Clone()));
    }

    public void Requested(OutsideRequest request)
    {
        bool isKnown = _byCause.TryGetValue(request.Cause, out RecordedStep? step);
        if (step is null)
        {
            RuntimeMachine program = Present.Current;
            var arrival = DateTimeOffset.FromUnixTimeMilliseconds(Present.RunningCall?.At ?? 0);
            step = new RecordedStep(request, request.ToText(program))
            {
                Handling = program.Calls!.HandledException,
                Owner = Present.RunningCall,
                Ordinal = _waits?.CountStep() ?? 0,
                LastWait = LastWait,
                At = arrival > Present.Now ? arrival : Present.Now,
                IsRead = request is { Program: "", Target.IsEmpty: true } && _readOnly.Contains(request.Function),
            };
            _footprint?.Requested(step);
            Items.Add(new RecordedItem.Requested(step));
            if (request.Cause != Guid.Empty)
                _byCause.Add(request.Cause, step);
        }
        // The previous segment has run into this one, so a wait before this step must not count as a later one.
        if (isKnown && !_isOpening)
            _waits?.ContinueFrom(step);
        if (request.IsMessage)
            return;
        bool wasInFlight = _byNumber.Remove(step.Request.Number) && step.Result is null;
        step.Request = request;
        if (request.Program.Length == 0)
        {
            uint checksum = request.Operation?.Checksum ?? Present.Current.Calls!.HashHostCall();
            step.Key = Causation.KeyOf(request.Cause, checksum, request.Kept);
        }
        step.IsGivenUp = request.Operation is { Cancellation: not 0 };
        _byNumber[request.Number] = step;
        if (!isKnown || wasInFlight)
            return;
        // Only a retry can have put a step in flight again.
        step.Result = null;
        Items.RemoveAll(item => item is RecordedItem.Outcome outcome && outcome.Step == step);
    }

    public void HostCallStarted(long number)
    {
        if (Items is not [.., RecordedItem.Requested { Step: { Request.IsMessage: true } step }])
            return;
        if (Present.Host.Pending?.Message != step.Request.Message)
            return;
        step.IsAwaited = true;
        _byNumber[number] = step;
    }

    public void HostCallCompleted(HostResult result)
    {
        if (_byNumber.Remove(result.Number, out RecordedStep? step))
        {
            Items.Add(new RecordedItem.Taken(step));
            return;
        }
        Items.Add(new RecordedItem.Woke());
        if (_waits is not null && !IsLoopAwaitingStep())
            _waits.Wake();
    }

    public void GaveUp(long number)
    {
        if (!_byNumber.TryGetValue(number, out RecordedStep? step))
            return;
        step.IsGivenUp = true;
        // The timer that has woken the task was the timeout of this step, and no wait.
        if (Present.Current.Loop.CurrentTask is not null)
            _waits?.ContinueFrom(step);
    }

    public void LoopStepStarted(LoopStep step)
    {
        _waits?.Begin(step);
        if (step == LoopStep.Fire)
            Items.Add(new RecordedItem.TimerFired());
        if (step == LoopStep.Run)
            _footprint?.BeginTurn(Present, Present.Current.Loop.FirstReady.Call);
    }

    public void CallStarted(Call call)
    {
        HashSet<string> tasks = Present.Current.Loop is { TaskCount: > 0 } loop ? [.. loop.ListFunctions()] : NoTasks;
        _copies.Spend(Present.Current.Loop.TaskCount);
        Items.Add(new RecordedItem.Started(call, _segment, _started, Present.Version, tasks));
        _started++;
        _waits?.Begin(LoopStep.None);
        _footprint?.BeginTurn(Present, call.Key);
    }

    public void TurnEnded() => _footprint?.EndTurn(Present);

    public void CallFinished(Call? call, CallResult result)
    {
        // The replay of a segment can run into the next one.
        if (call is null || Present.Steps <= _endedSteps)
            return;
        _endedSteps = Present.Steps;
        Items.Add(new RecordedItem.Ended(call, call.Function, result, Present.Steps) { LastWait = LastWait });
    }

    public void TaskFailed(string function, CallResult result) =>
        Items.Add(
            new RecordedItem.Ended(null, function, result, Present.Steps)
            {
                LastWait = LastWait,
                Run = Present.Execution.Failures.NextTaskRun,
            }
        );

    private static bool IsInput(JournalRecord record) =>
        record
            is { CallAccepted: not null }
                or { CallWithdrawn: not null }
                or { ResultRetained: not null }
                or { HasCancellationRequested: true };

    /// <param name="entries">Those that have yet to be loaded.</param>
    /// <param name="rest">The upgrade or retry that ends the segment, and what follows it in its entry.</param>
    private static ProgramRuntime Open(
        HistorySegment segment,
        out Queue<JournalEntry> entries,
        out JournalRecord[] rest
    )
    {
        JournalEntry[] parsed = [.. segment.Entries.Select(entry => entry.Parse())];
        rest = [.. parsed.LastOrDefault()?.Records.SkipWhile(record => !record.ReplacesState) ?? []];
        if (rest.Length > 0)
            RestoreMerge.Replace(parsed[^1].Records, parsed[^1].Records.SkipLast(rest.Length));
        entries = new Queue<JournalEntry>(parsed);
        StoredEntry[] creation = segment.Snapshot is null ? [StoredEntry.Of(entries.Dequeue())] : [];
        return (segment with { Entries = creation }).Restore();
    }

    /// <summary>
    /// Replays a slice, or loads the next entry. A recovery applies records as early as it can. Loading each entry only
    /// when the previous one has been replayed keeps a record after the failure that it has followed.
    /// </summary>
    /// <param name="end">The fuel up to which the copy runs beyond its last entry.</param>
    /// <returns>False at the end of the segment.</returns>
    private bool TryAdvance(ProgramRuntime copy, Queue<JournalEntry> entries, long end)
    {
        // No entry proves that a background task has ended, so its step is finished.
        bool isInTask = copy is { Pending: 0, IsInCall: true };
        if ((copy.IsRecovering || isInTask) && _copies.ReplaySlice(copy))
            return true;
        if (!entries.TryDequeue(out JournalEntry? entry))
            return copy.Execution.Fuel <= end && _copies.ReplaySlice(copy);
        copy.Journal.Load(entry);
        return true;
    }

    private void Record(HistorySegment segment)
    {
        Present = Open(segment, out Queue<JournalEntry> entries, out JournalRecord[] rest);
        _started = 0;
        bool followsRetry = _segment > 0 && _segments[_segment - 1].FinalRestore is not null;
        // A retry leaves its call in the middle of a turn, with requests that no journal has.
        if (followsRetry && _segments[_segment - 1].FinalRestore!.Retry is { Call.Length: > 0 } resumed)
            _footprint?.BeginTurn(Present, CallKey.Parse(resumed.Call));
        if (Present.Execution.Current?.Calls is { } calls)
            _waits?.Follow(calls.Loop, followsRetry);
        _isOpening = true;
        Present.Track(this, includesMessages: followsRetry);
        _isOpening = false;
        _outputShifts.Add(
            followsRetry
                ? _outputEnd - ProgramSnapshot.Parser.ParseFrom(segment.Snapshot!.Value.Data.Span).OutputEnd
                : _outputShifts.LastOrDefault()
        );
        // A snapshot can have been taken after work that needed no record, such as the start of a call that only waits.
        // An upgrade or a retry counts one unit of fuel, and the calls that were queued at that point come after it.
        bool isReplaced = rest.Length > 0;
        long end = _segments.ElementAtOrDefault(_segment + 1) is { } next
            ? next.Position - (isReplaced ? 2 : 0)
            : long.MaxValue;
        while (TryAdvance(Present, entries, end) || (isReplaced && TryRunOn()))
            KeepOutput();
        KeepOutput();
        foreach (JournalRecord record in rest)
        {
            if (record.Restored is { Retry: { } retry } change)
                Undo(retry, change.To);
            else
                Replaying(record);
        }
    }

    /// <summary>
    /// All tasks of an <c>asyncio.run()</c> share one turn. Its loop blocks for results as it does for timers, so they
    /// have waited only if none of them has a step in flight.
    /// </summary>
    private bool IsLoopAwaitingStep() =>
        Present.Current.Loop is { IsExecuting: true, CurrentTask: null }
        && Present.RunningCall is { } call
        && _byNumber.Values.Any(step => step.Owner is { } owner && FailedAttempt.IsSame(owner, call));

    private bool TryRunOn() => Present.Current.IsRunning && _copies.ReplaySlice(Present);

    private void Answer(RecordedStep step, HostResult result)
    {
        step.Result = result;
        Items.Add(new RecordedItem.Answered(step));
    }

    /// <summary>Takes back what an earlier retry has taken back.</summary>
    private void Undo(RetryRecord retry, int version)
    {
        _resumedOn[(retry.Call, retry.Function)] = version;
        IEnumerable<ByteString> causes = retry.Dropped.Concat(retry.Answered.Select(result => result.Cause));
        HashSet<RecordedStep?> replaced = [.. causes.Select(Causation.FromBytes).Select(_byCause.GetValueOrDefault)];
        Items.RemoveAll(item =>
            item switch
            {
                RecordedItem.Ended ended => ended.Steps == retry.Steps
                    && ended.Function.StartsWith(retry.Function.TrimEnd('…'), StringComparison.Ordinal),
                RecordedItem.Input { Record: var input } => retry.WasCancelled
                    && input.HasCancellationRequested
                    && input.CancellationRequested == retry.Call,
                RecordedItem.TimeRead { Reading: var time } => time.Monotonic > retry.ContinuesAt,
                RecordedItem.Requested made => retry.Dropped.Contains(Causation.ToBytes(made.Step.Request.Cause)),
                _ => item is RecordedItem.Outcome outcome && replaced.Contains(outcome.Step),
            }
        );
        // A read that is made again can have the same cause, and is a new step nevertheless.
        foreach (ByteString cause in retry.Dropped)
            _byCause.Remove(Causation.FromBytes(cause));
        foreach (HostResult result in retry.Answered)
        {
            if (_byCause.TryGetValue(Causation.FromBytes(result.Cause), out RecordedStep? step))
                Answer(step, result);
        }
        foreach (EndedCall ended in retry.Ended)
            Items.Add(
                new RecordedItem.Ended(ended.Call, ended.Call.Function, ended.Result, Present.Steps)
                {
                    LastWait = LastWait,
                }
            );
        Items.Add(new RecordedItem.Postponed(retry.Postponed, retry.Kept));
        bool isKept = retry.LaterOutput >= 0 && retry.LaterOutput <= _output.Length;
        _output.Length = isKept ? _output.Length - (int)retry.LaterOutput : 0;
        _outputEnd -= retry.LaterOutput;
    }

    private void KeepOutput()
    {
        foreach (ProgramEffect.Print print in Present.TakeEffects().OfType<ProgramEffect.Print>())
        {
            OutputChunk chunk = print.Chunk with { Offset = print.Chunk.Offset + _outputShifts[_segment] };
            if (chunk.End <= _outputEnd)
                continue;
            if (chunk.Offset > _outputEnd || _output.Length > MaxOutput)
                _output.Clear();
            _output.Append(chunk.Text.AsSpan((int)Math.Max(0, _outputEnd - chunk.Offset)));
            _outputEnd = chunk.End;
        }
    }

    private sealed class Rewinder(ProgramRuntime copy, int ordinal) : IRuntimeObserver
    {
        private int _started;

        public (ProgramSnapshot State, int Reads)? Found { get; private set; }

        public void CallStarted(Call call)
        {
            if (_started++ != ordinal)
                return;
            // The copy chooses the call again, for which it may need the time once more.
            int choice = copy.Execution.Service.HasChoice(copy.Current.Loop) ? 1 : 0;
            Found = (copy.ForkState(), copy.Journal.ReadsLeft + choice);
        }
    }
}
