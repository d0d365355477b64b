using System.Collections.Immutable;
using Iridium.Actors.Engine.Protocol;
using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The calls and failures of a period, for one tenant or for all, and the nodes.</summary>
internal static class OverviewPage
{
    /// <summary>Keeps the notice short when many different calls and events are rejected.</summary>
    private const int ShownRejections = 5;

    /// <summary>Keeps the card brief. The failures page lists the other groups.</summary>
    private const int ShownFailures = 6;

    /// <summary>Keeps the card brief. It links to the full list if there are more deployments.</summary>
    private const int ShownDeployments = 6;

    /// <summary>Failures are listed for this many tenants, of those that have the most.</summary>
    private const int FailingTenants = 6;

    /// <summary>This period comes from the nodes' memory, in intervals of seconds.</summary>
    private const string Live = "5m";

    private static readonly string[] Periods = [Live, "1h", "24h", "7d", "30d"];

    public static async Task<Html> RenderAsync(Visit visit)
    {
        var period = Period.Of(visit, "1h");
        bool isAll = visit.SeesCluster && visit.Text("scope") == "all";
        IReadOnlyList<NodeActivity> activity = await visit.Client.GetActivityAsync(visit.Cancellation);
        ImmutableArray<ClusterMember> members = await visit.Cluster.GetMembersAsync(visit.Cancellation);
        Chart[] live = LiveCharts(visit.Site.Activity.Merge(visit.Caller.Tenant, activity, period.Now));
        RecentFailure[] recent =
        [
            .. activity.SelectMany(node => node.Failures).OrderByDescending(one => one.Failure.Time),
        ];
        Html body;
        try
        {
            Html problems = isAll
                ? None
                : $"{Rejections(visit, period, activity)}{await WaitingEvents.RenderNoticeAsync(visit)}";
            body = isAll ? await AllTenantsAsync(visit, period) : await TenantAsync(visit, period, live, recent);
            body = $"<div>{problems}</div>{body}";
        }
        catch (StoreUnavailableException outage)
        {
            // The nodes matter most during an outage.
            Html failures = Each(recent.Take(ShownFailures), one => FailureRow(visit, one));
            body =
                $"{Problem(visit.Wording.Of(outage))}{Charts(live)}{FailureCard(failures, Period.Parse(Live), None)}";
        }
        string own = visit.Link("", ("since", period.Text));
        string all = $"./?scope=all&since={Uri.EscapeDataString(period.Text)}";
        Html scope = When(
            visit.SeesCluster,
            $"""
            <div class="segments" role="group" aria-label="Scope">
            <a class="button" href="{own}" aria-current="{!isAll}">This tenant</a>
            <a class="button" href="{all}" aria-current="{isAll}">All tenants</a></div>
            """
        );
        Html content = $"""
            {TitleBar("Overview", scope, period.RenderPicker(visit, Periods))}
            <div>{MissingNotice(visit, members, activity)}</div><div>{body}</div>
            {(visit.SeesCluster ? Card("Nodes", Nodes(visit, members, activity)) : None)}
            """;
        return Layout.Render(visit, "Overview", "", content, isLive: true);
    }

    private static async Task<Html> TenantAsync(Visit visit, Period period, Chart[] live, RecentFailure[] recent)
    {
        Task<SummaryView> counting = SummaryView.ReadAsync(visit, deployment: null);
        Task<UsageHistory> reading = ReadUsageAsync(visit, visit.Caller.Tenant, period);
        await Task.WhenAll(counting, reading);
        Chart[] stored = StoredCharts(await reading, period);
        Chart[] charts = period.Text == Live ? live : [stored[0], live[1], stored[2]];
        // The store has no failures of unnamed scripts.
        Html scripts = Each(
            recent.Where(one => one.Program.Node is not null && one.Failure.Time >= period.Since).Take(ShownFailures),
            one => FailureRow(visit, one)
        );
        Html groups = await GroupRowsAsync([visit], period, showsTenant: false);
        string failures = visit.Link("failures", ("since", groups.IsEmpty ? "30d" : period.Text));
        Html all = LinkButton(failures, "Show all", "small");
        SummaryView summary = await counting;
        Html programs = $"""{summary.RenderStatuses()}<ul class="list lines">{await summary.RenderLinesAsync()}</ul>""";
        return $"""
            {Charts(charts)}<div class="columns"><div>{FailureCard($"{groups}{scripts}", period, all)}</div>
              <div><div>{(summary.Summary.Total > 0 ? Card("Programs", programs) : None)}</div>
            {await DeploymentsAsync(visit)}</div></div>
            """;
    }

    private static async Task<Html> AllTenantsAsync(Visit visit, Period period)
    {
        UsageHistory history = await ReadUsageAsync(visit, tenant: null, period);
        IEnumerable<Visit> failing = history
            .Tenants.Where(tenant => tenant.Failures > 0)
            .Take(FailingTenants)
            .Select(tenant => visit.InTenant(tenant.Tenant));
        Html groups = await GroupRowsAsync(failing, period, showsTenant: true);
        Html tenants = Table(
            history.Tenants,
            $"No tenant was active {period.Phrase}.",
            new(
                "Tenant",
                one => Anchor(visit.InTenant(one.Tenant).Link("", ("since", period.Text)), one.Tenant),
                "grow"
            ),
            new("#Failures", one => ErrorCount(one.Failures)),
            new("#Calls", one => one.Calls),
            new("#~Fuel", one => FuelLink(visit.InTenant(one.Tenant), one.Fuel))
        );
        return $"""
            {Charts(StoredCharts(history, period))}
            <div class="columns"><div>{FailureCard(groups, period, None)}</div>
            <div>{Card("Most active tenants", tenants)}</div></div>
            """;
    }

    private static Task<UsageHistory> ReadUsageAsync(Visit visit, string? tenant, Period period) =>
        visit.Tenants.GetUsageHistoryAsync(tenant, period.Since, period.Interval, visit.Cancellation);

    private static async Task<Html> GroupRowsAsync(IEnumerable<Visit> tenants, Period period, bool showsTenant)
    {
        List<(Visit Tenant, FailureGroup Group)> groups = [];
        foreach (Visit tenant in tenants)
        {
            IReadOnlyList<FailureGroup> own = await tenant.Client.Failures.ListAsync(
                new FailureQuery { Since = period.Since },
                tenant.Cancellation
            );
            groups.AddRange(own.Select(group => (tenant, group)));
        }
        var mostFrequent = groups.OrderByDescending(one => one.Group.Count).Take(ShownFailures);
        return await EachAsync(mostFrequent, one =>
            FailuresPage.BriefRowAsync(one.Tenant, one.Group, period, showsTenant)
        );
    }

    private static Html FailureCard(Html rows, Period period, Html aside)
    {
        Html none = $"""
            No run has failed {period.Phrase}.
            When a call raises an exception, it appears here and opens in the debugger.
            """;
        Html list = $"""<ul class="list groups" id="failures">{rows}</ul>""";
        return Card("Most frequent failures", rows.IsEmpty ? Empty(none) : list, aside);
    }

    private static Html MissingNotice(
        Visit visit,
        ImmutableArray<ClusterMember> members,
        IReadOnlyList<NodeActivity> activity
    )
    {
        IEnumerable<string> aliases = members.Select(member => member.Alias).OfType<string>();
        string[] silent = [.. aliases.Except(activity.Select(node => node.Node))];
        string who = visit.SeesCluster
            ? $"There is no reply from {string.Join(", ", silent)}."
            : "A part of the service does not reply.";
        return When(
            silent.Length > 0,
            $"""
            <div class="notice warn" id="missing"><strong>{who}</strong>
              Its latest calls and latencies are missing here, and the statuses of its programs may be out of date.
            </div>
            """
        );
    }

    private static Html FailureRow(Visit visit, RecentFailure recent) =>
        $"""
            <li class="group"><span class="grow">
            <a class="heading" href="{visit.Link("program", recent.Program)}">{recent.Program.Name}</a>
              <span class="clip error">{visit.Wording.Of(recent.Failure)}</span></span>{Time(recent.Failure.Time)}</li>
            """;

    /// <summary>Renders a notice of the calls and events that have been rejected in the period.</summary>
    private static Html Rejections(Visit visit, Period period, IEnumerable<NodeActivity> activity)
    {
        IEnumerable<IGrouping<string, RecentRejection>> rejected = activity
            .SelectMany(node => node.Rejections)
            .Where(one => one.LastAt >= period.Since)
            .OrderByDescending(one => one.LastAt)
            .GroupBy(one => one.What);
        Html rows = Each(rejected.Take(ShownRejections), same => $"""
                <li>{Invisible.Escape(same.Key)}: {Count(same.Sum(one => one.Count), "time")}, most recently
                  {Time(same.First().LastAt)}. {Invisible.Escape(visit.Wording.Of(same.First().Reason))}</li>
                """);
        return When(
            !rows.IsEmpty,
            $"""<div class="notice bad" id="rejected"><strong>Rejected</strong><ul>{rows}</ul></div>"""
        );
    }

    private static async Task<Html> DeploymentsAsync(Visit visit)
    {
        List<Deployment> first = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Take(ShownDeployments + 1)
            .ToListAsync(visit.Cancellation);
        Html rows = Each(first.Take(ShownDeployments), one => $"""
                <li><a href="{visit.Link("deployment", ("name", one.Name))}"><span class="grow clip">{one.Name}</span>
                {VersionBadge(one)}{Time(one.DeployedAt)}</a></li>
                """);
        Html hint = When(visit.SeesCluster, $" Start with <code>iridium deploy cart.py</code>.");
        return Card(
            "Deployments",
            rows.IsEmpty ? Empty($"Nothing is deployed yet.{hint}") : $"""<ul class="list">{rows}</ul>""",
            first.Count > ShownDeployments ? LinkButton(visit.Link("automations"), "Show all", "small")
                : visit.Can(IridiumRoles.Deploy) ? LinkButton(visit.Link("editor"), "New", "small")
                : None
        );
    }

    private static Html FuelLink(Visit visit, long fuel) =>
        $"""<a href="{visit.Link("tenant")}" title="Usage by day">{Compact(fuel)}</a>""";

    private static Html Nodes(Visit visit, ImmutableArray<ClusterMember> known, IReadOnlyList<NodeActivity> activity)
    {
        IEnumerable<ClusterMember> members = known.DefaultIfEmpty(
            new ClusterMember
            {
                Alias = visit.Cluster.Alias,
                Address = "not in a cluster",
                Status = "Up",
                Roles = [],
                IsReachable = true,
                IsSelf = true,
                IsLeader = false,
            }
        );
        Html rows = Each(members.OrderBy(member => member.Alias, StringComparer.Ordinal), member =>
            NodeRow(member, activity.FirstOrDefault(node => node.Node == member.Alias))
        );
        return Table(rows, None, "Node", "Status", "~Address", "#Active", "#Memory");
    }

    private static Html NodeRow(ClusterMember member, NodeActivity? load)
    {
        Html leader = When(member.IsLeader, $""" <span class="muted wide">leader</span>""");
        Html status = member.IsReachable
            ? Badge(member.Status, member.Status == "Up" ? "good" : "warn")
            : Badge("Unreachable", "bad");
        Html memory = load is null
            ? None
            : $"""
                <meter class="wide" value="{load.ReservedBytes}" max="{load.BudgetBytes}"
                  aria-label="Memory in use"></meter>
                {Bytes(load.ReservedBytes)} <span class="muted wide">of {Bytes(load.BudgetBytes)}</span>
                """;
        return $"""
            <tr data-node="{member.Alias}"><td><strong>{member.Alias ?? "unknown"}</strong>{leader}</td>
              <td>{status}</td>
              <td class="wide grow"><code class="muted">{member.Address}</code></td>
              <td class="num">{load?.ActivePrograms:N0}</td>
              <td class="num">{memory}</td></tr>
            """;
    }

    private static Html Charts(Chart[] charts) =>
        $"""<div class="charts">{Each(charts, chart => chart.Render())}</div>""";

    /// <returns>The calls, the fuel and the failures.</returns>
    private static Chart[] StoredCharts(UsageHistory history, Period period) =>
        [
            Chart.Of("Calls", period, [.. history.Intervals.Select(one => (double)one.Calls)]),
            Chart.Of("Fuel", period, [.. history.Intervals.Select(one => (double)one.Fuel)], "second"),
            Chart.Of("Failures", period, [.. history.Intervals.Select(one => (double)one.Failures)], "failing"),
        ];

    /// <returns>The calls, the latency and the failures.</returns>
    private static Chart[] LiveCharts(ActivityInterval[] activity)
    {
        ILookup<long, ActivityInterval> recorded = activity.ToLookup(one =>
            one.Start.UtcTicks / ActivityInterval.Length.Ticks
        );
        long now = DateTimeOffset.UtcNow.UtcTicks / ActivityInterval.Length.Ticks;
        int count = (int)(ActivityInterval.Retention / ActivityInterval.Length) - 1;
        // The current interval is incomplete, and would look like a drop.
        IEnumerable<ActivityInterval>[] intervals =
        [
            .. Enumerable.Range(0, count).Select(index => recorded[now - count + index]),
        ];
        double[] rates =
        [
            .. intervals.Select(parts => parts.Sum(part => part.Calls) / ActivityInterval.Length.TotalSeconds),
        ];
        double[] failures = [.. intervals.Select(parts => (double)parts.Sum(part => part.Failures))];
        // The totals include it, so that they agree with the list of recent failures.
        ActivityInterval[] all = [.. intervals.SelectMany(parts => parts), .. recorded[now]];
        Html recent = $"in the last 5 minutes";
        Html start = $"5 min ago";
        double slow = Percentile(all, 0.95);
        // The count of calls includes those of events and timers, which have no client whose wait could be measured.
        string typical = slow > 0 ? Format($"median {Percentile(all, 0.5):#,0.#} ms") : "no client called";
        Html median = $"{typical} {recent}";
        double[] latencies = [.. intervals.Select(parts => Percentile(parts, 0.95))];
        return
        [
            new("Calls", Compact(all.Sum(part => part.Calls)), recent, rates, start) { Unit = "per second" },
            new("Latency, 95th percentile", slow > 0 ? $"{Compact(slow)} ms" : "–", median, latencies, start)
            {
                Unit = "ms",
                Style = "second",
            },
            new("Failures", Compact(all.Sum(part => part.Failures)), recent, failures, start)
            {
                Unit = "per 5 s",
                Style = "failing",
            },
        ];
    }

    /// <returns>The upper bound of the percentile's bucket, in milliseconds; 0 without calls.</returns>
    private static double Percentile(IEnumerable<ActivityInterval> intervals, double share)
    {
        (int Bucket, long Count)[] buckets =
        [
            .. intervals
                .SelectMany(one => one.Latencies.Index())
                .GroupBy(one => one.Index, (bucket, counts) => (bucket, counts.Sum(one => (long)one.Item))),
        ];
        double left = share * buckets.Sum(one => one.Count);
        if (left == 0)
            return 0;
        int reached = buckets.First(one => (left -= one.Count) <= 0).Bucket;
        double bound = ActivityInterval.LatencyBound(reached).TotalMilliseconds;
        return bound < 10 ? bound : Math.Round(bound);
    }
}
