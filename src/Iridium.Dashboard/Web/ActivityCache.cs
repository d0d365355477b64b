namespace Iridium.Dashboard.Web;

/// <summary>
/// The intervals that nodes have reported to this dashboard. A node loses its counts when it stops, and without this
/// cache its calls would disappear from the charts just when an operator looks into its failure. It is thread-safe.
/// </summary>
internal sealed class ActivityCache
{
    private readonly Dictionary<string, Dictionary<(string Node, DateTimeOffset Start), ActivityInterval>> _tenants =
    [];

    /// <summary>
    /// Adds what the nodes report now, and returns all of a tenant's intervals that have not expired.
    /// </summary>
    public ActivityInterval[] Merge(string tenant, IReadOnlyList<NodeActivity> activity, DateTimeOffset now)
    {
        lock (_tenants)
        {
            if (!_tenants.TryGetValue(tenant, out var known))
            {
                known = [];
                _tenants[tenant] = known;
            }
            foreach (NodeActivity node in activity)
            {
                foreach (ActivityInterval interval in node.Intervals)
                    known[(node.Node, interval.Start)] = interval;
            }
            foreach ((string name, var intervals) in _tenants)
            {
                foreach ((string Node, DateTimeOffset Start) key in intervals.Keys)
                {
                    if (now - key.Start > ActivityInterval.Retention)
                        intervals.Remove(key);
                }
                if (intervals.Count == 0)
                    _tenants.Remove(name);
            }
            return [.. known.Values];
        }
    }
}
