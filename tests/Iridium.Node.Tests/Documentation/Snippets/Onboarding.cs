using System.Security.Claims;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Palladium;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The snippets of tenants.md. The compiler checks them.</summary>
internal static class Onboarding
{
    public interface ISubscription
    {
        Task<string> SubscribeAsync(string plan);
    }

    public static void Map(WebApplication app)
    {
        // begin-snippet: tenant-sign-up
        // Each merchant is a tenant. It starts with the standard script, and can deploy its own through the API or the
        // dashboard.
        app.MapPost(
                "/merchants/{name:alpha:maxlength(128)}",
                async (string name, IIridiumAdmin iridium, IIridiumTenants tenants, IIridiumTokens tokens) =>
                {
                    IIridiumAdmin merchant = iridium.ForTenant(name);
                    if (await merchant.GetDeploymentAsync("subscription") is not null)
                        return Results.Conflict($"The merchant {name} exists.");

                    await tenants.SetLimitsAsync(
                        name,
                        new TenantLimits
                        {
                            MaxStoredBytes = 100_000_000,
                            MaxFuelPerCall = 10_000_000,
                            MaxCallsPerSecond = 100,
                        }
                    );
                    string source = await File.ReadAllTextAsync(
                        Path.Combine(AppContext.BaseDirectory, "Scripts", "subscription.py")
                    );
                    await merchant.DeployAsync("subscription", new ProgramSource(source, "subscription.py"));
                    IssuedToken token = await tokens.CreateAsync(
                        name,
                        IridiumRoles.Read | IridiumRoles.Call | IridiumRoles.Deploy,
                        tenant: name
                    );
                    return Results.Text(token.Secret);
                }
            )
            .RequireAuthorization()
            .RequireIridiumRole(IridiumRoles.Admin);

        // end-snippet

        // begin-snippet: tenant-call
        app.MapPost(
                "/subscriptions/{customer}",
                async (string customer, string plan, ClaimsPrincipal user, IIridiumClient iridium) =>
                {
                    var subscription = iridium
                        .ForTenant(TenantOf(user))
                        .GetProxy<ISubscription>("subscription", customer);
                    try
                    {
                        return Results.Ok(await subscription.SubscribeAsync(plan));
                    }
                    catch (CallTimeoutException)
                    {
                        // The call has not been aborted, so the customer may still be charged.
                        return Results.Accepted();
                    }
                    catch (LimitException exceeded)
                    {
                        // The messages about limits tell an operator what to do, so the merchant gets others.
                        string problem = $"The script exceeded its limit: {exceeded.Limit}.";
                        return Results.Problem(problem, statusCode: StatusCodes.Status422UnprocessableEntity);
                    }
                    catch (PythonException failure)
                    {
                        return Results.Problem(failure.Message, statusCode: StatusCodes.Status422UnprocessableEntity);
                    }
                    catch (QuotaExceededException)
                    {
                        return Results.Problem(
                            "A limit has been reached.",
                            statusCode: StatusCodes.Status429TooManyRequests
                        );
                    }
                }
            )
            .RequireAuthorization("Merchant");

        static string TenantOf(ClaimsPrincipal user) => user.FindFirstValue(IridiumAuthorization.TenantClaim)!;

        // end-snippet
    }
}
