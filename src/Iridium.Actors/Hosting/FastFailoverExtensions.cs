using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Iridium.Actors.Cluster;

namespace Iridium.Actors;

/// <summary>Tunes Akka.Cluster so that programs resume quickly after a node fails.</summary>
public static class FastFailoverExtensions
{
    /// <summary>
    /// Applies the cluster settings of the <c>iridium</c> tool: faster gossip and failure detection, and the immediate
    /// removal of a member whose host reports that nothing listens on its port. Use it on every node of the cluster.
    /// </summary>
    /// <remarks>
    /// The settings affect the whole actor system; those that the application sets itself take precedence. Do not use
    /// this method if a firewall or port mapping can refuse connections to a running node, because that node would be
    /// removed.
    /// </remarks>
    /// <param name="builder">The actor system's builder. Without clustering, the settings have no effect.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithFastFailover(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        using var reader = new StreamReader(
            typeof(FastFailoverExtensions).Assembly.GetManifestResourceStream("fast-failover.conf")!
        );
        Config settings = ConfigurationFactory.ParseString(reader.ReadToEnd());
        if (builder.Configuration.HasValue)
            ReplaceDefaults(builder, settings);
        return builder
            .AddHocon(settings, HoconAddMode.Append)
            .WithActors(
                (system, _) =>
                {
                    if (system is ExtendedActorSystem { Provider: IClusterActorRefProvider } clustered)
                        clustered.SystemActorOf(Props.Create(() => new DeadProcessActor()), "iridium-dead-processes");
                }
            );
    }

    /// <summary>
    /// WithClustering() copies the defaults of its extensions into the builder, where they would hide appended
    /// settings.
    /// </summary>
    private static void ReplaceDefaults(AkkaConfigurationBuilder builder, Config settings)
    {
        Config current = builder.Configuration.Value;
        Config defaults = ClusterSharding
            .DefaultConfig()
            .WithFallback(ClusterSingleton.DefaultConfig())
            .WithFallback(Akka.DistributedData.DistributedData.DefaultConfig());
        foreach (
            string key in KeysOf(settings.Root, "")
                .Where(key => defaults.HasPath(key) && current.GetString(key) == defaults.GetString(key))
        )
            builder.AddHocon($"{key} = {settings.GetString(key)}", HoconAddMode.Prepend);
    }

    private static IEnumerable<string> KeysOf(HoconValue value, string path) =>
        value.IsObject()
            ? value.GetObject().Items.SelectMany(item => KeysOf(item.Value, $"{path}.{item.Key}"))
            : [path[1..]];
}
