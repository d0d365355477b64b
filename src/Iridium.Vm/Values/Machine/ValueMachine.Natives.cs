using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>Calls of native code.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// CALLV without keyword arguments, for a callee that is not a Python function. This is usually a native function
    /// with all its arguments.
    /// </summary>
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

    /// <summary>
    /// Inlines <c>min</c> or <c>max</c> of two numbers of the same type, at the same cost as the library function.
    /// </summary>
    private bool TryChoose(NativeFunction native, int window, int result)
    {
        (Value first, Value second) = (Stack[window], Stack[window + 1]);
        if (first.Ref != second.Ref || !first.IsInteger && !first.IsFloat) return false;
        Meter.Take(TupleObject.BytesFor(2));
        Meter.Work(2);
        bool isSecond = PlainData.CompareNumbers(second, first) == (native.FastPath == FastPath.Maximum ? 1 : -1);
        FastPaths.Store(ref Stack[result], ref Stack[isSecond ? window + 1 : window]);
        return true;
    }

    /// <summary>Converts a number or string to a string, or returns null if a method must be called.</summary>
    internal static string? StringOf(Value value) => value.Ref is string text ? text
        : value.IsInteger ? DigitsOf(value.Bits) : null;

    /// <remarks>
    /// <c>ToString</c> caches the strings of small numbers, but a restored snapshot would not share them, so memory
    /// counts would differ.
    /// </remarks>
    private static string DigitsOf(long number)
    {
        Span<char> digits = stackalloc char[20];
        number.TryFormat(digits, out int length, provider: System.Globalization.CultureInfo.InvariantCulture);
        return length == 1 ? CodePoints.Of(digits[0]) : new string(digits[..length]);
    }

    /// <summary>Executes certain native functions inline when the arguments are plain data.</summary>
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
                if (own.OverridesClass || own == Classes.Method) return false;
                result = own.IsSubclassOf(type);
                return true;
            case FastPath.SetAdd when count == 2 && first.Ref is SetObject { IsFrozen: false } set
                && set.FindFast(ref Unsafe.Add(ref first, 1)) >= 0:
                result = Value.None;
                return true;
            case FastPath.Length when count == 1 && first.Ref is string text:
                result = (long)Meter.CodePoints.Length(text);
                return true;
            case FastPath.Absolute when count == 1 && first.IsInteger && first.Bits != long.MinValue:
                result = Math.Abs(first.Bits);
                return true;
            case FastPath.DictGet:
                return FastPaths.TryGet(ref first, count, ref result);
            default:
                return false;
        }
    }

    /// <summary>Runs a native function immediately.</summary>
    private bool Run(ReturnKind kind, NativeFunction native, int window, int count, TupleObject names)
    {
        // The last line of defense: every unmetered call cycle passes through here.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        NativeParameters parameters = native.Parameters;
        // __init__ fills these types, and a subclass with its own __init__ can take different arguments.
        if (native is { Name: "__new__", Owner: "set" or "deque" or "bytearray" or "property" } && count > 1
            && Stack[window].Ref is ClassObject { IsBuiltIn: false })
            (count, names) = (1, TupleObject.Empty);
        else if (native is { Name: "__new__", Owner: "classmethod" or "staticmethod" } && count - names.Count > 1
            && Stack[window].Ref is ClassObject { IsBuiltIn: false })
            (count, names) = (2, TupleObject.Empty);
        else if (names.Count > 0 && native is { Name: "__new__", Owner: "float" or "tuple" or "frozenset" }
            && Stack[window].Ref is ClassObject derived && derived.FindUserMember("__init__").IsBound)
            (count, names) = (count - names.Count, TupleObject.Empty);
        EnsureStack(window + parameters.Count + count);
        // The library retries calls with all arguments by position, including keyword-only ones.
        if ((parameters.Count != count || names.Count > 0 || parameters.Collects || count > parameters.Positional && IsInUserCode)
            && !new NativeBinder(this, native).Bind(window, count, names))
            return Complete(kind, default);
        Value result = RunBound(native, window, parameters.Count);
        if (result.Ref is LibraryObject { Class.IsBuiltIn: true } made && parameters.Names is ["cls", ..]
            && Stack[window].Ref is ClassObject { IsBuiltIn: false } type && type.IsSubclassOf(made.Class))
            result = made.CopyAs(type);
        return Complete(kind, result);
    }

    /// <summary>Whether the current function is user code.</summary>
    internal bool IsInUserCode => Depth > 0 && !Program.Modules[Function.Code.Module].IsLibrary;

    /// <remarks>
    /// A returned object is charged as new, so that no function can forget to charge for it. Overcharging is harmless,
    /// because live objects are recounted before a program is aborted.
    /// </remarks>
    private Value RunBound(NativeFunction native, int window, int count)
    {
        if (native.Receiver is { } receiver && !IsExactly(native, receiver, Stack[window])
            && FindInvalidReceiver(native, receiver, Stack[window]) is { } wrong)
            return Raise(ErrorKind.TypeError, wrong);
        _native = (window, window + count);
        var call = new NativeCall(this, ref Stack[window], count, native);
        Value result;
        if (native.Price != 0) Meter.Work(native.Price);
        try
        {
            result = native.Code(ref call);
        }
        catch (ProgramError error) when (error.Conversion is var (place, type) && !native.Parameters.TakesRest)
        {
            return CallConverted(native, Stack.AsSpan(window, count), place, type);
        }
        catch (ProgramError error) when (FindIndexArgument(native, window, count, error.NonInteger) is >= 0 and var place)
        {
            if (!native.Parameters.TakesRest) return CallConverted(native, Stack.AsSpan(window, count), place, Classes.Int);
            Meter.ChargeThrow();
            return Defer("call_with_indexes", native, Stack[window]);
        }
        if (result is { Bits: 0, IsBoolean: false, IsNone: false, Ref: not (string or ListObject) and HeapObject })
            Meter.Take(IteratorBytes);
        Meter.CheckBackstop?.Invoke();
        return result;
    }

    /// <summary>Returns the position of a rejected argument that has <c>__index__</c>, or -1.</summary>
    private int FindIndexArgument(NativeFunction native, int window, int count, Value rejected)
    {
        if (rejected.Ref is not InstanceObject || !FindMember(rejected, "__index__").IsBound) return -1;
        if (native.Parameters.TakesRest) return count == 1 ? 0 : -1;
        for (int place = native.IsMethod ? 1 : 0; place < count; place++)
            if (Stack[window + place].Ref == rejected.Ref) return place;
        return -1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsExactly(NativeFunction native, ClassObject receiver, Value first) =>
        receiver == (!native.IsMethod ? first.Ref : first.Ref is string ? Classes.Str : Classes.Of(first));

    /// <summary>
    /// Returns why a method rejects a <c>self</c> or <c>cls</c>, or null. Distinct Python types can share a C# class,
    /// so without this check <c>set.add</c> could mutate a frozenset and <c>property.__new__</c> could create a
    /// property that poses as a function.
    /// </summary>
    private string? FindInvalidReceiver(NativeFunction native, ClassObject receiver, Value first)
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
    /// Retries a native call after converting an argument with <c>__index__</c>, <c>__float__</c> or <c>__bool__</c>.
    /// </summary>
    private Value CallConverted(NativeFunction native, ReadOnlySpan<Value> arguments, int place, ClassObject type)
    {
        Meter.ChargeThrow();
        string[] names = native.Parameters.Names;
        var named = new DictObject(Meter);
        for (int index = 0; index < arguments.Length; index++)
        {
            if (native.Parameters.IsCollector(index)) CopyInto(named, (DictObject)arguments[index].Ref!, Meter);
            else if (arguments[index].IsBound) named.Set(Meter, names[index], arguments[index]);
        }
        return Defer("call_converted", native, named, native.Parameters.PositionalOnly, names[place], type);
    }
}
