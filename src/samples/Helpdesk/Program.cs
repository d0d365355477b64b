using System.Security.Claims;
using Helpdesk;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

var builder = WebApplication.CreateBuilder(args);
string? postgres = builder.Configuration.GetConnectionString("Postgres");
builder.Services.AddDbContext<HelpdeskDb>(db =>
{
    if (postgres is null)
        db.UseSqlite(builder.Configuration.GetConnectionString("Sqlite"));
    else
        db.UseNpgsql(postgres, npgsql => npgsql.EnableRetryOnFailure());
});
builder.Services.AddSingleton<CrmServer>().AddSingleton<MailServer>().AddValidation();

// begin-snippet: helpdesk-schemes
builder.Services.AddAuthorization().AddAuthentication("Cookies").AddCookie().AddIridiumTokens();

// end-snippet

// begin-snippet: helpdesk-services
builder
    .Services.AddIridium(options => options.Store.Location = postgres ?? "iridium.db")
    .AddEvent<TicketCreated>("ticket.created")
    .AddEvent<TicketAnswered>("ticket.answered")
    .AddHook<TicketCreated, Refusal>("ticket.check", new() { Timeout = TimeSpan.FromSeconds(2) })
    .UseOutbox<HelpdeskDb>()
    .AddHostModule<Tickets>("tickets")
    .AddHostModule<Crm>("crm", _ => new() { RateLimit = "crm", Retry = new() })
    .AddHostModule<Mail>("mail")
    .AddRateLimit("crm", new() { PerSecond = 50, Concurrency = 10 })
    .AddRecipeFile("rules", version: 1, "Scripts/rules.py", expireAfter: TimeSpan.FromDays(30))
    .AddRecipeFile("digest", version: 1, "Scripts/digest.py")
    .AddRecipeFile("spam", version: 1, "Scripts/spam.py")
    .AddHealthEventHandler<MailServer>((health, mail, _) => mail.ReportAsync(health))
    .UseCluster(builder.Configuration["NodeAddress"] ?? "127.0.0.1");

// end-snippet
builder.Services.AddHealthChecks().AddIridium();

var app = builder.Build();
app.UseFileServer();
app.MapHealthChecks("/health");
app.MapTickets();

// begin-snippet: helpdesk-api
app.MapIridiumApi("/iridium")
    .RequireAuthorization(policy =>
        policy.AddAuthenticationSchemes("Cookies", IridiumAuthorization.TokenScheme).RequireAuthenticatedUser()
    );

// end-snippet

// begin-snippet: helpdesk-console
var console = new IridiumDashboardOptions
{
    Pages = DashboardPages.All & ~(DashboardPages.Pending | DashboardPages.Usage),
    FrameOrigins = [IridiumDashboardOptions.OwnOrigin], // or "https://app.example.com"
    ProductName = "Automations",
};
app.MapIridiumDashboard("/automations", console).RequireAuthorization();

// end-snippet

// This stands in for your own login: it asks for no password. Each company is a tenant.
app.MapPost("/sign-in/{company:regex(^[a-zA-Z0-9-]+$):maxlength(64)}", async (string company, IIridiumAdmin iridium) =>
{
    IIridiumAdmin tenant = iridium.ForTenant(company);
    if (await tenant.GetDeploymentAsync("rules") is null)
        await tenant.InstallRecipeAsync("rules");
    // begin-snippet: helpdesk-claims
    Claim[] claims =
    [
        new(ClaimTypes.Name, company),
        // ForTenant rejects an invalid name, such as "*", which in this claim would open all tenants.
        new(IridiumAuthorization.TenantClaim, iridium.ForTenant(company).Tenant),
        .. "read deploy operate".Split().Select(role => new Claim(IridiumAuthorization.RoleClaim, role)),
    ];
    return Results.SignIn(new ClaimsPrincipal(new ClaimsIdentity(claims, "demo")));
    // end-snippet
});

// A real application has migrations instead, which include the outbox's tables in the same way.
await using (AsyncServiceScope scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<HelpdeskDb>().Database.EnsureCreatedAsync();
app.Run();
