using System.Diagnostics;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>The time from starting ten nodes on an empty store until each of them sees all ten as Up.</summary>
internal sealed class FormationBenchmark : IBenchmark
{
    private const int Nodes = 10;

    public string Verb => "formation";

    public string Summary =>
        "ten nodes started at once, to one cluster; run it under scripts/postgres with --rounds 20";

    public IEnumerable<Figure> Run(BenchmarkOptions options) =>
        BenchmarkStore.IsPostgreSql
            ? Enumerable
                .Range(1, options.Rounds)
                .Select(round => Duel.Once($"ten nodes to one cluster, round {round}", "s", Form, "20"))
            : throw new InvalidOperationException("This benchmark needs PostgreSQL. Run it under scripts/postgres.");

    private static double Form()
    {
        using var store = new BenchmarkStore();
        long began = Stopwatch.GetTimestamp();
        List<ToolService> nodes =
        [
            .. Enumerable
                .Range(1, Nodes)
                .Select(number => new ToolService(store.Location, store.Folder, $"node{number}")),
        ];
        try
        {
            // Asked one after the other, each node would add the time of its first response.
            Task.WaitAll(nodes.Select(node => node.WaitForMembersAsync(Nodes)));
            return Stopwatch.GetElapsedTime(began).TotalSeconds;
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }
}
