using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <remarks>
/// Calls between compiled functions. Each guard is a separate method, because .NET has no profile for emitted code and
/// lays it out linearly only if it branches to the rare case.
/// </remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>Returns the reference part of a register.</summary>
    [MethodImpl(Inlined)]
    public static object? Object(ref Value r, int a) => At(ref r, a).Ref;

    [MethodImpl(Inlined)]
    public static object? GlobalObject(ValueMachine machine, int slot) => Item(machine.Globals, slot).Ref;

    /// <summary>
    /// Returns the function in a global, or null, so that the following call can bypass the register.
    /// </summary>
    [MethodImpl(Inlined)]
    public static object? FunctionOf(ValueMachine machine, int slot)
    {
        object? function = GlobalObject(machine, slot) ?? Item(machine.BuiltIns, slot).Ref;
        return function is NativeFunction or FunctionObject ? function : null;
    }

    /// <summary>Like <see cref="Method"/>, but stores only the receiver in a register.</summary>
    [MethodImpl(Inlined)]
    public static object? MethodOf(ref Value r, ValueMachine machine, int a, int b, int cache)
    {
        ref Value self = ref At(ref r, b);
        ref InlineCache found = ref CacheOf(machine, cache);
        if (self.Ref is InstanceObject instance)
        {
            if (found.MethodShape != instance.Shape) return null;
        }
        else if (!IsMethodOfBuiltIn(machine, self.Ref, ref found)) return null;
        Copy(ref At(ref r, a + Op.Bytes), ref self);
        return found.Method;
    }

    /// <summary>Stores a function that bypassed its register.</summary>
    public static void Keep(ref Value r, int a, object function) => At(ref r, a) = new Value(function, 0);

    [MethodImpl(Inlined)]
    public static bool IsFunction(object callee) => callee.GetType() == typeof(FunctionObject);

    /// <summary>Returns the compiled code, if any, of a callee that satisfies <see cref="IsFunction"/>.</summary>
    [MethodImpl(Inlined)]
    public static CompiledBody? CodeOf(object function) => Unsafe.As<FunctionObject>(function).Body.Compiled;

    [MethodImpl(Inlined)]
    public static bool BeginsWith(CompiledBody callee, int arguments) => callee.Arguments == arguments;

    [MethodImpl(Inlined)]
    public static bool HasFrame(ValueMachine machine, int depth) => depth < machine.MaxDirectCallDepth;

    [MethodImpl(Inlined)]
    public static bool HasRegisters(ValueMachine machine, CompiledBody callee, int window, int distance) =>
        window + distance + callee.Registers + ValueMachine.Margin <= machine.Stack.Length;

    /// <summary>Calls a native function that has an inline implementation.</summary>
    [MethodImpl(Inlined)]
    public static bool TryNative(ref Value r, ValueMachine machine, object? callee, int a, int count)
    {
        if (callee is not NativeFunction native || native.FastPath == FastPath.None) return false;
        ref Value first = ref At(ref r, a + Op.Bytes);
        if (native.FastPath == FastPath.DictGet) return TryGet(ref first, count, ref At(ref r, a));
        if (native.FastPath != FastPath.Append) return machine.TryFastPath(native.FastPath, ref first, count, ref At(ref r, a));
        if (count != 2 || first.Ref is not ListObject list || list.Length == list.Array.Length) return false;
        Store(ref Item(list.Array, list.Length++), ref Unsafe.Add(ref first, 1));
        At(ref r, a) = Value.None;
        return true;
    }

    /// <summary><c>dict.get</c>.</summary>
    public static bool TryGet(ref Value first, int count, ref Value result)
    {
        if (first.Ref is not DictObject dict || count is not (2 or 3)) return false;
        int index = dict.FindFast(ref Unsafe.Add(ref first, 1));
        if (index >= 0) Store(ref result, ref dict.ItemAt(index));
        else if (index == -1) result = count == 3 ? Unsafe.Add(ref first, 2) : Value.None;
        return index != -2;
    }

    /// <summary>Pushes a frame. The caller has checked that there is room.</summary>
    [MethodImpl(Inlined)]
    public static void Push(ValueMachine machine, CompiledBody callee, int window, int distance, int depth, Op* op)
    {
        ref Frame frame = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Frames), depth + 1);
        frame.Call = op;
        frame.CallerBase = window;
        frame.Top = window + distance + callee.Registers;
        machine.Base = window + distance;
        machine.Depth = depth + 1;
    }

    /// <summary>Pops the frame of a direct call.</summary>
    /// <returns>The caller's window, because the stack might have been reallocated.</returns>
    [MethodImpl(Inlined)]
    public static ref Value Pop(ValueMachine machine, int depth, int window)
    {
        machine.Depth = depth;
        machine.Base = window;
        return ref Item(machine.Stack, window);
    }

    /// <summary>Whether the current frame needs cleanup when it returns.</summary>
    public static bool IsSpecial(ValueMachine machine) => machine.Frames[machine.Depth].IsSpecial;

    /// <summary>Stores the result of a direct call in the callee's register, just before the window.</summary>
    [MethodImpl(Inlined)]
    public static void Return(ref Value r, int a)
    {
        if (IsInteger(ref r, a)) Unsafe.Subtract(ref r, 1) = new Value(Value.IntegerTag, At(ref r, a).Bits);
        else Copy(ref Unsafe.Subtract(ref r, 1), ref At(ref r, a));
    }

    /// <summary>
    /// Like <see cref="CodeOf"/> for a call that needs keyword arguments, defaults or cells. If it returns code, the
    /// arguments are bound and there is room for the frame.
    /// </summary>
    public static CompiledBody? Bind(ref Value r, ValueMachine machine, object? callee, Op* op, int count)
    {
        if (callee is not FunctionObject { Body: { Compiled: { } compiled, HasCallPrice: false } } function) return null;
        int parameters = compiled.Parameters;
        if (count > parameters || !HasFrame(machine, machine.Depth)
            || !HasRegisters(machine, compiled, machine.Base, op->A / Op.Bytes + 1))
            return null;
        ref Value first = ref At(ref r, op->A + Op.Bytes);
        if (op->D >= 0)
        {
            if (!BindNames(ref first, function, count, ((TupleObject)machine.Constants[op->D].Ref!).Items)) return null;
        }
        else if (count < parameters)
        {
            ReadOnlySpan<Value> defaults = function.Defaults.Items;
            if (parameters - count > defaults.Length) return null;
            for (int place = count; place < parameters; place++)
                Copy(ref Unsafe.Add(ref first, place), ref Unsafe.AsRef(in defaults[^(parameters - place)]));
        }
        foreach (CellObject cell in function.Cells) Unsafe.Add(ref first, parameters++) = cell;
        return compiled;
    }

    /// <remarks>
    /// Arguments are reordered in the margin after the parameters, so a call that does not match is left unchanged.
    /// </remarks>
    private static bool BindNames(ref Value first, FunctionObject function, int count, ReadOnlySpan<Value> names)
    {
        FunctionCode code = function.Code;
        ReadOnlySpan<Value> defaults = function.Defaults.Items;
        (int parameters, int positional, int found) = (code.Positional, count - names.Length, 0);
        if (positional < code.PositionalOnly) return false;
        ref Value sorted = ref Unsafe.Add(ref first, parameters);
        for (int place = positional; place < parameters; place++)
        {
            int name = names.Length - 1;
            while (name >= 0 && names[name].String != code.Parameters[place]) name--;
            if (name >= 0) found++;
            else if (parameters - place > defaults.Length) return false;
            Copy(ref Unsafe.Add(ref sorted, place), ref name >= 0
                ? ref Unsafe.Add(ref first, positional + name) : ref Unsafe.AsRef(in defaults[^(parameters - place)]));
        }
        if (found < names.Length) return false;
        for (int place = positional; place < parameters; place++)
            Copy(ref Unsafe.Add(ref first, place), ref Unsafe.Add(ref sorted, place));
        return true;
    }
}
