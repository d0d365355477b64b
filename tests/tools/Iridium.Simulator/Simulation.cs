using Iridium.Simulator.Workloads;
using Iridium.Simulator.World;

namespace Iridium.Simulator;

/// <summary>
/// One run: a cluster works under faults, must finish its work once they end, and must then hold exactly what its
/// clients were told. A seed decides all of it.
/// </summary>
internal sealed class Simulation : IDisposable
{
    private readonly Dictionary<Task, string> _tasks = [];
    private readonly TaskCompletionSource _faultsOver = new();
    private TimeSpan _busyUntil;
    private bool _isShuttingDown;

    /// <param name="settings">Null to let the seed choose them.</param>
    /// <param name="focus">Null to let the seed choose the workloads and faults.</param>
    public Simulation(int seed, Settings? settings = null, Focus? focus = null)
    {
        Focus = focus ?? Focus.None;
        HasRecipes = Focus.Workloads is [] ? settings is null && seed % 5 == 0 : Focus.Workloads.Contains("Recipe");
        Random = new Random(seed);
        Settings = settings ?? new Settings(Random, Focus.Faults);
        Log = new RunLog(Timeline);
        Network = new SimulatedNetwork(Timeline, Random);
        Store = new SimulatedStore(Timeline, Random, Log)
        {
            MaxLatency = Settings.MaxStoreLatency,
            MayHaveRefused = id =>
                Network.HasRefused || AllNodes.Exists(node => node.Id == id && node.Process.HasEnded),
        };
        Membership = new MembershipChecks(this);
        Store.Removed += Membership.CheckRemoval;
        Store.Revoked += Membership.CheckRevocation;
        Host = new SimulatedHost(this);
        Runs = new RunHistory(this);
        Items = new Items(Timeline, Store);
    }

    public Timeline Timeline { get; } = new();

    public Random Random { get; }

    public Focus Focus { get; }

    public Settings Settings { get; }

    /// <summary>Whether the run has the <see cref="RecipeWorkload"/>, which each node must know at its start.</summary>
    public bool HasRecipes { get; }

    /// <summary>The virtual time that each phase without faults may take.</summary>
    private TimeSpan MaxPhase => TimeSpan.FromSeconds(150) * Settings.Slowdown;

    /// <summary>The events that each phase without faults may take, most of which are messages.</summary>
    private long MaxPhaseEvents => 400_000 * Settings.Slowdown;

    /// <summary>How long a check waits without a fault. A postponed event waits for up to 30 seconds.</summary>
    public TimeSpan Patience => TimeSpan.FromSeconds(90) * Settings.Slowdown;

    public RunLog Log { get; }

    public SimulatedStore Store { get; }

    public SimulatedNetwork Network { get; }

    public MembershipChecks Membership { get; }

    public SimulatedHost Host { get; }

    public RunHistory Runs { get; }

    public Items Items { get; }

    /// <summary>The latest process of each alias.</summary>
    public List<SimulatedNode> Nodes { get; } = [];

    /// <summary>Every process that has been started.</summary>
    public List<SimulatedNode> AllNodes { get; } = [];

    /// <summary>Whether clients should start new work.</summary>
    public bool IsBusy => Timeline.Now < _busyUntil;

    /// <summary>Completes when no fault is in effect or will be, so that no rewind can take anything back.</summary>
    public Task FaultsOver => _faultsOver.Task;

    /// <summary>The probability that an actor waits long for a thread.</summary>
    public double SlowActorRate { get; set; }

    /// <summary>The probability that a node's view stays as it is for up to five seconds.</summary>
    public double StaleViewRate { get; set; }

    /// <summary>Whether one node has been left without the store while the others finish the work.</summary>
    public bool HasNodeCutOff => Settings.LeavesNodeCutOff && FaultsOver.IsCompleted;

    public bool HasClockJumped { get; set; }

    /// <summary>Whether crashes have had a program quarantined, whose callers then get errors.</summary>
    public bool HasQuarantined => Store.HasQuarantined;

    public TimeSpan MailboxDelay() =>
        Random.Chance(SlowActorRate) ? Random.Between(0.001, 0.2) : TimeSpan.FromTicks(Random.Next(1000));

    /// <summary>Waits for a random time between two bounds in seconds.</summary>
    public Task DelayAsync(double min, double max) => Timeline.DelayAsync(Random.Between(min, max));

    /// <summary>Waits for a condition that no event announces.</summary>
    /// <param name="what">Completes the sentence "It still waits until", in case it never holds.</param>
    public Task UntilAsync(string what, Func<bool> condition)
    {
        return Start($"until {what}", PollAsync);

        async Task PollAsync()
        {
            while (!condition())
                await Timeline.DelayAsync(TimeSpan.FromMilliseconds(500));
        }
    }

    /// <summary>Starts work that must have ended by the end of the phase.</summary>
    /// <param name="description">Completes the sentence "It still waits".</param>
    public Task Start(string description, Func<Task> work)
    {
        Task task = GuardAsync();
        _tasks[task] = description;
        return task;

        async Task GuardAsync()
        {
            try
            {
                await work();
            }
            catch (Exception unexpected)
            {
                Log.Fail(null, $"Waiting {description} has ended with {unexpected}");
            }
        }
    }

    /// <summary>Checks that a program was quarantined only for crashes.</summary>
    public void CheckQuarantine(string? program, string reason)
    {
        // An activation that fails unexpectedly has already failed the run, unless a fault has caused that.
        bool isForCrashes =
            reason.Contains("running alone", StringComparison.Ordinal)
            || reason.Contains("failed unexpectedly", StringComparison.Ordinal);
        Log.Check(isForCrashes, program, $"Faults never damage a program, but: {reason}");
    }

    public void StartNodes()
    {
        string[] aliases = [.. Settings.Groups.SelectMany(group => group)];
        foreach (string[] group in Settings.Groups.Skip(1))
            Network.Cuts.Add(new Cut(group, [.. aliases.Except(group)]));
        for (int index = 0; index < Settings.Nodes; index++)
            _ = SuperviseAsync(index);
    }

    public async Task RunAsync()
    {
        Log.Write("settings", $"{Settings}");
        var client = new Clients(this);
        Workload[] workloads = Workload.Choose(this, client);
        StartNodes();
        await RunPhaseAsync("the set-up", () => ForEachAsync(workloads, "set-up", one => one.SetUpAsync()));
        if (Log.Failure is not null)
            return;
        Store.Observe();
        _busyUntil = Timeline.Now + Settings.Duration;
        _ = client.ResumeQuarantinedAsync();
        Task work = ForEachAsync(workloads, "work", one => one.RunAsync());
        Task faults = Start("for the faults to end", new Nemesis(this).RunAsync);
        await Timeline.RunAsync(until: () => Log.Failure is not null || (faults.IsCompleted && !IsBusy));
        _faultsOver.SetResult();
        await RunPhaseAsync("the recovery", () => RecoverAsync(work));
        await RunPhaseAsync("the check of the owners", CheckOwnersAsync);
        await RunPhaseAsync("the checks", () => ForEachAsync(workloads, "checks", one => one.CheckAsync()));
        await RunPhaseAsync("the check of the store", () => new StoreChecks(this, client).RunAsync());
        _isShuttingDown = true;
        await RunPhaseAsync("the shutdown", () => Task.WhenAll(Nodes.Select(node => node.StopAsync())));
        foreach (Workload workload in Log.Failure is null ? workloads : [])
            workload.CheckUsage();
    }

    public void Dispose() => Store.Dispose();

    private Task ForEachAsync(Workload[] workloads, string part, Func<Workload, Task> action) =>
        Task.WhenAll(workloads.Select(one => Start($"for the {part} of {one.GetType().Name}", () => action(one))));

    /// <summary>The other nodes must finish the work even if one never reaches the store again.</summary>
    private async Task RecoverAsync(Task work)
    {
        SimulatedNode? cutOff = Settings.LeavesNodeCutOff ? Random.Pick(Nodes) : null;
        cutOff?.StoreOutage = Random.Pick(SimulatedStore.Outage.Refused, SimulatedStore.Outage.Silent);
        if (cutOff is not null)
        {
            Log.Write("fault", $"{cutOff} loses the store for good");
            // Often no work is left for its programs, so the work alone would not show that it keeps them.
            await UntilAsync($"{cutOff} has lost its lease", () =>
                Store.Read("SELECT COUNT(*) FROM iridium_node WHERE id = $1 AND is_revoked = FALSE", cutOff.Id) == 0
            );
        }
        // A node without the store and without a peer can answer nothing, and some of its clients have no deadline.
        // It can lose its last peer long after its lease, when a standby takes over and removes that peer.
        if (cutOff is not null)
            await Task.WhenAny(work, Timeline.DelayAsync(MaxPhase / 2));
        if (cutOff is not { Gossip.IsKnownToOthers: false })
            await work;
        bool wasSilent = cutOff?.StoreOutage == SimulatedStore.Outage.Silent;
        cutOff?.StoreOutage = SimulatedStore.Outage.None;
        await work;
        // The node can have its lease again while its other connections still hang, and the checks have deadlines.
        if (wasSilent)
            await Timeline.DelayAsync(SimulatedStore.MaxSilence);
        await UntilAsync("all nodes are back", () =>
            Nodes.TrueForAll(node => node.IsSettled)
            && Store.Read("SELECT COUNT(*) FROM iridium_node WHERE is_revoked = FALSE AND unreachable <> ''") == 0
        );
    }

    /// <summary>
    /// Nobody fires the timers of a program whose owner does not run it. A call would repair that, so this check comes
    /// before those of the workloads.
    /// </summary>
    private async Task CheckOwnersAsync()
    {
        foreach (SimulatedNode node in Nodes.ToArray())
            await UntilAsync($"{node} runs as many programs as it owns", () =>
                node.ActivePrograms == Store.CountOwned(node)
            );
    }

    /// <summary>Runs work without new faults, and fails the run if that takes too long or too many events.</summary>
    public async Task RunPhaseAsync(string name, Func<Task> work)
    {
        if (Log.Failure is not null)
            return;
        Log.Write("phase", name);
        TimeSpan deadline = Timeline.Now + MaxPhase;
        long maxEvents = Timeline.Events + MaxPhaseEvents;
        Task phase = Start($"for {name}", work);
        await Timeline.RunAsync(until: () =>
            phase.IsCompleted || Log.Failure is not null || Timeline.Now > deadline || Timeline.Events > maxEvents
        );
        if (phase.IsCompleted)
            return;
        string[] waiting = [.. _tasks.Where(one => !one.Key.IsCompleted).Select(one => one.Value)];
        string bound = Timeline.Now > deadline ? $"{MaxPhase.TotalSeconds} s" : $"{MaxPhaseEvents:N0} events";
        Log.Fail(
            waiting.Select(Workload.FindProgramName).LastOrDefault(program => program is not null),
            $"Work finishes once the faults end, but after {bound} it still waits {string.Join("; ", waiting.TakeLast(6))}."
        );
    }

    /// <summary>Starts a node again whenever it has ended, as a container runtime does.</summary>
    private async Task SuperviseAsync(int index)
    {
        for (int life = 1; !_isShuttingDown; life++)
        {
            var node = new SimulatedNode(this, $"node{index + 1}", life);
            AllNodes.Add(node);
            if (life == 1)
                Nodes.Add(node);
            Nodes[index] = node;
            await node.Process.Ended;
            await DelayAsync(node.IsMachineLost ? 5 : 0.1, node.IsMachineLost ? 50 : 15);
        }
    }
}
