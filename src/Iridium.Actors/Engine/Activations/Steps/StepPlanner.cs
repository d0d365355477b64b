using System.Collections.Immutable;
using Iridium.Actors.Engine.Store;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Decides when a running program gets its next step, and what that step may compute and commit.</summary>
internal sealed class StepPlanner(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    StepInputs inputs,
    RequestBatcher batcher,
    CommitGate gate,
    OutputFeed output,
    ActivationTimers timers,
    IActivationHost host
)
{
    /// <summary>
    /// How long after its acceptance a call's callee is journaled. Most calls end sooner, and cost no commit for that.
    /// Until then only the <see cref="DeletionLog"/> protects the call.
    /// </summary>
    private static readonly TimeSpan CalleeDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>No message says that a tenant is within its limits again, so the activation polls.</summary>
    private static readonly TimeSpan OverrunCheck = TimeSpan.FromSeconds(1);

    /// <summary>A step runs several slices, because a round trip to the worker takes about as long as one.</summary>
    private const int SlicesPerStep = 16;

    private readonly Pacer _pacer = new(activation, gate, host);
    private bool _hasNewEvent;

    /// <summary>Whether something has held back the latest step.</summary>
    public bool IsHeldBack => _pacer.Pause is not null;

    public void NoteRequest(Request request)
    {
        // A repeated call may be what crashed another node. It must not run before the catalog shows that this program
        // is active.
        bool mayBeRepeated = request is { Attempt: > 1, Body: Invoke } or { Body: BatchRequest };
        // A new event that is repeated here has only waited for a worker, and can still be a short run.
        _hasNewEvent |=
            activation.IsOfOneEvent && request is { Attempt: 1, Body: Invoke { Event.IsFirstAttempt: true } };
        _pacer.MustCommitFirst |= mayBeRepeated && !_hasNewEvent && !row.IsClaimed;
    }

    public void NoteAccepted(StepInput.MessageAccepted accepted)
    {
        if (inputs.Hold(accepted))
            host.StartTimer(ActivationTimer.NoteCallees, CalleeDelay);
    }

    public void NoteCommitted()
    {
        _pacer.MustCommitFirst = false;
        inputs.HasConfirmation = true;
    }

    public void NoteFired(ActivationTimer timer)
    {
        timers.NoteFired(timer);
        if (timer == ActivationTimer.Alarm)
            inputs.IsAlarmDue = steps.Program?.NextWakeUp <= host.Now;
        if (timer == ActivationTimer.NoteCallees)
            inputs.ReleaseAcceptances();
    }

    /// <summary>Returns why the program must get no step at all, and looks again later; null if it may.</summary>
    public string? CheckOverrun()
    {
        string? overrun = host.FindOverrun();
        if (overrun is not null)
            timers.ContinueAfter(OverrunCheck);
        return overrun;
    }

    /// <summary>Sends a step, unless the worker would have nothing to do in it.</summary>
    public void SendIfDue(ImmutableArray<DeliveredRequest> requests, bool mayGoLive)
    {
        bool mayCommit = gate.IsOpen && !batcher.DelaysCommit;
        bool wantsCommit = row.IsChanged || (timers.IsOutputDue && steps.Program is { HasUnstoredOutput: true });
        bool hasInputs = steps.IsLive
            ? inputs.AreWorthStep(steps.Program!) || (mayCommit && (wantsCommit || steps.Program!.NeedsCommit))
            : IsReadyToStart(mayGoLive);
        bool hasNews = requests.Length > 0 || hasInputs;
        bool canRun = steps.Program is { CanRun: true };
        _pacer.Pause = null;
        if (!hasNews && !canRun)
            return;
        Pace pace = activation.IsPaused ? Pace.ReplayOnly : _pacer.Choose(steps.Program, output.Subscriptions);
        if (!hasNews && pace < (steps.IsLive ? Pace.Running : Pace.ReplayOnly))
            return;
        bool needsPermit = IsCausedByPrograms(requests);
        steps.Send(
            steps.Next() with
            {
                MayGoLive = mayGoLive,
                Requests = requests,
                Pace = pace,
                // A tenant's rate of fuel is checked between steps.
                Slices = activation.Tenant.FuelRate is null ? SlicesPerStep : 1,
                FiresTimers = !activation.IsPaused && !activation.Tenant.IsSuspended,
                HoldsSchedules = pace != Pace.Running && host.FindLimit() is not null,
                IsOvergrown =
                    activation.IsNamed
                    && activation.Tenant.Storage?.IsOvergrown(activation.Record.Instance, steps.Check!.RecoveryBytes)
                        == true,
                Commit =
                    !mayCommit ? CommitRule.Never
                    : wantsCommit ? CommitRule.Always
                    : CommitRule.IfNeeded,
                IsContinuation = !hasNews,
            },
            needsPermit
        );
    }

    /// <summary>Sets the timers after which a step may be due.</summary>
    public void SetTimers()
    {
        ProgramState program = steps.Program!;
        if (!steps.IsInFlight && !activation.Tenant.IsSuspended && program.NextWakeUp is { } due)
        {
            // A schedule stays due while a limit holds it back. Limits follow the node's clock, not the programs'.
            if (due <= host.Now && host.FindLimit()?.Retry is { } heldFor)
                timers.ContinueAfter(heldFor);
            else if (!program.AwaitsEvents)
                timers.SetAlarm(due);
        }
        if (program.HasUnstoredOutput)
            timers.NoteUnstoredOutput();
        if (program.CanRun && _pacer.Pause?.Retry is { } delay)
            timers.ContinueAfter(delay);
        if (!steps.IsInFlight && steps.IsCautious)
            timers.ContinueAfter(Probation.CheckInterval);
    }

    /// <summary>Returns what keeps the program from work that it has; null if nothing does.</summary>
    public Pause? FindPause(ProgramState program) =>
        program.CanRun ? _pacer.Pause
        : program.NextWakeUp <= host.Now ? host.FindLimit()
        : null;

    /// <summary>Returns whether the next step is for a timer, an outcome or another program's message.</summary>
    /// <remarks>
    /// Any other request has had its permit. Without one, a thousand programs that wake each other would fill the
    /// node's queues. A step that only computes or commits is paced by the worker or the store.
    /// </remarks>
    private bool IsCausedByPrograms(ImmutableArray<DeliveredRequest> requests) =>
        requests.IsEmpty
            ? inputs.IsAlarmDue || !inputs.IsEmpty
            : requests.All(delivered => delivered.Request.Body is Invoke { IsFromNamedProgram: true });

    /// <remarks>A new program waits for its first call's arguments, which decide whether it is created.</remarks>
    private bool IsReadyToStart(bool mayGoLive) =>
        steps.Program is null
            ? !activation.IsNew || (mayGoLive && !batcher.AwaitsTransfer)
            : mayGoLive && !steps.Program.IsRecovering;
}
