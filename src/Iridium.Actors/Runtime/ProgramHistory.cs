using System.Text;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Runtime;

/// <summary>Reaches any retained position of a program by restoring the snapshot before it and replaying the entries after that.</summary>
internal sealed class ProgramHistory : IProgramHistory
{
    /// <summary>A fast engine can overrun its fuel by this much, so the last instructions are run one by one.</summary>
    private const int Overrun = 100_000;

    /// <summary>The fuel to search for the next line, or for where the program waits: about a second.</summary>
    private const int MaxDistance = 5_000_000;

    private const int MaxOutput = 1 << 16;

    private readonly ProgramContext _context;
    private readonly IEngine _engine;
    private readonly List<Checkpoint> _checkpoints = [];
    private readonly Debugger _debugger = new();
    private readonly StringBuilder _output = new();
    private Checkpoint? _near;
    private ProgramRuntime _runtime;
    private int _nextCheckpoint;
    private bool _isBlocked;

    /// <param name="snapshots">In order.</param>
    /// <param name="entries">In order; from the first, or from after the first snapshot.</param>
    /// <param name="reached">The fuel that the program is known to have used.</param>
    public ProgramHistory(
        ProgramContext context, IEngine engine, IReadOnlyList<(long SequenceNr, ReadOnlyMemory<byte> Data)> snapshots,
        IReadOnlyList<(long SequenceNr, ReadOnlyMemory<byte> Data)> entries, long reached)
    {
        (_context, _engine) = (context, engine);
        if (entries is [{ SequenceNr: 1 }, ..]) _checkpoints.Add(new Checkpoint(0, null, After(0)));
        foreach ((long sequenceNr, ReadOnlyMemory<byte> data) in snapshots)
            _checkpoints.Add(new Checkpoint(ProgramSnapshot.Parser.ParseFrom(data.Span).Machine.Fuel, data, After(sequenceNr)));
        if (_checkpoints.Count == 0) throw new InvalidDataException("The program has no history.");
        Start = _checkpoints[0].Position;
        _runtime = Restore(_checkpoints[^1]);
        reached = Math.Max(reached, Position);
        GoTo(reached);
        // What the program did after that is known only if it then blocked.
        while (Position - reached < MaxDistance && Advance(_engine, Overrun)) continue;
        if (!_isBlocked) GoTo(reached);
        End = Position;

        IEnumerable<ReadOnlyMemory<byte>> After(long sequenceNr) => entries.Where(entry => entry.SequenceNr > sequenceNr).Select(entry => entry.Data);
    }

    private sealed record Checkpoint(long Position, ReadOnlyMemory<byte>? Snapshot, IEnumerable<ReadOnlyMemory<byte>> Entries, string Output = "");

    public long Start { get; }

    public long End { get; }

    public long Position => _runtime.Execution.Fuel;

    public Machine Machine => _runtime.Execution.Current!.Machine;

    public string Output => _output.ToString();

    public void GoTo(long position)
    {
        position = Math.Max(position, Start);
        Checkpoint from = _checkpoints.FindLast(checkpoint => checkpoint.Position <= position)!;
        if (_near is not null && _near.Position <= position && _near.Position > from.Position) from = _near;
        if (position < Position || Position < from.Position) _runtime = Restore(from);
        if (position - Position > Overrun)
        {
            while (position - Position > Overrun && Advance(_engine, position - Position - Overrun)) continue;
            // The next step back starts here.
            (byte[] snapshot, byte[] remaining) = _runtime.Fork();
            _near = new Checkpoint(Position, snapshot, [remaining], Output);
        }
        while (Position < position && Advance(_debugger, 1)) continue;
    }

    public bool Forward(int count, bool byLine)
    {
        long limit = Position + MaxDistance;
        for (; count > 0; count--)
        {
            object? location = Location(byLine);
            do
            {
                if (Position > limit || !Advance(_debugger, 1)) return false;
            }
            while (Location(byLine) is var next && (next is null || next.Equals(location)));
        }
        return true;
    }

    public bool Back(int count, bool byLine)
    {
        long here = Position;
        // A line can have any number of instructions, so the search widens until it has found enough lines.
        for (long distance = 100L + 10L * count; ; distance *= 10)
        {
            GoTo(here - Math.Min(distance, MaxDistance));
            bool isExhaustive = Position <= Start || distance >= MaxDistance;
            var stops = new Queue<long>();
            // The search usually starts in the middle of a line.
            object? location = Position <= Start ? null : Location(byLine);
            while (Position < here)
            {
                object? next = Location(byLine);
                if (next?.Equals(location) == false) stops.Enqueue(Position);
                if (stops.Count > count) stops.Dequeue();
                location = next ?? location;
                if (!Advance(_debugger, 1)) break;
            }
            if (stops.Count < count && !isExhaustive) continue;
            GoTo(stops.TryPeek(out long stop) ? stop : here - Math.Min(distance, MaxDistance));
            return stops.Count == count;
        }
    }

    /// <summary>A value that changes with each step. In assembly, each line is one instruction.</summary>
    private object? Location(bool byLine) => byLine && Machine.Values is not null ? PythonLocation.OfLine(Machine) : Position;

    /// <returns>False if the program is blocked, and its journal has nothing more.</returns>
    private bool Advance(IEngine engine, long fuel)
    {
        long before = Position;
        // Only a snapshot records a termination, a skipped call, a change of limits, and the instruction at which a limit was reached.
        while (_nextCheckpoint < _checkpoints.Count && _checkpoints[_nextCheckpoint].Position <= before) PassCheckpoint();
        try
        {
            // Some steps cost no fuel.
            do _isBlocked = !_runtime.RunCopy(engine, fuel);
            while (Position == before && !_isBlocked);
        }
        catch (ReplayDivergenceException) when (_nextCheckpoint < _checkpoints.Count)
        {
            PassCheckpoint();
            return true;
        }
        while (_runtime.TryTakeEffect(out ProgramEffect? effect)) _output.Append((effect as ProgramEffect.Print)?.Chunk.Text);
        if (_output.Length > 2 * MaxOutput) _output.Remove(0, _output.Length - MaxOutput);
        return Position > before;
    }

    private void PassCheckpoint()
    {
        int next = _nextCheckpoint + 1;
        (_runtime, _nextCheckpoint) = (Restore(_checkpoints[_nextCheckpoint] with { Output = Output }), next);
    }

    private ProgramRuntime Restore(Checkpoint checkpoint)
    {
        _nextCheckpoint = _checkpoints.FindLastIndex(earlier => earlier.Position <= checkpoint.Position) + 1;
        _output.Clear().Append(checkpoint.Output);
        return ProgramRuntime.Recover(_context, checkpoint.Snapshot, 0, checkpoint.Entries, storedOutputEnd: 0);
    }
}
