using System.Text.RegularExpressions;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Node.Tests.Documentation;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Client;

/// <summary>The commands of docs/embed/recipes.md, against an application and its next release.</summary>
public sealed class RecipeCommandTests : IAsyncLifetime
{
    private static readonly string Guide = File.ReadAllText(Path.Combine(Page.Root, "docs/embed/recipes.md"));
    private static readonly string Source = Regex.Match(Guide, @"(?s)# dunning\.py\n(.*?)```").Groups[1].Value;

    private readonly Daemon _tool = new();
    private WebApplication? _application;

    public Task InitializeAsync() => ReleaseAsync(1, Source);

    public async Task DisposeAsync()
    {
        await StopAsync();
        await _tool.DisposeAsync();
    }

    [Fact]
    public async Task An_operator_finds_the_tenants_that_stay_behind_and_updates_one()
    {
        Assert.Matches("dunning +1 +Remind late payers", await RunAsync("recipes"));
        await RunAsync("recipes install dunning --set DAYS=3 --tenant acme");
        await RunAsync("recipes install dunning --tenant globex");
        await RunAsync("deployments pause dunning --tenant globex");

        await ReleaseAsync(2, Source.Replace("DAYS: int", "from typing import Literal\nDAYS: Literal[7, 14]"));
        await Poll.UntilAsync(async () =>
            Regex.IsMatch(await RunAsync("jobs"), "roll out dunning version 2 +completed")
        );

        Assert.Contains(await RunAsync("recipes behind dunning"), Guide);
        Assert.Equal(
            "Deployed dunning version 2, with version 2 of the recipe",
            await RunAsync("recipes install dunning --set DAYS=7 --tenant acme")
        );
        Assert.DoesNotContain("acme", await RunAsync("recipes behind dunning --output json"));
    }

    [Fact]
    public async Task Mistakes_say_what_to_do()
    {
        await RunAsync($"deploy {_tool.Folder.File("dunning.py", "def own(): pass")}");

        Assert.Contains("pass --replace", await FailAsync("recipes install dunning"));
        Assert.Contains("The recipes are dunning", await FailAsync("recipes behind dunnign"));
        Assert.Contains("'DAYS'", await FailAsync("recipes install dunning --replace --set DAYS=soon"));
        Assert.Contains("version 1 of the recipe", await RunAsync("recipes install dunning --replace"));
    }

    private async Task<string> RunAsync(string command) => (await _tool.RunAsync(command.Split(' '))).Succeeded();

    private async Task<string> FailAsync(string command)
    {
        Outcome outcome = await _tool.RunAsync(command.Split(' '));
        Assert.NotEqual(0, (int)outcome.Code);
        return outcome.Errors;
    }

    private async Task ReleaseAsync(int version, string source)
    {
        await StopAsync();
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None"]);
        builder
            .Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default)
            .UseSqlite(Path.Combine(_tool.Folder.Path, "recipes.db"))
            .AddRecipe("dunning", version, source);
        builder.Services.AddAkka("recipes", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithIridium()
        );
        _application = builder.Build();
        _application.MapIridiumApi("/iridium");
        await _application.StartAsync();
        _tool.Variables["IRIDIUM_SERVER"] = $"{_application.Urls.Single()}/iridium";
    }

    private async Task StopAsync()
    {
        if (_application is null)
            return;
        await _application.StopAsync();
        await _application.DisposeAsync();
    }
}
