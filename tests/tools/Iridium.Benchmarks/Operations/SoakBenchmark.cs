using System.Diagnostics;
using System.Net.Http.Json;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// Keyed calls, workflows that end, and deploys, at a fixed rate through the tool's HTTP API. Retention is short, so
/// whatever still grows in the second half of the run is a leak. <c>--minutes</c> is the duration, and <c>--scale</c>
/// multiplies the rates.
/// </summary>
internal sealed class SoakBenchmark : IBenchmark
{
    private const int Counters = 20;

    private const string Settings = """
        iridium.store { result-retention = 1m, ended-retention = 1m, history-retention = 1m }
        """;

    private const string Counter = """
        total = 0
        def add(amount):
            global total
            total += amount
            return total
        """;

    private const string Order = """
        import asyncio
        from iridium import call, end, instance, me
        async def place(number):
            await call(instance("counter", "orders").add, 1)
            await asyncio.sleep(0.5)
            print("placed", number)
            end(me())
        """;

    private int _failures;

    /// <summary>The state at the end of one minute. Sizes are in megabytes.</summary>
    private sealed record Sample(double Store, double Node, double Workers);

    public string Verb => "soak";

    public string Summary => "the store's size and the node's memory under a steady load, for --minutes N (120)";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        File.WriteAllText(ToolService.SettingsIn(store.Folder), Settings);
        using var iridium = new ToolService(store.Location, store.Folder, "node1");
        iridium.WaitUntilReady();
        List<Sample> samples = SoakAsync(iridium, store, options).GetAwaiter().GetResult();
        yield return Growth("the store", sample => sample.Store);
        yield return Growth("the node", sample => sample.Node);
        yield return Growth("its workers", sample => sample.Workers);
        yield return Duel.Once("failed requests", "requests", () => _failures, "0");

        // Memory rises and falls with the garbage collector, so this compares medians.
        Figure Growth(string name, Func<Sample, double> size)
        {
            int quarter = Math.Max(1, samples.Count / 4);
            double last = Duel.Median(samples.TakeLast(quarter).Select(size));
            double before = Duel.Median(samples.TakeLast(2 * quarter).Take(quarter).Select(size));
            return new Figure($"{name} in the last quarter", last, "MB", "third quarter", before, 0, "1");
        }
    }

    private static async Task DeployAsync(ToolService iridium, string name, string source, long edition)
    {
        using HttpResponseMessage response = await iridium.Client.PutAsJsonAsync(
            $"/api/deployments/{name}",
            new { source = $"{source}\ndef edition(): return {edition}\n" }
        );
        response.EnsureSuccessStatusCode();
    }

    private static async Task PostAsync(ToolService iridium, string path, long argument)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path);
        request.Content = JsonContent.Create<long[]>([argument]);
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using HttpResponseMessage response = await iridium.Client.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    private async Task<List<Sample>> SoakAsync(ToolService iridium, BenchmarkStore store, BenchmarkOptions options)
    {
        await DeployAsync(iridium, "counter", Counter, edition: 0);
        await DeployAsync(iridium, "order", Order, edition: 0);
        using var end = new CancellationTokenSource();
        Task load = Task.WhenAll(
            RepeatAsync(TimeSpan.FromSeconds(1) / options.Scale, end.Token, second =>
                Task.WhenAll(
                    Enumerable
                        .Range(0, Counters)
                        .Select(counter => PostAsync(iridium, $"/api/call/counter/{counter}/add", 1))
                        .Concat([PlaceAsync(2 * second), PlaceAsync(2 * second + 1)])
                )
            ),
            RepeatAsync(TimeSpan.FromSeconds(20) / options.Scale, end.Token, edition =>
                edition % 2 == 0
                    ? DeployAsync(iridium, "counter", Counter, edition)
                    : DeployAsync(iridium, "order", Order, edition)
            )
        );
        List<Sample> samples = await SampleAsync(iridium.Process, store, options.SoakMinutes);
        await end.CancelAsync();
        await load;
        return samples;

        Task PlaceAsync(long number) => PostAsync(iridium, $"/api/send/order/{number}/place", number);
    }

    private async Task<List<Sample>> SampleAsync(Process node, BenchmarkStore store, int minutes)
    {
        Console.Error.WriteLine($"node: process {node.Id}, store in {store.Folder}");
        List<Sample> samples = [];
        double cpu = ProcessTree.CpuMilliseconds(node);
        using var minute = new PeriodicTimer(TimeSpan.FromMinutes(1));
        while (samples.Count < minutes && await minute.WaitForNextTickAsync())
        {
            // The anonymous pages do not depend on which other processes map the same files.
            double own = ProcessTree.Megabytes(node.Id, "Anonymous");
            var sample = new Sample(store.Bytes() / 1e6, own, ProcessTree.Megabytes(node, "Anonymous") - own);
            samples.Add(sample);
            double cpuBefore = cpu;
            cpu = ProcessTree.CpuMilliseconds(node);
            Console.Error.WriteLine(
                $"minute {samples.Count, 3}: store {sample.Store:0.00} MB, node {sample.Node:0.0} MB, "
                    + $"workers {sample.Workers:0.0} MB, {(cpu - cpuBefore) / 600:0} % of a core, "
                    + $"{Count("program")} programs, {Count("call")} results, {Count("journal")} entries, "
                    + $"{Count("deployment")} versions, {Count("blob")} blobs, {_failures} failed requests"
            );
        }
        return samples;

        object? Count(string table) => store.Execute($"SELECT COUNT(*) FROM iridium_{table}");
    }

    /// <param name="work">Gets the number of its turn, from 1.</param>
    private async Task RepeatAsync(TimeSpan interval, CancellationToken end, Func<long, Task> work)
    {
        using var timer = new PeriodicTimer(interval);
        for (long turn = 1; await timer.WaitForNextTickAsync(CancellationToken.None); turn++)
        {
            if (end.IsCancellationRequested)
                return;
            try
            {
                await work(turn);
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                Interlocked.Increment(ref _failures);
                Console.Error.WriteLine($"failed: {failure.Message}");
            }
        }
    }
}
