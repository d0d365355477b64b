using System.Diagnostics;
using Iridium.Benchmarks.Vm;
using Iridium.Palladium;
using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Benchmarks.Palladium;

/// <summary>Programs in Python beside CPython and others that people embed; and what little programs cost.</summary>
/// <remarks>As in <see cref="VmBenchmark"/>: processor time of a later run of the same work in one process.</remarks>
internal sealed class PalladiumBenchmark : IBenchmark
{
    private static readonly Tool<Work> CPython =
        new("CPython 3.13", ["python3.13", "python3"], "-c \"import sys; assert sys.version_info[:2] == (3, 13)\"", PreparePython);

    private static readonly Tool<Work> Lua = new("Lua 5.4", ["lua5.4", "lua"], "-v", PrepareLua);

    private static readonly Tool<Work> Monty = new("Monty", ["node"], "--eval=require('@pydantic/monty')", PrepareMonty);

    public string Verb => "palladium";

    public string Summary => "programs in Python: compiled and interpreted, beside CPython, Lua, Jint, IronPython and Monty";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var others = new Baselines();
        foreach (Work work in Work.All)
        {
            bool isCode = work.Target == Speed.Code;
            (string interpreter, string compiled) = ($"interpreter {work.Name}", $"compiled {work.Name}");
            if (!options.Wants(interpreter) && !options.Wants(compiled)) continue;
            var interpreted = new PythonWork(work.Python, Interpreter.Instance);
            double expected = interpreted.Run();
            WarmUp(() => interpreted.Run());
            if (options.Wants(interpreter))
                foreach (Figure figure in Duel.Run(interpreter, "ms", options.Rounds, interpreted.Time, isCode ? "at most 0.667" : "at most 1",
                    others.For(work, expected, 1e6, CPython))) yield return figure;
            if (!options.Wants(compiled)) continue;
            var hot = new PythonWork(work.Python, new JitEngine());
            WarmUp(() => hot.Run());
            foreach (Figure figure in Duel.Run(compiled, "ms", options.Rounds, hot.Time, null,
                [("interpreter", interpreted.Time), .. others.For(work, expected, 1e6, CPython, Lua, Monty), .. Embedded.For(work, expected)]))
                yield return figure with { Target = TargetFor(figure.Baseline!, isCode) };
        }
        foreach (Figure figure in SmallThings(options)) yield return figure;
    }

    /// <summary>.NET optimizes a method in steps, with pauses between them: one run is not enough.</summary>
    private static void WarmUp(Action run)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < 1.5;) run();
    }

    private static string? TargetFor(string baseline, bool isCode) =>
        baseline == Lua.Name ? null
        : baseline == "interpreter" ? "at most 1.05"
        : baseline == CPython.Name ? isCode ? "at most 0.25" : "at most 1"
        : isCode ? "at most 0.333" : "below 1";

    private static IEnumerable<Figure> SmallThings(BenchmarkOptions options)
    {
        if (options.Wants("check"))
        {
            string source = string.Concat(Enumerable.Range(0, 100).Select(number => $$"""
                class Order{{number}}:
                    def __init__(self, lines, country="DE"):
                        self.lines = lines
                        self.country = country

                def total{{number}}(order):
                    if order.country not in ("DE", "FR"):
                        raise ValueError(f"no delivery to {order.country}")
                    return sum(line["price"] * line.get("count", 1) for line in order.lines)


                """));
            foreach (Figure figure in Duel.Run("check 1,000 lines", "ms", options.Rounds, () =>
            {
                var watch = Stopwatch.StartNew();
                if (PythonScript.Compile(source).Errors.Length > 0) throw new InvalidOperationException("It has errors.");
                return watch.Elapsed.TotalMilliseconds;
            }, "50")) yield return figure;
        }
        if (!options.Wants("snapshot")) yield break;
        var names = new PythonWork("names = {f'name {n}': n for n in range(100)}\ndef work(): pass", Interpreter.Instance);
        WarmUp(() => names.Snapshot());
        yield return new Figure("snapshot, dict of 100 names", names.Snapshot().Length, "bytes", null, null, 0, "4096");
        foreach (Figure figure in Duel.Run("snapshot, dict of 100 names", "us", options.Rounds, () =>
        {
            var watch = Stopwatch.StartNew();
            for (int turn = 0; turn < 1000; turn++) names.Snapshot();
            return watch.Elapsed.TotalMicroseconds / 1000;
        }, "20")) yield return figure;
    }

    private static (string, string)? PreparePython(string program, Work work, string folder)
    {
        string file = Path.Combine(folder, $"work_{work.Name}.py");
        File.WriteAllText(file, work.Python + """


            import time
            work()
            start = time.process_time_ns()
            result = work()
            print(result, time.process_time_ns() - start)
            """);
        return (program, file);
    }

    private static (string, string)? PrepareLua(string program, Work work, string folder)
    {
        if (work.Lua == "") return null;
        string file = Path.Combine(folder, work.Name + ".lua");
        File.WriteAllText(file, work.Lua + """

            work()
            local start = os.clock()
            local result = work()
            print(string.format("%.17g %.0f", result, (os.clock() - start) * 1e9))
            """);
        return (program, file);
    }

    private static (string, string)? PrepareMonty(string program, Work work, string folder)
    {
        // It knows no classes and few modules: what it refuses is left out.
        string file = Path.Combine(folder, work.Name + ".monty.js");
        File.WriteAllText(file, $$"""
            const { Monty } = require('@pydantic/monty');
            let program;
            try {
                program = new Monty({{System.Text.Json.JsonSerializer.Serialize(work.Python + "\n\nwork()")}});
                program.run();
            } catch (refusal) {
                process.exit(3);
            }
            const before = process.cpuUsage();
            const result = program.run();
            const used = process.cpuUsage(before);
            console.log(result + ' ' + (used.user + used.system) * 1000);
            """);
        try
        {
            Baselines.Execute(program, file);
            return (program, file);
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }
}

/// <summary>A program whose statements have run, and whose function <c>work</c> is called again and again.</summary>
internal sealed class PythonWork
{
    private readonly Machine _machine;
    private readonly IEngine _engine;

    public PythonWork(string source, IEngine engine)
    {
        PythonScript script = PythonScript.Compile(source);
        VerificationResult verified = Verifier.Verify(script.Image!, Limits.Default, StandardLibrary.Instance);
        _machine = new Machine(verified.Image!);
        _engine = engine;
        Finish();
    }

    public double Run()
    {
        _machine.Begin(_machine.Values!.FindVariable("work"), []);
        Finish();
        return _machine.Values.Result is { IsInteger: true } number ? number.Bits : double.NaN;
    }

    /// <returns>Milliseconds of processor time.</returns>
    public double Time()
    {
        double start = ThreadClock.Now();
        Run();
        return (ThreadClock.Now() - start) / 1e6;
    }

    public byte[] Snapshot() => Iridium.Vm.Execution.Snapshot.Take(_machine);

    private void Finish()
    {
        RunResult result;
        do result = _engine.Run(_machine, Limits.Default.SliceFuel, []);
        while (!result.Ended);
        if (result.Stop != Stop.Halted) throw new InvalidOperationException(result.ToText());
    }
}
