using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>Calls of native code.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>The backstop reads clocks, which takes longer than most native functions.</summary>
    private const int CallsPerBackstopCheck = 16;

    /// <summary>The length of the longest 64-bit integer, with its sign.</summary>
    private const int MaxDigits = 20;

    private uint _nativeCalls;

    /// <summary>CALLV of a native function, without keyword arguments.</summary>
    private bool CallNative(NativeFunction native, int window, int count)
    {
        if (
            native.FastPath != FastPath.None
            && FastPaths.CallBuiltIn(this, native.FastPath, ref Stack[window], count) is { IsBound: true } result
        )
            return Finish(ReturnKind.Store, result);
        bool isPlainNext = native.FastPath == FastPath.Next && count == 1;
        if (isPlainNext && Stack[window].Ref is GeneratorObject generator && FastPaths.IsResumedByNext(generator))
            return Resume(ReturnKind.Store, generator, Value.None);
        return native.Parameters.TryComplete(Stack.AsSpan(window), ref count)
            ? Complete(ReturnKind.Store, RunOnStack(native, window, count))
            : Invoke(ReturnKind.Store, native, window, count, TupleObject.Empty);
    }

    /// <summary>
    /// Converts a number or string to a string and charges for it, or returns null if a method must be called.
    /// </summary>
    internal string? StringOf(Value value)
    {
        if (!value.IsInteger)
            return value.Ref as string;
        string digits = DigitsOf(value.Bits);
        if (digits.Length > 1)
            Meter.TakeWithoutFuel(StringBytes(digits.Length));
        return digits;
    }

    /// <summary>
    /// The fast path of <see cref="StringOf"/>. It also returns null if the charge could cause a recount.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal string? StringWithoutRecount(Value value) =>
        value.Ref is string text ? text
        : Meter.HasRoom(StringBytes(MaxDigits)) ? StringOf(value)
        : null;

    /// <remarks>
    /// <c>ToString</c> caches the strings of small numbers, but a restored snapshot would not share them, so memory
    /// counts would differ.
    /// </remarks>
    private static string DigitsOf(long number)
    {
        Span<char> digits = stackalloc char[MaxDigits];
        number.TryFormat(digits, out int length, provider: System.Globalization.CultureInfo.InvariantCulture);
        return length == 1 ? CodePoints.Of(digits[0]) : new string(digits[..length]);
    }

    /// <summary>
    /// Runs an operator, a getter or a similar function, without copying its arguments to the machine's stack.
    /// </summary>
    [Bounded("There are at most FewArguments.Count parameters.")]
    private bool RunWithFewArguments(ReturnKind kind, NativeFunction native, ReadOnlySpan<Value> arguments)
    {
        FewArguments buffer = default;
        Value[] defaults = native.Parameters.Defaults;
        for (int index = 0; index < defaults.Length; index++)
            Locals.Store((Value*)&buffer + index, index < arguments.Length ? arguments[index] : defaults[index]);
        Value result = RunBound(native, buffer[..defaults.Length]);
        // Only these outcomes can lead to another call without a frame or an instruction in between.
        if (!result.IsBound || kind == ReturnKind.Truth)
            RuntimeHelpers.EnsureSufficientExecutionStack();
        return Complete(kind, result);
    }

    [InlineArray(Count)]
    private struct FewArguments
    {
        public const int Count = 4;

        private Value _first;
    }

    /// <summary>Runs a native function immediately.</summary>
    private bool Run(ReturnKind kind, NativeFunction native, int window, int count, TupleObject names)
    {
        // The last line of defense: every unmetered call cycle passes through here.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        NativeParameters parameters = native.Parameters;
        ClassObject? subclass =
            native.TakesClass && count > 0 && Stack[window].Ref is ClassObject { IsBuiltIn: false } type ? type : null;
        if (subclass is not null && native.Name == "__new__")
            DropArgumentsOfInitializer(native, subclass, ref count, ref names);
        EnsureStack(window + parameters.Count + count);
        // The library retries calls with all arguments by position, including keyword-only ones.
        bool needsBinding =
            parameters.Count != count
            || names.Count > 0
            || parameters.Collects
            || count > parameters.Positional && IsInUserCode;
        if (needsBinding)
        {
            bool isBound =
                names.Count == 0 && parameters.TryComplete(Stack.AsSpan(window), ref count)
                || new NativeBinder(this, native).Bind(window, count, names);
            if (!isBound)
                return Complete(kind, default);
        }
        Value result = RunOnStack(native, window, parameters.Count);
        if (result.Ref is LibraryObject { Class.IsBuiltIn: true } made && subclass?.IsSubclassOf(made.Class) == true)
            result = made.CopyAs(subclass);
        return Complete(kind, result);
    }

    /// <summary>
    /// <c>__init__</c> fills these types, and a subclass with its own <c>__init__</c> can take different arguments.
    /// </summary>
    private void DropArgumentsOfInitializer(
        NativeFunction maker,
        ClassObject subclass,
        ref int count,
        ref TupleObject names
    )
    {
        int positional = count - names.Count;
        if (maker.Owner is "list" or "set" or "deque" or "bytearray" or "property")
        {
            count = 1;
            names = TupleObject.Empty;
        }
        else if (maker.Owner is "classmethod" or "staticmethod" && positional > 1)
        {
            count = 2;
            names = TupleObject.Empty;
        }
        else if (names.Count > 0 && LeavesKeywordsToInitializer(maker, subclass))
        {
            count = positional;
            names = TupleObject.Empty;
        }
    }

    private bool LeavesKeywordsToInitializer(NativeFunction maker, ClassObject subclass) =>
        maker.Owner is "float" or "tuple" or "frozenset" && Members.FindUserMember(subclass, "__init__").IsBound;

    /// <summary>Whether the current function is user code.</summary>
    internal bool IsInUserCode => Depth > 0 && !Program.Modules[Function.Code.Module].IsLibrary;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Value RunOnStack(NativeFunction native, int window, int count)
    {
        HoldArguments(window, count);
        return RunBound(native, Stack.AsSpan(window, count));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Value RunBound(NativeFunction native, Span<Value> arguments)
    {
        if (native.Receiver is { } receiver && !IsValidReceiver(native, receiver, arguments[0]))
        {
            if (FindInvalidReceiver(native, receiver, arguments[0]) is { } wrong)
                return Raise(ErrorKind.TypeError, wrong);
        }
        return RunChecked(native, arguments);
    }

    /// <summary>Runs a function whose arguments are bound, and whose receiver is known to be valid.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Value RunChecked(NativeFunction native, Span<Value> arguments)
    {
        if (native.Price != 0)
            Meter.Work(native.Price);
        var call = new NativeCall(this, arguments, native);
        long used = Meter.Used;
        Value result = Meter.TakeResult(RunCode(ref call), used);
        _nativeCalls++;
        if (_nativeCalls % CallsPerBackstopCheck == 0)
            Meter.CheckBackstop?.Invoke();
        return result;
    }

    /// <summary>
    /// If the function rejects an argument that a special method can convert, the prelude retries the call.
    /// </summary>
    private Value RunCode(ref NativeCall call)
    {
        try
        {
            return call.Function!.Code(ref call);
        }
        catch (ProgramError error) when (error.Conversion is var (place, type) && !call.Function!.Parameters.TakesRest)
        {
            return CallConverted(call.Function, call.Arguments, place, type);
        }
        catch (ProgramError error)
            when (FindIndexArgument(call.Function!, call.Arguments, error.NonInteger) is >= 0 and var place)
        {
            if (!call.Function!.Parameters.TakesRest)
                return CallConverted(call.Function, call.Arguments, place, Classes.Int);
            Meter.ChargeThrow();
            return Defer("call_with_indexes", call.Function, call[0]);
        }
    }

    /// <summary>Returns the position of a rejected argument that has <c>__index__</c>, or -1.</summary>
    [Bounded("The library declares the parameters.")]
    private int FindIndexArgument(NativeFunction native, ReadOnlySpan<Value> arguments, Value rejected)
    {
        if (rejected.Ref is not InstanceObject || !Members.FindMember(rejected, "__index__").IsBound)
            return -1;
        if (native.Parameters.TakesRest)
            return arguments.Length == 1 ? 0 : -1;
        for (int place = native.IsMethod ? 1 : 0; place < arguments.Length; place++)
            if (arguments[place].Ref == rejected.Ref)
                return place;
        return -1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsValidReceiver(NativeFunction native, ClassObject receiver, Value first) =>
        native.IsMethod
            ? Classes.Of(first) is var type && (type == receiver || type.IsSubclassOf(receiver))
            : receiver == first.Ref;

    /// <summary>
    /// Returns why a method rejects a <c>self</c> or <c>cls</c>, or null. Distinct Python types can share a C# class,
    /// so without this check <c>set.add</c> could mutate a frozenset and <c>property.__new__</c> could create a
    /// property that poses as a function.
    /// </summary>
    [Bounded("It quotes only the names of classes and of native functions.")]
    private string? FindInvalidReceiver(NativeFunction native, ClassObject receiver, Value first)
    {
        string owner = receiver.Name;
        string name = native.Name;
        if (native.IsMethod)
            return $"descriptor '{name}' for '{owner}' objects "
                + $"doesn't apply to a '{Classes.Of(first).FullName}' object";
        if (first.Ref is not ClassObject type)
            return $"{owner}.{name}(X): X is not a type object ({Classes.Of(first).FullName})";
        if (!type.IsSubclassOf(receiver))
            return $"{owner}.{name}({type.Name}): {type.Name} is not a subtype of {owner}";
        return type.IsBuiltIn && name == "__new__" && LibraryIndex.Find(type, name).Ref != native
            ? $"{owner}.__new__({type.Name}) is not safe, use {type.Name}.__new__()"
            : null;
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
            if (native.Parameters.IsCollector(index))
                ModuleTable.CopyInto(named, (DictObject)arguments[index].Ref!, Meter);
            else if (arguments[index].IsBound)
                named.Set(Meter, names[index], arguments[index]);
        }
        return Defer("call_converted", native, named, native.Parameters.PositionalOnly, names[place], type);
    }
}
