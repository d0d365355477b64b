using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore;

/// <summary>Tells the node where an application's web server listens.</summary>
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
        WhenStarted(services, addresses =>
        {
            foreach (BindingAddress address in addresses)
                ports.Add(address.Port);
        });
    }

    /// <summary>Makes the server's address the default of <see cref="NodeOptions.PublicUrl"/>.</summary>
    public static void PublishAddress(IServiceProvider services, string prefix)
    {
        ApiAddress api = services.GetRequiredService<IOptions<IridiumOptions>>().Value.Node.Api;
        api.Expect(prefix);
        WhenStarted(services, addresses =>
            api.Listen(addresses.FirstOrDefault(one => one.Host is not ("0.0.0.0" or "[::]" or "*" or "+"))?.ToString())
        );
    }

    private static void WhenStarted(IServiceProvider services, Action<IEnumerable<BindingAddress>> use) =>
        services
            .GetService<IHostApplicationLifetime>()
            ?.ApplicationStarted.Register(() =>
            {
                var server = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>();
                use(server?.Addresses.Select(BindingAddress.Parse).Where(address => address.Port > 0) ?? []);
            });
}
