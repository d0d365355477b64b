using System.CommandLine;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>tenants</c> and its subcommands.</summary>
internal static partial class TenantCommands
{
    public static Command Create()
    {
        var name = new TextArgument("name", "The tenant's name");
        var changes = new ListArgument(
            "limits",
            "Limits to change, such as max-stored-bytes=2GiB or max-stored-bytes=default; without any, they are shown"
        );
        var grants = new ListArgument(
            "grants",
            "Grants to change, such as host-modules=kv,billing, http-hosts=*, http-hosts=default, "
                + "private-hosts=10.0.0.0/8, private-hosts=none or end-programs=no; without any, they are shown"
        );
        grants.CompletionSources.Add(GrantArguments.Completions);
        var isolation = new Option<string>("--isolation")
        {
            Description = "Where its programs run: dedicated, shared:NAME, in-process or default",
            HelpName = "kind",
            Required = true,
        };
        isolation.CompletionSources.Add("dedicated", "shared:", "in-process", "default");
        var since = new TextOption(
            "--since",
            "time",
            "The start of the period (UTC), or its duration; the default is 30d"
        );
        var interval = new TextOption(
            "--interval",
            "duration",
            "The length of an interval, such as 5m or 1h; the default is 1d"
        );

        string PathOf(ClientSession session) => $"/tenants/{ApiPath.Segment(session.Get(name))}";
        Command Change(string verb, string description, string action, string done) =>
            new ClientCommand(verb, description, [name], async session =>
            {
                await session.Api.SendAsync(HttpMethod.Post, PathOf(session) + action);
                session.Report($"{done} the tenant {session.Get(name)}.");
            });

        return new ClientCommand(
            "tenants",
            "List tenants with their usage, or only the one of --tenant or IRIDIUM_TENANT",
            [
                new ClientCommand("usage", "Show a tenant's usage by day", [name, since, interval], session =>
                    ShowUsageAsync(session, PathOf(session), session.Get(since), session.Get(interval))
                ),
                new ClientCommand("deployments", "Show what each of a tenant's deployments has used", [name], session =>
                    ShowDeploymentsAsync(session, PathOf(session))
                ),
                new ClientCommand("limits", "Show or change a tenant's limits", [name, changes], session =>
                    ChangeLimitsAsync(session, PathOf(session), session.Get(changes) ?? [])
                ),
                new ClientCommand(
                    "grants",
                    "Show or change what a tenant's programs may use",
                    [name, grants],
                    session => ChangeGrantsAsync(session, PathOf(session), session.Get(grants) ?? [])
                ),
                new ClientCommand("set", "Set a tenant's isolation", [name, isolation], session =>
                    SetIsolationAsync(session, session.Get(name), session.Get(isolation)!)
                ),
                Change("suspend", "Stop a tenant's programs, and reject calls to them", "/suspend", "Suspended"),
                Change("resume", "End a suspension", "/resume", "Resumed"),
                JobCommands.DefineStart(
                    "delete",
                    "Delete a tenant with all its data, and revoke its tokens",
                    name,
                    defaultRate: "no limit",
                    HttpMethod.Delete,
                    tenant => $"/tenants/{ApiPath.Segment(tenant)}",
                    (session, job) => session.Report($"Deleted the tenant {job.Tenant}."),
                    DescribeLossAsync
                ),
            ],
            ListAsync
        );
    }

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session
                .ListAsync<TenantDescription>("/tenants")
                .Where(row => session.Tenant is null || row.Value.Name == session.Tenant),
            "There are no tenants. A tenant exists from its first use.",
            ("TENANT", row => row.Name),
            ("STATUS", row => row.IsSuspended ? "suspended" : "active"),
            ("ISOLATION", row => row.Isolation?.ToString() ?? "default"),
            ("PROGRAMS", row => $"{row.Usage.Programs:N0}"),
            ("CALLS", row => $"{row.Usage.Calls:N0}"),
            ("FUEL", row => $"{row.Usage.Fuel:N0}"),
            ("STORED BYTES", row => $"{row.Usage.StoredBytes:N0}"),
            ("HISTORY BYTES", row => $"{row.Usage.HistoryBytes:N0}"),
            ("REQUESTS", row => $"{row.Requests.Count:N0}"),
            ("REJECTED", row => $"{row.Requests.Rejected:N0}"),
            ("NODE CPU S", row => $"{row.Requests.CpuSeconds:N1}"),
            ("STORE S", row => $"{row.Requests.StoreSeconds:N1}"),
            ("BUFFERED", row => $"{row.Requests.BufferedBytes:N0}")
        );

    private static async Task ShowUsageAsync(ClientSession session, string path, string? since, string? interval)
    {
        Received<UsageHistory> history = await session.Api.GetAsync<UsageHistory>(
            ApiPath.WithQuery($"{path}/usage", ("since", since), ("interval", interval))
        );
        await session.PrintTableAsync(
            history
                .Items<UsageInterval>(nameof(UsageHistory.Intervals))
                .SkipWhile(row => row.Value is { Fuel: 0, StoredBytes: 0 }),
            "The tenant has used nothing in that period.",
            ("FROM", row => row.Start),
            ("CALLS", row => $"{row.Calls:N0}"),
            ("FUEL", row => $"{row.Fuel:N0}"),
            ("FAILURES", row => $"{row.Failures:N0}"),
            ("STORED BYTES", row => $"{row.StoredBytes:N0}")
        );
    }

    private static async Task ShowDeploymentsAsync(ClientSession session, string path) =>
        await session.PrintTableAsync(
            (await session.Api.GetAsync<TenantDescription>(path))
                .Part<TenantUsage>(nameof(TenantDescription.Usage))
                .Items<DeploymentUsage>(nameof(TenantUsage.Deployments)),
            "The tenant has used nothing.",
            ("DEPLOYMENT", row => row.Deployment is "" ? "(other)" : row.Deployment),
            ("CALLS", row => $"{row.Calls:N0}"),
            ("FUEL", row => $"{row.Fuel:N0}")
        );

    private static async Task SetIsolationAsync(ClientSession session, string tenant, string isolation)
    {
        if (isolation != "default" && !TenantIsolation.TryParse(isolation, out _))
            throw new UserErrorException(
                $"`{isolation}` is not an isolation",
                "--isolation",
                "write dedicated, shared:NAME, in-process or default"
            );
        var body = new IsolationRequest(isolation == "default" ? null : isolation);
        await session.Api.SendAsync(HttpMethod.Put, $"/tenants/{ApiPath.Segment(tenant)}/isolation", body);
        session.Report($"The isolation of the tenant {tenant} is now {isolation}.");
    }

    private static async Task ChangeGrantsAsync(ClientSession session, string path, string[] changes)
    {
        if (changes.Length > 0)
        {
            JsonObject grants = await ReadSettingAsync(session, path, nameof(TenantDescription.Grants));
            GrantArguments.Apply(grants, changes, "iridium tenants grants");
            await session.Api.SendAsync(HttpMethod.Put, $"{path}/grants", grants);
        }
        Received<TenantDescription> tenant = await session.Api.GetAsync<TenantDescription>(path);
        session.Print(tenant.Part<Grants>(nameof(TenantDescription.Grants)), GrantArguments.Describe);
    }

    private static async Task ChangeLimitsAsync(ClientSession session, string path, string[] changes)
    {
        if (changes.Length > 0)
        {
            JsonObject limits = await ReadSettingAsync(session, path, nameof(TenantDescription.Limits));
            foreach (string change in changes)
                Apply(limits, change);
            await session.Api.SendAsync(HttpMethod.Put, $"{path}/limits", limits);
        }
        Received<TenantDescription> tenant = await session.Api.GetAsync<TenantDescription>(path);
        session.Print(tenant.Part<TenantLimits>(nameof(TenantDescription.Limits)), _ =>
            string.Join('\n', typeof(TenantLimits).GetProperties().Select(limit => DescribeLimit(limit, tenant.Value)))
        );
    }

    private static string DescribeLimit(PropertyInfo limit, TenantDescription tenant)
    {
        string set = $"{limit.GetValue(tenant.Limits) ?? "default"}";
        string effective = $"{limit.GetValue(tenant.EffectiveLimits) ?? "no limit"}";
        string name = JsonNamingPolicy.KebabCaseLower.ConvertName(limit.Name);
        return effective == set ? $"{name}={set}" : $"{name}={set} ({effective})";
    }

    /// <summary>
    /// A change replaces the whole setting, so it starts from JSON, which keeps what only a newer node knows.
    /// </summary>
    private static async Task<JsonObject> ReadSettingAsync(ClientSession session, string path, string setting)
    {
        try
        {
            return (await session.Api.GetAsync<TenantDescription>(path)).Part<JsonObject>(setting).Value;
        }
        catch (ApiException missing) when (missing.Status == 404)
        {
            return [];
        }
    }

    private static void Apply(JsonObject limits, string change)
    {
        if (change.Split('=', 2) is not [var name, var value])
            throw Invalid($"`{change}` has no value", "write it as max-stored-bytes=2GiB or max-stored-bytes=default");
        PropertyInfo[] known = typeof(TenantLimits).GetProperties();
        PropertyInfo limit = Array.Find(known, one =>
            one.Name.Equals(name.Replace("-", ""), StringComparison.OrdinalIgnoreCase)
        )
            ?? throw Invalid(
                $"`{name}` is not a limit that a tenant can be given",
                $"use one of "
                    + $"{string.Join(", ", known.Select(one => JsonNamingPolicy.KebabCaseLower.ConvertName(one.Name)))}"
            );
        limits[JsonNamingPolicy.CamelCase.ConvertName(limit.Name)] =
            value == "default"
                ? null
                : ParseValue(name, value, limit.PropertyType == typeof(int?) ? int.MaxValue : long.MaxValue);
    }

    private static long ParseValue(string name, string value, long max)
    {
        bool isSize = name.EndsWith("bytes", StringComparison.OrdinalIgnoreCase);
        Match match = LimitValue().Match(value);
        if (!match.Success || (match.Groups["unit"].Success && !isSize))
        {
            throw Invalid(
                $"{name} must be {(isSize ? "a size" : "a whole number")}, but is `{value}`",
                isSize
                    ? "write a number of bytes, KiB, MiB, GiB or TiB, such as 128MiB, or default"
                    : "write a number such as 5000 or 5,000, or default"
            );
        }
        int shift = match.Groups["unit"].Value is [var unit]
            ? 10 * ("KMGT".IndexOf(char.ToUpperInvariant(unit)) + 1)
            : 0;
        string digits = match.Groups["number"].Value.Replace(",", "");
        return long.TryParse(digits, CultureInfo.InvariantCulture, out long number) && number <= max >> shift
            ? number << shift
            : throw Invalid($"`{value}` is too large for {name}", $"write at most {max:N0}, or default");
    }

    private static UserErrorException Invalid(string problem, string next) =>
        new(problem, "iridium tenants limits", next);

    /// <summary>Commas must separate thousands, so that <c>1,5GiB</c> is not read as 15 GiB.</summary>
    [GeneratedRegex("^(?<number>[0-9]+|[0-9]{1,3}(,[0-9]{3})+)( ?(?<unit>[KMGT])iB)?$", RegexOptions.IgnoreCase)]
    private static partial Regex LimitValue();

    private static async Task<string> DescribeLossAsync(ClientSession session, string tenant)
    {
        TenantUsage usage = (await session.Api.GetAsync<TenantDescription>($"/tenants/{ApiPath.Segment(tenant)}"))
            .Value
            .Usage;
        return $"Delete the tenant {tenant} and its {ClientSession.Count(usage.Programs, "program")}";
    }
}
