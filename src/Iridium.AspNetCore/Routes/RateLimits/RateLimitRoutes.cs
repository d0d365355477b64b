using Iridium.Actors.Features.RateLimits;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>The cluster's rate limits. They concern all tenants, so a bound identity cannot see them.</summary>
internal static class RateLimitRoutes
{
    private const string Limit = "/rate-limits/{name}";

    private const string OfTenant = $"{Limit}/tenants/{{tenant}}";

    public static IEnumerable<ApiRoute> All => Rows.Select(route => route.AsClusterWide());

    private static ApiRoute[] Rows =>
        [
            Get("listRateLimits", "/rate-limits", IridiumRoles.Read)
                .WithSummary("Lists the rate limits, with the calls that run and wait.")
                .ReturnsPageOfAll(ListAsync, limit => limit.Name),
            Get("describeRateLimit", Limit, IridiumRoles.Read).WithSummary("Returns a rate limit.").Returns(GetAsync),
            Put("setRateLimit", Limit, IridiumRoles.Admin)
                .WithSummary("Creates or replaces a rate limit, on all nodes. What is left out is not limited.")
                .Runs<RateLimit>((request, limit) => SetAsync(request, tenant: null, limit)),
            Delete("deleteRateLimit", Limit, IridiumRoles.Admin)
                .WithSummary("Deletes a rate limit. If the application declares it, its values apply again.")
                .Runs(request => SetAsync(request, tenant: null, limit: null)),
            Put("setTenantRateLimit", OfTenant, IridiumRoles.Admin)
                .WithSummary("Gives a tenant values of its own, in place of the limit's perTenant.")
                .Runs<TenantRateLimit>(SetOfTenantAsync),
            Delete("deleteTenantRateLimit", OfTenant, IridiumRoles.Admin)
                .WithSummary("Deletes a tenant's own values.")
                .Runs(request => SetAsync(request, request.Client.Tenant, limit: null)),
            Post("resumeRateLimit", $"{Limit}/resume", IridiumRoles.Operate)
                .WithSummary("Ends all pauses of a rate limit, such as those after status 429.")
                .Runs(request => ResumeAsync(request, tenant: null)),
            Post("resumeTenantRateLimit", $"{OfTenant}/resume", IridiumRoles.Operate)
                .WithSummary("Ends a tenant's own pause. A pause of the whole limit stays.")
                .Runs(request => ResumeAsync(request, request.Client.Tenant)),
        ];

    private static async IAsyncEnumerable<RateLimitDescription> ListAsync(ApiRequest request)
    {
        foreach (RateLimitDescription limit in await request.Client.RateLimits.ListAsync(request.Cancellation))
            yield return limit;
    }

    private static async Task<RateLimitDescription> GetAsync(ApiRequest request) =>
        await ListAsync(request).FirstOrDefaultAsync(limit => limit.Name == request.Segment("name"))
        ?? throw ApiProblem.NotFound($"There is no rate limit '{ApiRequest.Shorten(request.Segment("name"))}'.");

    private static async Task ResumeAsync(ApiRequest request, string? tenant)
    {
        RateLimitDescription limit = await GetAsync(request);
        await request.Client.RateLimits.ResumeAsync(limit.Name, tenant, request.Cancellation);
    }

    private static async Task SetOfTenantAsync(ApiRequest request, TenantRateLimit own)
    {
        await GetAsync(request);
        await SetAsync(
            request,
            request.Client.Tenant,
            new() { PerSecond = own.PerSecond, Concurrency = own.Concurrency }
        );
    }

    private static async Task SetAsync(ApiRequest request, string? tenant, RateLimit? limit)
    {
        string name = request.Segment("name");
        bool existed = await request.Client.RateLimits.SetAsync(name, tenant, limit, request.Cancellation);
        if (limit is null && !existed)
            throw ApiProblem.NotFound(
                $"There is no rate limit '{name}' that an operator has set{(tenant is null ? "" : $" for {tenant}")}."
            );
    }
}
