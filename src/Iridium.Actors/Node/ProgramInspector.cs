using Iridium.Actors.Runtime;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Node;

/// <summary>Looks into a program without changing what it will do.</summary>
internal static class ProgramInspector
{
    public const int MaxTrace = 100;

    private const int MaxTimers = 100;

    private const int MaxVariables = 10_000;

    /// <param name="steps">The instructions to run and trace first.</param>
    public static ProgramInspection Inspect(ProgramRuntime runtime, ProgramDescription description, int steps, DateTimeOffset now)
    {
        var debugger = new Debugger(Math.Clamp(steps, 0, MaxTrace));
        // Some slices only answer a request, and add nothing to the trace.
        for (int slice = 0; slice < 4 * MaxTrace && debugger.Trace.Length < Math.Min(steps, MaxTrace) && runtime.CanRun; slice++) runtime.RunSlice(debugger, 1, now);
        ProgramMachine current = runtime.Execution.Current!;
        Machine machine = current.Machine;
        // Printing an object can assign its id(), so the variables are read from a copy.
        Machine? copy = machine.Values is null ? null : Snapshot.Restore(Snapshot.Take(machine), machine.Image, machine.Limits).Machine;
        return new ProgramInspection(
            description,
            description.Kind == ProgramKind.Service ? [.. current.Calls!.Functions] : [],
            [.. runtime.Timers.Take(MaxTimers)],
            copy is null ? [] : [.. PythonLocation.Globals(copy, current.Module).Take(MaxVariables).Select(one => new ProgramVariable(one.Name, one.Value))],
            [.. debugger.Trace.Select(entry => entry.ToText())],
            runtime.Execution.Report());
    }
}
