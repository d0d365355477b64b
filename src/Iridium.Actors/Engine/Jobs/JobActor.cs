using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>
/// Runs durable jobs. It passes each message to its <see cref="JobMachine"/>, which makes all decisions, and starts
/// the steps that the machine asks for.
/// </summary>
internal sealed class JobActor : ReceiveActor, IWithTimers, IJobHost
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly Parts _parts;
    private readonly JobMachine _machine;

    public JobActor(Parts parts)
    {
        _parts = parts;
        _machine = new JobMachine(this);
        Receive<Tick>(_ => _machine.OnTick());
        Receive<ReadJobs>(_ => _machine.Refresh());
        Receive<JobsRead>(read => _machine.OnJobsRead(read.Jobs));
        Receive<RolloutsStarted>(_ => _machine.OnRolloutsStarted());
        Receive<StartSteps>(_ => _machine.StartDueSteps());
        Receive<StepEnded>(ended => _machine.OnStepEnded(ended.Job, ended.Programs));
        Receive<StepFailed>(failed => _machine.OnStepFailed(failed.Job));
    }

    /// <param name="StartRollouts">Null if the application has no recipes. It reports its own failures.</param>
    public sealed record Parts(
        Func<JobQueue.Step, Task<int?>> RunStep,
        Func<Task>? StartRollouts,
        StoreSession Session,
        ClusterMembership Membership,
        NodeEnvironment Environment
    );

    /// <summary>A job may have been started.</summary>
    public sealed record ReadJobs;

    private sealed record JobsRead(IReadOnlyList<JobRecord>? Jobs);

    private sealed record Tick;

    private sealed record RolloutsStarted;

    private sealed record StartSteps;

    private sealed record StepEnded(long Job, int? Programs);

    private sealed record StepFailed(long Job);

    public ITimerScheduler Timers { get; set; } = null!;

    TimeSpan IJobHost.Now => _parts.Environment.Elapsed;

    ClusterView IJobHost.View => _parts.Membership.View;

    StoreStatus IJobHost.Store => _parts.Session.Status;

    bool IJobHost.HasRecipes => _parts.StartRollouts is not null;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);

    void IJobHost.ReadJobs() =>
        _parts
            .Session.ReadAsync(store => store.Jobs.ListRunningAsync(), CancellationToken.None)
            .PipeTo(Self, success: jobs => new JobsRead(jobs), failure: _ => new JobsRead(null));

    void IJobHost.StartRollouts() => _parts.StartRollouts!().PipeTo(Self, success: () => new RolloutsStarted());

    void IJobHost.RunStep(JobQueue.Step step) =>
        _parts
            .RunStep(step)
            .PipeTo(Self, success: count => new StepEnded(step.Job, count), failure: _ => new StepFailed(step.Job));

    void IJobHost.ScheduleSteps(TimeSpan delay) => Timers.StartSingleTimer(nameof(StartSteps), new StartSteps(), delay);
}
