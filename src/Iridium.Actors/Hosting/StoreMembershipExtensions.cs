using Akka.Actor;
using Akka.Hosting;
using Iridium.Actors.Cluster;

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

    internal static bool JoinsThroughStore(ActorSystem system) => system.Settings.Config.HasPath(JoinsThroughStoreKey);
}
