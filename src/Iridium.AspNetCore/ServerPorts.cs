using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Hosting;

namespace Iridium.AspNetCore;

/// <summary>Closes an application's web server to the HTTP requests of programs.</summary>
internal static class ServerPorts
{
    /// <summary>
    /// Adds the server's ports to <see cref="NodePorts"/> when the application has started. Mapping the HTTP API, the
    /// dashboard or MCP does this, because they can trust requests from their own machine.
    /// </summary>
    /// <param name="services">The application's services.</param>
    public static void CloseToPrograms(IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.GetService<NodePorts>() is not { } ports)
            return;
        services
            .GetService<IHostApplicationLifetime>()
            ?.ApplicationStarted.Register(() =>
            {
                var server = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>();
                foreach (BindingAddress address in server?.Addresses.Select(BindingAddress.Parse) ?? [])
                {
                    if (address.Port > 0)
                        ports.Add(address.Port);
                }
            });
    }
}
