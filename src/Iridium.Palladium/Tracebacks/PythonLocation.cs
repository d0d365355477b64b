using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tracebacks;

/// <summary>The source location of a paused Python program.</summary>
/// <param name="File">The file name.</param>
/// <param name="Line">The 1-based line number.</param>
/// <param name="Depth">The number of active calls in user code.</param>
/// <param name="Source">The source line, if the image includes it.</param>
internal sealed record PythonLocation(string File, int Line, int Depth, string Source)
{
    /// <summary>Returns the current location, or null if no user code is active.</summary>
    public static PythonLocation? Of(PythonMachine machine) =>
        machine.Values.Introspection.TraceCalls() is [.., { Position.Line: > 0 } last] calls
            ? new PythonLocation(last.File, last.Position.Line, calls.Count, last.Source)
            : null;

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
