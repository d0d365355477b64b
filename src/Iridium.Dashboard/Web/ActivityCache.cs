using Iridium.Actors.Engine.Protocol;

namespace Iridium.Dashboard.Web;

/// <summary>
/// The intervals that nodes have reported to this dashboard. A node loses its counts when it stops, and without this
/// cache its calls would disappear from the charts just when an operator looks into its failure. It is thread-safe.
/// </summary>
internal sealed class ActivityCache
{
    private readonly Dictionary<(string Tenant, string Node, DateTimeOffset Start), ActivityInterval> _intervals = [];

    /// <summary>
    /// Adds what the nodes report now, and returns all of a tenant's intervals that have not expired.
    /// </summary>
    public ActivityInterval[] Merge(string tenant, IReadOnlyList<NodeActivity> activity, DateTimeOffset now)
    {
        lock (_intervals)
        {
            foreach (NodeActivity node in activity)
            {
                foreach (ActivityInterval interval in node.Intervals)
                    _intervals[(tenant, node.Node, interval.Start)] = interval;
            }
            foreach (var expired in _intervals.Keys.Where(key => now - key.Start > ActivityInterval.Retention))
                _intervals.Remove(expired);
            return [.. _intervals.Where(one => one.Key.Tenant == tenant).Select(one => one.Value)];
        }
    }
}
