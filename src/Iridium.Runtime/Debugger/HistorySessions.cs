using BitFaster.Caching.Lru;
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

    /// <summary>A session is not among them while it is in use.</summary>
    private readonly ClassicLru<long, Session> _sessions = new(MaxSessions);

    /// <summary>Opens a history in this process, without a worker.</summary>
    /// <exception cref="InvalidDataException">The history cannot be read.</exception>
    public static HistoryHandle OpenHere(RecordedHistory history, long reached) =>
        new HistorySessions(new ImageCache()).Load(history, reached, instance: 0, Interpreter.Instance);

    public HistoryMoved Open(OpenHistory request, CopyRunner copies)
    {
        var engine = new RequestEngine { Current = copies };
        ProgramHistory history = Load(request.History, request.Reached, request.Instance, engine);
        if (request.Position is { } position && position != history.Position)
            history.GoTo(position);
        _sessions.AddOrUpdate(request.Session, new Session(history, engine));
        return history.Describe();
    }

    /// <remarks>A session whose command fails is dropped, because its position is undefined.</remarks>
    public WorkerResponse Use(UseHistory request, CopyRunner copies)
    {
        if (!_sessions.TryRemove(request.Session, out Session? session))
            return new RequestFailed(RequestFailure.UnknownHistory, "The history is not open.");
        session.Engine.Current = copies;
        WorkerResponse response = session.History.Execute(request.Command, copies.Cancellation);
        _sessions.AddOrUpdate(request.Session, session);
        return response;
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

    /// <summary>A history outlives the request that has opened it, and each request pays for its own replays.</summary>
    private sealed class RequestEngine : IEngine
    {
        public required IEngine Current { get; set; }

        public RunResult Run(Machine machine, long fuel, List<VmEffect> effects) => Current.Run(machine, fuel, effects);
    }

    private sealed record Session(ProgramHistory History, RequestEngine Engine);
}
