using System.Reflection;
using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>The default configuration.</summary>
internal static class ReferenceConfig
{
    /// <summary>hocon/iridium.conf: all of Iridium's keys, and the tool's changes to Akka.NET's defaults.</summary>
    public static Config Iridium { get; } = ConfigurationFactory.ParseString(TextOf(typeof(ReferenceConfig).Assembly));

    /// <summary>
    /// The only part of <see cref="Iridium"/> that a node falls back on. The rest is generated from the classes of the
    /// options, whose own defaults apply.
    /// </summary>
    public static Config AkkaOverrides => Iridium.GetValue("akka").AtKey("akka");

    /// <summary>
    /// <see cref="Iridium"/> together with the reference configurations of all Akka.NET packages, and the
    /// keys that <c>WithFastFailover()</c> adds. It is parsed only to validate a user's file.
    /// </summary>
    public static Config Everything =>
        ConfigurationFactory.ParseString(
            string.Concat(
                AkkaAssemblies(typeof(ReferenceConfig).Assembly, [])
                    .Prepend(typeof(Actors.IridiumHostingExtensions).Assembly)
                    .Append(typeof(ReferenceConfig).Assembly)
                    .Select(TextOf)
            )
        );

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
