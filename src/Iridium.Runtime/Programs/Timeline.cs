using Iridium.Palladium;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Lists what a program did. The journal has only its inputs, so results come from replaying one segment after another,
/// latest first.
/// </summary>
/// <param name="end">The latest known position.</param>
/// <param name="instance">The program's number in the store.</param>
internal sealed class Timeline(
    IReadOnlyList<HistorySegment> segments,
    IEngine engine,
    long end,
    TimelineCache cache,
    long instance
)
{
    /// <summary>The search for the start of an entry ends after earlier segments with this many commits.</summary>
    private const int MaxLookBack = 1000;

    private readonly List<Mark>?[] _marks = new List<Mark>?[segments.Count];
    private readonly int?[] _versions = new int?[segments.Count];

    /// <summary>The start or the end of an entry.</summary>
    /// <param name="Key">Equal for both.</param>
    /// <param name="Describe">Formats the entry, which most readers never ask for.</param>
    /// <param name="Time">For a start, when the entry began; for an end, when it was committed.</param>
    public sealed record Mark(object Key, bool IsEnd, DateTimeOffset? Time, Func<TimelineEntry> Describe)
    {
        /// <summary>Whether it is the point at which a retry continues a call that had begun earlier.</summary>
        public bool IsResumption { get; init; }
    }

    /// <remarks>The event loop's own waits are left out.</remarks>
    public IEnumerable<TimelineEntry> Read(CancellationToken cancellationToken) =>
        ReadAll(cancellationToken)
            .Where(entry =>
                entry.Kind != TimelineEntryKind.HostCall || !entry.Name.StartsWith("_tasks.", StringComparison.Ordinal)
            );

    private IEnumerable<TimelineEntry> ReadAll(CancellationToken cancellationToken)
    {
        Dictionary<object, int> ended = [];
        for (int segment = segments.Count - 1; segment >= 0; segment--)
        {
            List<Mark> marks = MarksOf(segment, cancellationToken);
            for (int index = marks.Count - 1; index >= 0; index--)
            {
                Mark mark = marks[index];
                int open = ended.GetValueOrDefault(mark.Key);
                if (mark.IsEnd || open > 0)
                    ended[mark.Key] = open + (mark.IsEnd ? 1 : -1);
                if (mark.IsEnd)
                    yield return Complete(mark, FindStart(segment, index, cancellationToken));
                else if (open == 0 && !HasGapAfter(segment))
                    yield return WithArguments(segment, index, cancellationToken).Describe();
            }
            if (segment > 0 && ChangeBefore(segment) is { } change)
                yield return change;
        }
    }

    /// <summary>Returns the upgrade or restore whose snapshot starts a segment; null if there is none.</summary>
    private TimelineEntry? ChangeBefore(int segment)
    {
        int from = VersionOf(segment - 1);
        int to = VersionOf(segment);
        HistorySegment next = segments[segment];
        VersionChange? restore = segments[segment - 1].FinalRestore;
        if (restore is null && from == to)
            return null;
        string migrations = string.Join(
            ", ",
            segments[segment - 1].FinalUpgrade?.Migrations.Select(name => $"{name}()") ?? []
        );
        string upgrade = $"version {from} to {to}{(migrations.Length == 0 ? "" : $", migrated by {migrations}")}";
        (TimelineEntryKind kind, string name) = restore switch
        {
            null => (TimelineEntryKind.Upgrade, upgrade),
            { Retry: { } retry } => (TimelineEntryKind.Retry, $"retried {retry.Function}(), on version {to}"),
            _ => (TimelineEntryKind.Restore, $"restored to entry {restore.Point}, on version {to}"),
        };
        return new TimelineEntry(kind, name, next.Position, next.Position)
        {
            Time = next.Time,
            Version = to,
            SequenceNr = next.Snapshot!.Value.SequenceNr,
        };
    }

    private int VersionOf(int segment) => _versions[segment] ??= segments[segment].Version;

    /// <summary>
    /// Whether entries were pruned after a segment, so that what started in it may have ended unseen.
    /// </summary>
    private bool HasGapAfter(int segment) => segments.Skip(segment).SkipLast(1).Any(later => later.Entries.Count == 0);

    private static TimelineEntry Complete(Mark last, Mark? first)
    {
        TimelineEntry outcome = last.Describe();
        TimelineEntry begun = first?.Describe() ?? outcome;
        TimeSpan? duration =
            last.Time - (first?.Time ?? (outcome.Kind == TimelineEntryKind.Call ? outcome.Time : null));
        return outcome with
        {
            Kind = begun.Kind,
            Name = begun.Name,
            Call = begun.Call,
            Program = begun.Program,
            Arguments = begun.Arguments,
            Start = begun.Start,
            Time = begun.Time,
            Duration = duration is { } known
                ? TimeSpan.FromMilliseconds(Math.Max(0, Math.Floor(known.TotalMilliseconds)))
                : null,
            Failure = outcome.Failure is { } failure ? failure with { Time = last.Time ?? begun.Time } : null,
        };
    }

    private Mark? FindStart(int segment, int before, CancellationToken cancellationToken)
    {
        Mark last = _marks[segment]![before];
        if (last.Key is Recorder.Unpaired)
            return null;
        int commits = -segments[segment].Entries.Count;
        for (int earlier = segment; earlier >= 0 && commits < MaxLookBack; earlier--)
        {
            commits += segments[earlier].Entries.Count;
            List<Mark> marks = MarksOf(earlier, cancellationToken);
            for (int index = (earlier == segment ? before : marks.Count) - 1; index >= 0; index--)
            {
                if (!marks[index].IsEnd && marks[index].Key.Equals(last.Key))
                    return WithArguments(earlier, index, cancellationToken);
            }
        }
        return null;
    }

    /// <summary>Returns a start. A call that a retry has resumed gets the arguments of its first attempt.</summary>
    private Mark WithArguments(int segment, int index, CancellationToken cancellationToken)
    {
        Mark start = _marks[segment]![index];
        if (!start.IsResumption || FindStart(segment, index, cancellationToken) is not { } first)
            return start;
        return start with { Describe = () => start.Describe() with { Arguments = first.Describe().Arguments } };
    }

    private List<Mark> MarksOf(int index, CancellationToken cancellationToken)
    {
        if (_marks[index] is { } known)
            return known;
        HistorySegment? next = segments.ElementAtOrDefault(index + 1);
        // Without entries there is nothing to find, and a script would compute its way through everything that was
        // pruned.
        if (next is not null && segments[index].Entries.Count == 0)
            return _marks[index] = [];
        // An upgrade takes one position, so that a call which has waited for it starts in the next segment.
        long last = next is null
            ? end
            : next.Position - (ChangeBefore(index + 1) is { Kind: TimelineEntryKind.Upgrade } ? 1 : 0);
        HistorySegment segment = segments[index];
        long steps = next?.Steps ?? long.MaxValue;
        var key = new TimelineCache.Key(
            instance,
            segment.Time,
            segment.Snapshot?.SequenceNr ?? 0,
            segment.Entries.Count,
            segment.Position,
            last,
            steps
        );
        return _marks[index] = cache.GetOrAdd(key, () =>
        {
            var recorder = new Recorder(segment, last, steps);
            if (index > 0 && segments[index - 1].FinalRestore?.Retry is { } retry)
                recorder.Resume(retry);
            recorder.Run(new CopyRunner(engine, cancellationToken));
            return recorder.Marks;
        });
    }

    /// <summary>Replays one segment. The replay can run past its end, where the next segment's marks begin.</summary>
    private sealed class Recorder : IRuntimeObserver
    {
        private readonly HistorySegment _segment;
        private readonly ProgramRuntime _runtime;
        private readonly Queue<(long Steps, StoredEntry Entry)> _commits;
        private readonly Queue<(Move Move, DateTimeOffset Time)> _moves;
        private readonly (long Position, long Steps) _limit;
        private readonly CallPreview _preview;

        /// <summary>The host calls whose results a retry has taken from the failed attempt, which lists them.</summary>
        private readonly HashSet<long> _replayed = [];

        /// <summary>The waits of tasks by their futures. One that the timeline leaves out has no entry.</summary>
        private Dictionary<(object Future, object Key), TimelineEntry?> _waits = [];
        private DateTimeOffset _now;

        /// <summary>The program's clock at the latest mark of any kind.</summary>
        private DateTimeOffset _clock;

        public Recorder(HistorySegment segment, long endPosition, long endSteps)
        {
            _segment = segment;
            _runtime = segment.Restore();
            _limit = (endPosition, endSteps);
            _now = segment.Time;
            _commits = [];
            _moves = [];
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
                Begin(TopLevelKey, _now, Entry(TimelineEntryKind.TopLevel, segment.Context.Template.File));
            else
                _waits = ReadWaits(_now);
        }

        /// <summary>The key of an entry that has no separate start.</summary>
        public sealed class Unpaired;

        public List<Mark> Marks { get; } = [];

        private Machine Machine => _runtime.Current.Machine;

        private long Position => Math.Min(_runtime.Execution.Fuel, _limit.Position);

        private object TopLevelKey => ("run", _runtime.Execution.Run);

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
                Marks.Add(new Mark(KeyOf(call), IsEnd: false, _now, () => entry) { IsResumption = true });
            }
            // A step that has stayed in flight since the failed attempt keeps its number, and its start.
            bool IsNew(long number) => number > state.Machine.HostCalls - RestoreMerge.NumberGap / 2;
            _replayed.UnionWith(loop.Results.Select(result => result.Number).Where(IsNew));
            foreach (Operation operation in loop.Operations.Where(one => IsNew(one.Number)))
                Begin(operation, StepOf(operation) with { Call = IdOf(call) });
            if (state.Pending is not null)
                BeginBlocking(state.Machine.HostCalls + 1, _runtime.Current.Calls!.ReadHostCall(int.MaxValue));
            foreach (((object Future, object Key) id, TimelineEntry? wait) in _waits)
            {
                if (call is not null && wait is not null && wait.Call == IdOf(call))
                    Marks.Add(new Mark(id.Key, IsEnd: false, wait.Time, () => wait));
            }
        }

        public void Run(CopyRunner copies)
        {
            try
            {
                while (
                    (_runtime.Execution.Fuel <= _limit.Position || _runtime.IsRecovering)
                    && copies.ReplaySlice(_runtime)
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
            Begin(KeyOf(call), entry.Time, entry, () =>
                entry with
                {
                    Arguments = _preview.Arguments(call.Arguments.Memory),
                }
            );
        }

        public void TurnEnded() => NoteWaits();

        public void CallFinished(Call? call, CallResult result)
        {
            NoteWaits();
            TimelineEntry entry = (
                call is null ? Entry(TimelineEntryKind.TopLevel, _segment.Context.Template.File) : Entry(call)
            ) with
            {
                Start = _segment.Position,
            };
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

        public void OperationStarted(Operation operation)
        {
            NoteWaits();
            Begin(operation, StepOf(operation));
        }

        public void HostCallCompleted(HostResult result)
        {
            if (_replayed.Remove(result.Number))
                return;
            Finish(result.Number, Entry(TimelineEntryKind.HostCall, "host call"), ended =>
                result.Type.Length == 0
                    ? ended with
                    {
                        Result = _preview.Value(result.Value.Memory),
                    }
                    : ended with
                    {
                        Failure = FailureOf(result),
                    }
            );
        }

        private void BeginBlocking(long number, HostCallRequest? request)
        {
            (string function, string arguments) = new CallPreview(Machine).HostCall(
                ((PythonMachine)Machine).PendingCall!
            );
            string? program = request switch
            {
                HostCallRequest.Call call => call.Program,
                HostCallRequest.Send send => send.Program,
                _ => null,
            };
            TimelineEntry entry = Step(function, program) with { Arguments = arguments };
            if (request is HostCallRequest.Sleep)
                entry = entry with { Kind = TimelineEntryKind.Wait };
            Begin(number, entry.Time, entry);
        }

        private TimelineEntry StepOf(Operation operation) =>
            operation.Message == 0
                ? Step(operation.Function, program: null)
                : Step($"{operation.Program}.{operation.Function}", operation.Program);

        private void Begin(Operation operation, TimelineEntry entry) =>
            Begin(operation.Number, entry.Time, entry, () =>
                entry with
                {
                    Arguments = _preview.Arguments(operation.Arguments.Memory),
                }
            );

        private static ProgramFailure FailureOf(HostResult result) =>
            result.Type == HostResultData.Cancelled.Type
                ? new ProgramFailure(default, "", CallResult.Cancelled, CallResult.Cancelled, "")
                : new ProgramFailure(default, "", result.Type, $"{result.Type}: {result.Message}", "");

        public void LineRead(string? line)
        {
            _now = Latest(_now, Commit()?.Timestamp ?? _now);
            Finish(new Unpaired(), Entry(TimelineEntryKind.Input, "input"), ended =>
                ended with
                {
                    Result = line is null ? "end of input" : line[..Math.Min(line.Length, 200)],
                }
            );
        }

        public void RunEnded(RunExit exit)
        {
            if (_segment.Context.Template.ProgramKind != ProgramKind.Script)
                return;
            string message =
                Machine.State.Stop == Stop.Raised
                    ? PythonTraceback.MessageOf(Machine)
                    : $"Crash: The program {Machine.State.ToText()}.";
            ProgramFailure? failure =
                exit.Status == (int)ProgramStatus.Failed
                    ? new(default, "", message.Split(':')[0], message, PythonTraceback.Of(Machine) ?? "")
                    : null;
            TimelineEntry entry = Entry(TimelineEntryKind.TopLevel, _segment.Context.Template.File) with
            {
                Start = _segment.Position,
            };
            Finish(TopLevelKey, entry, ended =>
                ended with
                {
                    Failure = failure,
                    Result = failure is null ? $"exit code {exit.Code}" : null,
                }
            );
        }

        /// <remarks>A call that has become a task no longer has its arguments.</remarks>
        private static object KeyOf(Call call) => (call.Sender, call.Number, call.Function);

        private static DateTimeOffset Latest(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

        private TimelineEntry Entry(TimelineEntryKind kind, string name) =>
            new(kind, name, Position, null) { Time = Latest(_now, _runtime.Now), Version = _runtime.Version };

        private static string? IdOf(Call? call) =>
            call is null ? null : $"{call.Sender:x}-{call.Number:x}-{call.Timer:x}";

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
                waits[id] =
                    _waits.TryGetValue(id, out TimelineEntry? known) ? known
                    : wait.Describe() is { } line
                        ? Entry(TimelineEntryKind.Wait, line) with
                        {
                            Call = IdOf(call),
                            Time = now,
                        }
                    : null;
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
                    Marks.Add(new Mark(id.Key, IsEnd: true, now, () => entry with { End = position }));
            }
            foreach (((object Future, object Key) id, TimelineEntry? entry) in waits)
            {
                if (entry is not null && !_waits.ContainsKey(id))
                    Marks.Add(new Mark(id.Key, IsEnd: false, entry.Time, () => entry));
            }
            _waits = waits;
        }

        private void Begin(object key, DateTimeOffset time, TimelineEntry entry, Func<TimelineEntry>? describe = null)
        {
            // A snapshot at the position of a host call was taken while it was in flight, and one at the position of a
            // call before it started.
            long fuel = _runtime.Execution.Fuel;
            AddMoves(_runtime.Steps, fuel - 1);
            bool isWithinLimit =
                fuel < _limit.Position || _limit.Steps == long.MaxValue || (fuel == _limit.Position && entry.IsStep);
            if (isWithinLimit)
                Marks.Add(new Mark(key, IsEnd: false, time, describe ?? (() => entry)));
        }

        private void Finish(object key, TimelineEntry entry, Func<TimelineEntry, TimelineEntry> describe)
        {
            if (_runtime.Steps >= _limit.Steps)
                return;
            AddMoves(_runtime.Steps, long.MaxValue);
            long position = Position;
            StoredEntry? commit = Commit();
            _clock = _runtime.Now;
            _now = Latest(_now, commit?.Timestamp ?? _now);
            Marks.Add(
                new Mark(key, IsEnd: true, commit?.Timestamp, () =>
                    describe(entry with { End = position, SequenceNr = commit?.SequenceNr })
                )
            );
        }

        /// <summary>Marks the moves that happened by this point.</summary>
        private void AddMoves(long steps, long position)
        {
            while (HasMoveUpTo(steps, position))
            {
                (Move move, DateTimeOffset time) = _moves.Dequeue();
                long at = Math.Min(move.Position, _limit.Position);
                var entry = new TimelineEntry(TimelineEntryKind.Move, move.IsFailover ? "recovered" : "moved", at, at)
                {
                    Node = move.Node,
                    Time = time,
                    Version = _runtime.Version,
                };
                Marks.Add(new Mark(new Unpaired(), IsEnd: true, time, () => entry));
            }
        }

        private bool HasMoveUpTo(long steps, long position) =>
            _moves.TryPeek(out (Move Move, DateTimeOffset Time) next)
            && next.Move.Steps <= steps
            && next.Move.Position <= position;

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
}
