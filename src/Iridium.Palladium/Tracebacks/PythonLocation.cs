using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tracebacks;

/// <summary>Where a program in Python stands between two instructions.</summary>
/// <param name="Depth">How many of its own functions are under way.</param>
/// <param name="Source">The line, if the image carries it.</param>
public sealed record PythonLocation(string File, int Line, int Depth, string Source)
{
    /// <summary>Null while nothing of the program's own is under way.</summary>
    public static PythonLocation? Of(Machine machine) =>
        machine.Values!.TraceCalls() is [.., { Position.Line: > 0 } last] calls
            ? new PythonLocation(last.File, last.Position.Line, calls.Count, last.Source) : null;

    /// <summary>The same for who goes by lines. A jump belongs to none: that at the end of a loop bears the line of the last
    /// statement there, which may not have run.</summary>
    public static PythonLocation? OfLine(Machine machine) => machine.Values!.IsAtJump ? null : Of(machine);

    /// <summary>The variables of the program's innermost call, with their values in short.</summary>
    /// <param name="withGlobals">Those of its main module follow, but for its functions, classes and modules.</param>
    public static IEnumerable<(string Name, string Value)> Variables(Machine machine, bool withGlobals = false)
    {
        ValueMachine values = machine.Values!;
        int library = values.CallsOf(default).TakeWhile(
            call => values.Program.Modules[values.Program.Functions[call.Function].Code.Module].IsLibrary).Count();
        var variables = library < values.Depth ? Named(values.LocalsOf(values.Depth - library, Meter.Unlimited())) : [];
        if (withGlobals)
        {
            variables = variables.UnionBy(Named(values.GlobalsOf(values.MainModule, Meter.Unlimited())), one => one.Name)
                .Where(one => one.Value.Ref is not (FunctionObject or NativeFunction or ClassObject or ModuleObject));
        }
        return variables.Select(one => (one.Name, ValuePreview.Of(values, one.Value)));
    }

    /// <summary>Returns a module's variables, without its functions, classes and modules.</summary>
    /// <param name="machine">A copy, because it is changed to make that module the main one.</param>
    /// <param name="module">Empty for the first module.</param>
    internal static IEnumerable<(string Name, string Value)> Globals(Machine machine, string module)
    {
        ValueMachine values = machine.Values!;
        values.ResumeAt(module);
        return DataOf(values).Select(one => (one.Name, ValuePreview.Of(values, one.Value)));
    }

    private static IEnumerable<(string Name, Value Value)> DataOf(ValueMachine values) => Named(values.GlobalsOf(values.MainModule, Meter.Unlimited()))
        .Where(one => one.Value.Ref is not (FunctionObject or NativeFunction or ClassObject or ModuleObject));

    private static IEnumerable<(string Name, Value Value)> Named(DictObject variables)
    {
        for (int index = 0; index < variables.End; index++)
            if (variables.IsAt(index) && variables.KeyAt(index).String is { } name && !name.StartsWith('_'))
                yield return (name, variables.ItemAt(index));
    }
}
