using System.Diagnostics;

namespace Iridium.AI.Tests;

/// <summary>The sample SupportAgent as real processes, with workers.</summary>
/// <remarks>They run alone, because workers have a low priority, and other tests could starve them.</remarks>
[CollectionDefinition(nameof(SampleTests), DisableParallelization = true)]
[Collection(nameof(SampleTests))]
public sealed class SampleTests : IDisposable
{
    private const string Question = "The lamp of order A-1001 is broken.";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly List<Process> _processes = [];

    public void Dispose()
    {
        foreach (Process process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }
        _folder.Delete(recursive: true);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_agent_that_is_killed_while_it_waits_continues_its_script_after_the_approval()
    {
        Process first = Start("acme", Question);
        Assert.Contains(
            "We are looking into",
            await ReadUntilAsync(first, "Approve refund(orderId=A-1001, amount=39.9")
        );
        first.Kill();
        await first.WaitForExitAsync();

        string continued = await ReadUntilAsync(Start("acme", "y"), "The Desk lamp has been refunded.");

        Assert.Equal(
            [
                "[bank] refunded 39.90 for A-1001: arrived broken",
                "[mail] to ada@example.com: We have refunded 39.90 (R-A-1001).",
            ],
            continued.Split('\n').Where(line => line.StartsWith('['))
        );
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task The_other_tenant_has_other_tools() =>
        Assert.Contains("V-A-1001", await ReadUntilAsync(Start("globex", Question), "A voucher is on its way."));

    private static async Task<string> ReadUntilAsync(Process process, string text)
    {
        using var patience = new CancellationTokenSource(Shop.Patience);
        string read = "";
        while (!read.Contains(text, StringComparison.Ordinal))
        {
            string? line = await process.StandardOutput.ReadLineAsync(patience.Token);
            Assert.True(line is not null && !line.StartsWith("Traceback", StringComparison.Ordinal), read + line);
            read += $"{line}\n";
        }
        return read;
    }

    private Process Start(string tenant, string line)
    {
        string sample = Path.Combine(AppContext.BaseDirectory, "SupportAgent.dll");
        // This folder lacks the assemblies that ASP.NET Core has, so the sample needs the frameworks of the tests.
        string tests = Path.ChangeExtension(typeof(SampleTests).Assembly.Location, null);
        string[] host = ["exec", "--runtimeconfig", $"{tests}.runtimeconfig.json", "--depsfile", $"{tests}.deps.json"];
        var start = new ProcessStartInfo("dotnet", [.. host, sample, tenant, _folder.FullName])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        Process process = Process.Start(start)!;
        _processes.Add(process);
        process.StandardInput.WriteLine(line);
        return process;
    }
}
