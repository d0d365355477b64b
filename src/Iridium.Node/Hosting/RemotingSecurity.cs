using Akka.Configuration;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>Checks that untrusted peers cannot reach the cluster endpoint, which Akka.NET accepts by default.</summary>
internal static class RemotingSecurity
{
    /// <summary>
    /// Returns why the node must not start with this configuration, or <see langword="null"/> if it may.
    /// </summary>
    public static UserError? Check(Config config, Func<string, bool> isLoopback)
    {
        if (config.GetBoolean("iridium.node.insecure", false))
            return null;
        foreach (
            string transport in config.GetStringList("akka.remote.enabled-transports", ["akka.remote.dot-netty.tcp"])
        )
        {
            if (HasMutualTls(config, transport))
                continue;
            foreach (string key in new[] { "hostname", "public-hostname" })
            {
                string host = config.GetString($"{transport}.{key}") ?? "";
                // An empty host means all interfaces. An empty public host means the same as the host.
                if (host.Length == 0 ? key == "public-hostname" : isLoopback(host))
                    continue;
                return new UserError(
                    $"the cluster's endpoint may not be at {(host.Length == 0 ? "every address" : host)}: "
                        + $"anyone who reaches it "
                        + "could join the cluster and control this node",
                    $"{transport}.{key}",
                    "set up mutual TLS with `iridium certs` and --tls, listen on 127.0.0.1, or pass --insecure"
                );
            }
        }
        return null;
    }

    /// <summary>
    /// Returns whether both sides present and validate certificates, which is Akka.NET's default with TLS.
    /// </summary>
    public static bool HasMutualTls(Config config, string transport) =>
        config.GetBoolean($"{transport}.enable-ssl", false)
        && !config.GetBoolean($"{transport}.ssl.suppress-validation", false)
        && config.GetBoolean($"{transport}.ssl.require-mutual-authentication", true);
}
