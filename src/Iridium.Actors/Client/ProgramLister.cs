using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Actors.Cluster;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Client;

/// <summary>
/// Describes programs from the catalog, and the active ones among them as their nodes see them. It activates nothing.
/// </summary>
internal sealed class ProgramLister(string tenant, ClientContext context)
{
    private const string NodeFailed =
        "its node has failed or is unreachable; its counts are out of date until it is recovered";

    private const int FirstPage = 128;

    private const int Page = 500;

    /// <summary>
    /// A node that owns none of the programs can only add why one of them waits for activation, which is not worth a
    /// long wait.
    /// </summary>
    private static readonly TimeSpan BystanderTimeout = TimeSpan.FromMilliseconds(250);

    public IAsyncEnumerable<ProgramDescription> ListAsync(ProgramQuery query, CancellationToken cancellationToken) =>
        query.Status switch
        {
            // The catalog stores every active program as running.
            ProgramStatus.Waiting or ProgramStatus.Throttled or ProgramStatus.Restarting => ReadAsync(
                query,
                ProgramStatus.Running,
                cancellationToken
            ),
            ProgramStatus.Stalled => MergeAsync(
                ReadAsync(query, ProgramStatus.Running, cancellationToken),
                ReadAsync(query, ProgramStatus.Stalled, cancellationToken),
                cancellationToken
            ),
            _ => ReadAsync(query, query.Status, cancellationToken),
        };

    public async Task<ProgramDescription[]> DescribeAsync(
        IReadOnlyList<ProgramRecord> records,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        HashSet<long?> owners = [.. records.Select(record => record.State.Owner)];
        (Peer Node, IResponse? Response)[] responses = await context
            .BroadcastAsync(tenant, new Describe([.. records.Select(record => record.Id)]), cancellationToken, peer =>
                owners.Contains(peer.Profile.Id) ? context.Options.Node.ListTimeout : BystanderTimeout
            )
            .ConfigureAwait(false);
        ILookup<ProgramId, ProgramDescription> active = responses
            .SelectMany(one => (one.Response as Descriptions)?.Programs ?? [])
            .ToLookup(one => one.Id);
        var descriptions = new ProgramDescription[records.Count];
        for (int index = 0; index < records.Count; index++)
        {
            ProgramRecord record = records[index];
            Peer? owner = record.State.Owner is { } id ? node.Membership.View.Find(id) : null;
            ProgramDescription stored = Activation.Describe(
                record,
                await node.Catalog.GetTemplateAsync(tenant, record.Origin.Template.Hex).ConfigureAwait(false)
            );
            descriptions[index] = (
                stored.Status is ProgramStatus.Faulted or ProgramStatus.Suspended
                    ? null
                    : active[record.Id].MaxBy(one => one.Node == owner?.Profile.Alias)
            )
                ?? (
                    stored.Status != ProgramStatus.Running ? stored
                    : owner is { IsReachable: true } ? stored with { Node = owner.Profile.Alias }
                    : stored with { Status = ProgramStatus.Stalled, Node = owner?.Profile.Alias, Detail = NodeFailed }
                );
        }
        return descriptions;
    }

    private async IAsyncEnumerable<ProgramDescription> ReadAsync(
        ProgramQuery query,
        ProgramStatus? stored,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        (_, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        ProgramQuery next = query with { Status = stored };
        for (int limit = FirstPage; ; limit = Page)
        {
            IReadOnlyList<ProgramRecord> page = await store
                .ListProgramsAsync(tenant, next, limit)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            if (page.Count == 0)
                yield break;
            foreach (
                ProgramDescription description in await DescribeAsync(page, cancellationToken).ConfigureAwait(false)
            )
            {
                if (query.Status is null || description.Status == query.Status)
                    yield return description;
            }
            if (page.Count < limit)
                yield break;
            next = next with { After = page[^1].Id.Name };
        }
    }

    /// <param name="few">Bounded by the number of active programs.</param>
    private static async IAsyncEnumerable<ProgramDescription> MergeAsync(
        IAsyncEnumerable<ProgramDescription> few,
        IAsyncEnumerable<ProgramDescription> many,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var first = new Queue<ProgramDescription>(await few.ToListAsync(cancellationToken).ConfigureAwait(false));
        await foreach (ProgramDescription next in many.ConfigureAwait(false))
        {
            byte[] name = Encoding.UTF8.GetBytes(next.Id.Name);
            while (
                first.TryPeek(out ProgramDescription? earlier)
                && Encoding.UTF8.GetBytes(earlier.Id.Name).SequenceCompareTo(name) < 0
            )
                yield return first.Dequeue();
            yield return next;
        }
        foreach (ProgramDescription rest in first)
            yield return rest;
    }
}
