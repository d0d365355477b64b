using System.Diagnostics;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;
using Iridium.Dashboard;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// The time in which the dashboard serves a page over HTTP. It does not include a browser's rendering, so the size of
/// paged replies is given too.
/// </summary>
internal sealed class DashboardBenchmark : IBenchmark
{
    private const string Service = """
        items, by_id, total = [], {}, 0

        def fill(count):
            items.extend({"id": index, "text": str(index).zfill(80)} for index in range(count))

        def fill_dict(count):
            by_id.update((f"key {index}", index) for index in range(count))

        def add(number):
            global total
            total += number
            items[total % len(items)]["id"] += 1
            return total

        def scan():
            found = 0
            for item in items:
                found += item["id"]
            return found

        def shout(count):
            for line in range(count):
                print(line)
        """;

    /// <summary>One run in five fails, and the others wait.</summary>
    private const string Reminders = """
        import asyncio
        from iridium import on

        @on("created", per="subject")
        async def remind(event):
            await asyncio.sleep(86400 / event.data)
        """;

    private const string Thanks = """
        from iridium import on

        @on("paid")
        def thank(event): pass

        def spin(rounds):
            total = 0
            for number in range(rounds):
                total += number
        """;

    /// <summary>The reminder of a booking, and a schedule whose later occurrences have no event.</summary>
    private const string Bookings = """
        from iridium import on, schedule, send

        @on("booked", per="subject")
        def plan(event):
            send(remind, after=21 * 86400)
            if event.data:
                send(follow_up)

        def remind(): pass
        def follow_up(): schedule(remind, every=30 * 86400)
        """;

    private const int SpinRounds = 1_000_000;

    public string Verb => "dashboard";

    public string Summary =>
        "pages with a million programs or events, and more: --filter pages, console, timers, steps or paging";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var site = new Site(store.Location);
        site.Client.DeployAsync("shop", new ProgramSource(Service, "shop.py")).Wait();
        (string Name, Func<IEnumerable<Figure>> Measure)[] parts =
        [
            ("steps", () => Steps(site)),
            ("paging", () => Paging(site, options)),
            ("pages", () => Pages(site, store, options)),
            ("console", () => CustomerPages(options)),
            ("timers", () => SubjectAmongTimers(options)),
        ];
        foreach (Figure figure in parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Measure()))
            yield return figure;
    }

    /// <summary>
    /// A customer's pages with a million handled events. One instance computes without end, and replays of another keep
    /// the worker for tools and all places for costly requests taken. It has its own store, which the copied rows
    /// spoil.
    /// </summary>
    private static IEnumerable<Figure> CustomerPages(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var site = new Site(store.Location);
        IridiumClient client = site.Client;
        client.DeployAsync("reminders", new ProgramSource(Reminders, "reminders.py")).Wait();
        client.DeployAsync("thanks", new ProgramSource(Thanks, "thanks.py")).Wait();
        const int Invoices = 50;
        for (int invoice = 0; invoice < Invoices; invoice++)
            client.PublishAsync(new("created", invoice % 5) { Subject = $"invoice-{invoice}" }).Wait();
        client.PublishAsync(new("paid", 1) { Subject = "invoice-7" }).Wait();
        SpinWait.SpinUntil(() => client.CountWaitingEventsAsync().Result == 0);
        int count = options.Scaled(1_000_000);
        EventLogBenchmark.CopyHandledEvent(store, count);
        if (BenchmarkStore.IsPostgreSql)
            store.Execute("VACUUM ANALYZE");

        using var done = new CancellationTokenSource();
        client.GetProgram("thanks", "replayed").CallAsync<object>("spin", [SpinRounds]).Wait();
        Task[] load =
        [
            RepeatAsync(() => client.GetProgram("thanks", "busy").CallAsync<object>("spin", [SpinRounds])),
            .. Enumerable
                .Range(0, 8)
                .Select(_ =>
                    RepeatAsync(() => site.GetAsync("debug?name=thanks/replayed&do=reverse&break=thanks.py:1"))
                ),
        ];
        (string Page, string Expected)[] pages =
        [
            ("automations", "10 runs failed"),
            ("automation?name=thanks", "Recent runs"),
            ("activity", "order-"),
            ("activity?subject=invoice-7", "reminders"),
            ("activity?subject=unknown-7", "Nothing was found"),
            ("activity?status=Waiting", "invoice-49"),
            ("activity?automation=reminders", "invoice-49"),
            ("activity?automation=thanks&status=Failed", "There are no failed runs"),
            ("connections", "Secrets"),
        ];
        foreach ((string page, string expected) in pages)
        {
            if (!site.Get(page).Html.Contains(expected, StringComparison.Ordinal))
                throw new InvalidOperationException($"{page} lacks {expected}.");
            string name = $"{count} events, busy worker: /{page}";
            yield return Duel.Run(name, "ms", options.Rounds, () => site.Get(page).Milliseconds, "500").Single();
        }
        if (Array.Find(load, task => task.IsCompleted) is { } ended)
            throw new InvalidOperationException("The worker was not busy.", ended.Exception);
        done.Cancel();
        Task.WhenAll(load).ContinueWith(_ => { }, TaskScheduler.Default).Wait();

        async Task RepeatAsync(Func<Task> work)
        {
            while (!done.IsCancellationRequested)
                await work();
        }
    }

    /// <summary>A customer's pages while 100,000 bookings each wait for their reminder. No row is copied.</summary>
    private static IEnumerable<Figure> SubjectAmongTimers(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var site = new Site(store.Location);
        IridiumClient client = site.Client;
        client.DeployAsync("bookings", new ProgramSource(Bookings, "bookings.py")).Wait();
        int count = options.Scaled(100_000);
        Parallel
            .ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (number, token) =>
                await client.PublishAsync(new("booked", number == 0) { Subject = $"booking-{number}" }, token)
            )
            .Wait();
        while (client.CountWaitingEventsAsync().Result > 0 || Waiting() != count + 1)
            Thread.Sleep(500);
        if (BenchmarkStore.IsPostgreSql)
            store.Execute("VACUUM ANALYZE");
        (string Page, string Expected)[] pages =
        [
            ("activity?subject=booking-0", "Waits until"),
            ($"activity?subject=booking-{count - 1}", "Waits until"),
            ("activity?subject=unknown-7", "The log reaches back to"),
            ("activity?status=Waiting", "remind()"),
        ];
        foreach ((string page, string expected) in pages)
        {
            if (!site.Get(page).Html.Contains(expected, StringComparison.Ordinal))
                throw new InvalidOperationException($"{page} lacks {expected}.");
            string name = $"{count} timers: /{page}";
            yield return Duel.Run(name, "ms", options.Rounds, () => site.Get(page).Milliseconds, "500").Single();
        }

        long Waiting() => client.GetDeploymentHandle("bookings").CountUnfinishedRunsAsync().Result;
    }

    /// <summary>Each program has a run, and one in ten has a failure.</summary>
    private static IEnumerable<Figure> Pages(Site site, BenchmarkStore store, BenchmarkOptions options)
    {
        int count = options.Scaled(1_000_000);
        site.Call("good", "fill", 1);
        Task.WaitAny(site.Client.GetProgram("shop", "bad").CallAsync<object>("add", [1]));
        // The reply to a call can precede the commit of its failure.
        site.Call("bad", "fill", 1);
        store.CopyCatalogRow("shop/good", count - count / 10);
        store.CopyCatalogRow("shop/bad", count / 10, first: count - count / 10 + 1);
        SpinWait.SpinUntil(() => site.Client.Failures.ListAsync().Result is not []);
        string group = site.Client.Failures.ListAsync().Result[0].Id;
        store.Execute(
            $"""
            INSERT INTO iridium_run (tenant, deployment, program, instance, key, status, started_at, ended_at, output_start,
                cause, outcome, traceback)
            SELECT r.tenant, r.deployment, p.name, p.instance, r.key,
                CASE WHEN p.last_failure IS NULL THEN 'succeeded' ELSE 'failed' END,
                r.started_at, r.ended_at, 0, r.cause, r.outcome, r.traceback
            FROM iridium_run r CROSS JOIN iridium_program p
            WHERE r.number = (SELECT MAX(number) FROM iridium_run) AND p.instance <= {count}
            """
        );
        SpreadFailures(store, count);
        string middle = $"shop/{10_000_000 + count / 2}";
        string[] pages =
        [
            "",
            "?since=30d",
            "?since=30d&scope=all",
            "failures?since=30d",
            $"failure?id={group}",
            $"open-failures?id={group}",
            "tenant",
            "jobs",
            "activity?show=runs",
            "activity?status=Failed",
            "activity?status=Cancelled",
            "activity?show=runs&automation=shop",
            "activity?program=shop/good",
            "programs",
            $"programs?failure={group}",
            $"programs?after={middle}",
            $"programs?prefix={middle[..^2]}",
            "programs?deployment=shop&version=1",
            "programs?status=Idle",
            "programs?status=Faulted",
            "programs?failed=1",
            "programs?failed=1&status=Faulted",
            "program?name=shop/good",
            "debug?name=shop/bad&do=failure",
            "automations",
            "deployment?name=shop",
            "editor?name=shop",
        ];
        foreach (string page in pages)
            yield return Duel.Run(
                    $"{count} programs: /{page}",
                    "ms",
                    options.Rounds,
                    () => site.Get(page).Milliseconds,
                    "200"
                )
                .Single();
    }

    /// <summary>Puts the failed programs into their group, with counts for every interval that is kept.</summary>
    private static void SpreadFailures(BenchmarkStore store, int count)
    {
        store.Execute(
            $"""
            INSERT INTO iridium_label (instance, tenant, name, kind, term)
            SELECT p.instance, p.tenant, p.name, l.kind, l.term FROM iridium_label l CROSS JOIN iridium_program p
            WHERE l.name = 'shop/bad' AND p.instance > {count - count / 10} AND p.instance <= {count}
            """
        );
        store.Execute(
            $"""
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 2100)
            INSERT INTO iridium_failure_count (failure, ends_at, minutes, version, tenant, times)
            SELECT failure, ends_at - {BenchmarkStore.Interval(TimeSpan.FromMinutes(1))}
                    * CASE WHEN n < 1410 THEN n ELSE 60 * (n - 1385) END,
                CASE WHEN n < 1410 THEN 1 ELSE 60 END, version, tenant, {Math.Max(1, count / 21_000)}
            FROM numbers, iridium_failure_count
            """
        );
        if (BenchmarkStore.IsPostgreSql)
            store.Execute("VACUUM ANALYZE");
    }

    /// <summary>
    /// The state is 10,000 dicts with 80 characters each. A short call changes one, and a long one reads all.
    /// </summary>
    private static IEnumerable<Figure> Steps(Site site)
    {
        foreach (
            (string key, string function, object[] arguments, int calls) in new (string, string, object[], int)[]
            {
                ("short", "add", [1], 1000),
                ("long", "scan", [], 200),
            }
        )
        {
            site.Call(key, "fill", 10_000);
            for (int call = 0; call < calls; call++)
                site.Call(key, function, arguments);
            Reply place = site.Get($"debug?name=shop/{key}");
            yield return Duel.Once($"1 MB of state, {calls} {key} calls: open the debugger", "ms", () =>
                place.Milliseconds
            );
            List<double> times = [];
            for (int step = 0; step < 50; step++)
            {
                Reply next = site.Get($"{place.Location}&do=back");
                place =
                    next.Location != place.Location
                        ? next
                        : throw new InvalidOperationException("The debugger did not move.");
                times.Add(place.Milliseconds);
            }
            yield return Duel.Once(
                "a step back, median of 50",
                "ms",
                () => times.Order().ElementAt(times.Count / 2),
                "200"
            );
            yield return Duel.Once("a step back, slowest of 50", "ms", times.Max, "200");
        }
    }

    private static IEnumerable<Figure> Paging(Site site, BenchmarkOptions options)
    {
        const int Count = 100_000;
        foreach (string function in (string[])["fill", "fill_dict", "shout"])
            site.Call("large", function, Count);
        (string Name, string Page, string Expected)[] pages =
        [
            ("last page of a list of 100,000", "variables?name=shop/large&path=items&offset=99900", "items[99999]"),
            ("last page of a dict of 100,000", "variables?name=shop/large&path=by_id&offset=99900", "key 99999"),
            ("program with both, last page of 100,000 lines", "program?name=shop/large", "\n99999\n"),
            ("the same, an earlier page", "program?name=shop/large&output=300000", "\n50000\n"),
        ];
        yield return Duel.Once("program with 100,000 items and lines: first visit", "ms", () =>
            site.Get("program?name=shop/large").Milliseconds
        );
        foreach ((string name, string page, string expected) in pages)
        {
            yield return Duel.Run(name, "ms", options.Rounds, () => site.Get(page).Milliseconds).Single();
            string html = site.Get(page).Html;
            yield return Duel.Once("its size", "KB", () =>
                html.Contains(expected, StringComparison.Ordinal)
                    ? html.Length / 1000.0
                    : throw new InvalidOperationException($"{page} lacks {expected}.")
            );
        }
    }

    private sealed record Reply(double Milliseconds, string Html, string? Location);

    /// <summary>An application with the dashboard at its root.</summary>
    private sealed class Site : IDisposable
    {
        private readonly WebApplication _application;
        private readonly HttpClient _http;

        public Site(string store)
        {
            WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Services.AddIridium(options =>
            {
                options.Store.Location = store;
                options.Vm.Output.Rate = int.MaxValue;
                options.Isolation.Default = BenchmarkIsolation.Choose();
            });
            builder.Services.AddAkka("bench", akka =>
                akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithIridium()
            );
            _application = builder.Build();
            _application.MapIridiumDashboard("/");
            _application.StartAsync().Wait();
            _http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
            {
                BaseAddress = new Uri(_application.Urls.Single()),
            };
        }

        public IridiumClient Client => _application.Services.GetRequiredService<IridiumClient>();

        public void Call(string key, string function, params object[] arguments) =>
            Client.GetProgram("shop", key).CallAsync<object?>(function, arguments).Wait();

        public Task<string> GetAsync(string page) => _http.GetStringAsync(page);

        public Reply Get(string page)
        {
            long began = Stopwatch.GetTimestamp();
            using HttpResponseMessage response = _http.GetAsync(page).Result.EnsureSuccessStatusCode();
            string html = response.Content.ReadAsStringAsync().Result;
            return new Reply(
                Stopwatch.GetElapsedTime(began).TotalMilliseconds,
                html,
                response.Content.Headers.ContentLocation?.OriginalString
            );
        }

        public void Dispose()
        {
            _http.Dispose();
            _application.StopAsync().Wait();
            _application.DisposeAsync().AsTask().Wait();
        }
    }
}
