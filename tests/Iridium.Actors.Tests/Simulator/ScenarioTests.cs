namespace Iridium.Actors.Tests.Simulator;

/// <summary>Runs the simulator's scenarios. A failure prints the command that repeats it.</summary>
public sealed class ScenarioTests
{
    [Fact, Trait("Category", "Long")]
    public async Task No_outcome_depends_on_a_crash_after_any_commit()
    {
        (int exitCode, string output) = await SimulatorProcess.RunAsync(["--scenarios", "--every-commit"]);

        Assert.True(exitCode == 0, output);
    }
}
