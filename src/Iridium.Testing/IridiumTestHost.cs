using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Testing;

/// <summary>A node in memory, for tests that need no web server.</summary>
public sealed class IridiumTestHost : IAsyncDisposable
{
    private readonly IHost _host;
    private bool _isDisposed;

    private IridiumTestHost(IHost host) => _host = host;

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
        builder.Services.AddSingleton<IHostLifetime, UnattendedLifetime>();
        IHost host = builder.Build();
        try
        {
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
            return new(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Stops the node, and discards its programs.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        await _host.StopAsync().ConfigureAwait(false);
        await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The default lifetime would take Ctrl+C and SIGTERM from the test runner.</summary>
    private sealed class UnattendedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
