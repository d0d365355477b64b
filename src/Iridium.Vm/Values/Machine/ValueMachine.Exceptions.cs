using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Exceptions. Raising one costs a search through the tables of the functions that are under way: no .NET exception is thrown. A limit
/// is not an exception: it stops the machine, and no handler runs.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>How many frames deal with an exception: without any there is no context to look for.</summary>
    private int _handling;

    /// <summary>What ended the program, if <see cref="Stopped"/> says that it was raised.</summary>
    internal ExceptionObject? Uncaught { get; private set; }

    /// <summary>What a program may set its limit to: frames and registers for that many calls.</summary>
    internal const int MaxRecursion = 100_000;

    internal int RecursionLimit { get; private set; } = 1000;

    /// <summary>The last fault of native code, for its author: the program sees a SystemError.</summary>
    internal Exception? NativeFault { get; set; }

    private bool Throw(ErrorKind kind, string message) => Throw(new ExceptionObject(Classes.Of(kind), message));

    private bool ThrowMemory() => Throw(new ExceptionObject(Classes.Of(ErrorKind.MemoryError)));

    /// <summary>Raises an exception at <see cref="Next"/>.</summary>
    /// <returns>False: the machine goes on at a handler, or stops.</returns>
    internal bool Throw(ExceptionObject exception)
    {
        if (Handled is { } handled && handled != exception)
        {
            // If it is in the chain already, the chain is cut there and has no circle.
            // A circle that the program has made itself is noticed by who follows at half the speed.
            ExceptionObject one = handled, slow = handled;
            for (int step = 0; one.Context is { } next && next != slow && next != exception; one = next, step++)
            {
                Meter.Debt++;
                if (step % 2 == 1) slow = slow.Context!;
            }
            if (one.Context == exception) one.Context = null;
            exception.Context = handled;
        }
        return Unwind(exception);
    }

    /// <summary>Whether the program has ended by a KeyboardInterrupt that it did not catch.</summary>
    public bool WasInterrupted => Uncaught?.Class == Classes.Of(ErrorKind.KeyboardInterrupt);

    /// <summary>Whether the program's own <c>sys.excepthook</c> has told of the exception that ended it.</summary>
    public bool WasReportedByExceptHook => Report.IsBound && ModuleOf("sys") is { } sys
        && FindInModule(sys, "excepthook") is { IsBound: true, IsNone: false } hook
        && !(hook.Ref is FunctionObject function && Program.Modules[function.Code.Module].IsLibrary);

    internal void Interrupt()
    {
        (Request, HasPending, Stopped) = (default, false, Execution.Stop.OutOfFuel);
        Throw(new ExceptionObject(Classes.Of(ErrorKind.KeyboardInterrupt)));
    }

    /// <summary>The exception that is being dealt with, here or in a function that called.</summary>
    internal ExceptionObject? Handled
    {
        get
        {
            if (_handling == 0) return null;
            int depth = Depth;
            while (Frames[depth].Handled is null) depth--;
            Meter.Debt += (Depth - depth) / 16;
            return Frames[depth].Handled;
        }
    }

    /// <summary>Leaves frame after frame until one has a handler for the place where it stands.</summary>
    /// <param name="isAgain">It was raised here before: its traceback knows this frame.</param>
    private bool Unwind(ExceptionObject exception, bool isAgain = false)
    {
        if (!IsAwaited(exception)) return EndBy(exception, isAgain);
        while (Depth > 0)
        {
            Meter.Debt++;
            FunctionBody body = Function;
            int instruction = (int)(Next - body.Start);
            if (!isAgain) exception.Traceback.Add(new TracebackEntry(body.Number, instruction));
            isAgain = false;
            if (HandlerAt(body, instruction) is { } range)
            {
                Stack[Base + range.Register] = exception;
                GoTo(body.Start + range.Handler);
                return false;
            }
            if (Frames[Depth].Generator is { } lasting && IsResumable(lasting))
                (lasting.IsRunning, lasting.HasStarted) = (false, lasting.Instruction > 0);
            else if (Frames[Depth].Generator is { } generator)
            {
                generator.End();
                ErrorKind end = generator.IsAsynchronous && exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopAsyncIteration))
                    ? ErrorKind.StopAsyncIteration : ErrorKind.StopIteration;
                if (exception.Class.IsSubclassOf(Classes.Of(end)))
                    exception = new ExceptionObject(Classes.Of(ErrorKind.RuntimeError), $"{generator.Noun} raised {end}")
                    {
                        Cause = exception, Context = exception, HidesContext = true,
                    };
            }
            if (IsExpected(Pop(), exception, out bool done)) return Continue(done);
        }
        return EndBy(exception);
    }

    private HandlerRange? HandlerAt(FunctionBody body, int instruction)
    {
        Meter.Work(body.Code.Handlers.Length / 32);
        foreach (HandlerRange range in body.Code.Handlers)
            if (instruction >= range.First && instruction < range.End) return range;
        return null;
    }

    /// <summary>
    /// Whether anything on the way may stop the exception. If not, all frames stay as they are: a report shows the values in them.
    /// </summary>
    private bool IsAwaited(ExceptionObject exception)
    {
        Op* at = Next;
        bool isEnd = exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration))
            || exception.Class == Classes.Of(ErrorKind.GeneratorExit);
        for (int depth = Depth; depth > 0; at = Frames[depth--].Call)
        {
            Meter.Debt++;
            FunctionBody body = Program.FunctionAt(at);
            if (HandlerAt(body, (int)(at - body.Start)) is not null) return true;
            if (isEnd && Frames[depth].Kind is ReturnKind.Next or ReturnKind.Delegate or ReturnKind.Close
                || Frames[depth].Generator is not null || Frames[depth].Kind == ReturnKind.Module)
                return true;
        }
        return false;
    }

    /// <summary>Nobody catches the exception: the program is over. What it was about is asked of the program itself.</summary>
    private bool EndBy(ExceptionObject exception, bool isAgain = false)
    {
        Op* at = Next;
        for (int depth = Depth; depth > 0; at = Frames[depth--].Call)
        {
            FunctionBody body = Program.FunctionAt(at);
            if (!isAgain) exception.Traceback.Add(new TracebackEntry(body.Number, (int)(at - body.Start)));
            isAgain = false;
        }
        if (exception.Class.IsSubclassOf(Classes.Of(ErrorKind.SystemExit))) return Exit(exception);
        if (Uncaught is null && Program.Prelude.ContainsKey(ReportFunction))
        {
            Uncaught = exception;
            LimitRecursion(RecursionLimit + ReportDepth);
            return Invoke(ReturnKind.Report, PreludeFunction(ReportFunction), [exception]);
        }
        Uncaught ??= exception;
        return FinishReport(default);
    }

    private bool FinishReport(Value report)
    {
        if (Program.Prelude.ContainsKey(ReportFunction)) LimitRecursion(RecursionLimit - ReportDepth);
        Report = report;
        Stopped = Execution.Stop.Raised;
        return false;
    }

    /// <summary>What <c>sys.exit</c> was given: nothing, a number, or something to tell on the error output.</summary>
    private bool Exit(ExceptionObject exception)
    {
        Value code = exception.Arguments.Count > 0 ? PlainData.Unwrap(exception.Arguments[0]) : Value.None;
        if (!code.IsNone && !code.IsIntegral) return Invoke(ReturnKind.Exit, BuiltIn("str"), [code]);
        ExitCode = (int)code.Bits;
        Stopped = Execution.Stop.Halted;
        return false;
    }

    /// <summary>0, or what the program said when it ended itself.</summary>
    internal int ExitCode { get; private set; }

    /// <summary>
    /// A function of the prelude that gets the uncaught exception before the program ends; what it returns is <see cref="Report"/>.
    /// </summary>
    private const string ReportFunction = "report_uncaught";

    /// <summary>Calls that it may nest beyond the limit: that may be what the exception is about.</summary>
    private const int ReportDepth = 50;

    /// <summary>What the program itself said of the exception that ended it, or an unbound value.</summary>
    internal Value Report { get; private set; }

    /// <summary>Whether an exception is what the instruction that called takes for an answer: the end of an iterator.</summary>
    private bool IsExpected(ReturnKind kind, ExceptionObject exception, out bool done)
    {
        done = false;
        switch (kind)
        {
            case ReturnKind.Next when exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration)):
                done = JumpFrom(Next);
                return true;
            case ReturnKind.Delegate when exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration)):
                Register(Next->A) = exception.Arguments.Count > 0 ? exception.Arguments[0] : Value.None;
                return done = true;
            case ReturnKind.Close when exception.Class == Classes.Of(ErrorKind.GeneratorExit)
                || exception.Class == Classes.Of(ErrorKind.StopIteration):
                done = Finish(ReturnKind.Store, exception.Arguments.Count > 0 ? exception.Arguments[0] : Value.None);
                return true;
            case ReturnKind.Module:
                // An import that failed may be tried again.
                for (int number = 0; number < Modules.Length; number++)
                    if (Program.Modules[number].Main == exception.Traceback[^1].Function) Modules[number] = null;
                return false;
            default:
                return false;
        }
    }

    /// <summary>RAISE.</summary>
    private bool Raise(Op* op)
    {
        Value what = Register(op->A);
        return what.Ref is ClassObject type && type.IsSubclassOf(Classes.Of(ErrorKind.BaseException))
            ? Invoke(ReturnKind.Raise, what, [])
            : ThrowFrom(op, what);
    }

    private bool ThrowFrom(Op* op, Value what)
    {
        if (what.Ref is not ExceptionObject exception)
            return Throw(ErrorKind.TypeError, "exceptions must derive from BaseException");
        if (op->C == 1) (exception.Cause, exception.HidesContext) = (null, true);
        if (op->B == Op.NoRegister) return Throw(exception);
        Value cause = Register(op->B);
        if (cause.Ref is ClassObject type && type.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
        {
            if (!type.IsBuiltIn && HasPrelude("raise_from_new"))
                return Invoke(ReturnKind.Discard, PreludeFunction("raise_from_new"), [exception, type]);
            cause = new ExceptionObject(type);
        }
        if (!cause.IsNone && cause.Ref is not ExceptionObject)
            return Throw(ErrorKind.TypeError, "exception causes must derive from BaseException");
        exception.Cause = cause.Ref as ExceptionObject;
        exception.HidesContext = true;
        return Throw(exception);
    }

    /// <summary>RERAISE: an exception goes on its way as if nobody had stopped it.</summary>
    private bool Reraise(Op* op)
    {
        // None is the way through a `finally` that nothing was raised on.
        if (op->A != Op.NoRegister && Register(op->A).IsNone) return true;
        ExceptionObject? exception = op->A == Op.NoRegister ? Handled : Register(op->A).Ref as ExceptionObject;
        return exception is null ? Throw(ErrorKind.RuntimeError, "No active exception to reraise") : Unwind(exception, isAgain: true);
    }

    /// <summary>HANDLE: from here on an exception is being dealt with. What was before goes to a register.</summary>
    private bool Handle(Op* op)
    {
        // Only what is caught can be kept. Its text may quote anything, and was not paid for by who raised it.
        if (Register(op->A).Ref is ExceptionObject caught)
        {
            int length = caught.Arguments.Items is [{ String: { } text }, ..] ? text.Length : 0;
            Meter.Work(length / 64);
            Meter.Take(caught.Size + StringBytes(length));
        }
        ref Frame frame = ref Frames[Depth];
        Register(op->B) = frame.Handled is { } before ? before : Value.None;
        if (Register(op->A).Ref is ExceptionObject exception) SetHandled(ref frame, exception);
        return true;
    }

    private void SetHandled(ref Frame frame, ExceptionObject? exception)
    {
        if (frame.Handled is null && exception is not null) _handling++;
        if (frame.Handled is not null && exception is null) _handling--;
        frame.Handled = exception;
        frame.IsSpecial = frame.Handled is not null || frame.Generator is not null;
    }

    /// <summary>MATCHES: whether an <c>except</c> is meant.</summary>
    private bool Matches(Op* op)
    {
        ClassObject type = Classes.Of(Register(op->B));
        Value wanted = Register(op->C);
        ReadOnlySpan<Value> classes = wanted.Ref is TupleObject tuple ? tuple.Items : new ReadOnlySpan<Value>(in wanted);
        Meter.Work(classes.Length / 8 * type.Mro.Length);
        bool matches = false;
        foreach (Value one in classes)
        {
            if (one.Ref is not ClassObject @class || !@class.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
                return Throw(ErrorKind.TypeError, "catching classes that do not inherit from BaseException is not allowed");
            matches |= type.IsSubclassOf(@class);
        }
        Register(op->A) = matches;
        return true;
    }
}
