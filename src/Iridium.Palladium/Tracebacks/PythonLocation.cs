using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tracebacks;

/// <summary>The source location of a paused Python program.</summary>
internal static class PythonLocation
{
    /// <summary>Returns the current location, or null if no user code is active.</summary>
    public static TraceLine? Of(PythonMachine machine) =>
        machine.Values.Introspection.TraceCalls() is [.., { Position.Line: > 0 } last] ? last : null;

    /// <summary>Returns the variables of the innermost call in user code, with abbreviated values.</summary>
    /// <param name="withGlobals">
    /// Whether to append the main module's variables, excluding functions, classes and modules.
    /// </param>
    public static IEnumerable<(string Name, string Value)> Variables(PythonMachine machine, bool withGlobals = false)
    {
        ValueMachine values = machine.Values;
        int library = values
            .Introspection.CallsOf(default)
            .TakeWhile(call => values.Program.Modules[values.Program.Functions[call.Function].Code.Module].IsLibrary)
            .Count();
        var variables =
            library < values.Stack.Depth
                ? Named(values.Introspection.LocalsOf(values.Stack.Depth - library, HostHeap.Create()))
                : [];
        if (withGlobals)
        {
            variables = variables
                .UnionBy(Named(values.Modules.GlobalsOf(values.Modules.Main, HostHeap.Create())), one => one.Name)
                .Where(one => one.Value.Ref is not (FunctionObject or NativeFunction or ClassObject or ModuleObject));
        }
        return variables.Select(one => (one.Name, ValuePreview.Of(values, one.Value)));
    }

    private static IEnumerable<(string Name, Value Value)> Named(DictObject variables) =>
        DictObject.NamedIn(variables).Where(one => !one.Name.StartsWith('_'));
}
