using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Debugger;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Restores;

/// <summary>
/// Returns a durable program to a point in its history. It works on the store alone, so that it can also help a program
/// that cannot be activated.
/// </summary>
internal sealed class Restorer(
    ProgramId id,
    ClientContext context,
    NodeServices node,
    ProgramStore store,
    CancellationToken cancellationToken
)
{
    /// <summary>How long the program stays inactive if this node fails during the restore.</summary>
    private static readonly TimeSpan Exclusion = TimeSpan.FromSeconds(30);

    public async Task RestoreAsync(ProgramRecord program, RestorePoint point)
    {
        Tenant tenant = await node.Tenants.GetAsync(id.Tenant).ConfigureAwait(false);
        CallAdmission.ThrowIfSuspended(tenant);
        DeploymentStates.RequireActive(program.Origin.Deployment, program.DeploymentState);
        RecordedHistory? history = null;
        try
        {
            PastFound past = await new TenantCopies(id.Tenant, program.Origin.Deployment, context, cancellationToken)
                .AskAsync<PastFound>(program.State.MemoryBytes, _ => PrepareAsync())
                .ConfigureAwait(false);
            Template restored = history!.FindTemplate(past.Template)
                ?? throw new InvalidDataException("The state belongs to none of its versions.");
            await RequireVersionAsync(restored, point).ConfigureAwait(false);
            ProgramRecord fenced = await FenceAsync(program.Instance).ConfigureAwait(false);
            try
            {
                // An activation that misses this finds out before it commits, and within seconds before it answers.
                await context
                    .BroadcastAsync(id.Tenant, new Release(id.Name), CancellationToken.None)
                    .ConfigureAwait(false);
                await CommitAsync(tenant, fenced, past, restored).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not StoreUnavailableException)
            {
                await store
                    .OverwriteAsync(fenced, fenced.State with { ReservedUntil = null, WakeAt = node.Clock.Now })
                    .ConfigureAwait(false);
                throw;
            }
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException)
        {
            throw new ProgramRejectedException(
                $"The history of '{id}' cannot be replayed, so nothing was changed. {unreadable.Message}"
            );
        }

        async Task<WorkerRequest> PrepareAsync()
        {
            history = await new HistoryLoader(node, program)
                .LoadAsync(allowsDamage: true)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            return new FindPast(history, point);
        }
    }

    /// <summary>A node can still have the code of a version that the store has dropped.</summary>
    private async Task RequireVersionAsync(Template template, RestorePoint point)
    {
        if (template.Deployment.Length == 0)
            return;
        Task<DeploymentRecord?> version = store.Deployments.FindAsync(id.Tenant, template.Deployment, template.Version);
        if (await version.ConfigureAwait(false) is null)
            throw new ProgramRejectedException(
                $"At {point}, '{id}' ran version {template.Version} of '{template.Deployment}', which has been pruned "
                    + "or deleted, so nothing was changed. Choose a later point, or recover the program from a backup."
            );
    }

    /// <summary>Takes the program's row from its activation, if it has one, and keeps others from starting.</summary>
    private async Task<ProgramRecord> FenceAsync(long instance)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await store.FindProgramAsync(id).ConfigureAwait(false) is not { } record || record.Instance != instance)
                throw Interfered();
            DateTimeOffset until = node.Clock.Now + Exclusion;
            CatalogState state = ActivationFailure.Interrupted(record.State, until) with
            {
                Owner = null,
                ReservedUntil = until,
            };
            ProgramRecord fenced = record.WithNewEpoch(node.Environment.Random) with { State = state };
            if (await store.ReplaceAsync(record, fenced).ConfigureAwait(false))
                return fenced;
        }
    }

    private async Task CommitAsync(Tenant tenant, ProgramRecord fenced, PastFound past, Template restored)
    {
        ProgramRecord current = await store.FindProgramAsync(id).ConfigureAwait(false) ?? throw Interfered();
        if (current.Epoch != fenced.Epoch)
            throw Interfered();
        RecordedHistory history = await new HistoryLoader(node, current)
            .LoadAsync(allowsDamage: true)
            .ConfigureAwait(false);
        StoredHistory stored = history.Stored;
        DeploymentRecord? latest = await store
            .Deployments.FindAsync(id.Tenant, restored.Deployment)
            .ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        var change = new VersionChange
        {
            From = current.Origin.Version,
            To = restored.Version,
            Point = past.Number,
        };
        // The program is fenced, so no further call can start.
        IReadOnlyList<long> started = await store.PendingCalls.ListStartedAsync(fenced).ConfigureAwait(false);
        IReadOnlyList<long> ended = await store.Runs.ListEndedAsync(fenced, past.Runs).ConfigureAwait(false);
        var request = new RestorePast(history, past.Snapshot, [.. started], [.. ended], change, now);
        // The program is out of service meanwhile, so this request waits for neither fuel nor memory.
        PastRestored answer = await new TenantTools(node.Workers, tenant, restored.Deployment)
            .AskAsync<PastRestored>(request, CancellationToken.None)
            .ConfigureAwait(false);
        (RuntimeCommit taken, bool hasLostEntries, long[] keptRuns) = answer;
        if (StepCheck.Check(taken, stored) is { } violation)
            throw new InvalidDataException($"The worker's answer is impossible: {violation}.");
        if (hasLostEntries)
            await store.History.MarkLostAsync(fenced, stored.LastSequence).ConfigureAwait(false);
        ProgramRecord record = fenced.WithNewEpoch(node.Environment.Random) with
        {
            Origin = Activation.OriginOf(restored, restored.Hash, fenced.Origin.CreatedAt),
        };
        ProgramCommit commit = CatalogRow.CommitOf(record, CommitKind.Activate, taken, now, node.Options.Store) with
        {
            PreviousEpoch = fenced.Epoch,
            OriginBlobs = [],
            DeletesPendingCalls = true,
            StoppedBy = AuditScope.Current.Caller,
            KeptRuns = keptRuns,
            WakesCallers = true,
            State = fenced.State.WithAllOldCallsOf(restored) with
            {
                Status = StoredStatus.Passivated,
                Detail = null,
                ReservedUntil = null,
                WakeAt = now,
                EndedAt = null,
                ExitCode = 0,
                Crashes = null,
                HeldVersion = latest?.Version ?? 0,
                Rejection = null,
            },
        };
        if (await store.CommitAsync(commit).ConfigureAwait(false) != CommitOutcome.Committed)
            throw Interfered();
    }

    private ProgramRejectedException Interfered() =>
        new($"'{id}' was deleted, restored or activated by someone else meanwhile, so this restore changed nothing.");
}
