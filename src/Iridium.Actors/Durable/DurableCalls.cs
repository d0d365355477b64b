using System.IO.Hashing;
using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// The calls of a durable program in Python: those of its own functions, if it was started, and those that it makes.
/// What it does follows from the order of calls, answers of the host and cut-offs alone, so a later life does it again.
/// </summary>
internal sealed class DurableCalls
{
    private readonly Machine _machine;
    private readonly ProgramCalls _calls;
    private readonly CallRunner _runner;
    private readonly OtherPrograms? _others;
    private readonly Senders _senders;
    private readonly List<VmEffect> _effects;
    private readonly Queue<Call> _waiting = [];
    private readonly Queue<HostAnswer> _hostAnswers;
    private readonly Queue<CutOff> _cutOffs;
    private CallAnswer? _failure;
    private Records.Timer? _timer;
    private bool _isStarted;
    private bool _hasMetLimit;
    private long _waitingBytes;
    private long _ownBytes;
    private long _sleepsUntil;

    /// <param name="machine">New, or as it was saved.</param>
    /// <param name="effects">Gets what is to be printed, in its place among what the program prints.</param>
    public DurableCalls(
        Machine machine, Definition definition, Saved saved, HostFunctions? host, OtherPrograms? others,
        Senders senders,
        List<VmEffect> effects)
    {
        (_machine, _others, _senders, _effects) = (machine, others, senders, effects);
        _calls = new ProgramCalls(
            machine, Limits.Default, Naming.Default, host, others) { Program = new Guid(definition.Id.Span) };
        // What is spawned is the main program.
        if (saved.Machine.IsEmpty && definition.Serves)
            _calls.StartAt(definition.Module, Path.GetFileNameWithoutExtension(definition.File));
        else _calls.ResumeAt(definition.Module);
        if (saved.IsCalling) _calls.ResumeInCall(saved.BeforeCall.ToByteArray());
        _calls.HostCallCount = saved.HostCalls;
        _runner = new CallRunner(machine, _calls, definition.CallFuel)
        {
            Function = saved.IsCalling ? saved.Calls[0].Function : null, Began = saved.CallBegan,
            IsRunning = saved.IsCalling || !saved.IsStarted,
        };
        foreach (Call call in saved.Calls) Enqueue(call);
        foreach (Records.Timer timer in saved.Timers) Agenda.Add(timer);
        foreach (Records.Timer timer in saved.Outgoing) Agenda.Post(timer);
        (_hostAnswers, _cutOffs) = (new(saved.HostAnswers), new(saved.CutOffs));
        (_isStarted, _failure, _sleepsUntil) = (saved.IsStarted, saved.Failure, saved.SleepsUntil);
        (Begun, Delivered) = (saved.CallsBegun, saved.Delivered);
        others?.Keep = Keep;
    }

    public Agenda Agenda { get; } = new();

    /// <summary>How many timers have reached other programs.</summary>
    public long Delivered { get; private set; }

    /// <summary>How many calls have begun: the number of <see cref="Current"/>.</summary>
    public long Begun { get; private set; }

    /// <summary>The call that is under way.</summary>
    public Call? Current => _isStarted && _runner.IsRunning ? _waiting.Peek() : null;

    /// <summary>How many wait behind it.</summary>
    public int Waiting => _waiting.Count - (Current is null ? 0 : 1);

    /// <summary>Whether another call may wait that nobody waits for.</summary>
    public bool HasRoom => _waitingBytes < Agenda.MostBytes;

    /// <summary>Whether only another call can move it.</summary>
    public bool IsIdle => _isStarted && _waiting.Count == 0;

    /// <summary>Answers that the last slices brought.</summary>
    public List<CallAnswer> News { get; } = [];

    /// <summary>The instructions that what is under way may still take.</summary>
    public long FuelLeft => Math.Max(1, Math.Min(_runner.FuelLeft, FuelUntilCutOff));

    public IEnumerable<string> Functions => _calls.Functions;

    public bool KnowsHostAnswer => _hostAnswers.Count > 0;

    /// <inheritdoc cref="ProgramCalls.Sleep"/>
    public TimeSpan? Sleep => _calls.Sleep;

    /// <summary>When that is over, once it is noted.</summary>
    public DateTimeOffset? SleepsUntil =>
        _sleepsUntil == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(_sleepsUntil);

    private long FuelUntilCutOff =>
        _cutOffs.TryPeek(out CutOff? cut) && cut.Call == Begun ? cut.Instructions - _machine.FuelUsed : long.MaxValue;

    public void Replay(Record record)
    {
        switch (record.EventCase)
        {
            case Record.EventOneofCase.Input:
                long number = record.Input.Number - record.Input.Calls.Count;
                foreach (Call call in record.Input.Calls)
                    Enqueue(new Call(call) { Sender = record.Input.Sender, Number = ++number });
                break;
            case Record.EventOneofCase.HostAnswer:
                _sleepsUntil = 0;
                _hostAnswers.Enqueue(record.HostAnswer);
                if (record.HostAnswer.Timer is { } later) Agenda.Add(later);
                break;
            case Record.EventOneofCase.Rang:
                foreach (Records.Timer timer in record.Rang.Numbers.Select(Agenda.Ring))
                {
                    if (timer.Program != _others?.Name) Agenda.Post(timer);
                    else Enqueue(new Call { Function = timer.Function, Arguments = timer.Arguments, IsOneWay = true });
                }
                break;
            case Record.EventOneofCase.Delivered:
                Delivered = record.Delivered;
                Agenda.Delivered();
                break;
            case Record.EventOneofCase.CutOff:
                _cutOffs.Enqueue(record.CutOff);
                break;
            case Record.EventOneofCase.SleepsUntil:
                _sleepsUntil = record.SleepsUntil;
                break;
        }
    }

    /// <summary>After a slice of a started program: what has ended is answered, and the next call begins.</summary>
    /// <returns>False if there is nothing to run now.</returns>
    public bool GoOn()
    {
        // To undo a call takes long and no fuel: other programs have their turn then.
        for (_hasMetLimit = false; !_hasMetLimit;)
        {
            if (_runner.IsRunning)
            {
                if ((_runner.Answer() ?? (FuelUntilCutOff <= 0 ? _runner.CutOff() : null)) is not { } answer)
                    return true;
                Answer(RecordOf(answer));
            }
            else if (_waiting.TryPeek(out Call? next)) Begin(next);
            else break;
        }
        return false;
    }

    /// <summary>Gives the program the next answer of its host.</summary>
    /// <returns>What does not fit; null if it is the answer to what the program asks for.</returns>
    public string? AnswerHost()
    {
        (HostAnswer answer, HostAnswer asked) = (_hostAnswers.Dequeue(), Asked());
        if (answer.Function != asked.Function)
            return $"it calls {asked.Function}() where it called {answer.Function}()";
        if (answer.Arguments != asked.Arguments) return $"it calls {asked.Function}() with other arguments";
        if (answer.IsCutOff) Answer(RecordOf(_runner.CutOff()));
        else
        {
            byte[]? value = answer.Type.Length == 0 ? answer.Value.ToByteArray() : null;
            _calls.CompleteHostCall(new HostResultData(value, answer.Type, answer.Message));
        }
        return null;
    }

    /// <summary>Calls what the program asks for. A call that has to be made again in a later life has the same
    /// key.</summary>
    public Task<object?> CallHost(CancellationToken cancelled)
    {
        _timer = null;
        _others?.Chain = [.. Current?.Chain ?? [], _others.Name!];
        _others?.Cancelled = cancelled;
        return _calls.CallHost(cancelled);
    }

    /// <param name="call">It is over; cancelled if the time of the program's call was.</param>
    public HostAnswer AnswerOf(Task<object?> call)
    {
        HostAnswer answer = Asked();
        (answer.Timer, _timer, answer.IsCutOff) = (_timer, null, call.IsCanceled);
        if (call.IsCanceled) return answer;
        HostResultData data = _calls.DataOfHostCall(call);
        (answer.Value, answer.Type, answer.Message) = (ByteString.CopyFrom(data.Value ?? []), data.Type, data.Message);
        return answer;
    }

    /// <summary>Brings the first outgoing timer to its program, which knows it by its number if it comes
    /// again.</summary>
    public Task Deliver(CancellationToken cancelled) =>
        _others!.Deliver(Agenda.Outgoing.First(), $"{_others.Identity} timers", Delivered + 1, cancelled);

    public Saved Save() => new()
    {
        Calls = { _waiting }, HostAnswers = { _hostAnswers }, CutOffs = { _cutOffs },
        Timers = { Agenda.Timers }, Outgoing = { Agenda.Outgoing }, Delivered = Delivered, SleepsUntil = _sleepsUntil,
        IsStarted = _isStarted, Failure = _failure, HostCalls = _calls.HostCallCount,
        IsCalling = Current is not null, CallBegan = _runner.Began, CallsBegun = Begun,
        BeforeCall = Current is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(_calls.BeforeCall()),
    };

    /// <summary>An answer that says only what the question is.</summary>
    private HostAnswer Asked()
    {
        Vm.Values.TupleObject call = _machine.PendingRequest!.Value.Call!;
        return new HostAnswer
        {
            Function = call[0].String,
            Arguments = Crc32.HashToUInt32(DataWriter.TryToBytes(call[1], MessageLimits.CallBytes)),
        };
    }

    /// <summary>A timer becomes part of the answer to the program's question, and so is stored.</summary>
    private bool Keep(Records.Timer timer)
    {
        _timer = Agenda.Bytes + _ownBytes < Agenda.MostBytes ? timer : null;
        return _timer is not null;
    }

    private void Enqueue(Call call)
    {
        _waiting.Enqueue(call);
        Count(call, 1);
    }

    private void Count(Call call, int sign)
    {
        int bytes = sign * Agenda.SizeOf(call.Function, call.Arguments.Length);
        _waitingBytes += bytes;
        if (call.Sender.Length == 0) _ownBytes += bytes;
    }

    private void Begin(Call call)
    {
        Begun++;
        while (_cutOffs.TryPeek(out CutOff? cut) && cut.Call < Begun) _cutOffs.Dequeue();
        if (_failure is not null) Answer(_failure.Clone());
        // Who starts a program waits for its statements only.
        else if (call.Function.Length == 0) Answer(new CallAnswer());
        else if (_runner.Begin(call.Function, call.Arguments.Memory) is { } refusal) Answer(RecordOf(refusal));
    }

    private static CallAnswer RecordOf(CallMessages.IAnswer answer) => answer is CallMessages.Failed failed
        ? new CallAnswer { Reason = (int)failed.Reason, Message = failed.Message, Type = failed.Type, Traceback = failed.Traceback }
        : new CallAnswer { Value = UnsafeByteOperations.UnsafeWrap(((CallMessages.Returned)answer).Value) };

    /// <summary>Null if the function has returned.</summary>
    public static CallMessages.Failed? FailureOf(CallAnswer answer) => answer.Reason == 0
        ? null : new CallMessages.Failed(0, (CallFailure)answer.Reason, answer.Message, answer.Type, answer.Traceback);

    private void Answer(CallAnswer answer)
    {
        if (!_isStarted)
        {
            // Without its statements it is none: whoever calls it hears why.
            (_isStarted, _failure) = (true, answer.Reason == 0 ? null : answer);
            return;
        }
        _hasMetLimit = answer.Reason == (int)CallFailure.Limit;
        Call call = _waiting.Dequeue();
        Count(call, -1);
        (answer.Sender, answer.Number) = (call.Sender, call.Number);
        if (!call.IsOneWay && _senders.Keep(answer)) News.Add(answer);
        // Nobody else hears of what went wrong with a call that was only sent.
        if (call.IsOneWay && FailureOf(answer) is { } failed) _effects.Add(new VmEffect.Print(failed.ToText()));
    }
}
