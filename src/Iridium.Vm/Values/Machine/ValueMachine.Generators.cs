using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Generators and coroutines. A running generator has an ordinary frame, but its registers stay in the object, so
/// resuming and suspending it copies nothing. See <see cref="Frame.InPlace"/>.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Completes a native call by resuming a generator. The yielded value becomes the result.</summary>
    /// <param name="generator">The generator to resume.</param>
    /// <param name="sent">The value of its <c>yield</c> expression.</param>
    /// <param name="exception">The exception to raise at the <c>yield</c> instead.</param>
    internal Value ResumeWith(GeneratorObject generator, Value sent, ExceptionObject? exception = null)
    {
        _callee = generator;
        _arguments = [sent];
        _raised = exception;
        Outcome = NativeOutcome.Resumed;
        return default;
    }

    /// <summary>
    /// Implements <c>del name</c>, with the old value as the argument. CPython closes a generator when its
    /// reference count drops to zero. This method searches the live objects instead, but only for a generator suspended
    /// inside <c>try</c> or <c>with</c>.
    /// </summary>
    internal Value CloseIfDropped(ref Value argument)
    {
        if (argument.Ref is not GeneratorObject { HasStarted: true, IsCompleted: false, IsRunning: false } generator)
            return Value.None;
        if (generator.Class != Classes.Generator || Exceptions.HandlerAt(generator.Body, generator.Instruction) is null)
            return Value.None;
        argument = Value.None;
        return GeneratorSearch.Finds(this, item => item == generator) == false
            ? Defer("close_quietly", generator)
            : Value.None;
    }

    /// <summary>
    /// Iterators such as <c>filter</c> survive an exception, but generators do not. A library generator that implements
    /// such an iterator has this name prefix, and an exception rewinds it to its last <c>yield</c>.
    /// </summary>
    internal const string ResumablePrefix = "lasting_";

    internal bool IsResumable(GeneratorObject generator) =>
        generator.Body.MayRewind && Program.Modules[generator.Body.Code.Module].IsLibrary;

    private bool ResumeRequested(ReturnKind kind)
    {
        var generator = (GeneratorObject)_callee.Ref!;
        if (_raised is not { } exception)
            return Resume(kind, generator, _arguments[0]);
        // close() raises a GeneratorExit that must not propagate to the caller.
        bool closes = exception.Class == Classes.Of(ErrorKind.GeneratorExit) && !_arguments[0].IsBound;
        // Close stores its result, so any other use of it needs a frame in between.
        if (closes && kind != ReturnKind.Store && Prelude.Has("call_special"))
            return Invoke(kind, Prelude.Get("call_special"), ["close", generator]);
        // The frame that is current afterwards can be that of any generator in a chain of `yield from`.
        return Continue(ThrowInto(closes ? ReturnKind.Close : kind, generator, exception));
    }

    /// <summary>Resumes a generator until it yields or completes.</summary>
    private bool Resume(ReturnKind kind, GeneratorObject generator, Value sent)
    {
        bool isSentTooEarly = !generator.HasStarted && !sent.IsNone;
        if (generator.IsRunning || generator.IsCompleted || isSentTooEarly)
            return RejectResume(kind, generator);
        if (!Reopen(kind, generator))
            return false;
        Op* op = generator.Position;
        if (!generator.HasStarted)
        {
            generator.HasStarted = true;
            GoTo(op);
            return false;
        }
        // The generator is at the YIELD that suspended it, or at a DELEGATE in progress.
        Register(op->A) = sent;
        GoTo(op->Plain == Opcode.Yield ? op + 1 : op);
        return false;
    }

    private bool RejectResume(ReturnKind kind, GeneratorObject generator)
    {
        if (generator.IsRunning)
            return Throw(ErrorKind.ValueError, $"{generator.Noun} already executing");
        if (!generator.IsCompleted)
            return Throw(ErrorKind.TypeError, $"can't send non-None value to a just-started {generator.Noun}");
        if (generator.IsCoroutine)
            return Throw(ErrorKind.RuntimeError, "cannot reuse already awaited coroutine");
        return generator.IsAsynchronous ? ThrowEnd() : FinishGenerator(kind, Value.None);
    }

    private bool ThrowEnd() => Exceptions.Throw(new ExceptionObject(Classes.Of(ErrorKind.StopAsyncIteration)));

    /// <summary>Raises an exception at a generator's suspension point.</summary>
    /// <returns>Whether the instruction at <see cref="Next"/>, which need not be the caller's, is complete.</returns>
    [Amortized("GoTo charges an instruction for each level.")]
    private bool ThrowInto(ReturnKind kind, GeneratorObject generator, ExceptionObject exception)
    {
        while (true)
        {
            if (generator.IsRunning)
                return Throw(ErrorKind.ValueError, $"{generator.Noun} already executing");
            if (generator is { IsCompleted: true, IsCoroutine: true })
                return RejectResume(kind, generator);
            if (generator.IsCompleted || !generator.HasStarted)
            {
                generator.End();
                return Exceptions.IsExpected(kind, exception, out bool done) ? done : Exceptions.Throw(exception);
            }
            if (!Reopen(kind, generator))
                return false;
            GoTo(generator.Position);
            // The context is the exception that the generator is handling, not the thrower's.
            if (Next->Plain != Opcode.Delegate)
                return generator.Handled is null && kind != ReturnKind.Delegate
                    ? Exceptions.Unwind(exception)
                    : Exceptions.Throw(exception);
            // `yield from` forwards the exception to the inner iterator.
            Value inner = Register(Next->B);
            if (exception.Class == Classes.Of(ErrorKind.GeneratorExit) && inner.Ref is not AsyncStepObject)
                return Invoke(ReturnKind.Delegate, Prelude.Get("close_and_raise"), [inner, exception]);
            if (inner.Ref is AsyncStepObject { IsInFlight: true } step)
                inner = step.Generator;
            else if (inner.Ref is not GeneratorObject { IsCompleted: false, ActsAsIterator: false })
            {
                if (Members.FindMember(inner, "throw") is not { IsBound: true } method)
                    return Exceptions.Throw(exception);
                // A native method can lead back here without a frame.
                using Meter.NestingScope scope = Meter.Nest(LevelsOfCall);
                return Invoke(ReturnKind.Delegate, method, [inner, exception]);
            }
            kind = ReturnKind.Delegate;
            generator = (GeneratorObject)inner.Ref!;
        }
    }

    private bool Reopen(ReturnKind kind, GeneratorObject generator)
    {
        int window = Frames[Depth].Top;
        Meter.Debt += generator.Body.ResumeFuel;
        EnsureStack(window + generator.Body.Registers);
        if (!Push(kind, window, generator.Body.Registers))
            return false;
        ref Frame frame = ref Frames[Depth];
        Attach(ref frame, generator);
        if (generator.Handled is not null)
            Exceptions.SetHandled(ref frame, generator.Handled);
        return true;
    }

    /// <summary>Makes the frame that has just been pushed run a generator.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Attach(ref Frame frame, GeneratorObject generator)
    {
        frame.Generator = generator;
        frame.IsSpecial = true;
        generator.IsRunning = true;
        // The registers of the last yield are the state that an exception rewinds to.
        if (generator.Body.MayRewind)
            CopyKept(generator, Stack.AsSpan(Base), generator.Registers);
        else
            frame.InPlace = generator.Registers;
    }

    /// <summary>
    /// YIELD: passes the value to the resumer. For an asynchronous generator, this completes the await of the next
    /// item.
    /// </summary>
    private bool Yield(Op* op)
    {
        if (!Frames[Depth].Generator!.IsAsynchronous)
            return YieldOut(Register(op->B));
        Value value = Register(op->B);
        return Continue(FinishGenerator(Suspend(), value));
    }

    /// <summary>The fast path of NEXT: starts a generator, or resumes one that is not handling an exception.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    [Amortized("TryReopen charges an instruction for each level, and the loop ends with the slice.")]
    internal bool TryResume(GeneratorObject generator, Op* op, long budget)
    {
        if (!TryReopen(ReturnKind.Next, generator, op, budget))
            return false;
        // Each level of `yield from` would do the same as its next instruction, unless the slice ends first.
        while (Next->Plain == Opcode.Delegate && Budget > (long)Next && Register(Next->A).IsNone)
            if (
                Register(Next->B).Ref is not GeneratorObject inner
                || !TryReopen(ReturnKind.Delegate, inner, Next, Budget)
            )
                break;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryReopen(ReturnKind kind, GeneratorObject generator, Op* op, long budget)
    {
        if (generator is not { IsRunning: false, IsCompleted: false, Handled: null })
            return false;
        FunctionBody body = generator.Body;
        int depth = Depth + 1;
        if (depth >= PlainFrames || body.ResumeFuel != 0)
            return false;
        ref Frame frame = ref Frames[depth];
        int window = Frames[Depth].Top;
        int top = window + body.Registers;
        if (top + Margin > Stack.Length)
            return false;
        frame.Call = op;
        frame.CallerBase = Base;
        frame.Top = top;
        frame.Kind = kind;
        Base = window;
        Depth = depth;
        Attach(ref frame, generator);
        Next = ResumptionOf(generator, RegistersOf(ref frame, window));
        Budget = budget + ((byte*)Next - (byte*)op) - Op.Bytes;
        return true;
    }

    /// <summary>
    /// Sends None to a generator whose registers are in a frame, and returns the instruction at which it continues.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Op* ResumptionOf(GeneratorObject generator, Span<Value> registers)
    {
        Op* at = generator.Position;
        bool isSuspended = generator.HasStarted && at->Plain is Opcode.Yield or Opcode.Delegate;
        generator.HasStarted = true;
        if (isSuspended)
            registers[at->A / Op.Bytes] = Value.None;
        // DELEGATE is executed again for each item.
        return isSuspended && at->Plain == Opcode.Yield ? at + 1 : at;
    }

    /// <summary>
    /// YIELD without suspending, if the resumer is a <see cref="LoopBody"/> that can take the item on its fast path.
    /// </summary>
    /// <param name="r">The generator's registers.</param>
    /// <param name="op">The YIELD.</param>
    /// <param name="budget">The slice must not end before the generator would have been resumed.</param>
    /// <returns>
    /// The fuel of the loop's instructions, scaled by <see cref="Op.Bytes"/>, or 0 if nothing has been done.
    /// </returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int TryYieldInPlace(ref Value r, Op* op, long budget)
    {
        ref Frame frame = ref Frames[Depth];
        return frame.Kind == ReturnKind.Next && (LoopBody)frame.Call->C != LoopBody.Other
            ? YieldInPlace(ref frame, ref r, op, budget)
            : 0;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int YieldInPlace(ref Frame frame, ref Value r, Op* op, long budget)
    {
        Op* loop = frame.Call;
        if (budget - loop->E <= (long)(op + 1) || frame.Handled is not null)
            return 0;
        if (frame.Generator is not { Body.MayYieldInPlace: true, Handled: null } generator)
            return 0;
        Value* locals = Frames[Depth - 1].Locals;
        Span<Value> caller = RegistersOf(ref Frames[Depth - 1], frame.CallerBase);
        if (caller[loop->B / Op.Bytes].Ref != generator)
            return 0;
        ref Value item = ref caller[loop->A / Op.Bytes];
        // If the body declines, the regular YIELD stores the same item.
        if (locals is null)
            FastPaths.Copy(ref item, ref FastPaths.At(ref r, op->B));
        else
            Locals.Store(locals + loop->A / Op.Bytes, FastPaths.At(ref r, op->B));
        bool isDone = (LoopBody)loop->C switch
        {
            LoopBody.Append => caller[loop[1].A / Op.Bytes].Ref is ListObject list
                && FastPaths.TryAppend(this, list, ref item),
            LoopBody.Add => FastPaths.Add(ref caller[loop[1].A / Op.Bytes], ref caller[loop[1].B / Op.Bytes], ref item),
            var test => FastPaths.Truth(ref item) == (test == LoopBody.WhileTrue ? 1 : 0),
        };
        if (!isDone)
            return 0;
        generator.Instruction = (int)(op - generator.Body.Start);
        FastPaths.At(ref r, op->A) = Value.None;
        return loop->E;
    }

    /// <summary>
    /// The fast path of YIELD, when the resumer is a loop or <c>next</c>, directly or through <c>yield from</c>.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    [Amortized("It suspends every frame that it passes, and resuming each has cost an instruction.")]
    internal bool TryYield(Op* op, long budget)
    {
        // An asynchronous generator yields only to the frame below it, however many others await that one.
        if (Frames[Depth].Generator is not { IsAsynchronous: false })
            return false;
        int outermost = Depth;
        while (Frames[outermost].Kind == ReturnKind.Delegate)
            outermost--;
        if (Frames[outermost] is not { Kind: ReturnKind.Next or ReturnKind.Store, Generator: not null })
            return false;
        Value item = Register(op->B);
        Next = op;
        Budget = budget;
        while (Depth >= outermost)
            Suspend();
        FastPaths.Put(ref Register(Next->A), item);
        Continue(done: true);
        return true;
    }

    [Amortized("It suspends every frame that it passes, and resuming each has cost an instruction.")]
    private bool YieldOut(Value value)
    {
        while (Frames[Depth].Kind == ReturnKind.Delegate)
            Suspend();
        GeneratorObject generator = Frames[Depth].Generator!;
        ReturnKind kind = Suspend();
        return kind == ReturnKind.Close
            ? Throw(ErrorKind.RuntimeError, $"{generator.Noun} ignored GeneratorExit")
            : Continue(Finish(kind, value));
    }

    /// <summary>Pops the frame of a generator that yields.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReturnKind Suspend()
    {
        ref Frame frame = ref Frames[Depth];
        GeneratorObject generator = frame.Generator!;
        generator.Instruction = (int)(Next - generator.Body.Start);
        if (generator.Handled != frame.Handled)
            generator.Handled = frame.Handled;
        generator.IsRunning = false;
        // A traversal of the heap replaces the array of a running generator.
        if (frame.InPlace is null)
            CopyKept(generator, generator.Registers, Window);
        else if (generator.Registers != frame.InPlace)
            generator.Registers = frame.InPlace;
        return Pop();
    }

    /// <summary>Copies the registers that a generator needs at its suspension point.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void CopyKept(GeneratorObject generator, Span<Value> to, Span<Value> from) =>
        FastPaths.CopyRange(to, from[..generator.Body.KeptAt(generator.Instruction)]);

    /// <summary>Handles a generator's return: a loop ends, and a call of <c>next</c> raises StopIteration.</summary>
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
                return Exceptions.Throw(
                    result.IsNone
                        ? new ExceptionObject(Classes.Of(ErrorKind.StopIteration))
                        : new ExceptionObject(Classes.Of(ErrorKind.StopIteration), result)
                );
        }
    }

    /// <summary>
    /// DELEGATE: forwards the sent value to the inner iterator, yields its next item, and repeats the instruction.
    /// </summary>
    private bool Delegate(Op* op)
    {
        Value inner = Register(op->B);
        Value sent = Register(op->A);
        if (inner.Ref is GeneratorObject generator && (sent.IsNone || !generator.ActsAsIterator))
            return Resume(ReturnKind.Delegate, generator, sent);
        if (inner.Ref is AsyncStepObject step)
        {
            (Value first, ExceptionObject? exception) = step.TakeFirst(sent);
            return exception is null
                ? Resume(ReturnKind.Delegate, step.Generator, first)
                : ThrowInto(ReturnKind.Delegate, step.Generator, exception);
        }
        if (!sent.IsNone)
            return Members.FindMember(inner, "send") is { IsBound: true } send
                ? Invoke(ReturnKind.Delegate, send, [inner, sent])
                : Complete(ReturnKind.Delegate, Attributes.RaiseNoAttribute(inner, "send"));
        if (TryNext(inner, out Value item))
            return Complete(ReturnKind.Delegate, item);
        if (Outcome != NativeOutcome.Nothing)
            return Complete(ReturnKind.Delegate, default);
        Register(op->A) = Value.None;
        return true;
    }
}
