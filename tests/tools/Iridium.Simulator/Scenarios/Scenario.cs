namespace Iridium.Simulator.Scenarios;

/// <summary>Something that a user does with a program, and whose outcome no crash or passivation may change.</summary>
/// <remarks>
/// A crash can stop a program for half a minute, so an outcome must not depend on whether a timer or a request comes
/// first. A program is passivated only if its next timer is more than six seconds away. To add a scenario, write a
/// method and list it in its class.
/// </remarks>
/// <param name="PlayAsync">Returns the parts of the outcome.</param>
/// <param name="Expected">The parts of the outcome, separated by <c>|</c>.</param>
internal sealed record Scenario(string Name, Func<ScenarioRun, Task<string[]>> PlayAsync, string Expected)
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        .. ServiceScenarios.All,
        .. ScriptScenarios.All,
        .. WorkflowScenarios.All,
        .. UpgradeScenarios.All,
        .. RetryScenarios.All,
        .. EventScenarios.All,
        .. OrderScenarios.All,
        .. OutageScenarios.All,
        .. ScaleScenarios.All,
        .. UpkeepScenarios.All,
        .. ParkingScenarios.All,
    ];

    /// <summary>Whether it also runs with passivation and crashes. One that counts work does not.</summary>
    public bool IsDisturbed { get; init; } = true;

    /// <summary>Changes the options of all nodes.</summary>
    public Action<IridiumOptions>? Configure { get; init; }
}
