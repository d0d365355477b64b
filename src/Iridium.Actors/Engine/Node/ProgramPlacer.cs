using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Deployments;
using Microsoft.Extensions.Logging;
using static Iridium.Actors.Engine.Node.PlacementPolicy;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Reads what the <see cref="PlacementPolicy"/> needs, and makes the writes that it asks for. It is thread-safe.
/// </summary>
internal sealed class ProgramPlacer(
    StoreSession session,
    ClusterMembership membership,
    TenantRegistry tenants,
    TenantHosts hosts,
    ProgramCatalog catalog,
    UpgradeSource upgrades,
    MemoryBudget memory,
    WorkerPool workers,
    ClusterClock clock,
    ILogger logger
)
{
    /// <summary>A row that changes more often than this during one placement is left to the next attempt.</summary>
    private const int MaxDecisions = 6;

    /// <summary>Places a program that is not active on this node.</summary>
    /// <returns>
    /// A <see cref="Placement.Here"/>, a <see cref="Placement.Redirect"/> or a <see cref="Placement.Refuse"/>.
    /// </returns>
    public async Task<Placement> PlaceAsync(Request request)
    {
        if (!IsValid(request.Program))
            return Fail(FailureKind.NotFound, "There is no such program: its name is invalid.");
        try
        {
            if (!session.HasLease && session.IsStandalone)
                await session.DemandAsync().ConfigureAwait(false);
            if (!session.HasLease || session.Store is not { } store)
                return WithoutStore(request, membership.View, session.Status);
            Tenant tenant = await tenants.GetAsync(request.Program.Tenant).ConfigureAwait(false);
            if (!await tenants.CatchUpAsync(tenant).ConfigureAwait(false))
                return Wait($"the settings of tenant {tenant.Name} are being read");
            return tenant.IsSuspended
                ? Wait($"tenant {tenant.Name} is suspended")
                : await PlaceAsync(request, tenant, store).ConfigureAwait(false);
        }
        catch (StoreUnavailableException unavailable)
        {
            return Wait(unavailable.Message.TrimEnd('.'));
        }
        catch (ProgramNotFoundException) when (request.Creation?.Template is null)
        {
            // A new reading decides, because the request may have run in a deleted program, or have a successor.
            tenants[request.Program.Tenant].Invalidate();
            return Wait("it has just been deleted");
        }
        catch (Exception damage)
            when (damage is StoreDamagedException or InvalidDataException or ProgramNotFoundException)
        {
            // The program is not quarantined, so it runs again as soon as a deploy has replaced its code.
            return Fail(FailureKind.Faulted, $"The program '{request.Program}' cannot run. {damage.Message}");
        }
        catch (Exception failure)
        {
            logger.OperationFailed(failure, $"Activating {request.Program}");
            return Wait(failure.GetBaseException().Message);
        }
    }

    /// <summary>The name can come from the state of an imported program, and so may never have been checked.</summary>
    private static bool IsValid(ProgramId program) => ProgramId.TryParse(program.Tenant, program.Name) == program;

    private static Placement WaitForMemory(Tenant tenant) =>
        Wait($"programs of tenant {tenant.Name} are waiting for memory");

    private static Placement WaitForWorker(Tenant tenant) => Wait($"tenant {tenant.Name} is waiting for a worker");

    /// <summary>
    /// Programs that wait for workers get half of the node's places, so that tenants with workers keep running. A
    /// tenant that is not in the queue yet can always join it.
    /// </summary>
    private bool IsQueueFull(Tenant tenant) =>
        workers.WaitingUsers > memory.Places / 2 && workers.IsWaiting(tenant.ProgramsWorker);

    /// <summary>
    /// Every write is followed by a new reading of the row, so no decision rests on an assumed outcome.
    /// </summary>
    private async Task<Placement> PlaceAsync(Request request, Tenant tenant, ProgramStore store)
    {
        // This only gives the reason. The commit of the creation is what excludes a deployment that arrives later.
        bool isStart = request.Creation?.Template is not null && Names.FindInternalUse(request.Program.Name) is null;
        if (
            isStart
            && await catalog.FindLatestAsync(tenant.Name, request.Program.Name).ConfigureAwait(false) is not null
        )
            return Fail(FailureKind.Rejected, $"The name '{request.Program}' belongs to a deployment. Choose another.");
        bool isOfOneEvent = EventNames.IsOwnName(request.Program.Name);
        // The name is as new as its event. If another node has delivered that first, the creation is fenced.
        if (isOfOneEvent && request is { Attempt: 1, Creation: not null, Body: Invoke { Event.IsFirstAttempt: true } })
            return await CreateAsync(request, tenant, deletions: default).ConfigureAwait(false);
        // A copy of the event need not find a short run, because the store fences its creation.
        if (request.Body is not Invoke { Event: not null })
            await store.ShortRuns.PromoteAsync(request.Program).ConfigureAwait(false);
        for (int decisions = 0; decisions < MaxDecisions; decisions++)
        {
            (ProgramRecord? record, NameDeletions deletions) = await store
                .Names.FindAsync(request.Program)
                .ConfigureAwait(false);
            if (await CommitPage.FinishAsync(store.Database, record).ConfigureAwait(false))
                continue;
            if (
                record is null
                && isOfOneEvent
                && request.Body is not (Invoke { Event: not null } or Invoke { IsOwn: true })
            )
                return await RefuseWithoutEventAsync(request.Program, store).ConfigureAwait(false);
            if (record is null)
                return await CreateAsync(request, tenant, deletions).ConfigureAwait(false);
            if (CheckState(tenant, record.Origin.Deployment, record.DeploymentState) is { } paused)
                return paused;
            request = Disown(request, record, membership.View);
            OwnerStatus owner = FindDoubtfulOwner(request, record, membership.View) is { } doubtful
                ? await store.Leases.FindOwnerAsync(doubtful).ConfigureAwait(false)
                : OwnerStatus.HasLease;
            if (owner != OwnerStatus.HasLease)
                Coverage.Reach(RareBranch.OwnerWithoutLease);
            Placement placement = Examine(request, record, membership.View, owner, clock.Now);
            if (placement is Placement.Recover recover)
                placement = await RecoverAsync(request, record, recover.Crashes, tenant).ConfigureAwait(false);
            switch (placement)
            {
                case Placement.Overwrite overwrite:
                    await OverwriteAsync(store, record, overwrite.State).ConfigureAwait(false);
                    break;
                case Placement.Delete:
                    if (await FindMismatchAsync(request, tenant).ConfigureAwait(false) is { } mismatch)
                        return new Placement.Refuse(mismatch);
                    await store.Deletions.DeleteProgramAsync(record, isReplacement: true).ConfigureAwait(false);
                    break;
                case Placement.Refuse { Response: Busy busy }:
                    return new Placement.Refuse(busy with { HasMetProgram = true });
                default:
                    return placement;
            }
        }
        return Wait("other nodes keep changing it");
    }

    /// <summary>Only its event creates the instance of a plain handler, and nothing activates a packed one.</summary>
    private static async Task<Placement> RefuseWithoutEventAsync(ProgramId id, ProgramStore store) =>
        await store.PackedInstances.FindAsync(id).ConfigureAwait(false) is { } packed
            ? new Placement.Refuse(Failed.Ended(id, packed.State.Status))
            : Fail(FailureKind.NotFound, $"There is no program '{id}'.");

    /// <summary>A call that does not bind has no effect, so it must not delete the program that it replaces.</summary>
    private async Task<Failed?> FindMismatchAsync(Request request, Tenant tenant)
    {
        ProgramId id = request.Program;
        if (
            request.Body is not Invoke { IsJson: true } call
            || await catalog.FindLatestAsync(id.Tenant, id.Deployment).ConfigureAwait(false) is not { } latest
        )
            return null;
        Blob image = await catalog.GetImageAsync(id.Tenant, latest.Image.Hex).ConfigureAwait(false);
        var bind = new BindArguments(image, call.Function, call.Arguments, tenant.ProgramLimits.PayloadBytes);
        ArgumentsBound bound = await new TenantTools(workers, tenant, id.Deployment)
            .AskBesideProgramsAsync<ArgumentsBound>(bind, CancellationToken.None)
            .ConfigureAwait(false);
        return bound.Failure;
    }

    private async Task OverwriteAsync(ProgramStore store, ProgramRecord record, CatalogState state)
    {
        bool isWritten = await store.OverwriteAsync(record, state).ConfigureAwait(false);
        if (isWritten && state.Status == ProgramStatus.Faulted)
            logger.ProgramFaulted(record.Id.Tenant, record.Id.Name, state.LastFailure!.Message);
        else if (isWritten && state.Status == ProgramStatus.Stalled)
            logger.ProgramStalled(record.Id.Tenant, record.Id.Name, state.Detail!);
    }

    private async Task<Placement> CreateAsync(Request request, Tenant tenant, NameDeletions deletions)
    {
        ProgramId id = request.Program;
        // NotFound would skip an event whose handler was removed, although a rollback can come before the pause ends.
        if (
            request is { Creation: null, Body: Invoke { Event: not null } }
            && CheckState(tenant, id.Deployment, tenant.StateOf(id.Deployment)) is { } waiting
        )
            return waiting;
        if (request.Creation is not { } creation)
            return Fail(FailureKind.NotFound, $"There is no program '{id}'.");
        // Even without a deployment, because a caller takes NotFound as proof that its call has not run.
        if (CheckDeletions(request, deletions) is { } outdated)
            return outdated;
        DeploymentRecord? deployed = creation.Template is null
            ? await catalog.FindLatestAsync(id.Tenant, id.Deployment).ConfigureAwait(false)
            : null;
        if ((creation.Template ?? deployed?.Template.Hex) is not { } hash)
        {
            return Fail(
                FailureKind.NotFound,
                $"There is no program '{id}', and no deployment '{id.Deployment}' to create it from. Deploy it first."
            );
        }
        Template template = await catalog.GetTemplateAsync(tenant.Name, hash, deployed?.Image).ConfigureAwait(false);
        if (template.ProgramKind == ProgramKind.OneShot && id.Key.Length > 0)
            return Fail(FailureKind.NotFound, $"There is no program '{id}'.");
        DeploymentRecord? latest = await FindLatestAsync(tenant, template).ConfigureAwait(false);
        if (CheckState(tenant, template.Deployment, latest?.State ?? DeploymentState.Active) is { } paused)
            return paused;
        if (latest is { IsSuspended: true })
            return Suspended($"the deployment '{template.Deployment}'");
        // The store would refuse the creation, without saying why.
        if (latest is null && await HasTransferAsync(tenant).ConfigureAwait(false))
            return Suspended($"the tenant {tenant.Name}");
        // Each new program could start two more, and none of them would grow. The inbox has admitted an event already.
        if (
            request.Body is not Invoke { Event: not null }
            && await tenant.IsFullAsync(StorageNeed.Progress).ConfigureAwait(false)
        )
            return Fail(FailureKind.Quota, $"'{id}' was not created: {LimitFailure.FarOverStoredBytes}");
        Needs needs = await NeedsOfAsync(tenant, template, creation.Node).ConfigureAwait(false);
        request = Judge(request, needs, membership.View);
        if (FindOtherNode(request, needs, membership.View) is { } elsewhere)
            return elsewhere;
        if (IsQueueFull(tenant))
            return WaitForWorker(tenant);
        // A program that is behind starts its children on its own version.
        bool mayBeBehind = template.Module.Length > 0;
        if (!await TryLoadImagesAsync(tenant, template, mayBeBehind ? latest : null).ConfigureAwait(false))
            return WaitForMemory(tenant);
        Blob image = await catalog.GetImageAsync(tenant.Name, template.Image).ConfigureAwait(false);
        Activation activation = Activation.OfNewProgram(id, template, hash, image, tenant, clock, creation, deletions);
        if (mayBeBehind)
            activation.Offer(await upgrades.FindAsync(id, template.Deployment, template.Version).ConfigureAwait(false));
        return new Placement.Here(activation);
    }

    private async Task<Placement> RecoverAsync(
        Request request,
        ProgramRecord record,
        CrashRecord? crashes,
        Tenant tenant
    )
    {
        try
        {
            Template template = await catalog
                .GetTemplateAsync(tenant.Name, record.Origin.Template.Hex, record.Origin.Image)
                .ConfigureAwait(false);
            DeploymentRecord? latest = await FindLatestAsync(tenant, template).ConfigureAwait(false);
            if (!await TryLoadImagesAsync(tenant, template, latest).ConfigureAwait(false))
                return WaitForMemory(tenant);
            OfferedVersion? offer = await upgrades
                .FindAsync(record.Id, template.Deployment, template.Version)
                .ConfigureAwait(false);
            Needs needs = await NeedsOfAsync(tenant, template, record.PreferredNode).ConfigureAwait(false);
            if (offer is not null && WillUpgrade(request, record.State, offer.Version))
                needs = needs with { AreMet = offer.Obstacle is null };
            needs = needs with { Level = Math.Max(needs.Level, record.State.Crashes?.NeededLevel ?? 0) };
            ClusterView view = membership.View;
            request = Judge(request, needs, view);
            if (Stall(request, record.State, needs, view) is { } stalled)
                return new Placement.Overwrite(stalled);
            if (FindOtherNode(request, needs, view) is { } elsewhere)
                return elsewhere;
            if (IsQueueFull(tenant))
                return WaitForWorker(tenant);
            Blob image = await catalog.GetImageAsync(tenant.Name, template.Image).ConfigureAwait(false);
            var activation = new Activation(record, IsNew: false, template, image, tenant) { Crashes = crashes };
            activation.Offer(offer);
            return new Placement.Here(activation);
        }
        catch (InvalidDataException corrupt)
        {
            return new Placement.Overwrite(Quarantine.Fault(record.State, corrupt.Message, clock.Now));
        }
    }

    private ValueTask<DeploymentRecord?> FindLatestAsync(Tenant tenant, Template template) =>
        template.Deployment.Length == 0 ? default : catalog.FindLatestAsync(tenant.Name, template.Deployment);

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
        using var permit = await SemaphorePermit.TakeAsync(tenant.ImageRead, default).ConfigureAwait(false);
        if (!AreLoaded() && memory.HasWaitingImage(tenant.Memory))
            return false;
        foreach (string hash in hashes)
            await catalog.GetImageAsync(tenant.Name, hash).ConfigureAwait(false);
        return true;

        bool AreLoaded() => Array.TrueForAll(hashes, hash => catalog.FindImage(tenant.Name, hash) is not null);
    }

    private async ValueTask<Needs> NeedsOfAsync(Tenant tenant, Template template, string? preferredNode) =>
        new(
            await hosts.FindObstacleAsync(tenant.Name, template).ConfigureAwait(false),
            preferredNode,
            CountDedicated(tenant)
        )
        {
            Level = template.OldestLevel,
        };

    private Task<bool> HasTransferAsync(Tenant tenant) =>
        session.ReadAsync(store => store.Pauses.HasTransferAsync(tenant.Name), CancellationToken.None);
}
