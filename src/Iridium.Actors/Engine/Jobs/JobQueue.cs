using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>
/// Decides which jobs take their next step, and when. It has no I/O or clock: times are monotonic readings that the
/// caller passes in.
/// </summary>
/// <remarks>
/// A job has at most one step in flight. Tenants take turns, and so do the jobs of one tenant, so the number of a
/// tenant's jobs does not affect how often another tenant is served. The limits of steps apply to deletions and
/// to other jobs separately, because those can wait long for programs, and a deletion only waits for the store.
/// </remarks>
internal sealed class JobQueue
{
    /// <summary>The most steps in flight, without those that have taken longer than <see cref="LongStep"/>.</summary>
    public const int MaxSteps = 16;

    /// <summary>Keeps a tenant with many jobs from occupying all the steps that can run at once.</summary>
    public const int MaxStepsPerTenant = 2;

    /// <summary>Keeps a step short, so that other jobs get their turns and a failure repeats little work.</summary>
    public const int MaxProgramsPerStep = 256;

    /// <summary>A job with a rate spreads each second's programs over this many steps.</summary>
    private const int StepsPerSecond = 4;

    /// <summary>
    /// A tenant decides how long its programs and its filters take. So a step that has taken this long only counts for
    /// its tenant, unless it is a deletion.
    /// </summary>
    private static readonly TimeSpan LongStep = TimeSpan.FromSeconds(5);

    /// <summary>Short, so that a transient failure barely delays a job. Each further failure doubles it.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(250);

    /// <summary>Caps the backoff, so that a job continues soon after a long outage ends.</summary>
    private static readonly TimeSpan MaxRetry = TimeSpan.FromSeconds(4);

    private readonly Dictionary<long, Entry> _jobs = [];
    private readonly FairQueue<(string Tenant, bool IsDeletion), Entry> _due = new(MaxStepsPerTenant);

    /// <param name="MaxPrograms">The most programs that the step may act on.</param>
    /// <param name="Failures">How many steps of the job have failed in a row.</param>
    public readonly record struct Step(long Job, int MaxPrograms, int Failures);

    private sealed class Entry(JobRecord job)
    {
        public JobRecord Job { get; set; } = job;

        public (string Tenant, bool IsDeletion) Party => (Job.Description.Tenant, Job.IsDeletion);

        /// <summary>Whether it waits for its turn, or has a step in flight.</summary>
        public bool IsDue { get; set; }

        public TimeSpan DueAt { get; set; }

        /// <summary>When the step in flight was started; null if there is none.</summary>
        public TimeSpan? StartedAt { get; set; }

        public int Failures { get; set; }
    }

    /// <summary>When <see cref="Take"/> can next return a step; null if a step must end or a job start first.</summary>
    public TimeSpan? NextDue
    {
        get
        {
            (bool hasRoomForDeletion, TimeSpan roomAt) = FindRoom();
            return _jobs
                .Values.Where(entry => entry.StartedAt is null && _due.InFlightOf(entry.Party) < MaxStepsPerTenant)
                .Where(entry => hasRoomForDeletion || !entry.Job.IsDeletion)
                .Min(entry => (TimeSpan?)(entry.Job.IsDeletion || entry.DueAt > roomAt ? entry.DueAt : roomAt));
        }
    }

    /// <summary>
    /// Replaces the jobs that this node runs. A job with a step in flight stays until that has ended.
    /// </summary>
    public void Update(IEnumerable<JobRecord> running)
    {
        HashSet<long> ids = [];
        foreach (JobRecord job in running)
        {
            ids.Add(job.Id);
            if (_jobs.TryGetValue(job.Id, out Entry? known))
                known.Job = job;
            else
                _jobs.Add(job.Id, new Entry(job));
        }
        foreach (Entry gone in _jobs.Values.Where(entry => entry.StartedAt is null && !ids.Contains(entry.Job.Id)))
        {
            _jobs.Remove(gone.Job.Id);
            _due.Remove(gone.Party, gone);
        }
    }

    /// <summary>Returns a step to start now, if there is one. The caller must report how it ends.</summary>
    public Step? Take(TimeSpan now)
    {
        foreach (Entry entry in _jobs.Values.Where(one => !one.IsDue && one.DueAt <= now).OrderBy(one => one.Job.Id))
        {
            entry.IsDue = true;
            _due.Add(entry.Party, entry);
        }
        (bool hasRoomForDeletion, TimeSpan roomAt) = FindRoom();
        if (_due.Take((party, _) => party.IsDeletion ? hasRoomForDeletion : roomAt <= now)?.Item is not { } next)
            return null;
        next.StartedAt = now;
        int programs = next.Job.Description.Rate / StepsPerSecond ?? MaxProgramsPerStep;
        return new Step(next.Job.Id, Math.Clamp(programs, 1, MaxProgramsPerStep), next.Failures);
    }

    /// <summary>Ends a step. The next one waits until the job's rate has paid for this one's programs.</summary>
    public void Advanced(long job, int programs)
    {
        Entry entry = _jobs[job];
        TimeSpan pause = entry.Job.Description.Rate is { } rate
            ? TimeSpan.FromSeconds((double)programs / rate)
            : default;
        entry.DueAt = entry.StartedAt!.Value + pause;
        entry.Failures = 0;
        Release(entry);
    }

    /// <summary>Ends a step that will be repeated, later with each failure.</summary>
    public void Failed(long job, TimeSpan now)
    {
        Entry entry = _jobs[job];
        double factor = Math.Min(Math.Pow(2, entry.Failures), MaxRetry / FirstRetry);
        entry.DueAt = now + FirstRetry * factor;
        entry.Failures++;
        Release(entry);
    }

    /// <summary>Ends a step that found the job to have ended.</summary>
    public void Ended(long job)
    {
        Release(_jobs[job]);
        _jobs.Remove(job);
    }

    /// <summary>Returns whether a deletion can take a step, and from when another job can.</summary>
    private (bool HasRoomForDeletion, TimeSpan RoomAt) FindRoom()
    {
        ILookup<bool, TimeSpan> startsByIsDeletion = _jobs
            .Values.Where(entry => entry.StartedAt is not null)
            .ToLookup(entry => entry.Job.IsDeletion, entry => entry.StartedAt!.Value);
        TimeSpan[] latest = [.. startsByIsDeletion[false].OrderDescending().Take(MaxSteps)];
        TimeSpan roomAt = latest.Length < MaxSteps ? TimeSpan.MinValue : latest[^1] + LongStep;
        return (startsByIsDeletion[true].Count() < MaxSteps, roomAt);
    }

    private void Release(Entry entry)
    {
        (entry.StartedAt, entry.IsDue) = (null, false);
        _due.Complete(entry.Party);
    }
}
