using Iridium.Actors.Engine.Jobs;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Says what an activation still has to do, from its queues and its program. It changes nothing.</summary>
internal sealed class PendingWork(
    Activation activation,
    StepChannel steps,
    StepInputs inputs,
    RequestQueue requests,
    ReplyRouter callers,
    CommitGate gate,
    IActivationHost host
)
{
    public bool IsCommitting => !gate.IsOpen;

    /// <summary>When the program's next timer fires; null if none will.</summary>
    public DateTimeOffset? NextWakeUp =>
        steps.IsClosed || activation.Tenant.IsSuspended ? null : steps.Program?.NextWakeUp;

    /// <summary>Whether the program would have to be loaded again at once if it left its worker now.</summary>
    public bool NeedsWorker =>
        !WaitsForHost
        && (
            !steps.IsLive
            || HasWork
            || steps.IsInFlight
            || IsCommitting
            || host.HasCallsInFlight
            || (NextWakeUp is { } due && due <= host.Now + SchedulerMachine.ReadAhead)
        );

    /// <summary>Whether a host function is running, and the program has nothing else to do now.</summary>
    public bool WaitsForHost =>
        host.IsInHostFunction
        && (
            activation.IsPaused
                ? steps.IsLive && inputs.IsEmpty && !activation.Gate!.IsDrained
                : IsWaiting && steps.Program is { HasQueries: false, AwaitsConfirmation: false }
        );

    /// <summary>Whether everything that the program has done is committed and has been released.</summary>
    public bool IsSettled =>
        steps.Program is { NeedsCommit: false } && !steps.IsInFlight && gate.IsOpen && inputs.IsEmpty;

    /// <summary>
    /// Whether the program has something to do. A queued request counts although it still waits for the store, because
    /// its sender may have been passivated since, and would repeat it only much later.
    /// </summary>
    public bool HasWork =>
        steps.Program is not { IsIdle: true, HasQueries: false } || !requests.IsEmpty || callers.HasDelivered;

    /// <summary>
    /// Whether a response to the program, or a repeated request, is due soon. Passivation would make that exchange
    /// start again, so it would never end if the program left at once each time.
    /// </summary>
    public bool IsInExchange => host.HasCallsInFlight || callers.ExpectsRepetition;

    /// <summary>Whether only an input or a later time can make the program continue.</summary>
    public bool IsWaiting =>
        steps.Program is { IsLive: true, CanRun: false, WantedRoom: 0 }
        && !activation.IsPaused
        && IsSettled
        && requests.IsEmpty
        && !(NextWakeUp <= host.Now);

    /// <summary>Whether the program is idle, and its worker holds nothing that the store lacks.</summary>
    public bool IsAtRest => IsSettled && steps.Program is { IsLive: true, IsIdle: true, HasUnstoredOutput: false };
}
