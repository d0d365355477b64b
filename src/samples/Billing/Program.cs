using System.Security.Claims;
using Akka.Hosting;
using Billing;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Palladium;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Ledger>();

// begin-snippet: billing-host-module
builder
    .Services.AddIridium(builder.Configuration.GetSection("Iridium"))
    .AddHostModule<Payments>("payments", _ => new HostFunctionOptions { Retry = new RetryPolicy { MaxAttempts = 5 } });

// end-snippet
builder.Services.AddAkka("billing", akka =>
    akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithIridium()
);
builder.Services.AddAuthentication().AddIridiumTokens();
builder
    .Services.AddAuthorizationBuilder()
    .AddPolicy("Merchant", policy =>
        policy.RequireClaim(IridiumAuthorization.TenantClaim).RequireClaim(IridiumAuthorization.RoleClaim, "call")
    );
builder.Services.AddHealthChecks().AddIridium();

var app = builder.Build();
app.MapIridiumApi("/iridium");
app.MapIridiumDashboard("/dashboard", new IridiumDashboardOptions { AllowsTokenSignIn = true });
app.MapPortal();
app.MapHealthChecks("/health");

// begin-snippet: billing-sign-up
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
                    MaxPrograms = 10_000,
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

// begin-snippet: billing-call
app.MapPost(
        "/subscriptions/{customer}",
        async (string customer, string plan, ClaimsPrincipal user, IIridiumClient iridium) =>
        {
            var subscription = iridium.ForTenant(TenantOf(user)).GetProxy<ISubscription>("subscription", customer);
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
                return Results.Problem("A limit has been reached.", statusCode: StatusCodes.Status429TooManyRequests);
            }
        }
    )
    .RequireAuthorization("Merchant");

static string TenantOf(ClaimsPrincipal user) => user.FindFirstValue(IridiumAuthorization.TenantClaim)!;

// end-snippet

app.MapGet("/charges", (ClaimsPrincipal user, Ledger ledger) => ledger.ChargesOf(TenantOf(user)))
    .RequireAuthorization("Merchant");

// Once a token exists, every request needs one. The operator gets the first.
var accessTokens = app.Services.GetRequiredService<IIridiumTokens>();
if (!await accessTokens.ListAsync().AnyAsync())
    Console.WriteLine(
        $"The operator's token, shown only once: "
            + $"{(await accessTokens.CreateAsync("operator", IridiumRoles.Admin)).Secret}"
    );

app.Run();

/// <summary>The functions of subscription.py that the application calls.</summary>
public interface ISubscription
{
    /// <summary>Calls <c>subscribe</c>, and returns the subscription's status.</summary>
    Task<string> SubscribeAsync(string plan);
}
