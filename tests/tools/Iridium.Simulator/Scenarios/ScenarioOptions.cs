using System.CommandLine;

namespace Iridium.Simulator.Scenarios;

/// <summary>The options of the command line that run scenarios instead of random workloads.</summary>
internal sealed class ScenarioOptions
{
    private readonly Option<bool> _all = new("--scenarios")
    {
        Description = "Runs each scenario undisturbed, with passivation, and with crashes after some of its commits.",
    };
    private readonly Option<string> _name = new("--scenario")
    {
        Description = "Runs one scenario once, or with --every-commit its whole series.",
        HelpName = "name",
    };
    private readonly Option<bool> _everyCommit = new("--every-commit")
    {
        Description = "Tries each kind of crash after each commit of a scenario.",
    };
    private readonly Option<int?> _crashAfter = new("--crash-after")
    {
        Description = "The commit of the scenario, from 1, that a crash follows.",
    };
    private readonly Option<Crash> _crash = new("--crash")
    {
        Description = "What --crash-after ends.",
        DefaultValueFactory = _ => Crash.Node,
    };
    private readonly Option<bool> _passivate = new("--passivate")
    {
        Description = "Passivates the programs of the scenario whenever that is possible.",
    };

    public ScenarioOptions(Command command)
    {
        _name.AcceptOnlyFromAmong([.. Scenario.All.Select(scenario => scenario.Name)]);
        foreach (Option option in new Option[] { _all, _name, _everyCommit, _crashAfter, _crash, _passivate })
            command.Add(option);
    }

    /// <returns>Null if the command line asks for no scenario.</returns>
    public ScenarioRunner? CreateRunner(ParseResult parsed, int? seed, bool printsTrace)
    {
        string? name = parsed.GetValue(_name);
        bool isEveryCommit = parsed.GetValue(_everyCommit);
        var disturbance = new Disturbance
        {
            CrashAfter = parsed.GetValue(_crashAfter),
            Crash = parsed.GetValue(_crash),
            Passivates = parsed.GetValue(_passivate),
        };
        bool isDisturbanceGiven = disturbance.CrashAfter is not null || disturbance.Passivates;
        if (name is null && !parsed.GetValue(_all) && !isEveryCommit && !isDisturbanceGiven)
            return null;
        return new ScenarioRunner
        {
            Scenarios = [.. Scenario.All.Where(scenario => name is null || scenario.Name == name)],
            Seed = seed ?? 1,
            CrashesAfterEveryCommit = isEveryCommit,
            Only = isDisturbanceGiven || (name is not null && !isEveryCommit) ? disturbance : null,
            PrintsTrace = printsTrace,
        };
    }
}
