using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// What compiled code calls. Each method has the effect and the price of <see cref="Dispatcher.Execute"/>. One that
/// executes a whole instruction returns true if the code continues with the next one, and false if it must call
/// <see cref="CompiledBody.Continue"/>.
/// </summary>
internal static unsafe class CompiledSteps
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void BeginInstruction(ValueMachine machine, Op* op)
    {
        machine.Next = op;
        machine.IsInFastPath = false;
        machine.Meter.BeginInstruction();
    }

    /// <inheritdoc cref="CallStack.Adopt"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ref Value AdoptFrame(ValueMachine machine, Value* locals, int registers) =>
        ref machine.Stack.Adopt(locals, registers);

    /// <summary>Executes any instruction.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool Perform(ValueMachine machine, Op* op)
    {
        BeginInstruction(machine, op);
        return Dispatcher.Execute(machine, op) && machine.SettleAfter(op);
    }

    /// <summary>Executes any of ADDV … ADDIV.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool PerformBinary(ValueMachine machine, Op* op, Value* locals)
    {
        BeginInstruction(machine, op);
        return Operators.Binary(machine, op, ref *locals) && machine.SettleAfter(op);
    }

    /// <summary>Executes any CALLV.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool PerformCall(ValueMachine machine, Op* op)
    {
        BeginInstruction(machine, op);
        return Calls.CallRegisters(machine, op) && machine.SettleAfter(op);
    }

    /// <summary>CALLV of a native function, without keyword arguments.</summary>
    /// <param name="callee">The function's register, among the locals.</param>
    /// <param name="room">The number of locals from the first argument on.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool PerformNative(ValueMachine machine, Op* op, Value* callee, Value* first, int count, int room)
    {
        var native = (NativeFunction)callee->Ref!;
        if (
            native.FastPath != FastPath.None
            && FastPaths.CallBuiltIn(machine, native.FastPath, ref *first, count) is { IsBound: true } result
        )
        {
            Locals.Store(callee, result);
            return true;
        }
        return
            native.NeedsOnlyDefaults(count, room)
            && !(native.FastPath == FastPath.Next && first->Ref is GeneratorObject)
            ? RunInLocals(machine, op, native, callee, first, count)
            : PerformCall(machine, op);
    }

    /// <summary>Like <see cref="PerformNative"/>, for a class.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool PerformClass(ValueMachine machine, Op* op, Value* callee, Value* first, int count, int room)
    {
        var type = (ClassObject)callee->Ref!;
        if (Constructors.MakerOf(machine, type) is not { } maker)
            return PerformCall(machine, op);
        if (maker.FastPath != FastPath.None)
        {
            BeginInstruction(machine, op);
            if (
                Constructors.CreateInline(machine, maker.FastPath, type, Locals.Range(first, count)) is
                { IsBound: true } made
            )
            {
                Locals.Store(callee, made);
                return machine.SettleAfter(op);
            }
        }
        if (!maker.NeedsOnlyDefaults(count + 1, room + 1))
            return PerformCall(machine, op);
        Locals.Store(first - 1, type);
        return RunInLocals(machine, op, maker, callee, first - 1, count + 1);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool RunInLocals(
        ValueMachine machine,
        Op* op,
        NativeFunction native,
        Value* result,
        Value* first,
        int count
    )
    {
        BeginInstruction(machine, op);
        for (; count < native.ParameterCount; count++)
            Locals.Store(first + count, native.Parameters.Defaults[count]);
        machine.DeadRegisters.HoldLocalsUpTo(first + count);
        Value value = NativeCalls.RunBound(machine, native, Locals.Range(first, count));
        if (!value.IsBound)
            return machine.Continuation.Complete(machine, ReturnKind.Store) && machine.SettleAfter(op);
        Locals.Store(result, value);
        return machine.SettleAfter(op);
    }

    /// <summary>Like <see cref="PerformNative"/>, for a function that creates a generator or coroutine.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    [Bounded("A frame has at most 255 registers, and NewGenerator charges for them.")]
    public static bool PerformGeneratorCall(ValueMachine machine, Op* op, Value* callee, Value* first, int count)
    {
        var function = (FunctionObject)callee->Ref!;
        FunctionBody body = function.Body;
        bool bindsDirectly = count == body.FirstCell && count == body.Positional;
        if (!body.MakesGenerator || !bindsDirectly)
            return PerformCall(machine, op);
        body.Prepare();
        BeginInstruction(machine, op);
        machine.Stack.EnsureRoom(machine.Stack.Base + op->A / Op.Bytes + (int)(first - callee) + body.Registers);
        var registers = new Value[body.Registers];
        for (int index = 0; index < count; index++)
            FastPaths.Initialize(ref registers[index], first[index]);
        foreach (CellObject cell in function.Cells)
            registers[count++] = cell;
        Locals.Store(callee, Generators.NewGenerator(machine, ReturnKind.Store, body, registers));
        return machine.SettleAfter(op);
    }

    /// <summary>NEXT of an iterator that is neither a generator nor over built-in data.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool PerformNext(ValueMachine machine, Op* op, Value* locals)
    {
        ref Value source = ref locals[op->B / Op.Bytes];
        if (source.Ref is not NativeIterator iterator)
            return Perform(machine, op);
        BeginInstruction(machine, op);
        Value item = Iteration.NextOf(machine, iterator, source);
        if (!item.IsBound)
            return Iteration.EndOrComplete(machine, op) && machine.SettleAfter(op);
        Locals.Store(locals + op->A / Op.Bytes, item);
        return machine.SettleAfter(op);
    }

    /// <summary>Whether a direct call can push a frame without any of the checks that can fail.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool HasRoomForCall(ValueMachine machine, Value* locals, int entry, int registers) =>
        (nuint)locals > machine.Stack.StackLimit
        && machine.Stack.Depth + 1 < machine.Stack.PlainFrames
        && machine.Stack.Base + DirectCall.DistanceOf(entry) + registers + CallStack.Margin
            <= machine.Stack.Values.Length;

    /// <summary>
    /// Pushes the frame of a direct call. The callee must then add the address of its first instruction to
    /// <see cref="ValueMachine.Budget"/>.
    /// </summary>
    /// <returns>The frame's depth.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int PushDirect(ValueMachine machine, Value* locals, int entry, int registers, Op* call)
    {
        int depth = machine.Stack.Depth + 1,
            window = machine.Stack.Base + DirectCall.DistanceOf(entry);
        ref Frame frame = ref machine.Stack.Frames[depth];
        frame.Call = call;
        frame.CallerBase = machine.Stack.Base;
        frame.Top = window + registers;
        frame.Kind = DirectCall.KindOf(entry);
        frame.Locals = locals;
        machine.Stack.Base = window;
        machine.Stack.Depth = depth;
        machine.Budget -= (long)(call + 1);
        return depth;
    }

    /// <summary>
    /// Pops the frame of a direct call at a RETURN, unless the frame or the result needs the machine.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryPopDirect(ValueMachine machine, int depth, Op* op, object? result)
    {
        ref Frame frame = ref machine.Stack.Frames[depth];
        if (frame.IsSpecial || result is null)
            return false;
        if (frame.Kind != ReturnKind.Store && !IsUsual(frame.Kind, result))
            return false;
        PopDirect(machine, ref frame, op);
        return true;
    }

    /// <summary>Whether the compiled caller of a special method can use its result as it is.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsUsual(ReturnKind kind, object result) =>
        kind == ReturnKind.Operator
            ? result != SingletonObject.NotImplemented
            : result == (kind == ReturnKind.Truth ? Value.BooleanTag : Value.NoneTag);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void PopDirect(ValueMachine machine, ref Frame frame, Op* op)
    {
        frame.Kind = ReturnKind.Store;
        frame.Locals = null;
        machine.Stack.Base = frame.CallerBase;
        machine.Stack.Depth--;
        machine.Budget += (byte*)frame.Call - (byte*)op;
    }

    /// <summary>
    /// Returns the Python function that an operator, GETITEM or IN would call first on an instance, or null.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static FunctionObject? SpecialMethodOf(ValueMachine machine, Op* op, object? self, Value other)
    {
        if (self is not InstanceObject { Class: var type })
            return null;
        if (op->Plain is Opcode.Getitem or Opcode.In or Opcode.Notin)
            return machine.Members.FindMember(type, op->Plain == Opcode.Getitem ? "__getitem__" : "__contains__").Ref
                as FunctionObject;
        OperatorNames names = Operators.NamesOf(op);
        bool applies = Operators.IsComparison(op->Plain)
            ? type.Has(
                op->Plain == Opcode.Eqv ? ClassTraits.Equality
                : op->Plain == Opcode.Ne ? ClassTraits.Inequality
                : ClassTraits.Ordering
            )
            : !Operators.IsInPlace(op) || !machine.Members.FindMember(type, names.InPlace).IsBound;
        ClassObject otherType = Classes.Of(other);
        return applies && (otherType == type || !otherType.IsSubclassOf(type))
            ? machine.Members.FindMember(type, names.Method).Ref as FunctionObject
            : null;
    }

    /// <summary>RETURN to a caller that waits in <see cref="CompiledBody.Continue"/> or in the interpreter.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void PerformReturn(ValueMachine machine, Op* op, Value result)
    {
        BeginInstruction(machine, op);
        Calls.Return(machine, result);
    }

    /// <summary>
    /// Binds a direct call that has defaults or keyword arguments, or whose callee is a bound method or a class.
    /// </summary>
    /// <param name="locals">The callee's, which are all unbound.</param>
    /// <returns>
    /// The function whose parameters are now in the locals, or null if the machine must make the call.
    /// </returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static FunctionObject? BindDirect(
        ValueMachine machine,
        Value* locals,
        object callee,
        Value* arguments,
        Op* call,
        int entry
    )
    {
        var function = callee as FunctionObject;
        int self = function is null ? 1 : 0;
        function ??= callee is BoundMethod method
            ? (FunctionObject)method.Function.Ref!
            : ((ClassObject)callee).Initializer!;
        FunctionBody body = function.Body;
        if (body.Positional < self)
            return null;
        // A class holds the place of its instance, so that a keyword cannot take it.
        if (self > 0)
            Locals.Store(locals, callee is BoundMethod bound ? bound.Self : new Value(callee, 0));
        int count = DirectCall.CountOf(entry);
        long bytes = 0;
        bool hasNames = call->Plain == Opcode.Callv && call->D >= 0;
        if (hasNames || !body.BindsFreely || self + count > body.Positional)
            bytes = BindInLocals(machine, locals, function, Locals.Range(arguments, count), call, self);
        else
        {
            for (int index = 0; index < count; index++)
                Locals.Store(locals + self + index, arguments[index]);
            if (
                self + count < body.FirstCell
                && !FastPaths.FillDefaults(Locals.Range(locals, body.FirstCell), function, self + count)
            )
                return null;
        }
        if (bytes < 0)
            return null;
        if (callee is ClassObject made)
            bytes += InstanceObject.BytesFor(made);
        if (bytes > 0 && !machine.Meter.TryTakeFreely(bytes))
            return null;
        if (callee is ClassObject type)
        {
            Value instance = new InstanceObject(type);
            Locals.Store(locals, instance);
            machine.Stack.SetRegister(call->A, instance);
        }
        return function;
    }

    /// <summary>The part of <see cref="BindDirect"/> for keywords and stars.</summary>
    /// <returns>The bytes to charge, or -1 if the machine must make the call.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static long BindInLocals(
        ValueMachine machine,
        Value* locals,
        FunctionObject function,
        ReadOnlySpan<Value> arguments,
        Op* call,
        int self
    )
    {
        ReadOnlySpan<Value> names =
            call->Plain == Opcode.Callv && call->D >= 0
                ? ((TupleObject)machine.Constants[call->D].Ref!).Items
                : default;
        FunctionBody body = function.Body;
        // Adding to a dict with buckets can exceed a limit.
        if (
            !body.BindsFreely
            && (names.Length > HashTable.WithoutBuckets || CallShortcuts.ShortcutOf(machine, function) is not null)
        )
            return -1;
        int given = self + arguments.Length - names.Length;
        ParameterList parameters = body.Parameters;
        Span<Value> bound = Locals.Range(locals, body.Registers);
        return
            parameters.Bind(machine.Heap, arguments, names, bound, self) == ParameterList.Fits
            && FastPaths.FillDefaults(bound, function, Math.Min(given, body.Positional))
            ? parameters.BytesToCollect(given, names.Length)
            : -1;
    }

    /// <summary>
    /// Does what <see cref="PushDirect"/> does, for a generator that is suspended and is not handling an exception.
    /// </summary>
    /// <returns>The frame's depth, or 0 if the machine must resume the generator.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int TryPushGenerator(
        ValueMachine machine,
        Value* locals,
        int entry,
        int registers,
        Op* call,
        GeneratorObject generator
    )
    {
        if (generator.IsRunning | generator.IsCompleted || generator.Handled is not null)
            return 0;
        if (!HasRoomForCall(machine, locals, entry, registers))
            return 0;
        int depth = PushDirect(machine, locals, entry, registers, call);
        ref Frame frame = ref machine.Stack.Frames[depth];
        frame.IsSpecial = true;
        generator.IsRunning = true;
        frame.Generator = generator;
        return depth;
    }

    /// <summary>
    /// Loads the registers of a generator that has been pushed, if its code has no resumption for its instruction.
    /// </summary>
    /// <returns>The instruction to continue at.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int LoadGenerator(ValueMachine machine, GeneratorObject generator)
    {
        FastPaths.CopyRange(machine.Stack.Window, generator.Registers);
        machine.Next = Generators.ResumptionOf(generator, machine.Stack.Window);
        machine.Budget += (long)machine.Next;
        return (int)(machine.Next - generator.Body.Start);
    }

    /// <summary>
    /// Pops the frame of a generator whose code has saved its registers, and is not handling an exception.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void PopGenerator(ValueMachine machine, int depth, GeneratorObject generator, Op* op, int instruction)
    {
        ref Frame frame = ref machine.Stack.Frames[depth];
        generator.Instruction = instruction;
        frame.IsSpecial = false;
        generator.IsRunning = false;
        frame.Generator = null;
        PopDirect(machine, ref frame, op);
    }

    /// <summary>
    /// RETURN from a generator that a NEXT or DELEGATE has resumed directly, unless it is handling an exception.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryEndGenerator(ValueMachine machine, int depth, Op* op, Value result)
    {
        ref Frame frame = ref machine.Stack.Frames[depth];
        if (frame.Kind == ReturnKind.Store || frame.Handled is not null)
            return false;
        bool isDelegated = frame.Kind == ReturnKind.Delegate;
        frame.Generator!.End();
        frame.IsSpecial = false;
        frame.Generator = null;
        PopDirect(machine, ref frame, op);
        if (isDelegated)
            machine.Stack.SetRegister(frame.Call->A, result);
        return true;
    }

    /// <summary>Whether the current frame is in an <c>except</c> or <c>finally</c> block.</summary>
    public static bool IsHandling(ValueMachine machine) => machine.Stack.Current.Handled is not null;

    /// <summary>YIELD to a resumer that waits in <see cref="CompiledBody.Continue"/> or in the interpreter.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void PerformYield(ValueMachine machine, Op* op)
    {
        if (!Generators.TryYield(machine, op, machine.Budget))
            Perform(machine, op);
    }
}
