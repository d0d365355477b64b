using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The nodes, the last few minutes of calls, and recent failures.</summary>
internal static class OverviewPage
{
    private const int ShownFailures = 8;

    /// <summary>
    /// The catalog is ordered by name, so beyond this many programs with failures only the nodes know which are recent.
    /// </summary>
    private const int ReadFailures = 100;

    private const int ShownTenants = 12;

    private const int ShownDeployments = 6;

    public static async Task<Html> RenderAsync(Visit visit)
    {
        IReadOnlyList<NodeActivity> activity = await visit.Client.GetActivityAsync(visit.Cancellation);
        RecentFailure[] failures = Latest(activity.SelectMany(node => node.Failures));
        (
            Html storeProblem,
            Html deployments,
            List<TenantDescription> tenants,
            Dictionary<ProgramId, int?> laterVersions
        ) = (None, None, [], []);
        try
        {
            List<RecentFailure> stored = await visit
                .Client.ListProgramsAsync(new ProgramQuery { HasFailure = true }, visit.Cancellation)
                .Take(ReadFailures)
                .Where(program => program.LastFailure is not null)
                .Select(program => new RecentFailure(program.Id, program.LastFailure!))
                .ToListAsync(visit.Cancellation);
            failures = Latest(failures.Concat(stored));
            foreach (RecentFailure one in failures)
                laterVersions[one.Program] = await FindLaterVersionAsync(visit, one.Program, one.Failure);
            deployments = await DeploymentsAsync(visit);
            if (visit.SeesCluster)
                tenants = await visit
                    .Tenants.ListAsync(visit.Cancellation)
                    .Take(ShownTenants)
                    .ToListAsync(visit.Cancellation);
        }
        catch (StoreUnavailableException outage)
        {
            // The nodes matter most during an outage.
            storeProblem = Problem(outage.Message);
        }
        return Layout.Render(
            visit,
            "Overview",
            "",
            H(
                $"""
            <h1>Overview</h1>{storeProblem}
            <div class="charts">{Charts(visit.Activity.Merge(visit.Caller.Tenant, activity, DateTimeOffset.UtcNow), failures)}</div>
            <div class="panels">{Card("Recent failures", failures.Length == 0 ? Empty(H($"Nothing has failed. When a call raises an exception, it appears here and opens in the debugger."))
                : H($"""<ul class="list" id="failures">{Each(failures, one => FailureRow(visit, one, laterVersions.GetValueOrDefault(one.Program)))}</ul>"""))}{deployments}</div>
            {(visit.SeesCluster ? Card("Nodes", await NodesAsync(visit, activity)) : None)}
            {(tenants.Exists(tenant => tenant.Name != ProgramId.DefaultTenant) ? Card("Tenants", Table(Each(tenants, TenantRow), None, "Tenant", "#Programs", "#Calls", "#~Stored")) : None)}
            """
            ),
            isLive: true
        );
    }

    private static RecentFailure[] Latest(IEnumerable<RecentFailure> failures) =>
        [.. failures.OrderByDescending(one => one.Failure.Time).DistinctBy(one => one.Program).Take(ShownFailures)];

    private static Html FailureRow(Visit visit, RecentFailure recent, int? laterVersion) =>
        H(
            $"""
            <li><span class="grow"><a href="{visit.Link("program", recent.Program)}">{recent.Program.Name}</a>
                {When(recent.Failure.Function.Length > 0, $"<code class=\"muted\">{recent.Failure.Function}()</code>")}
                {(laterVersion is null ? None : Badge($"Before v{laterVersion}", ""))}<span class="clip {(
                laterVersion is null ? "error" : "past"
            )}">{recent.Failure.Message}</span></span>
              <span class="wide">{Time(recent.Failure.Time)}</span>
              {When(
                recent.Program.Node is null,
                $"""<a class="button small" href="{visit.Link("debug", recent.Program, ("do", "failure"))}">Debug</a>"""
            )}</li>
            """
        );

    private static async Task<Html> DeploymentsAsync(Visit visit)
    {
        List<Deployment> first = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Take(ShownDeployments + 1)
            .ToListAsync(visit.Cancellation);
        Html rows = Each(first.Take(ShownDeployments), deployment =>
            H(
                $"""
                <li><a href="{visit.Link(
                    "deployment",
                    ("name", deployment.Name)
                )}"><span class="grow clip">{deployment.Name}</span>{VersionBadge(deployment)}{Time(
                    deployment.DeployedAt
                )}</a></li>
                """
            )
        );
        return Card(
            "Deployments",
            rows.IsEmpty
                ? Empty(
                    H(
                        $"Nothing is deployed yet.{When(visit.SeesCluster, $" Start with <code>iridium deploy cart.py</code>.")}"
                    )
                )
                : H($"""<ul class="list">{rows}</ul>"""),
            first.Count > ShownDeployments
                ? H($"""<a class="button small" href="{visit.Link("deployments")}">Show all</a>""")
                : When(
                    visit.Can(IridiumRoles.Deploy),
                    $"""<a class="button small" href="{visit.Link("editor")}">New</a>"""
                )
        );
    }

    private static Html TenantRow(TenantDescription tenant) =>
        H(
            $"""
            <tr><td class="grow"><a href="./?tenant={Uri.EscapeDataString(tenant.Name)}">{tenant.Name}</a> {(
                tenant.IsSuspended ? Badge("Suspended", "warn") : None
            )}</td>
              <td class="num">{tenant.Usage.Programs:N0}</td><td class="num">{tenant.Usage.Calls:N0}</td><td class="num wide">{Bytes(
                tenant.Usage.StoredBytes
            )}</td></tr>
            """
        );

    private static async Task<Html> NodesAsync(Visit visit, IReadOnlyList<NodeActivity> activity)
    {
        IEnumerable<ClusterMember> members = (await visit.Cluster.GetMembersAsync(visit.Cancellation)).DefaultIfEmpty(
            new ClusterMember(
                visit.Cluster.Alias,
                "not in a cluster",
                "Up",
                [],
                IsReachable: true,
                IsSelf: true,
                IsLeader: false
            )
        );
        return Table(Each(members.OrderBy(member => member.Alias, StringComparer.Ordinal), member =>
            {
                NodeActivity? load = activity.FirstOrDefault(node => node.Node == member.Alias);
                return H(
                    $"""
                <tr data-node="{member.Alias}"><td><strong>{member.Alias ?? "unknown"}</strong>{When(member.IsLeader, $""" <span class="muted wide">leader</span>""")}</td>
                  <td>{(member.IsReachable ? Badge(member.Status, member.Status == "Up" ? "good" : "warn") : Badge("Unreachable", "bad"))}</td>
                  <td class="wide grow"><code class="muted">{member.Address}</code></td><td class="num">{load?.ActivePrograms:N0}</td>
                  <td class="num">{(load is null ? None : H($"""
                    <meter class="wide" value="{load.ReservedBytes}" max="{load.BudgetBytes}" aria-label="Memory in use"></meter>
                    {Bytes(load.ReservedBytes)} <span class="muted wide">of {Bytes(load.BudgetBytes)}</span>
                    """))}</td></tr>
                """
                );
            }), None, "Node", "Status", "~Address", "#Active", "#Memory");
    }

    private static Html Charts(ActivityInterval[] activity, RecentFailure[] listed)
    {
        ILookup<long, ActivityInterval> recorded = activity.ToLookup(one =>
            one.Start.UtcTicks / ActivityInterval.Length.Ticks
        );
        (long now, int count) = (
            DateTimeOffset.UtcNow.UtcTicks / ActivityInterval.Length.Ticks,
            (int)(ActivityInterval.Retention / ActivityInterval.Length) - 1
        );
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
        // The store still lists the failures that a stopped node had counted.
        long failed = Math.Max(
            all.Sum(part => part.Failures),
            listed.Count(one => one.Failure.Time.UtcTicks / ActivityInterval.Length.Ticks >= now - count)
        );
        return H(
            $"""
            {Chart("Calls per second", Format($"{rates[^1]:#,0.#}"), all.Sum(part => part.Calls) is > 0 and var calls ? Format($"{calls:N0} in 5 minutes") : "no calls", rates, "", "")}
            {Chart("Latency, 95th percentile", Percentile(all, 0.95) is > 0 and var slow ? Format($"{slow:#,0.#} ms") : "–",
                Percentile(all, 0.5) is > 0 and var median ? Format($"median {median:#,0.#} ms") : "no calls",
                [.. intervals.Select(parts => Percentile(parts, 0.95))], " ms", "second")}
            {Chart("Failures", Format($"{failed:N0}"), "in 5 minutes", failures, "", "failing")}
            """
        );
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
        double bound =
            left == 0
                ? 0
                : ActivityInterval
                    .LatencyBound(buckets.First(one => (left -= one.Count) <= 0).Bucket)
                    .TotalMilliseconds;
        return bound < 10 ? bound : Math.Round(bound);
    }

    private static Html Chart(string title, string headline, string note, double[] values, string unit, string style)
    {
        double top = values.Max();
        Html bars = Each(values.Index().Where(bar => bar.Item > 0), bar =>
            H(
                $"""<rect x="{bar.Index + 0.15:0.##}" y="{100 - Math.Max(2, 100 * bar.Item / top):0.#}" width="0.7" height="100"><title>{bar.Item:#,0.#}{unit}</title></rect>"""
            )
        );
        return H(
            $"""
            <section class="card chart {style}"><h2>{title}</h2><p><strong>{headline}</strong> <span class="muted grow">{note}</span>{When(
                top > 0,
                $"<span class=\"muted\">peak {top:#,0.#}{unit}</span>"
            )}</p>
              <svg viewBox="0 0 {values.Length} 100" preserveAspectRatio="none" role="img" aria-label="{title} over the last 5 minutes">{bars}</svg>
              <div class="axis"><span>5 min ago</span><span>now</span></div></section>
            """
        );
    }
}
