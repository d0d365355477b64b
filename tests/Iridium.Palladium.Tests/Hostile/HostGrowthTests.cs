using System.Diagnostics;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// This assembly runs the script of the test with the argument <c>growth</c>, and prints by how many MiB its process
/// grew.
/// </summary>
public sealed class HostGrowthTests
{
    /// <summary>The objects are just large enough for .NET to collect them only in full collections.</summary>
    private const string Script = """
        kept = [b"a" * 100_000 for _ in range(400)]
        def entry():
            while True:
                for index in range(400): kept[index] = b"a" * 100_000
        """;

    [Fact]
    [Trait("Category", "Long")]
    public async Task Garbage_does_not_grow_the_host_by_200_MB()
    {
        using Process process = Process.Start(Snapshots.OtherProcess.StartInfo("growth"))!;
        Assert.InRange(long.Parse(await process.StandardOutput.ReadToEndAsync()), 40, 200);
    }

    internal static long MeasureGrowth()
    {
        PythonScript script = PythonScript.Compile(Script);
        long before = Environment.WorkingSet;
        Assert.Throws<LimitException>(() =>
            script.Start(new Limits { Fuel = 10_000_000, Memory = 64 << 20 }).Call("entry")
        );
        using var process = Process.GetCurrentProcess();
        return (process.PeakWorkingSet64 - before) >> 20;
    }
}
