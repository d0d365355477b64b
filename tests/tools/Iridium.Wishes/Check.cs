using Iridium.Palladium;
using Iridium.Testing;

namespace Iridium.Wishes;

/// <summary>Judges scripts by what they do in a wish's scenario, on a node of their own.</summary>
public static class Check
{
    /// <summary>Begins the difference of a script that the node has rejected.</summary>
    public const string NotDeployed = "not deployed";

    /// <returns>What differs from the wish. Nothing does if the scripts are right.</returns>
    public static async Task<IReadOnlyList<string>> RunAsync(Wish wish, IEnumerable<Script> scripts)
    {
        Line[] lines = [.. wish.Scenario.OrderBy(line => line.At)];
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(
            services => services.AddHelpdesk([wish]),
            startTime: lines[0].At.AddMinutes(-7)
        );
        IridiumTestClock clock = host.Clock;
        clock.RestTimeout = TimeSpan.FromMinutes(2);
        Desk desk = host.Services.GetDesks()[wish.Id];
        await desk.SetUpAsync();
        foreach (Script script in scripts)
        {
            try
            {
                await script.DeployAsync(desk.Tenant);
            }
            catch (Exception rejected) when (rejected is IridiumException or PythonException or ArgumentException)
            {
                return [$"{NotDeployed}: {script.Name}: {rejected.Message}"];
            }
        }
        try
        {
            foreach (Step step in lines.OfType<Step>())
            {
                await clock.AdvanceAsync(step.At - clock.UtcNow);
                await step.PlayAsync(desk);
            }
            await clock.AdvanceAsync(lines[^1].At + wish.Silence - clock.UtcNow);
        }
        // A script can reject a setting, or keep the node from coming to rest.
        catch (Exception stopped)
            when (stopped is IridiumException or PythonException or ArgumentException or TimeoutException)
        {
            return [$"the scenario stopped: {stopped.Message}"];
        }
        await foreach (RunDescription run in desk.Tenant.ListRunsAsync(new() { Status = RunStatus.Failed }))
            desk.Problems.Add($"{run.Function} failed for {run.Subject ?? run.EventType}: {run.Reason}");
        return [.. desk.Problems, .. Compare([.. lines.OfType<Expectation>()], desk.Effects)];
    }

    private static IEnumerable<string> Compare(List<Expectation> missing, IEnumerable<Effect> effects)
    {
        List<(DateTimeOffset At, string Text)> differences = [];
        foreach (Effect effect in effects)
        {
            if (missing.FindIndex(one => one.Accepts(effect)) is >= 0 and var index)
                missing.RemoveAt(index);
            else
                differences.Add((effect.At, $"unwanted {effect.Kind} {effect.Target} \"{effect.Text}\""));
        }
        differences.AddRange(missing.Select(one => (one.At, $"missing {one.Kind} {one.Target} {one.Description}")));
        return differences
            .OrderBy(one => one.At)
            .Select(one => $"{one.At.UtcDateTime:ddd MM-dd HH:mm} UTC  {one.Text.ReplaceLineEndings(" ")}");
    }
}
