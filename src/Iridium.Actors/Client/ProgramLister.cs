using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Client;

internal sealed record ListedProgram(ProgramRecord Record, ProgramDescription Description);

/// <summary>
/// Describes programs from the catalog, and the active ones among them as their nodes see them. It activates nothing.
/// </summary>
/// <param name="requiresAnswers">
/// Whether a <see cref="NodeUnavailableException"/> is thrown for an active program whose node is silent or has
/// an outage. Otherwise a filter by status can miss that program.
/// </param>
internal sealed class ProgramLister(string tenant, ClientContext context, bool requiresAnswers = false)
{
    /// <summary>What precedes the name of a rate limit at the end of a program's detail.</summary>
    public const string AwaitedLimit = "waiting for the rate limit ";

    private const string NodeFailed =
        "its node has failed or is unreachable; its counts are out of date until it is recovered";

    /// <summary>Smaller than later pages, so that a caller who wants only a few programs reads few rows.</summary>
    private const int FirstPage = 128;

    /// <summary>Trades round trips in a long listing against the rows held in memory.</summary>
    private const int Page = 500;

    /// <summary>Bounds the size of a summary. The lines at which the most programs wait are kept.</summary>
    private const int MaxLines = 1000;

    /// <summary>
    /// A node that owns none of the programs can only add why one of them waits for activation, which is not worth a
    /// long wait.
    /// </summary>
    private static readonly TimeSpan BystanderTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Whether a program's owner gets no more time than a bystander, so that a page need not wait for it.
    /// </summary>
    public bool IsBrief { get; init; }

    public IAsyncEnumerable<ListedProgram> ListAsync(ProgramQuery query, CancellationToken cancellationToken) =>
        query.Status == ProgramStatus.Running ? ReadActiveAsync(query, cancellationToken)
        : NeedsNodes(query) ? ReadAsync(query, [ActiveRows(query), query], cancellationToken)
        : ReadAsync(query, [query], cancellationToken);

    public async Task<long> CountAsync(ProgramQuery query, CancellationToken cancellationToken)
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        long active = NeedsNodes(query)
            ? await ReadActiveAsync(query, cancellationToken).LongCountAsync(cancellationToken).ConfigureAwait(false)
            : 0;
        if (query.Status == ProgramStatus.Running)
            return active;
        return active
            + await store.Catalog.CountAsync(tenant, query).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<ProgramSummary> SummarizeAsync(ProgramQuery query, CancellationToken cancellationToken)
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        (List<StatusCount> statuses, List<LineCount> lines) = await store
            .Database.ReadAsync(tenant, transaction => CatalogSummary.ReadAsync(transaction, tenant, query))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        await foreach (ListedProgram active in ReadActiveAsync(query, cancellationToken).ConfigureAwait(false))
        {
            statuses.Add(new StatusCount(active.Description.Status, 1));
            if (active.Description.WaitingAt is { } place)
                lines.Add(new LineCount(place, 1));
        }
        IEnumerable<StatusCount> byStatus = statuses
            .GroupBy(one => one.Status, (status, parts) => new StatusCount(status, parts.Sum(one => one.Count)))
            .Where(one => one.Count > 0)
            .OrderBy(one => one.Status);
        IEnumerable<LineCount> byLine = lines
            .GroupBy(one => one.WaitingAt, (place, parts) => new LineCount(place, parts.Sum(one => one.Count)))
            .Where(one => one.Count > 0)
            .OrderByDescending(one => one.Count)
            .ThenBy(one => one.WaitingAt.Line)
            .Take(MaxLines);
        return new ProgramSummary([.. byStatus], [.. byLine]);
    }

    public async Task<ProgramDescription[]> DescribeAsync(
        IReadOnlyList<ProgramRecord> records,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        HashSet<long?> owners = [.. records.Select(record => record.State.Owner)];
        (Peer Node, IResponse? Response)[] responses = await context
            .BroadcastAsync(tenant, new Describe([.. records.Select(record => record.Id)]), cancellationToken, peer =>
                owners.Contains(peer.Profile.Id) && !IsBrief ? context.Options.Node.ListTimeout : BystanderTimeout
            )
            .ConfigureAwait(false);
        IEnumerable<ProgramDescription> reports =
            from reply in responses
            from program in (reply.Response as Descriptions)?.Programs ?? []
            select program with
            {
                Node = reply.Node.Profile.Alias,
            };
        ILookup<ProgramId, ProgramDescription> active = reports.ToLookup(one => one.Id);
        HashSet<long?> answered =
        [
            .. responses.Where(one => one.Response is Descriptions).Select(one => one.Node.Profile.Id),
        ];
        var descriptions = new ProgramDescription[records.Count];
        for (int index = 0; index < records.Count; index++)
        {
            ProgramRecord record = records[index];
            Peer? owner = record.State.Owner is { } id ? node.Membership.View.FindAny(id) : null;
            var template = await node
                .Catalog.GetTemplateAsync(tenant, record.Origin.Template.Hex)
                .ConfigureAwait(false);
            ProgramDescription stored = Activation.Describe(record, template);
            // An activation that has not claimed the row has committed nothing, and may stall without ever doing so.
            bool isRowDecisive =
                stored.Status is ProgramStatus.Faulted or ProgramStatus.Suspended
                || (requiresAnswers && record.State.Owner is null);
            ProgramDescription? reported = isRowDecisive
                ? null
                : active[record.Id].MaxBy(one => one.Node == owner?.Profile.Alias);
            ProgramDescription current = reported ?? WithOwner(stored, owner);
            bool isKnown = answered.Contains(record.State.Owner) && current.Status != ProgramStatus.Stalled;
            if (requiresAnswers && stored.Status == ProgramStatus.Running && !isKnown)
                throw new NodeUnavailableException($"The node of '{record.Id}' does not answer, or cannot run it.");
            descriptions[index] = StoredStatus.WithFailures(current, record) with { LabelText = record.State.Labels };
        }
        if (node.Permits.Catalog.Current.Names.Length > 0)
            await NoteRateLimitsAsync(records, descriptions, node.Session, cancellationToken).ConfigureAwait(false);

        ProgramRecord[] gone =
        [
            .. records.Where(one => answered.Contains(one.State.Owner) && !active.Contains(one.Id)),
        ];
        foreach (ProgramDescription later in await DescribeAgainAsync(gone, cancellationToken).ConfigureAwait(false))
            descriptions[Array.FindIndex(descriptions, one => one.Id == later.Id)] = later;
        return descriptions;
    }

    /// <summary>Whether a query asks what programs are doing. The row of an active program does not say.</summary>
    public static bool NeedsNodes(ProgramQuery query) =>
        query.Status is { CanRun: true } or ProgramStatus.Failed || query is { Status: null, WaitingAt: not null };

    /// <summary>
    /// Describes the programs that have left their owners since their rows were read. By its old row, one that has just
    /// been passivated would count as running, and a list or a batch of the idle programs would miss it.
    /// </summary>
    private async Task<ProgramDescription[]> DescribeAgainAsync(
        ProgramRecord[] gone,
        CancellationToken cancellationToken
    )
    {
        if (gone.Length == 0)
            return [];
        ILookup<long, long?> owners = gone.ToLookup(one => one.Instance, one => one.State.Owner);
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        var reading = store.Jobs.ReadProgramsAsync(tenant, [.. gone.Select(one => one.Instance)]);
        IReadOnlyList<ProgramRecord> rows = await reading.WaitAsync(cancellationToken).ConfigureAwait(false);
        ProgramRecord[] changed = [.. rows.Where(row => !owners[row.Instance].Contains(row.State.Owner))];
        return changed.Length == 0 ? [] : await DescribeAsync(changed, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Adds the rate limits for which programs wait to their details.</summary>
    private async Task NoteRateLimitsAsync(
        IReadOnlyList<ProgramRecord> records,
        ProgramDescription[] descriptions,
        StoreSession session,
        CancellationToken cancellationToken
    )
    {
        long[] instances = [.. records.Select(record => record.Instance)];
        IReadOnlyList<(long Instance, string Limit)> awaited = await session
            .ReadAsync(store => store.RateLimits.ListAwaitedAsync(tenant, instances), cancellationToken)
            .ConfigureAwait(false);
        foreach ((long instance, string limit) in awaited)
        {
            int index = Array.IndexOf(instances, instance);
            string before = descriptions[index].Detail is { } detail ? $"{detail}, " : "";
            descriptions[index] = descriptions[index] with { Detail = before + AwaitedLimit + limit };
        }
    }

    /// <summary>Describes a program that no node has reported.</summary>
    private static ProgramDescription WithOwner(ProgramDescription stored, Peer? owner) =>
        stored.Status != ProgramStatus.Running ? stored
        : owner is { IsReachable: true } ? stored with { Node = owner.Profile.Alias }
        : stored with { Status = ProgramStatus.Stalled, Node = owner?.Profile.Alias, Detail = NodeFailed };

    private static bool Matches(ProgramDescription program, ProgramQuery query) =>
        (
            query.Status is null
            || program.Status == query.Status
            || (query.Status == ProgramStatus.Failing && program is { Status: ProgramStatus.Failed, HasEnded: false })
        ) && (query.WaitingAt is null || program.WaitingAt == query.WaitingAt);

    private IAsyncEnumerable<ListedProgram> ReadActiveAsync(ProgramQuery query, CancellationToken cancellationToken) =>
        ReadAsync(query, [ActiveRows(query)], cancellationToken);

    private static ProgramQuery ActiveRows(ProgramQuery query) =>
        query with
        {
            Status = ProgramStatus.Running,
            WaitingAt = null,
        };

    /// <param name="stored">One or two queries that find the rows that may match the query.</param>
    private async IAsyncEnumerable<ListedProgram> ReadAsync(
        ProgramQuery query,
        ProgramQuery[] stored,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        ProgramQuery[] next = stored;
        for (int limit = FirstPage; ; limit = Page)
        {
            Task<IReadOnlyList<ProgramRecord>> reading = store.Catalog.ListUnionAsync(tenant, next, limit);
            IReadOnlyList<ProgramRecord> page = await reading.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (page.Count == 0)
                yield break;
            ProgramDescription[] descriptions;
            try
            {
                descriptions = await DescribeAsync(page, cancellationToken).ConfigureAwait(false);
            }
            catch (ProgramNotFoundException)
            {
                // One has been deleted since the page was read, so the page is read again.
                continue;
            }
            foreach ((ProgramRecord record, ProgramDescription description) in page.Zip(descriptions))
            {
                if (Matches(description, query))
                    yield return new ListedProgram(record, description);
            }
            if (page.Count < limit)
                yield break;
            string after = query.PositionOf(page[^1].Origin.CreatedAt, page[^1].Id.Name);
            next = [.. stored.Select(part => part with { After = after })];
        }
    }
}
