using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Exceptions. Raising one searches the handler tables of the active functions and throws no .NET exception. Exceeding
/// a limit is not an exception: it stops the machine without running handlers.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// The number of frames that are handling an exception. If it is zero, there is no context to find.
    /// </summary>
    private int _handling;

    /// <summary>The exception that ended the program, if <see cref="Stopped"/> is Raised.</summary>
    internal ExceptionObject? Uncaught { get; private set; }

    /// <summary>The highest recursion limit that a program can set.</summary>
    internal const int MaxRecursion = 100_000;

    internal int RecursionLimit { get; private set; } = 1000;

    /// <summary>
    /// The last unexpected .NET exception from native code, for diagnostics. The program sees a SystemError.
    /// </summary>
    internal Exception? NativeFault { get; set; }

    private bool Throw(ErrorKind kind, ErrorText message) => Throw(NewError(kind, message.ToString()));

    private bool ThrowMemory() => Throw(ExceptionObject.OutOfMemory());

    /// <summary>Raises an exception at <see cref="Next"/>.</summary>
    /// <returns>Always false: the machine continues at a handler or stops.</returns>
    internal bool Throw(ExceptionObject exception)
    {
        if (exception.Traceback.Count == 0)
            LastRaised = exception.Class.Name;
        if (Handled is { } handled && handled != exception)
        {
            // If the exception is already in the context chain, cut the chain there to avoid a cycle. A half-speed
            // pointer detects cycles that the program created itself.
            ExceptionObject one = handled,
                slow = handled;
            for (int step = 0; one.Context is { } next && next != slow && next != exception; one = next, step++)
            {
                Meter.Work(1);
                if (step % 2 == 1)
                    slow = slow.Context!;
            }
            if (one.Context == exception)
                one.Context = null;
            exception.Context = handled;
        }
        return Unwind(exception);
    }

    /// <summary>Whether the program has ended with a MemoryError that came from its memory limit.</summary>
    public bool IsOutOfMemory => Uncaught is { IsMemoryLimit: true };

    /// <summary>Whether an uncaught KeyboardInterrupt ended the program.</summary>
    public bool WasInterrupted => Uncaught?.Class == Classes.Of(ErrorKind.KeyboardInterrupt);

    /// <summary>
    /// Whether the program's own <c>sys.excepthook</c> has already reported the exception that ended it.
    /// </summary>
    public bool WasReportedByExceptHook =>
        Report.IsBound
        && ModuleOf("sys") is { } sys
        && FindInModule(sys, "excepthook") is { IsBound: true, IsNone: false } hook
        && !(hook.Ref is FunctionObject function && Program.Modules[function.Code.Module].IsLibrary);

    internal void Interrupt()
    {
        (Request, HasPending, Stopped) = (default, false, Execution.Stop.OutOfFuel);
        Throw(new ExceptionObject(Classes.Of(ErrorKind.KeyboardInterrupt)));
    }

    /// <summary>The exception being handled in this frame or a caller.</summary>
    internal ExceptionObject? Handled
    {
        get
        {
            if (_handling == 0)
                return null;
            int depth = Depth;
            while (Frames[depth].Handled is null)
                if ((Depth - --depth) % 16 == 0)
                    Meter.Work(1);
            return Frames[depth].Handled;
        }
    }

    /// <summary>Pops frames until one has a handler for its current instruction.</summary>
    /// <param name="isAgain">Whether this is a re-raise, so the traceback already contains the current frame.</param>
    private bool Unwind(ExceptionObject exception, bool isAgain = false)
    {
        if (_givenCount != 0)
            ReleaseArguments();
        if (!MayBeCaught(exception))
            return EndWithUncaught(exception, isAgain);
        while (Depth > 0)
        {
            Meter.Work(1);
            FunctionBody body = Function;
            int instruction = (int)(Next - body.Start);
            if (!isAgain)
                Trace(exception, body, instruction);
            isAgain = false;
            if (HandlerAt(body, instruction) is { } range)
            {
                Frames[Depth].FirstMoved = 0;
                RegisterOf(Depth, range.Register) = exception;
                GoTo(body.Start + range.Handler);
                return false;
            }
            if (Frames[Depth].Generator is { } lasting && IsResumable(lasting))
                (lasting.IsRunning, lasting.HasStarted) = (false, lasting.Instruction > 0);
            else if (Frames[Depth].Generator is { } generator)
            {
                generator.End();
                ErrorKind end =
                    generator.IsAsynchronous && exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopAsyncIteration))
                        ? ErrorKind.StopAsyncIteration
                        : ErrorKind.StopIteration;
                if (exception.Class.IsSubclassOf(Classes.Of(end)))
                {
                    ErrorText message = $"{generator.Noun} raised {end}";
                    exception = new ExceptionObject(Classes.Of(ErrorKind.RuntimeError), message.ToString())
                    {
                        Cause = exception,
                        Context = exception,
                        SuppressContext = true,
                    };
                }
            }
            if (IsEnding(Depth))
                return EndWithUncaught(exception, isAgain: true);
            // A failed import can be retried.
            if (Frames[Depth].Kind == ReturnKind.Module && Program.Modules[body.Code.Module].Main == body.Number)
                Modules[body.Code.Module] = null;
            if (IsExpected(Pop(), exception, out bool done))
                return Continue(done);
        }
        return EndWithUncaught(exception);
    }

    /// <summary>
    /// Adds a frame to a traceback. A program can keep an exception that no handler receives, such as one that ends a
    /// loop.
    /// </summary>
    [Amortized("It adds one entry, and charges for it.")]
    private void Trace(ExceptionObject exception, FunctionBody body, int instruction)
    {
        Meter.Receive(ExceptionObject.EntryBytes);
        exception.Traceback.Add(new TracebackEntry(body.Number, instruction));
    }

    private HandlerRange? HandlerAt(FunctionBody body, int instruction)
    {
        Meter.Work(body.Code.Handlers.Length / 32);
        foreach (HandlerRange range in body.Code.Handlers)
            if (instruction >= range.First && instruction < range.End)
                return range;
        return null;
    }

    /// <summary>
    /// Whether any frame might catch the exception. If not, the frames are kept so that the traceback can show their
    /// values.
    /// </summary>
    private bool MayBeCaught(ExceptionObject exception)
    {
        Op* at = Next;
        bool isEnd =
            exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration))
            || exception.Class == Classes.Of(ErrorKind.GeneratorExit);
        for (int depth = Depth; depth > 0; at = Frames[depth--].Call)
        {
            Meter.Work(1);
            FunctionBody body = Program.FunctionAt(at);
            if (HandlerAt(body, (int)(at - body.Start)) is not null)
                return true;
            if (IsEnding(depth))
                return false;
            if (
                isEnd && Frames[depth].Kind is ReturnKind.Next or ReturnKind.Delegate or ReturnKind.Close
                || Frames[depth].Generator is not null
                || Frames[depth].Kind == ReturnKind.Module
            )
                return true;
        }
        return false;
    }

    /// <summary>
    /// Whether a frame describes the program's end. The frames below it are kept only for their values, and catch
    /// nothing.
    /// </summary>
    private bool IsEnding(int depth) => Frames[depth].Kind is ReturnKind.Report or ReturnKind.Exit;

    /// <summary>Ends the program with an uncaught exception, after letting the program describe it.</summary>
    private bool EndWithUncaught(ExceptionObject exception, bool isAgain = false)
    {
        Meter.Work(Depth);
        Op* at = Next;
        for (int depth = Depth; depth > 0; at = Frames[depth--].Call)
        {
            FunctionBody body = Program.FunctionAt(at);
            if (!isAgain)
                Trace(exception, body, (int)(at - body.Start));
            isAgain = false;
        }
        if (exception.Class.IsSubclassOf(Classes.Of(ErrorKind.SystemExit)))
            return Exit(exception);
        if (Uncaught is null && HasPrelude(ReportFunction))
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
        if (HasPrelude(ReportFunction))
            LimitRecursion(RecursionLimit - ReportDepth);
        Report = report;
        Stopped = Execution.Stop.Raised;
        return false;
    }

    /// <summary>
    /// Handles the argument of <c>sys.exit</c>: nothing, an exit code, or a message for standard error.
    /// </summary>
    private bool Exit(ExceptionObject exception)
    {
        // This is how a host tells an exit from a return, and it must not see the result of an earlier call.
        Result = default;
        Value code = exception.Arguments.Count > 0 ? PlainData.Unwrap(exception.Arguments[0]) : Value.None;
        if (!code.IsNone && !code.IsIntegral)
            return Invoke(ReturnKind.Exit, BuiltIn("str"), [code]);
        ExitCode = (int)code.Bits;
        Stopped = Execution.Stop.Halted;
        return false;
    }

    /// <summary>The code that the program exited with, or 0.</summary>
    internal int ExitCode { get; private set; }

    /// <summary>
    /// The prelude function that receives the uncaught exception before the program ends. Its result becomes
    /// <see cref="Report"/>.
    /// </summary>
    private const string ReportFunction = "report_uncaught";

    /// <summary>Extra call depth for the report function, because the exception might be a RecursionError.</summary>
    private const int ReportDepth = 50;

    /// <summary>The program's own description of its uncaught exception, or an unbound value.</summary>
    internal Value Report { get; private set; }

    /// <summary>
    /// Whether the calling instruction treats the exception as a normal result, such as the end of an iterator.
    /// </summary>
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
            case ReturnKind.Close
                when exception.Class == Classes.Of(ErrorKind.GeneratorExit)
                    || exception.Class == Classes.Of(ErrorKind.StopIteration):
                done = Finish(ReturnKind.Store, exception.Arguments.Count > 0 ? exception.Arguments[0] : Value.None);
                return true;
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
        // The limit is not checked while frames are unwound, and a loop might allocate nothing else.
        Meter.TakeWithoutFuel(ExceptionObject.EntryBytes);
        if (op->C == 1)
            (exception.Cause, exception.SuppressContext) = (null, true);
        if (op->B == Op.NoRegister)
            return Throw(exception);
        Value cause = Register(op->B);
        if (cause.Ref is ClassObject type && type.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
        {
            if (!type.IsBuiltIn && HasPrelude("raise_from_new"))
                return Invoke(ReturnKind.Discard, PreludeFunction("raise_from_new"), [exception, type]);
            cause = Meter.TakeObject(new ExceptionObject(type));
        }
        if (!cause.IsNone && cause.Ref is not ExceptionObject)
            return Throw(ErrorKind.TypeError, "exception causes must derive from BaseException");
        exception.Cause = cause.Ref as ExceptionObject;
        exception.SuppressContext = true;
        return Throw(exception);
    }

    /// <summary>RERAISE: continues propagating an exception as if it had not been caught.</summary>
    private bool Reraise(Op* op)
    {
        // None means that the `finally` block was entered without an exception.
        if (op->A != Op.NoRegister && Register(op->A).IsNone)
            return true;
        ExceptionObject? exception = op->A == Op.NoRegister ? Handled : Register(op->A).Ref as ExceptionObject;
        return exception is null
            ? Throw(ErrorKind.RuntimeError, "No active exception to reraise")
            : Unwind(exception, isAgain: true);
    }

    /// <summary>HANDLE: starts handling an exception and saves the previous one in a register.</summary>
    private bool Handle(Op* op)
    {
        // Only a caught exception can be retained. Its message can quote anything and was not charged when it was
        // raised.
        if (Register(op->A).Ref is ExceptionObject caught)
        {
            int length = caught.Arguments.Items is [{ String: { } text }, ..] ? text.Length : 0;
            Meter.Work(length / 64);
            Meter.Take(
                ExceptionObject.Bytes + ExceptionObject.EntryBytes * caught.TakeUnchargedEntries() + StringBytes(length)
            );
            Meter.TakeWithoutFuel(
                TupleObject.BytesFor(Math.Min(caught.Arguments.Count, FreeArguments)) + (caught.Details?.Size ?? 0)
            );
        }
        ref Frame frame = ref Frames[Depth];
        Register(op->B) = frame.Handled is { } before ? before : Value.None;
        if (Register(op->A).Ref is ExceptionObject exception)
            SetHandled(ref frame, exception);
        return true;
    }

    private void SetHandled(ref Frame frame, ExceptionObject? exception)
    {
        if (frame.Handled is null && exception is not null)
            _handling++;
        if (frame.Handled is not null && exception is null)
            _handling--;
        frame.Handled = exception;
        frame.IsSpecial = frame.Handled is not null || frame.Generator is not null;
    }

    /// <summary>MATCHES: tests an <c>except</c> clause.</summary>
    private bool Matches(Op* op)
    {
        ClassObject type = Classes.Of(Register(op->B));
        Value wanted = Register(op->C);
        ReadOnlySpan<Value> classes = wanted.Ref is TupleObject tuple
            ? tuple.Items
            : new ReadOnlySpan<Value>(in wanted);
        Meter.Work(classes.Length / 8 * 4);
        bool matches = false;
        foreach (Value one in classes)
        {
            if (one.Ref is not ClassObject @class || !@class.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
                return Throw(
                    ErrorKind.TypeError,
                    "catching classes that do not inherit from BaseException is not allowed"
                );
            Meter.Work((type.Mro.Length + @class.Mro.Length) / 32);
            matches |= type.IsSubclassOf(@class);
        }
        Register(op->A) = matches;
        return true;
    }
}
