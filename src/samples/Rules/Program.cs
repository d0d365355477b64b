// A shop whose customers write rules in Python: every order passes through them.
// dotnet run --project src/samples/Rules, then open the URL that it prints.

using Iridium.Samples;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddSingleton<RuleBook>();
WebApplication application = builder.Build();

using var page = new StreamReader(typeof(RuleBook).Assembly.GetManifestResourceStream("page.html")!);
string html = page.ReadToEnd();
application.MapGet("/", () => Results.Content(html, "text/html"));
application.MapGet("/rules", (RuleBook book) => book.Rules);
application.MapPost("/check", (Rule rule, RuleBook book) => book.Check(rule));
application.MapPut("/rules", (Rule rule, RuleBook book) => book.Save(rule));
application.MapPost("/orders", (Order order, RuleBook book) => book.ProblemsOf(order));

application.Lifetime.ApplicationStarted.Register(() => Console.WriteLine($"Rules are edited at {application.Urls.First()}"));
application.Run();
