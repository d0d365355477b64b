using Iridium.Actors.Client;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Batches;

/// <summary>
/// One step of a batch: it acts on programs that earlier steps have selected, and selects the next ones. It can be
/// repeated, also by two nodes at once; see <see cref="BatchActions"/>.
/// </summary>
internal sealed class BatchStep(JobRecord job, ClientContext context, NodeServices node, ProgramStore store)
{
    /// <summary>Reading fewer programs at once is not worth the round trips.</summary>
    private const int MinPage = 32;

    /// <summary>The pause after a step in which no program has had an outcome.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    private string Tenant => job.Description.Tenant;

    /// <returns>The number of programs that it acted on.</returns>
    public async Task<int> RunAsync(int maxPrograms)
    {
        if (await store.Batches.ReadDefinitionAsync(job).ConfigureAwait(false) is not { } stored)
            return 0;
        var batch = BatchDefinition.Parse(stored);
        Tenant tenant = await node.Tenants.GetAsync(Tenant).ConfigureAwait(false);
        if (batch.Action == JobAction.Call)
            await CallAdmission.CheckAsync(tenant, StorageNeed.Start).ConfigureAwait(false);
        else if (batch.Action is JobAction.Retry or JobAction.Cancel)
            CallAdmission.ThrowIfSuspended(tenant);
        if (batch.Action == JobAction.Delete)
            await store.Deletions.PurgeTenantAsync(job.Description.Tenant, job.TenantId).ConfigureAwait(false);
        var selector = new BatchSelector(Tenant, context, batch, isExact: true);
        IReadOnlyList<SelectedProgram> selected = await store.Batches.ListSelectedAsync(job).ConfigureAwait(false);
        // A program that does not answer must not keep the others from their turn.
        SelectedProgram[] due = [.. selected.OrderBy(program => program.Attempts).Take(maxPrograms)];
        BatchDecision[] decisions = await new BatchActions(job, batch, tenant, context, node, store)
            .DecideAsync(due, selector)
            .ConfigureAwait(false);

        int untried = selected.Except(due).Count(program => program.Attempts == 0);
        int undecided = selected.Count - decisions.Count(decision => decision.Status is not null);
        bool needsMore = untried < maxPrograms && undecided < JobQueue.MaxProgramsPerStep;
        Task<BatchSelection?> selection = needsMore
            ? selector.ReadAsync(job.After, Math.Max(maxPrograms, MinPage), CancellationToken.None)
            : Task.FromResult<BatchSelection?>(null);
        // What the step has done is recorded even if the selection fails.
        await ((Task)selection).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        BatchSelection? next = selection.IsCompletedSuccessfully ? await selection.ConfigureAwait(false) : null;
        int outcomes = await RecordAsync(decisions, next).ConfigureAwait(false);
        await selection.ConfigureAwait(false);

        if (selected.Count == 0 && next is null)
            await store.Jobs.RecordStepAsync(job, new JobCounts(), next: null, node.Clock.Now).ConfigureAwait(false);
        else if (outcomes == 0 && next is null)
            await Task.Delay(Backoff, context.Time).ConfigureAwait(false);
        return outcomes;
    }

    /// <returns>The number of outcomes.</returns>
    private async Task<int> RecordAsync(BatchDecision[] decisions, BatchSelection? next)
    {
        if (decisions.Length == 0 && next is null)
            return 0;
        List<BatchDecision> outcomes = await store
            .Batches.RecordStepAsync(job, decisions, next, node.Clock.Now)
            .ConfigureAwait(false);
        // An activation that misses this finds out before it commits, and within seconds before it answers.
        if (job.Description.Action == JobAction.Delete && outcomes.Exists(one => one.Row is not null))
            await context.BroadcastAsync(Tenant, new EvictDeleted(), CancellationToken.None).ConfigureAwait(false);
        node.Inbox.NudgeNotices(Tenant);
        return outcomes.Count;
    }
}
