using System.IO.Hashing;
using System.Runtime.InteropServices;
using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Rendezvous hashing (Thaler and Ravishankar): nodes that know the same hosts choose the same one, and a host that
/// comes or goes changes the choice only for its own share. It goes by alias, so a restarted node gets that share back.
/// </summary>
internal static class Rendezvous
{
    /// <summary>Returns the node that a program's first request goes to; null if there are no hosts.</summary>
    public static Peer? HomeOf(ProgramId program, IEnumerable<Peer> hosts) =>
        Choose(hosts, HashOf(program.Name, HashOf(program.Tenant, 0)));

    /// <summary>Returns the node on which a small tenant's programs gather; null if there are no hosts.</summary>
    public static Peer? HomeOf(string tenant, IEnumerable<Peer> hosts) => Choose(hosts, HashOf(tenant, 0));

    private static Peer? Choose(IEnumerable<Peer> hosts, long key) =>
        hosts.MaxBy(host => HashOf(host.Profile.Alias, key));

    private static long HashOf(string text, long seed) =>
        (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan()), seed);
}
