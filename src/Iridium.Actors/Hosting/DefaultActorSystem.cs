using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Hosting;

/// <summary>The addresses of the default actor system, which <c>UseCluster</c> has made a member.</summary>
/// <param name="Host">With <paramref name="Port"/>, where the other nodes connect.</param>
/// <param name="BindHost">With <paramref name="BindPort"/>, where this node listens.</param>
internal sealed record ClusterAddress(string Host, int Port, string BindHost, int BindPort)
{
    /// <remarks>A public port of 0 stands for the port that was bound.</remarks>
    public string ToHocon() =>
        $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp {
              hostname = "{{BindHost}}"
              port = {{BindPort}}
              public-hostname = "{{Host}}"
              public-port = {{Port}}
            }
            """;
}

/// <summary>Runs the node in an actor system of its own, unless the application has called <c>AddAkka</c>.</summary>
/// <remarks>
/// It decides when the host starts, because <c>AddAkka</c> can come before or after <c>AddIridium</c>. For the same
/// reason its actor system has a container of its own: in the application's, the later registration would hide the
/// earlier one.
/// </remarks>
internal sealed class DefaultActorSystem(IServiceProvider application) : IHostedService, IDisposable
{
    private ServiceProvider? _container;
    private IHostedService? _akka;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (application.GetService<AkkaConfigurationBuilder>() is { } own)
        {
            RequireNodeIn(own);
            return Task.CompletedTask;
        }
        _container = new ServiceCollection()
            .AddSingleton(application.GetRequiredService<ILoggerFactory>())
            .AddSingleton(application.GetRequiredService<IHostApplicationLifetime>())
            .AddLogging()
            .AddAkka("iridium", Configure)
            .BuildServiceProvider();
        _akka = _container.GetRequiredService<IHostedService>();
        return _akka.StartAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) =>
        _akka?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public void Dispose() => _container?.Dispose();

    private void Configure(AkkaConfigurationBuilder akka)
    {
        // Akka.Cluster's own actors leave dead letters at a graceful stop, and no actor here is the application's.
        akka.AddHocon("akka.stdout-loglevel = off\nakka.log-dead-letters = off", HoconAddMode.Prepend)
            .AddHocon(TicklessScheduler.Hocon, HoconAddMode.Prepend)
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithNode(application);
        if (application.GetService<ClusterAddress>() is { } address)
            akka.AddHocon(address.ToHocon(), HoconAddMode.Prepend).WithStoreMembership().WithFastFailover();
    }

    private void RequireNodeIn(AkkaConfigurationBuilder own)
    {
        if (application.GetService<ClusterAddress>() is not null)
        {
            throw new InvalidOperationException(
                "UseCluster() configures Iridium's own actor system, but the application has one from AddAkka(). "
                    + "Remove AddAkka(). Or remove UseCluster(), and call WithRemoting(), WithClustering(), "
                    + "WithStoreMembership() and WithIridium() in AddAkka()."
            );
        }
        if (!own.Configuration.HasValue || !own.Configuration.Value.HasPath("akka.actor.serializers.iridium"))
        {
            throw new InvalidOperationException(
                "The application has an actor system from AddAkka(), but Iridium is not a part of it. "
                    + "Call WithIridium() in AddAkka()."
            );
        }
    }
}
