using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Decides when a program leaves its worker because it is idle or evicted, and hands it over.</summary>
/// <remarks>
/// While a host function runs, the program is parked instead of passivated: its activation keeps the row and the calls.
/// Otherwise the next activation, on any node, would call that function a second time.
/// </remarks>
internal sealed class Passivator(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    PendingWork work,
    OutputFeed output,
    IridiumOptions options,
    IActivationHost host
)
{
    /// <summary>How long a program stays at least while <see cref="PendingWork.IsInExchange"/>.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(2);

    private long _usedAt = host.Milliseconds;
    private long _answeredAt = host.Milliseconds;
    private bool _isEvicted;
    private bool _hasSentParkingStep;
    private CommitRule? _lastCommit;

    /// <summary>Whether the program must leave its further calls to the next activation.</summary>
    public bool DefersCalls => _lastCommit is not null || activation.IsPaused;

    /// <summary>Whether the program has been evicted, and has finished its work.</summary>
    public bool IsReadyForEviction => _isEvicted && !work.NeedsWorker;

    /// <summary>Whether the program gets only one more step, after whose commit it is parked.</summary>
    public bool IsParking { get; private set; }

    /// <summary>The step that hands the program over; null until it has been sent.</summary>
    public Step? LastStep { get; private set; }

    /// <summary>
    /// Whether the instance has ended with the one event for which it was created. No further request is expected, so
    /// it need not wait to be idle.
    /// </summary>
    public bool IsFinished =>
        activation is { IsOfOneEvent: true, IsNew: true }
        && steps.Program is { End.HasFailedToInitialize: false, NextWakeUp: null, NeedsCommit: false }
        && !work.HasWork
        && !output.Subscriptions.HasSubscribers(host.Milliseconds);

    public void Start() => host.StartTimer(ActivationTimer.CheckIdle, options.Node.PassivateAfter);

    /// <summary>Restarts the idle time, unless the request only observes the program.</summary>
    public void NoteRequest(Request request)
    {
        if (request.Body is not ReadUpdates)
            _usedAt = host.Milliseconds;
    }

    /// <summary>A program whose host functions keep returning is not idle, although it mostly waits.</summary>
    public void NoteOutcome() => _answeredAt = host.Milliseconds;

    /// <summary>
    /// Returns whether the program has been idle long enough to leave. If not, it sets the next check.
    /// </summary>
    public bool CheckIdle()
    {
        TimeSpan after = options.Node.PassivateAfter;
        if (work.IsInExchange && after < DeliveryTime)
            after = DeliveryTime;
        long since = work.WaitsForHost ? Math.Max(_usedAt, _answeredAt) : _usedAt;
        var idle = TimeSpan.FromMilliseconds(host.Milliseconds - since);
        if (idle >= after && MayLeave())
            return true;
        host.StartTimer(ActivationTimer.CheckIdle, idle < after ? after - idle : after);
        return false;
    }

    /// <returns>False if the program has been evicted already.</returns>
    public bool TryEvict()
    {
        if (_isEvicted)
            return false;
        _isEvicted = true;
        host.StartTimer(ActivationTimer.Evict, DeliveryTime);
        return true;
    }

    /// <summary>
    /// Returns whether an evicted program must leave with work to do. If not, it sets the next check.
    /// </summary>
    /// <remarks>A replay is not interrupted, because a long one would start again in every turn.</remarks>
    public bool CheckEviction()
    {
        if (!_isEvicted)
            return false;
        if ((steps.IsLive && row.IsClaimed) || host.FindOverrun() is not null)
            return true;
        host.StartTimer(ActivationTimer.Evict, DeliveryTime);
        return false;
    }

    /// <returns>False if the program can be passivated, because no host function is running.</returns>
    public bool TryBeginParking() => IsParking |= host.IsInHostFunction && steps.IsLive;

    /// <summary>Has the worker commit all that it holds. Call it when no step and no commit is in flight.</summary>
    /// <returns>Whether that has been done, so that the program can leave its seat.</returns>
    public bool ContinueParking()
    {
        if (_hasSentParkingStep)
        {
            (_isEvicted, _hasSentParkingStep, IsParking) = (false, false, false);
            return true;
        }
        _hasSentParkingStep = true;
        row.RequireWrite();
        // This takes a snapshot. A replay can end before the program has made its calls, and it would make them again.
        steps.Send(steps.Next(isLast: true) with { Commit = CommitRule.Shutdown });
        return false;
    }

    /// <summary>Declines to make room during a replay or a host function, and returns whether it has.</summary>
    public bool TryDecline(Passivation reason)
    {
        if (reason != Passivation.Pressure || steps.Program is { IsLive: true, IsCallingHost: false })
            return false;
        Coverage.Reach(RareBranch.PassivationDeclined);
        host.DeclinePassivation();
        return true;
    }

    /// <summary>Stops the program's calls, and gives its worker a deadline for the last step.</summary>
    public void Begin(Passivation reason)
    {
        _lastCommit = reason == Passivation.Shutdown ? CommitRule.Shutdown : CommitRule.Passivation;
        host.StopCalls();
        StartDeadline();
    }

    public void StartDeadline() => host.StartTimer(ActivationTimer.Leave, options.Isolation.Deadline);

    public void SendLastStep() => steps.Send(LastStep = steps.Next(isLast: true) with { Commit = _lastCommit!.Value });

    /// <summary>Returns whether the worker has missed its deadline. A commit in flight extends that.</summary>
    public bool CheckDeadline()
    {
        if (work.IsCommitting)
        {
            StartDeadline();
            return false;
        }
        Coverage.Reach(RareBranch.PassivationTimedOut);
        return true;
    }

    private bool MayLeave()
    {
        // A commit holds back the calls before it, and passivation would drop them. If every commit took longer than
        // a program may stay idle, no activation would ever make its call.
        bool isBusy = (work.HasWork && !work.WaitsForHost) || work.IsCommitting;
        if (!activation.IsNamed || isBusy || steps.Program is not { IsLive: true } program)
            return false;
        // The scheduler would activate a program again at once for a timer that is nearly due.
        bool isTimerNear = program.NextWakeUp <= host.Now + 2 * SchedulerMachine.ReadAhead;
        return !isTimerNear && !output.Subscriptions.HasSubscribers(host.Milliseconds);
    }
}
