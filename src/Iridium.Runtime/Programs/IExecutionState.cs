using Iridium.Vm.Execution;

namespace Iridium.Runtime.Programs;

/// <summary>What can be read about a program's execution.</summary>
internal interface IExecutionState
{
    /// <summary>The machine of the current run; null for an interactive session before its first evaluation.</summary>
    RuntimeMachine? Current { get; }

    /// <summary>Running, Waiting, Restarting, or how the program ended.</summary>
    ProgramStatus Status { get; }

    bool HasEnded { get; }

    /// <summary>The exit of the current run, if it has ended.</summary>
    RunExit? RunExit { get; }

    /// <summary>Whether the program is a service whose top-level code failed.</summary>
    bool HasFailedToInitialize { get; }

    /// <summary>
    /// Whether it is an instance that has ended with <c>delete=True</c>, which a new call starts again.
    /// </summary>
    bool IsNameFree { get; }

    /// <summary>The number of the current run, from 1.</summary>
    int Run { get; }

    /// <summary>The fuel used by all runs.</summary>
    long Fuel { get; }

    /// <summary>The calls that have completed.</summary>
    long Calls { get; }

    /// <summary>Not 0 while a script waits for a line; different for each wait.</summary>
    long InputRequest { get; }

    /// <summary>The call that is running and how many are queued; null if none is.</summary>
    string? Detail { get; }

    /// <summary>Describes the current machine.</summary>
    CrashReport Report();
}
