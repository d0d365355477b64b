using System.Text.RegularExpressions;
using Iridium.Benchmarks.Start;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;

namespace Iridium.Benchmarks.Palladium;

/// <summary>
/// Compares Python on Iridium with CPython. Every figure is a rate, so a ratio above 1 means that Iridium is faster.
/// </summary>
/// <remarks>
/// The programs were named first, sorted, and dealt alternately into <c>Programs/tuning</c> and
/// <c>Programs/held-out</c>. Profile and tune only on the tuning half: the held-out half predicts the speed of other
/// people's code only while nobody optimizes for it. Figures are named <c>MODE HALF/PROGRAM</c>, so
/// <c>--filter "warm tuning"</c> selects one half in one mode.
/// </remarks>
internal sealed partial class PalladiumBenchmark : IBenchmark
{
    private static readonly (string Mode, string Mean, string? Lowest)[] Modes =
    [
        ("warm", "at least 1.2", "at least 0.6"),
        ("interpreter", "at least 0.85", null),
        ("cold", "at least 0.45", null),
    ];

    public string Verb => "palladium";

    public string Summary =>
        "Python beside CPython (warm, interpreter, cold; tuning, held-out; operation) and beside Jint (embedded)";

    private static string Folder => Path.Combine(StartBenchmark.Root(), "tests/tools/Iridium.Benchmarks/Palladium");

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        var clock = new BenchmarkClock(options.CpuTime);
        var cpython = new Lazy<CPython>(() =>
            CPython.Find(options.Python, Path.Combine(Folder, "cpython_worker.py"), clock)
        );
        foreach (string half in (string[])["tuning", "held-out"])
        {
            string[] files =
            [
                .. Directory.GetFiles(Path.Combine(Folder, "Programs", half), "*.py").Order(StringComparer.Ordinal),
            ];
            foreach ((string mode, string mean, string? lowest) in Modes)
            {
                IEnumerable<Figure> figures =
                    from file in files
                    let name = $"{mode} {half}/{Path.GetFileNameWithoutExtension(file)}"
                    where options.Wants(name)
                    select MeasureProgram(
                        name,
                        mode,
                        Scaled(File.ReadAllText(file), options),
                        cpython.Value,
                        clock,
                        options
                    );
                foreach (Figure figure in WithSummary($"{mode} {half}", figures, mean, lowest))
                    yield return figure;
            }
        }
        foreach (
            Figure figure in WithSummary(
                "operations",
                MeasureOperations(cpython, clock, options),
                "at least 1.1",
                "at least 0.4"
            )
        )
            yield return figure;
        foreach (Figure figure in RuleBenchmark.Run(options, clock))
            yield return figure;
    }

    private static Figure MeasureProgram(
        string name,
        string mode,
        string source,
        CPython cpython,
        BenchmarkClock clock,
        BenchmarkOptions options
    )
    {
        using var file = new TemporaryScript(source);
        string? expected = null;
        if (mode == "cold")
        {
            string tool = options.Tool ?? StartBenchmark.PrecompileTool();
            return Compare(
                () => clock.TimeProcess(tool, "run", file.Path),
                () => clock.TimeProcess(cpython.Executable, file.Path)
            );
        }
        using CPython.Worker theirs = cpython.Load(file.Path);
        var ours = new LoadedScript(source, mode == "warm" ? new JitEngine() : Interpreter.Instance, clock);
        WarmUp.UntilCompiled(() => ours.Call("main"));
        return Compare(() => ours.Call("main"), () => theirs.Call("main"));

        Figure Compare(Func<Timed> iridium, Func<Timed> other) =>
            Duel.Run(name, "runs/s", options.Rounds, () => Rate(iridium()), null, (cpython.Name, () => Rate(other())))
                .Single();

        double Rate(Timed run) =>
            run.Output == (expected ??= run.Output)
                ? 1 / run.Seconds
                : throw new InvalidOperationException(
                    $"Two runs of {name} printed different output:\n{expected}\nand\n{run.Output}"
                );
    }

    private static IEnumerable<Figure> MeasureOperations(
        Lazy<CPython> cpython,
        BenchmarkClock clock,
        BenchmarkOptions options
    )
    {
        // A file of operations may also be a script, which must not start its own measurements here.
        string source = CallOfMain()
            .Replace(File.ReadAllText(options.Operations ?? Path.Combine(Folder, "operations.py")), "");
        string[] functions =
        [
            .. Operation()
                .Matches(source)
                .Select(match => match.Groups[1].Value)
                .Where(name => options.Wants($"operation {name}")),
        ];
        if (functions.Length == 0)
            yield break;
        using var file = new TemporaryScript(source);
        using CPython.Worker theirs = cpython.Value.Load(file.Path);
        var ours = new LoadedScript(source, new JitEngine(), clock);
        int[] counts = [.. functions.Select(_ => 200)];
        WarmUp.UntilCompiled(() =>
        {
            for (int index = 0; index < functions.Length; index++)
                counts[index] = Calibrate(ours, functions[index], counts[index]);
        });
        foreach ((string function, int count) in functions.Zip(counts))
        {
            yield return Duel.Run(
                    $"operation {function}",
                    "per us",
                    options.Rounds,
                    () => count / ours.Call(function, count).Seconds / 1e6,
                    null,
                    (cpython.Value.Name, () => count / theirs.Call(function, count).Seconds / 1e6)
                )
                .Single();
        }
    }

    /// <returns>The number of repetitions that takes about 10 ms.</returns>
    private static int Calibrate(LoadedScript script, string function, int count)
    {
        for (double spent = 0; spent < 0.05; )
        {
            double used = script.Call(function, count).Seconds;
            spent += used;
            if (used < 0.007)
                count *= 2;
        }
        return count;
    }

    private static IEnumerable<Figure> WithSummary(
        string group,
        IEnumerable<Figure> figures,
        string meanTarget,
        string? lowestTarget
    )
    {
        List<double> ratios = [];
        string? baseline = null;
        foreach (Figure figure in figures)
        {
            ratios.Add(figure.Ratio!.Value);
            baseline = figure.Baseline;
            yield return figure;
        }
        if (ratios.Count < 2)
            yield break;
        yield return new Figure(
            $"{group}, geometric mean of {ratios.Count}",
            Math.Exp(ratios.Average(Math.Log)),
            "times",
            baseline,
            null,
            0,
            meanTarget
        );
        yield return new Figure($"{group}, lowest", ratios.Min(), "times", baseline, null, 0, lowestTarget);
    }

    /// <summary>Applies <c>--scale</c> to the program's first constant, which is the size of its workload.</summary>
    private static string Scaled(string source, BenchmarkOptions options) =>
        WorkloadSize().Replace(source, match => $"{options.Scaled(int.Parse(match.Value))}", count: 1);

    [GeneratedRegex(@"(?<=^[A-Z_]+ = )\d+$", RegexOptions.Multiline)]
    private static partial Regex WorkloadSize();

    [GeneratedRegex(@"^@operation\s+def (\w+)", RegexOptions.Multiline)]
    private static partial Regex Operation();

    [GeneratedRegex(@"^main\(\)", RegexOptions.Multiline)]
    private static partial Regex CallOfMain();

    private sealed class TemporaryScript : IDisposable
    {
        public TemporaryScript(string source) => File.WriteAllText(Path, source);

        public string Path { get; } =
            System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"iridium-{Guid.NewGuid():N}.py");

        public void Dispose() => File.Delete(Path);
    }
}
