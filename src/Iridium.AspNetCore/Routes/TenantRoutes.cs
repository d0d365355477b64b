using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Isolation">
/// <c>dedicated</c>, <c>shared:NAME</c> or <c>in-process</c>; null for each node's default.
/// </param>
internal sealed record IsolationRequest(string? Isolation);

/// <summary>
/// Tenants' settings and usage. An identity that is bound to a tenant can read its own, and change nothing.
/// </summary>
internal sealed class TenantRoutes(IServiceProvider services)
{
    private const string Tenant = "/tenants/{tenant}";

    private static readonly ApiParameter Since = new(
        "since",
        "string",
        "The start of the period, as an ISO 8601 time or a duration such as 7d. The default is 30d."
    );
    private static readonly ApiParameter Interval = new(
        "interval",
        "string",
        "The length of an interval, such as 5m or 1h. The default is 1d."
    );

    private IIridiumTenants Tenants => services.GetRequiredService<IIridiumTenants>();

    public ApiRoute[] All =>
        [
            Get("listTenants", "/tenants", IridiumRoles.Read)
                .WithSummary("Lists the tenants that the caller can access.")
                .ReturnsPageOfAll(ListAsync, tenant => tenant.Name),
            Get("describeTenant", Tenant, IridiumRoles.Read)
                .WithSummary("Returns a tenant's limits, grants, isolation and usage.")
                .Returns(async request =>
                    await Tenants.GetAsync(request.Client.Tenant, request.Cancellation) ?? throw NotFound(request)
                ),
            Get("getTenantUsage", $"{Tenant}/usage", IridiumRoles.Read)
                .WithSummary("Returns a tenant's calls, fuel, failures and stored bytes in intervals.")
                .WithParameters(Since, Interval)
                .Returns(async request =>
                    await Tenants.GetAsync(request.Client.Tenant, request.Cancellation) is null
                        ? throw NotFound(request)
                        : await GetUsageAsync(request, request.Client.Tenant)
                ),
            Get("getUsage", "/usage", IridiumRoles.Read)
                .WithSummary("Returns the usage of all tenants together in intervals, and the most active tenants.")
                .WithParameters(Since, Interval)
                .AsClusterWide()
                .Returns(request => GetUsageAsync(request, tenant: null)),
            Put("setTenantLimits", $"{Tenant}/limits", IridiumRoles.Admin)
                .WithSummary("Replaces a tenant's limits. A limit that is left out has its default.")
                .AsClusterWide()
                .Runs<TenantLimits>(SetLimitsAsync),
            Put("setTenantGrants", $"{Tenant}/grants", IridiumRoles.Admin)
                .WithSummary("Replaces a tenant's grants. A grant that is left out has its default.")
                .AsClusterWide()
                .Runs<Grants>(SetGrantsAsync),
            Put("setTenantIsolation", $"{Tenant}/isolation", IridiumRoles.Admin)
                .WithSummary(
                    "Sets where a tenant's programs run: dedicated, shared:NAME, in-process, or null for the default."
                )
                .AsClusterWide()
                .Runs<IsolationRequest>(SetIsolationAsync),
            Post("suspendTenant", $"{Tenant}/suspend", IridiumRoles.Admin)
                .WithSummary("Stops a tenant's programs from running, and rejects calls to them.")
                .AsClusterWide()
                .Runs(request => Tenants.SuspendAsync(request.Client.Tenant, request.Cancellation)),
            Post("resumeTenant", $"{Tenant}/resume", IridiumRoles.Admin)
                .WithSummary("Ends a suspension.")
                .AsClusterWide()
                .Runs(request => Tenants.UnsuspendAsync(request.Client.Tenant, request.Cancellation)),
            Delete("deleteTenant", Tenant, IridiumRoles.Admin)
                .WithSummary("Deletes a tenant, revokes its tokens, and runs a job that removes all its data.")
                .AsClusterWide()
                .WithParameters(JobRoutes.Wait, JobRoutes.Rate)
                .AsStartOfJob()
                .Runs(DeleteAsync),
        ];

    private IAsyncEnumerable<TenantDescription> ListAsync(ApiRequest request) =>
        request.Caller.IsBound ? ListOwnAsync(request) : Tenants.ListAsync(request.Cancellation);

    private async IAsyncEnumerable<TenantDescription> ListOwnAsync(ApiRequest request)
    {
        foreach (string name in request.Caller.BoundTenants.Distinct().Order(StringComparer.Ordinal))
            if (await Tenants.GetAsync(name, request.Cancellation) is { } tenant)
                yield return tenant;
    }

    private Task<UsageHistory> GetUsageAsync(ApiRequest request, string? tenant) =>
        Tenants.GetUsageHistoryAsync(
            tenant,
            request.PastTime(Since) ?? request.Now.AddDays(-30),
            Duration.Parse(request.Text(Interval) ?? "1d", Interval.Name, UsageHistory.Retention),
            request.Cancellation
        );

    private Task SetLimitsAsync(ApiRequest request, TenantLimits limits) =>
        Tenants.SetLimitsAsync(request.Client.Tenant, limits, request.Cancellation);

    private Task SetGrantsAsync(ApiRequest request, Grants grants) =>
        Tenants.SetGrantsAsync(request.Client.Tenant, grants, request.Cancellation);

    private Task SetIsolationAsync(ApiRequest request, IsolationRequest wanted)
    {
        TenantIsolation? isolation = null;
        if (wanted.Isolation is not null && !TenantIsolation.TryParse(wanted.Isolation, out isolation))
            throw ApiProblem.BadRequest("'isolation' must be dedicated, shared:NAME, in-process or null.");
        return Tenants.SetIsolationAsync(request.Client.Tenant, isolation, request.Cancellation);
    }

    private Task DeleteAsync(ApiRequest request) => JobRoutes.DeleteAsync(request, Tenants.Jobs, async rate =>
        {
            JobDescription? job = await Tenants.StartDeleteAsync(request.Client.Tenant, rate, request.Cancellation);
            services.GetService<TokenCache>()?.Invalidate();
            return job ?? throw NotFound(request);
        });

    private static ApiProblem NotFound(ApiRequest request) =>
        ApiProblem.NotFound(
            $"There is no tenant '{request.Client.Tenant}'. A tenant exists from its first use until it is deleted. "
                + "GET /jobs shows the progress of a deletion."
        );
}
