using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Generators and coroutines. While one runs, its registers are a frame as any other; when it yields they go back into the object.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Ends native code: a generator is to go on, and what it yields is the result.</summary>
    /// <param name="generator">Which one.</param>
    /// <param name="sent">What its <c>yield</c> gives.</param>
    /// <param name="exception">What its <c>yield</c> raises instead.</param>
    internal Value ResumeWith(GeneratorObject generator, Value sent, ExceptionObject? exception = null)
    {
        _callee = generator;
        _arguments = [sent];
        _raised = exception;
        Outcome = NativeOutcome.Resumed;
        return default;
    }

    /// <summary>
    /// <c>del name</c>, with what it held as the first argument. CPython counts references and closes a generator with the last;
    /// here the living objects are searched, but only for one that stands within a <c>try</c> or <c>with</c>.
    /// </summary>
    internal Value CloseIfDropped()
    {
        if (Stack[_native.First].Ref is not GeneratorObject { HasStarted: true, IsCompleted: false, IsRunning: false } generator
            || generator.Class != Classes.Generator || HandlerAt(generator.Body, generator.Instruction) is null)
            return Value.None;
        Stack[_native.First] = Value.None;
        return MemoryCounter.Finds(this, item => item == generator) ? Value.None : Defer("close_quietly", generator);
    }

    /// <summary>
    /// Iterators such as <c>filter</c> go on after an exception; generators do not. A generator of the library that stands in for one
    /// has a name that begins with this, and an exception takes it back to its last <c>yield</c>.
    /// </summary>
    private const string ResumablePrefix = "lasting_";

    internal bool IsResumable(GeneratorObject generator) => Program.Modules[generator.Body.Code.Module].IsLibrary
        && generator.Body.Code.Name.StartsWith(ResumablePrefix, StringComparison.Ordinal);

    private bool ResumeRequested(ReturnKind kind)
    {
        var generator = (GeneratorObject)_callee.Ref!;
        if (_raised is not { } exception) return Resume(kind, generator, _arguments[0]);
        // close() is a GeneratorExit that nobody else may see.
        bool closes = exception.Class == Classes.Of(ErrorKind.GeneratorExit) && !_arguments[0].IsBound;
        return ThrowInto(closes ? ReturnKind.Close : kind, generator, exception);
    }

    /// <summary>Lets a generator go on until it yields or ends.</summary>
    private bool Resume(ReturnKind kind, GeneratorObject generator, Value sent)
    {
        if (generator.IsRunning || generator.IsCompleted || !generator.HasStarted && !sent.IsNone)
            return RejectResume(kind, generator);
        if (!Reopen(kind, generator)) return false;
        Op* op = generator.Body.Start + generator.Instruction;
        if (!generator.HasStarted)
        {
            generator.HasStarted = true;
            GoTo(op);
            return false;
        }
        // It stands at the YIELD that it left by, or at the DELEGATE that goes on.
        Register(op->A) = sent;
        GoTo(op->Plain == Opcode.Yield ? op + 1 : op);
        return false;
    }

    private bool RejectResume(ReturnKind kind, GeneratorObject generator)
    {
        if (generator.IsRunning) return Throw(ErrorKind.ValueError, $"{generator.Noun} already executing");
        if (!generator.IsCompleted)
            return Throw(ErrorKind.TypeError, $"can't send non-None value to a just-started {generator.Noun}");
        if (generator.IsCoroutine) return Throw(ErrorKind.RuntimeError, "cannot reuse already awaited coroutine");
        return generator.IsAsynchronous ? ThrowEnd() : FinishGenerator(kind, Value.None);
    }

    private bool ThrowEnd() => Throw(new ExceptionObject(Classes.Of(ErrorKind.StopAsyncIteration)));

    /// <summary>Raises an exception where a generator stands.</summary>
    private bool ThrowInto(ReturnKind kind, GeneratorObject generator, ExceptionObject exception)
    {
        while (true)
        {
            if (generator.IsRunning) return Throw(ErrorKind.ValueError, $"{generator.Noun} already executing");
            if (generator is { IsCompleted: true, IsCoroutine: true }) return RejectResume(kind, generator);
            if (generator.IsCompleted || !generator.HasStarted)
            {
                generator.End();
                return IsExpected(kind, exception, out bool done) ? done : Throw(exception);
            }
            if (!Reopen(kind, generator)) return false;
            GoTo(generator.Body.Start + generator.Instruction);
            // Its context is what the generator itself deals with, not what the thrower does.
            if (Next->Plain != Opcode.Delegate)
                return generator.Handled is null && kind != ReturnKind.Delegate ? Unwind(exception) : Throw(exception);
            // Who yields from another iterator passes on what is thrown.
            Value inner = Register(Next->B);
            if (exception.Class == Classes.Of(ErrorKind.GeneratorExit) && inner.Ref is not AsyncStepObject)
                return Invoke(ReturnKind.Delegate, PreludeFunction("close_and_raise"), [inner, exception]);
            if (inner.Ref is not GeneratorObject { IsCompleted: false } within)
                return FindMember(inner, "throw") is { IsBound: true } method
                    ? Invoke(ReturnKind.Delegate, method, [inner, exception])
                    : Throw(exception);
            (kind, generator) = (ReturnKind.Delegate, within);
        }
    }

    private bool Reopen(ReturnKind kind, GeneratorObject generator)
    {
        int window = Frames[Depth].Top;
        Value[] registers = generator.Registers;
        EnsureStack(window + registers.Length);
        int kept = generator.Body.KeptAt(generator.Instruction);
        Copy(registers.AsSpan(0, kept), Stack.AsSpan(window, kept));
        if (!Push(kind, window, registers.Length)) return false;
        ref Frame frame = ref Frames[Depth];
        frame.Generator = generator;
        frame.IsSpecial = true;
        if (generator.Handled is not null) SetHandled(ref frame, generator.Handled);
        generator.IsRunning = true;
        return true;
    }

    /// <summary>
    /// YIELD: the value goes to whoever let the generator go on. For who awaits the next item of an asynchronous generator that is the
    /// end of waiting.
    /// </summary>
    private bool Yield(Op* op)
    {
        if (!Frames[Depth].Generator!.IsAsynchronous) return YieldOut(Register(op->B));
        Value value = Register(op->B);
        return Continue(FinishGenerator(Suspend(), value));
    }

    /// <summary>The fast path of NEXT: a generator that stands at a YIELD, in no handler, goes on.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool TryResume(GeneratorObject generator, Op* op, long budget)
    {
        if (generator is not { HasStarted: true, IsRunning: false, IsCompleted: false, Handled: null }) return false;
        FunctionBody body = generator.Body;
        Op* at = body.Start + generator.Instruction;
        int window = Frames[Depth].Top;
        int top = window + body.Registers;
        if (at->Plain != Opcode.Yield || Depth + 1 >= PlainFrames || top + Margin > Stack.Length) return false;
        ref Frame frame = ref Frames[++Depth];
        frame.Call = op;
        frame.CallerBase = Base;
        frame.Top = top;
        frame.Kind = ReturnKind.Next;
        frame.IsSpecial = true;
        frame.Generator = generator;
        generator.IsRunning = true;
        Base = window;
        Budget = budget + ((byte*)at - (byte*)op);
        Next = at + 1;
        int kept = body.KeptAt(generator.Instruction);
        Copy(generator.Registers.AsSpan(0, kept), Stack.AsSpan(window, kept));
        Register(at->A) = Value.None;
        return true;
    }

    /// <summary>The fast path of YIELD: to a loop.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool TryYield(Op* op, long budget)
    {
        if (Frames[Depth] is not { Kind: ReturnKind.Next, Generator.IsAsynchronous: false }) return false;
        ref Value item = ref Register(op->B);
        Next = op;
        Budget = budget;
        Suspend();
        FastPaths.Copy(ref Register(Next++->A), ref item);
        return true;
    }

    private bool YieldOut(Value value)
    {
        while (Frames[Depth].Kind == ReturnKind.Delegate) Suspend();
        GeneratorObject generator = Frames[Depth].Generator!;
        ReturnKind kind = Suspend();
        return kind == ReturnKind.Close
            ? Throw(ErrorKind.RuntimeError, $"{generator.Noun} ignored GeneratorExit")
            : Continue(Finish(kind, value));
    }

    /// <summary>Puts the frame that runs back into its generator.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReturnKind Suspend()
    {
        ref Frame frame = ref Frames[Depth];
        GeneratorObject generator = frame.Generator!;
        generator.Instruction = (int)(Next - generator.Body.Start);
        if (generator.Handled != frame.Handled) generator.Handled = frame.Handled;
        generator.IsRunning = false;
        Value[] registers = generator.Registers;
        int kept = generator.Body.KeptAt(generator.Instruction);
        Copy(Stack.AsSpan(Base, kept), registers.AsSpan(0, kept));
        return Pop();
    }

    /// <summary>From one turn to the next most registers hold the same objects, and need no write barrier.</summary>
    /// <remarks>Inlined, its loop has no registers of the processor left (benchmark <c>generators</c>).</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Copy(Span<Value> from, Span<Value> to)
    {
        for (int index = 0; index < from.Length; index++) FastPaths.Copy(ref to[index], ref from[index]);
    }

    /// <summary>A generator has returned: who loops over it is at the end, who called <c>next</c> gets a StopIteration.</summary>
    private bool FinishGenerator(ReturnKind kind, Value result)
    {
        switch (kind)
        {
            case ReturnKind.Next:
                return JumpFrom(Next);
            case ReturnKind.Delegate or ReturnKind.Close:
                Register(Next->A) = result;
                return true;
            default:
                return Throw(result.IsNone
                    ? new ExceptionObject(Classes.Of(ErrorKind.StopIteration))
                    : new ExceptionObject(Classes.Of(ErrorKind.StopIteration), result));
        }
    }

    /// <summary>
    /// DELEGATE: asks the inner iterator for the next item, giving it what was sent; the item is yielded, and the same instruction comes
    /// again.
    /// </summary>
    private bool Delegate(Op* op)
    {
        Value inner = Register(op->B);
        Value sent = Register(op->A);
        if (inner.Ref is GeneratorObject generator) return Resume(ReturnKind.Delegate, generator, sent);
        if (inner.Ref is AsyncStepObject step)
        {
            (Value first, ExceptionObject? exception) = step.TakeFirst(sent);
            return exception is null
                ? Resume(ReturnKind.Delegate, step.Generator, first)
                : ThrowInto(ReturnKind.Delegate, step.Generator, exception);
        }
        if (!sent.IsNone)
            return FindMember(inner, "send") is { IsBound: true } send
                ? Invoke(ReturnKind.Delegate, send, [inner, sent])
                : Complete(ReturnKind.Delegate, RaiseNoAttribute(inner, "send"));
        if (TryNext(inner, out Value item)) return Complete(ReturnKind.Delegate, item);
        if (Outcome != NativeOutcome.Nothing) return Complete(ReturnKind.Delegate, default);
        Register(op->A) = Value.None;
        return true;
    }
}
