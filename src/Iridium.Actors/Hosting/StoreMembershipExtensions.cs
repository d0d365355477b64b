using Akka.Actor;
using Akka.Hosting;
using Iridium.Actors.Cluster;
using Iridium.Actors.Persistence;

namespace Iridium.Actors;

/// <summary>Forms the cluster through the store instead of seed nodes.</summary>
public static class StoreMembershipExtensions
{
    private const string LeasePath = "iridium-store-lease";

    /// <summary>
    /// Has the node register in its store, and join the nodes that are registered there or found the cluster. Nodes can
    /// start in any order and at any address, and exactly one cluster forms. In a partition the side that reaches the
    /// store continues, the majority if both do.
    /// </summary>
    /// <remarks>
    /// Use it on every node of the cluster, with <c>WithIridium</c> and <c>WithClustering</c> and without seed nodes.
    /// It selects the split-brain resolver, with the strategy <c>lease-majority</c>, and turns
    /// <c>down-all-when-unstable</c> off. Nodes on several machines need a PostgreSQL store.
    /// </remarks>
    /// <param name="builder">The actor system's builder.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithStoreMembership(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddHocon(
            $$"""
            {{LeasePath}}.lease-class = "{{NameOf<StoreLease>()}}"
            {{StallAwareResolver.MailboxPath}}.mailbox-type = "{{NameOf<StallAwareResolver.Mailbox>()}}"
            akka.cluster.downing-provider-class = "{{NameOf<StallAwareResolver.Provider>()}}"
            akka.cluster.split-brain-resolver {
              active-strategy = lease-majority
              # Otherwise the other members would down everyone while their leader waits for the store.
              down-all-when-unstable = off
              lease-majority.lease-implementation = {{LeasePath}}
            }
            """,
            HoconAddMode.Prepend
        );
    }

    internal static bool IsEnabled(ActorSystem system) => system.Settings.Config.HasPath(LeasePath);

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
