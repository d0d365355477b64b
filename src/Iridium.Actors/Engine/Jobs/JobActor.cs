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

    private readonly Func<JobQueue.Step, Task<int?>> _runStep;
    private readonly Func<Task>? _startRollouts;
    private readonly StoreSession _session;
    private readonly ClusterMembership _membership;
    private readonly NodeEnvironment _environment;
    private readonly JobMachine _machine;

    /// <param name="startRollouts">Null if the application has no recipes. It reports its own failures.</param>
    public JobActor(
        Func<JobQueue.Step, Task<int?>> runStep,
        Func<Task>? startRollouts,
        StoreSession session,
        ClusterMembership membership,
        NodeEnvironment environment
    )
    {
        _runStep = runStep;
        _startRollouts = startRollouts;
        _session = session;
        _membership = membership;
        _environment = environment;
        _machine = new JobMachine(this);
        Receive<Tick>(_ => _machine.OnTick());
        Receive<ReadJobs>(_ => _machine.Refresh());
        Receive<JobsRead>(read => _machine.OnJobsRead(read.Jobs));
        Receive<RolloutsStarted>(_ => _machine.OnRolloutsStarted());
        Receive<StartSteps>(_ => _machine.StartDueSteps());
        Receive<StepEnded>(ended => _machine.OnStepEnded(ended.Job, ended.Programs));
        Receive<StepFailed>(failed => _machine.OnStepFailed(failed.Job));
    }

    /// <summary>A job may have been started.</summary>
    public sealed record ReadJobs;

    private sealed record JobsRead(IReadOnlyList<JobRecord>? Jobs);

    private sealed record Tick;

    private sealed record RolloutsStarted;

    private sealed record StartSteps;

    private sealed record StepEnded(long Job, int? Programs);

    private sealed record StepFailed(long Job);

    public ITimerScheduler Timers { get; set; } = null!;

    TimeSpan IJobHost.Now => _environment.Elapsed;

    ClusterView IJobHost.View => _membership.View;

    StoreStatus IJobHost.Store => _session.Status;

    bool IJobHost.HasRecipes => _startRollouts is not null;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);

    void IJobHost.ReadJobs() =>
        _session
            .ReadAsync(store => store.Jobs.ListRunningAsync(), CancellationToken.None)
            .PipeTo(Self, success: jobs => new JobsRead(jobs), failure: _ => new JobsRead(null));

    void IJobHost.StartRollouts() => _startRollouts!().PipeTo(Self, success: () => new RolloutsStarted());

    void IJobHost.RunStep(JobQueue.Step step) =>
        _runStep(step)
            .PipeTo(Self, success: count => new StepEnded(step.Job, count), failure: _ => new StepFailed(step.Job));

    void IJobHost.ScheduleSteps(TimeSpan delay) => Timers.StartSingleTimer(nameof(StartSteps), new StartSteps(), delay);
}
