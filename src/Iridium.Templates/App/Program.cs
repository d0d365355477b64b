using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<IMessageSender, LogMessageSender>();
IIridiumBuilder automations = builder.Services.AddIridium(builder.Configuration.GetSection("Iridium"));
if (builder.Configuration.GetConnectionString("Iridium") is { } connectionString)
    automations.UsePostgreSql(connectionString);
else if (string.IsNullOrEmpty(builder.Configuration["Iridium:Store:Location"]))
    automations.UseSqlite(Path.Combine(builder.Environment.ContentRootPath, "iridium.db"));
automations
    .AddEvent<OrderPlaced>("order.placed")
    .AddHook<OrderPlaced, Refusal>("order.check", new() { Timeout = TimeSpan.FromSeconds(2) })
    .AddHostModule<Buyers>("buyers")
    .AddHostModule<Owner>("owner")
    // When you change a script, raise its version. The shops that have installed it then get the new code.
    .AddRecipeFile("rules", version: 1, "Scripts/rules.py")
    .AddRecipeFile("digest", version: 1, "Scripts/digest.py")
    .AddRecipeFile("stock", version: 1, "Scripts/stock.py")
    .AddUrlRecipe(version: 1, "order.placed")
    .AddHealthEventHandler<IMessageSender>(
        async (health, sender, _) =>
        {
            if (health.Type == HealthEvent.Failing)
                await sender.SendAsync($"the owner of {health.Tenant}", $"{health.Deployment} is failing.", health.Id);
        }
    );
builder.Services.AddHealthChecks().AddIridium();

var app = builder.Build();

// Restart a replica that is not live, and send requests only to those that are ready.
app.MapHealthChecks("/health/live", new() { Predicate = _ => false });
app.MapHealthChecks("/health/ready");

// Both serve only requests from this machine. Before you put the application behind a proxy, add your login, and call
// RequireAuthorization() on both.
app.MapIridiumApi("/iridium");
app.MapIridiumDashboard("/dashboard");
app.MapGet("/", () => Results.Redirect("/dashboard"));

// Each shop is a tenant, with its own automations.
RouteGroupBuilder shops = app.MapGroup("/shops/{shop:alpha:maxlength(64)}");
shops.MapPut("/", async (string shop, IIridiumAdmin iridium) =>
{
    // A new shop starts with one recipe, and can turn on the others in the dashboard.
    if (await iridium.ForTenant(shop).GetDeploymentAsync("rules") is null)
        await iridium.ForTenant(shop).InstallRecipeAsync("rules");
});

RouteGroupBuilder buyers = shops.MapGroup("/buyers/{buyer:alpha:maxlength(64)}");
buyers.MapPost("/orders/{item}", async (string shop, string buyer, string item, IIridiumClient iridium) =>
{
    IIridiumClient tenant = iridium.ForTenant(shop);
    var order = new OrderPlaced(item);
    HookResult<Refusal> result = await tenant.AskAsync<Refusal>("order.check", order, subject: buyer);
    if (result.Answers is [var first, ..])
        return Results.Conflict(first.Value.Reason);
    // A rule that has failed might have refused. If an order matters more than a rule, go on instead.
    if (result.Failures.Count > 0)
        return Results.Problem("The shop cannot take orders now.", statusCode: 503);
    // This returns when the event is stored. Its receipt names the automations that get it.
    return Results.Ok(await tenant.PublishAsync(new IridiumEvent("order.placed", order) { Subject = buyer }));
});
buyers.MapDelete("/", (string shop, string buyer, IIridiumAdmin iridium) =>
    iridium.ForTenant(shop).EraseSubjectAsync(buyer)
);

app.Run();
