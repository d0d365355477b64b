using System.Text.RegularExpressions;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Something that users do with a cluster, and what must then be true.</summary>
/// <remarks>To test a new feature, derive a class and add it to <see cref="Choose"/>.</remarks>
internal abstract partial class Workload(Simulation world, Clients clients)
{
    /// <summary>The names that <c>--workload</c> accepts.</summary>
    public static string[] Names =>
        [.. typeof(Workload).Assembly.GetTypes().Where(type => type.BaseType == typeof(Workload)).Select(NameOf)];

    /// <summary>The share of the seeds that have this workload.</summary>
    protected virtual double Share => this is LedgerWorkload or QueryWorkload ? 0.7 : 0.3;

    protected Simulation World => world;

    protected Clients Clients => clients;

    protected Random Random => world.Random;

    protected TimeSpan Now => world.Timeline.Now;

    /// <summary>Returns the workloads of one run.</summary>
    public static Workload[] Choose(Simulation world, Clients clients)
    {
        Workload[] all =
        [
            new LedgerWorkload(world, clients),
            new RetryWorkload(world, clients),
            new SagaWorkload(world, clients),
            new FixWorkload(world, clients),
            new RestoreWorkload(world, clients),
            new DeletionWorkload(world, clients),
            new RecreationWorkload(world, clients),
            new SuccessorWorkload(world, clients),
            new ChildWorkload(world, clients),
            new WakeWorkload(world, clients),
            new DeadlockWorkload(world, clients),
            new OrphanWorkload(world, clients),
            new QuotaWorkload(world, clients),
            new BindingWorkload(world, clients),
            new JobWorkload(world, clients),
            new SilentFailureWorkload(world, clients),
            new HealthWorkload(world, clients),
            new ApprovalWorkload(world, clients),
            new CancellationWorkload(world, clients),
            new MutexWorkload(world, clients),
            new QueryWorkload(world, clients),
            new EndingWorkload(world, clients),
            new BatchWorkload(world, clients),
            new NameWorkload(world, clients),
            new ResultWorkload(world, clients),
            new ReleaseWorkload(world, clients),
            new EventWorkload(world, clients),
            new ModelWorkload(world, clients),
            new RunWorkload(world, clients),
            new RateLimitWorkload(world, clients),
            new LinkWorkload(world, clients),
            new ScheduleWorkload(world, clients),
            new VersionWorkload(world, clients),
            new WideWorkload(world, clients),
            new HookWorkload(world, clients),
        ];
        Workload[] recipes = world.HasRecipes ? [new RecipeWorkload(world, clients)] : [];
        if (world.Focus.Workloads is [_, ..] named)
            return [.. all.Where(one => named.Contains(NameOf(one.GetType()))), .. recipes];
        Workload[] chosen = [.. all.Where(one => world.Random.Chance(one.Share)), .. recipes];
        return chosen.Length > 0 ? chosen : all[..1];
    }

    /// <summary>Returns the name in the quotes of a description; null if it has none.</summary>
    public static string? FindProgramName(string description) =>
        Quoted().Match(description) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>Deploys its code, before the faults begin.</summary>
    public abstract Task SetUpAsync();

    /// <summary>
    /// Starts work while the world is busy, and completes when that has finished. Work that a program does by itself
    /// must be awaited without calling the program, because a call would activate it.
    /// </summary>
    public abstract Task RunAsync();

    /// <summary>Compares the programs with what their clients were told.</summary>
    public abstract Task CheckAsync();

    /// <summary>Checks the store after all nodes have shut down.</summary>
    public virtual void CheckUsage() { }

    protected void Check(bool holds, ProgramId program, string violation) =>
        world.Log.Check(holds, program.Name, violation);

    /// <summary>Starts an operation again and again while the world is busy, and waits for all of them.</summary>
    /// <param name="interval">About how many seconds pass between two.</param>
    protected async Task WhileBusyAsync(double interval, Func<Task> operation)
    {
        List<Task> started = [];
        await world.DelayAsync(0.01, interval);
        while (world.IsBusy)
        {
            started.Add(world.Start($"for an operation of {GetType().Name}", operation));
            await world.DelayAsync(interval / 100, interval * 6);
        }
        await Task.WhenAll(started);
    }

    /// <summary>Waits until some time in the period of the faults.</summary>
    protected Task SometimeAsync() => world.Timeline.DelayAsync(world.Settings.Duration * Random.NextDouble());

    private static string NameOf(Type workload) => workload.Name[..^nameof(Workload).Length];

    [GeneratedRegex("'([^']+)'")]
    private static partial Regex Quoted();
}
