using System.Text.Json;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;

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
            new(
                "listTenants",
                "GET",
                "/tenants",
                IridiumRoles.Read,
                "Lists the tenants that the caller can access.",
                ApiHandler.Json(ListAsync)
            )
            {
                Parameters = [Page.After, Page.Limit],
            },
            new(
                "describeTenant",
                "GET",
                Tenant,
                IridiumRoles.Read,
                "Returns a tenant's limits, grants, isolation and usage.",
                ApiHandler.Json(async request =>
                    await Tenants.GetAsync(request.Client.Tenant, request.Cancellation) ?? throw NotFound(request)
                )
            ),
            new(
                "getTenantUsage",
                "GET",
                $"{Tenant}/usage",
                IridiumRoles.Read,
                "Returns a tenant's calls, fuel, failures and stored bytes in intervals.",
                ApiHandler.Json(async request =>
                    await Tenants.GetAsync(request.Client.Tenant, request.Cancellation) is null
                        ? throw NotFound(request)
                        : await GetUsageAsync(request, request.Client.Tenant)
                )
            )
            {
                Parameters = [Since, Interval],
            },
            new(
                "getUsage",
                "GET",
                "/usage",
                IridiumRoles.Read,
                "Returns the usage of all tenants together in intervals, and the most active tenants.",
                ApiHandler.Json(request => GetUsageAsync(request, tenant: null))
            )
            {
                Parameters = [Since, Interval],
                IsClusterWide = true,
            },
            new(
                "setTenantLimits",
                "PUT",
                $"{Tenant}/limits",
                IridiumRoles.Admin,
                "Replaces a tenant's limits. A limit that is left out has its default.",
                ApiHandler.NoContent<TenantLimits>(SetLimitsAsync)
            )
            {
                IsClusterWide = true,
            },
            new(
                "setTenantGrants",
                "PUT",
                $"{Tenant}/grants",
                IridiumRoles.Admin,
                "Replaces a tenant's grants. A grant that is left out has its default.",
                ApiHandler.NoContent<Grants>(SetGrantsAsync)
            )
            {
                IsClusterWide = true,
            },
            new(
                "setTenantIsolation",
                "PUT",
                $"{Tenant}/isolation",
                IridiumRoles.Admin,
                "Sets where a tenant's programs run: dedicated, shared:NAME, in-process, or null for the default.",
                ApiHandler.NoContent<IsolationRequest>(SetIsolationAsync)
            )
            {
                IsClusterWide = true,
            },
            new(
                "suspendTenant",
                "POST",
                $"{Tenant}/suspend",
                IridiumRoles.Admin,
                "Stops a tenant's programs from running, and rejects calls to them.",
                ApiHandler.NoContent(request => Tenants.SuspendAsync(request.Client.Tenant, request.Cancellation))
            )
            {
                IsClusterWide = true,
            },
            new(
                "resumeTenant",
                "POST",
                $"{Tenant}/resume",
                IridiumRoles.Admin,
                "Ends a suspension.",
                ApiHandler.NoContent(request => Tenants.UnsuspendAsync(request.Client.Tenant, request.Cancellation))
            )
            {
                IsClusterWide = true,
            },
            JobRoutes.StartingJob(
                new(
                    "deleteTenant",
                    "DELETE",
                    Tenant,
                    IridiumRoles.Admin,
                    "Deletes a tenant, revokes its tokens, and runs a job that removes all its data.",
                    ApiHandler.NoContent(DeleteAsync)
                )
                {
                    IsClusterWide = true,
                }
            ),
        ];

    private Task<Page<TenantDescription>> ListAsync(ApiRequest request)
    {
        IAsyncEnumerable<TenantDescription> tenants = request.Caller.IsBound
            ? request
                .Caller.Tenants.Distinct()
                .Order(StringComparer.Ordinal)
                .ToAsyncEnumerable()
                .Select(
                    async (string name, CancellationToken cancellation) => await Tenants.GetAsync(name, cancellation)
                )
                .OfType<TenantDescription>()
            : Tenants.ListAsync(request.Cancellation);
        return Page.SkipAndTakeAsync(request, tenants, tenant => tenant.Name);
    }

    private Task<UsageHistory> GetUsageAsync(ApiRequest request, string? tenant) =>
        Tenants.GetUsageHistoryAsync(
            tenant,
            request.PastTime(Since)
                ?? (services.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow().AddDays(-30),
            Duration.Parse(request.Text(Interval) ?? "1d", Interval.Name, UsageHistory.Retention),
            request.Cancellation
        );

    private Task SetLimitsAsync(ApiRequest request, TenantLimits limits)
    {
        request.AuditDetail = JsonSerializer.Serialize(limits, ApiJson.Options);
        return Tenants.SetLimitsAsync(request.Client.Tenant, limits, request.Cancellation);
    }

    private Task SetGrantsAsync(ApiRequest request, Grants grants)
    {
        request.AuditDetail = ApiRequest.Shorten(JsonSerializer.Serialize(grants, ApiJson.Options), 2000);
        return Tenants.SetGrantsAsync(request.Client.Tenant, grants, request.Cancellation);
    }

    private Task SetIsolationAsync(ApiRequest request, IsolationRequest wanted)
    {
        TenantIsolation? isolation = null;
        if (wanted.Isolation is not null && !TenantIsolation.TryParse(wanted.Isolation, out isolation))
            throw ApiProblem.BadRequest("'isolation' must be dedicated, shared:NAME, in-process or null.");
        request.AuditDetail = isolation?.ToString() ?? "default";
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
