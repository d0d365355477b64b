using Iridium.Actors.Protocol;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// A deterministic simulation of programs, their store, their clients and the network between them. A seed decides the
/// order of all steps and every fault. The parts check the runtime's invariants as they go, and <see cref="Run"/> ends
/// when nothing is left to do.
/// </summary>
internal sealed class CrashingWorld(int seed, CrashingWorld.Faults faults)
{
    private const int MaxSteps = 200_000;

    private static readonly JitEngine Jit = new(hotFuel: 1);

    private readonly Dictionary<string, SimulatedProgram> _programs = [];
    private readonly List<SimulatedSender> _clients = [];
    private readonly List<Packet> _network = [];
    private int _crashesLeft = faults.IsRandom ? 30 : 0;
    private int _networkFaultsLeft = faults.IsRandom ? 100 : 0;
    private int _setbacksLeft = faults.IsRandom ? 3 : 0;

    /// <param name="IsRandom">
    /// Whether nodes crash, the network fails, callers time out, clocks go back and snapshots are taken, all at random.
    /// </param>
    /// <param name="CrashAfter">The step after which all programs crash; 0 for none.</param>
    public sealed record Faults(bool IsRandom = false, int CrashAfter = 0)
    {
        public static Faults None { get; } = new();
    }

    /// <param name="Recipient">Null for a reply.</param>
    private sealed record Packet(SimulatedProgram? Recipient, Action Deliver);

    public Random Random { get; } = new(seed);

    public DateTimeOffset Now { get; private set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public IridiumOptions Options { get; } = new();

    /// <summary>Null for a random engine in each activation.</summary>
    public IEngine? Engine { get; set; } = faults == Faults.None ? Interpreter.Instance : null;

    /// <summary>Null for a random amount in each slice.</summary>
    public int? SliceFuel { get; set; } = faults.IsRandom ? null : 5000;

    /// <summary>Whether time no longer jumps ahead to the next timer.</summary>
    public bool IsTimeFrozen { get; set; }

    /// <summary>
    /// Whether a slice ends with each call or step of the event loop, so that an observer sees every state between two.
    /// </summary>
    public bool PausesBetweenSteps { get; set; }

    /// <summary>Creates the program that a call is the first to name, or returns null.</summary>
    public Func<string, SimulatedProgram?>? Factory { get; set; }

    /// <summary>Performs what a program asks of its node, such as <c>start()</c>.</summary>
    public Func<SimulatedProgram, HostCallRequest, HostResultData>? Node { get; set; }

    public IReadOnlyDictionary<string, SimulatedProgram> Programs => _programs;

    public int Steps { get; private set; }

    /// <summary>Whether repeating the pending requests could now have another outcome.</summary>
    public bool HasChanged { get; set; }

    /// <summary>
    /// Runs a story undisturbed, then with a crash after each of its steps, then under random faults. All runs must
    /// have the same outcome.
    /// </summary>
    /// <param name="seeds">
    /// The number of runs of each kind. If the story has more steps, evenly spaced ones are chosen.
    /// </param>
    public static void Check(int seeds, string expected, Func<CrashingWorld, string> story) =>
        Check(seeds, crashes: seeds, expected, story);

    /// <summary>
    /// Like <see cref="Check(int, string, Func{CrashingWorld, string})"/>, but leaves out no step however many there
    /// are.
    /// </summary>
    public static void CheckEveryStep(int seeds, string expected, Func<CrashingWorld, string> story) =>
        Check(seeds, crashes: int.MaxValue, expected, story);

    private static void Check(int seeds, int crashes, string expected, Func<CrashingWorld, string> story)
    {
        int steps = RunOnce(0, Faults.None);
        for (int step = 1; step <= steps; step += 1 + steps / crashes)
            RunOnce(0, new Faults(CrashAfter: step));
        for (int seed = 1; seed <= seeds; seed++)
            RunOnce(seed, new Faults(IsRandom: true));

        int RunOnce(int seed, Faults faults)
        {
            var world = new CrashingWorld(seed, faults);
            try
            {
                string outcome = story(world);
                Assert.True(expected == outcome, $"The outcome is\n{outcome}\ninstead of\n{expected}");
                return world.Steps;
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException(
                    $"Seed {seed}, {faults}, step {world.Steps}: {failure.Message}",
                    failure
                );
            }
        }
    }

    public SimulatedProgram Add(
        string name,
        string source,
        ProgramKind kind = ProgramKind.Service,
        RestartPolicy restart = RestartPolicy.Never
    ) =>
        Add(
            name,
            new ProgramVersion(
                new Template
                {
                    File = "program.py",
                    Kind = (int)kind,
                    IsDurable = true,
                    Restart = (int)restart,
                    Arguments = { "9" },
                },
                new SimulatedHost().Compile(source)
            )
        );

    public SimulatedProgram Add(string name, ProgramVersion code) =>
        _programs[name] = new SimulatedProgram(this, name, instance: 1000 + _programs.Count, code);

    public SimulatedSender AddClient()
    {
        _clients.Add(new SimulatedSender(this, id: _clients.Count + 1));
        return _clients[^1];
    }

    public IEngine PickEngine() => Engine ?? (Random.Next(3) == 0 ? Jit : Interpreter.Instance);

    public int PickFuel() => SliceFuel ?? 1 + Random.Next(1 << Random.Next(3, 16));

    /// <summary>Returns true once in so many times, and never without random faults.</summary>
    public bool OnceIn(int times) => faults.IsRandom && Random.Next(times) == 0;

    public void Send(Request request, SimulatedSender sender)
    {
        if ((_programs.GetValueOrDefault(request.Program.Name) ?? Factory?.Invoke(request.Program.Name)) is { } program)
            Post(new Packet(program, () => program.Handle(new Requester(request, sender))));
        else
            Reply(
                new Requester(request, sender),
                new Failed(FailureKind.NotFound, $"There is no program '{request.Program}'.")
            );
    }

    public void Reply(Requester to, IResponse response) =>
        Post(new Packet(null, () => ((SimulatedSender)to.Address!).Receive(to.Request, response)));

    public void Wait(TimeSpan time) => Now += time;

    /// <summary>
    /// Runs until every request has its response and every program is idle. Time jumps ahead whenever only a timer is
    /// left.
    /// </summary>
    /// <param name="until">Ends the run early.</param>
    public void Run(Func<bool>? until = null)
    {
        while (until?.Invoke() != true)
        {
            Assert.True(Steps < MaxSteps, "The world does not come to rest.");
            List<Action> steps = [.. _programs.Values.SelectMany(program => program.PossibleSteps())];
            int next = OnceIn(5) ? Random.Next(_network.Count) : 0;
            if (_network.FindIndex(next, packet => packet.Recipient?.IsLive != false) is >= 0 and var index)
                steps.Add(() => Deliver(index));
            if (steps.Count > 0)
                Step(steps[Random.Next(steps.Count)]);
            else if (HasChanged)
                Retransmit();
            else if (!IsTimeFrozen && _programs.Values.Min(program => program.Runtime!.NextWakeUp) is { } wakeUp)
                (Now, HasChanged) = (wakeUp, true);
            else
                break;
        }
        if (until is not null)
            return;
        Assert.All(Senders, sender => Assert.Empty(sender.Pending));
        foreach (SimulatedProgram program in _programs.Values)
            program.CheckIdle();
    }

    private IEnumerable<SimulatedSender> Senders => _clients.Concat(_programs.Values.Select(program => program.Sender));

    private void Step(Action step)
    {
        step();
        Steps++;
        Now += TimeSpan.FromMicroseconds(Random.Next(500));
        if (Steps == faults.CrashAfter)
        {
            foreach (SimulatedProgram program in _programs.Values)
                program.Crash();
        }
        if (OnceIn(25) && _crashesLeft-- > 0)
            _programs.Values.ElementAt(Random.Next(_programs.Count)).Crash();
        if (OnceIn(60) && _setbacksLeft-- > 0)
            Now -= TimeSpan.FromMilliseconds(Random.Next(2000));
        if (OnceIn(40) && _networkFaultsLeft-- > 0)
            Retransmit();
        if (OnceIn(40) && _clients.Count > 0)
            _clients[Random.Next(_clients.Count)].TimeOutAnyCall();
    }

    private void Retransmit()
    {
        HasChanged = false;
        foreach (SimulatedSender sender in Senders)
            sender.Retransmit();
    }

    private void Post(Packet packet)
    {
        if (OnceIn(15) && _networkFaultsLeft-- > 0)
            HasChanged = true;
        else
            _network.Add(packet);
    }

    private void Deliver(int index)
    {
        Packet packet = _network[index];
        _network.RemoveAt(index);
        if (OnceIn(15) && _networkFaultsLeft-- > 0)
            _network.Add(packet);
        packet.Deliver();
    }
}
