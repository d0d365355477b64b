using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// What compiled code calls. Each method has the effect and the price of <see cref="Execute"/>. One that executes a whole instruction
/// returns true if the code continues with the next one, and false if it must call <see cref="CompiledBody.Continue"/>.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Executes any instruction.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool Perform(Op* op)
    {
        Next = op;
        Meter.BeginInstruction();
        return Execute(op) && SettleAfter(op);
    }

    /// <summary>Executes any CALLV.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool PerformCall(Op* op)
    {
        Next = op;
        Meter.BeginInstruction();
        return CallRegisters(op) && SettleAfter(op);
    }

    /// <summary>CALLV of a native function, without keyword arguments.</summary>
    /// <param name="op">The instruction.</param>
    /// <param name="callee">The function's register, among the locals.</param>
    /// <param name="first">The first argument.</param>
    /// <param name="count">The number of arguments.</param>
    /// <param name="room">The number of locals from the first argument on.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool PerformNative(Op* op, Value* callee, Value* first, int count, int room)
    {
        var native = Unsafe.As<NativeFunction>(callee->Ref!);
        if (native.FastPath != FastPath.None && FastPaths.CallBuiltIn(this, native.FastPath, ref *first, count) is { IsBound: true } result)
        {
            Locals.Store(callee, result);
            return true;
        }
        return native.Parameters.NeedsOnlyDefaults(count, room) ? RunInLocals(op, native, callee, first, count) : PerformCall(op);
    }

    /// <summary>Like <see cref="PerformNative"/>, for a class.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool PerformClass(Op* op, Value* callee, Value* first, int count, int room)
    {
        var type = Unsafe.As<ClassObject>(callee->Ref!);
        if (MakerOf(type, count) is not { } maker) return PerformCall(op);
        if (maker.FastPath != FastPath.None)
        {
            Next = op;
            Meter.BeginInstruction();
            if (CreateInline(maker.FastPath, type, MemoryMarshal.CreateReadOnlySpan(ref *first, count)) is { IsBound: true } made)
            {
                Locals.Store(callee, made);
                return SettleAfter(op);
            }
        }
        if (!maker.Parameters.NeedsOnlyDefaults(count + 1, room + 1)) return PerformCall(op);
        Locals.Store(first - 1, type);
        return RunInLocals(op, maker, callee, first - 1, count + 1);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool RunInLocals(Op* op, NativeFunction native, Value* result, Value* first, int count)
    {
        Next = op;
        Meter.BeginInstruction();
        for (Value[] defaults = native.Parameters.Defaults; count < defaults.Length; count++) Locals.Store(first + count, defaults[count]);
        _argumentsEnd = first + count;
        Value value = RunBound(native, ref *first, count);
        if (!value.IsBound) return CompleteWithOutcome(ReturnKind.Store) && SettleAfter(op);
        Locals.Store(result, value);
        return SettleAfter(op);
    }

    /// <summary>Like <see cref="PerformNative"/>, for a function that creates a generator or coroutine.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool PerformGeneratorCall(Op* op, Value* callee, Value* first, int count)
    {
        var function = Unsafe.As<FunctionObject>(callee->Ref!);
        FunctionBody body = function.Body;
        if (!body.MakesGenerator || count != body.FirstCell || count != body.Positional || body.CellsFuel != 0) return PerformCall(op);
        body.Prepare();
        Next = op;
        Meter.BeginInstruction();
        EnsureStack(Base + op->A / Op.Bytes + (int)(first - callee) + body.Registers);
        var registers = new Value[body.Registers];
        for (int index = 0; index < count; index++) FastPaths.Initialize(ref registers[index], first[index]);
        foreach (CellObject cell in function.Cells) registers[count++] = cell;
        Locals.Store(callee, NewGenerator(ReturnKind.Store, body, registers));
        return SettleAfter(op);
    }

    /// <summary>NEXT of an iterator that is neither a generator nor over built-in data.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool PerformNext(Op* op, Value* locals)
    {
        ref Value source = ref locals[op->B / Op.Bytes];
        if (source.Ref is not NativeIterator iterator) return Perform(op);
        Next = op;
        Meter.BeginInstruction();
        Value item = NextOf(iterator, source);
        if (!item.IsBound) return EndOrComplete(op) && SettleAfter(op);
        Locals.Store(locals + op->A / Op.Bytes, item);
        return SettleAfter(op);
    }

    /// <summary>Whether a direct call can push a frame without any of the checks that can fail.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool HasRoomForCall(Value* locals, int entry, int registers) =>
        (nuint)locals > StackLimit && Depth + 1 < PlainFrames && Base + DirectCall.DistanceOf(entry) + registers + Margin <= Stack.Length;

    /// <summary>Pushes the frame of a direct call.</summary>
    /// <returns>The frame's depth.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int PushDirect(Value* locals, int entry, int registers, Op* call, Op* start)
    {
        int depth = Depth + 1, window = Base + DirectCall.DistanceOf(entry);
        ref Frame frame = ref FrameOf(depth);
        frame.Call = call;
        frame.CallerBase = Base;
        frame.Top = window + registers;
        frame.Locals = locals;
        Base = window;
        Depth = depth;
        Budget += (byte*)start - (byte*)call - Op.Bytes;
        return depth;
    }

    /// <summary>Pops the frame of a direct call at a RETURN, unless the frame or the result needs the machine.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TryPopDirect(int depth, Op* op, object? result)
    {
        ref Frame frame = ref FrameOf(depth);
        if (frame.IsSpecial || result is null || frame.Kind != ReturnKind.Store && result != Value.NoneTag) return false;
        frame.Kind = ReturnKind.Store;
        frame.Locals = null;
        Base = frame.CallerBase;
        Depth = depth - 1;
        Budget += (byte*)frame.Call - (byte*)op;
        return true;
    }

    /// <summary>RETURN to a caller that waits in <see cref="CompiledBody.Continue"/> or in the interpreter.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal void PerformReturn(Op* op, Value result)
    {
        Next = op;
        Meter.BeginInstruction();
        Return(result);
    }

    /// <summary>Binds a direct call that has defaults or keyword arguments, or whose callee is a bound method or a class.</summary>
    /// <returns>The function whose parameters are now in the locals, or null if the machine must make the call.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal FunctionObject? BindDirect(Value* locals, object callee, Value* arguments, Op* call, int entry)
    {
        ReadOnlySpan<Value> names = call->Plain == Opcode.Callv && call->D >= 0 ? ((TupleObject)Constants[call->D].Ref!).Items : default;
        var function = callee as FunctionObject;
        (int count, int self) = (DirectCall.CountOf(entry), function is null ? 1 : 0);
        function ??= callee is BoundMethod method ? Unsafe.As<FunctionObject>(method.Function.Ref!) : Unsafe.As<ClassObject>(callee).Initializer!;
        int positional = count - names.Length;
        if (self + positional > function.Body.Positional || self + count > function.Body.FirstCell || self > 0 && count >= FreeArguments - 1) return null;
        Locals.Load(locals + self, ref *arguments, positional);
        if (self + positional < function.Body.FirstCell && !FastPaths.TryFindParameters(ref *locals, function, self + positional, ref arguments[positional], names))
            return null;
        if (callee is BoundMethod bound) Locals.Store(locals, bound.Self);
        else if (callee is ClassObject type)
        {
            if (!Meter.TryTakeFreely(InstanceObject.BytesFor(type))) return null;
            Value instance = new InstanceObject(type);
            Locals.Store(locals, instance);
            Locals.Store(FrameOf(Depth).Locals + call->A / Op.Bytes, instance);
            FrameOf(Depth + 1).Kind = ReturnKind.Construct;
        }
        return function;
    }

    /// <summary>Pushes the frame of a generator that compiled code resumes directly.</summary>
    /// <returns>The instruction to continue at, or -1 if the machine must resume the generator.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal int ResumeDirect(Value* locals, GeneratorObject generator, Op* call, int entry) =>
        (nuint)locals > StackLimit && TryReopen((ReturnKind)DirectCall.CountOf(entry), generator, call, Budget, locals) ? (int)(Next - generator.Body.Start) : -1;

    /// <summary>Suspends a generator that was resumed directly, at a YIELD or DELEGATE. The code then returns the item.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal void SuspendDirect(Op* op)
    {
        Next = op;
        Suspend();
    }

    /// <summary>YIELD to a resumer that waits in <see cref="CompiledBody.Continue"/> or in the interpreter.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal void PerformYield(Op* op)
    {
        if (!TryYield(op, Budget)) Perform(op);
    }
}
