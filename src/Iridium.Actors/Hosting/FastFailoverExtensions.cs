using Akka.Hosting;

namespace Iridium.Actors;

// Tunes Akka.Cluster for a cluster of up to a few dozen nodes.
public static partial class IridiumHostingExtensions
{
    /// <summary>
    /// Applies the cluster settings of the <c>iridium</c> tool: faster gossip, and a faster failure detector that
    /// tolerates a lack of CPU time. Use it on every node of the cluster.
    /// </summary>
    /// <remarks>
    /// The settings affect the whole actor system; those that the application sets itself take precedence. They do not
    /// change who removes members: see <see cref="IridiumHostingExtensions.WithStoreDowning"/>.
    /// </remarks>
    /// <param name="builder">The actor system's builder. Without clustering, the settings have no effect.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithFastFailover(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        using var reader = new StreamReader(
            typeof(IridiumHostingExtensions).Assembly.GetManifestResourceStream("fast-failover.conf")!
        );
        return builder.AddHocon(reader.ReadToEnd(), HoconAddMode.Append);
    }
}
