using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// Deploys new versions on one node: to passivated instances, to active ones under load, and with a plan.
/// </summary>
internal sealed class RolloutBenchmark : IBenchmark
{
    private const int Callers = 16;

    private int _versions;

    public string Verb => "rollout";

    public string Summary =>
        "deploying to a million passivated and a thousand busy instances; the pause of one instance; the plan";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(settings => settings.Store.Location = store.Location);
        (string Name, Func<IEnumerable<Figure>> Measure)[] parts =
        [
            ("plan", () => Plan(node.Client, options)),
            ("pause", () => Pause(node.Client, options)),
            ("active", () => Active(node.Client, options.Scaled(1000))),
            ("passivated", () => Passivated(node.Client, store, options)),
        ];
        foreach (Figure figure in parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Measure()))
            yield return figure;
    }

    private static double Seconds(Action work)
    {
        long began = Stopwatch.GetTimestamp();
        work();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private static void CallAll(IridiumClient client, string name, int instances, int calls) =>
        Parallel
            .ForAsync(
                0,
                instances,
                new ParallelOptions { MaxDegreeOfParallelism = Callers },
                async (key, cancellation) =>
                {
                    for (int call = 0; call < calls; call++)
                        await client.GetProgram(name, $"{key}").CallAsync<int>("add", [1], null, cancellation);
                }
            )
            .Wait();

    private ProgramSource NextVersion(IridiumClient client) =>
        new ProgramSource(
            $$"""
            total = 0
            items = []
            def add(number):
                global total
                total += number
                return total + {{++_versions}}
            def fill(count): items.extend({"id": index, "text": str(index).zfill(80)} for index in range(count))
            """,
            "counter.py"
        );

    private double Deploy(IridiumClient client, string name)
    {
        ProgramSource script = NextVersion(client);
        return Seconds(() => client.DeployAsync(name, script, new DeployOptions { SkipPlan = true }).Wait());
    }

    private IEnumerable<Figure> Plan(IridiumClient client, BenchmarkOptions options)
    {
        Deploy(client, "planned");
        CallAll(client, "planned", 100, 20);
        DeploymentPlan plan = null!;
        Figure time = Duel.Run(
                "plan",
                "s",
                options.Rounds,
                () =>
                {
                    ProgramSource script = NextVersion(client);
                    return Seconds(() => plan = client.GetDeploymentHandle("planned").PlanAsync(script).Result);
                },
                "5"
            )
            .Single();
        yield return time with
        {
            Name = $"plan for {plan.Tried - plan.Rejected} instances and {plan.ReplayedCalls} calls",
        };
    }

    /// <summary>
    /// The slowest of the calls that follow each other while a version is deployed. It includes the commits of the
    /// upgrade and of that call.
    /// </summary>
    private IEnumerable<Figure> Pause(IridiumClient client, BenchmarkOptions options)
    {
        foreach ((string size, int items, string target) in new[] { ("10 KB", 100, "20"), ("10 MB", 100_000, "1000") })
        {
            string name = $"paused{items}";
            Deploy(client, name);
            ProgramHandle program = client.GetProgram(name);
            program.CallAsync<object?>("fill", [items]).Wait();
            yield return Duel.Run(
                    $"pause of an instance with {size} of state",
                    "ms",
                    options.Rounds,
                    () =>
                    {
                        Task deploy = client.DeployAsync(
                            name,
                            NextVersion(client),
                            new DeployOptions { SkipPlan = true }
                        );
                        double seconds = 0;
                        for (bool isLast = false; !isLast; )
                        {
                            isLast = deploy.IsCompleted;
                            seconds = Math.Max(seconds, Seconds(() => program.CallAsync<int>("add", [1]).Wait()));
                        }
                        deploy.Wait();
                        return program.DescribeAsync().Result.Rejection is { } rejection
                            ? throw new InvalidOperationException(rejection.Reason)
                            : 1000 * seconds;
                    },
                    target
                )
                .Single();
        }
    }

    private IEnumerable<Figure> Active(IridiumClient client, int instances)
    {
        Deploy(client, "busy");
        CallAll(client, "busy", instances, 1);
        int failures = 0;
        using var stop = new CancellationTokenSource();
        Task load = Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(_ =>
                    Task.Run(async () =>
                    {
                        while (!stop.IsCancellationRequested)
                        {
                            Task call = client
                                .GetProgram("busy", $"{Random.Shared.Next(instances)}")
                                .CallAsync<int>("add", [1]);
                            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                            if (!call.IsCompletedSuccessfully)
                                Interlocked.Increment(ref failures);
                        }
                    })
                )
        );
        double seconds =
            Deploy(client, "busy")
            + Seconds(() =>
            {
                while (
                    client.GetDeploymentHandle("busy").GetStatusAsync().Result is var status
                    && status.Versions[0].Version == 1
                )
                {
                    if (status.Rejections is [var rejection, ..])
                        throw new InvalidOperationException(rejection.Reason);
                    Thread.Sleep(20);
                }
            });
        stop.Cancel();
        load.Wait();
        yield return Duel.Once($"{instances} active instances under load: all upgraded", "s", () => seconds, "10");
        yield return Duel.Once("failed calls", "calls", () => failures, "0");
    }

    /// <summary>A deploy reads nothing of a passivated instance but its catalog row.</summary>
    private IEnumerable<Figure> Passivated(IridiumClient client, BenchmarkStore store, BenchmarkOptions options)
    {
        int count = options.Scaled(1_000_000);
        Deploy(client, "idle");
        CallAll(client, "idle", 1, 1);
        store.CopyCatalogRow("idle/0", count);
        yield return Duel.Run(
                $"deploy to {count} passivated instances, no plan",
                "s",
                options.Rounds,
                () => Deploy(client, "idle"),
                "1"
            )
            .Single();
        yield return Duel.Once("count them by version", "s", () =>
            Seconds(() => client.GetDeploymentHandle("idle").GetStatusAsync().Wait())
        );
    }
}
