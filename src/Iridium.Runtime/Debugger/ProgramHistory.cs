using System.Collections.Immutable;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Workers;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Debugger;

/// <summary>A history that this process replays.</summary>
/// <param name="reached">The fuel that the program is known to have used.</param>
/// <param name="instance">The program's number in the store.</param>
internal sealed class ProgramHistory(
    IReadOnlyList<HistorySegment> segments,
    IEngine engine,
    long reached,
    TimelineCache cache,
    long instance
) : HistoryHandle
{
    /// <summary>The lines of a run that are listed. A loop can take millions.</summary>
    public const int MaxLines = 100;

    private readonly HistoryCursor _cursor = new(segments, engine, reached);
    private CancellationTokenSource _timelineCancellation = new();
    private IEnumerator<TimelineEntry>? _timeline;
    private int _timelineRead;

    /// <summary>The machine at the current position, for reading only. Moving may replace it.</summary>
    public Machine Machine => _cursor.Machine;

    protected override HistoryMoved State => Describe();

    private Timeline Timeline => field ??= new(segments, engine, _cursor.End, cache, instance);

    private IEnumerable<SourcePoint> Stack => Machine is PythonMachine python ? SourcePoint.OfStack(python.Values) : [];

    public WorkerResponse Execute(HistoryCommand command, CancellationToken cancellationToken)
    {
        var stepper = new HistoryStepper(_cursor, cancellationToken);
        bool hasArrived = true;
        VariableChange? change = null;
        switch (command)
        {
            case HistoryCommand.ReadVariables read:
                return new VariablesRead(VariableReader.Read(Machine, FrameAt(read.Frame)?.Depth ?? 0, read.Query));
            case HistoryCommand.ReadTimeline read:
                return ReadTimeline(read, cancellationToken);
            case HistoryCommand.ReadLines read:
                return ListLines(stepper, read);
            case HistoryCommand.GoTo go:
                _cursor.GoTo(go.Position);
                break;
            case HistoryCommand.GoToEntry go:
                GoToEntry(stepper, go.Entry);
                break;
            case HistoryCommand.Move move:
                hasArrived = Move(stepper, move.Kind, move.Count);
                break;
            case HistoryCommand.RunToBreakpoint run:
                hasArrived = FindBreakpoint(stepper, run.Breakpoints, run.IsBackward);
                break;
            case HistoryCommand.RunBackToChange run:
                change = FindChange(stepper, run.Path, run.Frame);
                break;
        }
        return Describe() with { HasArrived = hasArrived, Change = change };
    }

    public HistoryMoved Describe()
    {
        ProgramFrame[] frames =
        [
            .. Stack.Select(at => new ProgramFrame(at.Function, at.File, at.Line, at.Source, at.IsTopLevel)),
        ];
        ImmutableArray<string> sources = [.. frames.Select(frame => frame.Source).Distinct()];
        return new(
            _cursor.Start,
            _cursor.End,
            _cursor.Position,
            _cursor.Runtime.Version,
            _cursor.Output,
            [.. frames.Select(frame => (frame with { Source = "" }, sources.IndexOf(frame.Source)))],
            sources,
            [.. _cursor.Runtime.Timers],
            Machine.PendingRequest is { Kind: HostRequestKind.Line },
            Machine is AssemblyMachine assembly
                ? new AssemblyState(
                    Machine.State,
                    Machine.State.Ended ? "" : Disassembler.ToText(Machine.Image, Machine.ProgramCounter),
                    [.. assembly.Registers],
                    [.. assembly.FloatRegisters]
                )
                : null
        );
    }

    protected override T Run<T>(HistoryCommand command, CancellationToken cancellationToken) =>
        (T)Execute(command, cancellationToken);

    private void GoToEntry(HistoryStepper stepper, TimelineEntry entry)
    {
        bool isWait = entry.IsStep || entry.Kind == TimelineEntryKind.Input;
        if (Machine is AssemblyMachine)
            _cursor.GoTo(entry.Failure is null ? entry.Start : entry.End!.Value);
        else if (entry is { Failure: { } failure, End: { } end } && !isWait)
            stepper.BackToRaise(entry.Start, end, failure.Type);
        else
        {
            // The return that ends a call is free, so it has the position at which the next call starts. Passing the
            // arguments is not.
            _cursor.GoTo(entry.Start + (entry.Kind is TimelineEntryKind.Call or TimelineEntryKind.Timer ? 1 : 0));
            bool startsCode =
                entry.Kind is TimelineEntryKind.TopLevel or TimelineEntryKind.Call or TimelineEntryKind.Timer;
            // A wait begins in the middle of its line, and a call can begin in the library.
            if (isWait)
                stepper.Back(_ => true);
            else if (startsCode && !Stack.Any())
                stepper.Forward(_ => true);
        }
    }

    private bool Move(HistoryStepper stepper, StepKind kind, int count)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(count, int.MinValue);
        if (count == 0)
            return true;
        if (kind == StepKind.Instruction || Machine is AssemblyMachine)
            return stepper.StepInstructions(count);
        if (count < 0)
            return stepper.StepBack(kind, -count);
        for (int step = 0; step < count; step++)
        {
            bool hasMoved = stepper.StepForward(kind);
            if (!hasMoved)
                return false;
        }
        return true;
    }

    private bool FindBreakpoint(HistoryStepper stepper, ImmutableArray<Breakpoint> breakpoints, bool backward)
    {
        if (breakpoints.IsEmpty || Machine is AssemblyMachine)
        {
            _cursor.GoTo(backward ? _cursor.Start : _cursor.End);
            return false;
        }
        HashSet<(string, int)> lines = [.. breakpoints.Select(breakpoint => (breakpoint.File, breakpoint.Line))];
        return backward ? stepper.Back(IsBreakpoint) : stepper.Forward(IsBreakpoint);

        bool IsBreakpoint(LineStop stop) => !stop.IsMidLine && lines.Contains((stop.Point.File, stop.Point.Line));
    }

    private VariableChange? FindChange(HistoryStepper stepper, string path, int? frame)
    {
        if (VariableTree.Parse(path) is not { Length: > 0 } steps)
            throw new ArgumentException(
                "This is not a variable. Give a name, followed by any of .attribute, [index] and ['key'].",
                nameof(path)
            );
        return Machine is AssemblyMachine ? null : new ChangeSearch(_cursor, stepper, steps, FrameAt(frame)).Run();
    }

    /// <summary>Reading the timeline replays the history, so a page continues where the previous one ended.</summary>
    private TimelineRead ReadTimeline(HistoryCommand.ReadTimeline request, CancellationToken cancellationToken)
    {
        // A reader that was cancelled in its first page has left an enumerator that yields nothing more.
        if (request.Skip == 0 || request.Skip != _timelineRead)
        {
            _timelineCancellation = new CancellationTokenSource();
            _timeline = Timeline.Read(_timelineCancellation.Token).Skip(request.Skip).GetEnumerator();
        }
        using CancellationTokenRegistration link = cancellationToken.Register(_timelineCancellation.Cancel);
        List<TimelineEntry> page = [];
        while (page.Count < request.Count && _timeline!.MoveNext())
            page.Add(_timeline.Current);
        _timelineRead = request.Skip + page.Count;
        return new TimelineRead([.. page]);
    }

    private LinesRead ListLines(HistoryStepper stepper, HistoryCommand.ReadLines request)
    {
        List<TakenLine> lines = [];
        _cursor.GoTo(request.Start);
        stepper.Forward(Visit);
        return new LinesRead([.. lines]);

        bool Visit(LineStop stop)
        {
            if (stop.Position >= request.End)
                return true;
            // Other runs of the instance go on while this one waits.
            bool isOwn = _cursor.Runtime.RunningCall is { } call && ProgramRun.KeyOf(call) == request.Run;
            if (isOwn && !stop.IsMidLine)
                lines.Add(
                    new TakenLine(stop.Position, stop.Point.File, stop.Point.Line, Excerpt.Of(stop.Point.Text, 200))
                );
            return lines.Count == MaxLines;
        }
    }

    private SourcePoint? FrameAt(int? frame) =>
        frame is not { } index ? null
        : index >= 0 && Stack.Skip(index).Take(1).ToArray() is [var point] ? point
        : throw new ArgumentException($"There is no frame {index} at this position.", nameof(frame));
}
