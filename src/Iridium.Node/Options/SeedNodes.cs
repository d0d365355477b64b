using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>
/// Chooses the seed nodes and their timeout. The first seed node forms a cluster if no other node replies in time, so
/// after a restart it must contact all former members and wait longer. The other seed nodes never form a cluster, and
/// can retry often.
/// </summary>
internal static class SeedNodes
{
    private const string TimeoutKey = "akka.cluster.seed-node-timeout";
    private const string OthersInterval = "1s";

    /// <summary>
    /// A member that still listens is slow rather than gone, and under full load it can take seconds to reply.
    /// </summary>
    private const string FormerMembersTimeout = "30s";

    /// <param name="own">This node's public endpoint.</param>
    /// <param name="former">The former members that are still listening.</param>
    /// <returns>Akka.NET keys that override the file.</returns>
    public static JsonObject Choose(Config file, Endpoint own, ImmutableArray<Address> former)
    {
        ImmutableArray<string> seeds = [.. file.GetStringList("akka.cluster.seed-nodes")];
        var chosen = new JsonObject();
        bool isFirst =
            seeds.Length == 0
            || (
                ActorPath.TryParseAddress(seeds[0], out Address? first)
                && own == new Endpoint(first.Host!, first.Port!.Value)
            );
        if (seeds.Length > 0)
        {
            IEnumerable<string> all = seeds.Union(former.Select(member => $"{member}"));
            chosen["akka.cluster.seed-nodes"] = new JsonArray([.. all.Select(seed => JsonValue.Create(seed))]);
        }
        if (!file.HasPath(TimeoutKey) && !isFirst)
            chosen[TimeoutKey] = OthersInterval;
        else if (!file.HasPath(TimeoutKey) && former.Length > 0)
            chosen[TimeoutKey] = FormerMembersTimeout;
        return chosen;
    }
}
