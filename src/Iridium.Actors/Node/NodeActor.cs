using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Workers;

namespace Iridium.Actors.Node;

/// <summary>
/// The parent and supervisor of every <see cref="VmActor"/> and <see cref="WorkerActor"/> on a node. It activates named
/// programs, spawns unnamed scripts, describes both, and drains the node. Once a program has replied, its requests no
/// longer pass through here.
/// </summary>
internal sealed class NodeActor : ReceiveActor, IWithTimers
{
    private readonly NodeServices _node;
    private readonly Placement _placement;
    private readonly ScriptNumbers _numbers;
    private readonly AuditSchedule _audits = new();
    private readonly Dictionary<ProgramId, Child> _programs = [];
    private readonly Dictionary<ProgramId, List<(Activate Request, IActorRef Entity)>> _activating = [];
    private readonly Dictionary<(long Sender, long Number), ProgramId> _spawned = [];
    private readonly List<Child> _retired = [];
    private readonly List<(HashSet<IActorRef> Actors, Action Done)> _awaited = [];
    private long _children;
    private long _workers;
    private long _drops;
    private long _offeredRevision;
    private long? _evictedRevision;
    private bool _isStopping;

    public NodeActor(NodeServices node)
    {
        (_node, _placement) = (node, new Placement(node));
        _numbers = new ScriptNumbers(node.Options.Node.DataFolder, node.Alias, TimeProvider.System);
        Receive<Activate>(request => OnActivate(request, Sender));
        Receive<Placed>(OnPlaced);
        Receive<Request>(OnRequest);
        Receive<Verified>(OnVerified);
        Receive<OpenSession>(OnOpenSession);
        Receive<VmActor.Ended>(ended => OnEnded(ended.Activation.Id, Sender, ended.IsRetired, ended.IsInDoubt));
        Receive<ChildFailed>(failed => OnEnded(failed.Id, failed.Actor, isRetired: false, isInDoubt: true));
        Receive<Drop>(drop => OnDrop(drop.Programs));
        Receive<ListInstances>(_ => Sender.Tell(Named.Select(child => child.Activation.Record.Instance).ToHashSet()));
        Receive<Audited>(audited => _audits.Complete(audited.IsSettled, Environment.TickCount64));
        Receive<Vacate>(OnVacate);
        Receive<TenantRegistry.Changed>(changed => OnTenantChanged(changed.Tenant));
        Receive<StoreSession.LeaseChanged>(OnLeaseChanged);
        Receive<DeletedFound>(OnDeletedFound);
        Receive<Rebalance>(_ => OnRebalance());
        Receive<WorkerActor.Start>(OnStartWorker);
    }

    /// <summary>Starts the VM of a prompt. The reply is its <see cref="Child"/>, or a <see cref="Failed"/>.</summary>
    public sealed record OpenSession(string Tenant);

    /// <summary>
    /// Passivates all durable programs. The reply is <see cref="Done"/>, or a <see cref="Failed"/> if that is not
    /// enough.
    /// </summary>
    /// <param name="IsStopping">
    /// Whether in-memory programs are ended too. Otherwise an in-memory service makes the request fail.
    /// </param>
    public sealed record Vacate(bool IsStopping);

    /// <summary>
    /// Ends the activations of programs that the node has forfeited, without a commit. The reply is <see cref="Done"/>.
    /// </summary>
    public sealed record Drop(Forfeiture Programs);

    /// <summary>The reply is the set of the instance ids of the active named programs.</summary>
    public sealed record ListInstances;

    public sealed record Child(Activation Activation, IActorRef Actor, (long, long)? SpawnedBy = null)
    {
        /// <summary>Ascends in the order in which the activations were started.</summary>
        public long Number { get; init; }
    }

    /// <param name="Changes">The <see cref="ChangesFor"/> the program when its placement began.</param>
    /// <param name="Revision">The store's revision at that time.</param>
    private sealed record Placed(ProgramId Program, Placement.Decision Decision, long Changes = 0, long Revision = 0);

    private sealed record Verified(Request Request, Template Template, Blob Image, Tenant Tenant);

    private sealed record ChildFailed(ProgramId Id, IActorRef Actor);

    private sealed record Rebalance;

    private sealed record Audited(bool IsSettled);

    /// <param name="Programs">Null if the store could not be read.</param>
    private sealed record DeletedFound(List<Child>? Programs, Action Done);

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<Child> Named => _programs.Values.Where(child => child.Activation.Id.Node is null);

    public static Failed NoRoom(string alias) =>
        new(
            FailureKind.Rejected,
            $"Node {alias} has no room for another in-memory program (iridium.node.max-active-programs, "
                + $"iridium.node.memory-budget-bytes, or the tenant's memory limit)."
        );

    /// <remarks>
    /// A VmActor handles its own failures, so this is the last resort. The program's row still names this node, which
    /// activates it again.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(_ =>
        {
            if (_programs.Values.FirstOrDefault(child => child.Actor.Equals(Sender)) is { } failed)
                Self.Tell(new ChildFailed(failed.Activation.Id, failed.Actor));
            return Directive.Stop;
        });

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<TenantRegistry.Changed>(Self);
        Context.System.EventStream.Subscribe<StoreSession.LeaseChanged>(Self);
        IActorRef self = Self;
        _node.Workers.SetSupervisor(start => self.Tell(start, ActorRefs.NoSender));
        Timers.StartPeriodicTimer(nameof(Rebalance), new Rebalance(), TimeSpan.FromMilliseconds(200));
    }

    private void OnStartWorker(WorkerActor.Start start)
    {
        WorkerPool pool = _node.Workers;
        _workers++;
        Context.ActorOf(Props.Create(() => new WorkerActor(start, pool)), $"worker-{_workers}");
    }

    private void OnRebalance()
    {
        _node.Memory.Rebalance();
        _node.Workers.Maintain();
        foreach ((Worker worker, string name, TimeSpan used) in _node.Workers.TakeCpuTime())
        {
            Tenant tenant = _node.Tenants[name];
            tenant.CpuRate?.Spend(used.TotalSeconds);
            if (tenant.IsFarOverCpuShare && worker.Key is { Kind: IsolationKind.Dedicated, Role: WorkerRole.Programs })
                _node.Workers.Fail(worker, "it used far more CPU time than its tenant's fuel per second allows");
        }
        _node.Tenants.RefreshActive();
        // This node may have missed an announcement, and the node that deployed may have failed before it made one.
        if (Interlocked.Exchange(ref _offeredRevision, _node.Session.Revision) != _node.Session.Revision)
            _ = OfferUpgradesAsync(Named);
        // The same holds for a deletion.
        if (_evictedRevision != _node.Session.Revision)
            EvictDeleted(done: () => { });
        if (_node.Session is { HasLease: true, Store: { } store })
            AuditIfDue(store);
    }

    private void AuditIfDue(IProgramStore store)
    {
        if (!_audits.TryStart(Environment.TickCount64))
            return;
        new OwnershipAuditor(_node)
            .AuditAsync(store)
            .PipeTo(Self, success: isSettled => new Audited(isSettled), failure: _ => new Audited(IsSettled: false));
    }

    private void EvictDeleted(Action done)
    {
        _evictedRevision = _node.Session.Revision;
        Child[] named = [.. Named];
        Task.Run(() => DeletedActivations.FindAsync(_node, named))
            .PipeTo(Self, success: found => new DeletedFound(found, done), failure: _ => new DeletedFound(null, done));
    }

    private void OnDeletedFound(DeletedFound found)
    {
        if (found.Programs is null)
            _evictedRevision = null;
        IEnumerable<Child> active = (found.Programs ?? []).Where(child =>
            ReferenceEquals(_programs.GetValueOrDefault(child.Activation.Id), child)
        );
        Discard(active, found.Done);
    }

    private void Discard(IEnumerable<Child> children, Action done) =>
        End(children, _ => new VmActor.Discard(ProgramStatus.Terminated), done);

    private async Task<IResponse> OfferUpgradesAsync(IEnumerable<Child> programs)
    {
        try
        {
            await UpgradeSource
                .OfferAsync(_node, [.. programs.Where(child => child.Activation.Template.Deployment.Length > 0)])
                .ConfigureAwait(false);
            return new Done();
        }
        catch (Exception failure)
            when (failure is StoreUnavailableException or StoreDamagedException or InvalidDataException)
        {
            if (failure is not StoreUnavailableException)
                _node.Logger.OperationFailed(failure, "Reading a new version");
            else
                Volatile.Write(ref _offeredRevision, -1);
            return new Busy(failure.Message);
        }
    }

    private void OnActivate(Activate request, IActorRef entity)
    {
        ProgramId id = request.Program;
        if (id.Node is not null)
            return;
        if (_programs.TryGetValue(id, out Child? child) && !child.Activation.IsEnding)
        {
            child.Actor.Tell(new VmActor.Attach(), entity);
        }
        // An earlier placement may still be waiting for the store, and must not hold up the forwarding.
        else if (_node.Session is { IsCutOff: true, IsStandalone: false })
        {
            Pass(_placement.WithoutStore(request), entity);
        }
        else if (child?.Activation.Description is { Status: ProgramStatus.Stalled, Detail: { } reason })
        {
            entity.Tell(new NotActivated(new Busy(reason)));
        }
        else if (_activating.TryGetValue(id, out List<(Activate Request, IActorRef Entity)>? waiting))
        {
            if (!waiting.Any(one => one.Entity.Equals(entity)))
                waiting.Add((request, entity));
        }
        else
        {
            _activating.Add(id, [(request, entity)]);
            if (child is null)
                Place(request);
        }
    }

    /// <summary>
    /// Counts the events that make a program's placement obsolete. No tenant can cause them for another's programs.
    /// </summary>
    private long ChangesFor(ProgramId program) => _drops + _node.Tenants[program.Tenant].Announcements;

    private void Place(Activate request)
    {
        long changes = ChangesFor(request.Program);
        long revision = _node.Session.Revision;
        Task.Run(() => _placement.DecideAsync(request))
            .PipeTo(
                Self,
                success: decision => new Placed(request.Program, decision, changes, revision),
                failure: failure =>
                {
                    _node.Logger.OperationFailed(failure, $"Activating {request.Program}");
                    return new Placed(
                        request.Program,
                        new Placement.Decision(Response: new Busy(failure.GetBaseException().Message))
                    );
                }
            );
    }

    private void OnPlaced(Placed placed)
    {
        // The decision may name a version that has been replaced since.
        if (placed.Decision.Here is not null && placed.Changes != ChangesFor(placed.Program))
        {
            Place(_activating[placed.Program][0].Request);
            return;
        }
        _activating.Remove(placed.Program, out List<(Activate Request, IActorRef Entity)>? waiting);
        IActorRef entity = waiting![0].Entity;
        if (placed.Decision.Here is not { } activation)
            Pass(placed.Decision, entity);
        else if (_isStopping || !_node.Membership.View.Self.Profile.AcceptsNamedPrograms)
            entity.Tell(new NotActivated(new Resend()));
        else
            StartPlaced(activation, placed.Revision).Actor.Tell(new VmActor.Attach(), entity);
        foreach ((Activate Request, IActorRef Entity) other in waiting.Skip(1))
            OnActivate(other.Request, other.Entity);
    }

    private Child StartPlaced(Activation activation, long revision)
    {
        // The checks for announcements that this node has missed did not include the program.
        if (revision != _node.Session.Revision)
        {
            Volatile.Write(ref _offeredRevision, -1);
            _evictedRevision = null;
        }
        return Start(activation);
    }

    /// <summary>Carries out a decision that the program is not activated on this node.</summary>
    private void Pass(Placement.Decision decision, IActorRef entity)
    {
        if (decision.Redirect is var (peer, request))
            _node.Routes.NodeOf(peer).Tell(request, entity);
        else
            entity.Tell(new NotActivated(decision.Response!));
    }

    private Child Start(Activation activation, (long, long)? spawnedBy = null)
    {
        activation.Tenant.HasHosted = true;
        _children++;
        activation.Number = _children;
        // Keys can contain anything, so the actor's name shows only a readable part of the program's.
        string label = string.Concat(
            activation.Id.Name.Take(40).Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' ? c : '.')
        );
        return _programs[activation.Id] = new Child(
            activation,
            Context.ActorOf(VmActor.Props(activation, _node), $"vm-{_children}-{label}"),
            spawnedBy
        )
        {
            Number = _children,
        };
    }

    private void OnEnded(ProgramId id, IActorRef actor, bool isRetired, bool isInDoubt)
    {
        if (isInDoubt)
            _audits.NoteDoubt(Environment.TickCount64);
        if (!_programs.TryGetValue(id, out Child? child) || !child.Actor.Equals(actor))
            return;
        if (isRetired)
            _retired.Add(child);
        else
            Remove(child);
        while (_retired.Count > _node.Options.Node.MaxEndedScripts)
        {
            // The tenant with the most ended scripts makes room, so that it cannot push out the results of others.
            string largest = _retired.CountBy(one => one.Activation.Id.Tenant).MaxBy(count => count.Value).Key;
            int index = _retired.FindIndex(one => one.Activation.Id.Tenant == largest);
            Child oldest = _retired[index];
            _retired.RemoveAt(index);
            Remove(oldest);
            // Its subscribers may still be reading its last output.
            Context.System.Scheduler.ScheduleTellOnce(TimeSpan.FromSeconds(5), oldest.Actor, PoisonPill.Instance, Self);
        }
        if (_activating.TryGetValue(id, out List<(Activate Request, IActorRef Entity)>? waiting))
            Place(waiting[0].Request);
        foreach ((HashSet<IActorRef> actors, Action done) in _awaited)
        {
            if (actors.Remove(actor) && actors.Count == 0)
                done();
        }
        _awaited.RemoveAll(one => one.Actors.Count == 0);
    }

    private void Remove(Child child)
    {
        _programs.Remove(child.Activation.Id);
        if (child.SpawnedBy is { } key)
            _spawned.Remove(key);
    }

    private void OnRequest(Request request)
    {
        string tenant = request.Program.Tenant;
        if (request.Program.Name.Length > 0)
        {
            if (_programs.TryGetValue(request.Program, out Child? script))
                script.Actor.Forward(request);
            else
                Sender.Tell(
                    request.ReplyWith(new Failed(FailureKind.NotFound, $"There is no program {request.Program}."))
                );
            return;
        }
        IActorRef sender = Sender;
        switch (request.Body)
        {
            case LargeBody large:
                LargeBodies
                    .Of(Context.System)
                    .FetchAsync<Request>(large)
                    .PipeTo(Self, sender, whole => whole ?? request with { Body = new Wake() });
                break;
            case Spawn spawn:
                VerifyAsync(request, spawn, sender)
                    .PipeTo(Self, sender, verified => verified ?? (object)new Rebalance());
                break;
            case ListScripts:
                Respond(
                    new Descriptions([
                        .. _programs
                            .Values.Select(child => child.Activation)
                            .Where(one =>
                                one.Id.Node is not null
                                && one.Id.Tenant == tenant
                                && one.Template.ProgramKind == ProgramKind.Script
                            )
                            .OrderBy(one => one.Id.Name.Length)
                            .ThenBy(one => one.Id.Name, StringComparer.Ordinal)
                            .Select(one => one.Description),
                    ])
                );
                break;
            case Describe describe:
                Respond(
                    new Descriptions([
                        .. describe
                            .Programs.Select(_programs.GetValueOrDefault)
                            .OfType<Child>()
                            .Select(child => child.Activation.Description),
                    ])
                );
                break;
            case Evict evict:
                _node.Catalog.InvalidateDeployments();
                Child? named = _programs.GetValueOrDefault(new ProgramId(tenant, evict.Name));
                Discard(named?.Activation.Record.Instance == evict.Instance ? [named] : [], () => Respond(new Done()));
                break;
            case Protocol.EvictDeleted:
                // An activation that is being placed may have read the deleted deployment.
                _node.Tenants[tenant].Announcements++;
                _node.Catalog.InvalidateDeployments();
                _node.Jobs.Tell(new JobActor.ReadJobs());
                EvictDeleted(() => Respond(new Done()));
                break;
            case EvictScripts:
                _node.Tenants[tenant].Activity.Clear();
                Discard(
                    _programs.Values.Where(child =>
                        child.Activation.Id is { Node: not null } id && id.Tenant == tenant
                    ),
                    () => Respond(new Done())
                );
                break;
            case RefreshTenant:
                _node.Tenants[tenant].Supplied.Invalidate();
                _node.Catalog.InvalidateDeployments();
                _node
                    .Tenants.ReloadAsync(_node.Tenants[tenant])
                    .PipeTo(sender, success: () => request.ReplyWith(new Done()));
                break;
            case IStoreRead read:
                _node.Reader.AnswerAsync(tenant, read).PipeTo(sender, success: found => request.ReplyWith(found));
                break;
            case RefreshDeployment refresh:
                _node.Tenants[tenant].Announcements++;
                OfferUpgradesAsync(
                        Named.Where(child =>
                            child.Activation.Id.Tenant == tenant && child.Activation.Template.Deployment == refresh.Name
                        )
                    )
                    .PipeTo(sender, success: response => request.ReplyWith(response));
                break;
            case Release release:
                End(
                    _programs.GetValueOrDefault(new ProgramId(tenant, release.Name)) is { } fenced ? [fenced] : [],
                    _ => new VmActor.Passivate(Passivation.Ordinary),
                    () => Respond(new Done())
                );
                break;
            case GetUsage:
                Respond(new Usage(_node.Tenants[tenant].Unrecorded.Calls, _node.Tenants[tenant].Unrecorded.Fuel));
                break;
            case GetActivity:
                (var intervals, var failures) = _node.Tenants[tenant].Activity.Read(_node.Clock.Now);
                Respond(
                    new RecentActivity(
                        new NodeActivity(
                            _node.Alias,
                            _node.Memory.Programs,
                            _node.Memory.UsedBytes,
                            _node.Memory.BudgetBytes,
                            intervals,
                            failures
                        )
                    )
                );
                break;
            case Drain:
                _node.Session.SetDraining(true);
                End(
                    Named.Where(IsDurable),
                    _ => new VmActor.Passivate(Passivation.Shutdown),
                    () => Respond(new Done())
                );
                break;
            default:
                Respond(new Busy("the request could not be transferred"));
                break;
        }

        void Respond(IResponse response) => sender.Tell(request.ReplyWith(response), ActorRefs.NoSender);
    }

    /// <returns>Null if the request was rejected, and the sender has been told.</returns>
    private async Task<Verified?> VerifyAsync(Request request, Spawn spawn, IActorRef sender)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            Tenant tenant = await _node.Tenants.GetAsync(request.Program.Tenant).ConfigureAwait(false);
            Blob image = _node.Catalog.Intern(tenant.Name, spawn.Image);
            Examined examined = await new TenantTools(_node.Workers, tenant)
                .AskBesideProgramsAsync<Examined>(new Examine(image), CancellationToken.None)
                .ConfigureAwait(false);
            Template given = Template.Parser.ParseFrom(spawn.Template);
            var template = Template.For(examined.Summary, image.Hash, given.File, ProgramKind.Script);
            (template.Restart, template.IsInputClosed) = (given.Restart, given.IsInputClosed);
            template.Arguments.AddRange(given.Arguments);
            template.Environment.AddRange(given.Environment);
            return new Verified(request, template, image, tenant);
        }
        catch (Exception invalid)
            when (invalid
                    is IridiumException
                        or InvalidOperationException
                        or InvalidProtocolBufferException
                        or OutOfMemoryException
            )
        {
            sender.Tell(request.ReplyWith(new Failed(FailureKind.Rejected, invalid.Message)), ActorRefs.NoSender);
            return null;
        }
    }

    private void OnVerified(Verified verified)
    {
        Request request = verified.Request;
        (long, long) key = (request.Sender, request.Number);
        IResponse? response = _spawned.TryGetValue(key, out ProgramId? id)
            ? new Spawned(id)
            : Rejection(verified.Tenant);
        if (response is null)
        {
            id = _spawned[key] = ProgramId.ForScript(verified.Tenant.Name, _node.Alias, _numbers.Next());
            Start(
                new Activation(
                    Activation.NewRecord(id, verified.Template, "", null, _node.Clock.Now),
                    IsNew: true,
                    verified.Template,
                    verified.Image,
                    verified.Tenant
                ),
                key
            );
        }
        Sender.Tell(request.ReplyWith(response ?? new Spawned(id!)));
    }

    private void OnOpenSession(OpenSession open)
    {
        var template = new Template { File = "prompt", Kind = (int)ProgramKind.Interactive };
        var id = new ProgramId(open.Tenant, $"{_node.Alias}/prompt-{_children + 1}", _node.Alias);
        Sender.Tell(
            Start(
                new Activation(
                    Activation.NewRecord(id, template, "", null, _node.Clock.Now),
                    IsNew: true,
                    template,
                    null,
                    _node.Tenants[open.Tenant]
                )
            )
        );
    }

    private Failed? Rejection(Tenant tenant) =>
        _isStopping || _node.Membership.View.Self.IsLeaving
            ? new Failed(FailureKind.Rejected, $"Node {_node.Alias} is leaving the cluster, and accepts no programs.")
        : _node.Membership.View.AliasHolder is { } holder
            ? new Failed(
                FailureKind.Rejected,
                $"The alias {_node.Alias} is taken by {holder}, so this node accepts no programs."
            )
        // Unnamed scripts have no catalog row, so the limit applies to them on each node.
        : tenant.Memory.Programs >= tenant.MaxPrograms
            ? new Failed(
                FailureKind.Quota,
                $"Tenant {tenant.Name} has {tenant.MaxPrograms:N0} active programs on node {_node.Alias}, "
                    + $"which is its limit (MaxPrograms). Terminate some, or raise the limit."
            )
        : _node.Memory.IsExhausted(tenant.Memory) ? NoRoom(_node.Alias)
        : null;

    private void OnVacate(Vacate vacate)
    {
        IActorRef sender = Sender;
        if (
            !vacate.IsStopping
            && Named.FirstOrDefault(child => !IsDurable(child) && !child.Activation.Description.HasEnded) is { } service
        )
        {
            sender.Tell(new Failed(FailureKind.Rejected, service.Activation.Id.Name));
            return;
        }
        _isStopping |= vacate.IsStopping;
        _node.Session.SetDraining(true);
        End(
            vacate.IsStopping ? _programs.Values : Named,
            child =>
                IsDurable(child)
                    ? new VmActor.Passivate(Passivation.Shutdown)
                    : new VmActor.Discard(ProgramStatus.Lost),
            () => sender.Tell(new Done(), ActorRefs.NoSender)
        );
    }

    private void OnTenantChanged(Tenant tenant)
    {
        if (!tenant.IsStored)
            _node.Workers.RetireAll(tenant.Name);
        foreach (Child child in _programs.Values.Where(child => child.Activation.Tenant == tenant))
            child.Actor.Tell(
                tenant.IsSuspended && IsDurable(child)
                    ? new VmActor.Passivate(Passivation.Ordinary)
                    : new VmActor.Continue()
            );
    }

    private void OnLeaseChanged(StoreSession.LeaseChanged changed)
    {
        if (changed.Status != LeaseStatus.None)
            return;
        foreach (Child child in Named.Where(IsDurable))
            child.Actor.Tell(new VmActor.Passivate(Passivation.Shutdown));
    }

    private void OnDrop(Forfeiture programs)
    {
        IActorRef sender = Sender;
        // The placements in flight have read rows that are no longer valid, and the store may still name this node in
        // others.
        _drops++;
        _audits.NoteDoubt(Environment.TickCount64);
        var drop = new VmActor.Drop(programs);
        ILookup<bool, Child> mustEnd = Named.ToLookup(child => programs == Forfeiture.All || IsDurable(child));
        foreach (Child child in mustEnd[false])
            child.Actor.Tell(drop);
        End(mustEnd[true], _ => drop, () => sender.Tell(new Done(), ActorRefs.NoSender));
    }

    /// <summary>Tells programs to end their activations, and acts when all have.</summary>
    private void End(IEnumerable<Child> children, Func<Child, object> message, Action done)
    {
        Child[] active = [.. children.Except(_retired)];
        foreach (Child child in active)
            child.Actor.Tell(message(child));
        if (active.Length == 0)
            done();
        else
            _awaited.Add(([.. active.Select(child => child.Actor)], done));
    }

    private static bool IsDurable(Child child) => child.Activation.Template.IsDurable;
}
