using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Restores a program to its state before the latest call. A snapshot before every call would cost time proportional to
/// the program's size, so the log keeps an occasional snapshot and replays the inputs since then. The log of a new
/// program needs no snapshot, because it can replay the top-level code too.
/// </summary>
/// <param name="machine">Runs the program.</param>
/// <param name="callFuel">The fuel of one call. Undoing a call replays no more than that.</param>
/// <param name="callsOf">Creates the object through which steps are applied to a copy.</param>
internal sealed class UndoLog(PythonMachine machine, long callFuel, Func<PythonMachine, PythonCalls> callsOf)
{
    /// <summary>The overhead of a step in bytes, excluding its data.</summary>
    private const int StepBytes = 100;

    /// <summary>How many bytes the steps can exceed the snapshot's size by.</summary>
    private const int SpareBytes = 16 << 10;

    /// <summary>
    /// The same for a program that is called with .NET objects: there are few of those, and each is called far more
    /// often.
    /// </summary>
    private const int SpareBytesWithObjects = 256 << 10;

    /// <summary>The fuel per byte after which a new snapshot is cheaper than replaying.</summary>
    private const int FuelPerByte = 50;

    /// <summary>The maximum fuel to replay, because a replay blocks its thread.</summary>
    private const int MaxFuel = 100_000_000;

    /// <summary>Each step is an action, or a function name and the length of its arguments.</summary>
    private readonly List<(object What, int Bytes)> _steps = [];

    /// <summary>
    /// A single buffer. As separate medium-lived objects, arguments made garbage collection a third of a call's time.
    /// </summary>
    private readonly List<byte> _arguments = [];

    private bool _isCalledWithObjects;

    /// <summary>Null while the steps begin with the program's start.</summary>
    private byte[]? _snapshot;

    private int _stepsBeforeCall;
    private long _fuelEnd;
    private long _bytesLeft = -1;

    /// <summary>Whether steps are still being recorded. If not, the next call starts with a snapshot.</summary>
    public bool IsOpen => _bytesLeft >= 0;

    /// <summary>Whether a call has begun. Top-level code cannot be undone.</summary>
    public bool CanUndo { get; private set; }

    public int SnapshotBytes => _snapshot?.Length ?? 0;

    /// <summary>Starts recording for a machine that has not run yet.</summary>
    /// <param name="start">Prepares a new machine in the same way.</param>
    /// <param name="snapshot">The state that it has been restored from; null if it is new.</param>
    public void BeginProgram(Action<PythonCalls> start, byte[]? snapshot = null)
    {
        _snapshot = snapshot;
        Open();
        Add(start);
    }

    /// <summary>Marks the point that <see cref="BeforeCall"/> returns to.</summary>
    public void BeginCall()
    {
        if (!IsOpen || machine.FuelUsed > _fuelEnd)
        {
            Reset(Snapshot.Take(machine));
            Open();
        }
        _stepsBeforeCall = _steps.Count;
        CanUndo = true;
    }

    /// <summary>Records an input to a paused machine.</summary>
    /// <param name="step">Applies the input again to a copy.</param>
    /// <param name="bytes">The size of the data that the step keeps alive.</param>
    public void Add(Action<PythonCalls> step, int bytes = 0)
    {
        _bytesLeft -= StepBytes + bytes;
        if (IsOpen)
            _steps.Add((step, 0));
    }

    /// <summary>Records a call, which is the most common step.</summary>
    public void AddCall(string function, ReadOnlySpan<byte> arguments)
    {
        _bytesLeft -= StepBytes + arguments.Length;
        if (!IsOpen)
            return;
        _steps.Add((function, arguments.Length));
        _arguments.AddRange(arguments);
    }

    /// <summary>Records a call whose arguments were copied from .NET objects.</summary>
    /// <param name="step">Begins the call again in a copy.</param>
    /// <param name="bytes">The size of the serialized arguments.</param>
    public void AddCallWithObjects(Action<PythonCalls> step, int bytes)
    {
        _isCalledWithObjects = true;
        Add(step, bytes);
    }

    /// <summary>Stops recording after an input that cannot be replayed.</summary>
    public void Close() => _bytesLeft = -1;

    /// <param name="snapshot">The program's state before the current call.</param>
    public void Reset(byte[] snapshot)
    {
        _steps.Clear();
        _arguments.Clear();
        _snapshot = snapshot;
        _stepsBeforeCall = 0;
        CanUndo = true;
        Close();
    }

    /// <summary>Returns a snapshot of the program before its latest call, or null if there was no call.</summary>
    public byte[]? BeforeCall()
    {
        if (_stepsBeforeCall > 0)
            Reset(Snapshot.Take(Rebuild()));
        return _snapshot;
    }

    private void Open()
    {
        // A snapshot that omits what is in the image's base still takes the time of a whole one.
        int wholeBytes = Math.Max(SnapshotBytes, ((PythonImage)machine.Image).Base?.Bytes.Length ?? 0);
        _bytesLeft = wholeBytes + (_isCalledWithObjects ? SpareBytesWithObjects : SpareBytes);
        _fuelEnd = machine.FuelUsed + Math.Min(FuelPerByte * _bytesLeft, Math.Min(callFuel / 2, MaxFuel));
    }

    /// <summary>Returns a new machine in the state before the latest call.</summary>
    public PythonMachine Rebuild()
    {
        PythonMachine copy = _snapshot is null
            ? new PythonMachine(machine.Image, machine.Limits) { Id = machine.Id }
            : Restore(_snapshot);
        if (_stepsBeforeCall == 0)
            return copy;
        PythonCalls calls = callsOf(copy);
        List<VmEffect> printed = [];
        ReadOnlyMemory<byte> arguments = _arguments.ToArray();
        foreach ((object what, int bytes) in _steps.Take(_stepsBeforeCall))
        {
            if (what is string function)
                calls.Begin(function, arguments[..bytes], isInternal: true);
            else
                ((Action<PythonCalls>)what)(calls);
            arguments = arguments[bytes..];
            while (copy.State.Stop == Stop.OutOfFuel && copy.FuelUsed < _fuelEnd + MaxFuel)
            {
                Interpreter.Instance.Run(copy, copy.Limits.SliceFuel, printed);
                printed.Clear();
            }
        }
        return copy;
    }

    /// <exception cref="InvalidDataException">The snapshot does not belong to this program.</exception>
    private PythonMachine Restore(byte[] snapshot)
    {
        RestoreResult restored = Snapshot.Restore(snapshot, machine.Image, machine.Limits);
        return (PythonMachine?)restored.Machine ?? throw new InvalidDataException(restored.ToText());
    }
}
