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
    private const int Events = 1000;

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
        await using WebApplication node = await StartNodeAsync();
        IIridiumClient acme = node.Services.GetRequiredService<IIridiumClient>().ForTenant("acme");
        await acme.DeployAsync("rules", new ProgramSource(Source, "rules.py"));
        await using ShopDb db = database.Open();
        for (int number = 0; number < Events; number++)
            db.Publish("acme", new IridiumEvent("counted", new Counted(number)));
        await db.SaveChangesAsync();

        // The first kill comes before any deletion, so rows that are published remain for the successors.
        await KillAfterAsync(1);
        Assert.Equal(Events, database.CountRows());
        await node.Services.GetRequiredService<IridiumTestClock>().AdvanceAsync(TimeSpan.Zero);
        Assert.Equal(100, await acme.GetProgram("rules").QueryAsync<int>("len(seen)"));
        await Task.WhenAll(KillAfterAsync(2), KillAfterAsync(4));
        await Task.WhenAll(KillAfterAsync(3), KillAfterAsync(1));
        using Process last = Start(database, node, int.MaxValue);
        using var patience = new CancellationTokenSource(Shop.Patience);
        while (await last.StandardOutput.ReadLineAsync(patience.Token) is { } line && !line.Contains($":{Events - 1},"))
            continue;
        last.Kill();

        await node.Services.GetRequiredService<IridiumTestClock>().AdvanceAsync(TimeSpan.Zero);
        Assert.Equal(Enumerable.Range(0, Events), await acme.GetProgram("rules").QueryAsync<int[]>("seen"));
        await node.StopAsync();

        async Task KillAfterAsync(int requests)
        {
            using Process relay = Start(database, node, requests);
            for (int count = 0; count < requests; count++)
                Assert.NotNull(await relay.StandardOutput.ReadLineAsync().WaitAsync(Shop.Patience));
            relay.Kill();
            await relay.WaitForExitAsync();
        }
    }

    [Fact]
    public async Task A_backlog_is_relayed_in_batches_again_after_one_has_failed()
    {
        using var database = new TestDatabase();
        await using WebApplication node = await StartNodeAsync();
        IIridiumClient acme = node.Services.GetRequiredService<IIridiumClient>().ForTenant("acme");
        await acme.DeployAsync("rules", new ProgramSource("def ping(): pass", "rules.py"));
        await acme.PublishAsync(new IridiumEvent("other") { Id = "0" });
        await using ShopDb db = database.Open();
        for (int number = 0; number < 350; number++)
            db.Publish("acme", new IridiumEvent("counted", new Counted(number)) { Id = $"{number}" });
        await db.SaveChangesAsync();

        using Process relay = Start(database, node, int.MaxValue);
        using var patience = new CancellationTokenSource(Shop.Patience);
        string? request;
        do request = await relay.StandardOutput.ReadLineAsync(patience.Token);
        while (request?.Contains(":250,") == false);
        relay.Kill();

        Assert.StartsWith("[", request);
        await node.StopAsync();
    }

    private static async Task<WebApplication> StartNodeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddIridiumTesting();
        WebApplication node = builder.Build();
        node.MapIridiumApi();
        await node.StartAsync();
        return node;
    }

    private Process Start(TestDatabase database, WebApplication node, int requests) =>
        Process.Start(
            new ProcessStartInfo(
                "dotnet",
                [GetType().Assembly.Location, database.Location, node.Urls.Single(), $"{requests}"]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
}
