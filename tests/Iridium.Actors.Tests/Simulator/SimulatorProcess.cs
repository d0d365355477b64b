using System.Diagnostics;

namespace Iridium.Actors.Tests.Simulator;

/// <summary>Runs the simulator, which needs a process of its own because its thread pool has one thread.</summary>
internal static class SimulatorProcess
{
    private static readonly string Assembly = Path.Combine(AppContext.BaseDirectory, "Iridium.Simulator.dll");

    public static async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [Assembly, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output + await errors);
    }
}
