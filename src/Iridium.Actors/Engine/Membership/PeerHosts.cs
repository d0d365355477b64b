using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Finds the host names that a peer may have been configured with. Akka.NET accepts only messages with exactly its own
/// address, so a node that calls itself <c>127.0.0.1</c> ignores those for <c>localhost</c>. A join therefore tries the
/// candidates in turn.
/// </summary>
internal static class PeerHosts
{
    /// <summary>A slow reverse lookup must not delay the join.</summary>
    private static readonly TimeSpan ReverseTimeout = TimeSpan.FromSeconds(1);

    /// <returns>The most likely name first; empty if the host is unknown.</returns>
    public static async Task<ImmutableArray<string>> FindAsync(string host)
    {
        string typed = host.Trim('[', ']');
        IPAddress[] addresses = await ResolveAsync(typed);
        if (addresses.Length == 0)
            return [];
        string machine = Dns.GetHostName();
        bool isLocal = addresses.Any(IPAddress.IsLoopback) || (await ResolveAsync(machine)).Intersect(addresses).Any();
        string[] names = isLocal
            ? [$"{IPAddress.Loopback}", $"[{IPAddress.IPv6Loopback}]", "localhost", machine]
            : await Task.WhenAll(addresses.Select(ReverseLookupAsync));
        return Order(typed, addresses, names);
    }

    /// <summary>The given name comes first, unless it names this machine, whose nodes usually use an address.</summary>
    internal static ImmutableArray<string> Order(string typed, IPAddress[] addresses, string[] names)
    {
        IEnumerable<string> numbers = addresses.Select(Text);
        IEnumerable<string> all =
            IPAddress.TryParse(typed, out _) ? numbers.Concat(names)
            : addresses.Any(IPAddress.IsLoopback) ? numbers.Concat(names).Append(typed)
            : numbers.Prepend(typed).Concat(names);
        return [.. all.Where(name => name.Length > 0).Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    private static async Task<IPAddress[]> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out IPAddress? address))
            return [address];
        try
        {
            return await Dns.GetHostAddressesAsync(host);
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            return [];
        }
    }

    private static async Task<string> ReverseLookupAsync(IPAddress address)
    {
        try
        {
            return (await Dns.GetHostEntryAsync(address).WaitAsync(ReverseTimeout)).HostName;
        }
        catch (Exception unknown) when (unknown is SocketException or TimeoutException)
        {
            return "";
        }
    }

    private static string Text(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : $"{address}";
}
