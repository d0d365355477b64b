using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// What native code has asked for instead of returning a value: an exception, a call, a request to the host, or the
/// next step of a generator. <see cref="Complete"/> continues the calling instruction accordingly.
/// </summary>
internal struct Continuation()
{
    private ExceptionObject? _raised;
    private Value _callee;
    private Value _sent;
    private Value[] _arguments = [];
    private DictObject? _keywords;

    /// <summary>How the waiting instruction consumes the result of the pending call.</summary>
    private ReturnKind _pendingKind;

    /// <summary>How the waiting instruction consumes the host's reply.</summary>
    private ReturnKind _replyKind;

    /// <summary>Why the most recent native function returned no value.</summary>
    public NativeOutcome Outcome { get; set; }

    /// <summary>Whether a native call must run before the machine continues with the next instruction.</summary>
    public bool HasPending;

    /// <summary>The pending request, if the machine is <see cref="Execution.Stop.Waiting"/>.</summary>
    public HostRequest Request { get; set; }

    /// <exception cref="InvalidOperationException">The reply does not match the pending request.</exception>
    public void CheckReply(HostReply reply)
    {
        if (!(reply is FunctionReply.Failure && Request.Kind == HostRequestKind.Function))
            ValueOf(reply);
    }

    /// <summary>Delivers the host's reply to the waiting call.</summary>
    public void Reply(ValueMachine machine, HostReply reply)
    {
        Value value = reply is FunctionReply.Failure ? default : ValueOf(reply);
        Request = default;
        machine.Stopped = Execution.Stop.OutOfFuel;
        if (reply is HostReply.Text line)
            machine.Meter.Receive(ValueMachine.StringBytes(line.Value.Length));
        if (reply is FunctionReply.Failure failure)
            machine.Exceptions.Throw(failure.Exception);
        else
            machine.Continue(Results.Finish(machine, _replyKind, value));
    }

    /// <inheritdoc cref="PythonMachine.ReplyWithCall"/>
    public void ReplyWithCall(ValueMachine machine, Value callee)
    {
        Request = default;
        machine.Stopped = Execution.Stop.OutOfFuel;
        machine.Continue(Calls.Invoke(machine, _replyKind, callee, []));
    }

    [Bounded("The host supplies the reply, and Reply counts its text.")]
    private Value ValueOf(HostReply reply) =>
        (Request.Kind, reply) switch
        {
            (HostRequestKind.Line, HostReply.Text { IsUnterminated: false } text) when Request.Index == 1 => text.Value
                + "\n",
            (HostRequestKind.Line or HostRequestKind.Argument, HostReply.Text text) => text.Value,
            (HostRequestKind.Line or HostRequestKind.Argument, HostReply.End) => Value.None,
            (HostRequestKind.Clock, HostReply.Milliseconds time) => time.Value,
            (HostRequestKind.Random, HostReply.Number number) => (long)number.Value,
            (HostRequestKind.Function, FunctionReply.Result result) => result.Value,
            _ => throw new InvalidOperationException($"{reply} is not a valid reply to {Request}."),
        };

    /// <summary>
    /// Drops the objects of an outcome that has been handled, because they are not counted as the program's memory.
    /// </summary>
    public void Release()
    {
        if (!HasPending && Outcome == NativeOutcome.Nothing)
        {
            _raised = null;
            _callee = default;
            _sent = default;
            _arguments = [];
            _keywords = null;
        }
    }

    /// <summary>Ends a native function with an exception.</summary>
    public Value Raise(ExceptionObject exception)
    {
        _raised = exception;
        Outcome = NativeOutcome.Raised;
        return default;
    }

    /// <summary>Ends a native function with a call, whose result becomes the function's own.</summary>
    [Bounded("The copy is garbage once Invoke has charged for the arguments.")]
    public Value CallWith(Value callee, DictObject? keywords, ReadOnlySpan<Value> arguments)
    {
        _callee = callee;
        _arguments = FastPaths.ToArray(arguments);
        _keywords = keywords;
        Outcome = NativeOutcome.Deferred;
        return default;
    }

    /// <summary>Like <see cref="CallWith"/>, but unbound arguments become None.</summary>
    public Value CallPrelude(Value function, ReadOnlySpan<Value> arguments)
    {
        CallWith(function, null, arguments);
        foreach (ref Value argument in _arguments.AsSpan())
            if (!argument.IsBound)
                argument = Value.None;
        return default;
    }

    /// <summary>Replaces the deferred call with a call of a function that receives its callee and arguments.</summary>
    [Bounded("The source decides the number of further arguments.")]
    public Value WrapCall(Value function, ReadOnlySpan<Value> more) =>
        CallWith(function, null, [_callee, new TupleObject(_arguments), .. more]);

    /// <summary>Whether the lookup found nothing or raised AttributeError, which is then cleared.</summary>
    public bool IsMissing()
    {
        if (Outcome == NativeOutcome.Raised && _raised!.Class.IsSubclassOf(Classes.Of(ErrorKind.AttributeError)))
            Outcome = NativeOutcome.Nothing;
        return Outcome == NativeOutcome.Nothing;
    }

    /// <summary>Ends a native function with a request to the host.</summary>
    public Value Ask(HostRequest request)
    {
        Request = request;
        Outcome = NativeOutcome.HostRequested;
        return default;
    }

    /// <summary>
    /// Withdraws the call that a native function has asked for, because its native caller cannot wait for one.
    /// </summary>
    public void WithdrawCall()
    {
        if (Outcome == NativeOutcome.Deferred)
            Outcome = NativeOutcome.Nothing;
    }

    public bool Complete(ValueMachine machine, ReturnKind kind)
    {
        NativeOutcome outcome = Outcome;
        Outcome = NativeOutcome.Nothing;
        switch (outcome)
        {
            case NativeOutcome.Raised:
                return
                    kind is ReturnKind.Next or ReturnKind.Delegate
                    && machine.Exceptions.IsExpected(kind, _raised!, out bool done)
                    ? done
                    : machine.Exceptions.Throw(_raised!);
            case NativeOutcome.Deferred when _callee.Ref is NativeFunction:
                // Native code that repeatedly calls itself must neither grow the stack nor run without fuel.
                _pendingKind = kind;
                HasPending = true;
                // Otherwise the states before and after this step would have the same fuel count.
                machine.Meter.Debt++;
                return false;
            case NativeOutcome.Deferred:
                return _callee.Ref is FunctionObject
                    ? Calls.Invoke(machine, kind, _callee, _arguments, _keywords)
                    : InvokeNested(machine, kind);
            case NativeOutcome.HostRequested:
                _replyKind = kind;
                machine.Stopped = Execution.Stop.Waiting;
                return false;
            case NativeOutcome.Resumed:
                return ResumeRequested(machine, kind);
            default:
                return machine.Throw(ErrorKind.SystemError, "native code returned neither a value nor an outcome");
        }
    }

    /// <summary>A class, method or object with <c>__call__</c> can lead back to native code without a frame.</summary>
    private bool InvokeNested(ValueMachine machine, ReturnKind kind)
    {
        using Meter.NestingScope scope = machine.Meter.Nest(ValueMachine.LevelsOfCall);
        return Calls.Invoke(machine, kind, _callee, _arguments, _keywords);
    }

    /// <summary>Visits the pending call, and how the waiting instruction consumes a result.</summary>
    public void VisitCall(ObjectVisitor fields)
    {
        if (HasPending)
        {
            fields.Visit(ref _callee);
            fields.Visit(ref _arguments);
            fields.Visit(ref _keywords);
        }
        _pendingKind = (ReturnKind)fields.Visit((int)_pendingKind);
        _replyKind = (ReturnKind)fields.Visit((int)_replyKind);
    }

    /// <summary>Runs the native call that an instruction is waiting for.</summary>
    public void RunPending(ValueMachine machine)
    {
        HasPending = false;
        machine.IsInFastPath = false;
        machine.Meter.BeginStep();
        // Ensures that an endless chain of calls runs out of fuel.
        machine.Meter.Work(1);
        machine.Continue(Calls.Invoke(machine, _pendingKind, _callee, _arguments, _keywords));
    }

    /// <summary>Completes a native call by resuming a generator. The yielded value becomes the result.</summary>
    /// <param name="sent">The value of its <c>yield</c> expression.</param>
    /// <param name="exception">The exception to raise at the <c>yield</c> instead.</param>
    public Value ResumeWith(GeneratorObject generator, Value sent, ExceptionObject? exception = null)
    {
        _callee = generator;
        _sent = sent;
        _raised = exception;
        Outcome = NativeOutcome.Resumed;
        return default;
    }

    private bool ResumeRequested(ValueMachine machine, ReturnKind kind)
    {
        var generator = (GeneratorObject)_callee.Ref!;
        if (_raised is not { } exception)
            return Generators.Resume(machine, kind, generator, _sent);
        // close() raises a GeneratorExit that must not propagate to the caller.
        bool closes = exception.Class == Classes.Of(ErrorKind.GeneratorExit) && !_sent.IsBound;
        // Close stores its result, so any other use of it needs a frame in between.
        if (closes && kind != ReturnKind.Store && machine.Prelude.Has("call_special"))
            return machine.CallPrelude(kind, "call_special", "close", generator);
        // The frame that is current afterwards can be that of any generator in a chain of `yield from`.
        return machine.Continue(Generators.ThrowInto(machine, closes ? ReturnKind.Close : kind, generator, exception));
    }
}
