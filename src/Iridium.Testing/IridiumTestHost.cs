using Iridium.Actors;
using Iridium.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Testing;

/// <summary>A node in memory, for tests that need no web server.</summary>
public sealed class IridiumTestHost : IAsyncDisposable
{
    private readonly EmbeddedHost _host;

    private IridiumTestHost(EmbeddedHost host) => _host = host;

    /// <summary>The application's services, including the fakes that the test has registered.</summary>
    public IServiceProvider Services => _host.Services;

    /// <summary>The client of the default tenant.</summary>
    public IIridiumAdmin Client => Services.GetRequiredService<IIridiumAdmin>();

    /// <summary>The programs' clock, which moves only when the test advances it.</summary>
    public IridiumTestClock Clock => Services.GetRequiredService<IridiumTestClock>();

    /// <summary>Starts a node, as <see cref="IridiumTestingExtensions.AddIridiumTesting"/> configures it.</summary>
    /// <param name="configure">Makes the application's registrations, and replaces services with fakes.</param>
    /// <param name="startTime">The clock's first reading. The default is the current time.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static async Task<IridiumTestHost> StartAsync(
        Action<IServiceCollection>? configure = null,
        DateTimeOffset? startTime = null,
        CancellationToken cancellationToken = default
    )
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        configure?.Invoke(builder.Services);
        builder.Services.AddIridiumTesting(startTime);
        return new(
            await EmbeddedHost.StartAsync(builder.Services, builder.Build, cancellationToken).ConfigureAwait(false)
        );
    }

    /// <summary>Stops the node, and discards its programs.</summary>
    public ValueTask DisposeAsync() => _host.DisposeAsync();
}
