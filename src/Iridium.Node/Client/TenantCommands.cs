using System.CommandLine;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>tenants</c> and its subcommands.</summary>
internal static partial class TenantCommands
{
    public static Command Create(ClientCommands commands)
    {
        var name = new Argument<string>("name") { Description = "The tenant's name" };
        var changes = new Argument<string[]>("limits")
        {
            Description =
                "Limits to change, such as max-programs=1000 or max-programs=default; without any, they are shown",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var grants = new Argument<string[]>("grants")
        {
            Description =
                "Grants to change, such as host-modules=kv,billing, http-hosts=*, http-hosts=default, "
                + "private-hosts=10.0.0.0/8, private-hosts=none or end-programs=no; without any, they are shown",
            Arity = ArgumentArity.ZeroOrMore,
        };
        grants.CompletionSources.Add(GrantArguments.Completions);
        var isolation = new Option<string>("--isolation")
        {
            Description = "Where its programs run: dedicated, shared:NAME, in-process or default",
            HelpName = "kind",
            Required = true,
        };
        isolation.CompletionSources.Add("dedicated", "shared:", "in-process", "default");
        var since = new Option<string>("--since")
        {
            Description = "The start of the period (UTC), or its duration; the default is 30d",
            HelpName = "time",
        };
        var interval = new Option<string>("--interval")
        {
            Description = "The length of an interval, such as 5m or 1h; the default is 1d",
            HelpName = "duration",
        };

        string PathOf(ParseResult words) => $"/tenants/{ApiClient.Segment(words.GetRequiredValue(name))}";
        Command Change(string verb, string description, string action, string done) =>
            commands.Define(verb, description, [name], async (words, session) =>
            {
                await session.Api.PostAsync(PathOf(words) + action);
                session.Confirm($"{done} the tenant {words.GetValue(name)}.");
            });

        return commands.Define(
            "tenants",
            "List tenants with their usage, or only the one of --tenant or IRIDIUM_TENANT",
            [
                commands.Define("usage", "Show a tenant's usage by day", [name, since, interval], (words, session) =>
                    ShowUsageAsync(session, PathOf(words), words.GetValue(since), words.GetValue(interval))
                ),
                commands.Define("limits", "Show or change a tenant's limits", [name, changes], (words, session) =>
                    ChangeLimitsAsync(session, PathOf(words), words.GetValue(changes) ?? [])
                ),
                commands.Define(
                    "grants",
                    "Show or change what a tenant's programs may use",
                    [name, grants],
                    (words, session) => ChangeGrantsAsync(session, PathOf(words), words.GetValue(grants) ?? [])
                ),
                commands.Define("set", "Set a tenant's isolation", [name, isolation], (words, session) =>
                    SetIsolationAsync(session, words.GetRequiredValue(name), words.GetRequiredValue(isolation))
                ),
                Change("suspend", "Stop a tenant's programs, and reject calls to them", "/suspend", "Suspended"),
                Change("resume", "End a suspension", "/resume", "Resumed"),
                JobCommands.DefineStart(
                    commands,
                    "delete",
                    "Delete a tenant with all its data, and revoke its tokens",
                    name,
                    defaultRate: "no limit",
                    HttpMethod.Delete,
                    tenant => $"/tenants/{ApiClient.Segment(tenant)}",
                    (session, job) => session.Confirm($"Deleted the tenant {job.Text("tenant")}."),
                    DescribeLossAsync
                ),
            ],
            (_, session) => ListAsync(session)
        );
    }

    private static Task ListAsync(ClientSession session)
    {
        static Func<JsonElement, string> Usage(string name) => row => $"{row.Field("usage").Number(name):N0}";
        static Func<JsonElement, string> Requests(string name, string format = "N0") =>
            row => row.Field("requests").Field(name).GetDouble().ToString(format, CultureInfo.InvariantCulture);
        return session.PrintTableAsync(
            session
                .Api.ListAsync("/tenants")
                .Where(row => session.Tenant is null || row.Text("name") == session.Tenant),
            "There are no tenants. A tenant exists from its first use.",
            ("TENANT", row => row.Text("name")),
            ("STATUS", row => row.Flag("isSuspended") ? "suspended" : "active"),
            ("ISOLATION", row => row.TextOrNull("isolation") ?? "default"),
            ("PROGRAMS", Usage("programs")),
            ("CALLS", Usage("calls")),
            ("FUEL", Usage("fuel")),
            ("STORED BYTES", Usage("storedBytes")),
            ("REQUESTS", Requests("count")),
            ("REJECTED", Requests("rejected")),
            ("NODE CPU S", Requests("cpuSeconds", "N1")),
            ("STORE S", Requests("storeSeconds", "N1")),
            ("BUFFERED", Requests("bufferedBytes"))
        );
    }

    private static async Task ShowUsageAsync(ClientSession session, string path, string? since, string? interval)
    {
        static Func<JsonElement, string> Number(string name) => row => $"{row.Number(name):N0}";
        JsonElement history = await session.Api.GetAsync(
            ApiClient.WithQuery($"{path}/usage", ("since", since), ("interval", interval))
        );
        await session.PrintTableAsync(
            history
                .Items("intervals")
                .SkipWhile(row => row.Number("fuel") == 0 && row.Number("storedBytes") == 0)
                .ToAsyncEnumerable(),
            "The tenant has used nothing in that period.",
            ("FROM", row => ClientSession.Format(row.Time("start"))),
            ("CALLS", Number("calls")),
            ("FUEL", Number("fuel")),
            ("FAILURES", Number("failures")),
            ("STORED BYTES", Number("storedBytes"))
        );
    }

    private static async Task SetIsolationAsync(ClientSession session, string tenant, string isolation)
    {
        if (isolation != "default" && !TenantIsolation.TryParse(isolation, out _))
            throw new UserErrorException(
                new(
                    $"`{isolation}` is not an isolation",
                    "--isolation",
                    "write dedicated, shared:NAME, in-process or default"
                )
            );
        var body = new JsonObject { ["isolation"] = isolation == "default" ? null : isolation };
        await session.Api.SendAsync(
            HttpMethod.Put,
            $"/tenants/{ApiClient.Segment(tenant)}/isolation",
            body.ToJsonString()
        );
        session.Confirm($"The isolation of the tenant {tenant} is now {isolation}.");
    }

    private static async Task ChangeGrantsAsync(ClientSession session, string path, string[] changes)
    {
        if (changes.Length > 0)
        {
            JsonObject grants = await ReadSettingAsync(session, path, "grants");
            GrantArguments.Apply(grants, changes, "iridium tenants grants");
            await session.Api.SendAsync(HttpMethod.Put, $"{path}/grants", grants.ToJsonString());
        }
        JsonElement current = (await session.Api.GetAsync(path)).Field("grants");
        session.Print(current, string.Join('\n', GrantArguments.Describe(current)));
    }

    private static async Task ChangeLimitsAsync(ClientSession session, string path, string[] changes)
    {
        if (changes.Length > 0)
        {
            JsonObject limits = await ReadSettingAsync(session, path, "limits");
            foreach (string change in changes)
                Apply(limits, change);
            await session.Api.SendAsync(HttpMethod.Put, $"{path}/limits", limits.ToJsonString());
        }
        JsonElement tenant = await session.Api.GetAsync(path),
            current = tenant.Field("limits");
        session.Print(
            current,
            string.Join(
                '\n',
                current
                    .EnumerateObject()
                    .Select(limit =>
                    {
                        string set = current.TextOrNull(limit.Name) ?? "default";
                        string effective = tenant.Field("effectiveLimits").TextOrNull(limit.Name) ?? "no limit";
                        string name = JsonNamingPolicy.KebabCaseLower.ConvertName(limit.Name);
                        return effective == set ? $"{name}={set}" : $"{name}={set} ({effective})";
                    })
            )
        );
    }

    private static async Task<JsonObject> ReadSettingAsync(ClientSession session, string path, string setting)
    {
        try
        {
            return JsonObject.Create((await session.Api.GetAsync(path)).Field(setting))!;
        }
        catch (ApiException missing) when (missing.Status == 404)
        {
            return [];
        }
    }

    private static void Apply(JsonObject limits, string change)
    {
        if (change.Split('=', 2) is not [var name, var value])
            throw Invalid($"`{change}` has no value", "write it as max-programs=1000 or max-programs=default");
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
        return
            long.TryParse(
                match.Groups["number"].Value,
                NumberStyles.AllowThousands,
                CultureInfo.InvariantCulture,
                out long number
            )
            && number <= max >> shift
            ? number << shift
            : throw Invalid($"`{value}` is too large for {name}", $"write at most {max:N0}, or default");
    }

    private static UserErrorException Invalid(string problem, string next) =>
        new(new(problem, "iridium tenants limits", next));

    /// <summary>Commas must separate thousands, so that <c>1,5GiB</c> is not read as 15 GiB.</summary>
    [GeneratedRegex("^(?<number>[0-9]+|[0-9]{1,3}(,[0-9]{3})+)( ?(?<unit>[KMGT])iB)?$", RegexOptions.IgnoreCase)]
    private static partial Regex LimitValue();

    private static async Task<string> DescribeLossAsync(ClientSession session, string tenant)
    {
        JsonElement usage = (await session.Api.GetAsync($"/tenants/{ApiClient.Segment(tenant)}")).Field("usage");
        return $"Delete the tenant {tenant} and its {ClientSession.Count(usage.Number("programs"), "program")}";
    }
}
