using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Palladium;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Actors;

/// <summary>
/// The run of a durable program, without I/O: a machine, what it was told and has not read yet, and what it printed.
/// The machine is deterministic, so the records of what it learned from outside are all that must be stored; the rest
/// is computed again.
/// </summary>
/// <remarks>
/// Its owner stores each record that it returns, in their order, and tells when one is <see cref="Stored"/>. The
/// program runs on meanwhile, but nothing that it printed after the record leaves <see cref="Output"/> before.
/// <code>
///   a life:    Receive, Run, Restart --record--> journal --Stored--> Output.Safe moves on
///   the next:  what Save gave last, Replay of each record after it, and on as before
/// </code>
/// </remarks>
internal sealed class DurableRun
{
    private readonly Definition _definition;
    private readonly VerifiedImage _image;
    private readonly Limits _limits;
    private readonly List<VmEffect> _effects = [];
    private readonly Queue<string> _lines;
    private readonly Queue<double> _clock;
    private readonly Func<Machine, Saved, DurableCalls?> _callsOf;
    private Machine _machine;
    private double _latestClock;
    private long _randomNumbers;
    private long _instructionsBefore;
    private int _restarts;
    private long _written;
    private long _stored;
    private string _lifeVersion;

    /// <summary>Of the life that stored the latest answer to a question of the program.</summary>
    private string _answersVersion;

    /// <param name="saved">Where a former life stood; null at the beginning.</param>
    /// <exception cref="InvalidDataException">The saved machine is damaged, or belongs to another program.</exception>
    /// <param name="host">Functions that it may call.</param>
    /// <param name="others">Programs that it may call.</param>
    public DurableRun(
        Definition definition, VerifiedImage image, Saved? saved, HostFunctions? host = null,
        OtherPrograms? others = null)
    {
        _definition = definition;
        _image = image;
        // Output without end is what durable programs are for, so there is a limit for one call only.
        _limits = new Limits
        {
            HeapBytes = definition.HeapBytes, StackSlots = definition.StackSlots,
            OutputBytes = definition.Serves ? definition.CallOutput : long.MaxValue,
        };
        // Who spawns a program is about to read it.
        saved ??= new Saved { LibraryVersion = definition.LibraryVersion, Readers = definition.Serves ? 0 : 1 };
        _lifeVersion = _answersVersion = saved.LibraryVersion;
        (Readers, HasGivenUp) = (saved.Readers, saved.GaveUp);
        _machine = saved.Machine.IsEmpty ? NewMachine() : Restore(saved.Machine.Span);
        _lines = new Queue<string>(saved.Lines);
        _clock = new Queue<double>(saved.Clock);
        Senders = new Senders(saved.Senders);
        _latestClock = saved.LatestClock;
        _randomNumbers = saved.RandomNumbers;
        _instructionsBefore = saved.Instructions;
        _restarts = saved.Restarts;
        RecentRestarts = [.. saved.RecentRestarts];
        Output = new OutputLog(saved.OutputStart, saved.Output);
        _callsOf = (machine, state) =>
            machine.Values is null
                ? null : new DurableCalls(machine, definition, state, host, others, Senders, _effects);
        Calls = _callsOf(_machine, saved);
    }

    public OutputLog Output { get; }

    public Senders Senders { get; }

    /// <summary>How many follow its output.</summary>
    public int Readers { get; private set; }

    /// <summary>Whether it has begun again too often.</summary>
    public bool HasGivenUp { get; private set; }

    /// <summary>Lines and calls that wait for it.</summary>
    public int Backlog => _lines.Count + (Calls?.Waiting ?? 0);

    /// <summary>Of a program in Python: its calls, if it was started, and those that it makes.</summary>
    public DurableCalls? Calls { get; private set; }

    /// <summary>Whether it waits for a function of the host that has to be called.</summary>
    public bool WantsHost => AsksHost && !Calls!.KnowsHostAnswer;

    private bool AsksHost => _machine.PendingRequest is { Kind: HostRequestKind.Function };

    /// <summary>The latest of its runs, to be looked at.</summary>
    public Machine Machine => _machine;

    /// <summary>How the machine stands.</summary>
    public RunResult State => _machine.State;

    /// <summary>Of all its runs.</summary>
    public long Instructions => _instructionsBefore + _machine.FuelUsed;

    /// <summary>Whether it has ended, and does not begin again by itself.</summary>
    public bool IsOver => State.Ended && _restarts == 0 && !_definition.Serves;

    /// <summary>Whether only a line from outside can move it, or nothing at all.</summary>
    public bool IsWaiting => _definition.Serves
        ? Calls!.IsIdle : IsOver || (_machine.PendingRequest is { Kind: HostRequestKind.Line } && _lines.Count == 0);

    /// <summary>Records that were returned and are not stored yet.</summary>
    public long RecordsOnTheWay => _written - _stored;

    /// <summary>When it began again lately, in milliseconds since 1970.</summary>
    public IReadOnlyList<double> RecentRestarts { get; private set; }

    /// <summary>Takes lines or calls from outside.</summary>
    /// <returns>Null if the input is known: its sender repeats it until it hears that it is stored.</returns>
    public Record? Receive(Input input) => Senders.Knows(input) ? null : Learn(new Record { Input = input });

    /// <summary>The time of the call that computes is over: it ends with the next slice.</summary>
    public Record CutOff() =>
        Learn(new Record { CutOff = new CutOff { Call = Calls!.Begun, Instructions = _machine.FuelUsed + 1 } });

    /// <summary>Takes what the function has brought that the program waits for.</summary>
    public Record Answer(HostAnswer answer) => Learn(new Record { HostAnswer = answer });

    /// <summary>Lets a program that has ended begin again.</summary>
    /// <param name="recent">When it did so lately, this time included.</param>
    public Record Restart(IEnumerable<double> recent) =>
        Learn(new Record { Restart = new Restart { Recent = { recent } } });

    /// <summary>Runs the program for a while.</summary>
    /// <returns>What it asked of the world meanwhile; null if nothing.</returns>
    /// <exception cref="InvalidDataException">It asks for something else than it did when the answers were
    /// stored.</exception>
    public Record? Run(IEngine engine, long fuel, DateTimeOffset now)
    {
        var told = new Clock();
        // Also behind the last slice: a call that has passed its limit must not ask the host for anything.
        while (!IsOver && (!_definition.Serves || Calls!.GoOn()) && fuel > 0)
        {
            if (State.Ended) BeginAgain();
            if (AsksHost)
            {
                if (!Calls!.KnowsHostAnswer) break;
                if (Calls.AnswerHost() is { } misfit) throw Astray(misfit);
                // Its call was cut off there.
                if (State.Ended) continue;
            }
            else if (_machine.PendingRequest is { } request)
            {
                if (Answer(request, now, told) is not { } reply) break;
                _machine.Reply(reply);
            }
            long most = _definition.Serves ? Math.Min(fuel, Calls!.FuelLeft) : fuel;
            fuel -= Math.Max(1, engine.Run(_machine, most, _effects).FuelUsed);
            // As with Python, why it has ended is the last of its output.
            if (!_definition.Serves && State.Stop is Stop.Raised or Stop.Crashed
                && PythonTraceback.Of(_machine) is { } traceback)
                _effects.Add(new VmEffect.Print(traceback));
        }
        if ((IsWaiting || WantsHost) && (_clock.Count > 0 || Calls is { KnowsHostAnswer: true }))
            throw Astray("it does not ask for all that it was told");
        Record? record = told.Milliseconds.Count == 0 ? null : Write(new Record { Clock = told });
        foreach (VmEffect effect in _effects)
        {
            if (effect is VmEffect.Print print) Output.Append(print.Text, _written, _stored);
        }
        _effects.Clear();
        return record;
    }

    /// <summary>The oldest record on the way is safe.</summary>
    public void Stored() => Output.Release(++_stored);

    /// <summary>Takes a snapshot, at any time. It holds what all records brought that were returned so far, stored or
    /// not: it is good when the next record is stored, and bears its number.</summary>
    public Saved Save()
    {
        Saved saved = SaveAll();
        saved.MergeFrom(Calls?.Save());
        return saved;
    }

    private Saved SaveAll() => new()
    {
        Machine = UnsafeByteOperations.UnsafeWrap(Snapshot.Take(_machine)),
        Lines = { _lines },
        Clock = { _clock },
        LatestClock = _latestClock,
        RandomNumbers = _randomNumbers,
        Instructions = _instructionsBefore,
        Restarts = _restarts,
        RecentRestarts = { RecentRestarts },
        Senders = { Senders.Save() },
        Readers = Readers,
        GaveUp = HasGivenUp,
        LibraryVersion = _clock.Count > 0 || Calls is { KnowsHostAnswer: true } ? _answersVersion : _lifeVersion,
        OutputStart = Output.Start,
        Output = Output.ToString(),
    };

    /// <summary>The machine as people see it.</summary>
    public CrashReport Report() => CrashReport.Of(_machine, []) with { Traceback = PythonTraceback.StateOf(_machine) };

    /// <summary>Learns again what a former life was told.</summary>
    public void Replay(Record record)
    {
        Calls?.Replay(record);
        if (record.EventCase is Record.EventOneofCase.HostAnswer or Record.EventOneofCase.Clock)
            _answersVersion = _lifeVersion;
        switch (record.EventCase)
        {
            case Record.EventOneofCase.Life:
                _lifeVersion = record.Life.LibraryVersion;
                break;
            case Record.EventOneofCase.Input:
                Senders.Add(record.Input);
                foreach (string line in record.Input.Lines) _lines.Enqueue(line);
                break;
            case Record.EventOneofCase.GaveUp:
                HasGivenUp = true;
                break;
            case Record.EventOneofCase.Readers:
                Readers = record.Readers;
                break;
            case Record.EventOneofCase.Clock:
                foreach (double time in record.Clock.Milliseconds) _clock.Enqueue(time);
                break;
            case Record.EventOneofCase.Restart:
                RecentRestarts = record.Restart.Recent;
                _restarts++;
                break;
        }
    }

    /// <summary>Takes what has happened, and gives it back to be stored.</summary>
    public Record Learn(Record record)
    {
        // As a later life will read it: half a surrogate pair is stored as another character.
        Replay(Record.Parser.ParseFrom(record.ToByteArray()));
        return Write(record);
    }

    private Record Write(Record record)
    {
        _written++;
        return record;
    }

    private void BeginAgain()
    {
        _instructionsBefore = Instructions;
        _restarts--;
        _machine = NewMachine();
        // Calls of the host are counted on: the next run must not have the keys of the last.
        Calls = _callsOf(_machine, Calls?.Save() ?? new Saved());
    }

    /// <returns>Null if only a line from outside can answer.</returns>
    private HostReply? Answer(HostRequest request, DateTimeOffset now, Clock told)
    {
        switch (request.Kind)
        {
            // Who is called has no input.
            case HostRequestKind.Line when _definition.Serves:
                return new HostReply.End();
            case HostRequestKind.Line:
                return _lines.TryDequeue(out string? line) ? new HostReply.Text(line) : null;
            case HostRequestKind.Argument:
                bool exists = request.Index >= 0 && request.Index < _definition.Arguments.Count;
                return exists ? new HostReply.Text(_definition.Arguments[request.Index]) : new HostReply.End();
            case HostRequestKind.Random:
                return new HostReply.Number(RandomNumber.Of(_definition, _randomNumbers++));
            case HostRequestKind.Clock:
                return new HostReply.Milliseconds(_latestClock = TimeFor(now, told));
            default:
                throw new NotSupportedException($"Nobody answers {request} for a durable program.");
        }
    }

    private double TimeFor(DateTimeOffset now, Clock told)
    {
        if (_clock.TryDequeue(out double time)) return time;
        if (Calls is { KnowsHostAnswer: true }) throw Astray("it asks for the time where it called its host");
        // Another node's clock may be behind.
        time = Math.Max(_latestClock, (now - DateTimeOffset.UnixEpoch).TotalMilliseconds);
        told.Milliseconds.Add(time);
        return time;
    }

    private InvalidDataException Astray(string how) => new(
        $"after {Instructions} instructions {how}: Iridium {_answersVersion} stored its records, and this is "
        + $"{DurableHost.Version}. Let {_answersVersion} take it up and stop in order, or end it");

    private Machine NewMachine() => new(_image, _limits) { Id = new Guid(_definition.Id.Span) };

    private Machine Restore(ReadOnlySpan<byte> bytes)
    {
        RestoreResult restored = Snapshot.Restore(bytes, _image, _limits);
        return restored.Succeeded ? restored.Machine : throw new InvalidDataException(
            $"{restored.ToText()}: Iridium {_lifeVersion} took it, and this is {DurableHost.Version}");
    }
}
