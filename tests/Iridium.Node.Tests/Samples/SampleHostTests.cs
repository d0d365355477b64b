using System.Diagnostics;

namespace Iridium.Node.Tests.Samples;

/// <summary>The Host sample, run as a separate process.</summary>
public sealed class SampleHostTests
{
    [Fact]
    public async Task The_cart_keeps_its_total_from_one_run_to_the_next()
    {
        using var folder = new TemporaryFolder();
        Assert.Equal("Ada's total is 10.50", await RunAsync(folder.Path));
        Assert.Equal("Ada's total is 21.00", await RunAsync(folder.Path));
    }

    private static async Task<string> RunAsync(string folder)
    {
        using Process host = Process.Start(new ProcessStartInfo(SampleApplications.PathOf("Host"))
        {
            WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        Task<string> output = host.StandardOutput.ReadToEndAsync();
        Task<string> errors = host.StandardError.ReadToEndAsync();
        await host.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal("", await errors);
        Assert.Equal(0, host.ExitCode);
        return (await output).TrimEnd();
    }
}
