using Akka.Actor;
using Iridium.Actors.Activations;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Events;
using Iridium.Actors.Jobs;
using Iridium.Actors.Membership;
using Iridium.Actors.Node;
using Iridium.Actors.Operations;
using Iridium.Actors.Protocol;
using Iridium.Actors.RateLimits;
using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Hosting;

/// <summary>
/// <c>/user/iridium</c>: creates and supervises a node's actors, and forwards Hello. It is on the path of no request.
/// </summary>
internal sealed class GuardianActor : ReceiveActor
{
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
    /// Restarting a child would drop the programs or requests of every tenant because of one message, so it resumes.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(failure =>
        {
            if (failure is ActorInitializationException)
                return Directive.Stop;
            // Akka.NET logs a resumption only as a warning without the stack trace, but the cause is always a bug.
            _node.Logger.OperationFailed(failure, "Handling a message in one of the node's actors");
            return Directive.Resume;
        });

    protected override void PreStart()
    {
        NodeServices node = _node;
        Routes routes = node.Routes;
        _membership = Context.ActorOf(node.Membership.Props, "membership");
        node.Transmitter.Start(Context, routes, node.Membership);
        routes.LocalNode = Context.ActorOf(NodeProps(node), Routes.NodeActorName);
        node.Session.Start(Context, _parts.GetRequiredService<IClusterNetwork>(), routes.LocalNode, node.Clock);
        routes.LocalRateLimits = Context.ActorOf(RateLimitProps(node), "rate-limits");
        if (node.Membership.HasClustering)
            Context.ActorOf(Props.Create(() => new LargeBodyActor()), LargeBodies.ActorName);
        if (node.Session.IsConfigured)
        {
            var relay = ActivatorUtilities.CreateInstance<RelayActor.Parts>(_parts);
            routes.Relay = Context.ActorOf(Props.Create(() => new RelayActor(relay)), "relay");
            var inbox = ActivatorUtilities.CreateInstance<InboxActor.Parts>(_parts);
            node.Inbox.Actor = Context.ActorOf(Props.Create(() => new InboxActor(inbox)), "inbox");
            Context.ActorOf(SchedulerProps(node), "scheduler");
            routes.LocalJobs = Context.ActorOf(JobProps(node, _clients), "jobs");
        }
        _clients.Node.Set(node);
    }

    protected override void PostStop() => _node.HasStopped = true;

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
                new ProgramStorage(activation, node.Session, node.Catalog, turns, node.Clock, node.Id, node.Logger),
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
            return new HostCallRunner(activation, functions, operations, node.Transmitter, settings, node.Clock, actor);
        }
    }

    private static Props SchedulerProps(NodeServices node)
    {
        var parts = new SchedulerActor.Parts(
            node.Session,
            node.Membership,
            node.Transmitter,
            node.Routes,
            node.Tenants,
            node.Requests,
            node.Inbox,
            node.Schedules,
            node.Clock,
            node.Options,
            node.Logger
        );
        return Props.Create(() => new SchedulerActor(parts));
    }

    private static Props RateLimitProps(NodeServices node) =>
        Props.Create(() => new RateLimitActor(node.Permits, node.Membership, node.Session, node.Inbox, node.Clock));

    private static Props JobProps(NodeServices node, ClientContext clients)
    {
        Func<JobQueue.Step, Task<int?>> runStep = new JobSteps(clients, node).RunAsync;
        Func<Task>? startRollouts =
            clients.Recipes.Versions.Count > 0 ? new RecipeRollouts(clients, node).StartDueAsync : null;
        return Props.Create(() =>
            new JobActor(runStep, startRollouts, node.Session, node.Membership, node.Environment)
        );
    }
}
