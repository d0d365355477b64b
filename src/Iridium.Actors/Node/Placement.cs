using System.IO.Hashing;
using System.Text;
using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// Decides, from the catalog and the cluster, whether a program is activated on this node, on another, or not at all.
/// </summary>
internal sealed class Placement(NodeServices node)
{
    /// <summary>
    /// Marks a row that a restore has taken. It is not activated before its wake-up time, by which the restore has
    /// ended or failed.
    /// </summary>
    public const string RestoringDetail = "it is being restored";

    private const int MaxHops = 4;

    /// <summary>
    /// The number of a tenant's active programs on its home node beyond which they spread over the cluster.
    /// </summary>
    private const int SpreadPrograms = 200;

    /// <summary>Exactly one member is set.</summary>
    public sealed record Decision(
        Activation? Here = null,
        (Peer Node, Activate Request)? Redirect = null,
        IResponse? Response = null
    );

    /// <remarks>The program is not active on this node.</remarks>
    public async Task<Decision> DecideAsync(Activate request)
    {
        if (!IsValid(request.Program))
            return Fail(FailureKind.NotFound, "There is no such program: its name is invalid.");
        StoreSession session = node.Session;
        try
        {
            if (!session.HasLease && session.IsStandalone)
                await session.DemandAsync().ConfigureAwait(false);
            if (!session.HasLease || session.Store is not { } store)
                return WithoutStore(request);
            Tenant tenant = await node.Tenants.GetAsync(request.Program.Tenant).ConfigureAwait(false);
            if (tenant.IsSuspended)
                return Wait($"tenant {tenant.Name} is suspended");
            ProgramRecord? record = await store
                .FindProgramAsync(request.Program, includesStaged: true)
                .ConfigureAwait(false);
            if (record is { IsStaged: true })
                return Wait("it is being imported");
            if (record is { Suspension: not null })
                return Suspended($"the program '{record.Id}'", record.Id.Name);
            return record is null
                ? await CreateAsync(request, tenant).ConfigureAwait(false)
                : await ActivateAsync(request, record, tenant, store).ConfigureAwait(false);
        }
        catch (StoreUnavailableException unavailable)
        {
            return Wait(unavailable.Message.TrimEnd('.'));
        }
        catch (Exception damage) when (damage is StoreDamagedException or InvalidDataException)
        {
            // The program is not quarantined, so it runs again as soon as a deploy has replaced its code.
            return Fail(FailureKind.Faulted, $"The program '{request.Program}' cannot run. {damage.Message}");
        }
    }

    /// <summary>Returns the response to requests for a faulted program.</summary>
    public static Failed Faulted(ProgramRecord record) =>
        new(
            FailureKind.Faulted,
            $"The program '{record.Id}' is quarantined until it is resumed or deleted. "
                + $"{record.State.LastFailure?.Message}"
        );

    public static bool CanHost(Peer peer, Template template) =>
        peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true }
        && template.HostFunctions.All(peer.Profile.HostFunctions.Contains);

    /// <summary>The name can come from the state of an imported program, and so may never have been checked.</summary>
    private static bool IsValid(ProgramId program)
    {
        try
        {
            return ProgramId.Parse(program.Tenant, program.Name) == program;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    private static Decision Wait(string reason) => new(Response: new Busy(reason));

    private static Decision WaitForMemory(Tenant tenant) =>
        Wait($"programs of tenant {tenant.Name} are waiting for memory");

    /// <param name="arguments">The arguments of the command that resumes it.</param>
    private static Decision Suspended(string subject, string arguments) =>
        new(
            Response: new Busy(
                $"{subject} is suspended, because it was imported or moved. If no other copy of it runs, "
                    + $"`iridium resume {arguments}` lets it continue"
            )
            {
                IsSuspended = true,
            }
        );

    private static Decision Fail(FailureKind kind, string message) => new(Response: new Failed(kind, message));

    private static Decision Redirect(Peer peer, Activate request) =>
        request.Hops >= MaxHops
            ? Wait("the nodes do not agree on its placement yet")
            : new Decision(Redirect: (peer, request with { Hops = request.Hops + 1 }));

    private static Peer? Pick(IEnumerable<Peer> candidates, ProgramId program) =>
        candidates.ToArray() is { Length: > 0 } all
            ? all[XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(program.Name)) % all.Length]
            : null;

    /// <summary>Decides for a node that has no lease. It does not use the store.</summary>
    public Decision WithoutStore(Activate request)
    {
        // The sender has found this node in the catalog, and would send the request back until the program is released.
        if (request.Hops > 0 && node.Session.IsCutOff)
            return Wait($"its node {node.Alias} cannot reach the store");
        ClusterView view = node.Membership.View;
        Peer[] others = [.. view.Nodes.Where(peer => peer.Profile.Id != node.Id && peer.Profile.StoreId is not null)];
        if (
            Pick(
                others.Where(peer => peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true }),
                request.Program
            ) is
            { } host
        )
            return Redirect(host, request);
        return
            node.Session.IsProblemLasting && view.IsComplete && (others.Length == 0 || node.Session.Store is not null)
            ? Fail(FailureKind.StoreUnavailable, node.Session.Problem!)
            : Wait(node.Session.Problem?.TrimEnd('.') ?? "no node is ready to host named programs yet");
    }

    private async Task<Decision> CreateAsync(Activate request, Tenant tenant)
    {
        ProgramId id = request.Program;
        string? hash = request.Creation is null
            ? null
            : request.Creation.Template
                ?? (await node.Catalog.FindRolloutAsync(id.Tenant, id.Deployment).ConfigureAwait(false))
                    ?.For(id)
                    .Template.Hex;
        Template? template = hash is null
            ? null
            : await node.Catalog.GetTemplateAsync(tenant.Name, hash).ConfigureAwait(false);
        if (template is null || (template.ProgramKind == ProgramKind.Script && id.Key.Length > 0))
        {
            return Fail(
                FailureKind.NotFound,
                request.Creation is null || template is not null
                    ? $"There is no program '{id}'."
                    : $"There is no program '{id}', and no deployment '{id.Deployment}' to create it from. "
                        + $"Deploy it first."
            );
        }
        Rollout? rollout =
            template.Deployment.Length == 0
                ? null
                : await node.Catalog.FindRolloutAsync(id.Tenant, template.Deployment).ConfigureAwait(false);
        if (rollout is { Latest.IsSuspended: true })
            return Suspended($"the deployment '{template.Deployment}'", $"--deployment {template.Deployment}");
        ProgramRecord record = Activation.NewRecord(id, template, hash!, request.Creation!.Node, node.Clock.Now);
        Template needs = await NeedsOfAsync(tenant, template).ConfigureAwait(false);
        if (Elsewhere(request, record, needs) is { } decision)
            return decision;
        if (!template.IsDurable && node.Memory.IsExhausted(tenant.Memory))
            return new Decision(Response: NodeActor.NoRoom(node.Alias));
        if (
            !await TryLoadImagesAsync(tenant, template, template.Module.Length > 0 ? rollout?.For(id) : null)
                .ConfigureAwait(false)
        )
            return WaitForMemory(tenant);
        var activation = new Activation(
            record,
            IsNew: true,
            template,
            await node.Catalog.GetImageAsync(tenant.Name, template.Image).ConfigureAwait(false),
            tenant
        );
        // A program that is behind starts its children on its own version.
        if (template.Module.Length > 0)
            activation.Offer(
                await UpgradeSource.FindAsync(node, id, template.Deployment, template.Version).ConfigureAwait(false)
            );
        return new Decision(activation);
    }

    private async Task<Decision> ActivateAsync(
        Activate request,
        ProgramRecord record,
        Tenant tenant,
        IProgramStore store
    )
    {
        CatalogState state = record.State;
        if (state.Detail == RestoringDetail && state.WakeAt > node.Clock.Now)
            return Wait(RestoringDetail);
        if (state.Owner == node.Id)
            request = request with { ReleasedBy = node.Id };
        if (state.Owner is { } owner && owner != request.ReleasedBy)
        {
            if (node.Membership.View.Find(owner) is { } peer)
                return peer.IsReachable
                    ? Redirect(peer, request)
                    : Wait($"its node {peer.Profile.Alias} is unreachable");
            if (!await node.Session.IsDeadAsync(owner).ConfigureAwait(false))
                return Wait("its node has not been removed from the cluster yet");
        }
        if (!record.Origin.IsDurable && state.Status < ProgramStatus.Completed)
        {
            state = state with { Status = ProgramStatus.Lost, Owner = null, WakeAt = null, EndedAt = node.Clock.Now };
            await store.OverwriteAsync(record, state).ConfigureAwait(false);
        }
        // The sweep deletes a program that has ended only if it has no owner.
        else if (!record.Origin.IsDurable && state.Owner is not null)
        {
            await store.OverwriteAsync(record, state with { Owner = null }).ConfigureAwait(false);
        }
        // A service that never started does not keep its name, and start() takes over the name of one that has ended.
        if (
            record.Origin.Kind == ProgramKind.Service
            && request.Creation is { } creation
            && (
                state.Status == ProgramStatus.Failed
                || (state.Status >= ProgramStatus.Completed && creation.Template is not null)
            )
        )
        {
            await store.DeleteProgramAsync(record.Instance).ConfigureAwait(false);
            return await CreateAsync(request, tenant).ConfigureAwait(false);
        }
        if (state.Status == ProgramStatus.Faulted)
            return new Decision(Response: Faulted(record));
        if (!record.Origin.IsDurable || (state.Status >= ProgramStatus.Completed && state.Detail is not null))
            return new Decision(Response: Failed.Ended(record.Id, state.Status));
        try
        {
            return await RecoverAsync(request, record, tenant, store).ConfigureAwait(false);
        }
        catch (InvalidDataException corrupt)
        {
            return await FaultAsync(record, corrupt.Message, store).ConfigureAwait(false);
        }
    }

    private async Task<Decision> RecoverAsync(
        Activate request,
        ProgramRecord record,
        Tenant tenant,
        IProgramStore store
    )
    {
        CatalogState state = record.State;
        Template template = await node
            .Catalog.GetTemplateAsync(tenant.Name, record.Origin.Template.Hex)
            .ConfigureAwait(false);
        Rollout? rollout =
            template.Deployment.Length == 0
                ? null
                : await node.Catalog.FindRolloutAsync(tenant.Name, template.Deployment).ConfigureAwait(false);
        if (!await TryLoadImagesAsync(tenant, template, rollout?.For(record.Id)).ConfigureAwait(false))
            return WaitForMemory(tenant);
        OfferedVersion? offer = await UpgradeSource
            .FindAsync(node, record.Id, template.Deployment, template.Version)
            .ConfigureAwait(false);
        Template needs = await NeedsOfAsync(tenant, template).ConfigureAwait(false);
        Template? nextNeeds = offer is null
            ? null
            : await NeedsOfAsync(tenant, offer.Target.Template).ConfigureAwait(false);
        if (Elsewhere(request, record, needs, nextNeeds) is { } decision)
        {
            if (
                decision.Response is Busy busy
                && MissingFunctions(needs).Length > 0
                && state.Detail != busy.Reason
                && state.Status < ProgramStatus.Faulted
            )
            {
                node.Logger.ProgramStalled(record.Id.Tenant, record.Id.Name, busy.Reason);
                DateTimeOffset? wakeAt = state.Owner is null ? state.WakeAt : node.Clock.Now;
                await store
                    .OverwriteAsync(
                        record,
                        state with
                        {
                            Status = ProgramStatus.Stalled,
                            Detail = busy.Reason,
                            Owner = null,
                            WakeAt = wakeAt,
                        }
                    )
                    .ConfigureAwait(false);
            }
            return decision;
        }
        CrashRecord? crashes = Quarantine.OnActivation(
            state.Crashes,
            state.Status == ProgramStatus.Running && state.Owner != request.ReleasedBy,
            node.Clock.Now
        );
        if (crashes?.Strikes >= Quarantine.MaxStrikes)
        {
            return await FaultAsync(
                    record,
                    $"It was running alone on probation when its node crashed, {Quarantine.MaxStrikes} times in a row. "
                        + "Fix the cause, usually a host function, and resume it; or resume it with skip to fail "
                        + "the offending call.",
                    store
                )
                .ConfigureAwait(false);
        }
        var activation = new Activation(
            record,
            IsNew: false,
            template,
            await node.Catalog.GetImageAsync(tenant.Name, template.Image).ConfigureAwait(false),
            tenant
        )
        {
            Crashes = crashes,
        };
        activation.Offer(offer);
        return new Decision(activation);
    }

    /// <summary>
    /// Reads the images that a program needs. They are paid for only when its activation begins, so a tenant's reads
    /// take turns, and stop while the memory for an earlier one has not been granted.
    /// </summary>
    /// <param name="latest">The version that its deployment gives it; null if it has none.</param>
    /// <returns>False if the program must try again later.</returns>
    private async ValueTask<bool> TryLoadImagesAsync(Tenant tenant, Template template, DeploymentRecord? latest)
    {
        string[] hashes = latest?.Version > template.Version ? [template.Image, latest.Image.Hex] : [template.Image];
        if (AreLoaded())
            return true;
        await tenant.ImageRead.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!AreLoaded() && node.Memory.HasWaitingImage(tenant.Memory))
                return false;
            foreach (string hash in hashes)
                await node.Catalog.GetImageAsync(tenant.Name, hash).ConfigureAwait(false);
            return true;
        }
        finally
        {
            tenant.ImageRead.Release();
        }

        bool AreLoaded() => Array.TrueForAll(hashes, hash => node.Catalog.FindImage(tenant.Name, hash) is not null);
    }

    private async Task<Decision> FaultAsync(ProgramRecord record, string reason, IProgramStore store)
    {
        CatalogState faulted = Quarantine.Fault(record.State, reason, node.Clock.Now);
        if (!await store.OverwriteAsync(record, faulted).ConfigureAwait(false))
            return Wait("another node has just activated it");
        node.Logger.ProgramFaulted(record.Id.Tenant, record.Id.Name, reason);
        return new Decision(Response: Faulted(record with { State = faulted }));
    }

    /// <param name="next">
    /// The template that the program will be upgraded to, whose host functions its node should have too.
    /// </param>
    /// <returns>Null if the program belongs on this node.</returns>
    private Decision? Elsewhere(Activate request, ProgramRecord record, Template template, Template? next = null)
    {
        ClusterView view = node.Membership.View;
        if (next is not null && view.Nodes.Any(peer => CanHost(peer, template) && CanHost(peer, next)))
            template = new Template { HostFunctions = { template.HostFunctions, next.HostFunctions } };
        Peer? target =
            record.PreferredNode is { } alias && view.Find(alias) is { } preferred && CanHost(preferred, template)
                ? preferred
            : Gather(request, template) is { } home ? home
            : CanHost(view.Self, template) ? view.Self
            : Pick(view.Nodes.Where(peer => CanHost(peer, template)), record.Id);
        if (target is not null)
            return target.Profile.Id == node.Id ? null : Redirect(target, request);
        return Wait(
            MissingFunctions(template) is { Length: > 0 } missing
                ? $"no node has the host functions that it needs: {string.Join(", ", missing)}"
                : "no node accepts named programs at the moment"
        );
    }

    /// <summary>
    /// Keeps a small tenant with a dedicated worker on one node, so that it does not cost a process on each. All nodes
    /// derive that home from the tenant's name, and the home passes programs on when it has enough.
    /// </summary>
    /// <returns>
    /// Null if the tenant has no preference, or the request has come from a node that has decided already.
    /// </returns>
    private Peer? Gather(Activate request, Template template)
    {
        Tenant tenant = node.Tenants[request.Program.Tenant];
        if (tenant.Name == ProgramId.DefaultTenant || tenant.ProgramsWorker.Kind != IsolationKind.Dedicated)
            return null;
        Peer[] hosts = [.. node.Membership.View.Nodes.Where(peer => CanHost(peer, template))];
        Peer? home = hosts.MaxBy(peer =>
            XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{tenant.Name}/{peer.Profile.Alias}"))
        );
        if (home?.Profile.Id != node.Id)
            return request.Hops == 0 && tenant.Memory.Programs == 0 ? home : null;
        return tenant.Memory.Programs >= SpreadPrograms && request.Hops <= 1 ? Pick(hosts, request.Program) : null;
    }

    /// <summary>Returns a template with only the host functions that decide where a program can run.</summary>
    private async ValueTask<Template> NeedsOfAsync(Tenant tenant, Template template) =>
        new()
        {
            HostFunctions =
            {
                await node.Hosts.ListRequiredAsync(tenant, template.HostFunctions).ConfigureAwait(false),
            },
        };

    /// <summary>Returns what the best-equipped member lacks.</summary>
    private string[] MissingFunctions(Template template) =>
        node.Membership.View.Nodes.Where(peer => peer.Profile.AcceptsNamedPrograms)
            .Select(peer => template.HostFunctions.Except(peer.Profile.HostFunctions).ToArray())
            .MinBy(missing => missing.Length)
        ?? [];
}
