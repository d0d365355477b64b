using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Decides when a node starts and ends activations, and keeps them consistent with the store. It has no I/O, clock or
/// threads: its methods are its inputs, and its <see cref="IPlacementHost"/> performs its effects.
/// </summary>
/// <remarks>
/// A name has at most one placement in flight, and that begins only after the name's previous activation has ended. So
/// a placement that finds this node in the program's row knows that the node does not run the program.
/// </remarks>
internal sealed class PlacementMachine(ActivationTable programs, IPlacementHost host)
{
    /// <summary>
    /// How many paused programs leave memory in a tick. Their gates have stopped them already, and all their commits at
    /// once would delay the confirmation of the pause; see the benchmark <c>pause</c>.
    /// </summary>
    private const int MaxLeavingPerTick = 50;

    private readonly Queue<ActiveProgram> _paused = [];
    private readonly Dictionary<ProgramId, Attempt> _attempts = [];
    private readonly AuditSchedule _audits = new();
    private readonly Rebalancer _rebalancer = new();

    /// <summary>Those of the last check for upgrades and deletions; null to check all activations again.</summary>
    private Revisions? _checked = Revisions.None;

    /// <summary>Whether the node is shutting down, and starts no further activation.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>A request for a named program has come from someone who does not know its activation.</summary>
    public void OnRequest(Requester requester)
    {
        Request request = requester.Request;
        ActiveProgram? program = programs.Find(request.Program);
        if (!host.View.Hosts.Any() && PlacementPolicy.ToUnknownHost(request, host.View, host.Store) is { } elsewhere)
        {
            Redirect(requester, elsewhere);
        }
        else if (program is { Activation.IsEnding: false })
        {
            host.Tell(program.Address, request, requester.Address);
        }
        // An earlier placement may still be waiting for the store, and must not hold up the forwarding.
        else if (host.Store is { IsCutOff: true, IsStandalone: false } store)
        {
            Placement placement = PlacementPolicy.WithoutStore(request, host.View, store);
            if (placement is Placement.Redirect redirect)
                Redirect(requester, redirect);
            else
                Respond(requester, ((Placement.Refuse)placement).Response);
        }
        else if (program?.Activation.Published is { Status: ProgramStatus.Stalled, Detail: { } reason })
        {
            Respond(requester, new Busy(reason) { HasMetProgram = true });
        }
        else if (_attempts.TryGetValue(request.Program, out Attempt? attempt))
        {
            attempt.Requests.Add(requester, host.Milliseconds);
        }
        else
        {
            attempt = new Attempt();
            attempt.Requests.Add(requester, host.Milliseconds);
            _attempts.Add(request.Program, attempt);
            if (program is null)
                Place(attempt);
        }
    }

    public void OnPlaced(ProgramId id, Placement placement)
    {
        Attempt attempt = _attempts[id];
        attempt.IsInFlight = false;
        if (placement is Placement.Here && (IsStopping || !host.View.Self.Profile.AcceptsNamedPrograms))
            placement = new Placement.Refuse(new Resend());
        switch (placement)
        {
            case Placement.Here when attempt.IsObsolete:
                Coverage.Reach(RareBranch.PlacementObsolete);
                break;
            case Placement.Here here:
                StartPlaced(here.Activation, attempt);
                break;
            case Placement.Redirect redirect:
                foreach (Requester requester in attempt.Requests.TakeAll(host.Milliseconds))
                    Redirect(requester, redirect);
                break;
            case Placement.Refuse refuse:
                foreach (var (requester, response) in attempt.Requests.TakeRefused(refuse.Response, host.Milliseconds))
                    Respond(requester, response);
                break;
        }
        if (attempt.Requests.IsEmpty)
            _attempts.Remove(id);
        else
            Place(attempt);
    }

    /// <summary>Starts an activation. That of an unnamed script needs no placement.</summary>
    public ActiveProgram Start(Activation activation, (long Sender, long Number)? spawnedBy = null)
    {
        activation.Tenant.HasHosted = true;
        activation.Number = programs.NextNumber();
        var program = new ActiveProgram(activation, host.Start(activation)) { SpawnedBy = spawnedBy };
        programs.Add(program);
        return program;
    }

    public void OnEnded(ActivationEnded ended)
    {
        if (ended.IsInDoubt)
            _audits.NoteDoubt(host.Milliseconds);
        if (programs.Find(ended.Program) is not { } program || !program.Address.Equals(ended.Address))
            return;
        if (!ended.IsRetired)
            programs.Remove(program);
        else if (programs.Retire(program) is { } displaced)
            host.Stop(displaced.Address);
        if (_attempts.TryGetValue(ended.Program, out Attempt? attempt))
            Place(attempt);
        foreach (Acknowledgement done in programs.TakeAcknowledgements(program))
            Acknowledge(done);
    }

    /// <summary>
    /// Catches up with the store. This node may have missed the announcement of a deploy or a deletion, and the node
    /// that made the change may have failed before it announced it. Call this regularly.
    /// </summary>
    public void OnTick()
    {
        StoreStatus store = host.Store;
        if (_checked?.Latest != store.Revisions.Latest)
        {
            ActiveProgram[] changed =
            [
                .. programs.Named.Where(one => _checked?.Of(one.Id.Tenant) != store.Revisions.Of(one.Id.Tenant)),
            ];
            _checked = store.Revisions;
            host.OfferUpgrades(changed);
            host.FindDeleted(changed, done: null);
        }
        if (store is { HasLease: true, IsUsable: true } && _audits.TryStart(host.Milliseconds))
            host.ListOwned();
        for (int left = MaxLeavingPerTick; left > 0 && _paused.TryDequeue(out ActiveProgram? paused); )
        {
            if (!programs.IsActive(paused))
                continue;
            host.Tell(paused.Address, new ActivationCommand.Continue());
            left--;
        }
        // A program that is in a host call declines, because its next activation would have to repeat that call.
        foreach (ActiveProgram program in _rebalancer.TakeDue(host.View, programs, host.Milliseconds))
        {
            Coverage.Reach(RareBranch.ProgramRebalanced);
            host.Tell(program.Address, new ActivationCommand.Passivate(Passivation.Pressure));
        }
    }

    /// <summary>A tenant's deployments have changed, and its placements in flight may have read the old ones.</summary>
    public void OnDeploymentsChanged(string tenant)
    {
        foreach ((ProgramId id, Attempt attempt) in _attempts)
            attempt.IsObsolete |= id.Tenant == tenant;
    }

    public void OnOffersFailed() => _checked = null;

    /// <summary>Ends the activations of a tenant's programs that the store shows to be deleted.</summary>
    public void EvictDeleted(string tenant, Acknowledgement done) =>
        host.FindDeleted([.. programs.Named.Where(one => one.Id.Tenant == tenant)], done);

    /// <param name="deleted">Null if the store could not be read.</param>
    public void OnDeletedFound(IReadOnlyList<ActiveProgram>? deleted, Acknowledgement? done)
    {
        if (deleted is null)
            _checked = null;
        Discard(deleted ?? [], done);
    }

    /// <summary>
    /// Finds the orphans: rows that name this node as the owner of a program that it does not run. Waking one has it
    /// activated like any other.
    /// </summary>
    /// <param name="owned">Null if the store could not be read.</param>
    public void OnOwnedListed(IReadOnlyList<(long Instance, ProgramId Id)>? owned)
    {
        ProgramId[] orphans =
        [
            .. from row in owned ?? []
            where programs.Find(row.Id)?.Activation.Record.Instance != row.Instance
            select row.Id,
        ];
        if (orphans.Length == 0)
        {
            _audits.Complete(isSettled: owned is not null, host.Milliseconds);
            return;
        }
        Coverage.Reach(RareBranch.OrphanWoken);
        host.Wake(orphans);
    }

    /// <param name="isSettled">Whether each orphan was activated, or has ended.</param>
    public void OnOrphansWoken(bool isSettled) => _audits.Complete(isSettled, host.Milliseconds);

    /// <summary>Ends the activations of programs whose rows have been deleted.</summary>
    public void Discard(IEnumerable<ActiveProgram> deleted, Acknowledgement? done) =>
        End(deleted, _ => new ActivationCommand.Discard(ProgramStatus.Terminated), done);

    public void Passivate(IEnumerable<ActiveProgram> leaving, Passivation reason, Acknowledgement? done) =>
        End(leaving, _ => new ActivationCommand.Passivate(reason), done);

    /// <summary>Passivates all named programs.</summary>
    /// <param name="isStopping">Whether the node shuts down. Its unnamed scripts then end too.</param>
    public void Vacate(bool isStopping, Acknowledgement done)
    {
        IsStopping |= isStopping;
        End(
            isStopping ? programs.All : programs.Named,
            program =>
                program.IsNamed
                    ? new ActivationCommand.Passivate(Passivation.Shutdown)
                    : new ActivationCommand.Discard(ProgramStatus.Lost),
            done
        );
    }

    /// <summary>
    /// Ends the activations of all named programs without a commit, because the node has lost its lease.
    /// </summary>
    public void Drop(Acknowledgement done)
    {
        // The placements in flight have read rows that are no longer valid, and the store may still name this node in
        // others.
        foreach (Attempt attempt in _attempts.Values)
            attempt.IsObsolete = true;
        _audits.NoteDoubt(host.Milliseconds);
        End(programs.Named, _ => new ActivationCommand.Drop(), done);
    }

    public void OnLeaseChanged(LeaseStatus status)
    {
        if (status == LeaseStatus.None)
            Passivate(programs.Named, Passivation.Shutdown, done: null);
    }

    public void OnTenantChanged(Tenant tenant)
    {
        foreach (ActiveProgram program in programs.All.Where(program => program.Activation.Tenant == tenant))
        {
            if (program.Activation.IsPaused)
                _paused.Enqueue(program);
            else
                host.Tell(program.Address, new ActivationCommand.Continue());
        }
    }

    private void Place(Attempt attempt)
    {
        Request request = attempt.Requests.BeginPlacement();
        Invariant.Require(
            !attempt.IsInFlight && programs.Find(request.Program) is null,
            "A program is placed once at a time, and only while it is not active on this node."
        );
        attempt.IsInFlight = true;
        attempt.IsObsolete = false;
        attempt.Revision = host.Store.Revisions.Of(request.Program.Tenant);
        host.Place(request);
    }

    private void StartPlaced(Activation activation, Attempt attempt)
    {
        // The checks for announcements that this node has missed did not include the program.
        if (attempt.Revision != host.Store.Revisions.Of(activation.Id.Tenant))
            _checked = null;
        Requester[] waiting = attempt.Requests.TakeAll(host.Milliseconds);
        if (waiting.Length == 0)
            return;
        object address = Start(activation).Address;
        // A new program's first request decides whether it is created, and a query must not.
        foreach (Requester requester in waiting.OrderBy(one => activation.IsNew && one.Request.Creation is null))
            host.Tell(address, requester.Request, requester.Address);
    }

    private void Redirect(Requester requester, Placement.Redirect redirect)
    {
        Request request = requester.Request with
        {
            Hops = requester.Request.Hops + 1,
            ReleasedBy = redirect.ReleasedBy,
            Declined = redirect.Declined,
        };
        host.Redirect(redirect.Node, request, requester.Address);
    }

    private void Respond(Requester requester, IResponse response) =>
        host.Tell(requester.Address, requester.Request.ReplyWith(response));

    private void End(IEnumerable<ActiveProgram> ending, Func<ActiveProgram, object> command, Acknowledgement? done)
    {
        ActiveProgram[] active = [.. ending.Where(programs.IsActive)];
        foreach (ActiveProgram program in active)
            host.Tell(program.Address, command(program));
        if (done is null)
            return;
        if (active.Length == 0)
            Acknowledge(done);
        else
            programs.Await(active, done);
    }

    private void Acknowledge(Acknowledgement done) => host.Tell(done.Address, done.Message);

    /// <summary>The placement of one program, which may still wait for its previous activation to end.</summary>
    private sealed class Attempt
    {
        public HeldRequests Requests { get; } = new();

        public bool IsInFlight { get; set; }

        /// <summary>Whether what it has read may have been replaced since.</summary>
        public bool IsObsolete { get; set; }

        /// <summary>Its tenant's revision when it began.</summary>
        public long Revision { get; set; }
    }
}
