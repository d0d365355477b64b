using System.Collections.Immutable;
using Iridium.Palladium.Tracebacks;
using Iridium.Runtime.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Workers;

/// <summary>Tells a program that waits in the middle of its work from one that has no work.</summary>
internal static class WaitingPlace
{
    /// <returns>Null if the program is idle, is running or has ended.</returns>
    public static SourceLocation? Of(ProgramRuntime runtime, ImmutableArray<ProgramTask> tasks)
    {
        bool isAtRest = runtime.Execution.Status == ProgramStatus.Waiting || runtime.IsWaitingForProgram;
        if (!isAtRest || runtime.Execution is not { HasEnded: false, Current: { } current })
            return null;
        // A plain call that is blocked holds up all the tasks of its service.
        if (current.IsRunning && (runtime.Context.IsService || tasks.IsEmpty))
        {
            return current.Machine is PythonMachine python && PythonLocation.Of(python) is { } place
                ? SourceLocation.Of(place.File, place.Position.Line)
                : SourceLocation.Unknown;
        }
        if (tasks.IsEmpty)
            return null;
        // The task of a call is the workflow itself, and says more than a task in the background.
        ProgramTask? task = tasks.FirstOrDefault(one => one is { Line: > 0, Call: not null })
            ?? tasks.FirstOrDefault(one => one.Line > 0);
        return task is null ? SourceLocation.Unknown : SourceLocation.Of(task.File, task.Line);
    }

    public static ProgramStatus StatusOf(ProgramStatus ofExecution, SourceLocation? place) =>
        place is not null ? ProgramStatus.Waiting
        : ofExecution == ProgramStatus.Waiting ? ProgramStatus.Idle
        : ofExecution;
}
