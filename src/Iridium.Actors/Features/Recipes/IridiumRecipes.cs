using System.Runtime.CompilerServices;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Deployments;

namespace Iridium.Actors.Features.Recipes;

/// <summary>Lists and installs recipes for one tenant.</summary>
/// <param name="compiler">Compiles the recipes; null for the tenant's own worker.</param>
internal sealed class IridiumRecipes(string tenant, ClientContext context, TenantTools? compiler = null)
{
    private readonly IridiumClient _client = new(tenant, context) { Compiler = compiler };

    /// <inheritdoc cref="IIridiumTenants.ListBehindRecipeAsync"/>
    public static async IAsyncEnumerable<Deployment> ListBehindAsync(
        ClientContext context,
        string name,
        string? afterTenant,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        RecipeVersion recipe = context.Recipes.Get(name).Id;
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        string? obstacle = await RecipeRollouts.FindObstacleAsync(context, node, store, recipe).ConfigureAwait(false);
        IAsyncEnumerable<Installation> behind = context.ReadAllAsync<Installation>(
            (open, last) => open.Recipes.ListBehindAsync(recipe, last?.Tenant ?? afterTenant, ClientContext.Page),
            cancellationToken
        );
        await foreach (Installation installation in behind.ConfigureAwait(false))
        {
            Deployment? deployment = await new IridiumClient(installation.Tenant, context)
                .GetDeploymentAsync(name, cancellationToken)
                .ConfigureAwait(false);
            if (deployment?.RecipeVersion is not { } version || version >= recipe.Version)
                continue;
            bool isUntried = installation.Offer < recipe.Version && installation.RetryAt is null;
            string? wait = obstacle ?? RecipeRules.ExplainWait(installation, recipe.Version);
            yield return deployment with
            {
                RecipeProblem = isUntried ? wait : deployment.RecipeProblem,
            };
        }
    }

    /// <inheritdoc cref="IIridiumAdmin.ListRecipesAsync"/>
    public async Task<IReadOnlyList<Recipe>> ListAsync(CancellationToken cancellationToken)
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        return await context.Recipes.ListAsync(node, tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="IIridiumAdmin.InstallRecipeAsync"/>
    public async Task<Deployment> InstallAsync(string name, DeployOptions? options, CancellationToken cancellationToken)
    {
        RegisteredRecipe recipe = context.Recipes.Get(name);
        options ??= new DeployOptions();
        Deployment? current = await _client.GetDeploymentAsync(name, cancellationToken).ConfigureAwait(false);
        // A replica of an earlier release must not take a tenant back to its own version.
        if (current?.RecipeVersion >= recipe.Id.Version)
        {
            if (options.Settings is not { Count: > 0 } settings)
                return current;
            DeploymentHandle handle = _client.GetDeploymentHandle(name);
            return await handle.SetSettingsAsync(settings, options, cancellationToken).ConfigureAwait(false);
        }
        if (current is { RecipeVersion: null } && options.ExpectedVersion is null)
            throw new DeploymentRejectedException(
                $"'{name}' has its own code, which installing the recipe would replace, so nothing was changed. "
                    + $"To replace it, pass --replace (in the API, set ExpectedVersion to {current.Version})."
            );
        DeployOptions installation = options with
        {
            ExpectedVersion = options.ExpectedVersion ?? current?.Version ?? 0,
            ExpireAfter = options.ExpireAfter ?? (current is null ? recipe.ExpireAfter : null),
        };
        try
        {
            return await DeployAsync(recipe, installation, cancellationToken).ConfigureAwait(false);
        }
        catch (DeploymentRejectedException) when (options.ExpectedVersion is null)
        {
            // A repeated request, or the rollout, may have come first. That is no conflict.
            Deployment? winner = await _client.GetDeploymentAsync(name, cancellationToken).ConfigureAwait(false);
            if (winner?.RecipeVersion >= recipe.Id.Version)
                return await InstallAsync(name, options, cancellationToken).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Deploys a recipe as any other source is, with the tenant's grants, settings and plan.</summary>
    public Task<Deployment> DeployAsync(
        RegisteredRecipe recipe,
        DeployOptions options,
        CancellationToken cancellationToken
    )
    {
        (string name, int version) = recipe.Id;
        options = options with { RecipeVersion = version, Note = options.Note ?? "From the recipe" };
        return _client.DeployAsync(name, recipe.Source, options, cancellationToken);
    }
}
