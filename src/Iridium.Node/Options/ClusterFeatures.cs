using System.ComponentModel;
using Akka.Configuration;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>The keys below <c>iridium.cluster</c> for what an application turns on by calling a method.</summary>
internal sealed record ClusterFeatures
{
    [Description(
        "Finds the cluster through the store: the node joins the nodes that hold leases there, or founds the "
            + "cluster. Unless this is set, it is on for a node in daemon mode that has a PostgreSQL store and "
            + "neither seed nodes, --join nor --start-cluster."
    )]
    public bool StoreMembership { get; init; }

    [Description("Faster gossip and failure detection. Turn it off in a cluster of more than a few dozen nodes.")]
    public bool FastFailover { get; init; } = true;

    public static ClusterFeatures From(Config config)
    {
        var features = new ClusterFeatures();
        IridiumHostingExtensions.Bind(features, "Cluster.", config);
        return features;
    }
}
