using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>After an outage, one operator retries all failed runs while another redelivers them.</summary>
internal sealed class RepairsBenchmark : IBenchmark
{
    private const string Source = """
        import host
        from iridium import on

        @on("changed")
        def sync(event): host.sync(event.data)
        """;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    private volatile bool _isDown = true;

    public string Verb => "repairs";

    public string Summary => "50,000 runs that have failed in an outage are retried and redelivered at once";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = Math.Max(100, options.Scaled(50_000));
        int[] effects = new int[count];
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium => iridium.Store.Location = store.Location,
            host: host =>
                host.Add("sync", (int number) =>
                    _isDown ? throw new IOException("It is down.") : Interlocked.Increment(ref effects[number])
                )
        );
        IridiumClient client = node.Client;
        client.DeployAsync("rules", new ProgramSource(Source, "rules.py")).Wait();
        long began = Stopwatch.GetTimestamp();
        var publishers = new ParallelOptions { MaxDegreeOfParallelism = 32 };
        Parallel
            .ForAsync(0, count, publishers, async (number, token) =>
                await client.PublishAsync(new IridiumEvent("changed", number), token)
            )
            .Wait();
        WaitUntil(() => !HasRun(RunStatus.Queued) && !HasRun(RunStatus.Running) && !HasRun(RunStatus.Waiting));
        double failing = Stopwatch.GetElapsedTime(began).TotalSeconds;

        _isDown = false;
        began = Stopwatch.GetTimestamp();
        JobDescription retry = client.Jobs.StartAsync(new(JobAction.Retry, new() { Deployment = "rules" })).Result;
        // A redelivery is much faster, and would otherwise have closed most runs before the first retry.
        SpinWait.SpinUntil(() => effects.AsSpan().ContainsAnyExcept(0));
        JobDescription redelivery = client
            .GetDeploymentHandle("rules")
            .StartRedeliveryAsync(new() { Since = DateTimeOffset.UnixEpoch, Again = true })
            .Result;
        (retry, redelivery) = (client.Jobs.WaitAsync(retry.Id).Result, client.Jobs.WaitAsync(redelivery.Id).Result);
        WaitUntil(() => !HasRun(RunStatus.Queued) && !HasRun(RunStatus.Running) && !HasRun(RunStatus.Waiting));
        double repairing = Stopwatch.GetElapsedTime(began).TotalSeconds;

        int once = effects.Count(times => times == 1);
        if (once != count || retry.Succeeded + redelivery.Succeeded != count || HasRun(RunStatus.Failed))
            throw new InvalidOperationException(
                $"{once} of {count} events have had their effect once, after {retry.Succeeded} retries and "
                    + $"{redelivery.Succeeded} redeliveries."
            );
        yield return Duel.Once($"{count:N0} runs fail on {BenchmarkStore.Kind}", "s", () => failing);
        yield return Duel.Once(
            $"each repaired once: {retry.Succeeded:N0} retried, {redelivery.Succeeded:N0} redelivered",
            "s",
            () => repairing
        );

        bool HasRun(RunStatus status) => client.Runs.ListAsync(new(1, Status: status), default).Result.Length > 0;
    }

    private static void WaitUntil(Func<bool> condition)
    {
        while (!condition())
            Thread.Sleep(Poll);
    }
}
