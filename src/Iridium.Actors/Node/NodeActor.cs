using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Iridium.Palladium;
using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Actors;

/// <summary>
/// A node's front. It starts, lists, ends and inspects the programs of this node, supervises them, and passes on what
/// is meant for other nodes. It runs no code itself.
/// </summary>
public sealed class NodeActor : ReceiveActor
{
    /// <summary>Every node has its node actor at this path: so they find one another.</summary>
    internal const string Name = "iridium";

    private readonly IridiumOptions _options;
    private readonly string _alias;
    private readonly IEngine _engine;
    private readonly ProgramNumbers _programNumbers;
    private readonly ProgramTable _table;
    private readonly ImageCache _images;
    private readonly Dictionary<long, RunningVm> _running = [];
    private readonly Dictionary<IActorRef, long> _numbers = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private IActorRef _membership = ActorRefs.Nobody;
    private IActorRef _durable = ActorRefs.Nobody;
    private IActorRef _directory = ActorRefs.Nobody;
    private ImmutableArray<OtherNode> _others = [];
    private NodeMessages.SpawnRefused? _refusal;

    /// <summary>For <see cref="Props(IridiumOptions)"/>: Akka.NET makes actors by public constructors only.</summary>
    public NodeActor(IridiumOptions options)
    {
        _options = options;
        _images = new ImageCache(options.Vm.Limits);
        _alias = Alias.Of(options, Context.System);
        _engine = JitCompilation.EngineFor(Context.System, options.Vm);
        _programNumbers = new ProgramNumbers(options.DataFolder, _alias, TimeProvider.System);
        _table = new ProgramTable(options.MaxPrograms, options.EndedProgramsKept);
        Receive<NodeMessages.Spawn>(OnSpawn);
        Receive<NodeMessages.List>(_ => OnList());
        Receive<ListHere>(_ => OnListHere());
        Receive<NodeMessages.Kill>(kill => OnRequest(kill.Pid, kill));
        Receive<NodeMessages.Inspect>(inspect => OnRequest(inspect.Pid, inspect));
        Receive<CallMessages.GetStubs>(
            _ => Sender.Tell(new CallMessages.Stubs([.. (_options.Host ?? new HostFunctions()).Stubs()])));
        Receive<CallMessages.Start>(OnStart);
        Receive<CallMessages.IForStarted>(message => _directory.Forward(message));
        Receive<DirectoryMessages.Take>(OnTake);
        Receive<DirectoryMessages.IForDirectory>(message => _directory.Forward(message));
        Receive<DurableMessages.Spawn>(ToDurable);
        Receive<DurableMessages.IForProgram>(ToDurable);
        Receive<DurableMessages.GetHistory>(ToDurable);
        Receive<DurableMessages.Drain>(OnDrain);
        Receive<DurableMessages.HasStore>(store => _durable.Forward(store));
        Receive<LifeMessages.Begin>(begin => _durable.Forward(begin));
        Receive<VmProgress>(OnProgress);
        Receive<VmEnded>(OnEnded);
        Receive<Terminated>(OnTerminated);
        Receive<NodesChanged>(OnNodesChanged);
        ReceiveAny(ToMembership);
    }

    private sealed record RunningVm(IActorRef Vm, IActorRef? Subscriber, string Program, string Group);

    public static Props Props(IridiumOptions options) => Akka.Actor.Props.Create(() => new NodeActor(options));

    internal static ActorPath PathAt(Address address) => new RootActorPath(address) / "user" / Name;

    // What fails here is not a program (its crashes are no exceptions) but the actor around it: it stops, and the
    // table says so.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        _log.Error(failure, "An actor of the node failed; it is stopped, or started anew if it watches the cluster.");
        return Equals(Sender, _membership) || Equals(Sender, _durable) || Equals(Sender, _directory)
            ? Directive.Restart : Directive.Stop;
    });

    protected override void PreStart()
    {
        _directory = Context.ActorOf(DirectoryActor.Props(_options, _alias), "directory");
        if (((ExtendedActorSystem)Context.System).Provider is not IClusterActorRefProvider) return;
        _membership = Context.ActorOf(
            Akka.Actor.Props.Create(() => new MembershipActor(_options, _alias)), "membership");
        if (_options.Store.Location.Length > 0)
            _durable = Context.ActorOf(DurableNodeActor.Props(_options, _alias, _engine), "durable");
    }

    // The programs end with this actor. Whoever listens is told, while there is a way.
    protected override void PostStop()
    {
        foreach ((long number, RunningVm running) in _running)
        {
            bool hasEnded = _table.StateOf(number) is { } state && ProgramTable.HasEnded(state);
            if (!hasEnded) PublishEnd(number, running, ProgramState.Lost);
        }
    }

    private void OnSpawn(NodeMessages.Spawn spawn)
    {
        if (TooLong(spawn.Program) is { } detail)
        {
            Sender.Tell(new NodeMessages.SpawnRefused(SpawnRefusal.TooLong, detail));
        }
        else if (spawn.On is null || spawn.On == _alias)
        {
            SpawnHere(spawn);
        }
        else if (Find(spawn.On) is { IsReachable: true } node)
        {
            SpawnThere(spawn with { On = null }, node);
        }
        else
        {
            bool isKnown = Find(spawn.On) is not null;
            Sender.Tell(new NodeMessages.SpawnRefused(
                isKnown ? SpawnRefusal.UnreachableNode : SpawnRefusal.UnknownNode, spawn.On));
        }
    }

    private void OnStart(CallMessages.Start start)
    {
        VerificationResult verification = _images.Verify(start.Program.ImageHash, start.Program.Image);
        string? refusal = TooLong(start.Program) is { } detail
            ? $"it has {detail} (iridium.node.max-program-bytes)" : verification.Error?.Message;
        if (refusal is not null) Sender.Tell(new CallMessages.StartFailed(start.Name, StartFailure.Refused, refusal));
        else _directory.Forward(start with { Source = ProgramSource.Of(verification.Image!, start.Program.Module) });
    }

    /// <returns>Null if it fits into a message.</returns>
    private string? TooLong(ProgramFile program)
    {
        int bytes = IridiumSerializer.Pack(program.Image).Length + Encoding.UTF8.GetByteCount(program.Name)
            + program.Arguments.Sum(argument => Encoding.UTF8.GetByteCount(argument));
        return bytes > _options.MaxProgramBytes
            ? $"{bytes} bytes with its arguments, {_options.MaxProgramBytes} are the most" : null;
    }

    private void SpawnThere(NodeMessages.Spawn spawn, OtherNode node)
    {
        IActorRef asker = Sender;
        // Nobody listens: nobody needs to hear that the node is gone.
        if (spawn.Subscriber is null) node.Node.Forward(spawn);
        else Context.ActorOf(Akka.Actor.Props.Create(() => new RemoteProgramActor(spawn, node, asker)));
    }

    private void SpawnHere(NodeMessages.Spawn spawn)
    {
        if (Admit(spawn.Program, spawn.Program.Group ?? "", out NodeMessages.SpawnRefused? refused) is { } image)
            Run(spawn.Program, spawn.Program.Name, spawn.Program.Group
                ?? "", image, Sender, spawn.Subscriber, VmActor.Props);
        else Sender.Tell(refused);
    }

    private void OnTake(DirectoryMessages.Take take)
    {
        CallMessages.Start start = take.Start;
        string group = ProgramName.GroupOf(start.Name);
        VerifiedImage? image = Admit(start.Program, group, out NodeMessages.SpawnRefused? refused);
        if (image is null)
            take.Asker.Tell(new CallMessages.StartFailed(
                start.Name, StartFailure.Refused, $"{_alias}: {refused!.Reason}, {refused.Detail}"));
        else if (image.Version != InstructionSet.ValueVersion)
            take.Asker.Tell(
                new CallMessages.StartFailed(start.Name, StartFailure.Refused, "only Python has functions to call"));
        else
        {
            (IActorRef vm, Pid pid) = Run(start.Program, start.Name, group, image, take.Asker, start.Subscriber, vm =>
                StartedActor.Props(vm, start.Name));
            _directory.Tell(new DirectoryMessages.Holds(start.Name, vm, pid, start.Source));
        }
        Sender.Tell(new DirectoryMessages.Taken(start.Name));
    }

    /// <returns>Null if the program cannot run here.</returns>
    private VerifiedImage? Admit(ProgramFile program, string group, out NodeMessages.SpawnRefused? refused)
    {
        refused = _refusal
            ?? (_table.IsFull ? new NodeMessages.SpawnRefused(SpawnRefusal.NodeFull, $"{_options.MaxPrograms}")
            : IsFull(group) ? new NodeMessages.SpawnRefused(SpawnRefusal.GroupFull,
                $"{group} may have {_options.MaxProgramsInGroup} (iridium.node.max-programs-in-group)") : null);
        if (refused is not null) return null;
        VerificationResult verification = _images.Verify(program.ImageHash, program.Image);
        if (!verification.Accepted)
            refused = new NodeMessages.SpawnRefused(SpawnRefusal.BadImage, verification.Error.Message);
        return verification.Image;
    }

    private bool IsFull(string group) => group.Length > 0 && _running.Count(
        one => one.Value.Group == group && _table.StateOf(one.Key) is { } state
            && !ProgramTable.HasEnded(state)) >= _options.MaxProgramsInGroup;

    private (IActorRef Vm, Pid Pid) Run(
        ProgramFile program, string title, string group, VerifiedImage image, IActorRef asker, IActorRef? subscriber,
        Func<VmStart, Props> propsOf)
    {
        long number = _programNumbers.Next();
        var pid = new Pid(_alias, number);
        _table.Add(number, title, Context.System.Scheduler.MonotonicClock);
        Props props = propsOf(new VmStart(pid, program, image, asker, subscriber, _options, _engine));
        IActorRef vm = Context.Watch(Context.ActorOf(props, $"vm-{number}"));
        _running.Add(number, new RunningVm(vm, subscriber, program.Name, group));
        _numbers.Add(vm, number);
        return (vm, pid);
    }

    private void OnDrain(DurableMessages.Drain drain)
    {
        if (drain.Node == _alias) ToDurable(drain);
        else if (Find(drain.Node) is { IsReachable: true } node) node.Node.Forward(drain);
        else Sender.Tell(new DurableMessages.Refused(drain.Node, "there is no such node, or it cannot be reached"));
    }

    private void ToDurable(object message)
    {
        if (!_durable.IsNobody()) _durable.Forward(message);
        else if (message is DurableMessages.Spawn spawn)
            Sender.Tell(new DurableMessages.Refused(spawn.Name, "this node has no store: set iridium.store.location"));
        else if (message is DurableMessages.Drain drain) Sender.Tell(new DurableMessages.Drained(drain.Node));
        else if (message is DurableMessages.GetHistory get) Sender.Tell(new DurableMessages.NoSuchProgram(get.Program));
        else if (message is DurableMessages.IForProgram one)
            Sender.Tell(new DurableMessages.NoSuchProgram(one.Program));
    }

    private void OnList()
    {
        IActorRef asker = Sender;
        IActorRef self = Self;
        ImmutableArray<OtherNode> nodes = [.. _others, new OtherNode(_alias, self, IsReachable: true)];
        // Durable programs that sleep or have ended are at no node.
        if (!_durable.IsNobody()) nodes = nodes.Add(new OtherNode(NodePrograms.NoNode, _durable, IsReachable: true));
        Context.ActorOf(Akka.Actor.Props.Create(() => new ListActor(nodes, asker, _options.ListTimeout)));
    }

    private void OnListHere()
    {
        ImmutableArray<ProgramRow> rows = _table.Rows(_alias, Context.System.Scheduler.MonotonicClock, out int omitted);
        var programs = new NodePrograms(_alias, rows, omitted);
        if (_durable.IsNobody()) Sender.Tell(programs);
        else _durable.Forward(new ListDurable(programs));
    }

    private void OnRequest(Pid pid, IIridiumMessage request)
    {
        if (pid.Node == _alias) ToVm(pid, request);
        else if (Find(pid.Node) is { IsReachable: true } node) node.Node.Forward(request);
        else Fail(pid, Find(pid.Node) is null ? RequestFailure.UnknownNode : RequestFailure.UnreachableNode);
    }

    private void ToVm(Pid pid, IIridiumMessage request)
    {
        if (_table.StateOf(pid.Number) is not { } state) Fail(pid, RequestFailure.NoSuchProgram);
        else if (ProgramTable.HasEnded(state)) Fail(pid, RequestFailure.AlreadyEnded);
        else _running[pid.Number].Vm.Forward(request);
    }

    private void Fail(Pid pid, RequestFailure reason) => Sender.Tell(new NodeMessages.RequestFailed(pid, reason));

    private OtherNode? Find(string alias) =>
        _others.FirstOrDefault(node => node.Alias == alias && node.IsReachable)
        ?? _others.FirstOrDefault(node => node.Alias == alias);

    private void OnProgress(VmProgress progress) =>
        _table.Progress(progress.Number, progress.State, progress.Instructions, progress.Restarts, progress.Detail);

    private void OnEnded(VmEnded ended)
    {
        _table.End(ended.Number, ended.State, ended.Code, ended.Instructions, Context.System.Scheduler.MonotonicClock);
        _directory.Tell(new DirectoryMessages.Released(Sender));
        Sender.Tell(PoisonPill.Instance);
    }

    private void OnTerminated(Terminated terminated)
    {
        if (!_numbers.Remove(terminated.ActorRef, out long number)) return;
        _running.Remove(number, out RunningVm? running);
        if (_table.StateOf(number) is not { } state || ProgramTable.HasEnded(state)) return;
        _table.End(number, ProgramState.Failed, 0, null, Context.System.Scheduler.MonotonicClock);
        PublishEnd(number, running!, ProgramState.Failed);
    }

    private void PublishEnd(long number, RunningVm running, ProgramState state) =>
        running.Subscriber?.Tell(new VmMessages.Ended(
            new Pid(_alias, number), running.Program, state, 0, _table.InstructionsOf(number), null, RestartsIn: null));

    private void OnNodesChanged(NodesChanged changed)
    {
        _others = changed.Nodes;
        _refusal = changed.Refusal;
        _durable.Tell(changed);
        _directory.Tell(changed);
    }

    // How nodes meet is the membership actor's business; it answers the asker itself.
    private void ToMembership(object message)
    {
        if (!_membership.IsNobody())
        {
            _membership.Forward(message);
            return;
        }
        switch (message)
        {
            case ClusterMessages.ListMembers:
                Sender.Tell(new ClusterMessages.Members([]));
                break;
            case ClusterMessages.StartCluster or ClusterMessages.JoinCluster:
                Sender.Tell(new ClusterMessages.JoinFailed(JoinRefusal.NoEndpoint, ""));
                break;
            case ClusterMessages.GetAliasConflict:
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
