using Iridium.Actors.Client;
using Iridium.Simulator.Workloads;
using Iridium.Simulator.World;
using Iridium.Vm.Assembly;

namespace Iridium.Simulator.Scenarios;

/// <summary>
/// One run of a scenario, on two nodes. Its client is on the first, which the disturbance spares, and its programs
/// start on the second. Until the crash, a run is exactly the undisturbed one.
/// </summary>
internal sealed class ScenarioRun : IDisposable
{
    public const string HomeOfPrograms = "node2";

    private readonly Scenario _scenario;
    private readonly Disturbance _disturbance;
    private readonly List<ScenarioProgram> _programs = [];

    public ScenarioRun(Scenario scenario, Disturbance disturbance, int seed)
    {
        _scenario = scenario;
        _disturbance = disturbance;
        var settings = new Settings(new Random(seed))
        {
            Nodes = 2,
            MaxStoreLatency = 0.001,
            Adjust = Configure,
        };
        World = new Simulation(seed, settings);
        Clients = new Clients(World);
    }

    public Simulation World { get; }

    /// <summary>Serves the scenarios that crash nodes themselves, and so cannot rely on <see cref="Client"/>.</summary>
    public Clients Clients { get; }

    public IridiumClient Client => World.Nodes[0].Client;

    public Payments Payments => World.Host.Payments;

    /// <summary>The number of journal entries that all programs have committed, and of promotions.</summary>
    public int Commits { get; private set; }

    public async Task RunAsync()
    {
        try
        {
            World.StartNodes();
            await World.RunPhaseAsync("the set-up", UntilNodesAreUpAsync);
            World.Store.Observe();
            World.Store.Appended += NoteCommit;
            await World.RunPhaseAsync("the scenario", PlayAsync);
            await World.RunPhaseAsync("the check of the store", new StoreChecks(World, Clients).RunAsync);
        }
        catch (Exception escaped)
        {
            World.Log.Fail(null, $"An event has thrown {escaped}");
        }
    }

    /// <summary>Deploys a service, and starts its instance.</summary>
    public async Task<ScenarioProgram> StartAsync(string name, string source)
    {
        ScenarioProgram program = await DeployAsync(name, source);
        // The start of an earlier program can have been the commit after which its node crashes.
        await UntilNodesAreUpAsync();
        await program.Handle.StartAsync(HomeOfPrograms);
        return Follow(program);
    }

    /// <summary>
    /// Deploys a version without a plan. If the service is new, its first call starts it on any node.
    /// </summary>
    public async Task<ScenarioProgram> DeployAsync(string name, string source)
    {
        await Client.DeployAsync(name, new ProgramSource(source, "program.py"), new DeployOptions { SkipPlan = true });
        return new ScenarioProgram(this, name);
    }

    /// <summary>Starts a durable script.</summary>
    /// <param name="source">Assembly if it starts with <c>.data</c>; otherwise Python.</param>
    public async Task<ScenarioProgram> SpawnAsync(string source, RestartPolicy restart = RestartPolicy.Never)
    {
        ProgramImage image = source.StartsWith(".data", StringComparison.Ordinal)
            ? new ProgramImage("program.iasm", Assembler.Assemble(source).Image!)
            : (await Client.CompileAsync(new ProgramSource(source, "program.py"))).GetImage();
        var options = new SpawnOptions
        {
            Name = "script",
            Node = HomeOfPrograms,
            Restart = restart,
        };
        await UntilNodesAreUpAsync();
        await Client.SpawnAsync(image, options);
        return Follow(new ScenarioProgram(this, options.Name));
    }

    public Task SleepAsync(double seconds) => World.Timeline.DelayAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Gives programs the time to leave memory, if this run passivates them.</summary>
    public Task AllowPassivationAsync() => _disturbance.Passivates ? SleepAsync(1.5) : Task.CompletedTask;

    /// <summary>Waits for a program without activating it.</summary>
    public Task UntilChargedAsync(string item) => World.UntilAsync($"{item} is charged", () => Payments.Has(item));

    /// <summary>
    /// Waits until the crashes that <see cref="Payments.Poison"/> causes have had a program quarantined.
    /// </summary>
    public async Task SkipPoisonAsync(ScenarioProgram program)
    {
        await World.UntilAsync("a program is quarantined", () => World.Store.ListFaulted().Count > 0);
        await UntilNodesAreUpAsync();
        await program.Handle.ResumeAsync(skip: true);
    }

    public void Dispose() => World.Dispose();

    public Task UntilNodesAreUpAsync() =>
        World.UntilAsync("both nodes are up", () =>
            World.Nodes.TrueForAll(node =>
                node.IsSettled
                && node.Membership.View.Nodes.Count(peer => peer.Profile.AcceptsNamedPrograms) == World.Nodes.Count
            )
        );

    private void Configure(IridiumOptions options)
    {
        options.Node.PassivateAfter = _disturbance.Passivates ? TimeSpan.FromMilliseconds(20) : TimeSpan.FromHours(1);
        options.Node.MaxActivePrograms = 100;
        options.Store.SnapshotInterval = TimeSpan.FromHours(1);
        options.Limits.MaxQueuedCalls = 100;
        options.Limits.CallTimeout = TimeSpan.FromSeconds(90);
        options.Vm.SliceFuel = 5000;
        options.Vm.MaxCallFuel = 100_000;
        options.Isolation.Deadline = TimeSpan.FromSeconds(30);
        _scenario.Configure?.Invoke(options);
    }

    /// <remarks>A subscriber would keep its program in memory.</remarks>
    private ScenarioProgram Follow(ScenarioProgram program)
    {
        _programs.Add(program);
        if (!_disturbance.Passivates)
            _ = program.FollowOutputAsync();
        return program;
    }

    private async Task PlayAsync()
    {
        string outcome = string.Join("|", await _scenario.PlayAsync(this)).ReplaceLineEndings("\\n");
        string expected = _scenario.Expected.ReplaceLineEndings("\\n");
        World.Log.Check(outcome == expected, null, $"The outcome is\n  {outcome}\ninstead of\n  {expected}");
        await UntilNodesAreUpAsync();
        foreach (ScenarioProgram program in _programs)
            await program.CheckOutputAsync();
    }

    private void NoteCommit(SimulatedNode writer)
    {
        Commits++;
        if (Commits != _disturbance.CrashAfter)
            return;
        TimeSpan delay = _disturbance.Crash == Crash.NodeAfterReply ? TimeSpan.FromMilliseconds(1) : TimeSpan.Zero;
        World.Timeline.Schedule(delay, () => CauseCrash(writer));
    }

    /// <remarks>
    /// A commit of the client's own node, such as the one that creates a script, ends only its workers.
    /// </remarks>
    private void CauseCrash(SimulatedNode writer)
    {
        if (_disturbance.Crash != Crash.Worker && writer != World.Nodes[0])
        {
            writer.Crash("crashes");
            return;
        }
        World.Log.Write("fault", $"the workers of {writer} crash");
        foreach (SimulatedWorker worker in writer.Workers.Where(one => !one.Worker.Lost.IsCompleted).ToArray())
            writer.Kill(worker, isBlamed: false);
    }
}
