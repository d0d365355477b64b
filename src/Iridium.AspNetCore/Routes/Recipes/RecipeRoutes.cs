using Iridium.Actors.Features.Recipes;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Lists and installs the application's recipes.</summary>
internal static class RecipeRoutes
{
    private const string Recipe = "/recipes/{recipe}";

    public static ApiRoute[] All =>
        [
            Get("listRecipes", "/recipes", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Lists the recipes that the tenant can install.")
                .ReturnsPageOfAll(ListAsync, recipe => recipe.Name),
            Post("installRecipe", $"{Recipe}/install", IridiumRoles.Deploy)
                .WithSummary(
                    "Deploys a recipe under its own name, or updates a deployment that is behind it. "
                        + "The status is 201 for a new version, and 200 if nothing changed."
                )
                .AsCostly()
                .Returns<RolloutRequest, Deployment>(InstallAsync),
            Get("listBehindRecipe", $"{Recipe}/behind", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Lists the deployments of all tenants that have an earlier version of a recipe, and why.")
                .AsClusterWide()
                .ReturnsPage(ListBehindAsync, deployment => deployment.Tenant),
        ];

    private static async IAsyncEnumerable<Recipe> ListAsync(ApiRequest request)
    {
        IReadOnlyList<Recipe> recipes = await request.Client.ListRecipesAsync(request.Cancellation);
        foreach (Recipe recipe in recipes.OrderBy(one => one.Name, StringComparer.Ordinal))
            yield return recipe;
    }

    private static async Task<Deployment> InstallAsync(ApiRequest request, RolloutRequest body)
    {
        DeployOptions options = RolloutRoutes.OptionsOf(request, body);
        Deployment installed = await request.Client.InstallRecipeAsync(
            request.Segment("recipe"),
            options,
            request.Cancellation
        );
        if (installed.IsNew)
            request.Context.Response.StatusCode = StatusCodes.Status201Created;
        return installed;
    }

    private static IAsyncEnumerable<Deployment> ListBehindAsync(ApiRequest request)
    {
        // Unlike other routes of the cluster, it shows tenants' data: the values of their settings.
        request.Context.Features.Get<RequestAudit>()?.IsNotable = true;
        return IridiumRecipes.ListBehindAsync(
            request.Client.Context,
            request.Segment("recipe"),
            request.Text(Page.After),
            request.Cancellation
        );
    }
}
