using System.Collections.Immutable;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Node;

/// <summary>What happens next with a request for a program that is not active on this node.</summary>
internal abstract record Placement
{
    /// <summary>The program is activated on this node.</summary>
    public sealed record Here(Activation Activation) : Placement;

    /// <summary>Another node decides.</summary>
    /// <param name="ReleasedBy">The <see cref="Request.ReleasedBy"/> of the requests that it gets.</param>
    /// <param name="Declined">Their <see cref="Request.Declined"/>.</param>
    public sealed record Redirect(Peer Node, long ReleasedBy, Declined? Declined = null) : Placement;

    /// <summary>The program is not activated now.</summary>
    public sealed record Refuse(IResponse Response) : Placement;

    /// <summary>Give the row this state unless it has changed, and decide again.</summary>
    public sealed record Overwrite(CatalogState State) : Placement;

    /// <summary>Delete the program, whose name is needed, and decide again.</summary>
    public sealed record Delete : Placement;

    /// <summary>The program can run. Read its code, and choose its node.</summary>
    /// <param name="Crashes">What its activation must commit before it runs.</param>
    public sealed record Recover(CrashRecord? Crashes) : Placement;
}

/// <summary>
/// Decides, from a program's row and the cluster, whether it is activated on this node, on another, or not at all. It
/// has no I/O or clock. A wrong decision costs time but never data, because every commit is fenced by its epoch.
/// </summary>
internal static class PlacementPolicy
{
    /// <summary>Ends a redirect loop between nodes whose views of the cluster differ.</summary>
    private const int MaxHops = 4;

    /// <summary>
    /// The number of a tenant's active programs on its home node beyond which they spread over the cluster.
    /// </summary>
    private const int SpreadPrograms = 200;

    /// <summary>Whether this node can serve a program's host calls, and which node the program prefers.</summary>
    /// <param name="Obstacle">Why this node cannot serve the version that it is on; null if it can.</param>
    /// <param name="DedicatedPrograms">
    /// If its tenant costs a process on each node: the tenant's active programs on this node. Otherwise null.
    /// </param>
    public sealed record Needs(string? Obstacle, string? PreferredNode, int? DedicatedPrograms)
    {
        /// <summary>Whether this node can serve the version that it is about to get, or else its own.</summary>
        public bool AreMet { get; init; } = Obstacle is null;

        /// <summary>The oldest compatibility level that can run its image and continue its history.</summary>
        public int Level { get; init; }
    }

    /// <summary>Decides for a program that has a row.</summary>
    /// <param name="ownerStatus">
    /// What the store has said about the row's owner after the row was read, if <see cref="FindDoubtfulOwner"/> asked.
    /// </param>
    public static Placement Examine(
        Request request,
        ProgramRecord record,
        ClusterView view,
        OwnerStatus ownerStatus,
        DateTimeOffset now
    )
    {
        CatalogState state = record.State;
        if (record.Suspension is not null)
            return Suspended($"the program '{record.Id}'");
        if (state.ReservedUntil > now)
        {
            Coverage.Reach(RareBranch.ProgramReserved);
            return Wait("it is being restored");
        }
        if (state.Owner is { } owner && owner != request.ReleasedBy && ownerStatus == OwnerStatus.HasLease)
            return ToOwner(request, owner, view);
        if (GivesUpName(record, request))
        {
            // The replacement would overwrite the record of the deletion that makes this request outdated.
            if (request.LatestDeletion < record.PreviousDeletion)
                return new Placement.Refuse(new Outdated(record.PreviousDeletion));
            Coverage.Reach(RareBranch.EndedProgramReplaced);
            return new Placement.Delete();
        }
        if (state.Status == ProgramStatus.Faulted)
            return new Placement.Refuse(Faulted(record));
        // A program that was terminated while it could not run has a detail, and its journal does not know of its end.
        if (state is { Status.IsFinal: true, Detail: not null })
            return new Placement.Refuse(Failed.Ended(record.Id, state.Status));
        bool wasLeftAlive = state.Owner == request.ReleasedBy || ownerStatus == OwnerStatus.Revoked;
        return CheckCrashes(state, hasNodeDied: state.Status == ProgramStatus.Running && !wasLeftAlive, now);
    }

    /// <summary>
    /// Keeps a request that may have run in a deleted program from creating the successor. The deletion by which
    /// <c>start()</c> takes over a name is later than that very request, and does not count against it.
    /// </summary>
    /// <returns>Null if the request may create the program.</returns>
    public static Placement? CheckDeletions(Request request, NameDeletions deletions)
    {
        long deletion = request.Creation?.Template is null ? deletions.Latest : deletions.LatestExceptReplacement;
        if (request.LatestDeletion >= deletion)
            return null;
        Coverage.Reach(RareBranch.OutdatedCreation);
        return new Placement.Refuse(new Outdated(deletion));
    }

    /// <summary>
    /// Returns a row's owner if the request cannot simply be passed to it; otherwise null. The view is not enough to
    /// take a program from that node, which may have got a new lease and activated it since.
    /// </summary>
    public static long? FindDoubtfulOwner(Request request, ProgramRecord record, ClusterView view) =>
        record.State.Owner is { } owner
        && owner != request.ReleasedBy
        && !(view.Leases.Contains(owner) && view.Find(owner) is { IsReachable: true })
            ? owner
            : null;

    /// <summary>Returns whether a program that is active on this node would now be placed on another one.</summary>
    public static bool BelongsOn(Peer host, ActiveProgram program, ClusterView view)
    {
        if (program.Activation.HasPreferredNode)
            return false;
        Tenant tenant = program.Activation.Tenant;
        bool isGathered =
            CountDedicated(tenant) < SpreadPrograms && Rendezvous.HomeOf(tenant.Name, view.Hosts) == view.Self;
        return !isGathered && Rendezvous.HomeOf(program.Id, view.Hosts) == host;
    }

    /// <summary>Returns the <see cref="Needs.DedicatedPrograms"/> of a tenant's programs.</summary>
    public static int? CountDedicated(Tenant tenant) =>
        tenant.Name != ProgramId.DefaultTenant && tenant.ProgramsWorker.Kind == IsolationKind.Dedicated
            ? tenant.Memory.Programs
            : null;

    /// <summary>Notes in a request that this node does not run a program whose row names it.</summary>
    public static Request Disown(Request request, ProgramRecord record, ClusterView view)
    {
        if (record.State.Owner != view.Self.Profile.Id)
            return request;
        Coverage.Reach(RareBranch.OwnRowWithoutActivation);
        return request with { ReleasedBy = view.Self.Profile.Id };
    }

    /// <summary>Decides for a node that has no lease.</summary>
    public static Placement WithoutStore(Request request, ClusterView view, StoreStatus store)
    {
        NodeProfile self = view.Self.Profile;
        // The sender has found this node in the catalog, and would send the request back until the program is released.
        if (request.Hops > 0 && store.IsCutOff)
            return Wait($"its node {self.Alias} cannot reach the store");
        if (Rendezvous.HomeOf(request.Program, view.Hosts.Where(peer => peer.Profile.Id != self.Id)) is { } host)
        {
            Coverage.Reach(RareBranch.ForwardedWithoutStore);
            return Redirect(host, request);
        }
        if (store.IsProblemLasting)
            return Fail(FailureKind.StoreUnavailable, store.Problem!);
        string reason =
            view.IsMember || store.IsStandalone
                ? "no node is ready to host named programs yet"
                : "this node has not joined its cluster yet";
        return Wait(store.Problem?.TrimEnd('.') ?? reason);
    }

    /// <summary>
    /// Finds a member for the requests of a node that is cut off and knows no lease holder. It cannot read who has
    /// taken a lease since, and that node may have its programs by now, including those that are still active here.
    /// </summary>
    /// <returns>Null if it is not cut off, or has nobody to ask.</returns>
    public static Placement.Redirect? ToUnknownHost(Request request, ClusterView view, StoreStatus store)
    {
        if (!store.IsCutOff || request.Hops > 0)
            return null;
        IEnumerable<Peer> others = view.Nodes.Where(peer =>
            peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true } && peer.Profile.Id != view.Self.Profile.Id
        );
        return Rendezvous.HomeOf(request.Program, others) is { } other ? new(other, request.ReleasedBy) : null;
    }

    /// <summary>Returns whether a program takes a version as soon as it can.</summary>
    public static bool WillUpgrade(Request request, CatalogState state, int offered) =>
        offered > state.HeldVersion || (request.Body is Upgrade && state.Rejection is not null);

    /// <summary>
    /// Notes in a request whether this node can host its program. Each node judges only itself, because no other knows
    /// the functions that it is supplied with for one tenant.
    /// </summary>
    public static Request Judge(Request request, Needs needs, ClusterView view)
    {
        if (needs.AreMet && request.Declined is null)
            return request;
        long self = view.Self.Profile.Id;
        (ImmutableArray<long> nodes, long fallback) = request.Declined ?? new Declined([], Fallback: 0);
        nodes = nodes.Remove(self);
        fallback =
            needs.Obstacle is null && view.Self.Profile.Level >= needs.Level ? self
            : fallback == self ? 0
            : fallback;
        return request with { Declined = new Declined(needs.AreMet ? nodes : nodes.Add(self), fallback) };
    }

    /// <summary>Chooses the node of a program that can run.</summary>
    /// <param name="request">The result of <see cref="Judge"/>.</param>
    /// <returns>Null if it belongs on this node.</returns>
    public static Placement? FindOtherNode(Request request, Needs needs, ClusterView view)
    {
        if (DescribeOutdated(needs.Level, view) is { } outdated)
            return Wait(outdated);
        string alias = view.Self.Profile.Alias;
        if (!needs.AreMet && request.Body is MoveTo move && move.Node == alias)
            return Fail(FailureKind.Rejected, $"Node {alias} cannot serve the host calls of '{request.Program}'.");
        Peer? preferred = needs.PreferredNode is { } name ? view.Find(name) : null;
        // Each activation would end for either of these requests, and the next would be placed here again.
        if (request.Body is MoveTo overtaken && needs.PreferredNode is { } later && later != overtaken.Node)
            return Fail(FailureKind.Rejected, $"A later move has sent '{request.Program}' to node {later}.");
        if (request.Body is MoveTo lost && preferred is { IsAvailable: false })
            return Fail(FailureKind.Rejected, $"Node {lost.Node} has become unavailable. Choose another node.");
        Peer[] hosts = [.. view.Hosts.Where(peer => IsCandidate(peer, request, needs))];
        if (hosts.Length == 0)
            hosts = [.. view.Hosts.Where(peer => peer.Profile.Id == request.Declined?.Fallback)];
        // If no node can start workers, the program is tried anyway, and shows the reason.
        if (Array.Exists(hosts, peer => !peer.Profile.CannotStartWorkers))
            hosts = Array.FindAll(hosts, peer => !peer.Profile.CannotStartWorkers);
        Peer? target =
            preferred is not null && hosts.Contains(preferred) ? preferred
            : Gather(request, needs.DedicatedPrograms, hosts, view.Self) is { } home ? home
            : Array.Exists(hosts, peer => peer.Profile.Id == view.Self.Profile.Id) ? view.Self
            : Rendezvous.HomeOf(request.Program, hosts);
        if (target is not null)
            return target.Profile.Id == view.Self.Profile.Id ? null : Redirect(target, request);
        if (FindStall(request, needs, view) is not { } reason)
            return Wait("no node accepts named programs at the moment");
        // Waiting would only have a job time out, and count the program as skipped.
        return request.Body is Upgrade ? Fail(FailureKind.Rejected, reason) : Wait(reason);
    }

    /// <summary>Returns the row of a program that no node can run; null if it need not change.</summary>
    public static CatalogState? Stall(Request request, CatalogState state, Needs needs, ClusterView view)
    {
        string? reason = DescribeOutdated(needs.Level, view) ?? FindStall(request, needs, view);
        bool isStalled = state is { Status: ProgramStatus.Stalled, WakeAt: null };
        if (reason is null || (reason == state.Detail && isStalled) || !state.Status.CanRun)
            return null;
        return state with { Status = ProgramStatus.Stalled, Detail = reason, Owner = null, WakeAt = null };
    }

    /// <summary>Refuses a program whose deployment is not active. Its callers wait only for a pause.</summary>
    /// <param name="stored">The state in the store, which the node's copy of the tenant can lag behind.</param>
    /// <returns>Null if it may run.</returns>
    public static Placement? CheckState(Tenant tenant, string deployment, DeploymentState stored) =>
        stored switch
        {
            DeploymentState.Paused => new Placement.Refuse(
                new Busy(DeploymentStates.Explain(deployment, stored)) { IsSuspended = true }
            ),
            DeploymentState.Disabled => Fail(FailureKind.Suspended, $"{DeploymentStates.Explain(deployment, stored)}."),
            _ => tenant.StateOf(deployment) == stored ? null : Wait("the state of its deployment is changing"),
        };

    public static Placement Wait(string reason) => new Placement.Refuse(new Busy(reason));

    public static Placement Fail(FailureKind kind, string message) => new Placement.Refuse(new Failed(kind, message));

    public static Placement Suspended(string subject) =>
        new Placement.Refuse(
            new Busy(
                $"{subject} is suspended, because it was imported or moved. If no other copy of it runs, "
                    + "`iridium resume --all` lets its whole tenant continue"
            )
            {
                IsSuspended = true,
            }
        );

    public static Failed NoRoom(string alias) =>
        new(
            FailureKind.Rejected,
            $"Node {alias} has no room for another unnamed script (iridium.node.max-active-programs, "
                + $"iridium.node.memory-budget-bytes, or the tenant's memory limit)."
        );

    private static Failed Faulted(ProgramRecord record) =>
        new(
            FailureKind.Faulted,
            $"The program '{record.Id}' is quarantined until it is resumed or deleted. "
                + $"{record.State.LastFailure?.Message}"
        );

    private static Placement ToOwner(Request request, long owner, ClusterView view)
    {
        Peer? peer = view.Find(owner);
        if (peer is { IsReachable: true })
            return Redirect(peer, request);
        Coverage.Reach(RareBranch.OwnerUnreachable);
        return Wait(peer is null ? "its node is unreachable" : $"its node {peer.Profile.Alias} is unreachable");
    }

    /// <summary>
    /// A service that never started does not keep its name, and <c>start()</c> takes over the name of one that has
    /// ended. So does an event or a redelivered timer, if the program has ended without running.
    /// An instance that has ended because its deployment was disabled makes room for any call.
    /// </summary>
    private static bool GivesUpName(ProgramRecord record, Request request) =>
        record.Origin.Kind == ProgramKind.Service
        && request.Creation is { } creation
        && (
            // Only start() gives a child a successor, and without one nobody could dismiss its failures.
            (record.State.Status == ProgramStatus.Failed && (record.OpenFailures == 0 || IsOfDeployment(record)))
            || (
                record.State is { Status.IsFinal: true, Detail: DeploymentStates.WasDisabled } && IsOfDeployment(record)
            )
            || (
                record.State is { Status.IsFinal: true, Detail: not null }
                && IsOfDeployment(record)
                && request.Body is Invoke { Event: not null } or Invoke { IsOwn: true }
            )
            || (record.State.Status.IsFinal && creation.Template is not null && !record.WasStartedBy(creation))
        );

    private static bool IsOfDeployment(ProgramRecord record) => record.Id.Deployment == record.Origin.Deployment;

    private static Placement CheckCrashes(CatalogState state, bool hasNodeDied, DateTimeOffset now)
    {
        CrashRecord? crashes = Quarantine.OnActivation(state.Crashes, hasNodeDied, now);
        if (crashes is not { Strikes: >= Quarantine.MaxStrikes })
            return new Placement.Recover(crashes);
        Coverage.Reach(RareBranch.ProgramQuarantined);
        string reason =
            $"It was running alone on probation when its node crashed, {Quarantine.MaxStrikes} times in a row. "
            + "Fix the cause, usually a host function, and resume it; or resume it with skip to fail the offending "
            + "call.";
        return new Placement.Overwrite(Quarantine.Fault(state, reason, now));
    }

    private static Placement Redirect(Peer peer, Request request)
    {
        if (request.Hops < MaxHops + (request.Declined?.Nodes.Length ?? 0))
            return new Placement.Redirect(peer, request.ReleasedBy, request.Declined);
        Coverage.Reach(RareBranch.PlacementDisagreed);
        return Wait("the nodes do not agree on its placement yet");
    }

    /// <summary>
    /// Keeps a small tenant with a dedicated worker on one node, so that it does not cost a process on each. All nodes
    /// derive that home from the tenant's name, and the home passes programs on when it has enough.
    /// </summary>
    /// <returns>
    /// Null if the tenant has no preference, or the request has come from a node that has decided already.
    /// </returns>
    private static Peer? Gather(Request request, int? programsHere, Peer[] hosts, Peer self)
    {
        if (programsHere is null)
            return null;
        Peer? home = Rendezvous.HomeOf(request.Program.Tenant, hosts);
        if (home?.Profile.Id != self.Profile.Id)
            return request.Hops == 0 && programsHere == 0 ? home : null;
        return programsHere >= SpreadPrograms && request.Hops <= 1 ? Rendezvous.HomeOf(request.Program, hosts) : null;
    }

    /// <summary>Says that no member has a compatibility level; null if one has.</summary>
    private static string? DescribeOutdated(int level, ClusterView view) =>
        level > 0 && view.Nodes.Where(view.HasLease).Max(peer => (int?)peer.Profile.Level) < level
            ? $"it needs {Compatibility.Describe(level)}, which no node has"
            : null;

    private static bool IsCandidate(Peer peer, Request request, Needs needs) =>
        peer.Profile.Level >= needs.Level && request.Declined?.Nodes.Contains(peer.Profile.Id) != true;

    /// <summary>Says why no node can host a program; null if one might, even if that is unreachable now.</summary>
    private static string? FindStall(Request request, Needs needs, ClusterView view) =>
        request.Declined is { Fallback: 0 }
        && needs is { AreMet: false, Obstacle: not null }
        && !view.Nodes.Any(peer => view.AcceptsPrograms(peer) && IsCandidate(peer, request, needs))
            ? $"no node can serve its host calls, because of {needs.Obstacle}. Deploy a corrected script, or go "
                + "back to the previous release of the application"
            : null;
}
