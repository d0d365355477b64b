using System.Diagnostics;
using Iridium.Actors;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// Times the release of an application, from its start until all tenants have its recipe's next version.
/// </summary>
internal sealed class RecipeBenchmark : IBenchmark
{
    /// <summary>Each has an instance for the plan to try, and events for the backtest.</summary>
    private const int SubjectsPerTenant = 5;

    private const string Script = """
        import asyncio
        from iridium import on, setting
        from mail import send

        DAYS: int = setting(7, "Days until the reminder")
        paid = False

        @on("invoice.sent", per="subject")
        async def remind(event):
            send(f"Invoice {event.subject}")
            await asyncio.sleep(DAYS * 86400)
            if not paid:
                send(f"Reminder for {event.subject}")

        @on("invoice.paid", per="subject")
        def note_payment(event):
            global paid
            paid = True
        """;

    private int _mails;

    public string Verb => "recipes";

    public string Summary => "a recipe's new version reaches 200 tenants, each with its own setting, plan and backtest";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int tenants = options.Scaled(200);
        using var store = new BenchmarkStore();
        Fill(store, tenants);

        yield return Duel.Once($"a recipe reaches {tenants:N0} tenants, {BenchmarkStore.Kind}", "s", Release, "180");

        double Release()
        {
            long began = Stopwatch.GetTimestamp();
            using BenchmarkNode node = Start(store, version: 2, Script.Replace("Reminder", "A friendly reminder"));
            IIridiumJobs jobs = node.Tenants.Jobs;
            ToolService.PollAsync(async () => (await jobs.ListAsync()).Count > 0).Wait();
            JobDescription job = jobs.WaitAsync(jobs.ListAsync().Result.Single().Id).Result;
            return job.Succeeded == tenants
                ? Stopwatch.GetElapsedTime(began).TotalSeconds
                : throw new InvalidOperationException($"The rollout has ended as {job}.");
        }
    }

    private void Fill(BenchmarkStore store, int tenants)
    {
        using BenchmarkNode node = Start(store, version: 1, Script);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 4 };
        Parallel.ForAsync(0, tenants, parallel, (number, _) => FillAsync(number)).Wait();
        ToolService.PollAsync(() => Task.FromResult(_mails >= tenants * SubjectsPerTenant)).Wait();

        async ValueTask FillAsync(int number)
        {
            IIridiumAdmin tenant = node.Client.ForTenant($"t{number}");
            var settings = new Dictionary<string, object?> { ["DAYS"] = 1 + number % 30 };
            await tenant.InstallRecipeAsync("dunning", new() { Settings = settings });
            for (int subject = 0; subject < SubjectsPerTenant; subject++)
                await tenant.PublishAsync(new IridiumEvent("invoice.sent", null) { Subject = $"{subject}" });
        }
    }

    private BenchmarkNode Start(BenchmarkStore store, int version, string source) =>
        new(options => options.Store.Location = store.Location, host: host => host.Add("mail.send", (string text) =>
                {
                    Interlocked.Increment(ref _mails);
                }), register: services => services.AddIridium().AddRecipe("dunning", version, source));
}
