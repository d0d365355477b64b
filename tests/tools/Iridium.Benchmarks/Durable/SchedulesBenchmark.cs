using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Durable;

/// <summary>How late the schedules of many tenants run when all occur at one instant.</summary>
internal sealed class SchedulesBenchmark : IBenchmark
{
    /// <summary>The time that is set aside for each tenant's deploy, which must precede the occurrence.</summary>
    private static readonly TimeSpan DeployTime = TimeSpan.FromMilliseconds(30);

    public string Verb => "schedules";

    public string Summary => "5,000 tenants in a shared worker, with a schedule for the same minute";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(5000);
        ConcurrentQueue<(string? Tenant, DateTimeOffset At)> effects = [];
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium =>
                (iridium.Store.Location, iridium.Isolation.Default) = (
                    store.Location,
                    $"{TenantIsolation.Shared("all")}"
                ),
            host: host => host.Add("mail", (IdempotencyKey key) => effects.Enqueue((key.Tenant, DateTimeOffset.UtcNow)))
        );
        var due = DateTimeOffset.FromUnixTimeSeconds(
            (DateTimeOffset.UtcNow + count * DeployTime).ToUnixTimeSeconds() + 20
        );
        string source = $"""
            from host import mail
            from iridium import on

            @on(cron="{due.Second} {due.Minute} {due.Hour} * * *")
            def digest(event):
                mail()
            """;
        var unplanned = new DeployOptions { SkipPlan = true };
        Parallel
            .ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, token) =>
                await node
                    .Client.ForTenant($"t{number}")
                    .DeployAsync("digest", new ProgramSource(source, "digest.py"), unplanned, token)
            )
            .Wait();
        if (DateTimeOffset.UtcNow >= due)
            throw new InvalidOperationException(
                "The deploys have taken until after the occurrence. Use an idle machine."
            );
        while (DateTimeOffset.UtcNow < due.AddMinutes(10) && (effects.Count < count || CountUnfinished() > 0))
            Thread.Sleep(250);
        int once = effects.GroupBy(effect => effect.Tenant).Count(ofTenant => ofTenant.Count() == 1);
        yield return Duel.Once($"of {count} tenants, have run exactly once", "tenants", () => once, $"{count}");
        yield return Duel.Once("the first is late by", "s", () => (effects.Min(one => one.At) - due).TotalSeconds, "");
        yield return Duel.Once("the last is late by", "s", () => (effects.Max(one => one.At) - due).TotalSeconds, "");

        long CountUnfinished() =>
            Convert.ToInt64(store.Execute("SELECT COUNT(*) FROM iridium_run WHERE ended_at IS NULL"));
    }
}
