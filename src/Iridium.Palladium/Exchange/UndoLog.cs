using Iridium.Vm.Execution;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Can make a program again as it was before its latest call. A snapshot before each call would cost as much as the
/// program is large, so there is one now and then, and a list of what the program was told since: it is deterministic.
/// </summary>
internal sealed class UndoLog(Machine machine)
{
    /// <summary>What a step takes beside its data, in bytes.</summary>
    private const int StepBytes = 100;

    /// <summary>The steps may take so many bytes more than the snapshot.</summary>
    private const int SpareBytes = 16 << 10;

    /// <summary>Work for each of those bytes after which another snapshot is worth it.</summary>
    private const int FuelPerByte = 50;

    /// <summary>More than this is not computed again: nothing else runs on that thread meanwhile.</summary>
    private const int MaxFuel = 100_000_000;

    /// <summary>Each is an action, or the name of a function and the length of its arguments.</summary>
    private readonly List<(object What, int Bytes)> _steps = [];

    /// <summary>In one piece: as objects that live a while, they made the GC a third of a call's time.</summary>
    private readonly List<byte> _arguments = [];

    private byte[]? _snapshot;
    private int _stepsBeforeCall;
    private long _fuelEnd;
    private long _bytesLeft = -1;

    /// <summary>Whether steps are still noted. If not, the next call begins with a snapshot.</summary>
    public bool IsOpen => _bytesLeft >= 0;

    /// <summary>Here is where <see cref="BeforeCall"/> leads from now on.</summary>
    public void BeginCall()
    {
        if (!IsOpen || machine.FuelUsed > _fuelEnd)
        {
            Reset(Snapshot.Take(machine));
            _bytesLeft = _snapshot!.Length + SpareBytes;
            _fuelEnd = machine.FuelUsed + Math.Min(FuelPerByte * _bytesLeft, MaxFuel);
        }
        _stepsBeforeCall = _steps.Count;
    }

    /// <summary>Notes what is done to a machine that stands still.</summary>
    /// <param name="step">Does it again, to a copy.</param>
    /// <param name="bytes">Of the data that it keeps alive.</param>
    public void Add(Action<ProgramCalls> step, int bytes = 0)
    {
        _bytesLeft -= StepBytes + bytes;
        if (IsOpen) _steps.Add((step, 0));
    }

    /// <summary>Notes the most frequent step.</summary>
    public void AddCall(string function, ReadOnlySpan<byte> arguments)
    {
        _bytesLeft -= StepBytes + arguments.Length;
        if (!IsOpen) return;
        _steps.Add((function, arguments.Length));
        _arguments.AddRange(arguments);
    }

    /// <summary>Something was done that cannot be done again.</summary>
    public void Close() => _bytesLeft = -1;

    /// <param name="snapshot">Of the program before the call that is under way.</param>
    public void Reset(byte[] snapshot)
    {
        _steps.Clear();
        _arguments.Clear();
        (_snapshot, _stepsBeforeCall) = (snapshot, 0);
        Close();
    }

    /// <summary>A snapshot of the program before its latest call; null if there was none.</summary>
    /// <param name="callsOf">Gives the steps their way to a copy.</param>
    public byte[]? BeforeCall(Func<Machine, ProgramCalls> callsOf)
    {
        if (_snapshot is null || _stepsBeforeCall == 0) return _snapshot;
        Machine copy = Restore(_snapshot);
        ProgramCalls calls = callsOf(copy);
        List<VmEffect> printed = [];
        ReadOnlyMemory<byte> arguments = _arguments.ToArray();
        foreach ((object what, int bytes) in _steps.Take(_stepsBeforeCall))
        {
            if (what is string function) calls.Begin(function, arguments[..bytes], isInternal: true);
            else ((Action<ProgramCalls>)what)(calls);
            arguments = arguments[bytes..];
            while (copy.State.Stop == Stop.OutOfFuel && copy.FuelUsed < _fuelEnd + MaxFuel)
            {
                Interpreter.Instance.Run(copy, copy.Limits.SliceFuel, printed);
                printed.Clear();
            }
        }
        Reset(Snapshot.Take(copy));
        return _snapshot;
    }

    /// <exception cref="InvalidDataException">It is none of this program.</exception>
    public Machine Restore(byte[] snapshot)
    {
        RestoreResult restored = Snapshot.Restore(snapshot, machine.Image, machine.Limits);
        return restored.Machine ?? throw new InvalidDataException(restored.ToText());
    }
}
