using System.Collections.Immutable;
using Iridium.Actors.Records;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Actors;

/// <summary>
/// A copy of a durable program that goes back and forward in what is kept of its past. It stands at any instruction by
/// going on from the snapshot before it, with the records that came after: the program notices nothing.
/// </summary>
internal sealed class ProgramHistory
{
    /// <summary>A fast engine may run so many instructions too far, so the last ones are made one by one.</summary>
    private const int Overrun = 100_000;

    /// <summary>So far is looked for the next line, and for where the program waits: about a second.</summary>
    private const int Farthest = 5_000_000;

    private readonly Func<Saved?, DurableRun> _newRun;
    private readonly IEngine _engine;
    private readonly ImmutableArray<StoredEvent> _events;
    private readonly List<Checkpoint> _checkpoints = [];
    private readonly Debugger _debugger = new();
    private Checkpoint? _near;
    private DurableRun _run;

    /// <param name="newRun">Makes the program as it was saved; null: as it began.</param>
    /// <param name="events">Snapshots and records, by their numbers. The first is a snapshot, unless everything is
    /// there.</param>
    /// <param name="reached">The instructions that the program has told last.</param>
    /// <param name="engine">For long ways.</param>
    public ProgramHistory(
        Func<Saved?, DurableRun> newRun, ImmutableArray<StoredEvent> events, long reached, IEngine engine)
    {
        (_newRun, _events, _engine) = (newRun, events, engine);
        if (events is not [{ Message: Saved }, ..]) _checkpoints.Add(new Checkpoint(0, null, 0));
        foreach (StoredEvent one in events)
            if (one.Message is Saved saved)
                _checkpoints.Add(new Checkpoint(newRun(saved).Instructions, saved, one.Number));
        Start = _checkpoints[0].Position;
        _run = RunFrom(_checkpoints[^1]);
        reached = Math.Max(reached, Position);
        GoTo(reached);
        // What it has done since is known if it waits now.
        while (Position - reached < Farthest && Advance(_engine, Overrun)) continue;
        if (!IsStill) GoTo(reached);
        End = Position;
    }

    /// <param name="Number">Of the last record that it holds.</param>
    private sealed record Checkpoint(long Position, Saved? Saved, long Number);

    /// <summary>The instructions that had run at the oldest place that is kept.</summary>
    public long Start { get; }

    /// <summary>The same of the latest that is known: where the program is, or was a moment ago.</summary>
    public long End { get; }

    /// <summary>How many instructions had run.</summary>
    public long Position => _run.Instructions;

    public DurableRun Run => _run;

    private bool IsStill => _run.IsWaiting || _run.WantsHost;

    /// <summary>Stands where so many instructions have run, or behind the one that counts for more.</summary>
    public void GoTo(long position)
    {
        position = Math.Max(position, Start);
        Checkpoint from = _checkpoints.FindLast(one => one.Position <= position)!;
        if (_near is not null && _near.Position <= position && _near.Position > from.Position) from = _near;
        if (position < Position || Position < from.Position) _run = RunFrom(from);
        if (position - Position > Overrun)
        {
            while (position - Position > Overrun && Advance(_engine, position - Position - Overrun)) continue;
            // The next step back begins here.
            _near = new Checkpoint(Position, _run.Save(), long.MaxValue);
        }
        while (Position < position && Advance(_debugger, 1)) continue;
    }

    /// <summary>Runs so many instructions, or to the beginnings of so many lines.</summary>
    /// <returns>False if the program waits or ends before, or the way is too far.</returns>
    public bool Forward(int count, bool byLine)
    {
        long farthest = Position + Farthest;
        for (; count > 0; count--)
        {
            object? place = PlaceFor(byLine);
            do
            {
                if (Position > farthest || !Advance(_debugger, 1)) return false;
            }
            while (PlaceFor(byLine) is var next && (next is null || next.Equals(place)));
        }
        return true;
    }

    /// <summary>The same backwards.</summary>
    /// <returns>False if the past that is kept begins before, or the way is too far.</returns>
    public bool Back(int count, bool byLine)
    {
        long here = Position;
        // Lines have many instructions: it is looked further back until there are enough of them.
        for (long way = 100L + 10L * count; ; way *= 10)
        {
            GoTo(here - Math.Min(way, Farthest));
            bool isAll = Position <= Start || way >= Farthest;
            var stops = new Queue<long>();
            // Where it begins to look is no beginning of a line.
            object? place = Position <= Start ? null : PlaceFor(byLine);
            while (Position < here)
            {
                object? next = PlaceFor(byLine);
                if (next?.Equals(place) == false) stops.Enqueue(Position);
                if (stops.Count > count) stops.Dequeue();
                place = next ?? place;
                if (!Advance(_debugger, 1)) break;
            }
            if (stops.Count < count && !isAll) continue;
            GoTo(stops.TryPeek(out long stop) ? stop : here - Math.Min(way, Farthest));
            return stops.Count == count;
        }
    }

    /// <summary>What changes with each step. In assembly each line is an instruction.</summary>
    private object? PlaceFor(bool byLine) =>
        byLine && _run.Machine.Image.Version == InstructionSet.ValueVersion
            ? PythonLocation.OfLine(_run.Machine) : Position;

    /// <returns>False if it can go no further.</returns>
    private bool Advance(IEngine engine, long fuel)
    {
        long before = Position;
        do
        {
            // In what has not happened yet time stands still, or the same way would lead elsewhere when it is gone
            // again.
            if (_run.Run(engine, fuel, DateTimeOffset.UnixEpoch) is not null) _run.Stored();
            _run.Output.Trim(long.MaxValue);
        }
        // Some steps cost nothing.
        while (Position == before && !IsStill);
        return Position > before;
    }

    private DurableRun RunFrom(Checkpoint checkpoint)
    {
        DurableRun run = _newRun(checkpoint.Saved);
        foreach (StoredEvent one in _events)
            if (one.Message is Record record && one.Number > checkpoint.Number) run.Replay(record);
        return run;
    }
}

/// <summary>A record or a snapshot with its number. A snapshot holds what the records up to its number
/// brought.</summary>
internal sealed record StoredEvent(long Number, object Message);
