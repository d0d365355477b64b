using Akka.Actor;
using Akka.Hosting;
using Iridium.Actors.Hosting;
using Iridium.Actors.Membership;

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
    /// Runs the node in an actor system of its own, in place of <c>AddAkka</c>. All nodes with the same store form a
    /// cluster, with <see cref="WithStoreMembership"/> and fast failover.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="host">
    /// The address at which the other nodes reach this one. Whoever can reach it controls the cluster, so it must be on
    /// a private network.
    /// </param>
    /// <param name="port">The port; 0 for any free one.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The application already has an actor system.</exception>
    public static IIridiumBuilder UseCluster(this IIridiumBuilder builder, string host, int port = 0)
    {
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || port is < 0 or > ushort.MaxValue)
            throw new ArgumentException($"'{host}' and {port} are not a host and a port, such as 10.0.0.7 and 8110.");
        if (builder.Services.Any(service => service.ServiceType == typeof(ActorSystem)))
            throw new InvalidOperationException(
                "There is an actor system. Add WithIridium() to its AddAkka() instead."
            );
        string hocon = $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "{{host}}", port = {{port}} }
            """;
        EmbeddedHost.AddActorSystem(builder.Services, akka =>
            akka.AddHocon(hocon, HoconAddMode.Prepend).WithStoreMembership().WithFastFailover()
        );
        return builder;
    }

    internal static bool JoinsThroughStore(ActorSystem system) => system.Settings.Config.HasPath(JoinsThroughStoreKey);
}
