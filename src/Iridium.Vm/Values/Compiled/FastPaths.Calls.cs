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
        InlineCache found = CacheOf(machine, cache);
        if (ShapeOf(machine, self) is not { } shape || found.MethodShape != shape) return null;
        Copy(ref At(ref r, a + Op.Bytes), ref self);
        return found.Member.Ref;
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
    public static bool TryNative(ref Value r, ValueMachine machine, object? callee, int a, int count) =>
        callee is NativeFunction { FastPath: not FastPath.None } native && TryBuiltIn(machine, native.FastPath, ref At(ref r, a + Op.Bytes), count, ref At(ref r, a));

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
        if (callee is not FunctionObject { Body: { Compiled: { } compiled, MakesGenerator: false, HasCallPrice: false } } function
            || !HasFrame(machine, machine.Depth) || !HasRegisters(machine, compiled, machine.Base, op->A / Op.Bytes + 1))
            return null;
        ref Value first = ref At(ref r, op->A + Op.Bytes);
        if (!TryBind(ref first, function, count, op->D < 0 ? TupleObject.Empty : (TupleObject)machine.Constants[op->D].Ref!)) return null;
        FillFrame(ref first, function);
        return compiled;
    }

    /// <summary>Moves the arguments of a valid call into the parameters' registers, if that is free. Any other call is left unchanged.</summary>
    [MethodImpl(Inlined)]
    internal static bool TryBind(ref Value first, FunctionObject function, int count, TupleObject names)
    {
        FunctionBody body = function.Body;
        return count == body.FirstCell && count == body.Positional && names.Count == 0 || body.BindsFreely && BindNames(ref first, function, count, names.Items);
    }

    /// <summary>Sets the registers that follow the parameters: the captured cells, and variables that are not bound yet.</summary>
    [MethodImpl(Inlined)]
    internal static void FillFrame(ref Value first, FunctionObject function)
    {
        FunctionBody body = function.Body;
        int register = body.FirstCell;
        foreach (CellObject cell in function.Cells)
        {
            Value value = cell;
            Copy(ref Unsafe.Add(ref first, register++), ref value);
        }
        while (register < body.Variables) Unsafe.Add(ref first, register++) = default;
    }

    /// <remarks>
    /// Arguments are reordered in the margin after the parameters, so a call that does not match is left unchanged.
    /// </remarks>
    private static bool BindNames(ref Value first, FunctionObject function, int count, ReadOnlySpan<Value> names)
    {
        FunctionCode code = function.Code;
        ReadOnlySpan<Value> defaults = function.Defaults.Items;
        (int parameters, int positional, int found) = (code.Parameters.Length, count - names.Length, 0);
        if (positional > code.Positional || count > parameters) return false;
        // Without keywords, nothing is overwritten.
        ref Value sorted = ref Unsafe.Add(ref first, names.IsEmpty ? 0 : parameters);
        for (int place = positional; place < parameters; place++)
        {
            int name = place < code.PositionalOnly ? -1 : names.Length - 1;
            while (name >= 0 && names[name].String != code.Parameters[place]) name--;
            if (name >= 0) found++;
            Value value = name >= 0 ? Unsafe.Add(ref first, positional + name)
                : place >= code.Positional ? function.KeywordDefaults?.Get(code.Parameters[place]) ?? default
                : code.Positional - place <= defaults.Length ? defaults[^(code.Positional - place)] : default;
            if (!value.IsBound) return false;
            Copy(ref Unsafe.Add(ref sorted, place), ref value);
        }
        if (found < names.Length) return false;
        for (int place = positional; place < parameters && found > 0; place++)
            Copy(ref Unsafe.Add(ref first, place), ref Unsafe.Add(ref sorted, place));
        return true;
    }
}
