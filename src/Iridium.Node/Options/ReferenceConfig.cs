using System.Reflection;
using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>The default configuration.</summary>
internal static class ReferenceConfig
{
    /// <summary>hocon/iridium.conf: all of Iridium's keys, and the tool's changes to Akka.NET's defaults.</summary>
    public static Config Iridium { get; } = ConfigurationFactory.ParseString(TextOf(typeof(ReferenceConfig).Assembly));

    /// <summary>
    /// <see cref="Iridium"/> together with the reference configurations of all Akka.NET packages. It is parsed only to
    /// validate a user's file.
    /// </summary>
    public static Config Everything
    {
        get
        {
            Assembly tool = typeof(ReferenceConfig).Assembly;
            Config all = ConfigurationFactory.ParseString(
                string.Concat(AkkaAssemblies(tool, []).Append(tool).Select(TextOf))
            );
            // Sharding's replicator takes every key of Distributed Data, but its section lists only other defaults.
            var replicator = all.GetValue("akka.cluster.sharding.distributed-data").GetObject().Items;
            foreach (var (key, value) in all.GetValue("akka.cluster.distributed-data").GetObject().Items)
                replicator.TryAdd(key, value);
            return all;
        }
    }

    private static IEnumerable<Assembly> AkkaAssemblies(Assembly assembly, HashSet<string> seen) =>
        assembly
            .GetReferencedAssemblies()
            .Where(name => name.Name!.StartsWith("Akka", StringComparison.Ordinal))
            .Where(name => seen.Add(name.Name!))
            .Select(Assembly.Load)
            .SelectMany(found => AkkaAssemblies(found, seen).Append(found));

    private static string TextOf(Assembly assembly) =>
        string.Concat(
            assembly
                .GetManifestResourceNames()
                .Where(name => name.EndsWith(".conf", StringComparison.Ordinal))
                .Select(name => new StreamReader(assembly.GetManifestResourceStream(name)!).ReadToEnd() + "\n")
        );
}
