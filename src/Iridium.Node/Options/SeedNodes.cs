using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>
/// Whom a node asks for its cluster when it has seed nodes. The first of them founds a cluster when nobody answers in
/// time: one that comes back to a living cluster must ask all whom it knows, and give them time. All others never found
/// one, and lose nothing by asking often.
/// </summary>
internal static class SeedNodes
{
    private const string TimeoutKey = "akka.cluster.seed-node-timeout";
    private const string OthersInterval = "1s";

    /// <summary>Somebody listens there, so it is slow, not gone: a machine under full load has answered after some
    /// seconds.</summary>
    private const string LivingTimeout = "30s";

    /// <param name="own">Where the node is reached itself.</param>
    /// <param name="former">Nodes that it was in a cluster with, and that seem to live.</param>
    /// <returns>Keys of Akka.NET's, stronger than the file.</returns>
    public static JsonObject Choose(Config file, Endpoint own, ImmutableArray<Address> former)
    {
        ImmutableArray<string> seeds = [.. file.GetStringList("akka.cluster.seed-nodes")];
        var chosen = new JsonObject();
        bool isFirst = seeds.Length == 0
            || (ActorPath.TryParseAddress(seeds[0], out Address? first)
            && own == new Endpoint(first.Host!, first.Port!.Value));
        if (seeds.Length > 0)
        {
            IEnumerable<string> all = seeds.Union(former.Select(member => $"{member}"));
            chosen["akka.cluster.seed-nodes"] = new JsonArray([.. all.Select(seed => JsonValue.Create(seed))]);
        }
        if (!file.HasPath(TimeoutKey) && !isFirst) chosen[TimeoutKey] = OthersInterval;
        else if (!file.HasPath(TimeoutKey) && former.Length > 0) chosen[TimeoutKey] = LivingTimeout;
        return chosen;
    }
}
