using Google.Protobuf;
using Iridium.Palladium;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Restores;
using Iridium.Runtime.Runs;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Debugger;

/// <summary>Replays one segment. The replay can run past its end, where the next segment's marks begin.</summary>
internal sealed class TimelineRecorder : IRuntimeObserver
{
    /// <summary>An entry is one row of a list, and a line of input can have megabytes.</summary>
    private const int MaxLine = 200;

    private readonly HistorySegment _segment;
    private readonly ProgramRuntime _runtime;
    private readonly Queue<(long Steps, StoredEntry Entry)> _commits = [];
    private readonly Queue<(Move Move, DateTimeOffset Time)> _moves = [];
    private readonly (long Position, long Steps) _limit;
    private readonly CallPreview _preview;

    /// <summary>The host calls whose results a retry has taken from the failed attempt, which lists them.</summary>
    private readonly HashSet<long> _replayed = [];

    /// <summary>The waits of tasks by their futures. One that the timeline leaves out has no entry.</summary>
    private Dictionary<(object Future, object Key), TimelineEntry?> _waits = [];
    private DateTimeOffset _now;

    /// <summary>The program's clock at the latest mark of any kind.</summary>
    private DateTimeOffset _clock;

    public TimelineRecorder(HistorySegment segment, long endPosition, long endSteps)
    {
        _segment = segment;
        _runtime = segment.Restore();
        _limit = (endPosition, endSteps);
        _now = segment.Time;
        _clock = _runtime.Now;
        foreach (StoredEntry item in segment.Entries)
        {
            JournalEntry entry = item.Parse();
            _commits.Enqueue((entry.Progress?.Steps ?? 0, item));
            foreach (JournalRecord record in entry.Records.Where(record => record.Moved is not null))
                _moves.Enqueue((record.Moved, item.Timestamp));
        }
        _runtime.Journal.Observer = this;
        _preview = new CallPreview(Machine.Create(Machine.Image));
        if (segment.Snapshot is null)
            Begin(TopLevelKey, TopLevel);
        else
            _waits = ReadWaits(_now);
    }

    /// <summary>The key of an entry that has no separate start.</summary>
    public sealed class Unpaired;

    public List<TimelineMark> Marks { get; } = [];

    private Machine Machine => _runtime.Current.Machine;

    private long Position => Math.Min(_runtime.Execution.Fuel, _limit.Position);

    private object TopLevelKey => ("run", _runtime.Execution.Run);

    private TimelineEntry TopLevel => Entry(TimelineEntryKind.TopLevel, _segment.Context.Template.File);

    /// <summary>
    /// Marks the start of what a retry has in flight. The retry has begun these on a copy, so no journal has them.
    /// </summary>
    public void Resume(RetryRecord retry)
    {
        ProgramSnapshot state = ProgramSnapshot.Parser.ParseFrom(_segment.Snapshot!.Value.Data.Span);
        LoopState loop = state.Loop ?? new LoopState();
        Call? call = loop
            .Tasks.OrderByDescending(task => task.Key)
            .Select(task => task.Value)
            .Concat(state.Queue.Take(_runtime.Current.IsInPlainCall ? 1 : 0))
            .FirstOrDefault(started =>
                retry.Call.Length > 0 ? started.Key.ToString() == retry.Call : started.Function == retry.Function
            );
        if (call is not null)
        {
            TimelineEntry entry = Entry(call) with { Time = _now };
            Marks.Add(new(KeyOf(call), IsEnd: false, _now, () => entry) { IsResumption = true });
        }
        // A step that has stayed in flight since the failed attempt keeps its number, and its start.
        bool IsNew(long number) => number > state.Machine.HostCalls - RestoreMerge.NumberGap / 2;
        _replayed.UnionWith(loop.Results.Select(result => result.Number).Where(IsNew));
        foreach (Execution.Operation operation in loop.Operations.Where(one => IsNew(one.Number)))
            Begin(operation.Number, StepOf(operation) with { Call = IdOf(call) }, operation.Arguments);
        if (state.Pending is not null)
            BeginBlocking(state.Machine.HostCalls + 1, _runtime.Current.Calls!.ReadHostCall(int.MaxValue));
        foreach (((object Future, object Key) id, TimelineEntry? wait) in _waits)
        {
            if (call is not null && wait is not null && wait.Call == IdOf(call))
                Marks.Add(new(id.Key, IsEnd: false, wait.Time, () => wait));
        }
    }

    public void Run(CopyRunner copies)
    {
        try
        {
            while (
                (_runtime.Execution.Fuel <= _limit.Position || _runtime.IsRecovering) && copies.ReplaySlice(_runtime)
            )
                _runtime.TakeEffects();
        }
        catch (ReplayDivergenceException)
        {
            // A call that reaches a limit need not do so at the same instruction again. The next segment continues
            // after it.
        }
        AddMoves(long.MaxValue, long.MaxValue);
    }

    public void CallStarted(Call call)
    {
        TimelineEntry entry = Entry(call);
        _now = Latest(_now, entry.Time);
        _clock = _runtime.Now;
        Begin(KeyOf(call), entry, call.Arguments);
    }

    public void TimerChanged(ScheduledCall timer, RunStatus status, string reason)
    {
        // A schedule also sets itself again, which is no step of any run.
        if (status != RunStatus.Waiting || timer.SetBy != _runtime.Current.HostCalls + 1)
            return;
        TimelineEntry entry = Step($"timer {timer.Call.Function}", program: null) with
        {
            End = Position,
            DueAt = _runtime.Journal.Clock.ToWall(timer.Due),
        };
        ByteString arguments = timer.Call.Arguments;
        Marks.Add(
            new(new Unpaired(), IsEnd: true, entry.Time, () =>
                entry with
                {
                    Arguments = _preview.Arguments(arguments.Memory),
                }
            )
        );
    }

    public void TurnEnded() => NoteWaits();

    public void CallFinished(Call? call, CallResult result)
    {
        NoteWaits();
        TimelineEntry entry = (call is null ? TopLevel : Entry(call)) with { Start = _segment.Position };
        Finish(call is null ? TopLevelKey : KeyOf(call), entry, ended =>
            ended with
            {
                Arguments = call is null ? "" : _preview.Arguments(call.Arguments.Memory),
                Result = result.Failure == 0 && call is not null ? _preview.Value(result.Value.Memory) : null,
                Failure = result.Failure == 0 ? null : result.ToFailure(default, call?.Function ?? ""),
            }
        );
    }

    public void HostCallStarted(long number)
    {
        NoteWaits();
        BeginBlocking(number, _runtime.Host.Request);
    }

    public void OperationStarted(Execution.Operation operation)
    {
        NoteWaits();
        Begin(operation.Number, StepOf(operation), operation.Arguments);
    }

    public void HostCallCompleted(HostResult result)
    {
        if (_replayed.Remove(result.Number))
            return;
        TimelineEntry entry = Entry(TimelineEntryKind.HostCall, "host call");
        if (result.Type.Length == 0)
            Finish(result.Number, entry, ended => ended with { Result = _preview.Value(result.Value.Memory) });
        else
            Finish(result.Number, entry with { Failure = FailureOf(result) });
    }

    private void BeginBlocking(long number, HostCallRequest? request)
    {
        (string function, string arguments) = _runtime.Current.Preview.HostCall(_runtime.Current.Python.PendingCall!);
        string? program = request switch
        {
            HostCallRequest.Call call => call.Program,
            HostCallRequest.Send send => send.Program,
            _ => null,
        };
        TimelineEntry entry = Step(function, program) with { Arguments = arguments };
        if (request is HostCallRequest.Sleep)
            entry = entry with { Kind = TimelineEntryKind.Wait };
        Begin(number, entry);
    }

    private TimelineEntry StepOf(Execution.Operation operation) =>
        operation.Message == 0
            ? Step(operation.Function, program: null)
            : Step($"{operation.Program}.{operation.Function}", operation.Program);

    private static ProgramFailure FailureOf(HostResult result) =>
        result.Type == HostResultData.Cancelled.Type
            ? new ProgramFailure(default, "", CallResult.Cancelled, CallResult.Cancelled, "")
            : new ProgramFailure(default, "", result.Type, $"{result.Type}: {result.Message}", "");

    public void LineRead(string? line)
    {
        _now = Latest(_now, Commit()?.Timestamp ?? _now);
        string result = line is null ? "end of input" : line[..Math.Min(line.Length, MaxLine)];
        Finish(new Unpaired(), Entry(TimelineEntryKind.Input, "input") with { Result = result });
    }

    public void RunEnded(RunExit exit)
    {
        if (_segment.Context.Template.ProgramKind != ProgramKind.OneShot)
            return;
        string message =
            Machine.State.Stop == Stop.Raised
                ? PythonTraceback.MessageOf(Machine)
                : $"Crash: The program {Machine.State.ToText()}.";
        ProgramFailure? failure =
            exit.Status == (int)ProgramStatus.Failed
                ? new(default, "", message.Split(':')[0], message, PythonTraceback.Of(Machine) ?? "")
                : null;
        string? result = failure is null ? $"exit code {exit.Code}" : null;
        Finish(TopLevelKey, TopLevel with { Start = _segment.Position, Failure = failure, Result = result });
    }

    /// <remarks>A call that has become a task no longer has its arguments.</remarks>
    private static object KeyOf(Call call) => (call.Sender, call.Number, call.Function);

    private static DateTimeOffset Latest(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    private TimelineEntry Entry(TimelineEntryKind kind, string name) =>
        new(kind, name, Position, null) { Time = Latest(_now, _runtime.Now), Version = _runtime.Version };

    private static string? IdOf(Call? call) => call is null ? null : ProgramRun.CallOf(ProgramRun.KeyOf(call));

    private TimelineEntry Entry(Call call)
    {
        TimelineEntryKind kind = call.Sender == 0 ? TimelineEntryKind.Timer : TimelineEntryKind.Call;
        TimelineEntry entry = Entry(kind, call.Function) with { Call = IdOf(call) };
        bool isScheduled = call.Sender == 0 || call.Due > 0;
        return isScheduled ? entry : entry with { Time = DateTimeOffset.FromUnixTimeMilliseconds(call.At) };
    }

    private TimelineEntry Step(string name, string? program) =>
        Entry(program is null ? TimelineEntryKind.HostCall : TimelineEntryKind.ProgramCall, name) with
        {
            Call = IdOf(_runtime.RunningCall),
            Program = program,
        };

    /// <remarks>A task has one wait at a time, and its key is the same in every segment.</remarks>
    private Dictionary<(object Future, object Key), TimelineEntry?> ReadWaits(DateTimeOffset now)
    {
        Dictionary<(object Future, object Key), TimelineEntry?> waits = [];
        foreach ((TaskWait wait, Call? call) in _runtime.Waits)
        {
            (object Future, object Key) id = (wait.Future, ("wait", wait.Call, wait.TaskName));
            if (!_waits.TryGetValue(id, out TimelineEntry? entry) && wait.Describe() is { } line)
                entry = Entry(TimelineEntryKind.Wait, line) with { Call = IdOf(call), Time = now };
            waits[id] = entry;
        }
        return waits;
    }

    /// <summary>Marks the waits that have ended or begun. The journal has no records for them.</summary>
    private void NoteWaits()
    {
        bool isInSegment = _runtime.Execution.Fuel <= _limit.Position || _limit.Steps == long.MaxValue;
        if (!isInSegment)
            return;
        // A clock that the program has just read is exact. The time of a commit can be later than its steps.
        DateTimeOffset now = _runtime.Now > _clock ? _runtime.Now : Latest(_now, _runtime.Now);
        _clock = _runtime.Now;
        Dictionary<(object Future, object Key), TimelineEntry?> waits = ReadWaits(now);
        long position = Position;
        foreach (((object Future, object Key) id, TimelineEntry? entry) in _waits)
        {
            if (entry is not null && !waits.ContainsKey(id))
                Marks.Add(new(id.Key, IsEnd: true, now, () => entry with { End = position }));
        }
        foreach (((object Future, object Key) id, TimelineEntry? entry) in waits)
        {
            if (entry is not null && !_waits.ContainsKey(id))
                Marks.Add(new(id.Key, IsEnd: false, entry.Time, () => entry));
        }
        _waits = waits;
    }

    /// <param name="arguments">They are formatted only on demand; null if the entry is complete.</param>
    private void Begin(object key, TimelineEntry entry, ByteString? arguments = null)
    {
        // A snapshot at the position of a host call was taken while it was in flight, and one at the position of a
        // call before it started.
        long fuel = _runtime.Execution.Fuel;
        AddMoves(_runtime.Steps, fuel - 1);
        bool isWithinLimit =
            fuel < _limit.Position || _limit.Steps == long.MaxValue || (fuel == _limit.Position && entry.IsStep);
        if (isWithinLimit)
            Marks.Add(new(key, IsEnd: false, entry.Time, Describe));

        TimelineEntry Describe() =>
            arguments is null ? entry : entry with { Arguments = _preview.Arguments(arguments.Memory) };
    }

    private void Finish(object key, TimelineEntry entry, Func<TimelineEntry, TimelineEntry>? describe = null)
    {
        if (_runtime.Steps >= _limit.Steps)
            return;
        AddMoves(_runtime.Steps, long.MaxValue);
        StoredEntry? commit = Commit();
        _clock = _runtime.Now;
        _now = Latest(_now, commit?.Timestamp ?? _now);
        entry = entry with { End = Position, SequenceNr = commit?.SequenceNr };
        Marks.Add(new(key, IsEnd: true, commit?.Timestamp, () => describe?.Invoke(entry) ?? entry));
    }

    /// <summary>Marks the moves that happened by this point.</summary>
    private void AddMoves(long steps, long position)
    {
        while (_moves.TryPeek(out var next) && next.Move.Steps <= steps && next.Move.Position <= position)
        {
            (Move move, DateTimeOffset time) = _moves.Dequeue();
            long at = Math.Min(move.Position, _limit.Position);
            var entry = new TimelineEntry(TimelineEntryKind.Move, move.IsFailover ? "recovered" : "moved", at, at)
            {
                Node = move.Node,
                Time = time,
                Version = _runtime.Version,
            };
            Marks.Add(new(new Unpaired(), IsEnd: true, time, () => entry));
        }
    }

    /// <summary>
    /// Returns the journal entry that includes the step that is being taken; null if there is none yet.
    /// </summary>
    private StoredEntry? Commit()
    {
        while (_commits.TryPeek(out (long Steps, StoredEntry) commit) && commit.Steps <= _runtime.Steps)
            _commits.Dequeue();
        return _commits.Count > 0 ? _commits.Peek().Entry : null;
    }
}

/// <summary>The start or the end of an entry.</summary>
/// <param name="Key">Equal for both.</param>
/// <param name="Describe">Formats the entry, which most readers never ask for.</param>
/// <param name="Time">For a start, when the entry began; for an end, when it was committed.</param>
internal sealed record TimelineMark(object Key, bool IsEnd, DateTimeOffset? Time, Func<TimelineEntry> Describe)
{
    /// <summary>Whether it is the point at which a retry continues a call that had begun earlier.</summary>
    public bool IsResumption { get; init; }
}
