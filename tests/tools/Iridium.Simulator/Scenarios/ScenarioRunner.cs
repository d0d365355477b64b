using System.Diagnostics;

namespace Iridium.Simulator.Scenarios;

/// <summary>Runs scenarios undisturbed, with passivation, and with crashes after their commits.</summary>
internal sealed class ScenarioRunner
{
    /// <summary>The number of crashes that a scenario gets unless it gets all.</summary>
    private const int SampledCrashes = 2;

    private static readonly Crash[] Crashes = Enum.GetValues<Crash>();

    private int _runs;

    public required IReadOnlyList<Scenario> Scenarios { get; init; }

    /// <summary>Decides all latencies, and which commits are sampled.</summary>
    public required int Seed { get; init; }

    /// <summary>Whether each commit is followed by each kind of crash.</summary>
    public bool CrashesAfterEveryCommit { get; init; }

    /// <summary>The one run that each scenario gets; null for the whole series.</summary>
    public Disturbance? Only { get; init; }

    public bool PrintsTrace { get; init; }

    /// <returns>Whether all scenarios have passed.</returns>
    public async Task<bool> RunAsync()
    {
        var clock = Stopwatch.StartNew();
        int failures = 0;
        foreach (Scenario scenario in Scenarios)
        {
            bool hasPassed = Only is null ? await RunSeriesAsync(scenario) : await RunAsync(scenario, Only) is not null;
            failures += hasPassed ? 0 : 1;
        }
        Console.WriteLine(
            $"{clock.Elapsed:h\\:mm\\:ss}  {Scenarios.Count} scenarios, {_runs:N0} runs, {failures} failed"
        );
        return failures == 0;
    }

    /// <summary>Stops at the first failure.</summary>
    private async Task<bool> RunSeriesAsync(Scenario scenario)
    {
        var clock = Stopwatch.StartNew();
        if (await RunAsync(scenario, new Disturbance()) is not { } commits)
            return false;
        Disturbance[] disturbances = scenario.IsDisturbed
            ? [new() { Passivates = true }, .. ChooseCrashes(scenario, commits)]
            : [];
        foreach (Disturbance disturbance in disturbances)
        {
            if (await RunAsync(scenario, disturbance) is null)
                return false;
        }
        Console.WriteLine(
            $"{scenario.Name}: {commits} commits, {disturbances.Length + 1} runs, {clock.Elapsed.TotalSeconds:0.0} s"
        );
        return true;
    }

    private IEnumerable<Disturbance> ChooseCrashes(Scenario scenario, int commits)
    {
        if (CrashesAfterEveryCommit)
        {
            return from commit in Enumerable.Range(1, commits)
                from crash in Crashes
                select new Disturbance { CrashAfter = commit, Crash = crash };
        }
        var random = new Random(Seed + scenario.Name.Sum(letter => letter));
        double offset = random.NextDouble();
        int firstKind = random.Next(Crashes.Length);
        return from index in Enumerable.Range(0, SampledCrashes)
            select new Disturbance
            {
                CrashAfter = 1 + (int)((index + offset) * commits / SampledCrashes),
                Crash = Crashes[(firstKind + index) % Crashes.Length],
            };
    }

    /// <returns>The number of commits; null if the run has failed.</returns>
    private async Task<int?> RunAsync(Scenario scenario, Disturbance disturbance)
    {
        using var run = new ScenarioRun(scenario, disturbance, Seed);
        await run.RunAsync();
        _runs++;
        foreach (string line in PrintsTrace ? run.World.Log.AllLines : [])
            Console.WriteLine(line);
        if (run.World.Log.Failure is not { } failure)
            return run.Commits;
        Console.WriteLine($"The scenario {scenario.Name} has failed. {failure}");
        Console.WriteLine(
            "Repeat it, with everything that happens: "
                + $"scripts/dev/simulate --scenario {scenario.Name}{disturbance.ToOptions()} --seed {Seed} --trace"
        );
        return null;
    }
}
