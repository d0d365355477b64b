using System.Net;
using Akka.Actor;
using Akka.Hosting;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors;

// Lets the store decide who is a member of the cluster.
public static partial class IridiumHostingExtensions
{
    private const string JoinsThroughStoreKey = "iridium-joins-through-store";

    /// <summary>
    /// Has the store decide which members are removed, in place of the split-brain resolver. A broken link then costs
    /// at most one node, and a slow store or a starved machine none. <see cref="MembershipOptions"/> has the timeouts.
    /// </summary>
    /// <remarks>
    /// Use it on every node of the cluster, with <c>WithIridium</c>, <c>WithClustering</c> and a store. It sets
    /// <c>akka.cluster.downing-provider-class</c>. A node that is removed stops its actor system, and with it the host.
    /// </remarks>
    /// <param name="builder">The actor system's builder.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithStoreDowning(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Type provider = typeof(StoreDowningProvider);
        return builder.AddHocon(
            $$"""
            akka.cluster.downing-provider-class = "{{provider.FullName}}, {{provider.Assembly.GetName().Name}}"
            # A link that no failure detector watches could stay broken for ever. Akka.NET's default is 9.
            akka.cluster.failure-detector.monitored-by-nr-of-members = 64
            """,
            HoconAddMode.Prepend
        );
    }

    /// <summary>
    /// Has the node join the nodes that hold leases on its store, or found the cluster if there are none. Nodes can
    /// start in any order and at any address, and exactly one cluster forms. It includes
    /// <see cref="WithStoreDowning"/>.
    /// </summary>
    /// <remarks>
    /// Use it on every node of the cluster, with <c>WithIridium</c> and <c>WithClustering</c> and without seed nodes.
    /// Nodes on several machines need a PostgreSQL store.
    /// </remarks>
    /// <param name="builder">The actor system's builder.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithStoreMembership(this AkkaConfigurationBuilder builder) =>
        builder.WithStoreDowning().AddHocon($"{JoinsThroughStoreKey} = on", HoconAddMode.Prepend);

    /// <summary>
    /// Has all nodes with the same store form a cluster and share the work, with <see cref="WithStoreMembership"/> and
    /// fast failover. It is for an application that does not call <c>AddAkka</c>; with both, the host does not start.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="host">
    /// The address at which the other nodes reach this one, and which they find in the store. Whoever can reach it
    /// controls the cluster, so it must be on a private network.
    /// </param>
    /// <param name="port">The port at which the other nodes reach this one; 0 for any free one.</param>
    /// <param name="bindHost">
    /// The address to listen on, such as <c>0.0.0.0</c> in a container; <see langword="null"/> for
    /// <paramref name="host"/>.
    /// </param>
    /// <param name="bindPort">
    /// The port to listen on, if <paramref name="port"/> is forwarded to another; <see langword="null"/> for the same.
    /// </param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">
    /// An address or a port is invalid, or no other node could connect to it.
    /// </exception>
    public static IIridiumBuilder UseCluster(
        this IIridiumBuilder builder,
        string host,
        int port = 0,
        string? bindHost = null,
        int? bindPort = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        var address = new ClusterAddress(host, port, bindHost ?? host, bindPort ?? port);
        ValidateEndpoint(address.Host, address.Port);
        ValidateEndpoint(address.BindHost, address.BindPort);
        if (IPAddress.TryParse(host, out IPAddress? ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)))
        {
            throw new ArgumentException(
                $"No other node can connect to {host}. Pass this node's own address as the host, and {host} as "
                    + $"{nameof(bindHost)}.",
                nameof(host)
            );
        }
        if (address.Port != address.BindPort && (address.Port == 0 || address.BindPort == 0))
        {
            throw new ArgumentException(
                $"The port {port} cannot be forwarded to {bindPort}, because 0 means any free port. Name both ports.",
                nameof(bindPort)
            );
        }
        builder.Services.AddSingleton(address);
        return builder;
    }

    internal static bool JoinsThroughStore(ActorSystem system) => system.Settings.Config.HasPath(JoinsThroughStoreKey);

    private static void ValidateEndpoint(string host, int port)
    {
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || port is < 0 or > ushort.MaxValue)
            throw new ArgumentException($"'{host}' and {port} are not a host and a port, such as 10.0.0.7 and 8110.");
    }
}
