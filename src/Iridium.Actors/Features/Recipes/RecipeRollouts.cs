using Iridium.Actors.Client;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Recipes;

/// <summary>Starts the jobs that give this node's recipes to the tenants that have earlier versions.</summary>
/// <remarks>
/// It looks only at what is due now. So one rule covers a release, the end of a pause, a corrected setting, an import,
/// and an installation through a replica of the earlier release. Calls must not overlap.
/// </remarks>
internal sealed class RecipeRollouts(ClientContext context, NodeServices node)
{
    private bool _hasCheckedSources;

    /// <summary>Says why a rollout of this node's version must not run now; null if it may.</summary>
    public static async Task<string?> FindObstacleAsync(
        ClientContext context,
        NodeServices node,
        ProgramStore store,
        RecipeVersion recipe
    )
    {
        if (await store.Recipes.IsStoppedAsync(recipe).ConfigureAwait(false))
            return $"An operator has stopped the rollout of version {recipe.Version}.";
        if (await context.Recipes.HasErrorsAsync(node, recipe.Name).ConfigureAwait(false))
            return $"Version {recipe.Version} has errors, which the node's log shows.";
        IReadOnlyList<NodeRecipes> nodes = await store
            .Recipes.ListNodesAsync(node.Options.Membership.LeaseDuration, trustsLeases: node.Session.HasLease)
            .ConfigureAwait(false);
        return RecipeRules.FindObstacle(recipe, nodes);
    }

    public async Task StartDueAsync()
    {
        try
        {
            ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
            if (!_hasCheckedSources)
                await CheckSourcesAsync(store).ConfigureAwait(false);
            _hasCheckedSources = true;
            RecipeCatalog recipes = context.Recipes;
            RecipeVersion[] all = await store
                .Recipes.FindDueAsync(recipes.Versions, node.Clock.Now)
                .ConfigureAwait(false);
            foreach (RecipeVersion due in all)
            {
                if (await FindObstacleAsync(context, node, store, due).ConfigureAwait(false) is null)
                    await store.Recipes.StartRolloutAsync(due, node.Clock.Now).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
            when (failure is StoreUnavailableException or NodeUnavailableException || node.HasStopped)
        {
            // The store's session and the pool of workers report outages.
        }
        catch (Exception failure)
        {
            node.Logger.OperationFailed(failure, "Starting the rollouts of recipes");
        }
    }

    /// <summary>Finds an edit without a new version, which would otherwise silently reach only new tenants.</summary>
    private async Task CheckSourcesAsync(ProgramStore store)
    {
        CompiledRecipe[] all = await context.Recipes.CompileAsync(node, ProgramId.DefaultTenant).ConfigureAwait(false);
        foreach ((Recipe recipe, ImageSummary summary) in all)
        {
            var id = new RecipeVersion(recipe.Name, recipe.Version);
            if (await store.Recipes.FindCurrentAsync(id).ConfigureAwait(false) is not { } installed)
                continue;
            try
            {
                Template template = await node
                    .Catalog.GetTemplateAsync(installed.Tenant, installed.Template.Hex)
                    .ConfigureAwait(false);
                if (template.SourceHash != summary.SourceHash)
                    node.Logger.RecipeChanged(recipe.Name, recipe.Version);
            }
            catch (IridiumException lost) when (lost is StoreDamagedException or ProgramNotFoundException)
            {
                // One tenant's damaged or deleted version must not keep the rollouts from starting.
            }
        }
    }
}
