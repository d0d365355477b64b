using System.IO.Hashing;
using System.Text;
using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>What happens next with a request for a program that is not active on this node.</summary>
internal abstract record Placement
{
    /// <summary>The program is activated on this node.</summary>
    public sealed record Here(Activation Activation) : Placement;

    /// <summary>Another node decides.</summary>
    public sealed record Redirect(Peer Node, Activate Request) : Placement;

    /// <summary>The program is not activated now.</summary>
    public sealed record Refuse(IResponse Response) : Placement;

    /// <summary>The row names a node that is not a member. Find out whether that has ended, and decide again.</summary>
    public sealed record CheckOwner(long Node) : Placement;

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
    private const int MaxHops = 4;

    /// <summary>
    /// The number of a tenant's active programs on its home node beyond which they spread over the cluster.
    /// </summary>
    private const int SpreadPrograms = 200;

    /// <summary>What a program needs of its node, and which node it prefers.</summary>
    /// <param name="Functions">The host functions that the node must have.</param>
    public sealed record Needs(IReadOnlyList<string> Functions, string? PreferredNode)
    {
        /// <summary>The host functions of the version that it will be upgraded to.</summary>
        public IReadOnlyList<string> NextFunctions { get; init; } = [];

        /// <summary>
        /// If its tenant costs a process on each node: the tenant's active programs on this node. Otherwise null.
        /// </summary>
        public int? DedicatedPrograms { get; init; }
    }

    /// <summary>Decides for a program that has a row.</summary>
    /// <param name="deadNode">A node that is known to have ended; 0 for none.</param>
    public static Placement Examine(
        Activate request,
        ProgramRecord record,
        ClusterView view,
        long deadNode,
        DateTimeOffset now
    )
    {
        CatalogState state = record.State;
        if (record.IsStaged)
            return Wait("it is being imported");
        if (record.Suspension is not null)
            return Suspended($"the program '{record.Id}'", record.Id.Name);
        if (state.ReservedUntil > now)
        {
            Coverage.Reach(RareBranch.ProgramReserved);
            return Wait("it is being restored");
        }
        if (state.Owner is { } owner && owner != request.ReleasedBy && owner != deadNode)
            return ToOwner(request, owner, view);
        if (GivesUpName(record, request.Creation))
        {
            Coverage.Reach(RareBranch.EndedProgramReplaced);
            return new Placement.Delete();
        }
        if (state.Status == ProgramStatus.Faulted)
            return new Placement.Refuse(Faulted(record));
        // A program that was terminated while it could not run has a detail, and its journal does not know of its end.
        if (state is { Status: >= ProgramStatus.Completed, Detail: not null })
            return new Placement.Refuse(Failed.Ended(record.Id, state.Status));
        return CheckCrashes(request, state, now);
    }

    /// <summary>
    /// Keeps a request that may have run in a deleted program from creating the successor. The deletion by which
    /// <c>start()</c> takes over a name is later than that very request, and does not count against it.
    /// </summary>
    /// <returns>Null if the request may create the program.</returns>
    public static Placement? CheckDeletions(Activate request, NameDeletions deletions)
    {
        long deletion = request.Creation?.Template is null ? deletions.Latest : deletions.LatestExceptReplacement;
        if (request.LatestDeletion >= deletion)
            return null;
        Coverage.Reach(RareBranch.OutdatedCreation);
        return new Placement.Refuse(new Outdated(deletion));
    }

    /// <summary>Notes in a request that this node does not run a program whose row names it.</summary>
    public static Activate Disown(Activate request, ProgramRecord record, ClusterView view)
    {
        if (record.State.Owner != view.Self.Profile.Id)
            return request;
        Coverage.Reach(RareBranch.OwnRowWithoutActivation);
        return request with { ReleasedBy = view.Self.Profile.Id };
    }

    /// <summary>Decides for a node that has no lease.</summary>
    public static Placement WithoutStore(Activate request, ClusterView view, StoreStatus store)
    {
        NodeProfile self = view.Self.Profile;
        // The sender has found this node in the catalog, and would send the request back until the program is released.
        if (request.Hops > 0 && store.IsCutOff)
            return Wait($"its node {self.Alias} cannot reach the store");
        Peer[] others = [.. view.Nodes.Where(peer => peer.Profile.Id != self.Id && peer.Profile.StoreId is not null)];
        if (Pick(others.Where(peer => CanHost(peer, [])), request.Program) is { } host)
        {
            Coverage.Reach(RareBranch.ForwardedWithoutStore);
            return Redirect(host, request);
        }
        bool isHopeless = store.IsProblemLasting && view.IsComplete && (others.Length == 0 || store.IsUsable);
        return isHopeless
            ? Fail(FailureKind.StoreUnavailable, store.Problem!)
            : Wait(store.Problem?.TrimEnd('.') ?? "no node is ready to host named programs yet");
    }

    /// <summary>Chooses the node of a program that can run.</summary>
    /// <returns>Null if it belongs on this node.</returns>
    public static Placement? FindOtherNode(Activate request, Needs needs, ClusterView view)
    {
        IReadOnlyList<string> both = [.. needs.Functions, .. needs.NextFunctions];
        IReadOnlyList<string> functions = view.Nodes.Any(peer => CanHost(peer, both)) ? both : needs.Functions;
        Peer[] hosts = [.. view.Nodes.Where(peer => CanHost(peer, functions))];
        Peer? preferred = needs.PreferredNode is { } alias ? view.Find(alias) : null;
        Peer? target =
            preferred is not null && CanHost(preferred, functions) ? preferred
            : Gather(request, needs.DedicatedPrograms, hosts, view.Self) is { } home ? home
            : CanHost(view.Self, functions) ? view.Self
            : Pick(hosts, request.Program);
        if (target is not null)
            return target.Profile.Id == view.Self.Profile.Id ? null : Redirect(target, request);
        return Wait(DescribeMissing(functions, view) ?? "no node accepts named programs at the moment");
    }

    /// <summary>Returns the row of a program whose host functions no node has; null if it need not change.</summary>
    public static CatalogState? Stall(CatalogState state, Needs needs, ClusterView view, DateTimeOffset now)
    {
        string? reason = DescribeMissing(needs.Functions, view);
        if (reason is null || reason == state.Detail || state.Status >= ProgramStatus.Faulted)
            return null;
        DateTimeOffset? wakeAt = state.Owner is null ? state.WakeAt : now;
        return state with { Status = ProgramStatus.Stalled, Detail = reason, Owner = null, WakeAt = wakeAt };
    }

    public static bool CanHost(Peer peer, IEnumerable<string> functions) =>
        peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true }
        && functions.All(peer.Profile.HostFunctions.Contains);

    public static Placement Wait(string reason) => new Placement.Refuse(new Busy(reason));

    public static Placement Fail(FailureKind kind, string message) => new Placement.Refuse(new Failed(kind, message));

    /// <param name="arguments">The arguments of the command that resumes it.</param>
    public static Placement Suspended(string subject, string arguments) =>
        new Placement.Refuse(
            new Busy(
                $"{subject} is suspended, because it was imported or moved. If no other copy of it runs, "
                    + $"`iridium resume {arguments}` lets it continue"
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

    private static Placement ToOwner(Activate request, long owner, ClusterView view)
    {
        if (view.Find(owner) is not { } peer)
            return new Placement.CheckOwner(owner);
        if (peer.IsReachable)
            return Redirect(peer, request);
        Coverage.Reach(RareBranch.OwnerUnreachable);
        return Wait($"its node {peer.Profile.Alias} is unreachable");
    }

    /// <summary>
    /// A service that never started does not keep its name, and <c>start()</c> takes over the name of one that has
    /// ended.
    /// </summary>
    private static bool GivesUpName(ProgramRecord record, Creation? creation) =>
        record.Origin.Kind == ProgramKind.Service
        && creation is not null
        && (
            record.State.Status == ProgramStatus.Failed
            || (record.State.Status >= ProgramStatus.Completed && creation.Template is not null)
        );

    private static Placement CheckCrashes(Activate request, CatalogState state, DateTimeOffset now)
    {
        bool hasNodeDied = state.Status == ProgramStatus.Running && state.Owner != request.ReleasedBy;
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

    private static Placement Redirect(Peer peer, Activate request)
    {
        if (request.Hops < MaxHops)
            return new Placement.Redirect(peer, request with { Hops = request.Hops + 1 });
        Coverage.Reach(RareBranch.PlacementDisagreed);
        return Wait("the nodes do not agree on its placement yet");
    }

    private static Peer? Pick(IEnumerable<Peer> candidates, ProgramId program) =>
        candidates.ToArray() is { Length: > 0 } all ? all[HashOf(program.Name) % all.Length] : null;

    private static uint HashOf(string text) => XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Keeps a small tenant with a dedicated worker on one node, so that it does not cost a process on each. All nodes
    /// derive that home from the tenant's name, and the home passes programs on when it has enough.
    /// </summary>
    /// <returns>
    /// Null if the tenant has no preference, or the request has come from a node that has decided already.
    /// </returns>
    private static Peer? Gather(Activate request, int? programsHere, Peer[] hosts, Peer self)
    {
        if (programsHere is null)
            return null;
        Peer? home = hosts.MaxBy(peer => HashOf($"{request.Program.Tenant}/{peer.Profile.Alias}"));
        if (home?.Profile.Id != self.Profile.Id)
            return request.Hops == 0 && programsHere == 0 ? home : null;
        return programsHere >= SpreadPrograms && request.Hops <= 1 ? Pick(hosts, request.Program) : null;
    }

    /// <summary>Says which host functions the best-equipped member lacks; null if it lacks none.</summary>
    private static string? DescribeMissing(IReadOnlyList<string> functions, ClusterView view)
    {
        string[]? missing = view
            .Nodes.Where(peer => peer.Profile.AcceptsNamedPrograms)
            .Select(peer => functions.Except(peer.Profile.HostFunctions).ToArray())
            .MinBy(names => names.Length);
        return missing is null or []
            ? null
            : $"no node has the host functions that it needs: {string.Join(", ", missing)}";
    }
}
