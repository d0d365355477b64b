using System.Diagnostics;
using Akka.Actor;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Runs the steps of durable jobs, in the order that a <see cref="JobQueue"/> decides. One node of the cluster does so
/// at a time. All progress is in the store and every step can be repeated, so a crash or an overlap does no harm.
/// </summary>
internal sealed class JobActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(500);

    private readonly NodeServices _node;
    private readonly JobQueue _queue = new();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private bool _isReading;
    private bool _isStale;

    public JobActor(NodeServices node)
    {
        _node = node;
        Receive<ReadJobs>(_ => OnReadJobs());
        Receive<JobsRead>(read => OnJobsRead(read.Jobs));
        Receive<StartSteps>(_ => StartDueSteps());
        Receive<StepEnded>(OnStepEnded);
        Receive<StepFailed>(OnStepFailed);
    }

    /// <summary>A job may have been started.</summary>
    public sealed record ReadJobs;

    private sealed record JobsRead(IReadOnlyList<JobRecord>? Jobs);

    private sealed record StartSteps;

    /// <param name="Programs">The programs that it acted on; null if the job had ended.</param>
    private sealed record StepEnded(long Job, int? Programs);

    private sealed record StepFailed(JobQueue.Step Step, Exception Cause);

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>
    /// The oldest node that hosts programs runs the jobs. If there is none, every node runs the deletions, because they
    /// need only the store, and may be what frees a full disk.
    /// </summary>
    private bool IsResponsible => _node.Membership.View.Coordinator is not { } oldest || oldest.Profile.Id == _node.Id;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(ReadJobs), new ReadJobs(), ReadInterval);

    private void OnReadJobs()
    {
        _isStale = _isReading;
        if (_isReading)
            return;
        if (!IsResponsible || _node.Session.Store is not { } store)
        {
            _queue.Update([]);
            return;
        }
        _isReading = true;
        store
            .Jobs.ListRunningAsync()
            .PipeTo(Self, success: jobs => new JobsRead(jobs), failure: _ => new JobsRead(null));
    }

    private void OnJobsRead(IReadOnlyList<JobRecord>? jobs)
    {
        _isReading = false;
        if (jobs is not null)
            _queue.Update(jobs.Where(job => job.IsDeletion || _node.Session.HasLease));
        StartDueSteps();
        if (_isStale)
            OnReadJobs();
    }

    private void StartDueSteps()
    {
        while (_queue.Take(Now) is { } step)
        {
            Task.Run(() => StepAsync(step))
                .PipeTo(
                    Self,
                    success: programs => new StepEnded(step.Job, programs),
                    failure: cause => new StepFailed(step, cause)
                );
        }
        if (_queue.NextDue is { } due)
            Timers.StartSingleTimer(
                nameof(StartSteps),
                new StartSteps(),
                TimeSpan.FromTicks(Math.Max(1, (due - Now).Ticks))
            );
    }

    private void OnStepEnded(StepEnded ended)
    {
        if (ended.Programs is { } programs)
            _queue.Advanced(ended.Job, programs);
        else
            _queue.Ended(ended.Job);
        StartDueSteps();
    }

    private void OnStepFailed(StepFailed failed)
    {
        // The store's session reports outages.
        bool isOutage = failed.Cause is StoreUnavailableException or { InnerException: StoreUnavailableException };
        if (!isOutage && failed.Step.Failures == 0 && !_node.HasStopped)
            _node.Logger.OperationFailed(failed.Cause, $"A step of job {JobRecord.FormatId(failed.Step.Job)}");
        _queue.Failed(failed.Step.Job, Now);
        StartDueSteps();
    }

    /// <returns>The number of programs that it acted on; null if the job had ended.</returns>
    private async Task<int?> StepAsync(JobQueue.Step step)
    {
        IProgramStore store = await _node.Session.GetAsync().ConfigureAwait(false);
        if (
            await store.Jobs.FindAsync(step.Job).ConfigureAwait(false)
            is not { Description.Status: JobStatus.Running } job
        )
            return null;
        if (!job.IsDeletion)
            return await new UpgradeStep(_node, store, job).RunAsync(step).ConfigureAwait(false);
        int deleted = await store.DeletionJobs.StepAsync(job, step.MaxPrograms, _node.Clock.Now).ConfigureAwait(false);
        _node.Watches.Nudge(job.Description.Tenant);
        return deleted;
    }
}
