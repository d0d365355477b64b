using System.Diagnostics;
using Akka.Actor;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Vm.Assembly;

namespace Iridium.Benchmarks.Calls;

/// <summary>What programs cost the node that runs them: while they wait, and while they never wait.</summary>
internal sealed class ProgramsBenchmark : IBenchmark
{
    private const int First = 100;
    private const int Waiting = 2_000;
    private const int Loops = 100;
    private const int Asked = 2_000;
    private const double Percentile = 0.99;

    private const string Short = ".data\n.code\nhlt\n";
    private const string Endless = ".data\n.code\nload $0 #0\njmp $0\n";

    public string Verb => "programs";

    public string Summary => "the memory of an idle program, and the latency of others beside a hundred endless loops";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        yield return MeasureMemory();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = ":memory:");
        IActorRef plain = node.System.ActorOf(Props.Create(() => new Echo()));
        Prepare(node);
        yield return Duel.Once("a start", "ms", () => Time(() => Start(node, First, Waiting)) / Waiting);
        yield return Duel.Once("a reply, nothing beside it", "ms", () => Slowest(plain));
        Spawn(node, Endless, Loops);
        yield return Duel.Once($"a reply beside {Loops} loops", "ms", () => Slowest(plain), "50");
        yield return Duel.Once(
            $"a program's start beside {Loops} loops",
            "ms",
            () => Time(() => Spawn(node, Short, 1)),
            "100"
        );
    }

    /// <remarks>In process, one heap has both the node's and the runtime's part of a program.</remarks>
    private static Figure MeasureMemory()
    {
        using var node = new BenchmarkNode(iridium =>
        {
            iridium.Store.Location = ":memory:";
            iridium.Isolation.Default = $"{TenantIsolation.InProcess}";
        });
        Prepare(node);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        Start(node, First, Waiting);
        double each = (GC.GetTotalMemory(forceFullCollection: true) - before) / (double)Waiting;
        return new Figure("a program that waits, in process", each, "bytes", null, null, 0, "4096");
    }

    private static void Prepare(BenchmarkNode node)
    {
        var script = new ProgramSource("def add(number): return number + 1", "adder.py");
        node.Client.DeployAsync("adder", script).Wait();
        Start(node, 0, First);
    }

    private static void Start(BenchmarkNode node, int first, int count)
    {
        for (int number = first; number < first + count; number++)
            node.Start("adder", $"{number}");
    }

    private static void Spawn(BenchmarkNode node, string source, int count)
    {
        var image = new ProgramImage("bench", Assembler.Assemble(source).Image!);
        for (int number = 0; number < count; number++)
            node.Client.SpawnAsync(image).Wait();
    }

    /// <summary>The 99th percentile of an actor's reply times.</summary>
    private static double Slowest(IActorRef plain)
    {
        double[] times = [.. Enumerable.Range(0, Asked).Select(number => Time(() => plain.Ask(number).Wait())).Order()];
        return times[(int)(Asked * Percentile)];
    }

    private static double Time(Action work)
    {
        long start = Stopwatch.GetTimestamp();
        work();
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
