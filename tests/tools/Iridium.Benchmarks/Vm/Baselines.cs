using System.Diagnostics;
using System.Globalization;

namespace Iridium.Benchmarks.Vm;

/// <summary>An external tool that runs a workload, and prints its result and time.</summary>
/// <param name="Name">Its name in the figures.</param>
/// <param name="Programs">Alternative executables; the first that is installed is used.</param>
/// <param name="Probe">An argument that makes it exit at once with code 0.</param>
/// <param name="Prepare">
/// Takes the executable and a folder for files, and returns what to run; null if the tool lacks the workload.
/// </param>
internal sealed record Tool<TWork>(
    string Name,
    string[] Programs,
    string Probe,
    Func<string, TWork, string, (string Program, string Arguments)?> Prepare
);

/// <summary>The baselines of the VM's workloads.</summary>
internal static class Tools
{
    public static readonly Tool<Workload> Gcc = new("gcc -O2", ["gcc"], "--version", PrepareC);

    public static readonly Tool<Workload> Lua = new("Lua 5.4", ["lua5.4", "lua"], "-v", (program, workload, folder) =>
        PrepareLua(program, LuaPrograms.Lua, workload, folder)
    );

    public static readonly Tool<Workload> LuaJit = new("LuaJIT", ["luajit"], "-v", (program, workload, folder) =>
        PrepareLua(program, LuaPrograms.LuaJit, workload, folder)
    );

    public static readonly Tool<Workload> WebAssembly = new(
        "V8 WebAssembly",
        ["node"],
        "--version",
        PrepareWebAssembly
    );

    private static (string, string)? PrepareC(string compiler, Workload workload, string folder)
    {
        string source = Path.Combine(folder, workload.Name + ".c");
        string program = Path.Combine(folder, workload.Name);
        File.WriteAllText(
            source,
            $$"""
            #include <stdio.h>
            #include <time.h>
            {{workload.C}}
            static double now(void) {
                struct timespec t;
                clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
                return t.tv_sec * 1e9 + t.tv_nsec;
            }
            int main(void) {
                double (*volatile again)(void) = work;   // or gcc would notice that it is the same twice
                volatile double result = again();
                double start = now();
                result = again();
                double end = now();
                printf("%.17g %f", result, end - start);
                return 0;
            }
            """
        );
        Baselines.Execute(compiler, $"-O2 {workload.CFlags} -o {program} {source}");
        return (program, "");
    }

    private static (string, string)? PrepareLua(
        string program,
        IReadOnlyDictionary<string, string> sources,
        Workload workload,
        string folder
    )
    {
        if (!sources.TryGetValue(workload.Name, out string? source))
            return null;
        string file = Path.Combine(folder, $"{workload.Name}.{program}");
        File.WriteAllText(
            file,
            source
                + """

                work()
                local start = os.clock()
                local result = work()
                print(string.format("%.17g %.0f", result, (os.clock() - start) * 1e9))
                """
        );
        return (program, file);
    }

    private static (string, string)? PrepareWebAssembly(string node, Workload workload, string folder)
    {
        if (!WasmPrograms.All.TryGetValue(workload.Name, out WasmFunction[]? functions))
            return null;
        string module = Path.Combine(folder, workload.Name + ".wasm");
        string script = Path.Combine(folder, "run.js");
        File.WriteAllBytes(module, WasmModule.Of(functions));
        File.WriteAllText(
            script,
            """
            const bytes = require('fs').readFileSync(process.argv[2]);
            const { work } = new WebAssembly.Instance(new WebAssembly.Module(bytes)).exports;
            work();
            const before = process.cpuUsage();
            const result = work();
            const used = process.cpuUsage(before);
            console.log(result + ' ' + (used.user + used.system) * 1000);
            """
        );
        // Skips the baseline compiler, because a running loop never switches to optimized code.
        return (node, $"--no-liftoff {script} {module}");
    }
}

/// <summary>
/// Runs the same workloads in other languages. Each runs twice, reports the CPU time of the second run, and must
/// produce Iridium's result. A tool that is not installed is reported as skipped.
/// </summary>
internal sealed class Baselines : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("iridium-vm-").FullName;
    private readonly Dictionary<string, string?> _found = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <param name="expected">The result that each must produce.</param>
    /// <param name="units">The divisor for nanoseconds, such as the number of Iridium's instructions.</param>
    /// <returns>The tools that are installed.</returns>
    public (string Name, Func<double> Measure)[] For<TWork>(
        TWork workload,
        double expected,
        double units,
        params IEnumerable<Tool<TWork>> tools
    ) =>
        [
            .. from tool in tools
            let program = Find(tool.Name, tool.Programs, tool.Probe)
            where program is not null
            let command = tool.Prepare(program, workload, _folder)
            where command is not null
            select (tool.Name, (Func<double>)(() => Measure(command.Value, expected) / units)),
        ];

    /// <exception cref="InvalidOperationException">The process failed.</exception>
    internal static string Execute(string program, string arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true }
        )!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0
            ? output
            : throw new InvalidOperationException($"'{program} {arguments}' ended with code {process.ExitCode}.");
    }

    private static double Measure((string Program, string Arguments) command, double expected)
    {
        string output = Execute(command.Program, command.Arguments);
        string[] parts = output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        double result = double.Parse(parts[0], CultureInfo.InvariantCulture);
        return result == expected
            ? double.Parse(parts[1], CultureInfo.InvariantCulture)
            : throw new InvalidOperationException(
                $"'{command.Program} {command.Arguments}' came to {result:R}, and Iridium to {expected:R}."
            );
    }

    private string? Find(string name, string[] programs, string probe)
    {
        if (_found.TryGetValue(name, out string? known))
            return known;
        string? found = programs.FirstOrDefault(program => IsInstalled(program, probe));
        if (found is null)
            Console.Error.WriteLine($"{programs[0]} is not installed: figures beside {name} are left out.");
        return _found[name] = found;
    }

    private static bool IsInstalled(string program, string probe)
    {
        try
        {
            using Process process = Process.Start(
                new ProcessStartInfo(program, probe) { RedirectStandardOutput = true, RedirectStandardError = true }
            )!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }
}
