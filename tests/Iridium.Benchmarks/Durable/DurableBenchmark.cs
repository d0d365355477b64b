using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Iridium.Actors;
using Iridium.Benchmarks.Calls;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Durable;

/// <summary>What durability costs, beside a persistent actor on the same journal, and how long a program is silent when
/// its node goes.</summary>
internal sealed class DurableBenchmark : IBenchmark
{
    private const int Sequential = 2000;
    private const int Programs = 100;

    public string Verb => "durable";

    public string Summary => "--filter lines, computes, failover or sleeping; on PostgreSQL under scripts/postgres";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Name, Func<BenchmarkOptions, IEnumerable<Figure>> Run)[] parts =
            [("lines", Lines), ("computes", Computes), ("failover", Silences), ("sleeping", _ => Sleeping())];
        return parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Run(options));
    }

    public static List<Figure> Calls(BenchmarkOptions options) =>
        BesidePersist("a call", options, "1.2", null, (client, name) =>
    {
        DurableProgram counter = client.Start(name, PythonScript.Compile(CallsBenchmark.Counter)).Result;
        return () => counter.Call<long>("add", 5);
    });

    private static List<Figure> Lines(BenchmarkOptions options) =>
        BesidePersist("a line", options, "1.3; PostgreSQL 1.6", "1.18", (client, name) =>
        {
            DurableProgram echo = client.Spawn(name, PythonScript.Compile("while True: print(input())").Image!).Result;
            IAsyncEnumerator<string> lines = echo.Output.GetAsyncEnumerator();
            return () => Task.WhenAll(echo.Send("a line of text"), lines.MoveNextAsync().AsTask());
        });

    /// <param name="start">Starts a program of this name, and gives what is timed.</param>
    private static List<Figure> BesidePersist(
        string what, BenchmarkOptions options, string targetOfOne, string? targetOfAll,
        Func<IridiumClient, string, Func<Task>> start)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = store.Location);
        Func<Task>[] ours = [.. Enumerable.Range(0, Programs).Select(number => start(node.Client, $"program{number}"))];
        Func<Task>[] bare =
        [
            .. ours.Select(_ => node.System.ActorOf(Props.Create(() => new Persister())))
                .Select(actor => (Func<Task>)(() => actor.Ask(new byte[64]))),
        ];
        return
        [
            .. Duel.Run(
                $"{what}, {Programs} at once, {BenchmarkStore.Kind}", "us", options.Rounds, () =>
                    Time(ours, 100), targetOfAll,
                ("Persist", () => Time(bare, 100))),
            .. Duel.Run(
                $"{what}, stored, {BenchmarkStore.Kind}", "us", options.Rounds, () =>
                    Time(ours[..1], Sequential), targetOfOne,
                ("Persist", () => Time(bare[..1], Sequential))),
        ];
    }

    private static List<Figure> Computes(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = store.Location);
        byte[] image = PythonScript.Compile("""
            def main(numbers):
                for _ in range(2500):
                    for index in range(len(numbers)): numbers[index] = (numbers[index] * 31 + index) & 0xFFFFFF
            main(list(range(60_000)))
            """).Image!;
        using var inbox = Inbox.Create(node.System);
        return
        [
            .. Duel.Run(
                "computes with 1 MB", "s", options.Rounds,
                () => Seconds(() => node.Client.Spawn($"p{Guid.NewGuid()}", image).Result.Result().Wait()), "1.03",
                ("not durable", () => Seconds(() =>
                {
                    node.Node.Tell(new NodeMessages.Spawn(new ProgramFile("plain", image), Subscriber: inbox.Receiver));
                    inbox.ReceiveWhere(message => message is VmMessages.Ended, TimeSpan.FromMinutes(1));
                }))),
        ];
    }

    private static IEnumerable<Figure> Silences(BenchmarkOptions options) =>
        from one in new (string Name, string Fault, bool IsBusy, string Target)[]
        {
            ("kill -9", "KILL", false, "4"), ("kill -9, both cores busy", "KILL", true, "6"),
            ("a node stands still", "STOP", false, "12"),
            ("SIGTERM", "TERM", false, "2"), ("!drain", "!drain node3", false, "2"),
            ("!move", "!move ticker node2", false, "2"),
        }
        select Duel.Once(
            $"silence: {one.Name}", "s",
            () => Duel.Median(Enumerable.Range(0, options.Rounds).Select(_ => Failover.Measure(one.Fault, one.IsBusy))),
            one.Target);

    /// <summary>Programs that were started and called once; <c>SLEEPING_PROGRAMS</c> says how many.</summary>
    private static IEnumerable<Figure> Sleeping()
    {
        int all = int.TryParse(Environment.GetEnvironmentVariable("SLEEPING_PROGRAMS"), out int wanted)
            ? wanted : 100_000;
        PythonScript script = PythonScript.Compile(CallsBenchmark.Counter);
        using var store = new BenchmarkStore();
        int made = 0;
        foreach (int count in new[] { all / 100, all / 10, all })
        {
            using (BenchmarkNode node = NewNode())
            {
                Parallel.ForAsync(made, count, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (number, _) =>
                    await (await node.Client.Start($"counter{number}", script)).Call("add", 1)).Wait();
                made = count;
                while (node.Programs().Nodes.Any(one => one.Node != NodePrograms.NoNode && !one.Rows.IsEmpty))
                    Thread.Yield();
                yield return Duel.Once(
                    $"{count} sleep: heap", "MB", () => GC.GetTotalMemory(forceFullCollection: true) / 1e6);
            }
            BenchmarkNode? next = null;
            yield return Duel.Once(
                $"{count} sleep: start to answer", "s", () =>
                    Seconds(() => (next = NewNode()).Client.Program("counter0").Call("add", 1).Wait()));
            next!.Dispose();
        }

        BenchmarkNode NewNode() => new(iridium =>
            (iridium.Store.Location, iridium.Store.SleepAfter) = (store.Location, TimeSpan.FromSeconds(1)));
    }

    private static double Time(Func<Task>[] all, int each) =>
        1e6 / (all.Length * each) * Seconds(() => Task.WaitAll(all.Select(async one =>
    {
        for (int count = 0; count < each; count++) await one().ConfigureAwait(false);
    })));

    private static double Seconds(Action act)
    {
        long began = Stopwatch.GetTimestamp();
        act();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private sealed class Persister : ReceivePersistentActor
    {
        public Persister()
        {
            (JournalPluginId, SnapshotPluginId) = ("iridium.persistence.journal", "iridium.persistence.snapshots");
            Command<byte[]>(record => Persist(record, _ => Sender.Tell(true)));
        }

        public override string PersistenceId { get; } = $"bare/{Guid.NewGuid():N}";
    }
}
