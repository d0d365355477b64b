using Iridium.Runtime.Debugger;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Workers;

/// <summary>Inspects a program without changing its behavior.</summary>
internal static class ProgramInspector
{
    private const int MaxTrace = Protocol.Inspect.MaxTrace;

    /// <param name="steps">The instructions to run and trace first.</param>
    public static StateInspected Inspect(ProgramRuntime runtime, int steps, DateTimeOffset now)
    {
        steps = Math.Clamp(steps, 0, MaxTrace);
        var debugger = new Vm.Execution.Debugger(steps);
        // Some slices only reply to a request, and add nothing to the trace.
        for (int slice = 0; slice < 4 * MaxTrace && debugger.Trace.Length < steps && runtime.CanRun; slice++)
            runtime.RunSlice(debugger, 1, now);
        RuntimeMachine current = runtime.Current;
        return new StateInspected(
            runtime.Context.IsService ? [.. current.Calls!.Functions] : [],
            [.. runtime.Timers],
            VariableReader.Read(current.Machine, 0, new VariableQuery(Count: VariableQuery.MaxCount)).Variables,
            [.. debugger.Trace.Select(entry => entry.ToText())],
            runtime.Execution.Report()
        );
    }
}
