using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What a tenant uses, beside what it may use.</summary>
internal static class TenantPage
{
    private const int Days = 30;

    /// <summary>
    /// Makes a page say that its tenant does not exist, where it would otherwise show that a mistyped one has nothing.
    /// </summary>
    public static Renderer OfKnownTenant(Renderer render) =>
        async visit =>
        {
            if (!await IsUnknownAsync(visit))
                return await render(visit);
            visit.SetStatus(StatusCodes.Status404NotFound);
            Html deploy = LinkButton(visit.Link("editor"), "Create it with a first deployment");
            Html content = $"""
                <div class="card centered"><h1>There is no tenant {visit.Caller.Tenant}</h1>
                  <p class="muted">Check its spelling. A tenant exists from its first use until it is deleted.</p>
                  <a class="button primary" href="./?scope=all">Show all tenants</a>
                {(visit.Can(IridiumRoles.Deploy) ? deploy : None)}</div>
                """;
            return Layout.Render(visit, "Not found", null, content);
        };

    public static async Task<Html> RenderAsync(Visit visit)
    {
        string name = visit.Caller.Tenant;
        TenantDescription tenant = await visit.Tenants.GetAsync(name, visit.Cancellation)
            ?? new TenantDescription { Name = name };
        DateTimeOffset since = new DateTimeOffset(DateTime.UtcNow.Date, TimeSpan.Zero).AddDays(1 - Days);
        UsageHistory history = await visit.Tenants.GetUsageHistoryAsync(
            name,
            since,
            TimeSpan.FromDays(1),
            visit.Cancellation
        );
        IReadOnlyList<SecretDescription> secrets = await visit.Client.Secrets.ListAsync(visit.Cancellation);
        Html start = $"{since:MMM d}";
        Html period = $"in the last {Days} days";
        double[] calls = [.. history.Intervals.Select(day => (double)day.Calls)];
        double[] fuel = [.. history.Intervals.Select(day => (double)day.Fuel)];
        double[] stored = [.. history.Intervals.Select(day => (double)day.StoredBytes)];
        Chart[] charts =
        [
            new("Calls", Compact(calls.Sum()), period, calls, start) { Unit = "per day" },
            new("Fuel", Compact(fuel.Sum()), period, fuel, start) { Unit = "per day", Style = "second" },
            new("Stored", Bytes(tenant.Usage.StoredBytes), $"now", stored, start)
            {
                Format = bytes => Bytes((long)bytes),
                Style = "third",
            },
        ];
        Html status = tenant.IsSuspended ? Badge("Suspended", "warn") : None;
        Html content = $"""
            <div class="title"><h1><span class="muted">Tenant</span> {name}</h1>{status}</div>
            <div class="charts">{Each(charts, chart => chart.Render())}</div>
            <div class="columns"><div>{Card("Usage by day", DayTable(history, tenant.Usage), Muted("UTC"))}
            {Card("Usage by deployment", DeploymentTable(tenant.Usage), Muted("Since the tenant was created"))}
            {Card("Grants", GrantFacts(tenant.Grants))}{Card("Secrets", SecretTable(secrets))}</div>
            <div>{Card("Limits", Limits(tenant))}{(visit.SeesCluster ? Workers(visit, tenant) : None)}</div></div>
            """;
        return Layout.Render(visit, $"Tenant {name}", "tenant", content, isLive: true);
    }

    /// <summary>The tenants that an identity is bound to cannot be mistyped, and neither can the default one.</summary>
    private static async Task<bool> IsUnknownAsync(Visit visit)
    {
        if (!visit.SeesCluster || visit.Caller.Tenant == ProgramId.DefaultTenant)
            return false;
        try
        {
            return await visit.Tenants.GetAsync(visit.Caller.Tenant, visit.Cancellation) is null
                && (await visit.Client.ListScriptsAsync(visit.Cancellation)).Scripts.IsEmpty;
        }
        catch (StoreUnavailableException)
        {
            // The page itself shows what it can during an outage.
            return false;
        }
    }

    private static Html DayTable(UsageHistory history, TenantUsage total)
    {
        Html table = Table(
            history.Intervals.SkipWhile(day => day is { Fuel: 0, StoredBytes: 0 }).Reverse(),
            $"Nothing has been used yet.",
            new("Day", day => Format($"{day.Start:yyyy-MM-dd}")),
            new("#Calls", day => day.Calls),
            new("#Fuel", day => day.Fuel),
            new("#~Failures", day => day.Failures),
            new("#~Stored", day => Bytes(day.StoredBytes))
        );
        Html sum = $"Since the tenant was created: {Count(total.Calls, "call")} and {total.Fuel:N0} fuel.";
        return $"""{table}<footer class="muted">{sum} Fuel measures computation.</footer>""";
    }

    private static Html DeploymentTable(TenantUsage usage) =>
        Table(
            usage.Deployments,
            $"Nothing has been used yet.",
            new("Deployment", used => used.Deployment is "" ? "(other)" : used.Deployment),
            new("#Calls", used => used.Calls),
            new("#Fuel", used => used.Fuel)
        );

    private static Html Limits(TenantDescription tenant)
    {
        static string Number(long value) => Format($"{value:N0}");
        TenantLimits limits = tenant.EffectiveLimits;
        (string Name, long? Used, long? Limit, Func<long, string> Text)[] rows =
        [
            ("Programs", tenant.Usage.Programs, null, Number),
            ("Stored", tenant.Usage.StoredBytes, limits.MaxStoredBytes, Bytes),
            ("History", tenant.Usage.HistoryBytes, limits.MaxHistoryBytes, Bytes),
            ("Memory", null, limits.MaxMemoryBytes, Bytes),
            ("Memory per program", null, limits.MaxProgramMemoryBytes, Bytes),
            ("Fuel per call", null, limits.MaxFuelPerCall, Number),
            ("Fuel per second", null, limits.MaxFuelPerSecond, Number),
            ("Calls per second", null, limits.MaxCallsPerSecond, Number),
            ("Concurrent host calls", null, limits.MaxConcurrentHostCalls, Number),
            ("Concurrent jobs", null, limits.MaxConcurrentJobs, Number),
        ];
        Html items = Each(rows, row =>
        {
            Html meter = When(
                row is { Used: not null, Limit: not null },
                $"""<meter value="{row.Used}" max="{row.Limit}" aria-label="{row.Name}"></meter>"""
            );
            string text = (row.Used, row.Limit) switch
            {
                ({ } used, { } limit) => $"{row.Text(used)} of {row.Text(limit)}",
                ({ } used, null) => $"{row.Text(used)}, no limit",
                (null, { } limit) => row.Text(limit),
                _ => "No limit",
            };
            return $"""<li><span class="grow">{row.Name}</span>{meter}<span class="num">{text}</span></li>""";
        });
        return $"""<ul class="list">{items}</ul>""";
    }

    private static Html GrantFacts(Grants grants)
    {
        static string Names(IReadOnlyList<string> names) => names.Count == 0 ? "None" : string.Join(", ", names);
        static string Answer(bool isGranted) => isGranted ? "Yes" : "No";
        return $"""
            <dl class="facts">{Fact("Host modules", grants.HostModules is { } modules ? Names(modules) : "All")}
              {Fact("HTTP hosts", grants.HttpHosts is { } hosts ? Names(hosts) : "The default")}
              {Fact("Private hosts", Names(grants.PrivateHosts ?? []))}
              {Fact("Call programs", Answer(grants.CallPrograms))}{Fact("Start programs", Answer(grants.StartPrograms))}
              {Fact("End programs", Answer(grants.EndPrograms))}</dl>
            """;
    }

    private static Html SecretTable(IReadOnlyList<SecretDescription> secrets) =>
        Table(
            secrets,
            $"There are no secrets.",
            new("Name", secret => (Html)$"<code>{secret.Name}</code>"),
            new("Sent to", secret => $"{secret.Use.Host} {string.Join(", ", secret.Use.Paths ?? [])}"),
            new("~Place", secret => secret.Use.Place),
            new("~Changed", secret => Time(secret.UpdatedAt))
        );

    private static Html Workers(Visit visit, TenantDescription tenant)
    {
        string? shared = tenant.Isolation is { Kind: IsolationKind.Shared } ? tenant.Isolation.ToString() : null;
        Html table = Table(
            visit.Cluster.Status.Workers.Where(worker => worker.Owner == (shared ?? tenant.Name)),
            $"This node runs no worker process for the tenant.",
            new("Process", worker => (Html)$"{worker.ProcessId} {WarningOf(worker)}"),
            new("#Programs", worker => worker.RunsTools ? "Tools" : worker.Programs),
            new("#Memory", worker => Bytes(worker.MemoryBytes)),
            new("#CPU", worker => Duration(worker.CpuTime))
        );
        Html isolation = Muted($"Isolation: {tenant.Isolation?.ToString() ?? "default"}");
        return Card($"Workers on {visit.Cluster.Alias}", table, isolation);

        static Html WarningOf(WorkerDescription worker) =>
            worker.IsReady && !worker.IsConfined ? Badge("Not confined", "warn") : None;
    }
}
