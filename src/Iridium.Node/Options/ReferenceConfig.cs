using System.Reflection;
using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>What holds where nobody says otherwise.</summary>
internal static class ReferenceConfig
{
    /// <summary>hocon/iridium.conf: every key of Iridium's own, and what the program <c>iridium</c> changes of
    /// Akka.NET's.</summary>
    public static Config Iridium { get; } = ConfigurationFactory.ParseString(TextOf(typeof(ReferenceConfig).Assembly));

    /// <summary>The same, behind the references of all packages of Akka.NET that this program stands on. Only a file of
    /// the user's is held against it, so it is read only then.</summary>
    public static Config Everything => ConfigurationFactory.ParseString(
        string.Concat(AkkaAssemblies(typeof(ReferenceConfig).Assembly, []).Append(typeof(ReferenceConfig).Assembly)
            .Select(TextOf)));

    private static IEnumerable<Assembly> AkkaAssemblies(Assembly assembly, HashSet<string> seen) => assembly
        .GetReferencedAssemblies()
        .Where(name => name.Name!.StartsWith("Akka", StringComparison.Ordinal))
        .Where(name => seen.Add(name.Name!))
        .Select(Assembly.Load)
        .SelectMany(found => AkkaAssemblies(found, seen).Append(found));

    private static string TextOf(Assembly assembly) => string.Concat(assembly.GetManifestResourceNames()
        .Where(name => name.EndsWith(".conf", StringComparison.Ordinal))
        .Select(name => new StreamReader(assembly.GetManifestResourceStream(name)!).ReadToEnd() + "\n"));
}
