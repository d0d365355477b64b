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
    private const int MostLibraryFrames = 10;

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

    /// <summary>CALLV without names of something that is no function of the program: mostly native code with all its arguments.</summary>
    internal bool CallNative(Op* op)
    {
        int callee = Base + (op->A / Op.Bytes);
        int window = callee + 1;
        int count = op->B;
        if (op->C != 0)
        {
            if (Stack[window].IsBound) count++;
            else window++;
        }
        if (Stack[callee].Ref is ClassObject type) return CallClass(op, type, window, count);
        if (Stack[callee].Ref is not NativeFunction native)
            return Invoke(ReturnKind.Store, Stack[callee], window, count, TupleObject.Empty);
        if (native.FastPath != FastPath.None && TryFastPath(native.FastPath, ref Stack[window], count, ref Stack[callee])) return true;
        if (native.FastPath is FastPath.Minimum or FastPath.Maximum && count == 2 && TryChoose(native, window, callee)) return true;
        if (!native.Parameters.TryComplete(Stack.AsSpan(window), ref count))
            return Invoke(ReturnKind.Store, native, window, count, TupleObject.Empty);
        Value result = RunBound(native, window, count);
        if (!result.IsBound) return Complete(ReturnKind.Store, result);
        Stack[callee] = result;
        return true;
    }

    /// <summary><c>min</c> or <c>max</c> of two numbers of one type, at the price of the library's own.</summary>
    private bool TryChoose(NativeFunction native, int window, int result)
    {
        (Value first, Value second) = (Stack[window], Stack[window + 1]);
        if (first.Ref != second.Ref || !first.IsInteger && !first.IsFloat) return false;
        Meter.Take(TupleObject.BytesFor(2));
        Meter.Work(2);
        bool isSecond = PlainData.CompareNumbers(second, first) == (native.FastPath == FastPath.Maximum ? 1 : -1);
        Quick.Store(ref Stack[result], ref Stack[isSecond ? window + 1 : window]);
        return true;
    }

    /// <summary>Makes an object. How is looked up once for an instruction, and again after classes have changed.</summary>
    private bool CallClass(Op* op, ClassObject type, int window, int count)
    {
        ref Inline found = ref CacheToWrite(op->E);
        if (found.MethodShape != type.Shape && !FindMaker(ref found, type))
            return Invoke(ReturnKind.Store, type, window, count, TupleObject.Empty);
        ref Value result = ref Register(op->A);
        if (found.Method is NativeFunction native)
        {
            if (native.FastPath == FastPath.NewException && count < 2 && type.Bases[0] != Classes.Of(ErrorKind.UnicodeError))
            {
                Meter.Take(ExceptionObject.Bytes);
                result = new ExceptionObject(type, Stack.AsSpan(window, count));
                return true;
            }
            if (native.FastPath == FastPath.NewText && count == 1 && TextOf(Stack[window]) is { } text)
            {
                result = text;
                return true;
            }
            PutFirst(type, window, count++);
            if (!native.Parameters.TryComplete(Stack.AsSpan(window), ref count))
                return Run(ReturnKind.Store, native, window, count, TupleObject.Empty);
            return Complete(ReturnKind.Store, RunBound(native, window, count));
        }
        Meter.Take(InstanceObject.BytesFor(type));
        var instance = new InstanceObject(type);
        if (found.Method is not FunctionObject initializer)
        {
            if (count > 0) return Throw(ErrorKind.TypeError, $"{type.Name}() takes no arguments");
            result = instance;
            return true;
        }
        PutFirst(instance, window, count);
        Register(op->A) = instance;
        return Enter(ReturnKind.Construct, initializer, window, count + 1, TupleObject.Empty);
    }

    /// <summary>What makes objects of a class, if that is simple: native code alone, or <c>__init__</c> alone.</summary>
    private bool FindMaker(ref Inline found, ClassObject type)
    {
        if (!type.Class.IsBuiltIn) return false;
        HeapObject? maker = FindMember(type, "__new__").Ref as NativeFunction;
        if (maker is null) return false;
        if (!type.IsBuiltIn)
        {
            if (maker != _index.Find(Classes.Object, "__new__").Ref || FindAbstract(type) is not null) return false;
            Value initializer = FindOverride(type, "__init__");
            if (initializer.Ref is not (null or FunctionObject)) return false;
            maker = initializer.Ref as FunctionObject;
        }
        (found.MethodShape, found.Method) = (type.Shape, maker);
        return true;
    }

    /// <summary>The text of a number or text, if nobody else has to say.</summary>
    internal static string? TextOf(Value value) => value.Ref is string text ? text
        : value.IsInteger ? DigitsOf(value.Bits) : null;

    /// <remarks><c>ToString</c> shares the texts of small numbers, but not with those of a snapshot: memory would count otherwise.</remarks>
    private static string DigitsOf(long number)
    {
        Span<char> digits = stackalloc char[20];
        number.TryFormat(digits, out int length, provider: System.Globalization.CultureInfo.InvariantCulture);
        return length == 1 ? CodePoints.Of(digits[0]) : new string(digits[..length]);
    }

    /// <summary>Does the work of some native functions, if the arguments are plain.</summary>
    internal bool TryFastPath(FastPath fastPath, ref Value first, int count, ref Value result)
    {
        switch (fastPath)
        {
            case FastPath.Append when count == 2 && first.Ref is ListObject list:
                list.Add(Meter, Unsafe.Add(ref first, 1));
                result = Value.None;
                return true;
            case FastPath.Length when count == 1 && first.Ref is ListObject { Class.IsBuiltIn: true } list:
                result = (long)list.Length;
                return true;
            case FastPath.Length when count == 1 && first.Ref is HashTable { Class.IsBuiltIn: true } table:
                result = (long)table.Count;
                return true;
            case FastPath.IsInstance when count == 2 && Unsafe.Add(ref first, 1).Ref is ClassObject type && type.Class == Classes.Type:
                ClassObject own = Classes.Of(first);
                if (own.FeignsClass || own == Classes.Method) return false;
                result = own.IsSubclassOf(type);
                return true;
            case FastPath.SetAdd when count == 2 && first.Ref is SetObject { IsFrozen: false } set
                && set.FindQuick(ref Unsafe.Add(ref first, 1)) >= 0:
                result = Value.None;
                return true;
            case FastPath.Length when count == 1 && first.Ref is string text:
                result = (long)Meter.CodePoints.Length(text);
                return true;
            case FastPath.Absolute when count == 1 && first.IsInteger && first.Bits != long.MinValue:
                result = Math.Abs(first.Bits);
                return true;
            case FastPath.DictGet:
                return Quick.TryGet(ref first, count, ref result);
            default:
                return false;
        }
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
        keywords!.PayForGaps(Meter);
        for (int index = 0, at = 0; index < keywords.End; index++)
        {
            if (!keywords.IsAt(index)) continue;
            names[at] = PlainData.Unwrap(keywords.KeyAt(index));
            if (names[at].Text is null) return Throw(ErrorKind.TypeError, "keywords must be strings");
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
            if (step > Meter.MaximumNesting) return Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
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
        for (int place = window + count; place > window; place--) Quick.Copy(ref Stack[place], ref Stack[place - 1]);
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
        if ((GoesIntoLoop(kind) || body.Code.Handlers.Length > 0 && GoesIntoBuiltIn(kind))
            && !Program.Modules[body.Code.Module].IsOfLibrary)
            generator.Identity = GeneratorObject.Anonymous;
        return Finish(kind, generator);
    }

    /// <summary>Whether only ITER gets the result of the call that is under way.</summary>
    private bool GoesIntoLoop(ReturnKind kind) => kind == ReturnKind.Iterator
        || kind == ReturnKind.Store && Next[1] is { Plain: Opcode.Iter, C: 0 } && Next[1].B == Next->A
        && Next->A / Op.Bytes >= Function.Variables;

    /// <summary>Whether the result is the only argument of a function that drops it, perhaps before its end.</summary>
    private bool GoesIntoBuiltIn(ReturnKind kind) =>
        kind == ReturnKind.Store && Next[1] is { Plain: Opcode.Callv, B: 1, C: 0 } && Next[1].A == Next->A - Op.Bytes
        && Register(Next[1].A).Ref is NativeFunction { Name: "next" or "any" or "all" } && HasPrelude("next_and_close");

    /// <summary>Opens a frame whose registers begin at <paramref name="window"/>.</summary>
    /// <returns>False if there are too many: a RecursionError was raised.</returns>
    private bool Push(ReturnKind kind, int window, int registers)
    {
        if (Depth + 1 >= Frames.Length)
        {
            int most = RecursionLimit + Math.Min(CountLibraryFrames(), MostLibraryFrames * RecursionLimit);
            if (Depth + 1 >= most)
            {
                Meter.Debt += Depth;
                return Throw(ErrorKind.RecursionError, "maximum recursion depth exceeded");
            }
            Array.Resize(ref Frames, Math.Min(2 * Frames.Length, most));
        }
        ref Frame frame = ref Frames[++Depth];
        frame.Call = Next;
        frame.CallerBase = Base;
        frame.Top = window + registers;
        frame.Kind = kind;
        Base = window;
        return true;
    }

    /// <summary>The limit is looked at when there is no room for a frame, so a lower one takes room away.</summary>
    internal void LimitRecursion(int limit)
    {
        RecursionLimit = limit;
        Meter.Work(Depth / 8);
        Array.Resize(ref Frames, Math.Clamp(limit, Depth + 1, Frames.Length));
        DeepestCall = Math.Min(DeepestCall, Frames.Length - 1);
    }

    private int CountLibraryFrames()
    {
        int count = 0;
        for (int depth = 2; depth <= Depth; depth++)
            if (Program.Modules[Program.FunctionAt(Frames[depth].Call).Code.Module].IsOfLibrary) count++;
        return count;
    }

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
            return GoOn(FinishGenerator(kind, result));
        }
        return GoOn(Finish(kind, result));
    }

    /// <summary>The fast path of RETURN in compiled code that the machine has called.</summary>
    internal bool TryReturn(Op* op, long budget)
    {
        ref Frame frame = ref Frames[Depth];
        ref Value result = ref Register(op->A);
        if (frame.IsSpecial || frame.Kind != ReturnKind.Store && !(frame.Kind == ReturnKind.Construct && result.IsNone)) return false;
        Next = op;
        Budget = budget;
        if (Pop() == ReturnKind.Store) Quick.Store(ref Register(Next->A), ref result);
        Next++;
        return true;
    }

    /// <summary>After a call the next instruction is not the one behind RETURN but the one behind the call.</summary>
    private bool GoOn(bool done)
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
        long most = Math.Min(MaximumStack, Meter.Limit / Unsafe.SizeOf<Value>());
        if (top > most) throw new MemoryLimitException();
        Array.Resize(ref Stack, (int)Math.Clamp(2L * Stack.Length, top, most) + Margin);
    }

    /// <summary>Runs native code at once.</summary>
    private bool Run(ReturnKind kind, NativeFunction native, int window, int count, TupleObject names)
    {
        // The last line of defence: whatever circle of calls nobody has counted comes by here.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        NativeParameters parameters = native.Parameters;
        // These are filled by __init__: a class of the program that has its own may take other arguments.
        if (native is { Name: "__new__", Owner: "set" or "deque" or "bytearray" or "property" } && count > 1
            && Stack[window].Ref is ClassObject { IsBuiltIn: false })
            (count, names) = (1, TupleObject.Empty);
        else if (native is { Name: "__new__", Owner: "classmethod" or "staticmethod" } && count - names.Count > 1
            && Stack[window].Ref is ClassObject { IsBuiltIn: false })
            (count, names) = (2, TupleObject.Empty);
        else if (names.Count > 0 && native is { Name: "__new__", Owner: "float" or "tuple" or "frozenset" }
            && Stack[window].Ref is ClassObject derived && derived.FindProgramMember("__init__").IsBound)
            (count, names) = (count - names.Count, TupleObject.Empty);
        EnsureStack(window + parameters.Count + count);
        // The library repeats calls with all arguments by position, also those that a program has to name.
        if ((parameters.Count != count || names.Count > 0 || parameters.Collects || count > parameters.Positional && IsInProgram)
            && !new NativeBinder(this, native).Bind(window, count, names))
            return Complete(kind, default);
        Value result = RunBound(native, window, parameters.Count);
        if (result.Ref is LibraryObject { Class.IsBuiltIn: true } made && parameters.Names is ["cls", ..]
            && Stack[window].Ref is ClassObject { IsBuiltIn: false } type && type.IsSubclassOf(made.Class))
            result = made.CopyAs(type);
        return Complete(kind, result);
    }

    /// <summary>Whether the function that runs is none of the library.</summary>
    internal bool IsInProgram => Depth > 0 && !Program.Modules[Function.Code.Module].IsOfLibrary;

    /// <remarks>
    /// An object that comes back is taken for a new one, so that no function can forget to pay for it. Too much does no
    /// harm: the living are counted before a program is ended.
    /// </remarks>
    private Value RunBound(NativeFunction native, int window, int count)
    {
        if (native.Receiver is { } receiver && !IsExactly(native, receiver, Stack[window])
            && FindWrongReceiver(native, receiver, Stack[window]) is { } wrong)
            return Raise(ErrorKind.TypeError, wrong);
        _native = (window, window + count);
        var call = new NativeCall(this, ref Stack[window], count, native);
        Value result;
        try
        {
            result = native.Code(ref call);
        }
        catch (ProgramError error) when (error.Conversion is var (place, type) && !native.Parameters.TakesRest)
        {
            return CallConverted(native, Stack.AsSpan(window, count), place, type);
        }
        if (result is { Bits: 0, IsBoolean: false, IsNone: false, Ref: not (string or ListObject) and HeapObject })
            Meter.Take(IteratorBytes);
        return result;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsExactly(NativeFunction native, ClassObject receiver, Value first) =>
        receiver == (!native.IsMethod ? first.Ref : first.Ref is string ? Classes.Str : Classes.Of(first));

    /// <summary>
    /// Why a method does not take that <c>self</c> or <c>cls</c>, or null. Types that differ for programs may be one class in C#:
    /// <c>set.add</c> would change a frozenset, and <c>property.__new__</c> make a property that passes for a function.
    /// </summary>
    private string? FindWrongReceiver(NativeFunction native, ClassObject receiver, Value first)
    {
        (string owner, string name) = (receiver.Name, native.Name);
        if (native.IsMethod)
            return Classes.Of(first).IsSubclassOf(receiver) ? null
                : $"descriptor '{name}' for '{owner}' objects doesn't apply to a '{Classes.Of(first).FullName}' object";
        if (first.Ref is not ClassObject type) return $"{owner}.{name}(X): X is not a type object ({Classes.Of(first).FullName})";
        if (!type.IsSubclassOf(receiver)) return $"{owner}.{name}({type.Name}): {type.Name} is not a subtype of {owner}";
        return type.IsBuiltIn && name == "__new__" && _index.Find(type, name).Ref != native
            ? $"{owner}.__new__({type.Name}) is not safe, use {type.Name}.__new__()" : null;
    }

    /// <summary>
    /// Calls native code again, once an argument's <c>__index__</c>, <c>__float__</c> or <c>__bool__</c> has answered.
    /// </summary>
    private Value CallConverted(NativeFunction native, ReadOnlySpan<Value> arguments, int place, ClassObject type)
    {
        Meter.Work(ProgramError.Fuel);
        string[] names = native.Parameters.Names;
        var named = new DictObject(Meter);
        for (int index = 0; index < arguments.Length; index++)
        {
            if (native.Parameters.IsCollector(index)) CopyInto(named, (DictObject)arguments[index].Ref!, Meter);
            else if (arguments[index].IsBound) named.Set(Meter, names[index], arguments[index]);
        }
        return Defer("call_converted", native, named, native.Parameters.PositionalOnly, names[place], type);
    }

    /// <summary>Why a class has no instances, if it has not: methods that it inherits are still abstract.</summary>
    internal string? FindAbstract(ClassObject type)
    {
        // A class that has instances is asked for free: how often depends on caches, which a restored machine lacks.
        List<string> names = [];
        Value methods = type.Attributes?.Get("__abstractmethods__") ?? default;
        // An empty table has no gaps.
        (methods.Ref as HashTable)?.PayForGaps(Meter);
        IteratorObject? items = IteratorObject.Over(methods);
        for (var free = Meter.Unlimited(); items is not null && items.TryNext(free, out Value name);)
        {
            Meter.Take(TextBytes(name.Text?.Length ?? 0));
            Meter.Work(1);
            names.Add($"'{name.Text}'");
        }
        string[] missing = [.. names.Order(StringComparer.Ordinal)];
        type.IsConcrete = missing.Length == 0;
        return missing.Length == 0 ? null
            : $"Can't instantiate abstract class {type.Name} without an implementation for abstract method" +
                $"{(missing.Length == 1 ? "" : "s")} {string.Join(", ", missing)}";
    }

    /// <summary>Calls a class: <c>__new__</c> makes the object, <c>__init__</c> fills it.</summary>
    private bool Construct(ReturnKind kind, ClassObject type, int window, int count, TupleObject names)
    {
        if (!type.Class.IsBuiltIn && FindMember(type.Class, "__call__") is { Ref: FunctionObject } own)
        {
            PutFirst(type, window, count);
            return Invoke(kind, own, window, count + 1, names);
        }
        Value maker = FindMember(type, "__new__");
        if (type.IsBuiltIn)
        {
            if (!maker.IsBound) return Throw(ErrorKind.TypeError, $"cannot create '{type.Name}' instances");
            PutFirst(type, window, count);
            return Invoke(kind, maker, window, count + 1, names);
        }
        if (maker.Ref != _index.Find(Classes.Object, "__new__").Ref || kind != ReturnKind.Store
            || FindOverride(type, "__init__").Ref is not (null or FunctionObject))
        {
            // Rare enough for a function of the prelude: __new__ and __init__ get the same arguments.
            PutFirst(type, window, count);
            return Invoke(kind, PreludeFunction("construct"), window, count + 1, names);
        }
        if (!type.IsConcrete && FindAbstract(type) is { } missing) return Throw(ErrorKind.TypeError, missing);
        Meter.Take(InstanceObject.BytesFor(type));
        var instance = new InstanceObject(type);
        Value initializer = FindMember(type, "__init__");
        if (initializer.Ref is FunctionObject function)
        {
            PutFirst(instance, window, count);
            Register(Next->A) = instance;
            return Enter(ReturnKind.Construct, function, window, count + 1, names);
        }
        if (count > 0) return Throw(ErrorKind.TypeError, $"{type.Name}() takes no arguments");
        return Finish(kind, instance);
    }
}
