using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Reaches any retained position of a program by restoring the snapshot before it and replaying the entries after that.
/// </summary>
/// <remarks>
/// Starting a call or delivering a reply can cost no fuel, so one position can have several states. The cursor rests at
/// the last of them, just before an instruction. It gets there by being the runtime's engine, and declining to run.
/// </remarks>
internal sealed class HistoryCursor : IEngine, IRuntimeObserver
{
    /// <summary>A fast engine can overrun its fuel by this much, so the last instructions are run one by one.</summary>
    private const int Overrun = 100_000;

    /// <summary>
    /// How far past its last known position to look for where the program waits: well under a second.
    /// </summary>
    private const int MaxLookAhead = 5_000_000;

    /// <summary>Each move sends the output to the node, and a debugger shows only its end.</summary>
    private const int MaxOutput = 1 << 16;

    private readonly IReadOnlyList<HistorySegment> _segments;
    private readonly IEngine _engine;
    private readonly StringBuilder _output = new();
    private int[]? _replacements;
    private Bookmark? _near;
    private Func<bool> _stopsHere = () => true;
    private int _segment;
    private bool _hasStopped;
    private bool _isAtBoundary;

    /// <param name="reached">The fuel that the program is known to have used.</param>
    public HistoryCursor(IReadOnlyList<HistorySegment> segments, IEngine engine, long reached)
    {
        _segments = segments;
        _engine = engine;
        End = long.MaxValue;
        Enter(segments.Count - 1);
        bool isBlocked = false;
        while (!isBlocked && (Runtime.IsRecovering || Position < reached))
            isBlocked = !Run(engine, Overrun);
        // What the program did after that is known only if it then blocked.
        reached = Position;
        while (!isBlocked && Position - reached < MaxLookAhead)
            isBlocked = !Run(engine, Overrun);
        End = isBlocked ? Position : reached;
        if (!isBlocked)
            GoTo(End);
    }

    /// <summary>
    /// A snapshot that the cursor took itself, so that the next step back need not replay a long segment again.
    /// </summary>
    private sealed record Bookmark(int Segment, long Position, StoredProgram State, string Output);

    public ProgramRuntime Runtime { get; private set; } = null!;

    public long Start => _segments[0].Position;

    public long End { get; }

    public long Position => Runtime.Execution.Fuel;

    public Machine Machine => Runtime.Current.Machine;

    /// <inheritdoc cref="RuntimeMachine.Python"/>
    public PythonMachine Python => Runtime.Current.Python;

    public string Output => _output.ToString();

    /// <summary>Changes whenever the machine is restored, after which its objects are new ones.</summary>
    public int Generation { get; private set; }

    /// <summary>
    /// The number of upgrades and restores before the position. Each replaces the state without running a line.
    /// </summary>
    public int Replacements => (_replacements ??= CountReplacements())[_segment];

    /// <summary>Changes whenever a call starts.</summary>
    public int CallsStarted { get; private set; }

    private long Boundary => _segment + 1 < _segments.Count ? _segments[_segment + 1].Position : End;

    public void GoTo(long position)
    {
        position = Math.Clamp(position, Start, End);
        int segment = _segments.Count - 1;
        while (_segments[segment].Position > position)
            segment--;
        if (segment != _segment || position < Position)
        {
            if (_near is { } near && near.Segment == segment && near.Position <= position)
                Adopt(segment, ProgramRuntime.Recover(_segments[segment].Context, near.State), near.Output);
            else
                Enter(segment);
        }
        if (position - Position > 3 * Overrun)
        {
            while (position - Position > 2 * Overrun && Run(_engine, position - Position - 2 * Overrun))
                continue;
            _near = new Bookmark(_segment, Position, Runtime.Fork(), Output);
        }
        Scan(() => Position >= position, CancellationToken.None);
    }

    /// <summary>Runs forward, asking before each instruction, the next one included, whether to stop.</summary>
    /// <returns>False if the history ended first.</returns>
    public bool Scan(Func<bool> stopsHere, CancellationToken cancellationToken)
    {
        _stopsHere = stopsHere;
        _hasStopped = false;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _isAtBoundary = false;
            bool canContinue = Run(this, Overrun);
            if (_hasStopped)
                return true;
            if (canContinue && !_isAtBoundary)
                continue;
            if (_segment + 1 == _segments.Count)
                return false;
            // Only a snapshot records an upgrade, a termination, a skipped call, and the instruction at which a limit
            // was reached.
            Enter(_segment + 1, Output);
        }
    }

    RunResult IEngine.Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        long used = 0;
        long boundary = Boundary;
        RunResult result;
        do
        {
            _isAtBoundary = Position >= boundary;
            if (!_isAtBoundary)
                _hasStopped = _stopsHere();
            // Claiming all the slice's fuel makes the runtime return.
            if (_isAtBoundary || _hasStopped)
                return machine.State with { FuelUsed = int.MaxValue };
            result = Interpreter.Step(machine, 1, effects);
            used += result.FuelUsed;
        } while (result.Stop == Stop.OutOfFuel && used < fuel);
        return result with { FuelUsed = used };
    }

    void IRuntimeObserver.CallStarted(Call call) => CallsStarted++;

    /// <returns>False if the program is blocked, and its segment has nothing more.</returns>
    private bool Run(IEngine engine, long fuel)
    {
        try
        {
            return Runtime.RunCopy(engine, fuel);
        }
        catch (ReplayDivergenceException) when (_segment + 1 < _segments.Count)
        {
            return false;
        }
        finally
        {
            while (Runtime.TryTakeEffect(out ProgramEffect? effect))
                _output.Append((effect as ProgramEffect.Print)?.Chunk.Text);
            if (_output.Length > 2 * MaxOutput)
                _output.Remove(0, _output.Length - MaxOutput);
        }
    }

    private int[] CountReplacements()
    {
        int[] counts = new int[_segments.Count];
        for (int index = 1; index < counts.Length; index++)
        {
            HistorySegment previous = _segments[index - 1];
            bool isReplaced = previous.Version != _segments[index].Version || previous.FinalRestore is not null;
            counts[index] = counts[index - 1] + (isReplaced ? 1 : 0);
        }
        return counts;
    }

    private void Enter(int segment, string output = "") => Adopt(segment, _segments[segment].Restore(), output);

    private void Adopt(int segment, ProgramRuntime runtime, string output)
    {
        _segment = segment;
        Runtime = runtime;
        runtime.Journal.Observer = this;
        _output.Clear().Append(output);
        Generation++;
    }
}
