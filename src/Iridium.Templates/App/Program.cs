using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<IMessageSender, LogMessageSender>();
builder
    .Services.AddIridium()
    .UseSqlite(Path.Combine(builder.Environment.ContentRootPath, "iridium.db"))
    .AddEvent<OrderPlaced>("order.placed")
    .AddHostModule<Buyers>("buyers");
builder.Services.AddAkka("app", akka =>
    akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithIridium()
);

// Hosted services start in order, so this one must follow AddAkka, which starts Iridium.
builder.Services.AddHostedService<ScriptDeployer>();

await using var app = builder.Build();

// Both serve only requests from this machine. Before you put the application behind a proxy, add your login, and call
// RequireAuthorization() on both.
app.MapIridiumApi("/iridium");
app.MapIridiumDashboard("/dashboard");

app.MapGet("/", () => Results.Redirect("/dashboard"));
app.MapPost("/orders/{buyer:alpha:maxlength(64)}/{item}", async (string buyer, string item, IIridiumClient iridium) =>
{
    // This returns when the event is stored. With iridium.ForTenant(name), each of your customers has its own scripts.
    await iridium.PublishAsync(new IridiumEvent("order.placed", new OrderPlaced(item)) { Subject = buyer });
    return Results.Accepted();
});

try
{
    await app.StartAsync();
}
catch (OperationCanceledException) when (app.Lifetime.ApplicationStopping.IsCancellationRequested)
{
    // Ctrl+C or SIGTERM during a deploy would crash app.Run(). The next start deploys again.
}
await app.WaitForShutdownAsync();
