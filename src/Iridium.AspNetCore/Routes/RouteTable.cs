using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.OpenApi;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>All routes of the API. To add one, add a row to one of the groups.</summary>
internal sealed class RouteTable
{
    public RouteTable(IServiceProvider services)
    {
        ApiRoute[] rows =
        [
            .. CallRoutes.All,
            .. ListRoutes.All,
            .. ProgramRoutes.All,
            .. FailureRoutes.All,
            .. PendingRoutes.All,
            .. EventRoutes.All,
            .. HookRoutes.All,
            .. RunRoutes.All,
            .. new LinkRoutes(services).All,
            .. FileRoutes.All,
            .. DeploymentRoutes.All,
            .. DraftRoutes.All,
            .. SettingRoutes.All,
            .. RolloutRoutes.All,
            .. RecipeRoutes.All,
            .. new JobRoutes(services).All,
            .. BatchRoutes.All,
            .. new TenantRoutes(services).All,
            .. new SecretRoutes(services).All,
            .. new WebhookRoutes(services).All,
            .. RateLimitRoutes.All,
            .. new StoreRoutes(services).All,
            .. new TokenRoutes(services).All,
            .. new ClusterRoutes(services).All,
            Get("getOpenApi", "/openapi/v1.json", AnyTenantRole).WithSummary("Describes this API.").Returns(Describe),
        ];
        Routes = [.. rows.SelectMany(row => row.Expand())];
        Unmatched = Get("unmatched", "/{**path}", AnyTenantRole).Runs(Reject);
    }

    public ImmutableArray<ApiRoute> Routes { get; }

    /// <summary>Responds to every other request below the prefix with problem details.</summary>
    public ApiRoute Unmatched { get; }

    private Task<JsonObject> Describe(ApiRequest request) => Task.FromResult(ApiDocument.Describe(request, Routes));

    private Task Reject(ApiRequest request)
    {
        string path = $"/{request.Context.Request.RouteValues["path"]}";
        string methods = string.Join(
            ", ",
            from route in Routes
            where
                new TemplateMatcher(TemplateParser.Parse(route.Pattern), []).TryMatch(path, new RouteValueDictionary())
            select route.Method
        );
        if (methods.Length == 0)
            throw ApiProblem.NotFound(
                "There is no such route. The API's /openapi/v1.json lists the routes. "
                    + "Write a slash within a key as %2F."
            );
        request.Context.Response.Headers.Allow = methods;
        throw new ApiProblem(405, "method-not-allowed", $"This route accepts {methods}.");
    }
}
