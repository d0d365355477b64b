using Akka.Hosting;
using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PackagedApp;

/// <summary>An application whose author has not read about workers.</summary>
internal static class App
{
    public static async Task Main() => Console.WriteLine(await RunAsync());

    /// <returns>The result of a call, and where it ran.</returns>
    public static async Task<string> RunAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddIridium().UseSqlite(":memory:");
        builder.Services.AddAkka("app", akka => akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium());
        using IHost host = builder.Build();
        await host.StartAsync();

        IIridiumClient iridium = host.Services.GetRequiredService<IIridiumClient>();
        await iridium.DeployAsync("math", new ProgramSource("def double(number): return 2 * number", "math.py"));
        int result = await iridium.GetProgram("math").CallAsync<int>("double", [21]);
        WorkerDescription worker = host
            .Services.GetRequiredService<IIridiumCluster>()
            .Status.Workers.Single(one => one.Programs > 0);

        await host.StopAsync();
        return $"{result} from {(worker.IsConfined ? "a confined" : "an unconfined")} worker";
    }
}
