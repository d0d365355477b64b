using System.Net;
using System.Net.Sockets;
using Microsoft.Security.AntiSSRF;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>
/// Recognizes addresses that are not globally reachable, such as those of this machine and its networks.
/// </summary>
internal static class PrivateAddress
{
    /// <summary>The networks in IANA's special-purpose address registries.</summary>
    /// <remarks>The package's HTTP handler has one policy for all requests, so it cannot apply grants.</remarks>
    private static readonly IPNetwork[] Special =
    [
        .. IPAddressRanges.recommendedLatest.Select(network => IPNetwork.Parse(network)),
    ];

    /// <summary>The addresses that no grant opens. The package lacks most clouds' metadata services.</summary>
    private static readonly IPNetwork[] Closed =
    [
        .. from network in (string[])
            [
                // Link-local addresses, among which most clouds serve metadata and credentials.
                "169.254.0.0/16",
                "fe80::/10",
                // The metadata services of Alibaba, Azure, Oracle, AWS, Google, Linode and Scaleway elsewhere.
                "100.100.100.200/32",
                "168.63.129.16/32",
                "192.0.0.192/32",
                "fd00:c1::a9fe:a9fe/128",
                "fd00:ec2::/32",
                "fd20:ce::254/128",
                "fd00:a9fe:a9fe::1/128",
                "fd00:42::42/128",
                // Other names for this machine, and IPv6 addresses that embed any IPv4 address.
                "0.0.0.0/8",
                "::/96",
                "64:ff9b::/32",
                "2001::/32",
                "2002::/16",
            ]
        select IPNetwork.Parse(network),
    ];

    /// <summary>The only IPv6 range from which global addresses are allocated.</summary>
    private static readonly IPNetwork Public = IPNetwork.Parse("2000::/3");

    /// <param name="address">An address that is not IPv4 mapped to IPv6.</param>
    public static bool IsClosed(IPAddress address) =>
        !address.Equals(IPAddress.IPv6Loopback) && Closed.Any(network => network.Contains(address));

    public static bool Is(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        return (address.AddressFamily == AddressFamily.InterNetworkV6 && !Public.Contains(address))
            || Special.Any(network => network.Contains(address));
    }
}
