using Iridium.Actors.Client;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Recipes;

/// <summary>
/// One step of a job that rolls out a recipe: it deploys to the tenants that the previous step selected, and selects
/// the next ones. A tenant that is no longer due is only counted, so the step can be repeated.
/// </summary>
internal sealed class RolloutStep(
    JobRecord job,
    JobQueue.Step step,
    ClientContext context,
    NodeServices node,
    ProgramStore store
)
{
    /// <summary>Each deploy needs a worker of its tenant, which competes with the workers that handle events.</summary>
    private const int MaxConcurrentDeploys = 4;

    /// <summary>A cancellation or a change of the rate takes effect after this many tenants at most.</summary>
    private const int MaxTenants = 16;

    private readonly RecipeVersion _recipe = job.Recipe;
    private DateTimeOffset _releasedAt;

    /// <returns>The number of tenants that it acted on.</returns>
    public async Task<int> RunAsync()
    {
        if (await FindReasonToStopAsync().ConfigureAwait(false) is { } reason)
        {
            // The remaining tenants are still due, so another job starts as soon as one can.
            await store.Jobs.EndAsync(job, JobStatus.Cancelled, reason, node.Clock.Now).ConfigureAwait(false);
            return 0;
        }
        IReadOnlyList<Installation> selected = await store
            .Recipes.ReadAsync(_recipe.Name, [.. job.Selected])
            .ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        IReadOnlyList<NodeRecipes> nodes = await store
            .Recipes.ListNodesAsync(node.Options.Membership.LeaseDuration, trustsLeases: true)
            .ConfigureAwait(false);
        _releasedAt = now - RecipeRules.AgeOfRelease(nodes);
        var outcomes = new JobOutcomeStatus?[selected.Count];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentDeploys };
        await Parallel
            .ForAsync(0, selected.Count, parallel, async (index, _) =>
                outcomes[index] = await UpdateAsync(selected[index]).ConfigureAwait(false)
            )
            .ConfigureAwait(false);
        if (outcomes.Contains(null))
            throw new NodeUnavailableException("This node has lost the store or its lease during a rollout.");

        int removed = job.Selected.Length - selected.Count;
        var counts = JobCounts.Of([.. outcomes, .. Enumerable.Repeat(JobOutcomeStatus.Skipped, removed)]);
        IReadOnlyList<Installation> due = await store
            .Recipes.ListDueAsync(_recipe, node.Clock.Now, job.After, Math.Min(step.MaxPrograms, MaxTenants))
            .ConfigureAwait(false);
        JobSelection? next = due is [.., var last] ? new([.. due.Select(one => one.TenantId)], last.Tenant) : null;
        await store.Jobs.RecordStepAsync(job, counts, next, node.Clock.Now).ConfigureAwait(false);
        if (next is null)
            Report(job.Description.Succeeded + counts.Succeeded, job.Description.Failed + counts.Failed);
        return selected.Count;
    }

    private void Report(long updated, long behind)
    {
        if (behind > 0)
            node.Logger.RecipeLeftBehind(_recipe.Name, _recipe.Version, updated, behind);
        else
            node.Logger.RecipeRolledOut(_recipe.Name, _recipe.Version, updated);
    }

    private async Task<string?> FindReasonToStopAsync()
    {
        int own = context.Recipes.Find(_recipe.Name)?.Id.Version ?? 0;
        if (own > _recipe.Version)
            return $"Version {own} has replaced version {_recipe.Version}.";
        return RecipeRules.FindObstacle(_recipe, [new NodeRecipes(node.Alias, context.Recipes.Versions)])
            ?? await RecipeRollouts.FindObstacleAsync(context, node, store, _recipe).ConfigureAwait(false);
    }

    /// <returns>Null if the step must be repeated.</returns>
    private async Task<JobOutcomeStatus?> UpdateAsync(Installation installation)
    {
        if (RecipeRules.OutcomeOf(installation, _recipe.Version, node.Clock.Now) is { } known)
            return known;
        Setback setback;
        using var patience = new CancellationTokenSource(RecipeRules.TimeLimitOf(installation), context.Time);
        try
        {
            if (await FindWithdrawnAsync(installation).ConfigureAwait(false) is not { } withdrawn)
            {
                await DeployAsync(installation, patience.Token).ConfigureAwait(false);
                return JobOutcomeStatus.Succeeded;
            }
            setback = RecipeRules.OfRollback(withdrawn);
        }
        catch (TenantSuspendedException)
        {
            return JobOutcomeStatus.Skipped;
        }
        catch (Exception failure) when (failure is StoreUnavailableException || !node.Session.HasLease)
        {
            return null;
        }
        catch (Exception failure)
        {
            if (failure is not (IridiumException or InvalidScriptException or OperationCanceledException))
                node.Logger.OperationFailed(failure, $"Updating {_recipe.Name} of tenant {installation.Tenant}");
            setback = RecipeRules.OfFailure(installation, _recipe.Version, failure);
        }
        DateTimeOffset? retryAt = node.Clock.Now + setback.RetryAfter;
        if (await store.Recipes.HoldBackAsync(_recipe, installation, setback.Problem, retryAt).ConfigureAwait(false))
            return JobOutcomeStatus.Failed;
        // Either the tenant has changed the deployment meanwhile, or the failure came after the version was stored.
        var stored = await store.Recipes.ReadAsync(_recipe.Name, [installation.TenantId]).ConfigureAwait(false);
        return stored.Select(one => RecipeRules.OutcomeOf(one, _recipe.Version, node.Clock.Now)).SingleOrDefault()
            ?? JobOutcomeStatus.Skipped;
    }

    /// <summary>Returns the version that the tenant has rolled back, if that is this one or a later one.</summary>
    private async Task<int?> FindWithdrawnAsync(Installation installation)
    {
        Template current = await node
            .Catalog.GetTemplateAsync(installation.Tenant, installation.Template.Hex)
            .ConfigureAwait(false);
        return current.WithdrawnRecipeVersion >= _recipe.Version ? current.WithdrawnRecipeVersion : null;
    }

    private async Task DeployAsync(Installation installation, CancellationToken cancellationToken)
    {
        var options = new DeployOptions
        {
            ExpectedVersion = installation.Version,
            HidesEvents = true,
            CatchUpSince = _releasedAt,
        };
        // This saves each tenant's new managed worker 0.4 s of CPU time for its compiler (benchmark `recipes`).
        // But functions that are supplied for one tenant can come from that tenant, and must stay in its own worker.
        HostFunctions host = await node
            .Hosts.GetAsync(node.Tenants[installation.Tenant])
            .AsTask()
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        TenantTools? compiler = host == node.Host ? context.Recipes.ToolsOf(node) : null;
        var recipes = new IridiumRecipes(installation.Tenant, context, compiler);
        await node
            .Requests.RunInBackgroundAsync(
                context.RequestsOf(installation.Tenant),
                () => recipes.DeployAsync(context.Recipes.Get(_recipe.Name), options, cancellationToken),
                cancellationToken: cancellationToken
            )
            .ConfigureAwait(false);
    }
}
