using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Workers;
using Iridium.Benchmarks.Durable;
using Jint;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Benchmarks.Instances;

/// <summary>Asks a rule of 20 lines about a record of 1 KB, beside a durable call and Jint.</summary>
internal sealed class HooksBenchmark : IBenchmark
{
    private const string Hook = "booking.check";

    private const string Rule = """
        from iridium import hook, on, setting
        HOURS: int = setting(2, "Hours of notice")
        CLOSED = {"sun", "holiday"}
        def judge(request):
            if request["day"] in CLOSED:
                return {"reason": "We are closed then."}
            if request["hours_ahead"] < HOURS:
                return {"reason": f"Please book at least {HOURS} hours ahead."}
            missed = sum(1 for visit in request["visits"] if not visit["came"])
            if missed > 5:
                return {"reason": f"You have missed {missed} bookings."}
            minutes = sum(visit["minutes"] for visit in request["visits"] if visit["room"] == request["room"])
            if minutes > 400:
                return {"reason": f"You have had {request['room']} for {minutes} minutes."}
        @hook("booking.check")
        def check(request):
            return judge(request)
        @on("busy")
        def work(event):
            sum(number * number % 7 for number in range(300_000))
        """;

    private const string JavaScript = """
        const HOURS = 2, CLOSED = new Set(["sun", "holiday"]);
        function judge(request) {
            if (CLOSED.has(request.Day)) return "We are closed then.";
            if (request.HoursAhead < HOURS) return `Please book at least ${HOURS} hours ahead.`;
            const visits = Array.from(request.Visits);
            const missed = visits.filter(visit => !visit.Came).length;
            if (missed > 5) return `You have missed ${missed} bookings.`;
            const minutes = visits.filter(visit => visit.Room === request.Room).reduce((sum, one) => sum + one.Minutes, 0);
            if (minutes > 400) return `You have had ${request.Room} for ${minutes} minutes.`;
        }
        """;

    private static readonly Booking Request = new(
        "ada@example.com",
        "mon",
        "room-1",
        HoursAhead: 30,
        [
            .. Enumerable
                .Range(0, 16)
                .Select(index => new Visit($"booking-{index}", $"room-{index % 2}", 60, index % 5 > 0)),
        ]
    );

    public sealed record Visit(string Id, string Room, int Minutes, bool Came);

    public sealed record Booking(string Customer, string Day, string Room, int HoursAhead, Visit[] Visits);

    public sealed record Refusal(string Reason);

    public string Verb => "hooks";

    public string Summary =>
        "a rule inside a request: warm, cold, beside busy handlers, and for 300 tenants after a start";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        IEnumerable<Figure> figures = options.Wants("warm") ? MeasureWarm(store, options) : [];
        foreach (Figure figure in figures.Concat(options.Wants("tenants") ? MeasureTenants(store, options) : []))
            yield return figure;
    }

    private static BenchmarkNode Start(BenchmarkStore store) =>
        new(
            settings => settings.Store.Location = store.Location,
            register: services => services.AddIridium().AddHook<Booking, Refusal>(Hook)
        );

    private static Task<Deployment> DeployAsync(IridiumClient tenant) =>
        tenant.DeployAsync("rule", new ProgramSource(Rule, "rule.py"), new DeployOptions { SkipPlan = true });

    private static async Task<bool> AskAsync(IridiumClient tenant, TimeSpan? timeout = null) =>
        (await tenant.AskAsync<Refusal>(Hook, Request, "ada", timeout)).Answers.Count == 1;

    /// <summary>A late answer must count with its whole time.</summary>
    private static void Ask(IridiumClient tenant)
    {
        if (!AskAsync(tenant, TimeSpan.FromSeconds(30)).Result)
            throw new InvalidOperationException("The rule has not refused the booking.");
    }

    private static double Time(Action work)
    {
        long began = Stopwatch.GetTimestamp();
        work();
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    private static double Percentile(int count, double share, Action work) =>
        Enumerable.Range(0, count).Select(_ => Time(work)).Order().ElementAt((int)(count * share));

    private static IEnumerable<Figure> MeasureWarm(BenchmarkStore store, BenchmarkOptions options)
    {
        using BenchmarkNode node = Start(store);
        IridiumClient tenant = node.Client.ForTenant("studio");
        DeployAsync(tenant).Wait();
        ProgramHandle instance = tenant.GetProgram("rule");
        int count = options.Scaled(2000);
        IEnumerable<Figure> medians = Duel.Run(
            "one ask after another, median",
            "ms",
            options.Rounds,
            () => Percentile(count, 0.5, () => Ask(tenant)),
            "0.4 of a call",
            ($"call on {BenchmarkStore.Kind}", () =>
                Percentile(count, 0.5, () => instance.CallAsync<Refusal>("judge", [Request]).Wait())
            ),
            ("Jint, new engine", () =>
                Percentile(count, 0.5, () => new Engine().Execute(JavaScript).Invoke("judge", Request))
            )
        );
        foreach (Figure figure in medians)
            yield return figure;
        WorkerPool workers = node.Client.Context.Node.Current!.Workers;
        IEnumerable<Figure> firsts = Duel.Run(
            "the first ask of a tenant without a worker",
            "ms",
            3 * options.Rounds,
            () => TimeCold(() => Ask(tenant))
        );
        foreach (Figure figure in firsts)
            yield return figure;
        Task.WaitAll([.. Enumerable.Range(0, 2000).Select(_ => tenant.PublishAsync(new IridiumEvent("busy")))]);
        yield return Duel.Once(
            "beside busy handlers, 99th percentile",
            "ms",
            () => Percentile(count, 0.99, () => Ask(tenant)),
            "20"
        );
        if (tenant.GetDeploymentHandle("rule").CountUnfinishedRunsAsync().Result == 0)
            throw new InvalidOperationException("The handlers have ended before the asks.");
        tenant.DeleteDeploymentAsync("rule").Wait();

        double TimeCold(Action work)
        {
            workers.RetireAll(tenant.Tenant);
            while (!workers.Describe().Any(one => one is { Owner: null, IsReady: true }))
                Thread.Sleep(20);
            return Time(work);
        }
    }

    private static IEnumerable<Figure> MeasureTenants(BenchmarkStore store, BenchmarkOptions options)
    {
        const int PerSecond = 100;
        string[] tenants = [.. Enumerable.Range(0, options.Scaled(300)).Select(index => $"tenant-{index}")];
        using (BenchmarkNode first = Start(store))
        {
            // A deploy in process leaves no worker behind, and takes a fraction of the time.
            foreach (string tenant in tenants)
            {
                first.Tenants.SetIsolationAsync(tenant, TenantIsolation.InProcess).Wait();
                DeployAsync(first.Client.ForTenant(tenant)).Wait();
                first.Tenants.SetIsolationAsync(tenant, isolation: null).Wait();
            }
        }
        using BenchmarkNode node = Start(store);
        var random = new Random(1);
        foreach ((string minute, string target) in new[] { ("first", "97"), ("second", "99.9") })
        {
            List<Task<bool>> asks = [];
            using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PerSecond));
            for (
                long began = Stopwatch.GetTimestamp();
                asks.Count < options.Scaled(60 * PerSecond);
                pace.WaitForNextTickAsync().AsTask().Wait()
            )
            {
                while (asks.Count < Stopwatch.GetElapsedTime(began).TotalSeconds * PerSecond)
                    asks.Add(AskAsync(node.Client.ForTenant(tenants[random.Next(tenants.Length)])));
            }
            double share = 100.0 * Task.WhenAll(asks).Result.Count(isAnswered => isAnswered) / asks.Count;
            yield return Duel.Once(
                $"{tenants.Length} tenants, answered in the {minute} minute",
                "%",
                () => share,
                target
            );
        }
    }
}
