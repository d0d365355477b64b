using System.Collections.Immutable;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Debugger;

/// <summary>
/// A time-travel debugger: a copy of a durable program that moves backward and forward through its retained history.
/// </summary>
/// <remarks>
/// Positions are amounts of fuel used since the program was created, so they stay valid in another copy and on another
/// node. The copy calls nothing outside itself. The methods compute, and a search can take seconds. One that is
/// cancelled leaves the position undefined. This type is not thread-safe.
/// </remarks>
internal abstract class HistoryHandle
{
    /// <summary>Many readers want only the latest entries, and each further one can need a replay.</summary>
    private const int FirstPage = 4;

    /// <summary>Bounds one answer of a worker.</summary>
    private const int MaxPage = 256;

    /// <summary>The oldest retained position.</summary>
    public long Start => State.Start;

    /// <summary>The latest known position, at which a new copy stands.</summary>
    public long End => State.End;

    public long Position => State.Position;

    /// <summary>The deployment's version that the program runs at the current position.</summary>
    public int Version => State.Version;

    /// <summary>Whether the program waits for a line of input at the current position.</summary>
    public bool IsWaitingForInput => State.IsWaitingForInput;

    /// <summary>For assembly, the machine at the current position; null for Python.</summary>
    public AssemblyState? Assembly => State.Assembly;

    /// <summary>
    /// The end of what the program had printed at the current position. It starts at the snapshot that the position was
    /// replayed from.
    /// </summary>
    public string Output => State.Output;

    /// <summary>
    /// The active calls of Python functions, innermost first, without those of the library. It is empty between calls.
    /// </summary>
    public ImmutableArray<ProgramFrame> Frames => State.ListFrames();

    /// <summary>The earliest timers at the current position, at most 100.</summary>
    public ImmutableArray<ProgramTimer> Timers => State.Timers;

    protected abstract HistoryMoved State { get; }

    /// <summary>Moves to a position, or to the first instruction after it.</summary>
    /// <param name="position">It is clamped to <see cref="Start"/> and <see cref="End"/>.</param>
    public void GoTo(long position) => Run<HistoryMoved>(new HistoryCommand.GoTo(position));

    /// <summary>
    /// Moves to the first line of a timeline entry or, if it failed, to the line that raised its exception.
    /// </summary>
    public void GoTo(TimelineEntry entry, CancellationToken cancellationToken = default) =>
        Run<HistoryMoved>(new HistoryCommand.GoToEntry(entry), cancellationToken);

    /// <summary>Steps forward or backward. In assembly, every step is one instruction.</summary>
    /// <param name="count">Negative to step backward.</param>
    /// <returns>
    /// False if the history ended first, or the distance was too great. The position is then as far as the search got.
    /// </returns>
    public bool Step(StepKind kind, int count = 1, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(kind))
            throw new ArgumentOutOfRangeException(nameof(kind), kind, "The kind of step is not defined.");
        return Run<HistoryMoved>(new HistoryCommand.Move(kind, count), cancellationToken).HasArrived;
    }

    /// <summary>Runs forward or backward to the nearest breakpoint.</summary>
    /// <returns>As for <see cref="Step"/>.</returns>
    public bool RunToBreakpoint(
        IReadOnlyCollection<Breakpoint> breakpoints,
        bool backward = false,
        CancellationToken cancellationToken = default
    ) =>
        Run<HistoryMoved>(new HistoryCommand.RunToBreakpoint([.. breakpoints], backward), cancellationToken).HasArrived;

    /// <summary>
    /// Runs backward to the line that last changed a variable or anything that it contains, and stops before that line.
    /// </summary>
    /// <param name="path">A <see cref="ProgramVariable.Path"/>.</param>
    /// <param name="frame">The index in <see cref="Frames"/> of a local's frame; null for the main module.</param>
    /// <returns>Null if no change was found, in which case the position is unchanged.</returns>
    /// <exception cref="ArgumentException">The path is malformed, or there is no such frame.</exception>
    /// <remarks>
    /// A large value is compared at intervals, so a change that is undone a few lines later can be missed.
    /// </remarks>
    public VariableChange? RunBackToChange(
        string path,
        int? frame = null,
        CancellationToken cancellationToken = default
    ) => Run<HistoryMoved>(new HistoryCommand.RunBackToChange(path, frame), cancellationToken).Change;

    /// <summary>Returns variables, or the children of one, at the current position.</summary>
    /// <param name="frame">As for <see cref="RunBackToChange"/>.</param>
    /// <exception cref="ArgumentException">There is no such frame.</exception>
    public VariablePage GetVariables(VariableQuery? query = null, int? frame = null) =>
        Run<VariablesRead>(new HistoryCommand.ReadVariables(query ?? new VariableQuery(), frame)).Page;

    /// <summary>
    /// Lists what the program did, latest first. An entry is ordered by its end, so a call precedes its host calls.
    /// </summary>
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

    /// <summary>Lists the first lines of its own code that a run has taken. It leaves the position undefined.</summary>
    /// <param name="run">The run's key.</param>
    /// <param name="end">Null if it has not ended.</param>
    public ImmutableArray<TakenLine> ReadLines(long run, long start, long? end, CancellationToken cancellationToken) =>
        Run<LinesRead>(new HistoryCommand.ReadLines(run, start, end), cancellationToken).Lines;

    protected abstract T Run<T>(HistoryCommand command, CancellationToken cancellationToken = default)
        where T : WorkerResponse;
}
