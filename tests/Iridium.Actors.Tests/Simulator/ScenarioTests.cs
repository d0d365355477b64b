namespace Iridium.Actors.Tests.Simulator;

/// <summary>Runs the simulator's scenarios. A failure prints the command that repeats it.</summary>
public sealed class ScenarioTests
{
    [Trait("Category", "Long")]
    [Fact]
    public Task No_outcome_depends_on_passivation_or_a_crash() => PassAsync("--scenarios");

    [Fact, Trait("Category", "Long")]
    public Task No_outcome_depends_on_a_crash_after_any_commit() => PassAsync("--scenarios", "--every-commit");

    private static async Task PassAsync(params string[] arguments)
    {
        (int exitCode, string output) = await SimulatorProcess.RunAsync(arguments);

        Assert.True(exitCode == 0, output);
    }
}
