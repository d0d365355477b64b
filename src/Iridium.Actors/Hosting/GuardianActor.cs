using Akka.Actor;
using Akka.Pattern;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Recipes;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Hosting;

/// <summary>Why the actor system shuts down after a failure that no restart can repair.</summary>
internal sealed class ActorFailedReason : CoordinatedShutdown.Reason
{
    /// <summary><c>EX_SOFTWARE</c> of sysexits.h, like the tool's code for an internal error.</summary>
    public override int ExitCode => 70;
}

/// <summary>
/// <c>/user/iridium</c>: creates and supervises a node's actors, and forwards Hello. It is on the path of no request.
/// </summary>
internal sealed class GuardianActor : ReceiveActor
{
    /// <summary>The pause before a failed actor is replaced. It doubles while the replacements fail at once.</summary>
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(100),
        MaxBackoff = TimeSpan.FromSeconds(5);

    private readonly NodeServices _node;
    private readonly IServiceProvider _parts;
    private readonly ClientContext _clients;
    private IActorRef _membership = ActorRefs.Nobody;

    public GuardianActor(NodeServices node, IServiceProvider parts, ClientContext clients)
    {
        _node = node;
        _parts = parts;
        _clients = clients;
        Receive<IMembershipMessage>(message => _membership.Forward(message));
    }

    /// <remarks>
    /// A transmitter restarts in place, because its callers wait for the requests in its mailbox. The other children
    /// that can fail hold the node's membership, its lease and its activations, which must not be forgotten while other
    /// nodes count on them.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() =>
        Supervise(failure =>
        {
            if (failure is ActorInitializationException || !_node.Transmitter.Actors.Contains(Sender))
            {
                StopNode(Sender, failure);
                return Directive.Stop;
            }
            _node.Logger.ActorRestarts(failure, Sender.Path.Name);
            return Directive.Restart;
        });

    protected override void PreStart()
    {
        NodeServices node = _node;
        Routes routes = node.Routes;
        _membership = Context.ActorOf(node.Membership.Props, "membership");
        node.Transmitter.Start(Context, routes, node.Membership);
        routes.LocalNode = Context.ActorOf(NodeProps(node), Routes.NodeActorName);
        node.Session.Start(Context, _parts.GetRequiredService<IClusterNetwork>(), routes.LocalNode, node.Clock);
        var rateLimits = ActivatorUtilities.CreateInstance<RateLimitActor.Parts>(_parts);
        routes.LocalRateLimits = StartWithBackoff(Props.Create(() => new RateLimitActor(rateLimits)), "rate-limits");
        if (node.Membership.HasClustering)
            StartWithBackoff(Props.Create(() => new LargeBodyActor()), LargeBodies.ActorName);
        if (node.Session.IsConfigured)
        {
            var relay = ActivatorUtilities.CreateInstance<RelayActor.Parts>(_parts);
            routes.Relay = StartWithBackoff(Props.Create(() => new RelayActor(relay)), "relay");
            var inbox = ActivatorUtilities.CreateInstance<InboxActor.Parts>(_parts);
            node.Inbox.Actor = StartWithBackoff(Props.Create(() => new InboxActor(inbox)), "inbox");
            var scheduler = ActivatorUtilities.CreateInstance<SchedulerActor.Parts>(_parts);
            StartWithBackoff(Props.Create(() => new SchedulerActor(scheduler)), "scheduler");
            routes.LocalJobs = StartWithBackoff(JobProps(node, _clients), "jobs");
        }
        _clients.Node.Set(node);
    }

    protected override void PostStop() => _node.HasStopped = true;

    protected override void PostRestart(Exception reason) => StopNode(Self, reason);

    /// <remarks>Each decider logs the failure together with its consequence.</remarks>
    private static OneForOneStrategy Supervise(Func<Exception, Directive> decider) =>
        new(maxNrOfRetries: -1, withinTimeMilliseconds: -1, decider, loggingEnabled: false);

    /// <summary>Starts an actor whose messages may be lost, because they are repeated or also in the store.</summary>
    /// <remarks>
    /// After a failure it is replaced by an actor with a new reference. A restart in place would receive the outcomes
    /// of its predecessor's operations, and could take the answer to one event for that to the next.
    /// </remarks>
    private IActorRef StartWithBackoff(Props props, string name)
    {
        BackoffOptions options = Backoff
            .OnStop(props, name, MinBackoff, MaxBackoff, randomFactor: 0, maxNrOfRetries: -1)
            .WithSupervisorStrategy(
                Supervise(failure =>
                {
                    _node.Logger.ActorRestarts(failure, name);
                    return Directive.Stop;
                })
            );
        return Context.ActorOf(BackoffSupervisor.Props(options), name);
    }

    /// <summary>
    /// Stops all actors without a commit, and then the actor system. The other nodes treat that as a crash, so a
    /// program that keeps causing it is quarantined.
    /// </summary>
    private void StopNode(IActorRef failed, Exception failure)
    {
        _node.Logger.ActorStopsNode(failure, failed.Path.Name);
        _node.HasStopped = true;
        Context.Stop(Self);
        _ = CoordinatedShutdown.Get(Context.System).Run(new ActorFailedReason());
    }

    private Props NodeProps(NodeServices node)
    {
        var parts = ActivatorUtilities.CreateInstance<NodeActor.Parts>(_parts, VmPropsOf(node));
        return Props.Create(() => new NodeActor(parts, node.Options.Node.MaxEndedScripts));
    }

    private Func<Activation, Props> VmPropsOf(NodeServices node)
    {
        var settings = new ActivationSettings(
            node.Id,
            node.Alias,
            Environment.ProcessId,
            node.Options,
            node.RuntimeOptions,
            node.Memory.BudgetBytes,
            node.Logger
        );
        var turns = new ProbationTurns(node.Environment.Time);
        var outlets = _parts.GetRequiredService<ProgramOutlets>();
        var functions = _parts.GetRequiredService<HostFunctionCaller>();
        var modules = new ModuleTemplates(node.Catalog, node.Session, node.Environment);
        VmActor.PartsFactory createParts = (activation, actor) =>
            new VmActor.Parts(
                new ProgramStorage(activation, node.Session, turns, node.Clock, node.Id),
                new WorkerSeat(activation, node.Workers, _clients.Requests.Permits, actor),
                new ProgramEffects(activation, settings, node.Tenants, outlets, () => HostCallsOf(activation, actor)),
                new ProgramMemory(activation, node.Memory, node.Catalog, actor),
                new ClockAlarm(node.Clock, actor, ActivationTimer.Alarm),
                node.Clock
            );
        return activation => VmActor.Props(activation, settings, createParts);

        HostCallRunner HostCallsOf(Activation activation, IActorRef actor)
        {
            var operations = new ProgramOperations(
                activation,
                modules,
                node.Membership,
                node.Session,
                node.Transmitter,
                node.Inbox,
                node.Publisher,
                node.Links,
                node.Clock,
                node.Options.Limits,
                submitted: () => actor.Tell(new ActivationCommand.Continue(), ActorRefs.NoSender)
            );
            return new HostCallRunner(activation, functions, operations, node.Transmitter, settings, actor);
        }
    }

    private static Props JobProps(NodeServices node, ClientContext clients)
    {
        Func<JobQueue.Step, Task<int?>> runStep = new JobSteps(clients, node).RunAsync;
        Func<Task>? startRollouts =
            clients.Recipes.Versions.Count > 0 ? new RecipeRollouts(clients, node).StartDueAsync : null;
        var parts = new JobActor.Parts(runStep, startRollouts, node.Session, node.Membership, node.Environment);
        return Props.Create(() => new JobActor(parts));
    }
}
