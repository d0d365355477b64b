using System.Collections.Immutable;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Debugger;

/// <summary>
/// The histories that debuggers have open. Only the latest few are kept, because the node can open any of them again.
/// It is thread-safe.
/// </summary>
internal sealed class HistorySessions(ImageCache images)
{
    /// <summary>Each holds a whole history and a heap, for which no memory is reserved.</summary>
    private const int MaxSessions = 4;

    private readonly TimelineCache _timelines = new();

    /// <summary>The least recently used comes first. A session is not in the list while it is in use.</summary>
    private readonly List<Session> _sessions = [];

    /// <summary>Opens a history in this process, without a worker.</summary>
    /// <exception cref="InvalidDataException">The history cannot be read.</exception>
    public static IProgramHistory OpenHere(RecordedHistory history, long reached) =>
        new HistorySessions(new ImageCache()).Load(history, reached, instance: 0, Interpreter.Instance);

    public HistoryMoved Open(OpenHistory request, CopyRunner copies)
    {
        var engine = new RequestEngine { Current = copies };
        ProgramHistory history = Load(request.History, request.Reached, request.Instance, engine);
        if (request.Position is { } position && position != history.Position)
            history.GoTo(position);
        Keep(new Session(request.Session, history, engine));
        return Describe(history);
    }

    /// <remarks>A session whose command fails is dropped, because its position is undefined.</remarks>
    public WorkerResponse Use(UseHistory request, CopyRunner copies)
    {
        Session? session;
        lock (_sessions)
        {
            session = _sessions.Find(one => one.Id == request.Session);
            _sessions.Remove(session!);
        }
        if (session is null)
            return new RequestFailed(RequestFailure.UnknownHistory, "The history is not open.");
        WorkerResponse response = session.Run(request.Command, copies);
        Keep(session);
        return response;
    }

    private static HistoryMoved Describe(ProgramHistory history)
    {
        ImmutableArray<ProgramFrame> frames = history.Frames;
        ImmutableArray<string> sources = [.. frames.Select(frame => frame.Source).Distinct()];
        return new(
            history.Start,
            history.End,
            history.Position,
            history.Version,
            history.Output,
            [.. frames.Select(frame => (frame with { Source = "" }, sources.IndexOf(frame.Source)))],
            sources,
            history.Timers,
            history.IsWaitingForInput,
            history.Assembly
        );
    }

    private ProgramHistory Load(RecordedHistory history, long reached, long instance, IEngine engine)
    {
        ProgramContext context = images.ContextOf(history) with { RepeatsBase = true };
        List<HistorySegment> segments = HistorySegment.Split(context, history.Stored);
        // A history begins after its base if that cannot be repeated exactly.
        if (segments[0].Snapshot is null)
            segments[0] = segments[0] with { Position = segments[0].Restore().Execution.Fuel };
        return new ProgramHistory(segments, engine, reached, _timelines, instance);
    }

    private void Keep(Session session)
    {
        lock (_sessions)
        {
            _sessions.RemoveAll(one => one.Id == session.Id);
            _sessions.Add(session);
            if (_sessions.Count > MaxSessions)
                _sessions.RemoveAt(0);
        }
    }

    /// <summary>A history outlives the request that has opened it, and each request pays for its own replays.</summary>
    private sealed class RequestEngine : IEngine
    {
        public required IEngine Current { get; set; }

        public RunResult Run(Machine machine, long fuel, List<VmEffect> effects) => Current.Run(machine, fuel, effects);
    }

    private sealed class Session(long id, ProgramHistory history, RequestEngine engine)
    {
        private CancellationTokenSource _timelineCancellation = new();
        private IEnumerator<TimelineEntry>? _timeline;
        private int _timelineRead;

        public long Id => id;

        public WorkerResponse Run(HistoryCommand command, CopyRunner copies)
        {
            engine.Current = copies;
            CancellationToken cancellationToken = copies.Cancellation;
            bool hasArrived = true;
            VariableChange? change = null;
            switch (command)
            {
                case HistoryCommand.ReadVariables read:
                    return new VariablesRead(history.GetVariables(read.Query, read.Frame));
                case HistoryCommand.ReadTimeline read:
                    return ReadTimeline(read, cancellationToken);
                case HistoryCommand.ReadLines read:
                    return new LinesRead(history.ReadLines(read.Run, read.Start, read.End, cancellationToken));
                case HistoryCommand.GoTo go:
                    history.GoTo(go.Position);
                    break;
                case HistoryCommand.GoToEntry go:
                    history.GoTo(go.Entry, cancellationToken);
                    break;
                case HistoryCommand.Move move:
                    hasArrived = history.Step(move.Kind, move.Count, cancellationToken);
                    break;
                case HistoryCommand.RunToBreakpoint run:
                    hasArrived = history.RunToBreakpoint(run.Breakpoints, run.IsBackward, cancellationToken);
                    break;
                case HistoryCommand.RunBackToChange run:
                    change = history.RunBackToChange(run.Path, run.Frame, cancellationToken);
                    break;
            }
            return Describe(history) with { HasArrived = hasArrived, Change = change };
        }

        /// <summary>
        /// Reading the timeline replays the history, so a page continues where the previous one ended.
        /// </summary>
        private TimelineRead ReadTimeline(HistoryCommand.ReadTimeline request, CancellationToken cancellationToken)
        {
            if (_timeline is null || request.Skip != _timelineRead)
            {
                _timelineCancellation = new CancellationTokenSource();
                _timeline = history.GetTimeline(_timelineCancellation.Token).Skip(request.Skip).GetEnumerator();
            }
            using CancellationTokenRegistration link = cancellationToken.Register(_timelineCancellation.Cancel);
            List<TimelineEntry> page = [];
            while (page.Count < request.Count && _timeline.MoveNext())
                page.Add(_timeline.Current);
            _timelineRead = request.Skip + page.Count;
            return new TimelineRead([.. page]);
        }
    }
}
