using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>The world of a <see cref="JobMachine"/>. No method blocks or calls the machine back.</summary>
internal interface IJobHost
{
    /// <summary>A monotonic clock.</summary>
    TimeSpan Now { get; }

    ClusterView View { get; }

    StoreStatus Store { get; }

    /// <summary>Whether the application has recipes.</summary>
    bool HasRecipes { get; }

    /// <summary>
    /// Adds the rollouts that are due to the store, and calls <see cref="JobMachine.OnRolloutsStarted"/>.
    /// </summary>
    void StartRollouts();

    /// <summary>Reads the running jobs, and calls <see cref="JobMachine.OnJobsRead"/>.</summary>
    void ReadJobs();

    /// <summary>Calls <see cref="JobMachine.OnStepEnded"/> or <see cref="JobMachine.OnStepFailed"/>.</summary>
    void RunStep(JobQueue.Step step);

    /// <summary>Calls <see cref="JobMachine.StartDueSteps"/> after a delay. It replaces the previous timer.</summary>
    void ScheduleSteps(TimeSpan delay);
}

/// <summary>
/// Decides which durable jobs this node runs, and starts their steps in the order of a <see cref="JobQueue"/>. It has
/// no I/O, clock or threads.
/// </summary>
/// <remarks>
/// All progress is in the store and every step can be repeated, so a crash, or an overlap of two nodes, does no harm.
/// </remarks>
internal sealed class JobMachine(IJobHost host)
{
    /// <summary>How soon a recipe follows a release or the end of a pause. Each look takes one statement.</summary>
    private static readonly TimeSpan RolloutInterval = TimeSpan.FromSeconds(2);

    private readonly JobQueue _queue = new();
    private TimeSpan _rolloutsAt = TimeSpan.MinValue;
    private bool _isReading;
    private bool _isReadStale;
    private bool _hasJobs;

    /// <summary>
    /// The oldest node that hosts programs runs the jobs. If there is none, every node runs the deletions, because they
    /// need only the store, and may be what frees a full disk. A standby leaves them to the lease holders.
    /// </summary>
    private bool IsResponsible =>
        host.View.Coordinator is { } oldest
            ? oldest.Profile.Id == host.View.Self.Profile.Id
            : !host.View.HasRelayedHolder;

    /// <summary>Call this regularly. The coordinator's poll finds new jobs, so an idle cluster needs no read.</summary>
    public void OnTick()
    {
        if (_hasJobs || host.View.Coordinator is null)
            Refresh();
        if (host.HasRecipes && host.Now >= _rolloutsAt && IsResponsible && host.Store.IsUsable)
        {
            _rolloutsAt = TimeSpan.MaxValue;
            host.StartRollouts();
        }
    }

    public void OnRolloutsStarted() => _rolloutsAt = host.Now + RolloutInterval;

    /// <summary>A job may have been started, by any node.</summary>
    public void Refresh()
    {
        _isReadStale = _isReading;
        if (_isReading)
            return;
        _isReading = IsResponsible && host.Store.IsUsable;
        if (_isReading)
            host.ReadJobs();
        else
            _queue.Update([]);
    }

    /// <param name="jobs">Null if the store has failed.</param>
    public void OnJobsRead(IReadOnlyList<JobRecord>? jobs)
    {
        Invariant.Require(_isReading, "Jobs are read on request.");
        _isReading = false;
        _hasJobs = jobs is not [];
        bool hasLease = host.Store.HasLease;
        // A job of a kind that a newer release has added waits until a node of that release runs the jobs.
        if (jobs is not null)
            _queue.Update(jobs.Where(job => Enum.IsDefined(job.Description.Action) && (job.IsDeletion || hasLease)));
        StartDueSteps();
        if (_isReadStale)
            Refresh();
    }

    /// <param name="programs">The programs that the step acted on; null if the job had ended.</param>
    public void OnStepEnded(long job, int? programs)
    {
        if (programs is { } count)
            _queue.Advanced(job, count);
        else
            _queue.Ended(job);
        StartDueSteps();
    }

    public void OnStepFailed(long job)
    {
        Coverage.Reach(RareBranch.JobStepRepeated);
        _queue.Failed(job, host.Now);
        StartDueSteps();
    }

    public void StartDueSteps()
    {
        while (_queue.Take(host.Now) is { } step)
            host.RunStep(step);
        if (_queue.NextDue is { } due)
            host.ScheduleSteps(TimeSpan.FromTicks(Math.Max(1, (due - host.Now).Ticks)));
    }
}
