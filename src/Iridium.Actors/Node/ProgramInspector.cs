using Iridium.Actors.Runtime;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Node;

/// <summary>Inspects a program without changing its behavior.</summary>
internal static class ProgramInspector
{
    public const int MaxTrace = 100;

    private const int MaxTimers = 100;

    /// <param name="steps">The instructions to run and trace first.</param>
    public static ProgramInspection Inspect(
        ProgramRuntime runtime,
        ProgramDescription description,
        int steps,
        DateTimeOffset now
    )
    {
        var debugger = new Debugger(Math.Clamp(steps, 0, MaxTrace));
        // Some slices only reply to a request, and add nothing to the trace.
        for (
            int slice = 0;
            slice < 4 * MaxTrace && debugger.Trace.Length < Math.Min(steps, MaxTrace) && runtime.CanRun;
            slice++
        )
            runtime.RunSlice(debugger, 1, now);
        ProgramMachine current = runtime.Execution.Current!;
        return new ProgramInspection(
            description,
            description.Kind == ProgramKind.Service ? [.. current.Calls!.Functions] : [],
            [.. runtime.Timers.Take(MaxTimers)],
            VariableReader.Read(current.Machine, 0, new VariableQuery(Count: VariableQuery.MaxCount)).Variables,
            [.. debugger.Trace.Select(entry => entry.ToText())],
            runtime.Execution.Report()
        );
    }
}
