using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Palladium;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Client;

public sealed class PendingCommandTests
{
    private const string Source = """
        import asyncio, host
        from iridium import call
        async def run():
            calls = call(host.refund, 1), call(host.refund, 2), call(host.quote)
            return repr(await asyncio.gather(*calls, return_exceptions=True))
        """;

    [Fact]
    public async Task Pending_calls_of_an_application_are_listed_shown_and_decided()
    {
        await using WebApplication application = await StartAsync();
        var client = application.Services.GetRequiredService<IridiumClient>();
        var tool = new Daemon { Variables = { ["IRIDIUM_SERVER"] = application.Urls.Single() } };
        await client.DeployAsync("till", new ProgramSource(Source, "till.py"));
        CallId call = await client.GetProgram("till").SendAsync("run", []);
        using var patience = new CancellationTokenSource(Daemon.Patience);
        string[] ids = [];
        while (ids.Length < 3)
            ids = [.. (await client.PendingCalls.WaitAsync("till", patience.Token)).Select(pending => pending.Id)];

        Assert.Matches($@"{ids[0]} +till +approval .* host.refund\(cents=1\)", await RunAsync("pending"));
        Assert.Equal("", await RunAsync("pending", "--program", "other"));
        Assert.Equal("Approved host.refund() of till.", await RunAsync("pending", "complete", ids[0]));
        Assert.Equal("Rejected host.refund() of till.", await RunAsync("pending", "fail", ids[1], "too much"));
        Assert.Contains(
            "\"status\":\"completed\"",
            await RunAsync("pending", "complete", ids[2], "42", "--output=json")
        );

        Assert.Equal("[1, HostRejected('too much'), 42]", await client.GetResultAsync<string>(call, patience.Token));
        Assert.Matches("(?s)failed by anonymous.*too much", await RunAsync("pending", "show", ids[1]));
        Assert.Contains("already completed", (await tool.RunAsync("pending", "complete", ids[0])).Failed());
        Assert.Contains("`iridium pending` lists", (await tool.RunAsync("pending", "fail", "nope")).Failed());
        await tool.DisposeAsync();
        await application.StopAsync();

        async Task<string> RunAsync(params string[] words) => (await tool.RunAsync(words)).Succeeded();
    }

    private static async Task<WebApplication> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default)
            .UseInMemoryStore()
            .AddHostFunctions(host =>
                host.Add("refund", (long cents) => cents, new HostFunctionOptions { RequiresApproval = true })
                    .Add("quote", (HostCallContext call) => call.DeferAsync<long>())
            );
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        WebApplication application = builder.Build();
        application.MapIridiumApi();
        await application.StartAsync();
        return application;
    }
}
