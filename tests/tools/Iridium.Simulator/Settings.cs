using Iridium.Actors.Engine.Store;
using Iridium.Simulator.World;

namespace Iridium.Simulator;

/// <summary>
/// What a seed decides before its run begins. Each seed has only some kinds of faults, and extreme settings, because
/// runs that all have everything reach fewer states.
/// </summary>
/// <param name="faults">The kinds of faults; null or empty to choose some.</param>
internal sealed class Settings(Random random, Fault[]? faults = null)
{
    public static readonly TimeSpan Lease = new MembershipOptions().LeaseDuration;

    private readonly TimeSpan _passivateAfter = random.Between(0.05, 30);
    private readonly TimeSpan _snapshotInterval = random.Between(0.5, 600);
    private readonly int _maxActivePrograms = random.Pick(5, 12, 10_000, 10_000);
    private readonly int _maxQueuedCalls = random.Pick(4, 1000, 1000);
    private readonly int _sliceFuel = random.Pick(500, 5000, 100_000);
    private readonly TimeSpan _workerDeadline = TimeSpan.FromSeconds(random.Pick(0.2, 30));
    private readonly bool _mayLeaveNodeCutOff = random.Chance(0.2);
    private readonly int _maxWorkers = random.Pick(1, 2, 256, 256);

    public int Nodes { get; init; } = random.Pick(1, 2, 2, 3, 3, 3, 3, 4, 5, 7);

    /// <summary>How long clients start new work, and faults happen.</summary>
    public TimeSpan Duration { get; } = random.Between(10, 60);

    /// <summary>The mean time between two faults, in seconds.</summary>
    public double FaultInterval { get; } = random.Between(0.7, 8).TotalSeconds;

    public double MaxStoreLatency { get; init; } = random.Pick(0.001, 0.01, 0.1);

    public int CommitLanes { get; } = random.Pick(1, 4);

    /// <summary>Whether nodes find their cluster through the store. Otherwise they have seed nodes.</summary>
    public bool JoinsThroughStore { get; } = random.Chance(0.6);

    public Fault[] Faults { get; } = faults is [_, ..] ? faults : ChooseFaults(random);

    /// <summary>
    /// Whether some nodes never reach each other. Those that join through the store are then two releases, each of
    /// which can form a cluster. Otherwise they have no clustering.
    /// </summary>
    public bool HasStandbys => Faults.Contains(Fault.Standbys);

    public Formation Formation =>
        JoinsThroughStore ? Formation.ThroughStore
        : HasStandbys ? Formation.Never
        : Formation.Automatic;

    /// <summary>The aliases of the nodes, in the groups that can reach each other.</summary>
    public string[][] Groups =>
        [
            .. from number in Enumerable.Range(1, Nodes)
            group $"node{number}" by !HasStandbys ? 0
            : JoinsThroughStore ? number % 2
            : number into aliases
            select aliases.ToArray(),
        ];

    /// <summary>Whether one node stays without the store until the others have finished all work.</summary>
    public bool LeavesNodeCutOff => _mayLeaveNodeCutOff && Nodes > 1;

    /// <summary>
    /// How much longer work may take because tenants take turns for workers. With one or two workers, a tenant waits
    /// for most of the time, and its clients repeat their calls meanwhile.
    /// </summary>
    /// <remarks>
    /// Programs that wait for a worker get only half of a node's places. With the fewest of both, a turn therefore
    /// serves only a few of a tenant's programs, and its backlog takes many turns.
    /// </remarks>
    public int Slowdown =>
        (_maxWorkers, _maxActivePrograms) is (1, 5) ? 9
        : _maxWorkers <= 2 ? 3
        : 1;

    /// <summary>Overrides the options that the seed has chosen.</summary>
    public Action<IridiumOptions>? Adjust { get; init; }

    public IridiumOptions OptionsFor(string alias)
    {
        var options = new IridiumOptions();
        options.Node.Alias = alias;
        options.Node.PublicUrl = "https://iridium.test";
        options.Node.MemoryBudgetBytes = 1L << 30;
        options.Node.PassivateAfter = _passivateAfter;
        options.Node.MaxActivePrograms = _maxActivePrograms;
        options.Store.SnapshotInterval = _snapshotInterval;
        options.Limits.MaxQueuedCalls = _maxQueuedCalls;
        // Palladium times host functions with the system's clock.
        options.Limits.HostCallTimeout = Timeout.InfiniteTimeSpan;
        options.Modules.Http.AllowedHosts = Billing.Address;
        options.Vm.SliceFuel = _sliceFuel;
        options.Vm.MaxCallFuel = 200_000;
        options.Isolation.Deadline = _workerDeadline;
        options.Isolation.MaxWorkers = _maxWorkers;
        options.Isolation.KeepsSpare = false;
        Adjust?.Invoke(options);
        return options;
    }

    public override string ToString() =>
        $"{Nodes} nodes with the formation {Formation}, "
        + $"{_maxActivePrograms} active programs and {_maxWorkers} workers each, passivated after "
        + $"{_passivateAfter.TotalSeconds:0.##} s; {Duration.TotalSeconds:0} s of faults: {string.Join(", ", Faults)}";

    /// <summary>
    /// Half of the seeds have few kinds, because a crash or a rewind excuses what other faults must not do. A
    /// third have only those that the <see cref="MembershipChecks"/> need.
    /// </summary>
    private static Fault[] ChooseFaults(Random random)
    {
        if (random.Chance(1.0 / 3))
        {
            return
            [
                .. MembershipChecks.SurvivableFaults.Where(one => random.Chance(one == Fault.MachineLoss ? 0.6 : 0.35)),
            ];
        }
        double share = random.Pick(0.15, 0.4);
        return [.. Enum.GetValues<Fault>().Where(one => random.Chance(one == Fault.PoisonousCall ? share / 4 : share))];
    }
}
