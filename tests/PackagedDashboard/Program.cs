using System.Text.RegularExpressions;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Dashboard;

// Loads the editor's page and every file that it names. The application has no static files of its own.
WebApplicationBuilder builder = WebApplication.CreateBuilder();
builder.Logging.ClearProviders();
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddIridium().UseInMemoryStore();
builder.Services.AddAkka("app", akka => akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium());
await using WebApplication app = builder.Build();
app.MapIridiumDashboard("/");
await app.StartAsync();

using var browser = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
string page = await browser.GetStringAsync("editor");
string monaco = Find("data-monaco=\"(.+?)\"").Single();
IEnumerable<string> modules = Find("data-(?:api|grammar|worker)=\"(.+?)\"").Select(name => $"{monaco}/{name}.js");
long bytes = 0;
foreach (string file in Find("(?:src|href)=\"(assets/.+?)\"").Concat(modules))
    bytes += (await browser.GetByteArrayAsync(file)).Length;
await app.StopAsync();
Console.WriteLine(bytes > 1_000_000 ? "The editor is complete" : $"The editor has only {bytes} bytes");

IEnumerable<string> Find(string pattern) => Regex.Matches(page, pattern).Select(match => match.Groups[1].Value);
