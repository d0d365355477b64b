using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Calls. Arguments lie on the stack from <c>window</c> on, by position first; that is where the frame of a function begins, so a plain
/// call copies nothing.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>For each call that a program may nest. The library, too, can recurse for ever.</summary>
    private const int MaxLibraryFrames = 10;

    /// <summary>CALLV: the callee in a, its arguments above it.</summary>
    private bool CallRegisters(Op* op)
    {
        if (op->D < 0 && Register(op->A).Ref is not FunctionObject) return CallNative(op);
        int callee = Base + (op->A / Op.Bytes);
        int window = callee + 1;
        int count = op->B;
        // After METHOD the object comes first, or there is nothing in its place.
        if (op->C != 0)
        {
            if (Stack[window].IsBound) count++;
            else window++;
        }
        TupleObject names = op->D < 0 ? TupleObject.Empty : (TupleObject)Constants[op->D].Ref!;
        // Invoke charges for many arguments, and the engines' own ways to a function do not.
        return Stack[callee].Ref is FunctionObject function
            ? Enter(ReturnKind.Store, function, window, count, names)
            : Invoke(ReturnKind.Store, Stack[callee], window, count, names);
    }

    /// <summary>CALLX: all by position in a list or tuple, all by name in a dict.</summary>
    private bool CallSpread(Op* op)
    {
        int callee = Base + (op->A / Op.Bytes);
        ReadOnlySpan<Value> positional = Stack[callee + 1].Ref switch
        {
            ListObject list => list.Items,
            TupleObject tuple => tuple.Items,
            _ => default,
        };
        return Invoke(ReturnKind.Store, Stack[callee], positional, Stack[callee + 2].Ref as DictObject);
    }

    /// <summary>Calls with arguments that are not on the stack yet.</summary>
    private bool Invoke(ReturnKind kind, Value callee, ReadOnlySpan<Value> arguments, DictObject? keywords = null)
    {
        int window = Frames[Depth].Top;
        int named = keywords?.Count ?? 0;
        EnsureStack(window + arguments.Length + named);
        arguments.CopyTo(Stack.AsSpan(window));
        if (named == 0) return Invoke(kind, callee, window, arguments.Length, TupleObject.Empty);
        var names = new Value[named];
        keywords!.ChargeForDeletedEntries(Meter);
        for (int index = 0, at = 0; index < keywords.End; index++)
        {
            if (!keywords.IsAt(index)) continue;
            names[at] = PlainData.Unwrap(keywords.KeyAt(index));
            if (names[at].String is null) return Throw(ErrorKind.TypeError, "keywords must be strings");
            Stack[window + arguments.Length + at++] = keywords.ItemAt(index);
        }
        return Invoke(kind, callee, window, arguments.Length + named, new TupleObject(names));
    }

    /// <param name="kind">What the instruction at <see cref="Next"/> does with the result.</param>
    /// <param name="callee">Anything.</param>
    /// <param name="window">Where the arguments lie.</param>
    /// <param name="count">How many there are.</param>
    /// <param name="names">Of the last ones.</param>
    private bool Invoke(ReturnKind kind, Value callee, int window, int count, TupleObject names)
    {
        for (int step = 0; ; step++)
        {
            if (step > Meter.MaxNesting) return Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
            Meter.Work((step + count) / 8);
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
            Value member = FindMember(callee, "__call__");
            if (!member.IsBound)
                return Throw(ErrorKind.TypeError, $"'{Classes.Of(callee).FullName}' object is not callable{SuggestCall(callee)}");
            if (member.Ref is MethodWrapper) member = BindBuiltIn(member, callee, Classes.Of(callee));
            else PutFirst(callee, window, count++);
            callee = member;
        }
    }

    /// <summary>For who wrote <c>import datetime</c> and meant <c>from datetime import datetime</c>.</summary>
    private string SuggestCall(Value callee) =>
        callee.Ref is ModuleObject module && FindInModule(module, module.Name).Ref is FunctionObject or NativeFunction or ClassObject
            ? $". Did you mean: '{module.Name}.{module.Name}(...)'?" : "";

    /// <summary>Makes room for one more argument before the others.</summary>
    private void PutFirst(Value value, int window, int count)
    {
        EnsureStack(window + count + 1);
        for (int place = window + count; place > window; place--) FastPaths.Copy(ref Stack[place], ref Stack[place - 1]);
        Stack[window] = value;
    }

    /// <summary>Begins a function of the program, or makes a generator of it.</summary>
    private bool Enter(ReturnKind kind, FunctionObject function, int window, int count, TupleObject names)
    {
        FunctionBody body = function.Body;
        body.Prepare();
        EnsureStack(window + Math.Max(body.Registers, count));
        if ((body.PlainArguments != count || names.Count > 0) && !Bind(function, window, count, names)) return false;
        int cells = body.FirstCell;
        for (int index = 0; index < function.Cells.Length; index++) Stack[window + cells + index] = function.Cells[index];
        int used = cells + function.Cells.Length;
        Stack.AsSpan(window + used, body.Variables - used).Clear();
        if (!body.MakesGenerator) return Push(kind, window, body.Registers) && Begin(body);
        var generator = new GeneratorObject(body, Stack.AsSpan(window, body.Registers).ToArray());
        Meter.Take(generator.Size);
        if ((IsConsumedByLoop(kind) || body.Code.Handlers.Length > 0 && IsConsumedByBuiltIn(kind))
            && !Program.Modules[body.Code.Module].IsLibrary)
            generator.Identity = GeneratorObject.Anonymous;
        return Finish(kind, generator);
    }

    /// <summary>Whether only ITER gets the result of the call that is under way.</summary>
    private bool IsConsumedByLoop(ReturnKind kind) => kind == ReturnKind.Iterator
        || kind == ReturnKind.Store && Next[1] is { Plain: Opcode.Iter, C: 0 } && Next[1].B == Next->A
        && Next->A / Op.Bytes >= Function.Variables;

    /// <summary>Whether the result is the only argument of a function that drops it, perhaps before its end.</summary>
    private bool IsConsumedByBuiltIn(ReturnKind kind) =>
        kind == ReturnKind.Store && Next[1] is { Plain: Opcode.Callv, B: 1, C: 0 } && Next[1].A == Next->A - Op.Bytes
        && Register(Next[1].A).Ref is NativeFunction { Name: "next" or "any" or "all" } && HasPrelude("next_and_close");

    /// <summary>Opens a frame whose registers begin at <paramref name="window"/>.</summary>
    /// <returns>False if there are too many: a RecursionError was raised.</returns>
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

    /// <summary>The library's frames do not count. How long the array is must not matter: a snapshot does not tell.</summary>
    private bool TryMakeRoomForFrame()
    {
        int library = 0;
        // The first frame is always there: an error needs one to be raised in.
        if (Depth > 0 && Depth + 1 >= RecursionLimit)
        {
            if (Depth < RecursionLimit) CountLibraryFrames();
            library = Frames[Depth].LibraryFrames;
            if (Depth + 1 >= RecursionLimit + Math.Min(library, MaxLibraryFrames * RecursionLimit))
            {
                Meter.Debt += Depth;
                return false;
            }
            if (Depth < RecursionLimit) Meter.Debt += Depth / 8;
            if (IsLibrary(Next)) library++;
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
        MaxDirectCallDepth = Math.Min(MaxDirectCallDepth, PlainFrames - 1);
        if (Depth >= limit) CountLibraryFrames();
    }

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

    /// <summary>Leaves the frame that runs; the machine stands at the instruction that called.</summary>
    private ReturnKind Pop()
    {
        ref Frame frame = ref Frames[Depth--];
        Shallowest = Math.Min(Shallowest, Depth);
        Base = frame.CallerBase;
        Budget += (byte*)frame.Call - (byte*)Next;
        Next = frame.Call;
        ReturnKind kind = frame.Kind;
        if (frame.Handled is not null) _handling--;
        frame = default;
        return kind;
    }

    /// <summary>RETURN, where more is to be done than to store the result.</summary>
    private bool Return(Value result)
    {
        GeneratorObject? generator = Frames[Depth].Generator;
        ReturnKind kind = Pop();
        if (generator is not null)
        {
            bool isAsynchronous = generator.IsAsynchronous;
            generator.End();
            if (isAsynchronous) return ThrowEnd();
            return Continue(FinishGenerator(kind, result));
        }
        return Continue(Finish(kind, result));
    }

    /// <summary>The fast path of RETURN in compiled code that the machine has called.</summary>
    internal bool TryReturn(Op* op, long budget)
    {
        ref Frame frame = ref Frames[Depth];
        ref Value result = ref Register(op->A);
        if (frame.IsSpecial || frame.Kind != ReturnKind.Store && !(frame.Kind == ReturnKind.Construct && result.IsNone)) return false;
        Next = op;
        Budget = budget;
        if (Pop() == ReturnKind.Store) FastPaths.Store(ref Register(Next->A), ref result);
        Next++;
        return true;
    }

    /// <summary>After a call the next instruction is not the one behind RETURN but the one behind the call.</summary>
    private bool Continue(bool done)
    {
        if (done) Next++;
        return false;
    }

    /// <remarks>
    /// Registers have a limit of their own, as large as that of objects. To charge for growing would make the count depend on how
    /// large the array happens to be, and a restored machine begins with a small one.
    /// </remarks>
    internal void EnsureStack(int top)
    {
        if (top + Margin > Stack.Length) GrowStack(top);
    }

    private void GrowStack(int top)
    {
        long max = Math.Min(MaxStack, Meter.Limit / Unsafe.SizeOf<Value>());
        if (top > max) throw new MemoryLimitException();
        Array.Resize(ref Stack, (int)Math.Clamp(2L * Stack.Length, top, max) + Margin);
    }
}
