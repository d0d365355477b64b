using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Configuration;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>The configuration of a node's actor system: its options, before the user's file, before the
/// reference.</summary>
internal static class NodeHocon
{
    /// <param name="alias">The node's name; it travels as a role too, which other tools show.</param>
    /// <param name="port">The cluster's port; 0 for any free one.</param>
    /// <param name="file">What the configuration file says.</param>
    /// <param name="former">Nodes that it was in a cluster with, and that seem to live.</param>
    public static Config Of(NodeSettings options, string alias, int port, Config file, ImmutableArray<Address> former)
    {
        IEnumerable<string> roles = file.GetStringList("akka.cluster.roles").Append(NodeAlias.ToRole(alias)).Distinct();
        var chosen = new JsonObject
        {
            ["akka.loglevel"] = options.LogLevel,
            ["akka.remote.dot-netty.tcp.hostname"] = options.Server.Endpoint.Host,
            ["akka.remote.dot-netty.tcp.public-hostname"] = options.PublicHost ?? "",
            ["akka.remote.dot-netty.tcp.port"] = $"{port}",
            ["akka.cluster.roles"] = new JsonArray([.. roles.Select(role => JsonValue.Create(role))]),
            ["iridium.node.alias"] = alias,
            ["iridium.node.insecure"] = options.Insecure ? "on" : "off",
            ["iridium.vm.threads"] = $"{options.Threads}",
        };
        var own = new Endpoint(options.PublicHost ?? options.Server.Endpoint.Host, port);
        string hocon = string.Concat(chosen.Concat(SeedNodes.Choose(file, own, former))
            .Select(setting => $"{setting.Key} = {setting.Value!.ToJsonString()}\n"));
        return ConfigurationFactory.ParseString(hocon).WithFallback(file).WithFallback(ReferenceConfig.Iridium);
    }
}
