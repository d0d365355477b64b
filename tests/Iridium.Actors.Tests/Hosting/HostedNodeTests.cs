using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Iridium.Actors.Tests.Hosting;

/// <summary>Applications that add Iridium to an actor system with their own actors and messages.</summary>
public sealed class HostedNodeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Theory, InlineData("on"), InlineData("off")]
    public async Task An_application_is_warned_if_a_certificate_at_its_port_can_cause_a_download(string tls)
    {
        await using TestNode node = await TestNode.StartAsync(
            null,
            hocon: $"akka.remote.dot-netty.tcp.enable-ssl = {tls}"
        );

        Assert.Equal(tls == "on" && OperatingSystem.IsLinux(), node.Log.Any(line => line.Contains("AiaDownloadLimit")));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Two_applications_run_each_others_scripts_and_keep_their_own_messages()
    {
        using IHost first = await StartAsync(
            _ => { },
            akka =>
                akka.WithIridium().WithRemoting("127.0.0.1", 0).WithClustering(new ClusterOptions { Roles = ["shop"] })
        );
        var cluster = Akka.Cluster.Cluster.Get(first.Services.GetRequiredService<ActorSystem>());
        IAsyncEnumerator<NodeEvent> events = first
            .Services.GetRequiredService<IridiumCluster>()
            .SubscribeAsync()
            .GetAsyncEnumerator();
        await cluster.JoinAsync(cluster.SelfAddress);
        using IHost second = await StartAsync(
            options => options.Node.Alias = "second",
            akka =>
                akka.WithRemoting("127.0.0.1", 0)
                    .WithClustering(new ClusterOptions { Roles = ["shop"], SeedNodes = [$"{cluster.SelfAddress}"] })
                    .WithIridium()
        );
        MemberChanged hello = await events.NextAsync<MemberChanged>(changed => changed.Change == MemberChange.Hello);

        var client = first.Services.GetRequiredService<IridiumClient>();
        ProgramHandle script = await client.SpawnAsync(
            new ProgramSource("print(3 * 4)", "price.py"),
            new SpawnOptions { Node = hello.Alias }
        );
        Assert.Equal(ProgramStatus.Completed, (await script.WaitForExitAsync().WaitAsync(Timeout)).Status);
        Assert.Equal("second", (await script.DescribeAsync()).Node);

        Assert.Equal(
            new Sold(3),
            await cluster.System.ActorSelection($"{hello.Address}/user/counter").Ask(new Sell("tea", 3), Timeout)
        );
        Assert.Equal(["shop"], cluster.SelfRoles);
        await Task.WhenAll(
            first.Services.GetRequiredService<ActorSystem>().Terminate(),
            second.Services.GetRequiredService<ActorSystem>().Terminate()
        );
    }

    [Fact]
    public async Task A_subscription_from_before_the_start_has_the_events_that_precede_its_enumeration()
    {
        using IHost host = Build(_ => { }, akka => akka.WithIridium().WithRemoting("127.0.0.1", 0).WithClustering());
        var cluster = host.Services.GetRequiredService<IridiumCluster>();
        IAsyncEnumerable<NodeEvent> events = cluster.SubscribeAsync();

        await host.StartAsync();
        await cluster.StartClusterAsync();
        await host.Services.GetRequiredService<ActorSystem>().Terminate();

        Assert.NotEmpty(await events.OfType<MemberChanged>().ToListAsync());
    }

    [Fact]
    public async Task An_invalid_option_stops_the_host_from_starting() =>
        Assert.Contains(
            "IridiumOptions.Vm.Output.Rate is 0",
            (
                await Assert.ThrowsAsync<OptionsValidationException>(() =>
                    StartAsync(options => options.Vm.Output.Rate = 0, akka => akka.WithIridium())
                )
            ).Message
        );

    private static async Task<IHost> StartAsync(
        Action<IridiumOptions> options,
        Action<AkkaConfigurationBuilder> configure
    )
    {
        IHost host = Build(options, configure);
        await host.StartAsync();
        return host;
    }

    private static IHost Build(Action<IridiumOptions> options, Action<AkkaConfigurationBuilder> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddIridium(options);
        builder.Services.AddAkka("shop", akka =>
        {
            akka.AddHocon(
                """
                akka { loglevel = OFF, stdout-loglevel = OFF, coordinated-shutdown.run-by-actor-system-terminate = off }
                """,
                HoconAddMode.Prepend
            );
            configure(akka);
            akka.WithActors((system, _) => system.ActorOf(Props.Create(() => new Counter()), "counter"));
        });
        return builder.Build();
    }

    public sealed record Sell(string Article, int Number);

    public sealed record Sold(int Number);

    private sealed class Counter : ReceiveActor
    {
        public Counter() => Receive<Sell>(sell => Sender.Tell(new Sold(sell.Number)));
    }
}
