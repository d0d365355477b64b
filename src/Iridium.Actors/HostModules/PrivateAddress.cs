using System.Net;
using System.Net.Sockets;

namespace Iridium.Actors.HostModules;

/// <summary>
/// Recognizes addresses that are not globally reachable, such as those of this machine and its networks.
/// </summary>
internal static class PrivateAddress
{
    /// <summary>The networks in IANA's special-purpose address registries.</summary>
    private static readonly IPNetwork[] Special =
    [
        .. from network in (string[])
            [
                "0.0.0.0/8",
                "10.0.0.0/8",
                "100.64.0.0/10",
                "127.0.0.0/8",
                "169.254.0.0/16",
                "172.16.0.0/12",
                "192.0.0.0/24",
                "192.0.2.0/24",
                "192.88.99.0/24",
                "192.168.0.0/16",
                "198.18.0.0/15",
                "198.51.100.0/24",
                "203.0.113.0/24",
                "224.0.0.0/3",
                // Within 2000::/3: protocol assignments, tunnels that embed an IPv4 address, and documentation.
                "2001::/23",
                "2001:db8::/32",
                "2002::/16",
                "3fff::/20",
            ]
        select IPNetwork.Parse(network),
    ];

    /// <summary>The only IPv6 range from which global addresses are allocated.</summary>
    private static readonly IPNetwork Public = IPNetwork.Parse("2000::/3");

    public static bool Is(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        return (address.AddressFamily == AddressFamily.InterNetworkV6 && !Public.Contains(address))
            || Special.Any(network => network.Contains(address));
    }
}
