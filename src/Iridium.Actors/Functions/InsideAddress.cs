using System.Net;
using System.Net.Sockets;

namespace Iridium.Actors;

/// <summary>Tells addresses of this machine and its networks from those that everybody reaches.</summary>
internal static class InsideAddress
{
    /// <summary>What IANA's registries of special-purpose addresses take from the public ones.</summary>
    private static readonly IPNetwork[] Special =
    [
        .. from network in (string[])
            [
                "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
                "192.0.0.0/24", "192.0.2.0/24",
                "192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
                // Within 2000::/3: protocols, tunnels that carry an address of IPv4, documentation.
                "2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20",
            ]
           select IPNetwork.Parse(network),
    ];

    /// <summary>All of IPv6 that is given to anybody so far.</summary>
    private static readonly IPNetwork Public = IPNetwork.Parse("2000::/3");

    public static bool Is(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        return (address.AddressFamily == AddressFamily.InterNetworkV6 && !Public.Contains(address))
            || Special.Any(network => network.Contains(address));
    }
}
