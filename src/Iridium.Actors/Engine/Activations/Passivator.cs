using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Decides when a program leaves memory because it is idle or evicted, and hands it over.</summary>
internal sealed class Passivator(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    PendingWork work,
    OutputFeed output,
    IridiumOptions options,
    IPassivationHost host
)
{
    /// <summary>How long a program stays at least while <see cref="PendingWork.IsInExchange"/>.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(2);

    private long _usedAt = host.Milliseconds;
    private Eviction _eviction;
    private bool _isUrgent;
    private long _overdueAt;
    private CommitRule? _lastCommit;

    private enum Eviction
    {
        None,

        /// <summary>The program leaves when it has finished its work.</summary>
        Requested,

        /// <summary>It makes no further calls, and leaves when its host functions have returned.</summary>
        Overdue,
    }

    /// <summary>Whether the program must leave its further calls to the next activation.</summary>
    public bool DefersCalls => _lastCommit is not null || _eviction == Eviction.Overdue || activation.IsPaused;

    /// <summary>Whether the program has been evicted, and has finished its work.</summary>
    public bool IsReadyForEviction => _eviction != Eviction.None && !work.NeedsWorker;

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

    /// <summary>
    /// Returns whether the program has been idle long enough to leave. If not, it sets the next check.
    /// </summary>
    public bool CheckIdle()
    {
        TimeSpan after = options.Node.PassivateAfter;
        if (work.IsInExchange && after < DeliveryTime)
            after = DeliveryTime;
        var idle = TimeSpan.FromMilliseconds(host.Milliseconds - _usedAt);
        if (idle >= after && MayLeave())
            return true;
        host.StartTimer(ActivationTimer.CheckIdle, idle < after ? after - idle : after);
        return false;
    }

    /// <returns>False if the program has been evicted already.</returns>
    public bool TryEvict(bool isUrgent)
    {
        _isUrgent |= isUrgent;
        if (_eviction != Eviction.None)
            return false;
        _eviction = Eviction.Requested;
        host.StartTimer(ActivationTimer.Evict, DeliveryTime);
        return true;
    }

    /// <summary>
    /// Returns whether an evicted program must leave with work to do. If not, it sets the next check.
    /// </summary>
    /// <remarks>
    /// Host functions get one timeout to return, because an interrupted one runs twice. A replay is not interrupted,
    /// because a long one would start again in every turn.
    /// </remarks>
    public bool CheckEviction()
    {
        // An overdue program's other tasks and calls stand still for as long as its slowest host function takes.
        bool mayStop = _eviction == Eviction.Requested && (_isUrgent || !host.IsInHostFunction);
        if (mayStop && ((steps.IsLive && row.IsClaimed) || host.FindOverrun() is not null))
        {
            _eviction = Eviction.Overdue;
            _overdueAt = host.Milliseconds;
        }
        TimeSpan timeout = host.IsInHttpRequest ? options.Limits.LongestHttpTimeout : options.Limits.HostCallTimeout;
        // Calls that queue for the tenant's limit on concurrency would otherwise keep the worker for a timeout each.
        bool hasTimeLeft = host.Milliseconds - _overdueAt < timeout.TotalMilliseconds;
        bool waitsForHost = host.IsInHostFunction && hasTimeLeft;
        if (_eviction == Eviction.Overdue && !waitsForHost)
            return true;
        host.StartTimer(ActivationTimer.Evict, DeliveryTime);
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
        host.StartTimer(ActivationTimer.Leave, options.Isolation.Deadline);
    }

    public void SendLastStep() => steps.Send(steps.Next(isLast: true) with { Commit = _lastCommit!.Value });

    /// <summary>Returns whether the worker has missed its deadline. A commit in flight extends that.</summary>
    public bool CheckDeadline()
    {
        if (work.IsCommitting)
        {
            host.StartTimer(ActivationTimer.Leave, options.Isolation.Deadline);
            return false;
        }
        Coverage.Reach(RareBranch.PassivationTimedOut);
        return true;
    }

    private bool MayLeave()
    {
        // A commit holds back the calls before it, and passivation would drop them. If every commit took longer than
        // a program may stay idle, no activation would ever make its call.
        if (!activation.IsNamed || work.HasWork || work.IsCommitting || steps.Program is not { IsLive: true } program)
            return false;
        // The scheduler would activate a program again at once for a timer that is nearly due.
        bool isTimerNear = program.NextWakeUp <= host.Now + 2 * SchedulerMachine.ReadAhead;
        return !isTimerNear && !output.Subscriptions.HasSubscribers(host.Milliseconds);
    }
}
