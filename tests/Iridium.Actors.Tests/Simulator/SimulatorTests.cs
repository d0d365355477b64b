namespace Iridium.Actors.Tests.Simulator;

public sealed class SimulatorTests
{
    [Fact]
    public async Task The_cluster_keeps_its_guarantees_under_faults()
    {
        (int exitCode, string output) = await SimulatorProcess.RunAsync("--seed", "1", "--count", "3");

        Assert.True(exitCode == 0, output);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_seed_repeats_exactly_in_another_process_whatever_has_run_before_it()
    {
        (_, string together) = await SimulatorProcess.RunAsync("--seed", "1", "--count", "4", "--digests");
        (_, string alone) = await SimulatorProcess.RunAsync("--seed", "3", "--count", "2", "--digests");

        Assert.Equal(4, DigestsOf(together).Distinct().Count());
        Assert.Equal(DigestsOf(together)[2..], DigestsOf(alone));
    }

    private static string[] DigestsOf(string output) =>
        [.. output.Split('\n').Where(line => line.StartsWith("Seed ", StringComparison.Ordinal)).Select(DigestOf)];

    private static string DigestOf(string line) => line.Split(": ")[1];
}
