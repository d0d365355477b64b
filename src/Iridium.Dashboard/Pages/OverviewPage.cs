using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The nodes, the last few minutes of calls, and recent failures.</summary>
internal static class OverviewPage
{
    private const int ShownFailures = 8;

    /// <summary>The catalog is ordered by name, so beyond this many programs with failures only the nodes know which are recent.</summary>
    private const int ReadFailures = 100;

    private const int ShownTenants = 12;

    public static async Task<Html> RenderAsync(Visit visit)
    {
        Task<IReadOnlyList<NodeActivity>> asking = visit.Client.GetActivityAsync(visit.Cancellation);
        (Html nodeProblem, List<RecentFailure> stored, List<TenantDescription> tenants) = (None, [], []);
        try
        {
            stored = await visit.Client.ListProgramsAsync(new ProgramQuery { HasFailure = true }, visit.Cancellation).Take(ReadFailures)
                .Where(program => program.LastFailure is not null).Select(program => new RecentFailure(program.Id, program.LastFailure!)).ToListAsync(visit.Cancellation);
            if (visit.SeesCluster) tenants = await visit.Tenants.ListAsync(visit.Cancellation).Take(ShownTenants).ToListAsync(visit.Cancellation);
        }
        catch (StoreUnavailableException outage)
        {
            // The nodes matter most during an outage.
            nodeProblem = Problem(outage.Message);
        }
        IReadOnlyList<NodeActivity> activity = await asking;
        IEnumerable<RecentFailure> failures = activity.SelectMany(node => node.Failures).Concat(stored)
            .OrderByDescending(one => one.Failure.Time).DistinctBy(one => one.Program).Take(ShownFailures);
        return Layout.Render(visit, "Overview", "", H($"""
            <h1>Overview</h1>{nodeProblem}
            <div class="charts">{Charts(activity)}</div>
            {Card("Recent failures", Table(Each(failures, one => FailureRow(visit, one)), H($"Nothing has failed. When a call raises an exception, it appears here and opens in the debugger."),
                "Program and error", "~When", ""))}
            {(visit.SeesCluster ? Card("Nodes", await NodesAsync(visit, activity)) : None)}
            {(tenants.Exists(tenant => tenant.Name != ProgramId.DefaultTenant) ? Card("Tenants", Table(Each(tenants, TenantRow), None, "Tenant", "#Programs", "#Calls", "#~Stored")) : None)}
            """), isLive: true);
    }

    private static Html FailureRow(Visit visit, RecentFailure recent) => H($"""
        <tr><td class="grow"><a href="{visit.Link("program", recent.Program)}">{recent.Program.Name}</a>
            {When(recent.Failure.Function.Length > 0, $"<code class=\"muted\">{recent.Failure.Function}()</code>")}<span class="error clip">{recent.Failure.Message}</span></td>
          <td class="wide">{Time(recent.Failure.Time)}</td>
          <td>{When(recent.Program.Node is null, $"""<a class="button small" href="{visit.Link("debug", recent.Program, ("do", "failure"))}">Debug</a>""")}</td></tr>
        """);

    private static Html TenantRow(TenantDescription tenant) => H($"""
        <tr><td class="grow"><a href="./?tenant={Uri.EscapeDataString(tenant.Name)}">{tenant.Name}</a> {(tenant.IsSuspended ? Badge("Suspended", "warn") : None)}</td>
          <td class="num">{tenant.Usage.Programs:N0}</td><td class="num">{tenant.Usage.Calls:N0}</td><td class="num wide">{Bytes(tenant.Usage.StoredBytes)}</td></tr>
        """);

    private static async Task<Html> NodesAsync(Visit visit, IReadOnlyList<NodeActivity> activity)
    {
        IEnumerable<ClusterMember> members = (await visit.Cluster.GetMembersAsync(visit.Cancellation))
            .DefaultIfEmpty(new ClusterMember(visit.Cluster.Alias, "not in a cluster", "Up", [], IsReachable: true, IsSelf: true, IsLeader: false));
        return Table(Each(members.OrderBy(member => member.Alias, StringComparer.Ordinal), member =>
        {
            NodeActivity? load = activity.FirstOrDefault(node => node.Node == member.Alias);
            return H($"""
                <tr data-node="{member.Alias}"><td><strong>{member.Alias ?? "unknown"}</strong>{When(member.IsLeader, $""" <span class="muted wide">leader</span>""")}</td>
                  <td>{(member.IsReachable ? Badge(member.Status, member.Status == "Up" ? "good" : "warn") : Badge("Unreachable", "bad"))}</td>
                  <td class="wide grow"><code class="muted">{member.Address}</code></td><td class="num">{load?.ActivePrograms:N0}</td>
                  <td class="num">{(load is null ? None : H($"""
                    <meter class="wide" value="{load.ReservedBytes}" max="{load.BudgetBytes}" aria-label="Memory in use"></meter>
                    {Bytes(load.ReservedBytes)} <span class="muted wide">of {Bytes(load.BudgetBytes)}</span>
                    """))}</td></tr>
                """);
        }), None, "Node", "Status", "~Address", "#Active", "#Memory");
    }

    private static Html Charts(IReadOnlyList<NodeActivity> activity)
    {
        ILookup<long, ActivityInterval> recorded = activity.SelectMany(node => node.Intervals).ToLookup(one => one.Start.UtcTicks / ActivityInterval.Length.Ticks);
        (long now, int count) = (DateTimeOffset.UtcNow.UtcTicks / ActivityInterval.Length.Ticks, (int)(ActivityInterval.Retention / ActivityInterval.Length) - 1);
        // The current interval is incomplete, and would look like a drop.
        IEnumerable<ActivityInterval>[] intervals = [.. Enumerable.Range(0, count).Select(index => recorded[now - count + index])];
        double[] rates = [.. intervals.Select(parts => parts.Sum(part => part.Calls) / ActivityInterval.Length.TotalSeconds)];
        double[] failures = [.. intervals.Select(parts => (double)parts.Sum(part => part.Failures))];
        // The totals include it, so that they agree with the list of recent failures.
        ActivityInterval[] all = [.. intervals.SelectMany(parts => parts), .. recorded[now]];
        return H($"""
            {Chart("Calls per second", Format($"{rates[^1]:#,0.#}"), Format($"{all.Sum(part => part.Calls):N0} in 5 minutes"), rates, "", "")}
            {Chart("Latency, 95th percentile", Percentile(all, 0.95) is > 0 and var slow ? Format($"{slow:#,0.#} ms") : "–",
                Percentile(all, 0.5) is > 0 and var median ? Format($"median {median:#,0.#} ms") : "no calls",
                [.. intervals.Select(parts => Percentile(parts, 0.95))], " ms", "second")}
            {Chart("Failures", Format($"{all.Sum(part => part.Failures):N0}"), "in 5 minutes", failures, "", "failing")}
            """);
    }

    /// <returns>The upper bound of the percentile's bucket, in milliseconds; 0 without calls.</returns>
    private static double Percentile(IEnumerable<ActivityInterval> intervals, double share)
    {
        (int Bucket, long Count)[] buckets = [.. intervals.SelectMany(one => one.Latencies.Index()).GroupBy(one => one.Index, (bucket, counts) => (bucket, counts.Sum(one => (long)one.Item)))];
        double left = share * buckets.Sum(one => one.Count);
        double bound = left == 0 ? 0 : ActivityInterval.LatencyBound(buckets.First(one => (left -= one.Count) <= 0).Bucket).TotalMilliseconds;
        return bound < 10 ? bound : Math.Round(bound);
    }

    private static Html Chart(string title, string headline, string note, double[] values, string unit, string style)
    {
        double top = values.Max();
        Html bars = Each(values.Index().Where(bar => bar.Item > 0), bar => H(
            $"""<rect x="{bar.Index + 0.15:0.##}" y="{100 - Math.Max(2, 100 * bar.Item / top):0.#}" width="0.7" height="100"><title>{bar.Item:#,0.#}{unit}</title></rect>"""));
        return H($"""
            <section class="card chart {style}"><h2>{title}</h2><p><strong>{headline}</strong> <span class="muted grow">{note}</span>{When(top > 0, $"<span class=\"muted\">peak {top:#,0.#}{unit}</span>")}</p>
              <svg viewBox="0 0 {values.Length} 100" preserveAspectRatio="none" role="img" aria-label="{title} over the last 5 minutes">{bars}</svg>
              <div class="axis"><span>5 min ago</span><span>now</span></div></section>
            """);
    }
}
