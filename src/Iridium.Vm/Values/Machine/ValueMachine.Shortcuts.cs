namespace Iridium.Vm.Values;

/// <remarks>Calls that a <see cref="CallShortcut"/> performs.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Whether a value is the library's Python function of that qualified name, so that native code can do its work.</summary>
    internal bool IsLibraryFunction(Value value, string name) =>
        value.Ref is FunctionObject { Code: var code } && code.QualifiedName == name && Program.Modules[code.Module].IsLibrary;

    /// <summary>Returns the shortcut of a library function, or null.</summary>
    internal CallShortcut? ShortcutOf(FunctionObject function) =>
        function.Cells is [{ Content.Ref: CallShortcut shortcut }, ..] && Program.Modules[function.Code.Module].IsLibrary ? shortcut : null;

    /// <returns>What <see cref="Complete"/> returns, or null if the shortcut declines the call.</returns>
    private bool? TryShortcut(CallShortcut shortcut, ReturnKind kind, int window, int count, TupleObject names)
    {
        HoldArguments(window, count);
        Value result = shortcut.TryCall(this, Stack.AsSpan(window, count), names.Items);
        return result.IsBound || Outcome != NativeOutcome.Nothing ? Complete(kind, result) : null;
    }
}
