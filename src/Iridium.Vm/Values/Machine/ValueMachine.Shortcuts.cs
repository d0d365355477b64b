namespace Iridium.Vm.Values;

/// <remarks>Calls that a <see cref="CallShortcut"/> performs.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// Whether a value is the library's Python function of that qualified name, so that native code can do its work.
    /// </summary>
    internal bool IsLibraryFunction(Value value, string name) =>
        value.Ref is FunctionObject { Code: var code }
        && code.QualifiedName == name
        && Program.Modules[code.Module].IsLibrary;

    /// <summary>Returns the shortcut of a library function, or null.</summary>
    internal CallShortcut? ShortcutOf(FunctionObject function) =>
        function.Cells is [{ Content.Ref: CallShortcut { IsFunction: false } shortcut }, ..]
        && Program.Modules[function.Code.Module].IsLibrary
            ? shortcut
            : null;

    /// <returns>What <see cref="Complete"/> returns, or null if the shortcut declines the call.</returns>
    private bool? TryShortcut(CallShortcut shortcut, ReturnKind kind, int window, int count, TupleObject names)
    {
        HoldArguments(window, count);
        Value result = shortcut.TryCall(this, Stack.AsSpan(window, count), names.Items);
        return result.IsBound || Outcome != NativeOutcome.Nothing ? Complete(kind, result) : null;
    }

    /// <summary>CALLV of a dataclass or named tuple, with the arguments left where they are.</summary>
    /// <returns>
    /// What <see cref="Complete"/> returns, or null if the class has no shortcut or that declines the call.
    /// </returns>
    private bool? TryCreateRecord(Op* op, ClassObject type)
    {
        if (type.Instantiation == Instantiation.Unknown)
            type.Instantiation = FindInstantiation(type);
        // The register before the arguments, which is the callee's or the unbound receiver's, becomes the first
        // argument.
        ref Value callee = ref Register(op->A);
        Span<Value> arguments = Registers((ushort)(op->A + (op->C != 0 ? Op.Bytes : 0)), op->B + 1);
        ref Value first = ref arguments[0];
        bool hasReceiver = op->C != 0 && first.IsBound;
        if (type.Shortcut is not { } shortcut || !type.IsCalledPlainly || hasReceiver)
            return null;
        bool initializes = type.Instantiation == Instantiation.Object;
        if (initializes)
        {
            if (!type.IsConcrete && FindAbstract(type) is not null)
                return null;
            Meter.Take(InstanceObject.BytesFor(type));
            FastPaths.Put(ref callee, new InstanceObject(type));
        }
        FastPaths.Put(ref first, callee);
        ReadOnlySpan<Value> names = op->D < 0 ? default : ((TupleObject)Constants[op->D].Ref!).Items;
        Value result = shortcut.TryCall(this, arguments, names);
        if (result.IsBound || Outcome != NativeOutcome.Nothing)
            return Complete(initializes ? ReturnKind.Construct : ReturnKind.Store, result);
        first = default;
        callee = type;
        return null;
    }
}
