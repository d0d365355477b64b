using Iridium.Actors.Engine.Node;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Iridium.Actors.Tests.Hosting;

/// <summary>Outside development, an application must opt in to workers that are not confined.</summary>
public sealed class ConfinementDefaultTests
{
    [Theory]
    [InlineData("Production", Confinement.Required)]
    [InlineData("Staging", Confinement.Required)]
    [InlineData("Development", Confinement.Preferred)]
    public void The_environment_decides_if_the_application_does_not(string environment, Confinement expected)
    {
        IConfiguration section = Section("Isolation:MaxWorkers", "3");

        Assert.Equal(expected, Resolve(environment, services => services.AddIridium()));
        Assert.Equal(expected, Resolve(environment, services => services.AddIridium(section)));
        Assert.Equal(expected, Resolve(environment, services => services.AddIridium(node => node.Isolation = new())));
        Assert.Equal(
            expected,
            Resolve(environment, services => services.Configure<IridiumOptions>(section).AddIridium())
        );
    }

    [Theory]
    [InlineData("Production", Confinement.Preferred)]
    [InlineData("Development", Confinement.Required)]
    public void The_applications_choice_stands_wherever_it_is_made(string environment, Confinement choice)
    {
        IConfiguration section = Section("Isolation:Confinement", $"{choice}");

        Assert.Equal(choice, Resolve(environment, services => services.AddIridium(section).Services.AddIridium()));
        Assert.Equal(
            choice,
            Resolve(environment, services => services.Configure<IridiumOptions>(section).AddIridium())
        );
    }

    [Fact]
    public async Task An_unconfined_worker_is_refused_with_the_reason_and_the_remedy()
    {
        using IHost host = Build("Production", services =>
            services.AddIridium(options => options.Isolation.Default = "in-process").UseInMemoryStore()
        );
        await host.StartAsync();
        NodeServices node = await host.Services.GetRequiredService<NodeAccessor>().Started;

        string? objection = node.Workers.FindObjection(
            new WorkerReady(Iridium.Runtime.Execution.Engine.Current.ToText(), "this is a test")
        );

        Assert.Contains("it cannot be confined, because this is a test", objection);
        Assert.Contains("set Isolation.Confinement to Preferred", objection);
        await host.StopAsync();
    }

    [Fact]
    public async Task In_production_a_host_starts_only_after_it_has_seen_a_confined_worker()
    {
        using IHost host = Build("Production", services =>
            services.AddIridium(options => options.Isolation.WorkerPath = "/nowhere/worker").UseInMemoryStore()
        );

        var error = await Assert.ThrowsAsync<NodeUnavailableException>(() => host.StartAsync());

        Assert.StartsWith("The node does not start. No worker is available", error.Message);
    }

    private static IConfiguration Section(string key, string value) =>
        new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build();

    private static IHost Build(string environment, Action<IServiceCollection> register)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        register(builder.Services);
        return builder.Build();
    }

    private static Confinement Resolve(string environment, Action<IServiceCollection> register)
    {
        using IHost host = Build(environment, register);
        return host.Services.GetRequiredService<IOptions<IridiumOptions>>().Value.Isolation.Confinement;
    }
}
