using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Client;

public sealed class DeploymentListTests
{
    [Fact]
    public async Task A_deployment_that_is_deleted_while_it_is_listed_is_left_out()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default).UseInMemoryStore();
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        await using WebApplication application = builder.Build();
        var client = application.Services.GetRequiredService<IIridiumAdmin>();
        application.Use(
            async (http, next) =>
            {
                if (http.Request.Path.Value!.EndsWith("/doomed/rollout", StringComparison.Ordinal))
                    await client.DeleteDeploymentAsync("doomed");
                await next(http);
            }
        );
        application.MapIridiumApi();
        await application.StartAsync();
        await client.DeployAsync("doomed", new ProgramSource("def run(): pass", "a.py"));
        await client.DeployAsync("kept", new ProgramSource("def run(): pass", "a.py"));
        var tool = new Daemon { Variables = { ["IRIDIUM_SERVER"] = application.Urls.Single() } };

        string table = (await tool.RunAsync("deployments")).Succeeded();

        Assert.Contains("kept", table);
        Assert.DoesNotContain("doomed", table);
    }
}
