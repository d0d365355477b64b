using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.RateLimits;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// The parent and supervisor of every <see cref="VmActor"/> and <see cref="WorkerActor"/> on a node. Its
/// <see cref="PlacementMachine"/> decides when activations start and end. Once a program has replied, its requests no
/// longer pass through here.
/// </summary>
internal sealed class NodeActor : ReceiveActor, IWithTimers, IPlacementHost
{
    /// <summary>Trades the precision of placement deadlines and resource upkeep against work while idle.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How long the subscribers of a script that is removed can still read its last output.</summary>
    private static readonly TimeSpan OutputGrace = TimeSpan.FromSeconds(5);

    private readonly Parts _parts;
    private readonly ActivationTable _programs;
    private readonly PlacementMachine _machine;
    private long _workers;
    private RestWatch _rest;
    private RestProbe? _latestProbe;

    public NodeActor(Parts parts, int maxEndedScripts)
    {
        _parts = parts;
        _programs = new ActivationTable(maxEndedScripts);
        _machine = new PlacementMachine(_programs, this);
        Receive<Request>(request => request.Program.Node is null, request => _machine.OnRequest(new(request, Sender)));
        Receive<Placed>(placed => _machine.OnPlaced(placed.Program, placed.Placement));
        Receive<ActivationEnded>(OnEnded);
        Receive<Request>(IsForPredecessor, TurnAway);
        Receive<Request>(request => request.Program.Name.Length > 0, ForwardToScript);
        Receive<Request>(OnNodeRequest);
        Receive<ScriptSpawner.Verified>(OnVerified);
        Receive<OpenSession>(open => Sender.Tell(StartPrompt(open.Tenant)));
        Receive<Vacate>(vacate => StartDrain(vacate.IsStopping, new(Sender, new Done())));
        Receive<Drained>(drained => _machine.Vacate(drained.IsStopping, drained.Done));
        Receive<DropActivations>(_ => _machine.Drop(new(Sender, new ActivationsDropped())));
        Receive<LeaseChanged>(changed => _machine.OnLeaseChanged(changed.Status));
        Receive<TenantRegistry.Changed>(changed => OnTenantChanged(changed.Tenant));
        Receive<Offered>(OnOffered);
        Receive<DeletedFound>(found => _machine.OnDeletedFound(found.Programs, found.Done));
        Receive<OwnedListed>(listed => _machine.OnOwnedListed(listed.Rows));
        Receive<OrphansWoken>(woken => _machine.OnOrphansWoken(woken.IsSettled));
        Receive<Acknowledgement>(done => ((IActorRef)done.Address).Tell(done.Message, ActorRefs.NoSender));
        Receive<WorkerActor.Start>(OnStartWorker);
        Receive<RestProbe>(OnProbe);
        Receive<Tick>(_ => OnTick());
    }

    /// <summary>What performs the actor's effects.</summary>
    /// <param name="VmProps">Returns the <see cref="VmActor"/> of an activation.</param>
    public sealed record Parts(
        ClusterMembership Membership,
        StoreSession Session,
        Routes Routes,
        ProgramPlacer Placer,
        ScriptSpawner Scripts,
        StoreReconciler Reconciler,
        NodeResources Resources,
        NodeEnvironment Environment,
        Func<Activation, Props> VmProps
    );

    /// <summary>Starts the VM of a prompt. The reply is its <see cref="ActiveProgram"/>.</summary>
    public sealed record OpenSession(string Tenant);

    /// <summary>Passivates all named programs. The reply is <see cref="Done"/>.</summary>
    /// <param name="IsStopping">Whether unnamed scripts are ended too.</param>
    public sealed record Vacate(bool IsStopping);

    private sealed record Placed(ProgramId Program, Placement Placement);

    /// <summary>The node no longer advertises that it accepts named programs.</summary>
    private sealed record Drained(bool IsStopping, Acknowledgement Done);

    /// <param name="Announcement">Null if the node has found the new versions by itself.</param>
    private sealed record Offered(IResponse Outcome, Request? Announcement);

    private sealed record DeletedFound(List<ActiveProgram>? Programs, Acknowledgement? Done);

    private sealed record OwnedListed(IReadOnlyList<(long Instance, ProgramId Id)>? Rows);

    private sealed record OrphansWoken(bool IsSettled);

    private sealed record Tick;

    public ITimerScheduler Timers { get; set; } = null!;

    long IPlacementHost.Milliseconds => _parts.Environment.Milliseconds;

    ClusterView IPlacementHost.View => _parts.Membership.View;

    StoreStatus IPlacementHost.Store => _parts.Session.Status;

    /// <remarks>
    /// A VmActor handles its own failures, so this is the last resort. The program's row still names this node, which
    /// activates it again.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(_ =>
        {
            if (_programs.All.FirstOrDefault(program => program.Address.Equals(Sender)) is { } failed)
                Self.Tell(new ActivationEnded(failed.Id, failed.Address, IsRetired: false, IsInDoubt: true));
            return Directive.Stop;
        });

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<TenantRegistry.Changed>(Self);
        Context.System.EventStream.Subscribe<LeaseChanged>(Self);
        IActorRef self = Self;
        _parts.Resources.Workers.SetSupervisor(start => self.Tell(start, ActorRefs.NoSender));
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
    }

    private void OnTick()
    {
        _parts.Resources.Maintain();
        _machine.OnTick();
    }

    private void OnEnded(ActivationEnded ended)
    {
        _machine.OnEnded(ended);
        // Its wake-up time is now in its row, which a probe's sender may have read too early.
        _rest.NoteAction();
        _latestProbe?.Answer(ended.Address, hasActed: true);
    }

    /// <remarks>
    /// A placement is not reported as work, because the transmitter whose request it holds does that.
    /// </remarks>
    private void OnProbe(RestProbe probe)
    {
        _latestProbe = probe;
        _rest.Probe = probe;
        probe.Visit(_programs.All.Select(program => (IActorRef)program.Address));
        _rest.Report(Self, work: null);
    }

    private void OnTenantChanged(Tenant tenant)
    {
        _parts.Resources.OnTenantChanged(tenant);
        _machine.OnTenantChanged(tenant);
    }

    private void OnStartWorker(WorkerActor.Start start)
    {
        WorkerPool pool = _parts.Resources.Workers;
        _workers++;
        Context.ActorOf(Props.Create(() => new WorkerActor(start, pool)), $"worker-{_workers}");
    }

    private bool IsForPredecessor(Request request) =>
        request.NodeId != 0 && request.NodeId != _parts.Membership.View.Self.Profile.Id;

    private void TurnAway(Request request) =>
        Respond(request, new Failed(FailureKind.NodeUnavailable, $"Node {request.Program.Node} has ended."));

    private void ForwardToScript(Request request)
    {
        if (_programs.Find(request.Program) is { } script)
            ((IActorRef)script.Address).Forward(request);
        else
            Respond(request, new Failed(FailureKind.NotFound, $"There is no program {request.Program}."));
    }

    private void OnNodeRequest(Request request)
    {
        string tenant = request.Program.Tenant;
        IActorRef sender = Sender;
        var done = new Acknowledgement(sender, request.ReplyWith(new Done()));
        if (request.Body is Evict or EvictDeleted)
            _parts.Reconciler.NoteDeletion(tenant, request.LatestDeletion);
        switch (request.Body)
        {
            case LargeBody large:
                LargeBodies
                    .Of(Context.System)
                    .FetchAsync<Request>(large)
                    .PipeTo(Self, sender, whole => whole ?? request with { Body = new Wake() });
                break;
            case Spawn spawn:
                _parts
                    .Scripts.VerifyAsync(request, spawn)
                    .PipeTo(Self, sender, found => found is Reply ? new Acknowledgement(sender, found) : found);
                break;
            case ListScripts:
                Respond(request, DescribeAll(_programs.ScriptsOf(tenant)));
                break;
            case Describe describe:
                Respond(request, DescribeAll(describe.Programs.Select(_programs.Find).OfType<ActiveProgram>()));
                break;
            case Evict evict:
                _machine.Discard(
                    Named(evict.Name).Where(one => one.Activation.Record.Instance == evict.Instance),
                    done
                );
                break;
            case EvictDeleted:
                _parts.Routes.LocalJobs.Tell(new JobActor.ReadJobs());
                _machine.OnDeploymentsChanged(tenant);
                _machine.EvictDeleted(tenant, done);
                break;
            case EvictScripts:
                _parts.Resources.ForgetActivity(tenant);
                _machine.Discard(_programs.All.Where(one => !one.IsNamed && one.Id.Tenant == tenant), done);
                break;
            case RefreshTenant:
                _parts.Reconciler.ReloadAsync(tenant).PipeTo(sender, success: () => done.Message);
                break;
            case ConfirmRevision:
                _parts.Reconciler.ConfirmAsync().PipeTo(sender, success: () => done.Message);
                break;
            case RefreshDeployment refresh:
                _parts.Reconciler.NoteChange(tenant);
                _machine.OnDeploymentsChanged(tenant);
                OfferUpgrades([.. _programs.InstancesOf(tenant, refresh.Name)], request, sender);
                break;
            case Release release:
                _machine.Passivate(Named(release.Name), Passivation.Ordinary, done);
                break;
            case IRateLimitRequest:
                _parts.Routes.LocalRateLimits.Forward(request);
                break;
            case GetUsage:
                Respond(request, _parts.Resources.UsageOf(tenant));
                break;
            case GetActivity:
                Respond(request, _parts.Resources.ActivityOf(tenant));
                break;
            case Drain:
                StartDrain(isStopping: false, done);
                break;
            default:
                Respond(request, new Busy("the request could not be transferred"));
                break;
        }

        ActiveProgram[] Named(string name) => _programs.Find(new ProgramId(tenant, name)) is { } found ? [found] : [];

        static Descriptions DescribeAll(IEnumerable<ActiveProgram> programs) =>
            new([.. programs.Select(program => program.Activation.Description)]);
    }

    private void OnVerified(ScriptSpawner.Verified script)
    {
        Request request = script.Request;
        (long, long) key = (request.Sender, request.Number);
        if (_programs.FindSpawned(key) is { } earlier)
            Respond(request, new Spawned(earlier));
        else if (_parts.Scripts.FindRejection(script.Tenant, _machine.IsStopping) is { } rejection)
            Respond(request, rejection);
        else
            Respond(request, new Spawned(_machine.Start(_parts.Scripts.NewScript(script), key).Id));
    }

    private ActiveProgram StartPrompt(string tenant) =>
        _machine.Start(_parts.Scripts.NewPrompt(tenant, _programs.Started + 1));

    private void StartDrain(bool isStopping, Acknowledgement done) =>
        _parts.Session.DrainAsync(isStopping).PipeTo(Self, success: () => new Drained(isStopping, done));

    private void OfferUpgrades(ActiveProgram[] programs, Request? announcement, IActorRef? sender) =>
        _parts
            .Reconciler.OfferUpgradesAsync(programs)
            .PipeTo(Self, sender, outcome => new Offered(outcome, announcement));

    private void OnOffered(Offered offered)
    {
        if (offered.Outcome is Busy)
            _machine.OnOffersFailed();
        if (offered.Announcement is { } request)
            Respond(request, offered.Outcome);
    }

    private void Respond(Request request, IResponse response) =>
        Sender.Tell(request.ReplyWith(response), ActorRefs.NoSender);

    void IPlacementHost.Place(Request request) =>
        _parts.Placer.PlaceAsync(request).PipeTo(Self, success: placement => new Placed(request.Program, placement));

    object IPlacementHost.Start(Activation activation)
    {
        // Keys can contain anything, so the actor's name shows only a readable part of the program's.
        string label = string.Concat(
            activation.Id.Name.Take(40).Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' ? c : '.')
        );
        return Context.ActorOf(_parts.VmProps(activation), $"vm-{activation.Number}-{label}");
    }

    void IPlacementHost.Stop(object address) =>
        Context.System.Scheduler.ScheduleTellOnce(OutputGrace, (IActorRef)address, PoisonPill.Instance, Self);

    void IPlacementHost.Tell(object address, object message, object? sender) =>
        ((IActorRef)address).Tell(message, (IActorRef?)sender);

    void IPlacementHost.Redirect(Peer node, Request request, object sender) =>
        _parts.Routes.Send(node, request, (IActorRef)sender);

    void IPlacementHost.OfferUpgrades(ActiveProgram[] programs) =>
        OfferUpgrades(programs, announcement: null, sender: null);

    void IPlacementHost.FindDeleted(ActiveProgram[] programs, Acknowledgement? done) =>
        _parts
            .Reconciler.FindDeletedAsync(programs)
            .PipeTo(Self, success: found => new DeletedFound(found, done), failure: _ => new DeletedFound(null, done));

    void IPlacementHost.ListOwned() =>
        _parts
            .Reconciler.ListOwnedAsync(_parts.Membership.View.Self.Profile.Id)
            .PipeTo(Self, success: rows => new OwnedListed(rows), failure: _ => new OwnedListed(null));

    void IPlacementHost.Wake(ProgramId[] orphans) =>
        _parts.Reconciler.WakeAsync(orphans).PipeTo(Self, success: isSettled => new OrphansWoken(isSettled));
}
