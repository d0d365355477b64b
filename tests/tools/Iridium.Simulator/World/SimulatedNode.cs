using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Actors.Hosting;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Iridium.Simulator.World;

/// <summary>
/// One process of one node, from its start to its end. It is assembled as a real one is, with the same services,
/// actors and client.
/// </summary>
internal sealed class SimulatedNode : ILogger
{
    public const string InjectedBug = "The simulator has caused this bug.";

    /// <summary>The errors that a node logs for a fault, and not for a bug.</summary>
    private static readonly string[] ExpectedErrors = ["StoreWentBack", "ProgramFaulted", "Removed"];

    private readonly Simulation _world;
    private readonly string _name;
    private readonly ActorSystem _system;
    private readonly IServiceProvider _provider;
    private readonly NodeServices _services;
    private bool _hasInjectedBug;

    /// <param name="life">Counts the processes that have had this alias.</param>
    public SimulatedNode(Simulation world, string alias, int life)
    {
        _world = world;
        _name = $"{alias}-{life}";
        Alias = alias;
        Id = world.Random.NextInt64(1, long.MaxValue);
        Process = new SimulatedProcess(world.Timeline, world.Random);
        _system = SimulatedActorSystem.Create(_name, Process, world.MailboxDelay);
        _system.EventStream.Subscribe(new CallbackRef("errors", OnActorError), typeof(Error));
        _provider = BuildServices(life);
        var context = _provider.GetRequiredService<ClientContext>();
        var self = new Peer(new NodeProfile(Id, alias, SimulatedHost.FunctionNames), Address)
        {
            Uid = world.AllNodes.Count + 1,
        };
        Membership = new ClusterMembership(_system, self, membership =>
            Props.Create(() => new MemberActor(membership))
        );
        Gossip = new SimulatedCluster(world, this);
        Formation formation = world.Settings.Formation;
        bool isDowningProvider = formation != Formation.Never;
        var cluster = new ClusterBinding(Membership, Gossip, formation, isDowningProvider, Transmitters: 1);
        _services = new NodeFactory(context, this, _provider).Start(_system, cluster);
        _services.Workers.SetSupervisor(start =>
        {
            var worker = new SimulatedWorker(start.Worker, Process, world.Timeline, world.Random);
            worker.Receiving += request => KillIfDoomed(worker, request);
            worker.Receiving += world.Runs.Note;
            Workers.Add(worker);
            worker.Start();
        });
        world.Log.Write(_name, "starts");
        if (formation == Formation.Automatic)
            Gossip.JoinSeedNodes();
    }

    public string Alias { get; }

    public long Id { get; }

    public SimulatedProcess Process { get; }

    public ClusterMembership Membership { get; }

    public SimulatedCluster Gossip { get; }

    public Address Address => new("akka.tcp", "iridium", Alias, 2552);

    public MemberId Member => Membership.View.Self.Member;

    public IActorRef NodeActor => _services.Routes.LocalNode;

    /// <summary>Whether its machine has vanished, so that nothing refuses connections in its place.</summary>
    public bool IsMachineLost { get; set; }

    /// <summary>
    /// Whether a firewall refuses probes of its port, while the connections that it has keep working.
    /// </summary>
    public bool RefusesNewConnections { get; set; }

    public List<SimulatedWorker> Workers { get; } = [];

    /// <summary>How many of its next compilations, plans, retries and such will lose their workers.</summary>
    public int DoomedRequests { get; set; }

    public SimulatedStore.Outage StoreOutage { get; set; }

    public bool IsStopping { get; private set; }

    /// <summary>The number of programs for which it has reserved memory.</summary>
    public int ActivePrograms => _services.Memory.Programs;

    /// <summary>Whether a load balancer would have sent it requests at some time.</summary>
    public bool TakesRequests => Process.IsRunning && !IsStopping && HasBeenReady;

    /// <summary>
    /// Whether it can have programs activated on every node of one group, and so no node is about to be removed.
    /// </summary>
    public bool IsSettled
    {
        get
        {
            IEnumerable<string> hosts = Membership.View.Destinations.Select(peer => peer.Profile.Alias);
            bool knowsGroup = _world.Settings.Groups.Any(group => group.Order().SequenceEqual(hosts.Order()));
            return TakesRequests && knowsGroup && (Gossip.IsMember || !Membership.View.IsMember);
        }
    }

    private bool HasBeenReady =>
        field |=
            Membership.View.IsMember
            || _services.Session.Status is { IsStandby: true } or { IsStandalone: true, HasLease: true };

    /// <summary>Returns whether it, or one of its workers, has been paused at a time or later.</summary>
    public bool WasPausedSince(TimeSpan time) =>
        !Process.HasEnded
        && (Process.IsPaused || Process.ResumedAt > time || Workers.Exists(worker => worker.PausedUntil > time));

    public IridiumClient Client => _provider.GetRequiredService<IridiumClient>();

    public IIridiumTenants Tenants => _provider.GetRequiredService<IIridiumTenants>();

    public IridiumCluster Cluster => _provider.GetRequiredService<IridiumCluster>();

    /// <param name="reason">Completes a sentence that begins with the node's name.</param>
    public void Crash(string reason)
    {
        if (Process.HasEnded)
            return;
        _world.Log.Write(_name, reason);
        Process.End();
        Gossip.Disconnect();
    }

    /// <summary>Publishes an event of Akka.Remote.</summary>
    public void Publish(object remoteEvent) => _system.EventStream.Publish(remoteEvent);

    /// <summary>Shuts down as after SIGTERM. A shutdown that takes too long ends as a crash does.</summary>
    public async Task StopAsync()
    {
        IsStopping = true;
        _world.Log.Write(_name, "begins to shut down");
        await Task.WhenAny(NodeFactory.VacateAsync(_services), _world.Timeline.DelayAsync(TimeSpan.FromSeconds(10)));
        Gossip.Leave();
        Crash("has shut down");
    }

    /// <param name="isBlamed">Whether it looks as if one of its programs had ended it.</param>
    public void Kill(SimulatedWorker worker, bool isBlamed) =>
        _services.Workers.Fail(
            worker.Worker,
            "the simulator has killed it",
            isBlamed ? WorkerEnd.Fault : WorkerEnd.Killed
        );

    /// <summary>
    /// Gives an activation an answer that no worker has sent. That violates an invariant if no step is in flight, and
    /// reports a bug of the runtime otherwise.
    /// </summary>
    public void ViolateInvariant()
    {
        // A node that has only just started has no NodeActor yet.
        if (_services.Routes.LocalNode is not ActorRefWithCell parent)
            return;
        IActorRef[] activations = [.. parent.Children.OrderBy(child => child.Path.Name, StringComparer.Ordinal)];
        if (activations.Length == 0)
            return;
        IActorRef victim = _world.Random.Pick(activations);
        _world.Log.Write("fault", $"an invariant of {victim.Path.Name} on {this} is violated");
        _hasInjectedBug = true;
        victim.Tell(new WorkerSeat.Answered(new RequestFailed(RequestFailure.Bug, InjectedBug)), ActorRefs.NoSender);
    }

    public RequestAccount RequestsOf(string tenant) => _services.Tenants[tenant].Requests;

    public override string ToString() => _name;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (Process.HasEnded)
            return;
        string text = formatter(state, exception);
        var fields = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
        var program = fields.FirstOrDefault(field => field.Key == "Program").Value as string;
        _world.Log.Write(_name, $"logs: {text}", program);
        if (eventId.Name == "ProgramFaulted")
            _world.CheckQuarantine(program, text);
        else if (logLevel >= LogLevel.Error && !IsExpected(eventId, exception))
            _world.Log.Fail(program, $"{this} has logged an error: {text} {exception}");
    }

    private void KillIfDoomed(SimulatedWorker worker, WorkerRequest request)
    {
        if (DoomedRequests == 0 || request is Step || worker.Worker.Lost.IsCompleted)
            return;
        DoomedRequests--;
        _world.Log.Write("fault", $"the worker for {worker.Worker.Key} on {this} ends in {request.GetType().Name}");
        Kill(worker, isBlamed: _world.Random.Chance(0.5));
    }

    private bool IsExpected(EventId error, Exception? failure)
    {
        // Until it renews its lease, a node can ask for the code of a version that a rewind has taken back.
        bool mayHaveMetRewind = _world.Store.MayHaveLost(_world.Timeline.Now - Settings.Lease);
        bool isLostCode = failure is StoreDamagedException or ProgramNotFoundException && mayHaveMetRewind;
        return ExpectedErrors.Contains(error.Name) || IsInjected(failure) || isLostCode;
    }

    private bool IsInjected(Exception? failure) =>
        failure is InvariantException
            ? _hasInjectedBug && failure.Message.EndsWith("the step that is in flight.", StringComparison.Ordinal)
            : failure?.Message == InjectedBug;

    private IServiceProvider BuildServices(int life)
    {
        var environment = new SeededEnvironment(Process, new Random(_world.Random.Next()));
        IridiumOptions options = _world.Settings.OptionsFor(Alias);
        var services = new ServiceCollection();
        services.AddSingleton(Options.Create(options));
        services.AddSingleton(new NodeAccessor(options, environment));
        services.AddSingleton(
            new HttpNetwork
            {
                Handler = _world.Host.Billing,
                IsPrivate = _ => false,
                Time = Process,
            }
        );
        var database = _world.Store.Connect(this, environment, _world.Settings.CommitLanes);
        services.AddSingleton(new ConfiguredStore(new ProgramStore(database, options.Store, this)));
        IIridiumBuilder iridium = services
            .AddIridium()
            .AddRateLimit("crm", Crm.Limit)
            .AddRateLimit("billing", Billing.Limit)
            .AddHostFunctions(functions => _world.Host.AddTo(functions, this))
            .AddHostFunctions(functions => Workloads.ReleaseWorkload.AddTo(functions, this));
        if (_world.HasRecipes)
            Workloads.RecipeWorkload.AddTo(iridium, Alias, life);
        // The first node usually coordinates, and has no handler. Of the others, one can stay without the store.
        if (Alias != "node1" || _world.Settings.Nodes < 3 || _world.Settings.HasStandbys)
        {
            services.AddSingleton(new Workloads.HealthWorkload.Handler(_world, this));
            iridium.AddHealthEventHandler<Workloads.HealthWorkload.Handler>(
                (health, handler, cancellationToken) => handler.HandleAsync(health, cancellationToken)
            );
        }
        return services.BuildServiceProvider();
    }

    private void OnActorError(object error, IActorRef? sender) =>
        _world.Log.Fail(null, $"An actor of {this} has failed: {((Error)error).Message} {((Error)error).Cause}");

    private sealed class SeededEnvironment(TimeProvider time, Random random) : NodeEnvironment(time, random)
    {
        public override byte[] NewSecret(int length)
        {
            byte[] secret = new byte[length];
            Random.NextBytes(secret);
            return secret;
        }
    }

    /// <summary>Takes the place of the MembershipActor. The <see cref="SimulatedCluster"/> does its work.</summary>
    private sealed class MemberActor : ReceiveActor
    {
        public MemberActor(ClusterMembership membership)
        {
            membership.Attach(Self);
            ReceiveAny(_ => { });
        }
    }
}
