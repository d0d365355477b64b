using Iridium.Actors.Diagnostics;
using Iridium.Actors.Jobs;
using Iridium.Actors.Node;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;

namespace Iridium.Actors.Operations;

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

    /// <summary>After this many failed steps, a tenant whose worker or node keeps failing is left behind.</summary>
    private const int MaxRepetitions = 3;

    /// <summary>A tenant can keep its own worker busy. This bounds how long the others then wait.</summary>
    private static readonly TimeSpan TimePerTenant = TimeSpan.FromMinutes(2);

    private readonly RecipeVersion _recipe = job.Recipe;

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
        var outcomes = new JobOutcomeStatus?[selected.Count];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentDeploys };
        await Parallel
            .ForAsync(0, selected.Count, parallel, async (index, _) =>
                outcomes[index] = await UpdateAsync(selected[index]).ConfigureAwait(false)
            )
            .ConfigureAwait(false);
        if (outcomes.Contains(null))
            throw new NodeUnavailableException("A tenant's worker or node was unavailable.");

        int removed = job.Selected.Length - selected.Count;
        var counts = JobCounts.Of([.. outcomes, .. Enumerable.Repeat(JobOutcomeStatus.Skipped, removed)]);
        IReadOnlyList<Installation> due = await store
            .Recipes.ListDueAsync(_recipe, job.After, Math.Min(step.MaxPrograms, MaxTenants))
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
            ?? await RecipeRollouts.FindObstacleAsync(node, store, _recipe).ConfigureAwait(false);
    }

    /// <returns>Null if the step must be repeated.</returns>
    private async Task<JobOutcomeStatus?> UpdateAsync(Installation installation)
    {
        if (installation.Offer >= _recipe.Version)
            return installation.HasProblem ? JobOutcomeStatus.Failed : JobOutcomeStatus.Succeeded;
        if (installation.IsPaused)
            return JobOutcomeStatus.Skipped;
        string? problem;
        using var patience = new CancellationTokenSource(TimePerTenant, context.Time);
        try
        {
            RequestAccount account = context.RequestsOf(installation.Tenant);
            problem = await node
                .Requests.RunInBackgroundAsync(
                    account,
                    () => DeployAsync(installation, patience.Token),
                    default,
                    patience.Token
                )
                .ConfigureAwait(false);
        }
        catch (TenantSuspendedException)
        {
            return JobOutcomeStatus.Skipped;
        }
        catch (Exception failure) when (IsOutage(failure))
        {
            return null;
        }
        catch (Exception failure)
        {
            if (
                failure
                is not (
                    IridiumException
                    or Palladium.InvalidScriptException
                    or ArgumentException
                    or OperationCanceledException
                )
            )
                node.Logger.OperationFailed(failure, $"Updating {_recipe.Name} of tenant {installation.Tenant}");
            problem = RecipeRules.Explain(_recipe.Version, failure);
        }
        if (problem is null)
            return JobOutcomeStatus.Succeeded;
        if (await store.Recipes.HoldBackAsync(_recipe, installation, problem).ConfigureAwait(false))
            return JobOutcomeStatus.Failed;
        // Either the tenant has changed the deployment meanwhile, or the failure came after the version was stored.
        var now = await store.Recipes.ReadAsync(_recipe.Name, [installation.TenantId]).ConfigureAwait(false);
        return now is [var stored] && stored.Offer >= _recipe.Version
            ? await UpdateAsync(stored).ConfigureAwait(false)
            : JobOutcomeStatus.Skipped;
    }

    /// <summary>Whether a failure says nothing about the tenant. Its next attempt may run on another node.</summary>
    private bool IsOutage(Exception failure) =>
        failure is StoreUnavailableException or { InnerException: StoreUnavailableException }
        || !node.Session.HasLease
        || (failure is NodeUnavailableException or IridiumTimeoutException && step.Failures < MaxRepetitions);

    /// <returns>Why the tenant stays behind; null if it has the version now.</returns>
    private async Task<string?> DeployAsync(Installation installation, CancellationToken cancellationToken)
    {
        Template current = await node
            .Catalog.GetTemplateAsync(installation.Tenant, installation.Template.Hex)
            .ConfigureAwait(false);
        if (current.WithdrawnRecipeVersion >= _recipe.Version)
            return RecipeRules.ExplainRollback(current.WithdrawnRecipeVersion);
        var options = new DeployOptions { ExpectedVersion = installation.Version, HidesEvents = true };
        await new IridiumRecipes(installation.Tenant, context)
            .DeployAsync(context.Recipes.Get(_recipe.Name), options, cancellationToken)
            .ConfigureAwait(false);
        return null;
    }
}
