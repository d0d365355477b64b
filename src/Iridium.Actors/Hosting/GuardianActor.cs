using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Sharding;

namespace Iridium.Actors.Hosting;

/// <summary>
/// <c>/user/iridium</c>: creates and supervises a node's actors, and forwards Hello. It is on the path of no request.
/// </summary>
internal sealed class GuardianActor : ReceiveActor
{
    private readonly NodeServices _node;
    private readonly NodeAccessor _accessor;
    private IActorRef _membership = ActorRefs.Nobody;
    private bool _hasShards;

    public GuardianActor(NodeServices node, NodeAccessor accessor)
    {
        (_node, _accessor) = (node, accessor);
        Receive<IMembershipMessage>(message => _membership.Forward(message));
        Receive<ClusterView>(view => OnClusterChanged(view.IsMember));
        Receive<ShardsStarted>(started => _node.Routes.Entities = started.Region);
        Receive<Status.Failure>(failure => OnShardsFailed(failure.Cause));
    }

    private sealed record ShardsStarted(IActorRef Region);

    /// <remarks>
    /// Restarting a child would drop the programs or requests of every tenant because of one message, so it resumes.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(failure => failure is ActorInitializationException ? Directive.Stop : Directive.Resume);

    protected override void PreStart()
    {
        (NodeServices node, Routes routes) = (_node, _node.Routes);
        _membership = Context.ActorOf(node.Membership.Props, "membership");
        node.Outbox = new Outbox(
            node.Id,
            [
                .. Enumerable
                    .Range(0, Math.Clamp(Environment.ProcessorCount / 2, 1, 8))
                    .Select(index =>
                        Context.ActorOf(Props.Create(() => new OutboxActor(routes, node.Membership)), $"outbox-{index}")
                    ),
            ]
        );
        node.Reader.Outbox = node.Outbox;
        node.Watches = new WatchDelivery(node.Session, node.Outbox, node.Options.Limits.CallTimeout);
        routes.LocalNode = Context.ActorOf(Props.Create(() => new NodeActor(node)), Routes.NodeActorName);
        node.Session.DropActivations = programs =>
            routes.LocalNode.Ask(new NodeActor.Drop(programs), Timeout.InfiniteTimeSpan);
        if (node.Membership.HasClustering)
            Context.ActorOf(Props.Create(() => new LargeBodyActor()), LargeBodies.ActorName);
        routes.LocalEntities = Context.ActorOf(Props.Create(() => new LocalRegion(routes)), "programs");
        if (node.Session.IsStandalone)
            routes.Entities = routes.LocalEntities;
        if (node.Session.IsConfigured)
        {
            Context.ActorOf(Props.Create(() => new StoreActor(node.Session)), "store");
            Context.ActorOf(Props.Create(() => new SchedulerActor(node)), "scheduler");
            node.Jobs = Context.ActorOf(Props.Create(() => new JobActor(node)), "jobs");
        }
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        OnClusterChanged(!node.Session.IsStandalone);
        _accessor.Set(node);
    }

    protected override void PostStop() => _node.HasStopped = true;

    private void OnClusterChanged(bool isClustered)
    {
        if (!isClustered || _hasShards)
            return;
        (_hasShards, _node.Routes.Entities) = (true, null);
        StartShards();
    }

    /// <summary>The start times out on a machine that is busy, and the node cannot serve calls without it.</summary>
    private void OnShardsFailed(Exception cause)
    {
        _node.Logger.OperationFailed(cause, "Starting Akka.Cluster.Sharding");
        if (cause.GetBaseException() is AskTimeoutException)
            StartShards();
    }

    private void StartShards()
    {
        ActorSystem system = Context.System;
        Task.Run(() => ProgramShards.StartAsync(system, _node.Routes, _node.Options.Node.Role))
            .PipeTo(Self, success: region => new ShardsStarted(region));
    }
}
