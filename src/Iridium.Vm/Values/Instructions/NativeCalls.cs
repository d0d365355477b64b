using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>Binds the arguments of native functions, runs the functions, and charges for their results.</summary>
internal static unsafe class NativeCalls
{
    /// <summary>The backstop reads clocks, which takes longer than most native functions.</summary>
    private const int CallsPerBackstopCheck = 16;

    /// <summary>CALLV of a native function, without keyword arguments.</summary>
    public static bool CallNative(ValueMachine machine, NativeFunction native, int window, int count)
    {
        if (
            native.FastPath != FastPath.None
            && FastPaths.CallBuiltIn(machine, native.FastPath, ref machine.Stack.Values[window], count)
                is { IsBound: true } result
        )
            return Results.Finish(machine, ReturnKind.Store, result);
        bool isPlainNext = native.FastPath == FastPath.Next && count == 1;
        if (
            isPlainNext
            && machine.Stack.Values[window].Ref is GeneratorObject generator
            && FastPaths.IsResumedByNext(generator)
        )
            return Generators.Resume(machine, ReturnKind.Store, generator, Value.None);
        return native.Parameters.TryComplete(machine.Stack.Values.AsSpan(window), ref count)
            ? Results.Complete(machine, ReturnKind.Store, RunOnStack(machine, native, window, count))
            : Run(machine, ReturnKind.Store, native, window, count, []);
    }

    /// <summary>
    /// Runs an operator, a getter or a similar function, without copying its arguments to the machine's stack.
    /// </summary>
    public static bool RunWithFewArguments(
        ValueMachine machine,
        ReturnKind kind,
        NativeFunction native,
        ReadOnlySpan<Value> arguments
    )
    {
        FewArguments buffer = default;
        Value[] defaults = native.Parameters.Defaults;
        for (int index = 0; index < defaults.Length; index++)
            Locals.Store((Value*)&buffer + index, index < arguments.Length ? arguments[index] : defaults[index]);
        Value result = RunBound(machine, native, buffer[..defaults.Length]);
        // Only these outcomes can lead to another call without a frame or an instruction in between.
        if (!result.IsBound || kind == ReturnKind.Truth)
            RuntimeHelpers.EnsureSufficientExecutionStack();
        return Results.Complete(machine, kind, result);
    }

    [InlineArray(Count)]
    public struct FewArguments
    {
        /// <summary>Small, because every call that uses this buffer clears it on the thread's stack.</summary>
        public const int Count = 4;

        private Value _first;
    }

    /// <summary>Runs a native function immediately.</summary>
    public static bool Run(
        ValueMachine machine,
        ReturnKind kind,
        NativeFunction native,
        int window,
        int count,
        ReadOnlySpan<Value> names
    )
    {
        // The last line of defense: every unmetered call cycle passes through here.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        NativeParameters parameters = native.Parameters;
        ClassObject? subclass =
            native.TakesClass && count > 0 && machine.Stack.Values[window].Ref is ClassObject { IsBuiltIn: false } type
                ? type
                : null;
        if (subclass is not null && native.Name == "__new__")
            DropArgumentsOfInitializer(machine, native, subclass, ref count, ref names);
        machine.Stack.EnsureRoom(window + parameters.Count + count);
        // The library retries calls with all arguments by position, including keyword-only ones.
        bool needsBinding =
            parameters.Count != count
            || names.Length > 0
            || parameters.Collects
            || count > parameters.Positional && machine.IsInUserCode;
        if (needsBinding)
        {
            bool isBound =
                names.Length == 0 && parameters.TryComplete(machine.Stack.Values.AsSpan(window), ref count)
                || new NativeBinder(machine, native).Bind(window, count, names);
            if (!isBound)
                return Results.Complete(machine, kind, default);
        }
        Value result = RunOnStack(machine, native, window, parameters.Count);
        if (result.Ref is LibraryObject { Class.IsBuiltIn: true } made && subclass?.IsSubclassOf(made.Class) == true)
            result = made.CopyAs(subclass);
        return Results.Complete(machine, kind, result);
    }

    /// <summary>
    /// <c>__init__</c> fills these types, and a subclass with its own <c>__init__</c> can take different arguments.
    /// </summary>
    private static void DropArgumentsOfInitializer(
        ValueMachine machine,
        NativeFunction maker,
        ClassObject subclass,
        ref int count,
        ref ReadOnlySpan<Value> names
    )
    {
        int positional = count - names.Length;
        if (maker.Owner is "list" or "set" or "deque" or "bytearray" or "property")
        {
            count = 1;
            names = [];
        }
        else if (maker.Owner is "classmethod" or "staticmethod" && positional > 1)
        {
            count = 2;
            names = [];
        }
        else if (names.Length > 0 && LeavesKeywordsToInitializer(machine, maker, subclass))
        {
            count = positional;
            names = [];
        }
    }

    private static bool LeavesKeywordsToInitializer(ValueMachine machine, NativeFunction maker, ClassObject subclass) =>
        maker.Owner is "float" or "tuple" or "frozenset"
        && machine.Members.FindUserMember(subclass, "__init__").IsBound;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Value RunOnStack(ValueMachine machine, NativeFunction native, int window, int count)
    {
        machine.DeadRegisters.HoldArguments(machine, window, count);
        return RunBound(machine, native, machine.Stack.Values.AsSpan(window, count));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Value RunBound(ValueMachine machine, NativeFunction native, Span<Value> arguments)
    {
        if (native.Receiver is { } receiver && !IsValidReceiver(native, receiver, arguments[0]))
        {
            if (FindInvalidReceiver(machine, native, receiver, arguments[0]) is { } wrong)
                return machine.Raise(ErrorKind.TypeError, wrong);
        }
        return RunChecked(machine, native, arguments);
    }

    /// <summary>Runs a function whose arguments are bound, and whose receiver is known to be valid.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Value RunChecked(ValueMachine machine, NativeFunction native, Span<Value> arguments)
    {
        if (native.Price != 0)
            machine.Meter.Work(native.Price);
        var call = new NativeCall(machine, arguments, native);
        long used = machine.Meter.Used;
        Value result = machine.Meter.TakeResult(RunCode(machine, ref call), used);
        machine.NativeCallCount++;
        if (machine.NativeCallCount % CallsPerBackstopCheck == 0)
            machine.Meter.CheckBackstop?.Invoke();
        return result;
    }

    /// <summary>
    /// If the function rejects an argument that a special method can convert, the prelude retries the call.
    /// </summary>
    private static Value RunCode(ValueMachine machine, ref NativeCall call)
    {
        try
        {
            return call.Function!.Code(ref call);
        }
        catch (ProgramError error) when (error.Conversion is var (place, type) && !call.Function!.Parameters.TakesRest)
        {
            return CallConverted(machine, call.Function, call.Arguments, place, type);
        }
        catch (ProgramError error)
            when (FindIndexArgument(machine, call.Function!, call.Arguments, error.NonInteger) is >= 0 and var place)
        {
            if (!call.Function!.Parameters.TakesRest)
                return CallConverted(machine, call.Function, call.Arguments, place, Classes.Int);
            machine.Meter.ChargeThrow();
            return machine.Defer("call_with_indexes", call.Function, call[0]);
        }
    }

    /// <summary>Returns the position of a rejected argument that has <c>__index__</c>, or -1.</summary>
    private static int FindIndexArgument(
        ValueMachine machine,
        NativeFunction native,
        ReadOnlySpan<Value> arguments,
        Value rejected
    )
    {
        if (rejected.Ref is not InstanceObject || !machine.Members.FindMember(rejected, "__index__").IsBound)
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
    private static string? FindInvalidReceiver(
        ValueMachine machine,
        NativeFunction native,
        ClassObject receiver,
        Value first
    )
    {
        string owner = receiver.Name;
        string name = native.Name;
        if (native.IsMethod)
            return $"descriptor '{name}' for '{owner}' objects " + $"doesn't apply to a '{first.TypeName}' object";
        if (first.Ref is not ClassObject type)
            return $"{owner}.{name}(X): X is not a type object ({first.TypeName})";
        if (!type.IsSubclassOf(receiver))
            return $"{owner}.{name}({type.Name}): {type.Name} is not a subtype of {owner}";
        return type.IsBuiltIn && name == "__new__" && machine.LibraryIndex.Find(type, name).Ref != native
            ? $"{owner}.__new__({type.Name}) is not safe, use {type.Name}.__new__()"
            : null;
    }

    /// <summary>
    /// Retries a native call after converting an argument with <c>__index__</c>, <c>__float__</c> or <c>__bool__</c>.
    /// </summary>
    private static Value CallConverted(
        ValueMachine machine,
        NativeFunction native,
        ReadOnlySpan<Value> arguments,
        int place,
        ClassObject type
    )
    {
        machine.Meter.ChargeThrow();
        string[] names = native.Parameters.Names;
        var named = new DictObject(machine.Heap);
        for (int index = 0; index < arguments.Length; index++)
        {
            if (native.Parameters.IsCollector(index))
                ModuleTable.CopyInto(named, (DictObject)arguments[index].Ref!, machine.Heap);
            else if (arguments[index].IsBound)
                named.Set(machine.Heap, names[index], arguments[index]);
        }
        return machine.Defer("call_converted", native, named, native.Parameters.PositionalOnly, names[place], type);
    }
}
