using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Actors.Hosting;

/// <summary>The host of a node in a process that belongs to something else, such as a script or a test.</summary>
internal sealed class EmbeddedHost : IHostLifetime, IAsyncDisposable
{
    private IHost _host = null!;
    private bool _isDisposed;

    public IServiceProvider Services => _host.Services;

    public static async Task<EmbeddedHost> StartAsync(
        IServiceCollection services,
        Func<IHost> build,
        CancellationToken cancellationToken
    )
    {
        var embedded = new EmbeddedHost();
        // The default lifetime would take Ctrl+C and SIGTERM from the process's owner.
        services.AddSingleton<IHostLifetime>(embedded);
        embedded._host = build();
        try
        {
            await embedded._host.StartAsync(cancellationToken).ConfigureAwait(false);
            return embedded;
        }
        catch
        {
            embedded._host.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        await _host.StopAsync().ConfigureAwait(false);
        await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
    }

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
