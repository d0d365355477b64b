using System.Collections.Immutable;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Debugger;

/// <inheritdoc cref="IProgramHistory"/>
/// <param name="reached">The fuel that the program is known to have used.</param>
/// <param name="instance">The program's number in the store.</param>
internal sealed class ProgramHistory(
    IReadOnlyList<HistorySegment> segments,
    IEngine engine,
    long reached,
    TimelineCache cache,
    long instance
) : IProgramHistory
{
    /// <summary>The lines of a run that are listed. A loop can take millions.</summary>
    public const int MaxLines = 100;

    private readonly HistoryCursor _cursor = new(segments, engine, reached);

    public long Start => _cursor.Start;

    public long End => _cursor.End;

    public long Position => _cursor.Position;

    public int Version => _cursor.Version;

    /// <summary>The machine at the current position, for reading only. Moving may replace it.</summary>
    public Machine Machine => _cursor.Machine;

    public bool IsWaitingForInput => Machine.PendingRequest is { Kind: HostRequestKind.Line };

    public AssemblyState? Assembly =>
        Machine is AssemblyMachine assembly
            ? new AssemblyState(
                Machine.State,
                Machine.State.Ended ? "" : Disassembler.ToText(Machine.Image, Machine.ProgramCounter),
                [.. assembly.Registers],
                [.. assembly.FloatRegisters]
            )
            : null;

    public string Output => _cursor.Output;

    public ImmutableArray<ProgramFrame> Frames =>
        [.. Stack.Select(at => new ProgramFrame(at.Function, at.File, at.Line, at.Source, at.IsTopLevel))];

    public ImmutableArray<ProgramTimer> Timers => [.. _cursor.Runtime.Timers];

    private Timeline Timeline => field ??= new(segments, engine, End, cache, instance);

    private IEnumerable<SourcePoint> Stack => Machine is PythonMachine python ? SourcePoint.OfStack(python.Values) : [];

    public void GoTo(long position) => _cursor.GoTo(position);

    public void GoTo(TimelineEntry entry, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var stepper = new HistoryStepper(_cursor, cancellationToken);
        bool isWait = entry.IsStep || entry.Kind == TimelineEntryKind.Input;
        if (Machine is AssemblyMachine)
            GoTo(entry.Failure is null ? entry.Start : entry.End!.Value);
        else if (entry is { Failure: { } failure, End: { } end } && !isWait)
            stepper.BackToRaise(entry.Start, end, failure.Type);
        else
        {
            // The return that ends a call is free, so it has the position at which the next call starts. Passing the
            // arguments is not.
            GoTo(entry.Kind is TimelineEntryKind.Call or TimelineEntryKind.Timer ? entry.Start + 1 : entry.Start);
            bool startsCode =
                entry.Kind is TimelineEntryKind.TopLevel or TimelineEntryKind.Call or TimelineEntryKind.Timer;
            // A wait begins in the middle of its line, and a call can begin in the library.
            if (isWait)
                stepper.Back(_ => true);
            else if (startsCode && Frames.IsEmpty)
                stepper.Forward(_ => true);
        }
    }

    public bool Step(StepKind kind, int count = 1, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(count, int.MinValue);
        var stepper = new HistoryStepper(_cursor, cancellationToken);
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

    public bool RunToBreakpoint(
        IReadOnlyCollection<Breakpoint> breakpoints,
        bool backward = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(breakpoints);
        if (breakpoints.Count == 0 || Machine is AssemblyMachine)
        {
            GoTo(backward ? Start : End);
            return false;
        }
        HashSet<(string, int)> lines = [.. breakpoints.Select(breakpoint => (breakpoint.File, breakpoint.Line))];
        var stepper = new HistoryStepper(_cursor, cancellationToken);
        return backward ? stepper.Back(IsBreakpoint) : stepper.Forward(IsBreakpoint);

        bool IsBreakpoint(LineStop stop) => !stop.IsMidLine && lines.Contains((stop.Point.File, stop.Point.Line));
    }

    public VariableChange? RunBackToChange(
        string path,
        int? frame = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(path);
        if (VariableTree.Parse(path) is not { Length: > 0 } steps)
            throw new ArgumentException(
                "This is not a variable. Give a name, followed by any of .attribute, [index] and ['key'].",
                nameof(path)
            );
        return Machine is AssemblyMachine
            ? null
            : new ChangeSearch(_cursor, new HistoryStepper(_cursor, cancellationToken), steps, FrameAt(frame)).Run();
    }

    public VariablePage GetVariables(VariableQuery? query = null, int? frame = null) =>
        VariableReader.Read(Machine, FrameAt(frame)?.Depth ?? 0, query ?? new VariableQuery());

    public IEnumerable<TimelineEntry> GetTimeline(CancellationToken cancellationToken = default) =>
        Timeline.Read(cancellationToken);

    public ImmutableArray<TakenLine> ReadLines(
        long run,
        long start,
        long? end,
        CancellationToken cancellationToken = default
    )
    {
        List<TakenLine> lines = [];
        GoTo(start);
        new HistoryStepper(_cursor, cancellationToken).Forward(Visit);
        return [.. lines];

        bool Visit(LineStop stop)
        {
            if (stop.Position >= end)
                return true;
            // Other runs of the instance go on while this one waits.
            bool isOwn = _cursor.Runtime.RunningCall is { } call && ProgramRun.KeyOf(call) == run;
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
