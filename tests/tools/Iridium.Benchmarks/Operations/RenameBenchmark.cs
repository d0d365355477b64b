using System.Collections.Concurrent;
using System.Diagnostics;
using Iridium.Actors;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>A deploy renames a serial handler, while a backlog waits behind its failure in one subject.</summary>
internal sealed class RenameBenchmark : IBenchmark
{
    public string Verb => "rename";

    public string Summary => "another subject's event, after a deploy renames a handler for which 20,000 events wait";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(20_000);
        using var handled = new BlockingCollection<int>();
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium => iridium.Store.Location = store.Location,
            host: host => host.Add("handled", (int number) => handled.Add(number))
        );
        Deploy("sync");
        Publish("failed", -1).Wait();
        while (node.Client.Runs.ListAsync(new(1, Status: RunStatus.Failed), default).Result.Length == 0)
            Thread.Sleep(50);
        var publishers = new ParallelOptions { MaxDegreeOfParallelism = 256 };
        Parallel.ForAsync(0, count, publishers, async (number, _) => await Publish("failed", number)).Wait();

        Deploy("sync_ticket");
        long began = Stopwatch.GetTimestamp();
        Publish("other", count).Wait();
        if (handled.Take() != count)
            throw new InvalidOperationException("An event has passed the failure.");
        double other = Stopwatch.GetElapsedTime(began).TotalSeconds;
        yield return Duel.Once($"another subject's event while {count:N0} wait", "s", () => other, "1");

        began = Stopwatch.GetTimestamp();
        node.Client.GetProgram("rules", "failed").DismissFailuresAsync().Wait();
        if (handled.GetConsumingEnumerable().Take(count).Distinct().Count() != count)
            throw new InvalidOperationException("An event was handled twice.");
        double backlog = Stopwatch.GetElapsedTime(began).TotalSeconds;
        yield return Duel.Once($"the backlog after a dismissal, on {BenchmarkStore.Kind}", "s", () => backlog);

        Task Publish(string subject, int number) =>
            node.Client.PublishAsync(new IridiumEvent("changed", number) { Subject = subject });

        void Deploy(string handler)
        {
            string source = $"""
                import host
                from iridium import on

                @on("changed", per="subject", serial=True)
                def {handler}(event):
                    assert event.data >= 0
                    host.handled(event.data)
                """;
            node.Client.DeployAsync("rules", new(source, "rules.py"), new DeployOptions { SkipPlan = true }).Wait();
        }
    }
}
