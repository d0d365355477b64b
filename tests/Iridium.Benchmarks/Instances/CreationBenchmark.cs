using System.Diagnostics;
using Iridium.Actors;
using Iridium.Benchmarks.Calls;
using Iridium.Benchmarks.Durable;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Instances;

/// <summary>How long the first call of a new durable instance takes, including its top-level code.</summary>
internal sealed class CreationBenchmark : IBenchmark
{
    public string Verb => "creation";

    public string Summary =>
        "a new instance's first call: --filter small, or script with --script FILE, which has its packages beside it";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(settings => settings.Store.Location = store.Location);
        if (options.Wants("small"))
        {
            var counter = new ProgramSource(CallsBenchmark.Counter, "counter.py");
            double[] times = Create(node, "small", counter, options.Scaled(2000));
            yield return Duel.Once($"a new counter, median of {times.Length}", "ms", () => Duel.Median(times));
        }
        if (options.Wants("script") && options.Script is { } file)
        {
            string name = Path.GetFileName(file);
            var script = new ProgramSource($"{File.ReadAllText(file)}\n{CallsBenchmark.Counter}", name)
            {
                Files = PythonDependencies.None.Collect(file),
            };
            double[] times = Create(node, "script", script, options.Scaled(60));
            double[] early = [.. times.Take(10)];
            yield return Duel.Once($"a new {name}, median of the first {early.Length}", "ms", () => Duel.Median(early));
            yield return Duel.Once($"a new {name}, median of {times.Length}", "ms", () => Duel.Median(times), "100");
        }
    }

    /// <returns>The milliseconds for each instance after the first, which also starts the worker.</returns>
    private static double[] Create(BenchmarkNode node, string deployment, ProgramSource source, int count)
    {
        node.Client.DeployAsync(deployment, source).Wait();
        double[] times = new double[count + 1];
        for (int key = 0; key < times.Length; key++)
        {
            long start = Stopwatch.GetTimestamp();
            node.Client.GetProgram(deployment, $"{key}").CallAsync<int>("add", [1]).Wait();
            times[key] = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        }
        return times[1..];
    }
}
