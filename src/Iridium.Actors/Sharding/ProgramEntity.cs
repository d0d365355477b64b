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

    private readonly Routes _routes;
    private readonly NodeEnvironment _environment;
    private readonly List<(Request Request, IActorRef Sender)> _buffer = [];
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
        if (_buffer.Count < MaxBuffered)
            _buffer.Add((request, Sender));
        if (
            _activating is null
            || (request.Attempt > 1 && _environment.Milliseconds - _activatingSince > ActivationMilliseconds)
        )
            Activate(_activating);
    }

    private void Activate(Activate? again = null)
    {
        _activating = again ?? new Activate(_buffer[0].Request.Program, _buffer[0].Request.Creation);
        _activatingSince = _environment.Milliseconds;
        _routes.LocalNode.Tell(_activating, Self);
    }

    private void OnActivated()
    {
        _vm = Context.Watch(Sender);
        _activating = null;
        foreach ((Request request, IActorRef sender) in _buffer.OrderBy(one => one.Request.Number))
            _vm.Tell(request, sender);
        _buffer.Clear();
    }

    private void OnNotActivated(IResponse response, Creation? tried)
    {
        if (_activating is not { } attempt)
            return;
        _activating = null;
        _buffer.RemoveAll(one =>
        {
            // A request that can create more than the one that failed gets its own attempt.
            if (response is Failed && RankOf(one.Request.Creation) > RankOf(tried))
                return false;
            one.Sender.Tell(
                one.Request.ReplyWith(
                    response is Failed { Kind: FailureKind.NotFound } && one.Request.Instance != 0
                        ? Failed.Deleted(attempt.Program)
                        : response
                )
            );
            return true;
        });
        if (_buffer.Count > 0)
            Activate();
        else
            Passivate();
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
        foreach ((Request request, IActorRef sender) in _buffer)
            sender.Tell(request.ReplyWith(new Resend()), ActorRefs.NoSender);
    }

    private sealed class Producer(Routes routes, NodeEnvironment environment) : IIndirectActorProducer
    {
        public Type ActorType => typeof(ProgramEntity);

        public ActorBase Produce() => new ProgramEntity(routes, environment);

        public void Release(ActorBase actor) { }
    }
}
