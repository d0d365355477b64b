using System.CommandLine;
using System.Globalization;
using System.Numerics;
using Iridium.Actors;
using Iridium.Actors.Features.RateLimits;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>rate-limits</c>, with <c>list</c>, <c>set</c>, <c>resume</c> and <c>delete</c>.</summary>
internal sealed class RateLimitCommands
{
    private const string None = "none";

    private readonly TextArgument _name = new("name", "The limit's name");
    private readonly Option<string> _perSecond = Number("--per-second", "Calls that start in a second");
    private readonly Option<string> _concurrency = Number("--concurrency", "Calls that run at once");
    private readonly Option<string> _tenantPerSecond = Number("--tenant-per-second", "--per-second for each tenant");
    private readonly Option<string> _tenantConcurrency = Number(
        "--tenant-concurrency",
        "--concurrency for each tenant"
    );
    private readonly ValueOption<string[]> _hosts = new(
        "--host",
        "host",
        $"Limit the HTTP requests to this host, such as api.example.com, or {None}; can be repeated"
    );
    private readonly Option<bool?> _sharedKey = new("--shared-key")
    {
        Description = "All tenants use one API key, so a 429 pauses them all; `--shared-key false` undoes it",
    };

    public Command Create() =>
        new ClientCommand("rate-limits", "List and change the cluster's rate limits", [], ListAsync)
        {
            new ClientCommand("list", "List the limits, with the calls that run and wait", [], ListAsync),
            new ClientCommand(
                "set",
                "Create a limit, or change the values that are given; with --tenant, for that tenant only",
                [_name, _perSecond, _concurrency, _tenantPerSecond, _tenantConcurrency, _hosts, _sharedKey],
                SetAsync
            ),
            new ClientCommand(
                "resume",
                "End a limit's pauses; with --tenant, only that tenant's own",
                [_name],
                ResumeAsync
            ),
            new ClientCommand("delete", "Undo `set`; with --tenant, for that tenant only", [_name], DeleteAsync),
        };

    private static Option<string> Number(string name, string description) =>
        new(name) { Description = $"{description}, or {None}", HelpName = "number" };

    private static T? Read<T>(ClientSession session, Option<string> option, T? current)
        where T : struct, INumber<T> =>
        session.Get(option) switch
        {
            null => current,
            None => null,
            var text
                when T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out T number)
                    && T.IsFinite(number) => number,
            var text => throw new UserErrorException(
                $"`{text}` is not a valid number",
                option.Name,
                $"give a number such as 5, or {None}"
            ),
        };

    private static string Format(double? perSecond, int? concurrency) =>
        (perSecond, concurrency) switch
        {
            (null, null) => "unlimited",
            (_, null) => $"{perSecond}/s",
            (null, _) => $"{concurrency} at once",
            _ => $"{perSecond}/s, {concurrency} at once",
        };

    private static string Format(TenantRateLimit? share) => Format(share?.PerSecond, share?.Concurrency);

    private static TenantRateLimitDescription? Find(RateLimitDescription? limit, string? tenant) =>
        limit?.Tenants.FirstOrDefault(one => one.Tenant == tenant);

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<RateLimitDescription>("/rate-limits"),
            "There are no rate limits. `iridium rate-limits set NAME --per-second 10 --host HOST` creates one.",
            ("NAME", row => row.Name),
            ("LIMIT", row => Format(row.PerSecond, row.Concurrency)),
            ("PER TENANT", row => Format(Find(row, session.Tenant)?.Own ?? row.PerTenant)),
            ("HOSTS", row => row.Hosts.Count == 0 ? null : string.Join(',', row.Hosts)),
            ("RUNNING", row => row.Running),
            ("WAITING", row => session.Tenant is null ? row.Waiting : Find(row, session.Tenant)?.Waiting ?? 0),
            ("PAUSED UNTIL", row => PauseOf(row, session.Tenant))
        );

    private static object? PauseOf(RateLimitDescription limit, string? tenant)
    {
        if (tenant is not null || limit.PausedUntil is not null)
            return new[] { limit.PausedUntil, Find(limit, tenant)?.PausedUntil }.Max();
        int paused = limit.Tenants.Count(one => one.PausedUntil is not null);
        return paused == 0 ? null : $"(for {paused} of the tenants)";
    }

    private string PathOf(ClientSession session) =>
        $"/rate-limits/{ApiPath.Segment(session.Get(_name))}"
        + (session.Tenant is { } tenant ? $"/tenants/{ApiPath.Segment(tenant)}" : "");

    private async Task SetAsync(ClientSession session)
    {
        string name = session.Get(_name);
        RateLimitDescription? current = await session
            .ListAsync<RateLimitDescription>("/rate-limits")
            .Select(limit => limit.Value)
            .FirstOrDefaultAsync(limit => limit.Name == name);
        if (session.Tenant is { } tenant)
        {
            Option[] ofWholeLimit = [_tenantPerSecond, _tenantConcurrency, _hosts, _sharedKey];
            if (ofWholeLimit.Any(option => session.Words.GetResult(option) is { Implicit: false }))
                throw session.Misuse(
                    "one tenant has only --per-second and --concurrency",
                    "omit --tenant to change the whole limit"
                );
            TenantRateLimit own = Change(Find(current, tenant)?.Own ?? current?.PerTenant, _perSecond, _concurrency);
            await session.Api.SendAsync(HttpMethod.Put, PathOf(session), own);
            session.Report($"The rate limit {name} is now {Format(own)} for tenant {tenant}.");
            if (own.PerSecond > current?.PerSecond || own.Concurrency > current?.Concurrency)
                session.Report(
                    $"All tenants together still get only {Format(current!.PerSecond, current.Concurrency)}. To "
                        + "change that, omit --tenant, and unset IRIDIUM_TENANT."
                );
            return;
        }
        var limit = new RateLimit
        {
            PerSecond = Read(session, _perSecond, current?.PerSecond),
            Concurrency = Read(session, _concurrency, current?.Concurrency),
            PerTenant = Change(current?.PerTenant, _tenantPerSecond, _tenantConcurrency),
            Hosts = session.Get(_hosts) is [_, ..] hosts ? [.. hosts.Except([None])] : current?.Hosts ?? [],
            SharedKey = session.Get(_sharedKey) ?? current?.SharedKey ?? false,
        };
        await session.Api.SendAsync(HttpMethod.Put, PathOf(session), limit);
        string whole = Format(limit.PerSecond, limit.Concurrency);
        session.Report($"The rate limit {name} is now {whole}; for each tenant, {Format(limit.PerTenant)}.");

        TenantRateLimit Change(TenantRateLimit? share, Option<string> perSecond, Option<string> concurrency) =>
            new()
            {
                PerSecond = Read(session, perSecond, share?.PerSecond),
                Concurrency = Read(session, concurrency, share?.Concurrency),
            };
    }

    private async Task ResumeAsync(ClientSession session)
    {
        await session.Api.SendAsync(HttpMethod.Post, $"{PathOf(session)}/resume");
        string scope = session.Tenant is { } tenant ? $" that applied only to tenant {tenant}" : "";
        session.Report($"Ended any pause of the rate limit {session.Get(_name)}{scope}.");
    }

    private async Task DeleteAsync(ClientSession session)
    {
        await session.Api.SendAsync(HttpMethod.Delete, PathOf(session));
        string scope = session.Tenant is { } tenant ? $" of tenant {tenant}" : "";
        session.Report($"Deleted the rate limit {session.Get(_name)}{scope}.");
    }
}
