using System.Collections.Immutable;
using Iridium.Actors.Node;
using Iridium.Actors.Workers;

namespace Iridium.Actors.Client;

/// <summary>
/// A history that a worker replays. This side keeps the recorded bytes and the position, so it can open the history
/// again in any worker, and needs no disposing.
/// </summary>
internal sealed class RemoteHistory : IProgramHistory
{
    private const int FirstPage = 4;

    private const int MaxPage = 256;

    private readonly WorkerPool _pool;
    private readonly Tenant _tenant;
    private readonly OpenHistory _open;
    private HistoryMoved _state;

    private RemoteHistory(WorkerPool pool, Tenant tenant, OpenHistory open, HistoryMoved state)
    {
        _pool = pool;
        _tenant = tenant;
        _open = open;
        _state = state;
    }

    public long Start => _state.Start;

    public long End => _state.End;

    public long Position => _state.Position;

    public int Version => _state.Version;

    public string Output => _state.Output;

    public bool IsWaitingForInput => _state.IsWaitingForInput;

    public AssemblyState? Assembly => _state.Assembly;

    public ImmutableArray<ProgramFrame> Frames =>
        [
            .. _state.Frames.Select(one =>
                one.Frame with
                {
                    Source = _state.Sources.ElementAtOrDefault(one.Source) ?? "",
                }
            ),
        ];

    public ImmutableArray<ProgramTimer> Timers => _state.Timers;

    /// <param name="reached">The fuel that the program is known to have used.</param>
    public static async Task<IProgramHistory> OpenAsync(
        WorkerPool pool,
        Tenant tenant,
        Func<Task<RecordedHistory>> load,
        long reached,
        long instance,
        CancellationToken cancellationToken
    )
    {
        OpenHistory? open = null;
        HistoryMoved state = await new TenantTools(pool, tenant)
            .AskAsync<HistoryMoved>(PrepareAsync, cancellationToken)
            .ConfigureAwait(false);
        return new RemoteHistory(pool, tenant, open!, state);

        async Task<WorkerRequest> PrepareAsync()
        {
            RecordedHistory history = await load().WaitAsync(cancellationToken).ConfigureAwait(false);
            open = new OpenHistory(Random.Shared.NextInt64(), history, reached, instance, Position: null);
            return open;
        }
    }

    public void GoTo(long position) => Move(new HistoryCommand.GoTo(position), CancellationToken.None);

    public void GoTo(TimelineEntry entry, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(entry);
        Move(new HistoryCommand.GoToEntry(entry), cancellationToken);
    }

    public bool Step(StepKind kind, int count = 1, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(kind))
            throw new ArgumentOutOfRangeException(nameof(kind), kind, "The kind of step is not defined.");
        return Move(new HistoryCommand.Move(kind, count), cancellationToken).HasArrived;
    }

    public bool RunToBreakpoint(
        IReadOnlyCollection<Breakpoint> breakpoints,
        bool backward = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(breakpoints);
        return Move(new HistoryCommand.RunToBreakpoint([.. breakpoints], backward), cancellationToken).HasArrived;
    }

    public VariableChange? RunBackToChange(
        string path,
        int? frame = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(path);
        return Move(new HistoryCommand.RunBackToChange(path, frame), cancellationToken).Change;
    }

    public VariablePage GetVariables(VariableQuery? query = null, int? frame = null) =>
        Run<VariablesRead>(
            new HistoryCommand.ReadVariables(query ?? new VariableQuery(), frame),
            CancellationToken.None
        ).Page;

    /// <remarks>Reading replays the history, so the pages start small.</remarks>
    public IEnumerable<TimelineEntry> GetTimeline(CancellationToken cancellationToken = default)
    {
        int read = 0;
        for (int size = FirstPage; ; size = Math.Min(2 * size, MaxPage))
        {
            ImmutableArray<TimelineEntry> page = Run<TimelineRead>(
                new HistoryCommand.ReadTimeline(read, size),
                cancellationToken
            ).Entries;
            foreach (TimelineEntry entry in page)
                yield return entry;
            if (page.Length < size)
                yield break;
            read += page.Length;
        }
    }

    private HistoryMoved Move(HistoryCommand command, CancellationToken cancellationToken)
    {
        _state = Run<HistoryMoved>(command, cancellationToken);
        return _state;
    }

    private T Run<T>(HistoryCommand command, CancellationToken cancellationToken)
        where T : WorkerResponse =>
        RunAsync<T>(new UseHistory(_open.Session, command), cancellationToken).GetAwaiter().GetResult();

    private Task<T> RunAsync<T>(UseHistory request, CancellationToken cancellationToken)
        where T : WorkerResponse
    {
        WorkerKey key = _tenant.ToolsWorker;
        return _pool.AskAsync<T>(key, _tenant.Name, request, cancellationToken, ReopenAsync);

        Task ReopenAsync() =>
            _pool.AskAsync<HistoryMoved>(key, _tenant.Name, _open with { Position = Position }, cancellationToken);
    }
}
