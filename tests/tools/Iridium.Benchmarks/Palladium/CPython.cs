using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Iridium.Benchmarks.Palladium;

/// <summary>The CPython that Iridium is compared with.</summary>
/// <param name="Executable">
/// The interpreter itself, without any launcher script that would add to its start time.
/// </param>
/// <param name="Name">The version and the optimizations of the build, which change its speed by about a third.</param>
internal sealed record CPython(string Executable, string Name, string WorkerScript, BenchmarkClock Clock)
{
    /// <summary>Finds CPython 3.13 and describes its build on standard error.</summary>
    /// <exception cref="InvalidOperationException">There is no CPython 3.13.</exception>
    public static CPython Find(string? path, string workerScript, BenchmarkClock clock)
    {
        foreach (string candidate in path is null ? ["python3.13", "python3"] : (string[])[path])
        {
            try
            {
                if (
                    clock.TimeProcess(candidate, workerScript).Output.Split('\n')
                    is not [var executable, var name, var build, ..]
                )
                    continue;
                if (!build.StartsWith("3.13.", StringComparison.Ordinal))
                    continue;
                Console.Error.WriteLine($"Baseline: {executable}, CPython {build}. Clock: {clock.Name} time.");
                return new CPython(executable, name, workerScript, clock);
            }
            catch (Exception missing) when (missing is Win32Exception or InvalidOperationException)
            {
                Console.Error.WriteLine($"{candidate} did not run: {missing.Message}");
            }
        }
        throw new InvalidOperationException(
            "CPython 3.13 was not found. Install it with `micromamba create -p DIR -c conda-forge python=3.13` "
                + "and pass --python DIR/bin/python3."
        );
    }

    public Worker Load(string file) =>
        new(
            Process.Start(
                new ProcessStartInfo(Executable, [WorkerScript, file, Clock.Name])
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                }
            )!
        );

    /// <summary>A CPython process that has loaded one script and times calls to its functions.</summary>
    internal sealed class Worker(Process process) : IDisposable
    {
        public Timed Call(string function, params object[] arguments)
        {
            process.StandardInput.WriteLine(JsonSerializer.Serialize<object[]>([function, .. arguments]));
            return JsonSerializer.Deserialize<Timed>(
                process.StandardOutput.ReadLine()
                    ?? throw new InvalidOperationException($"CPython failed in {function}().")
            );
        }

        public void Dispose()
        {
            process.StandardInput.Close();
            process.WaitForExit();
            process.Dispose();
        }
    }
}
