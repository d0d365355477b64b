using System.Diagnostics;
using Iridium.Actors;
using Iridium.Benchmarks.Calls;
using Iridium.Benchmarks.Durable;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// How long the first call of a new durable instance takes, including its top-level code, and what the instance stores.
/// </summary>
internal sealed class CreationBenchmark : IBenchmark
{
    public string Verb => "creation";

    public string Summary =>
        "a new instance's first call: --filter small, or script with --script FILE, which has its packages beside it";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        if (options.Wants("small"))
        {
            var counter = new ProgramSource(CallsBenchmark.Counter, "counter.py");
            (double[] times, double bytes) = Create(counter, options.Scaled(2000));
            yield return Duel.Once($"a new counter, median of {times.Length}", "ms", () => Duel.Median(times));
            yield return Duel.Once("a new counter, stored with its snapshot", "bytes", () => bytes);
        }
        if (options.Wants("script") && options.Script is { } file)
        {
            string name = Path.GetFileName(file);
            var script = new ProgramSource($"{File.ReadAllText(file)}\n{CallsBenchmark.Counter}", name)
            {
                Files = PythonDependencies.None.Collect(file),
            };
            (double[] times, double bytes) = Create(script, options.Scaled(600));
            double[] early = [.. times.Take(10)];
            yield return Duel.Once($"a new {name}, median of the first {early.Length}", "ms", () => Duel.Median(early));
            yield return Duel.Once(
                $"a new {name}, median of {times.Length}",
                "ms",
                () => Duel.Median(times),
                "6, aim 1"
            );
            yield return Duel.Once(
                $"a new {name}, stored with its snapshot",
                "bytes",
                () => bytes,
                "20,000, aim 2,000"
            );
        }
    }

    /// <returns>
    /// The milliseconds for each instance after the first, which also starts the worker; and the mean size of a journal
    /// plus that of a snapshot, which the node writes for each active instance when it stops.
    /// </returns>
    private static (double[] Times, double Bytes) Create(ProgramSource source, int count)
    {
        using var store = new BenchmarkStore();
        double[] times = new double[count + 1];
        using (var node = new BenchmarkNode(settings => settings.Store.Location = store.Location))
        {
            node.Client.DeployAsync("counter", source).Wait();
            for (int key = 0; key < times.Length; key++)
            {
                long start = Stopwatch.GetTimestamp();
                node.Client.GetProgram("counter", $"{key}").CallAsync<int>("add", [1]).Wait();
                times[key] = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
            }
        }
        object? journals = store.Execute("SELECT SUM(LENGTH(data)) FROM iridium_journal");
        object? snapshot = store.Execute("SELECT AVG(LENGTH(data)) FROM iridium_snapshot");
        return (times[1..], Convert.ToDouble(journals) / times.Length + Convert.ToDouble(snapshot));
    }
}
