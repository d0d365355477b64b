using System.Collections.Immutable;
using System.Security.Cryptography;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Event;
using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Actors;

/// <summary>
/// Brings durable programs to this node: it opens the store, joins the shards, adds programs to the store, and passes
/// on what is for them. While the store is not there, questions wait.
/// </summary>
internal sealed class DurableNodeActor : ReceiveActor, IWithTimers, IWithStash
{
    private const int RowsListed = 200;

    private const string NoCluster =
        "this node is in no cluster yet: !start_cluster starts one, !join_cluster joins one";

    private const int RefusalsUntilTold = 8;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly DurableHost _host;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _lives;
    private readonly Dictionary<string, string> _stores = [];
    private ImmutableArray<OtherNode> _others = [];
    private IActorRef _region = ActorRefs.Nobody;
    private int _refusals;
    private string? _refusal;
    private bool _isDrained;

    public DurableNodeActor(IridiumOptions options, string alias, IEngine engine)
    {
        _host = new DurableHost(
            new ProgramStore(options.Store.Location), options, engine, alias,
            DurableHost.AddressOf(Cluster.Get(Context.System).SelfUniqueAddress))
        {
            NodeActor = Context.Parent,
        };
        _lives = Context.ActorOf(LivesActor.Props(_host), "lives");
        Become(Opening);
    }

    private sealed record Ready(IActorRef Region, string Store);

    private sealed record Open;

    private sealed record Drained(IActorRef Proxy, IActorRef Asker);

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    public static Props Props(IridiumOptions options, string alias, IEngine engine) =>
        Akka.Actor.Props.Create(() => new DurableNodeActor(options, alias, engine));

    protected override void PreStart()
    {
        IActorRef self = Self;
        var cluster = Cluster.Get(Context.System);
        cluster.RegisterOnMemberUp(() => self.Tell(new Open()));
        // Who has seed nodes will be in a cluster before long.
        if (cluster.Settings.SeedNodes.IsEmpty) _refusal = NoCluster;
        // The shards leave by themselves in this phase; so do programs whose shard is elsewhere.
        IActorRef lives = _lives;
        string node = _host.Node;
        CoordinatedShutdown.Get(Context.System).AddTask(
            CoordinatedShutdown.PhaseClusterShardingShutdownRegion, "durable-programs",
            async () =>
            {
                await lives.Ask<Done>(new DurableMessages.Drain(node));
                if (_others.IsEmpty && !_region.IsNobody()) await _host.Store.Disclaim(_host.Address);
                return Done.Instance;
            });
    }

    private void Opening()
    {
        Always();
        Receive<Ready>(OnReady);
        Receive<Open>(_ => OnOpen());
        Receive<Status.Failure>(failure => OnNotOpened(failure.Cause.GetBaseException()));
        Receive<DurableMessages.Spawn>(
            _ => _refusal is not null, spawn =>
                Sender.Tell(new DurableMessages.Refused(spawn.Name, _refusal!, IsStoreAway: true)));
        Receive<DurableMessages.IRequest>(
            _ => _refusal is not null, request => Sender.Tell(new DurableMessages.Refused(request.Program, _refusal!)));
        // Who says these says them again.
        Receive<DurableMessages.IForProgram>(_ => _refusal is not null, _ => { });
        Receive<ListHere>(_ => Sender.Tell(new NodePrograms(NodePrograms.NoNode, [], 0)));
        ReceiveAny(_ => Stash.Stash());
    }

    private void Running()
    {
        Always();
        Receive<DurableMessages.Spawn>(spawn => !HasNode(spawn.On), spawn => RefuseNode(spawn.Name, spawn.On));
        Receive<DurableMessages.Spawn>(OnSpawn);
        Receive<DurableMessages.Move>(move => !HasNode(move.Node), move => RefuseNode(move.Program, move.Node));
        Receive<DurableMessages.IRequest>(request => Context.ActorOf(RequestActor.Props(request, Sender, _host.Store)));
        // The shards of the last node that ends would wait in vain for another one to take it.
        Receive<DurableMessages.IForProgram>(
            _ => _others.IsEmpty && CoordinatedShutdown.Get(Context.System).ShutdownReason is not null, _ => { });
        Receive<DurableMessages.IForProgram>(message => _region.Forward(message));
        Receive<DurableMessages.GetHistory>(OnGetHistory);
        Receive<DurableMessages.Drain>(_ => _others.IsEmpty, drain =>
            Sender.Tell(new DurableMessages.Refused(drain.Node, "there is no other node to take its programs")));
        Receive<DurableMessages.Drain>(_ => _isDrained, drain => Sender.Tell(new DurableMessages.Drained(drain.Node)));
        Receive<DurableMessages.Drain>(_ => OnDrain());
        Receive<Drained>(OnDrained);
        Receive<ListHere>(_ => OnListAtRest());
    }

    private void Always()
    {
        Receive<LifeMessages.Begin>(_lives.Forward);
        Receive<ListDurable>(_lives.Forward);
        Receive<NodesChanged>(OnNodesChanged);
        Receive<DurableMessages.HasStore>(store => _stores[store.Node] = store.Id);
    }

    private void OnOpen()
    {
        if (_refusal == NoCluster) _refusal = null;
        ActorSystem system = Context.System;
        ImmutableArray<string> members = [.. DurableHost.Members(Cluster.Get(system))];
        OpenNow().PipeTo(Self);

        async Task<object> OpenNow()
        {
            await _host.Store.Create();
            string store = await _host.Store.Claim(_host.Address, members);
            return new Ready(await DurableShards.Start(system, _host.Store, _lives), store);
        }
    }

    private void OnNotOpened(Exception why)
    {
        Timers.StartSingleTimer(nameof(Open), new Open(), RetryInterval);
        // A cluster that was killed has the store for some seconds more.
        if (why is StoreTakenException && ++_refusals < RefusalsUntilTold) return;
        if (_refusal is null) Context.System.EventStream.Publish(new DurableMessages.NoStore(why.Message));
        // It is tried again every second: one line says enough, until there is another reason.
        if (_refusal != why.Message) _log.Warning("No durable programs run here: {0}", why.Message);
        _refusal = why.Message;
        Stash.UnstashAll();
    }

    private void OnReady(Ready ready)
    {
        _region = ready.Region;
        _stores[_host.Node] = ready.Store;
        TellStore();
        Context.ActorOf(Akka.Actor.Props.Create(() => new WakerActor(_host)), "waker");
        Become(Running);
        Stash.UnstashAll();
    }

    private void OnNodesChanged(NodesChanged changed)
    {
        // Only a member hears of nodes. What comes now waits until the store is open.
        if (_refusal == NoCluster) _refusal = null;
        _lives.Tell(changed);
        _others = changed.Nodes;
        TellStore();
    }

    private void TellStore()
    {
        if (!_stores.TryGetValue(_host.Node, out string? store)) return;
        foreach (OtherNode other in _others) other.Node.Tell(new DurableMessages.HasStore(_host.Node, store));
    }

    /// <param name="alias">Null for any node.</param>
    private bool HasNode(string? alias) =>
        alias is null || alias == _host.Node || _others.Any(other => other.Alias == alias);

    private void RefuseNode(string program, string? alias) =>
        Sender.Tell(new DurableMessages.Refused(program, $"there is no node {alias}"));

    private void OnSpawn(DurableMessages.Spawn spawn)
    {
        string store = _stores[_host.Node];
        if (_others.FirstOrDefault(other => _stores.GetValueOrDefault(other.Alias, store) != store) is { } stranger)
        {
            Sender.Tell(new DurableMessages.Refused(
                spawn.Name,
                $"{stranger.Alias} has another store; iridium.store.location must name the same one at all nodes"));
            return;
        }
        if (!ProgramName.IsValid(spawn.Name))
        {
            Sender.Tell(new DurableMessages.Refused(spawn.Name, $"this is not a name: {ProgramName.Rule}"));
            return;
        }
        VerificationResult verification = _host.Verify(spawn.Program);
        if (!verification.Accepted)
        {
            Sender.Tell(new DurableMessages.Refused(spawn.Name, verification.Error.Message));
            return;
        }
        Definition definition = Define(spawn.Program, verification.Image);
        IActorRef region = _region;
        _host.Store.Add(spawn.Name, definition, spawn.Program.Image, spawn.On, _host.Options.MaxProgramsInGroup).PipeTo(
            Sender, Self,
            program =>
            {
                if (!IsSame(program.Definition, definition))
                    return new DurableMessages.Refused(spawn.Name, DurableMessages.NameTaken);
                region.Tell(new DurableMessages.Wake(spawn.Name));
                return new DurableMessages.Spawned(spawn.Name, program.Definition.Id.Equals(definition.Id));
            },
            failure => new DurableMessages.Refused(
                spawn.Name, failure.GetBaseException().Message,
                IsStoreAway: failure.GetBaseException() is not InvalidDataException));
    }

    private Definition Define(ProgramFile program, VerifiedImage image) => new()
    {
        File = program.Name,
        Image = ByteString.CopyFrom(image.Hash.Span),
        ImageVersion = image.Version,
        LibraryVersion = DurableHost.Version,
        // As everywhere with Python: the first argument is the program's own name.
        Arguments = { image.Version == InstructionSet.ValueVersion ? program.Arguments.Insert(0, program.Name) : program.Arguments },
        Restart = (int)program.Restart,
        Id = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(16)),
        // Python asks only for seeds. Assembly asks for each number, and a digest takes far longer than an instruction.
        RandomKey = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(image.Version == InstructionSet.ValueVersion ? 32 : 0)),
        HeapBytes = _host.Options.Vm.MaxHeapBytes,
        StackSlots = _host.Options.Vm.MaxStackSlots,
        Serves = program.Serves,
        Module = program.Module,
        CallFuel = _host.Options.Vm.MaxCallFuel,
        CallOutput = _host.Options.Vm.Output.Total,
        Source = ProgramSource.Of(image, program.Module),
    };

    private static bool IsSame(Definition one, Definition other)
    {
        int fileName = one.ImageVersion == InstructionSet.ValueVersion ? 1 : 0;
        return ProgramSource.IsSame(one.Source, other.Source) && one.Serves == other.Serves
            && one.Arguments.Skip(fileName).SequenceEqual(other.Arguments.Skip(fileName));
    }

    private void OnGetHistory(DurableMessages.GetHistory get)
    {
        ActorSystem system = Context.System;
        Load().PipeTo(
            Sender, Self, failure: why => new DurableMessages.Refused(get.Program, why.GetBaseException().Message));

        async Task<object> Load() => await _host.Store.Find(get.Program) is { } program
            ? await _host.HistoryOf(system, program, get.Reached)
            : new DurableMessages.NoSuchProgram(get.Program);
    }

    /// <summary>The shards leave, and those programs whose shard is elsewhere. What is for programs then goes in by
    /// another door, for the region ends.</summary>
    private void OnDrain()
    {
        IActorRef asker = Sender, region = _region;
        ActorSystem system = Context.System;
        Leave().PipeTo(Self);

        async Task<Drained> Leave()
        {
            IActorRef proxy = await DurableShards.StartProxy(system);
            region.Tell(GracefulShutdown.Instance);
            await Task.WhenAll(region.WatchAsync(), _lives.Ask<Done>(new DurableMessages.Drain(_host.Node)));
            return new Drained(proxy, asker);
        }
    }

    private void OnDrained(Drained drained)
    {
        (_region, _isDrained) = (drained.Proxy, true);
        drained.Asker.Tell(new DurableMessages.Drained(_host.Node));
    }

    private void OnListAtRest() =>
        _host.Store.AtRest(DurableHost.Members(Cluster.Get(Context.System)), RowsListed).PipeTo(
        Sender, Self, rest => new NodePrograms(NodePrograms.NoNode, [], rest.All - rest.Rows.Count).Add(rest.Rows),
        failure => new Status.Failure(failure));
}

/// <summary>Add the durable programs of this node to its others. Answered with <see cref="NodePrograms"/>.</summary>
internal sealed record ListDurable(NodePrograms Programs);
