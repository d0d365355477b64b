using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <remarks>
/// When native code returns no value, these fields say why, and <see cref="Complete"/> continues the calling
/// instruction accordingly.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// A call from native code to native code uses as much stack as several levels of a nested structure.
    /// </summary>
    internal const int LevelsOfCall = 5;

    internal NativeOutcome Outcome { get; private set; }

    private ExceptionObject? _raised;
    private Value _callee;
    private Value[] _arguments = [];
    private DictObject? _keywords;

    private ReturnKind _pendingKind;

    /// <summary>Whether a native call must run before the machine continues with the next instruction.</summary>
    internal bool HasPending { get; private set; }

    /// <summary>The pending request, if the machine is <see cref="Execution.Stop.Waiting"/>.</summary>
    internal HostRequest Request { get; private set; }

    /// <summary>
    /// Drops the objects of an outcome that has been handled, because they are not counted as the program's memory.
    /// </summary>
    private void ReleaseOutcome()
    {
        if (!HasPending && Outcome == NativeOutcome.Nothing)
        {
            _raised = null;
            _callee = default;
            _arguments = [];
            _keywords = null;
        }
    }

    internal Value Raise(ErrorKind kind, ErrorText message) => Raise(NewError(kind, message.ToString()));

    /// <summary>A message may quote the program's data, so making it is charged here, for every caller.</summary>
    private ExceptionObject NewError(ErrorKind kind, string message)
    {
        Meter.Debt += 2 + message.Length / 8;
        return new ExceptionObject(Classes.Of(kind), message);
    }

    internal Value Raise(ExceptionObject exception)
    {
        _raised = exception;
        Outcome = NativeOutcome.Raised;
        return default;
    }

    internal Value Call(Value callee, params ReadOnlySpan<Value> arguments) => CallWith(callee, null, arguments);

    [Amortized("From FreeArguments on, Invoke charges for the arguments before the instruction ends.")]
    internal Value CallWith(Value callee, DictObject? keywords, ReadOnlySpan<Value> arguments)
    {
        _callee = callee;
        _arguments = FastPaths.ToArray(arguments);
        _keywords = keywords;
        Outcome = NativeOutcome.Deferred;
        return default;
    }

    [Bounded("The source decides the number of arguments.")]
    internal Value Defer(string prelude, params ReadOnlySpan<Value> arguments)
    {
        Call(Prelude.Get(prelude), arguments);
        foreach (ref Value argument in _arguments.AsSpan())
            if (!argument.IsBound)
                argument = Value.None;
        return default;
    }

    /// <summary>
    /// Routes a deferred call through a prelude function, so that the function can catch the call's exceptions.
    /// </summary>
    [Bounded("The source decides the number of further arguments.")]
    internal Value TryDeferred(string prelude, params ReadOnlySpan<Value> more) =>
        Call(Prelude.Get(prelude), [_callee, new TupleObject(_arguments), .. more]);

    /// <summary>Whether the lookup found nothing or raised AttributeError, which is then cleared.</summary>
    internal bool IsMissing()
    {
        if (Outcome == NativeOutcome.Raised && _raised!.Class.IsSubclassOf(Classes.Of(ErrorKind.AttributeError)))
            Outcome = NativeOutcome.Nothing;
        return Outcome == NativeOutcome.Nothing;
    }

    internal Value Ask(HostRequest request)
    {
        // The slice ends, and the host has to start another.
        Meter.Work(16);
        Request = request;
        Outcome = NativeOutcome.HostRequested;
        return default;
    }

    /// <summary>
    /// Withdraws the call that a native function has asked for, because its native caller cannot wait for one.
    /// </summary>
    internal void WithdrawCall()
    {
        if (Outcome == NativeOutcome.Deferred)
            Outcome = NativeOutcome.Nothing;
    }

    /// <summary>
    /// Continues an instruction after a native call: with the value if there is one, otherwise according to
    /// <see cref="Outcome"/>.
    /// </summary>
    /// <returns>True to continue with the following instruction, or false to continue at <see cref="Next"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Complete(ReturnKind kind, Value result) =>
        result.IsBound ? Finish(kind, result) : CompleteWithOutcome(kind);

    private bool CompleteWithOutcome(ReturnKind kind)
    {
        NativeOutcome outcome = Outcome;
        Outcome = NativeOutcome.Nothing;
        switch (outcome)
        {
            case NativeOutcome.Raised:
                return
                    kind is ReturnKind.Next or ReturnKind.Delegate
                    && Exceptions.IsExpected(kind, _raised!, out bool done)
                    ? done
                    : Exceptions.Throw(_raised!);
            case NativeOutcome.Deferred when _callee.Ref is NativeFunction:
                // Native code that repeatedly calls itself must neither grow the stack nor run without fuel.
                _pendingKind = kind;
                HasPending = true;
                // Otherwise the states before and after this step would have the same fuel count.
                Meter.Debt++;
                return false;
            case NativeOutcome.Deferred:
                return _callee.Ref is FunctionObject
                    ? Invoke(kind, _callee, _arguments, _keywords)
                    : InvokeNested(kind);
            case NativeOutcome.HostRequested:
                _replyKind = kind;
                Stopped = Execution.Stop.Waiting;
                return false;
            case NativeOutcome.Resumed:
                return ResumeRequested(kind);
            default:
                return Throw(ErrorKind.SystemError, "native code returned neither a value nor an outcome");
        }
    }

    /// <summary>A class, method or object with <c>__call__</c> can lead back to native code without a frame.</summary>
    private bool InvokeNested(ReturnKind kind)
    {
        using Meter.NestingScope scope = Meter.Nest(LevelsOfCall);
        return Invoke(kind, _callee, _arguments, _keywords);
    }

    /// <summary>Runs the native call that an instruction is waiting for.</summary>
    internal void RunPending()
    {
        HasPending = false;
        IsInFastPath = false;
        Meter.BeginStep();
        // Ensures that an endless chain of calls runs out of fuel.
        Meter.Work(1);
        Continue(Invoke(_pendingKind, _callee, _arguments, _keywords));
    }

    /// <summary>Delivers a result to the waiting instruction at <see cref="Next"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool Finish(ReturnKind kind, Value result)
    {
        if (kind is not (ReturnKind.Store or ReturnKind.Next))
        {
            bool isOperator = kind is >= ReturnKind.InPlace and <= ReturnKind.OperatorLast;
            if (!isOperator || result.Ref == SingletonObject.NotImplemented)
                return FinishOther(kind, result);
        }
        SetRegister(Next->A, result);
        return true;
    }

    [Prepaid("It charges for the copy.")]
    private void PrintExitMessage(string message)
    {
        Meter.TakeScratch(StringBytes(message.Length));
        Print(message + "\n", isError: true);
    }

    private bool FinishOther(ReturnKind kind, Value result)
    {
        Op* op = Next;
        switch (kind)
        {
            case ReturnKind.Discard:
                return true;
            case ReturnKind.Exit:
                PrintExitMessage(result.String ?? "");
                Exceptions.ExitCode = 1;
                Result = default;
                Stopped = Execution.Stop.Halted;
                return false;
            case ReturnKind.Report:
                return Exceptions.FinishReport(result);
            case ReturnKind.End:
                Result = result;
                Stopped = Execution.Stop.Halted;
                return false;
            case ReturnKind.Construct:
                return result.IsNone
                    || Throw(
                        ErrorKind.TypeError,
                        $"__init__() should return None, not '{Classes.Of(result).FullName}'"
                    );
            case ReturnKind.Truth:
                return Branch(op, result);
            case ReturnKind.Bool:
                return result.IsBoolean
                    ? Decide(op, result.Bits != 0)
                    : Throw(
                        ErrorKind.TypeError,
                        $"__bool__ should return bool, returned {Classes.Of(result).FullName}"
                    );
            case ReturnKind.Length:
                return FinishLength(op, result);
            case >= ReturnKind.InPlace and <= ReturnKind.OperatorLast:
                return TryNextOperand(op, kind);
            case ReturnKind.Iterator:
                if (op->C == 1 && result.Ref is GeneratorObject { IsCoroutine: true })
                    return Throw(ErrorKind.TypeError, "__await__() returned a coroutine");
                if (!IsIterator(result))
                    return Throw(
                        ErrorKind.TypeError,
                        $"{(op->C == 1 ? "__await__" : "iter")}() returned non-iterator of type "
                            + $"'{Classes.Of(result).FullName}'"
                    );
                Register(op->A) = result;
                return true;
            case ReturnKind.String:
                return FinishString(op, result);
            case ReturnKind.Unpack:
                return Unpack(op, result);
            case ReturnKind.Extend:
                return Extend(op, result);
            case ReturnKind.Raise:
                return Exceptions.ThrowFrom(op, result);
            case ReturnKind.Delegate:
                return YieldOut(result);
            case ReturnKind.Module:
                return FinishImport(op);
            default:
                throw new InvalidOperationException($"Unexpected return kind {kind}.");
        }
    }

    /// <summary>The highest recursion limit that a program can set.</summary>
    internal const int MaxRecursion = 100_000;

    internal int RecursionLimit { get; private set; } = 1000;

    /// <summary>
    /// The last unexpected .NET exception from native code, for diagnostics. The program sees a SystemError.
    /// </summary>
    internal Exception? NativeFault { get; set; }

    internal bool Throw(ErrorKind kind, ErrorText message) => Exceptions.Throw(NewError(kind, message.ToString()));

    private bool ThrowMemory() => Exceptions.Throw(ExceptionObject.OutOfMemory());

    /// <summary>Whether the program has ended with a MemoryError that came from its memory limit.</summary>
    public bool IsOutOfMemory => Exceptions.Uncaught is { IsMemoryLimit: true };

    /// <summary>Whether an uncaught KeyboardInterrupt ended the program.</summary>
    public bool WasInterrupted => Exceptions.Uncaught?.Class == Classes.Of(ErrorKind.KeyboardInterrupt);

    /// <summary>
    /// Whether the program's own <c>sys.excepthook</c> has already reported the exception that ended it.
    /// </summary>
    public bool WasReportedByExceptHook =>
        Exceptions.Report.IsBound
        && Modules.Find("sys") is { } sys
        && Modules.GetVariable(sys, "excepthook") is { IsBound: true, IsNone: false } hook
        && !(hook.Ref is FunctionObject function && Program.Modules[function.Code.Module].IsLibrary);

    internal void Interrupt()
    {
        Request = default;
        HasPending = false;
        Stopped = Execution.Stop.OutOfFuel;
        Exceptions.Throw(new ExceptionObject(Classes.Of(ErrorKind.KeyboardInterrupt)));
    }
}
