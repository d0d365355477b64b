using System.Collections.Immutable;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Debugger;

/// <summary>
/// A history that a worker replays. This side keeps only the position, because a few stored kilobytes can unpack to
/// many megabytes. If the worker has dropped the history, it is read again, so this needs no disposing.
/// </summary>
/// <param name="reached">The fuel that the program is known to have used.</param>
/// <param name="instance">The number under which the worker keeps its timeline.</param>
internal sealed class RemoteHistory(TenantTools tools, Func<Task<RecordedHistory>> load, long instance, long reached)
    : IProgramHistory
{
    /// <summary>Many readers want only the latest entries, and each further one can need a replay.</summary>
    private const int FirstPage = 4;

    /// <summary>Bounds one answer of the worker.</summary>
    private const int MaxPage = 256;

    private readonly long _session = Random.Shared.NextInt64();
    private long? _lastSequence;
    private HistoryMoved _state = null!;

    public long Start => _state.Start;

    public long End => _state.End;

    public long Position => _state.Position;

    public int Version => _state.Version;

    public string Output => _state.Output;

    public bool IsWaitingForInput => _state.IsWaitingForInput;

    public AssemblyState? Assembly => _state.Assembly;

    public ImmutableArray<ProgramFrame> Frames => [.. _state.Frames.Select(one => WithSource(one.Frame, one.Source))];

    public ImmutableArray<ProgramTimer> Timers => _state.Timers;

    /// <summary>Has a worker load the history. It must precede all other calls.</summary>
    public async Task OpenAsync(CancellationToken cancellationToken) =>
        _state = await SendAsync(position: null, cancellationToken).ConfigureAwait(false);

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
            var command = new HistoryCommand.ReadTimeline(read, size);
            ImmutableArray<TimelineEntry> page = Run<TimelineRead>(command, cancellationToken).Entries;
            foreach (TimelineEntry entry in page)
                yield return entry;
            if (page.Length < size)
                yield break;
            read += page.Length;
        }
    }

    public ImmutableArray<TakenLine> ReadLines(
        long run,
        long start,
        long? end,
        CancellationToken cancellationToken = default
    ) => Run<LinesRead>(new HistoryCommand.ReadLines(run, start, end), cancellationToken).Lines;

    private ProgramFrame WithSource(ProgramFrame frame, int source) =>
        frame with
        {
            Source = _state.Sources.ElementAtOrDefault(source) ?? "",
        };

    private HistoryMoved Move(HistoryCommand command, CancellationToken cancellationToken) =>
        _state = Run<HistoryMoved>(command, cancellationToken);

    private T Run<T>(HistoryCommand command, CancellationToken cancellationToken)
        where T : WorkerResponse =>
        RunAsync<T>(new UseHistory(_session, command), cancellationToken).GetAwaiter().GetResult();

    private Task<T> RunAsync<T>(UseHistory request, CancellationToken cancellationToken)
        where T : WorkerResponse
    {
        return tools.UseHistoryAsync<T>(request, ReopenAsync, cancellationToken);

        async Task ReopenAsync()
        {
            if ((await SendAsync(Position, cancellationToken).ConfigureAwait(false)).Start > Position)
                throw Expired();
        }
    }

    /// <summary>Gives the worker the history, without what has been added since it was first read.</summary>
    private Task<HistoryMoved> SendAsync(long? position, CancellationToken cancellationToken)
    {
        return tools.AskAsync<HistoryMoved>(PrepareAsync, cancellationToken);

        async Task<WorkerRequest> PrepareAsync()
        {
            RecordedHistory history = await load().WaitAsync(cancellationToken).ConfigureAwait(false);
            long last = _lastSequence ??= history.Stored.LastSequence;
            StoredHistory stored = history.Stored with
            {
                Snapshots = [.. history.Stored.Snapshots.Where(snapshot => snapshot.SequenceNr <= last)],
                Entries = [.. history.Stored.Entries.Where(entry => entry.SequenceNr <= last)],
                LastSequence = last,
            };
            return position is not null && stored is { Snapshots: [], Entries: [] }
                ? throw Expired()
                : new OpenHistory(_session, history with { Stored = stored }, reached, instance, position);
        }
    }

    private static ProgramRejectedException Expired() =>
        new("The program's history no longer has this position. Open the history again.");
}
