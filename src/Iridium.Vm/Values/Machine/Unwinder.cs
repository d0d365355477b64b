namespace Iridium.Vm.Values;

/// <summary>
/// Raises and handles a program's exceptions. It searches the handler tables of the active functions, and throws no
/// .NET exception. Exceeding a limit is not an exception: it stops the machine without running handlers.
/// </summary>
internal sealed unsafe class Unwinder(ValueMachine machine)
{
    /// <summary>
    /// The prelude function that receives the uncaught exception before the program ends. Its result becomes
    /// <see cref="Report"/>.
    /// </summary>
    private const string ReportFunction = "report_uncaught";

    /// <summary>Extra call depth for the report function, because the exception might be a RecursionError.</summary>
    public const int ReportDepth = 50;

    /// <summary>
    /// The number of frames that are handling an exception. If it is zero, there is no context to find.
    /// </summary>
    public int HandlingFrames;

    private Meter Meter => machine.Meter;

    private ProgramCode Program => machine.Program;

    /// <summary>The exception that ended the program, if <see cref="ValueMachine.Stopped"/> is Raised.</summary>
    public ExceptionObject? Uncaught;

    /// <summary>The exception being handled in this frame or a caller.</summary>
    public ExceptionObject? Handled
    {
        get
        {
            if (HandlingFrames == 0)
                return null;
            int depth = machine.Stack.Depth;
            while (machine.Stack.Frames[depth].Handled is null)
            {
                depth--;
                if ((machine.Stack.Depth - depth) % 16 == 0)
                    Meter.Work(1);
            }
            return machine.Stack.Frames[depth].Handled;
        }
    }

    /// <summary>The code that the program exited with, or 0.</summary>
    public int ExitCode;

    /// <summary>The program's own description of its uncaught exception, or an unbound value.</summary>
    public Value Report;

    public bool IsReporting =>
        Array.FindIndex(machine.Stack.Frames, 0, machine.Stack.Depth + 1, static frame =>
            frame.Kind == ReturnKind.Report
        ) >= 0;

    /// <summary>
    /// The class name of the latest exception that was raised for the first time. It is for debuggers, and is not part
    /// of a snapshot.
    /// </summary>
    /// <remarks>The class itself would keep its members alive without being counted.</remarks>
    public string? LastRaised { get; set; }

    /// <summary>Whether the memory limit has caused an exception, caught or not. No snapshot has it.</summary>
    public bool HasRaisedMemoryLimit { get; private set; }

    /// <summary>Raises an exception at <see cref="ValueMachine.Next"/>.</summary>
    /// <returns>Always false: the machine continues at a handler or stops.</returns>
    public bool Throw(ExceptionObject exception)
    {
        if (exception.Traceback.Count == 0)
            LastRaised = exception.Class.Name;
        HasRaisedMemoryLimit |= exception.IsMemoryLimit;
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

    /// <summary>Pops frames until one has a handler for its current instruction.</summary>
    /// <param name="isAgain">Whether this is a re-raise, so the traceback already contains the current frame.</param>
    public bool Unwind(ExceptionObject exception, bool isAgain = false)
    {
        if (!MayBeCaught(exception))
            return EndWithUncaught(exception, isAgain);
        while (machine.Stack.Depth > 0)
        {
            Meter.Work(1);
            FunctionBody body = machine.Function;
            int instruction = (int)(machine.Next - body.Start);
            if (!isAgain)
                Trace(exception, body, instruction);
            isAgain = false;
            if (HandlerAt(body, instruction) is { } range)
            {
                machine.Stack.Current.FirstMoved = 0;
                machine.Stack.RegisterOf(machine.Stack.Depth, range.Register) = exception;
                machine.GoTo(body.Start + range.Handler);
                return false;
            }
            if (machine.Stack.Current.Generator is { } lasting && Generators.IsResumable(machine, lasting))
            {
                lasting.IsRunning = false;
                lasting.HasStarted = lasting.Instruction > 0;
            }
            else if (machine.Stack.Current.Generator is { } generator)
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
            if (IsEnding(machine.Stack.Depth))
                return EndWithUncaught(exception, isAgain: true);
            // A failed import can be retried.
            bool isImporting =
                machine.Stack.Current.Kind == ReturnKind.Module
                && Program.Modules[body.Code.Module].Main == body.Number;
            if (isImporting)
                machine.Modules.All[body.Code.Module] = null;
            if (IsExpected(Calls.Pop(machine), exception, out bool done))
                return machine.Continue(done);
        }
        return EndWithUncaught(exception);
    }

    /// <summary>
    /// Adds a frame to a traceback. A program can keep an exception that no handler receives, such as one that ends a
    /// loop.
    /// </summary>
    [Bounded("It adds one entry, and charges for it.")]
    private void Trace(ExceptionObject exception, FunctionBody body, int instruction)
    {
        Meter.Receive(ExceptionObject.EntryBytes);
        exception.Traceback.Add(new TracebackEntry(body.Number, instruction));
    }

    public HandlerRange? HandlerAt(FunctionBody body, int instruction)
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
        Op* at = machine.Next;
        bool isEnd =
            exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration))
            || exception.Class == Classes.Of(ErrorKind.GeneratorExit);
        for (int depth = machine.Stack.Depth; depth > 0; at = machine.Stack.Frames[depth--].Call)
        {
            Meter.Work(1);
            FunctionBody body = Program.FunctionAt(at);
            if (HandlerAt(body, (int)(at - body.Start)) is not null)
                return true;
            if (IsEnding(depth))
                return false;
            ReturnKind kind = machine.Stack.Frames[depth].Kind;
            bool endsIteration = isEnd && kind is ReturnKind.Next or ReturnKind.Delegate or ReturnKind.Close;
            if (endsIteration || machine.Stack.Frames[depth].Generator is not null || kind == ReturnKind.Module)
                return true;
        }
        return false;
    }

    /// <summary>
    /// Whether a frame describes the program's end. The frames below it are kept only for their values, and catch
    /// nothing.
    /// </summary>
    public bool IsEnding(int depth) => machine.Stack.Frames[depth].Kind is ReturnKind.Report or ReturnKind.Exit;

    /// <summary>Ends the program with an uncaught exception, after letting the program describe it.</summary>
    private bool EndWithUncaught(ExceptionObject exception, bool isAgain = false)
    {
        Meter.Work(machine.Stack.Depth);
        Op* at = machine.Next;
        for (int depth = machine.Stack.Depth; depth > 0; at = machine.Stack.Frames[depth--].Call)
        {
            FunctionBody body = Program.FunctionAt(at);
            if (!isAgain)
                Trace(exception, body, (int)(at - body.Start));
            isAgain = false;
        }
        if (exception.Class.IsSubclassOf(Classes.Of(ErrorKind.SystemExit)))
            return Exit(exception);
        if (Uncaught is null && machine.Prelude.Has(ReportFunction))
        {
            Uncaught = exception;
            Recursion.SetLimit(machine, machine.Stack.RecursionLimit + ReportDepth);
            return machine.CallPrelude(ReturnKind.Report, ReportFunction, exception);
        }
        Uncaught ??= exception;
        return FinishReport(default);
    }

    public bool FinishReport(Value report)
    {
        if (machine.Prelude.Has(ReportFunction))
            Recursion.SetLimit(machine, machine.Stack.RecursionLimit - ReportDepth);
        Report = report;
        machine.Stopped = Execution.Stop.Raised;
        return false;
    }

    /// <summary>
    /// Handles the argument of <c>sys.exit</c>: nothing, an exit code, or a message for standard error.
    /// </summary>
    private bool Exit(ExceptionObject exception)
    {
        // This is how a host tells an exit from a return, and it must not see the result of an earlier call.
        machine.Result = default;
        Value code = exception.Arguments.Count > 0 ? PlainData.Unwrap(exception.Arguments[0]) : Value.None;
        if (!code.IsNone && !code.IsIntegral)
            return Calls.Invoke(machine, ReturnKind.Exit, machine.BuiltIn("str"), [code]);
        ExitCode = (int)code.Bits;
        machine.Stopped = Execution.Stop.Halted;
        return false;
    }

    /// <summary>
    /// Whether the calling instruction treats the exception as a normal result, such as the end of an iterator.
    /// </summary>
    public bool IsExpected(ReturnKind kind, ExceptionObject exception, out bool done)
    {
        done = false;
        switch (kind)
        {
            case ReturnKind.Next when exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration)):
                done = machine.JumpFrom(machine.Next);
                return true;
            case ReturnKind.Delegate when exception.Class.IsSubclassOf(Classes.Of(ErrorKind.StopIteration)):
                machine.Register(machine.Next->A) = exception.Arguments.Count > 0 ? exception.Arguments[0] : Value.None;
                return done = true;
            case ReturnKind.Close
                when exception.Class == Classes.Of(ErrorKind.GeneratorExit)
                    || exception.Class == Classes.Of(ErrorKind.StopIteration):
                done = Results.Finish(
                    machine,
                    ReturnKind.Store,
                    exception.Arguments.Count > 0 ? exception.Arguments[0] : Value.None
                );
                return true;
            default:
                return false;
        }
    }

    /// <summary>RAISE.</summary>
    public bool Raise(Op* op)
    {
        Value what = machine.Register(op->A);
        return what.Ref is ClassObject type && type.IsSubclassOf(Classes.Of(ErrorKind.BaseException))
            ? Calls.Invoke(machine, ReturnKind.Raise, what, [])
            : ThrowFrom(op, what);
    }

    public bool ThrowFrom(Op* op, Value what)
    {
        if (what.Ref is not ExceptionObject exception)
            return machine.Throw(ErrorKind.TypeError, "exceptions must derive from BaseException");
        // The limit is not checked while frames are unwound, and a loop might allocate nothing else.
        Meter.TakeWithoutFuel(ExceptionObject.EntryBytes);
        if (op->C == 1)
        {
            exception.Cause = null;
            exception.SuppressContext = true;
        }
        if (op->B == Op.NoRegister)
            return Throw(exception);
        Value cause = machine.Register(op->B);
        if (cause.Ref is ClassObject type && type.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
        {
            if (!type.IsBuiltIn && machine.Prelude.Has("raise_from_new"))
                return machine.CallPrelude(ReturnKind.Discard, "raise_from_new", exception, type);
            cause = Meter.TakeObject(new ExceptionObject(type));
        }
        if (!cause.IsNone && cause.Ref is not ExceptionObject)
            return machine.Throw(ErrorKind.TypeError, "exception causes must derive from BaseException");
        exception.Cause = cause.Ref as ExceptionObject;
        exception.SuppressContext = true;
        return Throw(exception);
    }

    /// <summary>RERAISE: continues propagating an exception as if it had not been caught.</summary>
    public bool Reraise(Op* op)
    {
        // None means that the `finally` block was entered without an exception.
        if (op->A != Op.NoRegister && machine.Register(op->A).IsNone)
            return true;
        ExceptionObject? exception = op->A == Op.NoRegister ? Handled : machine.Register(op->A).Ref as ExceptionObject;
        return exception is null
            ? machine.Throw(ErrorKind.RuntimeError, "No active exception to reraise")
            : Unwind(exception, isAgain: true);
    }

    /// <summary>HANDLE: starts handling an exception and saves the previous one in a register.</summary>
    public bool Handle(Op* op)
    {
        // Only a caught exception can be retained. Its message can quote anything and was not charged when it was
        // raised.
        if (machine.Register(op->A).Ref is ExceptionObject caught)
        {
            int length = caught.Arguments.Items is [{ String: { } text }, ..] ? text.Length : 0;
            Meter.Work(length / 64);
            Meter.Take(
                ExceptionObject.Bytes
                    + ExceptionObject.EntryBytes * caught.TakeUnchargedEntries()
                    + ValueMachine.StringBytes(length)
            );
            Meter.TakeWithoutFuel(
                TupleObject.BytesFor(Math.Min(caught.Arguments.Count, 8)) + (caught.Details?.Size ?? 0)
            );
        }
        ref Frame frame = ref machine.Stack.Current;
        machine.Register(op->B) = frame.Handled is { } before ? before : Value.None;
        if (machine.Register(op->A).Ref is ExceptionObject exception)
            SetHandled(ref frame, exception);
        return true;
    }

    public void SetHandled(ref Frame frame, ExceptionObject? exception)
    {
        if (frame.Handled is null && exception is not null)
            HandlingFrames++;
        if (frame.Handled is not null && exception is null)
            HandlingFrames--;
        frame.Handled = exception;
        frame.IsSpecial = frame.Handled is not null || frame.Generator is not null;
    }

    /// <summary>MATCHES: tests an <c>except</c> clause.</summary>
    public bool Matches(Op* op)
    {
        ClassObject type = Classes.Of(machine.Register(op->B));
        Value wanted = machine.Register(op->C);
        ReadOnlySpan<Value> classes = wanted.Ref is TupleObject tuple
            ? tuple.Items
            : new ReadOnlySpan<Value>(in wanted);
        Meter.Work(classes.Length / 8 * 4);
        bool matches = false;
        foreach (Value one in classes)
        {
            if (one.Ref is not ClassObject @class || !@class.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
                return machine.Throw(
                    ErrorKind.TypeError,
                    "catching classes that do not inherit from BaseException is not allowed"
                );
            matches |= type.IsSubclassOf(@class);
        }
        machine.Register(op->A) = matches;
        return true;
    }
}
