using System.Diagnostics;
using Akka.Actor;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Calls;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Durable;

/// <summary>
/// What durability costs, beside a persistent actor on the same kind of database, and how long output pauses when a
/// node leaves.
/// </summary>
internal sealed class DurableBenchmark : IBenchmark
{
    private const int Sequential = 2000;
    private const int Programs = 100;

    public string Verb => "durable";

    public string Summary => "--filter lines, computes or failover; on PostgreSQL under scripts/postgres";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Name, Func<BenchmarkOptions, IEnumerable<Figure>> Run)[] parts =
        [
            ("lines", Lines),
            ("computes", Computes),
            ("failover", Silences),
        ];
        return parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Run(options));
    }

    public static List<Figure> Calls(BenchmarkOptions options) =>
        BesidePersist("a call", options, "1.2", null, (client, name) =>
        {
            client.DeployAsync("counter", new ProgramSource(CallsBenchmark.Counter, "script.py")).Wait();
            ProgramHandle counter = client.GetProgram("counter", name);
            return () => counter.CallAsync<long>("add", [5]);
        });

    private static List<Figure> Lines(BenchmarkOptions options) =>
        BesidePersist("a line", options, "1.3; PostgreSQL 1.6", "1.18", (client, name) =>
        {
            var image = new ProgramSource("while True: print(input())", "script.py");
            ProgramHandle echo = client.SpawnAsync(image, new SpawnOptions { Name = name }).Result;
            IAsyncEnumerator<OutputChunk> output = echo.ReadOutputAsync(follow: true).GetAsyncEnumerator();
            return () => Task.WhenAll(echo.WriteLineAsync("a line of text"), output.MoveNextAsync().AsTask());
        });

    /// <param name="start">Starts a program of this name, and returns the operation to time.</param>
    private static List<Figure> BesidePersist(
        string what,
        BenchmarkOptions options,
        string targetOfOne,
        string? targetOfAll,
        Func<IridiumClient, string, Func<Task>> start
    )
    {
        using var store = new BenchmarkStore();
        using var journal = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium => iridium.Store.Location = store.Location,
            hocon: Persister.Configure(journal)
        );
        Func<Task>[] ours = [.. Enumerable.Range(0, Programs).Select(number => start(node.Client, $"program{number}"))];
        Func<Task>[] bare =
        [
            .. ours.Select(_ => node.System.ActorOf(Props.Create(() => new Persister())))
                .Select(actor => (Func<Task>)(() => actor.Ask(new byte[64]))),
        ];
        return
        [
            .. Duel.Run(
                $"{what}, {Programs} at once, {BenchmarkStore.Kind}",
                "us",
                options.Rounds,
                () => Time(ours, options.Scaled(100)),
                targetOfAll,
                ("Persist", () => Time(bare, options.Scaled(100)))
            ),
            .. Duel.Run(
                $"{what}, stored, {BenchmarkStore.Kind}",
                "us",
                options.Rounds,
                () => Time(ours[..1], options.Scaled(Sequential)),
                targetOfOne,
                ("Persist", () => Time(bare[..1], options.Scaled(Sequential)))
            ),
        ];
    }

    private static List<Figure> Computes(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = store.Location);
        var image = new ProgramSource(
            """
            def main(numbers):
                for _ in range(2500):
                    for index in range(len(numbers)): numbers[index] = (numbers[index] * 31 + index) & 0xFFFFFF
            main(list(range(60_000)))
            """,
            "script.py"
        );
        return
        [
            .. Duel.Run(
                "computes with 1 MB",
                "s",
                options.Rounds,
                () => RunToEnd($"p{Guid.NewGuid()}"),
                "1.03",
                ("not durable", () => RunToEnd(null))
            ),
        ];

        double RunToEnd(string? name) =>
            Seconds(() =>
                node.Client.SpawnAsync(image, new SpawnOptions { Name = name }).Result.WaitForExitAsync().Wait()
            );
    }

    private static IEnumerable<Figure> Silences(BenchmarkOptions options) =>
        from one in new (string Name, string Fault, bool IsBusy, string Target)[]
        {
            ("kill -9", "KILL", false, "4"),
            ("kill -9, both cores busy", "KILL", true, "6"),
            ("SIGSTOP", "STOP", false, "12"),
            ("SIGTERM", "TERM", false, "2"),
            ("!drain", "!drain node3", false, "2"),
            ("!move", "!move ticker node2", false, "2"),
        }
        select Duel.Once(
            $"silence: {one.Name}",
            "s",
            () => Duel.Median(Enumerable.Range(0, options.Rounds).Select(_ => Failover.Measure(one.Fault, one.IsBusy))),
            one.Target
        );

    private static double Time(Func<Task>[] all, int each) =>
        1e6
        / (all.Length * each)
        * Seconds(() =>
            Task.WaitAll(
                all.Select(async one =>
                {
                    for (int count = 0; count < each; count++)
                        await one().ConfigureAwait(false);
                })
            )
        );

    private static double Seconds(Action act)
    {
        long began = Stopwatch.GetTimestamp();
        act();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
