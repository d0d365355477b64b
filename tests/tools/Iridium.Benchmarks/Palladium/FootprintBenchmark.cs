using System.Diagnostics;
using System.Globalization;
using Iridium.Benchmarks.Start;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Palladium;

/// <summary>Compares the memory that parsed JSON records keep alive with what they keep in CPython.</summary>
/// <remarks>
/// Neither side counts unused space in its heap. Iridium's figure is the growth of .NET's live objects, and CPython's
/// is what <c>tracemalloc</c> reports.
/// </remarks>
internal sealed class FootprintBenchmark : IBenchmark
{
    private const string Source = """
        import json

        def write(count):
            return json.dumps([
                {"id": i, "name": f"customer {i}", "email": f"user{i}@example.com", "age": 20 + i % 50,
                 "score": i / 7, "active": i % 2 == 0, "country": "DE", "tags": ["new", "web"]}
                for i in range(count)])

        def read(text):
            global records
            records = json.loads(text)

        def load(count):
            read(write(count))

        """;

    public string Verb => "footprint";

    public string Summary => "the memory of 100,000 JSON records, beside CPython's (--python PATH)";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(100_000);
        string worker = Path.Combine(
            StartBenchmark.Root(),
            "tests",
            "tools",
            "Iridium.Benchmarks",
            "Palladium",
            "cpython_worker.py"
        );
        CPython cpython = CPython.Find(options.Python, worker, new BenchmarkClock(options.CpuTime));
        return Duel.Run(
            $"memory of {count} JSON records",
            "MB",
            rounds: 1,
            () => MeasureIridium(count) / 1e6,
            "at most 1 x",
            (cpython.Name, () => MeasureCPython(cpython, count) / 1e6)
        );
    }

    private static long MeasureIridium(int count)
    {
        PythonProgram program = PythonScript
            .Compile(Source)
            .Start(new Limits { Memory = 1 << 30, Fuel = long.MaxValue });
        long before = GC.GetTotalMemory(forceFullCollection: true);
        program.Call("load", count);
        long after = GC.GetTotalMemory(forceFullCollection: true);
        GC.KeepAlive(program);
        return after - before;
    }

    private static long MeasureCPython(CPython cpython, int count)
    {
        string script = $"""
            {Source}
            import tracemalloc
            text = write({count})
            tracemalloc.start()
            read(text)
            print(tracemalloc.get_traced_memory()[0])
            """;
        using Process process = Process.Start(
            new ProcessStartInfo(cpython.Executable, ["-c", script]) { RedirectStandardOutput = true }
        )!;
        return long.Parse(process.StandardOutput.ReadToEnd(), CultureInfo.InvariantCulture);
    }
}
