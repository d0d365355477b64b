using Akka.Actor;
using Akka.Cluster.Sharding;
using Iridium.Actors.Delivery;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Sharding;

/// <summary>
/// Stands for one named program in the cluster. It has a NodeActor find or activate the program's VmActor, buffers
/// requests meanwhile, and forwards them. It holds no state that matters: senders repeat their requests, and a
/// rebalance leaves the VmActor where it is.
/// </summary>
internal sealed class ProgramEntity : UntypedActor
{
    private const int MaxBuffered = 1000;

    /// <summary>
    /// After this time, a repeated request also repeats the activation, which may have been lost with a node.
    /// </summary>
    private const long ActivationMilliseconds = 100;

    /// <summary>
    /// A sender repeats its request much sooner than this. One that has not has given up, and its request must not take
    /// effect long after later ones.
    /// </summary>
    private const long AbandonedMilliseconds = 10_000;

    private readonly Routes _routes;
    private readonly NodeEnvironment _environment;
    private readonly List<(Request Request, IActorRef Sender, long ArrivedAt)> _buffer = [];

    /// <summary>The instances that were known to have existed when the activation in flight began.</summary>
    private long[] _knownInstances = [];
    private IActorRef? _vm;
    private Activate? _activating;
    private long _activatingSince;

    private ProgramEntity(Routes routes, NodeEnvironment environment)
    {
        _routes = routes;
        _environment = environment;
    }

    public static Props Props(Routes routes, NodeEnvironment environment) =>
        Akka.Actor.Props.CreateBy(new Producer(routes, environment));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Request request:
                OnRequest(request);
                break;
            case Activated:
                OnActivated();
                break;
            case NotActivated rejected:
                OnNotActivated(rejected.Response, rejected.Creation);
                break;
            case Deactivated:
                OnLost(Sender);
                break;
            case Terminated terminated:
                OnLost(terminated.ActorRef);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>
    /// What a request can create: nothing, an instance of a deployment, or a program from its own template.
    /// </summary>
    private static int RankOf(Creation? creation) =>
        creation is null ? 0
        : creation.Template is null ? 1
        : 2;

    private void OnRequest(Request request)
    {
        if (_vm is not null)
        {
            _vm.Forward(request);
            return;
        }
        if (request.Attempt > 1)
            _buffer.RemoveAll(earlier =>
                earlier.Request.Correlation == request.Correlation && earlier.Sender.Equals(Sender)
            );
        if (_buffer.Count == MaxBuffered)
            RemoveAbandoned();
        if (_buffer.Count < MaxBuffered)
            _buffer.Add((request, Sender, _environment.Milliseconds));
        if (_activating is null)
            BeginActivation();
        else if (request.Attempt > 1 && _environment.Milliseconds - _activatingSince > ActivationMilliseconds)
            AskNode(_activating);
    }

    private void RemoveAbandoned()
    {
        long earliest = _environment.Milliseconds - AbandonedMilliseconds;
        _buffer.RemoveAll(one => one.ArrivedAt < earliest);
    }

    private void BeginActivation()
    {
        _knownInstances = [.. _buffer.Select(one => one.Request.Instance)];
        Request first = _buffer[0].Request;
        AskNode(new Activate(first.Program, first.Creation) { LatestDeletion = first.LatestDeletion });
    }

    private void AskNode(Activate activation)
    {
        _activating = activation;
        _activatingSince = _environment.Milliseconds;
        _routes.LocalNode.Tell(activation, Self);
    }

    private void OnActivated()
    {
        _vm = Context.Watch(Sender);
        _activating = null;
        RemoveAbandoned();
        foreach ((Request request, IActorRef sender, _) in _buffer.OrderBy(one => one.Request.Number))
            _vm.Tell(request, sender);
        _buffer.Clear();
    }

    private void OnNotActivated(IResponse response, Creation? tried)
    {
        if (_activating is null)
            return;
        _activating = null;
        RemoveAbandoned();
        _buffer.RemoveAll(one =>
        {
            if (ResponseTo(one.Request, response, tried) is not { } answer)
                return false;
            one.Sender.Tell(one.Request.ReplyWith(answer));
            return true;
        });
        if (_buffer.Count > 0)
            BeginActivation();
        else
            Passivate();
    }

    /// <summary>Returns what a refused activation means for a request; null if that needs its own attempt.</summary>
    private IResponse? ResponseTo(Request request, IResponse refusal, Creation? tried)
    {
        if (refusal is Outdated outdated)
            return RankOf(request.Creation) == RankOf(tried) && request.LatestDeletion < outdated.Deletion
                ? refusal
                : null;
        if (refusal is Failed && RankOf(request.Creation) > RankOf(tried))
            return null;
        if (refusal is not Failed { Kind: FailureKind.NotFound } || request.Instance == 0)
            return refusal;
        // Another instance may have been created after the store was read.
        return _knownInstances.Contains(request.Instance) ? Failed.Deleted(request.Program) : null;
    }

    private void OnLost(IActorRef vm)
    {
        if (!vm.Equals(_vm))
            return;
        Context.Unwatch(vm);
        _vm = null;
        Passivate();
    }

    /// <remarks>
    /// A request that is already in the mailbox is lost if its activation outlasts the entity, so
    /// <see cref="PostStop"/> has it repeated.
    /// </remarks>
    private void Passivate() => Context.Parent.Tell(new Passivate(PoisonPill.Instance));

    protected override void PostStop()
    {
        foreach ((Request request, IActorRef sender, _) in _buffer)
            sender.Tell(request.ReplyWith(new Resend()), ActorRefs.NoSender);
    }

    private sealed class Producer(Routes routes, NodeEnvironment environment) : IIndirectActorProducer
    {
        public Type ActorType => typeof(ProgramEntity);

        public ActorBase Produce() => new ProgramEntity(routes, environment);

        public void Release(ActorBase actor) { }
    }
}
