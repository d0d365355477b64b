using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>
/// Finds the address to publish when a node listens on all interfaces, because peers cannot connect to <c>0.0.0.0</c>.
/// </summary>
internal static class PublicAddress
{
    public static bool IsNeeded(string host) =>
        IPAddress.TryParse(host, out IPAddress? address)
        && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>Returns an IPv4 address of this machine, preferring interfaces with a gateway.</summary>
    /// <exception cref="UserErrorException">This machine has no such address.</exception>
    public static string Find() =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .Where(network =>
                network.OperationalStatus == OperationalStatus.Up
                && network.NetworkInterfaceType != NetworkInterfaceType.Loopback
            )
            .Select(network => network.GetIPProperties())
            .OrderByDescending(network => network.GatewayAddresses.Count)
            .SelectMany(network => network.UnicastAddresses)
            .FirstOrDefault(unicast => unicast.Address.AddressFamily == AddressFamily.InterNetwork)
            ?.Address.ToString()
        ?? throw new UserErrorException(
            "this machine has no address at which other nodes reach it",
            "option --server-bind-host",
            "set one with --public-host, or listen on 127.0.0.1"
        );
}
