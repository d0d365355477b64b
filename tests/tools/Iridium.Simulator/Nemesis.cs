using Iridium.Simulator.World;

namespace Iridium.Simulator;

/// <summary>The kinds of faults that a seed can have.</summary>
internal enum Fault
{
    NodeCrash,
    AllNodesCrash,
    NodeRestart,
    AllNodesRestart,
    MachineLoss,
    NodePause,
    NodeStutter,
    NodeStall,
    Starvation,
    PoisonousCall,
    ViolatedInvariant,
    WorkerCrash,
    WorkerCrashLoop,
    WorkerPause,
    Partition,
    Isolation,
    BrokenLink,
    OneWayLink,
    FlappingLink,
    Firewall,
    LossyNetwork,
    StaleViews,
    SlowActors,
    FlakyStore,
    StoreOutage,
    StoreStall,
    SlowCommits,
    NodeWithoutStore,
    StoreRewind,
    ClockJump,
    StoreClockJump,

    /// <summary>
    /// Throughout the run, the nodes are in groups that never reach each other, so all but one group are standbys. Now
    /// and then, a node that has a lease stops or crashes.
    /// </summary>
    Standbys,
}

/// <summary>Causes faults at random for a while. Several can be in effect at once.</summary>
internal sealed class Nemesis(Simulation world)
{
    /// <summary>
    /// The seconds that a fault of the network or a pause can last. A node can be removed in that time.
    /// </summary>
    private const double Long = 75;

    private readonly List<Task> _faults = [];
    private readonly HashSet<Fault> _exclusive = [];

    private Random Random => world.Random;

    private SimulatedStore Store => world.Store;

    private SimulatedNode[] Running => [.. world.Nodes.Where(node => node.Process.IsRunning && !node.IsStopping)];

    /// <summary>Completes when the time for faults is over, and each fault has ended.</summary>
    public async Task RunAsync()
    {
        Fault[] kinds = world.Settings.Faults;
        while (world.IsBusy && kinds.Length > 0)
        {
            await world.DelayAsync(0.1 * world.Settings.FaultInterval, 4 * world.Settings.FaultInterval);
            if (Running is not [_, ..] running)
                continue;
            Fault kind = Random.Pick(kinds);
            Task fault = CauseAsync(kind, Random.Pick(running));
            _faults.Add(fault);
            world.Membership.NoteFault(kind, fault);
            // Most faults that follow a lost machine excuse a slow failover, so it is often left to itself.
            if (kind == Fault.MachineLoss && Random.Chance(0.5))
                await fault;
        }
        await Task.WhenAll(_faults);
    }

    private Task CauseAsync(Fault fault, SimulatedNode node) =>
        fault switch
        {
            Fault.NodeCrash => Crash([node]),
            Fault.AllNodesCrash => Crash([.. world.Nodes]),
            Fault.NodeRestart => node.StopAsync(),
            Fault.AllNodesRestart => Task.WhenAll(Running.Select(one => one.StopAsync())),
            Fault.ViolatedInvariant => ViolateInvariant(node),
            Fault.StoreClockJump => JumpStoreClock(),
            Fault.Standbys => EndHoldersAsync(),
            Fault.MachineLoss => LoseMachineAsync(node),
            Fault.NodePause => DuringAsync(fault, $"{node} is paused", node.Process.Pause, node.Process.Resume, Long),
            Fault.NodeStutter => RepeatAsync(fault, $"{node} stutters", [() => StutterAsync(node, (1, 2.5), (3, 6))]),
            // Long enough to cost a lease, and too short to cost a place.
            Fault.NodeStall => RepeatAsync(fault, $"{node} stalls", [() => StutterAsync(node, (10, 16), (15, 20))]),
            Fault.Starvation => RepeatAsync(
                fault,
                "all nodes are starved",
                [.. Running.Select(one => (Func<Task>)(() => StutterAsync(one, (0.3, 8), (0.1, 1))))]
            ),
            Fault.PoisonousCall => PoisonAsync(),
            Fault.WorkerCrash or Fault.WorkerPause => Disturb(node, fault),
            Fault.WorkerCrashLoop => SetAsync(fault, Random.Next(2, 8), count => node.DoomedRequests = count, node),
            Fault.Partition => PartitionAsync(node),
            Fault.Isolation => IsolateAsync(node),
            Fault.BrokenLink or Fault.OneWayLink or Fault.FlappingLink => BreakLinkAsync(fault, node),
            Fault.Firewall => SetAsync(fault, true, isOn => SetFirewall(node, isOn), node),
            Fault.LossyNetwork => SetAsync(fault, Random.Pick(0.01, 0.1, 0.3), rate => world.Network.FaultRate = rate),
            Fault.StaleViews => SetAsync(fault, 0.3, rate => world.StaleViewRate = rate),
            Fault.SlowActors => SetAsync(fault, Random.Pick(0.02, 0.3), rate => world.SlowActorRate = rate),
            Fault.FlakyStore => SetAsync(fault, Random.Pick(0.01, 0.05, 0.2), rate => Store.FaultRate = rate),
            Fault.StoreOutage => SetAsync(fault, PickOutage(), outage => Store.GeneralOutage = outage),
            Fault.StoreStall => StallAsync(),
            Fault.SlowCommits => SetAsync(fault, Random.Between(0.3, 5), delay => Store.CommitDelay = delay),
            Fault.NodeWithoutStore => SetAsync(fault, PickOutage(), outage => node.StoreOutage = outage, node),
            Fault.StoreRewind => DuringAsync(fault, "the store's replica lags", Store.BackUp, Store.Rewind),
            _ => JumpClockAsync(node),
        };

    private static Task Crash(SimulatedNode[] nodes)
    {
        foreach (SimulatedNode node in nodes)
            node.Crash("crashes");
        return Task.CompletedTask;
    }

    private Task EndHoldersAsync()
    {
        SimulatedNode[] holders = [.. Running.Where(node => node.Membership.View.Self.Profile.AcceptsNamedPrograms)];
        return Random.Chance(0.5) ? Crash(holders) : Task.WhenAll(holders.Select(node => node.StopAsync()));
    }

    private static Task ViolateInvariant(SimulatedNode node)
    {
        node.ViolateInvariant();
        return Task.CompletedTask;
    }

    /// <summary>It lasts for all the remaining time, because a quarantine takes several crashes in a row.</summary>
    private async Task PoisonAsync()
    {
        world.Host.IsPoisoned = true;
        await world.UntilAsync("the poison wears off", () => !world.IsBusy);
        world.Host.IsPoisoned = false;
    }

    private SimulatedStore.Outage PickOutage() =>
        Random.Pick(SimulatedStore.Outage.Refused, SimulatedStore.Outage.Silent);

    private Task Disturb(SimulatedNode node, Fault fault)
    {
        SimulatedWorker[] workers = [.. node.Workers.Where(worker => !worker.Worker.Lost.IsCompleted)];
        if (workers.Length == 0)
            return Task.CompletedTask;
        SimulatedWorker victim = Random.Pick(workers);
        world.Log.Write("fault", $"{fault} on {node}, for {victim.Worker.Key}");
        // A worker that hangs is killed by its deadline, and has steps in flight then.
        TimeSpan pause = Random.Between(0.01, 5);
        victim.PausedUntil = world.Timeline.Now + pause;
        if (fault == Fault.WorkerCrash)
            node.Process.Post(pause * Random.NextDouble(), () => node.Kill(victim, isBlamed: Random.Chance(0.5)));
        return world.Timeline.DelayAsync(pause);
    }

    private Task LoseMachineAsync(SimulatedNode node)
    {
        node.IsMachineLost = true;
        node.Crash("is lost with its machine");
        return world.Membership.CheckFailoverAsync(node);
    }

    /// <summary>Nobody probes a node until one of its connections ends, so a new rule often ends some.</summary>
    private void SetFirewall(SimulatedNode node, bool isOn)
    {
        node.RefusesNewConnections = isOn;
        if (isOn)
            world.Membership.NoteFirewall(node);
        if (isOn && Random.Chance(0.5))
            node.Gossip.Disconnect();
    }

    /// <summary>Pauses a node and lets it run, each for a time between two bounds in seconds.</summary>
    private async Task StutterAsync(SimulatedNode node, (double, double) paused, (double, double) running)
    {
        node.Process.Pause();
        await world.DelayAsync(paused.Item1, paused.Item2);
        node.Process.Resume();
        await world.DelayAsync(running.Item1, running.Item2);
    }

    private Task PartitionAsync(SimulatedNode node)
    {
        string[] side = [.. world.Nodes.Where(one => one == node || Random.Chance(0.3)).Select(one => one.Alias)];
        var cut = new Cut(side, [.. world.Nodes.Select(one => one.Alias).Except(side)])
        {
            IsRefusing = Random.Chance(0.2),
        };
        return CutAsync(Fault.Partition, cut);
    }

    /// <summary>Unplugs a machine from the other nodes and the store. Its own clients can still reach it.</summary>
    private Task IsolateAsync(SimulatedNode node)
    {
        var cut = new Cut([node.Alias], [.. world.Nodes.Where(other => other != node).Select(other => other.Alias)]);
        return DuringAsync(Fault.Isolation, $"{node} is isolated", Begin, End, Long);

        void Begin()
        {
            world.Network.Cuts.Add(cut);
            node.StoreOutage = SimulatedStore.Outage.Silent;
        }

        void End()
        {
            world.Network.Cuts.Remove(cut);
            node.StoreOutage = SimulatedStore.Outage.None;
        }
    }

    private Task BreakLinkAsync(Fault fault, SimulatedNode node)
    {
        if (world.Nodes.Count == 1 || _exclusive.Contains(fault))
            return Task.CompletedTask;
        var link = new Cut([node.Alias], [Random.Pick(world.Nodes.FindAll(other => other != node)).Alias])
        {
            IsOneWay = fault == Fault.OneWayLink,
            IsRefusing = Random.Chance(0.2),
        };
        world.Membership.NoteBrokenLink(link);
        return fault == Fault.FlappingLink
            ? RepeatAsync(fault, $"now and then, {link}", [FlapAsync])
            : CutAsync(fault, link);

        async Task FlapAsync()
        {
            world.Network.Cuts.Add(link);
            await world.DelayAsync(0.5, 6);
            world.Network.Cuts.Remove(link);
            await world.DelayAsync(2, 6);
        }
    }

    private Task CutAsync(Fault fault, Cut cut) =>
        DuringAsync(fault, $"{cut}", () => world.Network.Cuts.Add(cut), () => world.Network.Cuts.Remove(cut), Long);

    /// <summary>Repeats each of some cycles for a while, unless another fault of the kind is in effect.</summary>
    private async Task RepeatAsync(Fault fault, string description, Func<Task>[] cycles)
    {
        bool isInEffect = false;
        Task during = DuringAsync(fault, description, () => isInEffect = true, () => isInEffect = false, Long);
        await Task.WhenAll([during, .. cycles.Select(RunAsync)]);

        async Task RunAsync(Func<Task> cycle)
        {
            while (isInEffect)
                await cycle();
        }
    }

    private Task StallAsync()
    {
        TimeSpan stall = Random.Between(0.2, 15);
        world.Log.Write("fault", $"the store stalls for {stall.TotalSeconds:0.0} s");
        Store.StalledUntil = world.Timeline.Now + stall;
        return world.Timeline.DelayAsync(stall);
    }

    private Task JumpClockAsync(SimulatedNode node)
    {
        TimeSpan error = Random.Between(0.1, 3600) * Random.Pick(-1, 1);
        world.HasClockJumped = true;
        return SetAsync(Fault.ClockJump, error, value => node.Process.ClockError = value, node);
    }

    /// <summary>
    /// The nodes follow this clock, and a program's own never goes back. So it jumps once, and by less than the time
    /// that work has to finish.
    /// </summary>
    private Task JumpStoreClock()
    {
        if (Store.ClockError != TimeSpan.Zero)
            return Task.CompletedTask;
        Store.ClockError = Random.Between(1, 20) * Random.Pick(-1, 1);
        world.HasClockJumped = true;
        world.Log.Write("fault", $"the store's clock jumps by {Store.ClockError.TotalSeconds:0.0} s");
        return Task.CompletedTask;
    }

    /// <summary>Gives a setting of the world a value for a while.</summary>
    private Task SetAsync<T>(Fault fault, T value, Action<T> set, SimulatedNode? node = null) =>
        DuringAsync(
            fault,
            $"{fault} {value}{(node is null ? "" : $" on {node}")}",
            () => set(value),
            () => set(default!)
        );

    /// <summary>Keeps a fault in effect for a while, unless another of its kind is.</summary>
    private async Task DuringAsync(Fault fault, string description, Action begin, Action end, double maxSeconds = 20)
    {
        if (!_exclusive.Add(fault))
            return;
        world.Log.Write("fault", description);
        begin();
        // Nodes take over from each other only if a fault outlasts a lease.
        await world.DelayAsync(Random.Pick(0.2, 0.2, Settings.Lease.TotalSeconds + 1), maxSeconds);
        world.Log.Write("fault", fault == Fault.StoreRewind ? "the store goes back in time" : $"ends: {description}");
        end();
        _exclusive.Remove(fault);
    }
}
