using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Calls. Arguments are on the stack starting at <c>window</c>, positional ones first. The callee's frame begins there
/// too, so a simple call copies nothing.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>The library frames allowed per user frame. Library code can also recurse without bound.</summary>
    private const int MaxLibraryFrames = 10;

    /// <summary>From this number on, the arguments of a callee that is not a plain function cost fuel.</summary>
    internal const int FreeArguments = 8;

    /// <summary>CALLV: the callee is in register a, with its arguments above it.</summary>
    internal bool CallRegisters(Op* op)
    {
        Value callee = Register(op->A);
        if (callee.Ref is ClassObject { IsBuiltIn: false } type && TryCreateRecord(op, type) is { } isDone)
            return isDone;
        if (Frames[Depth].UsesStack)
            return CallOnStack(op, callee);
        MoveArguments(ref Frames[Depth], op);
        if (!CallOnStack(op, callee))
            return false;
        Frames[Depth].FirstMoved = 0;
        return true;
    }

    private bool CallOnStack(Op* op, Value callee)
    {
        int window = Base + op->A / Op.Bytes + 1;
        int count = op->B;
        // After METHOD, the first slot holds the receiver or is unbound.
        if (op->C != 0)
        {
            if (Stack[window].IsBound)
                count++;
            else
                window++;
        }
        TupleObject names = op->D < 0 ? TupleObject.Empty : (TupleObject)Constants[op->D].Ref!;
        return callee.Ref switch
        {
            // Invoke charges for long argument lists, but the engines' fast paths for functions do not.
            FunctionObject function => Enter(ReturnKind.Store, function, window, count, names),
            NativeFunction native when op->D < 0 => CallNative(native, window, count),
            ClassObject type when op->D < 0 => CallClass(type, window, count),
            _ => Invoke(ReturnKind.Store, callee, window, count, names),
        };
    }

    /// <summary>
    /// CALLX: positional arguments are in a list or tuple, and keyword arguments in a dict. Neither is kept or changed.
    /// </summary>
    private bool CallSpread(Op* op)
    {
        ReadOnlySpan<Value> operands = Registers(op->A, 3);
        ReadOnlySpan<Value> positional = operands[1].Ref switch
        {
            ListObject list => list.Items,
            TupleObject tuple => tuple.Items,
            _ => default,
        };
        return Invoke(ReturnKind.Store, operands[0], positional, operands[2].Ref as DictObject);
    }

    /// <summary>Calls with arguments that are not on the stack yet.</summary>
    internal bool Invoke(ReturnKind kind, Value callee, ReadOnlySpan<Value> arguments)
    {
        int window = Frames[Depth].Top;
        int count = arguments.Length;
        if (
            callee.Ref is NativeFunction { TakesClass: false } small
            && small.NeedsOnlyDefaults(count, FewArguments.Count)
        )
            return RunWithFewArguments(kind, small, arguments);
        EnsureStack(window + count);
        PlaceArguments(arguments, window);
        if (count < FreeArguments && callee.Ref is FunctionObject function)
            return Enter(kind, function, window, count, TupleObject.Empty);
        if (count < FreeArguments && callee.Ref is NativeFunction native)
            return Run(kind, native, window, count, TupleObject.Empty);
        return Invoke(kind, callee, window, count, TupleObject.Empty);
    }

    [Prepaid("It charges for each name, and the callee does not keep their array.")]
    private bool Invoke(ReturnKind kind, Value callee, ReadOnlySpan<Value> arguments, DictObject? keywords)
    {
        if (keywords is not { Count: > 0 and var named })
            return Invoke(kind, callee, arguments);
        int window = Frames[Depth].Top;
        EnsureStack(window + arguments.Length + named);
        // Each name is hashed, or compared with the parameters.
        Meter.Work(
            named
                * (1L + (callee.Ref is FunctionObject { Code.Parameters.Length: var parameters } ? parameters / 16 : 4))
        );
        var names = new Value[named];
        keywords.ChargeForDeletedEntries(Meter);
        for (int index = 0, at = 0; index < keywords.End; index++)
        {
            if (!keywords.IsAt(index))
                continue;
            names[at] = PlainData.Unwrap(keywords.KeyAt(index));
            if (names[at].String is null)
                return Throw(ErrorKind.TypeError, "keywords must be strings");
            Stack[window + arguments.Length + at++] = keywords.ItemAt(index);
        }
        PlaceArguments(arguments, window);
        return Invoke(kind, callee, window, arguments.Length + named, new TupleObject(names));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    [Amortized("From FreeArguments on, the Invoke that follows at once charges for them.")]
    private void PlaceArguments(ReadOnlySpan<Value> arguments, int window) =>
        FastPaths.CopyAll(arguments, Stack.AsSpan(window));

    /// <param name="kind">How the instruction at <see cref="Next"/> consumes the result.</param>
    /// <param name="callee">Any value.</param>
    /// <param name="window">The location of the arguments.</param>
    /// <param name="count">The number of arguments.</param>
    /// <param name="names">The names of the trailing keyword arguments.</param>
    private bool Invoke(ReturnKind kind, Value callee, int window, int count, TupleObject names)
    {
        for (int step = 0; ; step++)
        {
            if (step > Meter.MaxNesting)
                return Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
            Meter.Work((step + count) / FreeArguments);
            switch (callee.Ref)
            {
                case FunctionObject function:
                    return Enter(kind, function, window, count, names);
                case NativeFunction native:
                    return Run(kind, native, window, count, names);
                case BoundMethod method:
                    PutFirst(method.Self, window, count++);
                    callee = method.Function;
                    continue;
                case ClassObject type:
                    return Construct(kind, type, window, count, names);
                case MethodWrapper { BindsClass: false } wrapper:
                    callee = wrapper.Function;
                    continue;
            }
            Value member = Members.FindMember(callee, "__call__");
            if (!member.IsBound)
                return ThrowNotCallable(callee);
            if (member.Ref is MethodWrapper)
                member = Attributes.BindBuiltIn(member, callee, Classes.Of(callee));
            else
                PutFirst(callee, window, count++);
            callee = member;
        }
    }

    private bool ThrowNotCallable(Value callee) =>
        Throw(ErrorKind.TypeError, $"'{Classes.Of(callee).FullName}' object is not callable{SuggestCall(callee)}");

    /// <summary>
    /// Returns a hint for code that has <c>import datetime</c> but needs <c>from datetime import datetime</c>.
    /// </summary>
    [Bounded("A module's name is short; see ModuleMembers.Describe.")]
    private string SuggestCall(Value callee) =>
        callee.Ref is ModuleObject module
        && Modules.GetVariable(module, module.Name).Ref is FunctionObject or NativeFunction or ClassObject
            ? $". Did you mean: '{module.Name}.{module.Name}(...)'?"
            : "";

    /// <summary>Inserts an argument before the others.</summary>
    [Amortized("From FreeArguments on, Invoke has charged for each step that moves the arguments.")]
    private void PutFirst(Value value, int window, int count)
    {
        EnsureStack(window + count + 1);
        for (int place = window + count; place > window; place--)
            FastPaths.Copy(ref Stack[place], ref Stack[place - 1]);
        Stack[window] = value;
    }

    /// <summary>Enters a Python function, or creates its generator.</summary>
    private bool Enter(ReturnKind kind, FunctionObject function, int window, int count, TupleObject names)
    {
        FunctionBody body = function.Body;
        body.Prepare();
        EnsureStack(window + Math.Max(body.Registers, count));
        if (!FastPaths.TryBind(Stack.AsSpan(window), function, count, names))
        {
            if (ShortcutOf(function) is { } shortcut && TryShortcut(shortcut, kind, window, count, names) is { } isDone)
                return isDone;
            if (!Binder.Bind(function, window, count, names))
                return false;
        }
        if (body.CellsFuel != 0)
            Meter.Work(body.CellsFuel);
        FastPaths.FillFrame(Stack.AsSpan(window), function);
        return body.MakesGenerator
            ? MakeGenerator(kind, body, window)
            : Push(kind, window, body.Registers) && Begin(body);
    }

    [Bounded("A frame has at most 255 registers, and NewGenerator charges for them.")]
    private bool MakeGenerator(ReturnKind kind, FunctionBody body, int window)
    {
        var registers = new Value[body.Registers];
        FastPaths.CopyAll(Stack.AsSpan(window, body.FirstCell + body.Code.Captures.Length), registers);
        return Finish(kind, NewGenerator(kind, body, registers));
    }

    private GeneratorObject NewGenerator(ReturnKind kind, FunctionBody body, Value[] registers)
    {
        var generator = new GeneratorObject(body, registers);
        Meter.Take(generator.Size);
        bool isConsumed = IsConsumedByLoop(kind) || body.Code.Handlers.Length > 0 && IsConsumedByBuiltIn(kind);
        if (isConsumed && !Program.Modules[body.Code.Module].IsLibrary)
            generator.Identity = GeneratorObject.Anonymous;
        return generator;
    }

    /// <summary>Whether the result of the current call goes only to ITER.</summary>
    private bool IsConsumedByLoop(ReturnKind kind) =>
        kind == ReturnKind.Iterator
        || kind == ReturnKind.Store
            && Next[1] is { Plain: Opcode.Iter, C: 0 }
            && Next[1].B == Next->A
            && Next->A / Op.Bytes >= Function.Variables;

    /// <summary>
    /// Whether the result is the only argument of a built-in that discards it, possibly before exhausting it.
    /// </summary>
    private bool IsConsumedByBuiltIn(ReturnKind kind) =>
        kind == ReturnKind.Store
        && Next[1] is { Plain: Opcode.Callv, B: 1, C: 0 }
        && Next[1].A == Next->A - Op.Bytes
        && Register(Next[1].A).Ref is NativeFunction { Name: "next" or "any" or "all" }
        && Prelude.Has("next_and_close");

    /// <summary>Pushes a frame whose registers begin at <paramref name="window"/>.</summary>
    /// <returns>False if there are too many frames, after raising a RecursionError.</returns>
    private bool Push(ReturnKind kind, int window, int registers)
    {
        if (Depth + 1 >= PlainFrames && !TryMakeRoomForFrame())
            return Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
        ref Frame frame = ref Frames[++Depth];
        frame.Call = Next;
        frame.CallerBase = Base;
        frame.Top = window + registers;
        frame.Kind = kind;
        Base = window;
        return true;
    }

    /// <summary>
    /// Library frames do not count. The result must not depend on the array's capacity, which snapshots do not record.
    /// </summary>
    [Bounded("The array doubles, and the depth is at most twice MaxRecursion.")]
    private bool TryMakeRoomForFrame()
    {
        int library = 0;
        // Always allow the first frame, because an error needs a frame to be raised in.
        if (Depth > 0 && Depth + 1 >= RecursionLimit)
        {
            if (Depth < RecursionLimit)
                CountLibraryFrames();
            library = Frames[Depth].LibraryFrames;
            if (
                Depth + 1
                >= RecursionLimit + Math.Min(library, Math.Min(MaxLibraryFrames * RecursionLimit, MaxRecursion))
            )
            {
                Meter.Debt += Depth;
                return false;
            }
            if (Depth < RecursionLimit)
                Meter.Debt += Depth / 8;
            if (IsLibrary(Next))
                library++;
        }
        if (Depth + 1 == Frames.Length)
            Array.Resize(ref Frames, Math.Min(2 * Frames.Length, (1 + MaxLibraryFrames) * RecursionLimit));
        PlainFrames = Math.Min(Frames.Length, RecursionLimit);
        Frames[Depth + 1].LibraryFrames = library;
        return true;
    }

    internal void LimitRecursion(int limit)
    {
        RecursionLimit = limit;
        PlainFrames = Math.Clamp(limit, 0, Frames.Length);
        if (Depth >= limit)
            CountLibraryFrames();
    }

    [Bounded("The depth is at most twice MaxRecursion, and a program's own calls charge for it.")]
    private void CountLibraryFrames()
    {
        for (int depth = 2; depth <= Depth; depth++)
            Frames[depth].LibraryFrames = Frames[depth - 1].LibraryFrames + (IsLibrary(Frames[depth].Call) ? 1 : 0);
    }

    private bool IsLibrary(Op* op) => Program.Modules[Program.FunctionAt(op).Code.Module].IsLibrary;

    private bool Begin(FunctionBody body)
    {
        GoTo(body.Start);
        return false;
    }

    /// <summary>Pops the current frame and moves to the calling instruction.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ReturnKind Pop()
    {
        ref Frame frame = ref Frames[Depth--];
        Base = frame.CallerBase;
        Budget += (byte*)frame.Call - (byte*)Next;
        Next = frame.Call;
        ReturnKind kind = frame.Kind;
        if (frame.Handled is not null)
            Exceptions.HandlingFrames--;
        frame = default;
        return kind;
    }

    /// <summary>RETURN, for results that need more than a store.</summary>
    private bool Return(Value result)
    {
        GeneratorObject? generator = Frames[Depth].Generator;
        ReturnKind kind = Pop();
        if (generator is not null)
        {
            bool isAsynchronous = generator.IsAsynchronous;
            generator.End();
            if (isAsynchronous)
                return ThrowEnd();
            return Continue(FinishGenerator(kind, result));
        }
        return Continue(Finish(kind, result));
    }

    /// <summary>Continues after the calling instruction rather than after the RETURN.</summary>
    internal bool Continue(bool done)
    {
        if (!done)
            return false;
        if (Depth == 0)
            ThrowFrameChanged();
        Frames[Depth].FirstMoved = 0;
        Next++;
        return false;
    }

    /// <remarks>
    /// Registers have their own limit, equal to the limit for objects. Charging for growth would make the count depend
    /// on the array's capacity, and a restored machine starts with a small array.
    /// </remarks>
    internal void EnsureStack(int top)
    {
        if (top + Margin > Stack.Length)
            GrowStack(top);
    }

    [Bounded("The array doubles, up to half the memory limit.")]
    private void GrowStack(int top)
    {
        // Registers are not counted with the heap, so they get half as much again.
        long max = Math.Min(MaxStack, Meter.Limit / 2 / Unsafe.SizeOf<Value>());
        if (top > max)
            throw new MemoryLimitException();
        int length = (int)Math.Clamp(Math.Max(8 * InitialStack, 2L * (Stack.Length - Margin)), top, max) + Margin;
        Array.Resize(ref Stack, length);
    }
}
