namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Decides which lease holders are removed for broken links. The nodes that stay must all reach each other. They are as
/// many as possible; among equal sides, those that renew on time, and then the older.
/// </summary>
internal static class PartitionPolicy
{
    /// <summary>
    /// The exact search takes exponential time. Above this number of nodes it keeps the best-connected node first,
    /// which is still exact for a partition into two sides.
    /// </summary>
    private const int MaxExactNodes = 16;

    public static IEnumerable<Verdict> Decide(
        IReadOnlyList<NodeRecord> nodes,
        Observations seen,
        MembershipOptions options
    )
    {
        // Links whose time is not up count too. Otherwise the first link of a partition would be judged alone, and
        // could cost the larger side a node.
        NodeRecord[] involved =
        [
            .. nodes
                .Where(node => nodes.Any(other => Observations.IsLinkBroken(node, other)))
                .OrderBy(node => (node.RegisteredAt, node.Id)),
        ];
        if (!involved.Any(node => involved.Any(other => IsDue(node, other))))
            return [];
        NodeRecord[] staying = FindBestSide(involved);
        return from node in involved.Except(staying)
            let other = staying.FirstOrDefault(other => IsDue(node, other))
            where other is not null
            select new Verdict.Remove(node, $"its link to {other.Name} is broken");

        bool IsDue(NodeRecord one, NodeRecord other) =>
            Observations.IsLinkBroken(one, other)
            && seen.Of(one, other) is { } link
            && (link.WhileOnTime >= options.BrokenLinkTimeout || link.Duration >= options.SlowLinkTimeout);

        // The candidates are ordered by age, and a tie keeps the first, so the side with the oldest node wins it.
        NodeRecord[] FindBestSide(NodeRecord[] candidates)
        {
            if (candidates.Length == 0)
                return [];
            bool isExact = candidates.Length <= MaxExactNodes;
            NodeRecord first = isExact
                ? candidates[0]
                : candidates.MinBy(node => candidates.Count(other => Observations.IsLinkBroken(node, other)))!;
            NodeRecord[] rest = [.. candidates.Where(node => node.Id != first.Id)];
            NodeRecord[] connected = [.. rest.Where(node => !Observations.IsLinkBroken(first, node))];
            NodeRecord[] including = [first, .. FindBestSide(connected)];
            if (!isExact || connected.Length == rest.Length)
                return including;
            NodeRecord[] excluding = FindBestSide(rest);
            return ScoreOf(excluding).CompareTo(ScoreOf(including)) > 0 ? excluding : including;
        }

        (int Size, int OnTime) ScoreOf(NodeRecord[] side) =>
            (side.Length, side.Count(node => node.Age <= options.MaxRenewalDelay));
    }
}
