using Iridium.Palladium.Analysis;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Warns where the new version would set other timers, watches or tasks than a program has, because it keeps those that
/// it has.
/// </summary>
internal sealed class EffectReview(ReportBuilder report)
{
    private const string Advice = "existing instances do not get it, unless a @migration does the same";

    private readonly HashSet<Effect> _old = [],
        _new = [];

    /// <param name="Details">Its delay, or the program that it watches.</param>
    private sealed record Effect(string Kind, string Function, string Details)
    {
        public override string ToString() => $"{Kind} for {Function}()";
    }

    public void Observe(HostCallRequest request, UpgradeStep step)
    {
        Effect? effect = request switch
        {
            HostCallRequest.Send { Schedule: null } send => new Effect(
                send.ReturnsTimer ? "a timer" : "a message",
                send.Function,
                $"{send.Delay.TotalSeconds:F0}"
            ),
            HostCallRequest.Publish publish => new Effect("an event", publish.Type, publish.Subject ?? ""),
            HostCallRequest.Link link => new Effect("a link", link.Function, link.Program ?? ""),
            HostCallRequest.Watch watch => new Effect("a watch", watch.Function, watch.Watched),
            _ => null,
        };
        if (effect is not null && step != UpgradeStep.Migration)
            (step == UpgradeStep.TopLevel ? _new : _old).Add(effect);
    }

    /// <summary>Also drops the tasks of the new top-level code.</summary>
    public void CompareTopLevels(PythonMachine fresh, PythonMachine baseline)
    {
        HashSet<(string, string)> had = [.. _old.Select(old => (old.Kind, old.Function))];
        foreach (Effect effect in _new.Except(_old))
        {
            report.Warnings.Add(
                had.Contains((effect.Kind, effect.Function))
                    ? $"the top-level code sets {effect} differently; existing instances keep theirs, unless a "
                        + $"@migration replaces it"
                    : $"the top-level code now creates {effect}; {Advice}"
            );
        }
        var loop = new ProgramLoop(fresh);
        if (loop.TaskCount > new ProgramLoop(baseline).TaskCount)
            report.Warnings.Add($"the top-level code now creates a task; {Advice}");
        loop.DropAll();
    }

    /// <param name="calls">The calls that the program held before its migrations, and still holds.</param>
    /// <param name="link">The two versions.</param>
    /// <param name="changedConstants">Their slots.</param>
    public void ReviewTimers(IEnumerable<HeldCall> calls, UpgradeLink link, HashSet<int> changedConstants)
    {
        IEnumerable<HeldCall> timers = calls.Where(call => call.Kind is "a timer" or "a schedule");
        foreach ((string kind, string function, _) in timers.DistinctBy(call => (call.Kind, call.Function)))
        {
            TimerSite[] before = [.. link.Old.TimerSites[function]],
                after = [.. link.New.TimerSites[function]];
            int constant = after
                .OrderByDescending(site => site.Reads.Count)
                .DistinctBy(site => site.Reads.Array)
                .SelectMany(site => site.Reads)
                .FirstOrDefault(changedConstants.Contains, -1);
            bool wasSet = before.Length > 0 || _old.Any(effect => effect.Function == function);
            string? change =
                wasSet && after.Length == 0 && !_new.Any(effect => effect.Function == function)
                    ? "the new version sets none"
                : before.Select(site => site.Code).Except(after.Select(site => site.Code)).Any()
                    ? "the code that sets it changed"
                : constant >= 0 ? $"`{report.NameOf(constant)}` changed"
                : null;
            if (change is not null)
                report.Warnings.Add(
                    $"{kind} for {function}() is pending and keeps its time and arguments, although {change}"
                );
        }
    }
}
