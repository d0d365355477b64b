namespace Iridium.Vm.Values;

/// <summary>Calls that a <see cref="CallShortcut"/> performs.</summary>
internal static unsafe class CallShortcuts
{
    /// <summary>Returns the shortcut of a library function, or null.</summary>
    public static CallShortcut? ShortcutOf(ValueMachine machine, FunctionObject function) =>
        function.Cells is [{ Content.Ref: CallShortcut { IsFunction: false } shortcut }, ..]
        && machine.Program.Modules[function.Code.Module].IsLibrary
            ? shortcut
            : null;

    /// <returns>What <see cref="Results.Complete"/> returns, or null if the shortcut declines the call.</returns>
    public static bool? TryShortcut(
        ValueMachine machine,
        CallShortcut shortcut,
        ReturnKind kind,
        int window,
        int count,
        ReadOnlySpan<Value> names
    )
    {
        machine.DeadRegisters.HoldArguments(machine, window, count);
        Value result = shortcut.TryCall(machine, machine.Stack.Values.AsSpan(window, count), names);
        return result.IsBound || machine.Outcome != NativeOutcome.Nothing
            ? Results.Complete(machine, kind, result)
            : null;
    }

    /// <summary>CALLV of a dataclass or named tuple, with the arguments left where they are.</summary>
    /// <returns>
    /// What <see cref="Results.Complete"/> returns, or null if the class has no shortcut or that declines the call.
    /// </returns>
    public static bool? TryCreateRecord(ValueMachine machine, Op* op, ClassObject type)
    {
        if (type.Instantiation == Instantiation.Unknown)
            type.Instantiation = Constructors.FindInstantiation(machine, type);
        // The register before the arguments, which is the callee's or the unbound receiver's, becomes the first
        // argument.
        ref Value callee = ref machine.Register(op->A);
        Span<Value> arguments = machine.Registers((ushort)(op->A + (op->C != 0 ? Op.Bytes : 0)), op->B + 1);
        ref Value first = ref arguments[0];
        bool hasReceiver = op->C != 0 && first.IsBound;
        if (type.Shortcut is not { } shortcut || !type.IsCalledPlainly || hasReceiver)
            return null;
        bool initializes = type.Instantiation == Instantiation.Object;
        if (initializes)
        {
            if (!type.IsConcrete && Constructors.FindAbstract(machine, type) is not null)
                return null;
            machine.Meter.Take(InstanceObject.BytesFor(type));
            FastPaths.Put(ref callee, new InstanceObject(type));
        }
        FastPaths.Put(ref first, callee);
        ReadOnlySpan<Value> names = op->D < 0 ? default : ((TupleObject)machine.Constants[op->D].Ref!).Items;
        Value result = shortcut.TryCall(machine, arguments, names);
        if (result.IsBound || machine.Outcome != NativeOutcome.Nothing)
            return Results.Complete(machine, initializes ? ReturnKind.Construct : ReturnKind.Store, result);
        first = default;
        callee = type;
        return null;
    }
}
