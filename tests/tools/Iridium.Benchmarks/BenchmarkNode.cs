using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Benchmarks;

/// <summary>A cluster member in this process.</summary>
internal sealed class BenchmarkNode : IDisposable
{
    private const string Settings = """
        akka {
          loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster.failure-detector.acceptable-heartbeat-pause = 60s
        }
        """;

    private readonly IHost _host;

    /// <param name="seed">The node to join; null starts a new cluster.</param>
    /// <param name="hocon">Further settings of the actor system.</param>
    public BenchmarkNode(
        Action<IridiumOptions> configure,
        BenchmarkNode? seed = null,
        string hocon = "",
        IProgramOutputSink? output = null,
        Action<Iridium.Palladium.HostFunctions>? host = null,
        Action<IServiceCollection>? register = null
    )
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddIridium(options =>
        {
            options.Isolation.Default = BenchmarkIsolation.Choose();
            configure(options);
        });
        if (host is not null)
            builder.Services.AddIridium().AddHostFunctions(host);
        if (output is not null)
            builder.Services.AddSingleton(output);
        register?.Invoke(builder.Services);
        builder.Services.AddAkka("bench", akka =>
            akka.AddHocon($"{Settings}\n{hocon}", HoconAddMode.Prepend).WithIridium()
        );
        _host = builder.Build();
        _host.Start();
        (seed is null ? Members.StartClusterAsync() : Members.JoinAsync("127.0.0.1", seed.Address.Port!.Value)).Wait();
        Members.WaitUntilReadyAsync().Wait();
        while (
            seed?.Members.GetMembersAsync().Result.Any(member => member.Alias == Members.Alias && member.Status == "Up")
            == false
        )
            Thread.Yield();
    }

    public IServiceProvider Services => _host.Services;

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public IridiumClient Client => _host.Services.GetRequiredService<IridiumClient>();

    public IIridiumTenants Tenants => _host.Services.GetRequiredService<IIridiumTenants>();

    public Address Address => Cluster.Get(System).SelfAddress;

    public IridiumCluster Members => _host.Services.GetRequiredService<IridiumCluster>();

    public ProgramHandle Start(string deployment, string key, string? node = null)
    {
        ProgramHandle program = Client.GetProgram(deployment, key);
        program.StartAsync(node).Wait();
        return program;
    }

    public void Dispose()
    {
        _host.StopAsync().Wait();
        _host.Dispose();
    }
}
