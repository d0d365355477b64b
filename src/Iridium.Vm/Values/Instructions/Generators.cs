using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Creates, resumes and suspends generators and coroutines. A running generator has an ordinary frame, but its
/// registers stay in the object, so resuming and suspending it copies nothing. See <see cref="Frame.InPlace"/>.
/// </summary>
internal static unsafe class Generators
{
    /// <summary>
    /// Iterators such as <c>filter</c> survive an exception, but generators do not. A library generator that implements
    /// such an iterator has this name prefix, and an exception rewinds it to its last <c>yield</c>.
    /// </summary>
    public const string ResumablePrefix = "lasting_";

    [Bounded("A frame has at most 255 registers, and NewGenerator charges for them.")]
    public static bool MakeGenerator(ValueMachine machine, ReturnKind kind, FunctionBody body, int window)
    {
        var registers = new Value[body.Registers];
        FastPaths.CopyAll(machine.Stack.Values.AsSpan(window, body.FirstCell + body.Code.Captures.Length), registers);
        return Results.Finish(machine, kind, NewGenerator(machine, kind, body, registers));
    }

    public static GeneratorObject NewGenerator(
        ValueMachine machine,
        ReturnKind kind,
        FunctionBody body,
        Value[] registers
    )
    {
        var generator = new GeneratorObject(body, registers);
        machine.Meter.Take(generator.Size);
        bool isConsumed =
            IsConsumedByLoop(machine, kind) || body.Code.Handlers.Length > 0 && IsConsumedByBuiltIn(machine, kind);
        if (isConsumed && !machine.Program.Modules[body.Code.Module].IsLibrary)
            generator.Identity = GeneratorObject.Anonymous;
        return generator;
    }

    /// <summary>Whether the result of the current call goes only to ITER.</summary>
    private static bool IsConsumedByLoop(ValueMachine machine, ReturnKind kind) =>
        kind == ReturnKind.Iterator
        || kind == ReturnKind.Store
            && machine.Next[1] is { Plain: Opcode.Iter, C: 0 }
            && machine.Next[1].B == machine.Next->A
            && machine.Next->A / Op.Bytes >= machine.Function.Variables;

    /// <summary>
    /// Whether the result is the only argument of a built-in that discards it, possibly before exhausting it.
    /// </summary>
    private static bool IsConsumedByBuiltIn(ValueMachine machine, ReturnKind kind) =>
        kind == ReturnKind.Store
        && machine.Next[1] is { Plain: Opcode.Callv, B: 1, C: 0 }
        && machine.Next[1].A == machine.Next->A - Op.Bytes
        && machine.Register(machine.Next[1].A).Ref is NativeFunction { Name: "next" or "any" or "all" }
        && machine.Prelude.Has("next_and_close");

    /// <summary>
    /// Implements <c>del name</c>, with the old value as the argument. CPython closes a generator when its
    /// reference count drops to zero. This method searches the live objects instead, but only for a generator suspended
    /// inside <c>try</c> or <c>with</c>.
    /// </summary>
    public static Value CloseIfDropped(ValueMachine machine, ref Value argument)
    {
        if (argument.Ref is not GeneratorObject { HasStarted: true, IsCompleted: false, IsRunning: false } generator)
            return Value.None;
        bool needsNoClosing =
            generator.Class != Classes.Generator
            || machine.Exceptions.HandlerAt(generator.Body, generator.Instruction) is null;
        if (needsNoClosing)
            return Value.None;
        argument = Value.None;
        return machine.GeneratorSearch.Finds(machine, item => item == generator) == false
            ? machine.Defer("close_quietly", generator)
            : Value.None;
    }

    public static bool IsResumable(ValueMachine machine, GeneratorObject generator) =>
        generator.Body.MayRewind && machine.Program.Modules[generator.Body.Code.Module].IsLibrary;

    /// <summary>Resumes a generator until it yields or completes.</summary>
    public static bool Resume(ValueMachine machine, ReturnKind kind, GeneratorObject generator, Value sent)
    {
        bool isSentTooEarly = !generator.HasStarted && !sent.IsNone;
        if (generator.IsRunning || generator.IsCompleted || isSentTooEarly)
            return RejectResume(machine, kind, generator);
        if (!Reopen(machine, kind, generator))
            return false;
        Op* op = generator.Position;
        if (!generator.HasStarted)
        {
            generator.HasStarted = true;
            machine.GoTo(op);
            return false;
        }
        // The generator is at the YIELD that suspended it, or at a DELEGATE in progress.
        machine.Register(op->A) = sent;
        machine.GoTo(op->Plain == Opcode.Yield ? op + 1 : op);
        return false;
    }

    private static bool RejectResume(ValueMachine machine, ReturnKind kind, GeneratorObject generator)
    {
        if (generator.IsRunning)
            return machine.Throw(ErrorKind.ValueError, $"{generator.Noun} already executing");
        if (!generator.IsCompleted)
            return machine.Throw(ErrorKind.TypeError, $"can't send non-None value to a just-started {generator.Noun}");
        if (generator.IsCoroutine)
            return machine.Throw(ErrorKind.RuntimeError, "cannot reuse already awaited coroutine");
        return generator.IsAsynchronous ? ThrowEnd(machine) : FinishGenerator(machine, kind, Value.None);
    }

    public static bool ThrowEnd(ValueMachine machine) =>
        machine.Exceptions.Throw(new ExceptionObject(Classes.Of(ErrorKind.StopAsyncIteration)));

    /// <summary>Raises an exception at a generator's suspension point.</summary>
    /// <returns>Whether the current instruction, which need not be the caller's, is complete.</returns>
    public static bool ThrowInto(
        ValueMachine machine,
        ReturnKind kind,
        GeneratorObject generator,
        ExceptionObject exception
    )
    {
        while (true)
        {
            if (generator.IsRunning)
                return machine.Throw(ErrorKind.ValueError, $"{generator.Noun} already executing");
            if (generator is { IsCompleted: true, IsCoroutine: true })
                return RejectResume(machine, kind, generator);
            if (generator.IsCompleted || !generator.HasStarted)
            {
                generator.End();
                return machine.Exceptions.IsExpected(kind, exception, out bool done)
                    ? done
                    : machine.Exceptions.Throw(exception);
            }
            if (!Reopen(machine, kind, generator))
                return false;
            machine.GoTo(generator.Position);
            // The context is the exception that the generator is handling, not the thrower's.
            if (machine.Next->Plain != Opcode.Delegate)
                return generator.Handled is null && kind != ReturnKind.Delegate
                    ? machine.Exceptions.Unwind(exception)
                    : machine.Exceptions.Throw(exception);
            // `yield from` forwards the exception to the inner iterator.
            Value inner = machine.Register(machine.Next->B);
            if (exception.Class == Classes.Of(ErrorKind.GeneratorExit) && inner.Ref is not AsyncStepObject)
                return machine.CallPrelude(ReturnKind.Delegate, "close_and_raise", inner, exception);
            if (inner.Ref is AsyncStepObject { IsInFlight: true } step)
                inner = step.Generator;
            else if (inner.Ref is not GeneratorObject { IsCompleted: false, ActsAsIterator: false })
            {
                if (machine.Members.FindMember(inner, "throw") is not { IsBound: true } method)
                    return machine.Exceptions.Throw(exception);
                // A native method can lead back here without a frame.
                using Meter.NestingScope scope = machine.Meter.Nest(ValueMachine.LevelsOfCall);
                return Calls.Invoke(machine, ReturnKind.Delegate, method, [inner, exception]);
            }
            kind = ReturnKind.Delegate;
            generator = (GeneratorObject)inner.Ref!;
        }
    }

    private static bool Reopen(ValueMachine machine, ReturnKind kind, GeneratorObject generator)
    {
        int window = machine.Stack.Current.Top;
        machine.Stack.EnsureRoom(window + generator.Body.Registers);
        if (!Calls.Push(machine, kind, window, generator.Body.Registers))
            return false;
        ref Frame frame = ref machine.Stack.Current;
        Attach(machine, ref frame, generator);
        if (generator.Handled is not null)
            machine.Exceptions.SetHandled(ref frame, generator.Handled);
        return true;
    }

    /// <summary>Makes the frame that has just been pushed run a generator.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Attach(ValueMachine machine, ref Frame frame, GeneratorObject generator)
    {
        frame.Generator = generator;
        frame.IsSpecial = true;
        generator.IsRunning = true;
        // The registers of the last yield are the state that an exception rewinds to.
        if (generator.Body.MayRewind)
            CopyKept(generator, machine.Stack.Values.AsSpan(machine.Stack.Base), generator.Registers);
        else
            frame.InPlace = generator.Registers;
    }

    /// <summary>
    /// YIELD: passes the value to the resumer. For an asynchronous generator, this completes the await of the next
    /// item.
    /// </summary>
    public static bool Yield(ValueMachine machine, Op* op)
    {
        if (!machine.Stack.Current.Generator!.IsAsynchronous)
            return YieldOut(machine, machine.Register(op->B));
        Value value = machine.Register(op->B);
        return machine.Continue(FinishGenerator(machine, Suspend(machine), value));
    }

    /// <summary>The fast path of NEXT: starts a generator, or resumes one that is not handling an exception.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryResume(ValueMachine machine, GeneratorObject generator, Op* op, long budget)
    {
        if (!TryReopen(machine, ReturnKind.Next, generator, op, budget))
            return false;
        // Each level of `yield from` would do the same as its next instruction, unless the slice ends first.
        while (
            machine.Next->Plain == Opcode.Delegate
            && machine.Budget > (long)machine.Next
            && machine.Register(machine.Next->A).IsNone
        )
            if (
                machine.Register(machine.Next->B).Ref is not GeneratorObject inner
                || !TryReopen(machine, ReturnKind.Delegate, inner, machine.Next, machine.Budget)
            )
                break;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReopen(ValueMachine machine, ReturnKind kind, GeneratorObject generator, Op* op, long budget)
    {
        if (generator is not { IsRunning: false, IsCompleted: false, Handled: null })
            return false;
        FunctionBody body = generator.Body;
        int depth = machine.Stack.Depth + 1;
        if (depth >= machine.Stack.PlainFrames)
            return false;
        ref Frame frame = ref machine.Stack.Frames[depth];
        int window = machine.Stack.Current.Top;
        int top = window + body.Registers;
        if (top + CallStack.Margin > machine.Stack.Values.Length)
            return false;
        frame.Call = op;
        frame.CallerBase = machine.Stack.Base;
        frame.Top = top;
        frame.Kind = kind;
        machine.Stack.Base = window;
        machine.Stack.Depth = depth;
        Attach(machine, ref frame, generator);
        machine.Next = ResumptionOf(generator, machine.Stack.RegistersOf(ref frame, window));
        machine.Budget = budget + ((byte*)machine.Next - (byte*)op) - Op.Bytes;
        return true;
    }

    /// <summary>
    /// Sends None to a generator whose registers are in a frame, and returns the instruction at which it continues.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Op* ResumptionOf(GeneratorObject generator, Span<Value> registers)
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
    /// The fast path of YIELD, when the resumer is a loop or <c>next</c>, directly or through <c>yield from</c>.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryYield(ValueMachine machine, Op* op, long budget)
    {
        // An asynchronous generator yields only to the frame below it, however many others await that one.
        if (machine.Stack.Current.Generator is not { IsAsynchronous: false })
            return false;
        int outermost = machine.Stack.Depth;
        while (machine.Stack.Frames[outermost].Kind == ReturnKind.Delegate)
            outermost--;
        if (machine.Stack.Frames[outermost] is not { Kind: ReturnKind.Next or ReturnKind.Store, Generator: not null })
            return false;
        Value item = machine.Register(op->B);
        machine.Next = op;
        machine.Budget = budget;
        while (machine.Stack.Depth >= outermost)
            Suspend(machine);
        FastPaths.Put(ref machine.Register(machine.Next->A), item);
        machine.Continue(done: true);
        return true;
    }

    public static bool YieldOut(ValueMachine machine, Value value)
    {
        while (machine.Stack.Current.Kind == ReturnKind.Delegate)
            Suspend(machine);
        GeneratorObject generator = machine.Stack.Current.Generator!;
        ReturnKind kind = Suspend(machine);
        return kind == ReturnKind.Close
            ? machine.Throw(ErrorKind.RuntimeError, $"{generator.Noun} ignored GeneratorExit")
            : machine.Continue(Results.Finish(machine, kind, value));
    }

    /// <summary>Pops the frame of a generator that yields.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReturnKind Suspend(ValueMachine machine)
    {
        ref Frame frame = ref machine.Stack.Current;
        GeneratorObject generator = frame.Generator!;
        generator.Instruction = (int)(machine.Next - generator.Body.Start);
        if (generator.Handled != frame.Handled)
            generator.Handled = frame.Handled;
        generator.IsRunning = false;
        // A traversal of the heap replaces the array of a running generator.
        if (frame.InPlace is null)
            CopyKept(generator, generator.Registers, machine.Stack.Window);
        else if (generator.Registers != frame.InPlace)
            generator.Registers = frame.InPlace;
        return Calls.Pop(machine);
    }

    /// <summary>Copies the registers that a generator needs at its suspension point.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void CopyKept(GeneratorObject generator, Span<Value> to, Span<Value> from) =>
        FastPaths.CopyRange(to, from[..generator.Body.KeptAt(generator.Instruction)]);

    /// <summary>Handles a generator's return: a loop ends, and a call of <c>next</c> raises StopIteration.</summary>
    public static bool FinishGenerator(ValueMachine machine, ReturnKind kind, Value result)
    {
        switch (kind)
        {
            case ReturnKind.Next:
                return machine.JumpFrom(machine.Next);
            case ReturnKind.Delegate or ReturnKind.Close:
                machine.Register(machine.Next->A) = result;
                return true;
            default:
                return machine.Exceptions.Throw(
                    result.IsNone
                        ? new ExceptionObject(Classes.Of(ErrorKind.StopIteration))
                        : new ExceptionObject(Classes.Of(ErrorKind.StopIteration), result)
                );
        }
    }

    /// <summary>
    /// DELEGATE: forwards the sent value to the inner iterator, yields its next item, and repeats the instruction.
    /// </summary>
    public static bool Delegate(ValueMachine machine, Op* op)
    {
        Value inner = machine.Register(op->B);
        Value sent = machine.Register(op->A);
        if (inner.Ref is GeneratorObject generator && (sent.IsNone || !generator.ActsAsIterator))
            return Resume(machine, ReturnKind.Delegate, generator, sent);
        if (inner.Ref is AsyncStepObject step)
        {
            (Value first, ExceptionObject? exception) = step.TakeFirst(sent);
            return exception is null
                ? Resume(machine, ReturnKind.Delegate, step.Generator, first)
                : ThrowInto(machine, ReturnKind.Delegate, step.Generator, exception);
        }
        if (!sent.IsNone)
            return machine.Members.FindMember(inner, "send") is { IsBound: true } send
                ? Calls.Invoke(machine, ReturnKind.Delegate, send, [inner, sent])
                : Results.Complete(machine, ReturnKind.Delegate, machine.Attributes.RaiseNoAttribute(inner, "send"));
        if (Iteration.TryNext(machine, inner, out Value item))
            return Results.Complete(machine, ReturnKind.Delegate, item);
        if (machine.Outcome != NativeOutcome.Nothing)
            return Results.Complete(machine, ReturnKind.Delegate, default);
        machine.Register(op->A) = Value.None;
        return true;
    }
}
