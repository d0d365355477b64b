using System.Diagnostics;
using Iridium.AspNetCore;
using Iridium.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>Relays in real processes, which are web tiers with only the HTTP client.</summary>
public sealed class RelayProcessTests
{
    private const int Events = 600;

    [Fact]
    [Trait("Category", "Long")]
    public async Task Two_relays_that_are_killed_again_and_again_neither_lose_nor_repeat_nor_reorder_events()
    {
        const string Source = """
            from iridium import on
            seen = []
            @on("counted", per="subject")
            def count(event): seen.append(event.data.number)
            """;
        using var database = new TestDatabase();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddIridiumTesting();
        await using WebApplication node = builder.Build();
        node.MapIridiumApi();
        await node.StartAsync();
        IIridiumClient acme = node.Services.GetRequiredService<IIridiumClient>().ForTenant("acme");
        await acme.DeployAsync("rules", new ProgramSource(Source, "rules.py"));
        await using ShopDb db = database.Open();
        for (int number = 0; number < Events; number++)
            db.Publish("acme", new IridiumEvent("counted", new Counted(number)));
        await db.SaveChangesAsync();

        // The first kill comes before any deletion, so rows that are published remain for the successors.
        await KillAfterAsync(1);
        Assert.InRange(database.CountRows(), 1, Events);
        await Task.WhenAll(KillAfterAsync(37), KillAfterAsync(130));
        await Task.WhenAll(KillAfterAsync(90), KillAfterAsync(20));
        using Process last = Start();
        using var patience = new CancellationTokenSource(Shop.Patience);
        while (await last.StandardOutput.ReadLineAsync(patience.Token) is { } line && !line.Contains($":{Events - 1},"))
            continue;
        last.Kill();

        await node.Services.GetRequiredService<IridiumTestClock>().AdvanceAsync(TimeSpan.Zero);
        Assert.Equal(Enumerable.Range(0, Events), await acme.GetProgram("rules").QueryAsync<int[]>("seen"));
        await node.StopAsync();

        Process Start() =>
            Process.Start(
                new ProcessStartInfo("dotnet", [GetType().Assembly.Location, database.Location, node.Urls.Single()])
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                }
            )!;

        async Task KillAfterAsync(int events)
        {
            using Process relay = Start();
            for (int count = 0; count < events; count++)
                Assert.NotNull(await relay.StandardOutput.ReadLineAsync().WaitAsync(Shop.Patience));
            relay.Kill();
            await relay.WaitForExitAsync();
        }
    }
}
