using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Palladium.Upgrades;

/// <summary>Warns about timers, messages and tasks that the new top-level code adds, because existing programs do not get them.</summary>
internal sealed class EffectReview(ReportBuilder report)
{
    private const string Advice = "existing instances do not get it, unless a @migration does the same";

    private readonly HashSet<string> _old = [], _new = [];

    public void Observe(HostCallRequest request, UpgradeStep step)
    {
        string? effect = request switch
        {
            HostCallRequest.Send send => $"a timer or message for {send.Function}()",
            HostCallRequest.Watch watch => $"a watch for {watch.Function}()",
            _ => null,
        };
        if (effect is not null && step != UpgradeStep.Migration) (step == UpgradeStep.TopLevel ? _new : _old).Add(effect);
    }

    /// <summary>Also drops the tasks of the new top-level code.</summary>
    public void CompareTopLevels(Machine fresh, Machine baseline)
    {
        foreach (string effect in _new.Except(_old)) report.Warnings.Add($"the top-level code now creates {effect}; {Advice}");
        var loop = new ProgramLoop(fresh);
        if (CountTasks(loop) > CountTasks(new ProgramLoop(baseline))) report.Warnings.Add($"the top-level code now creates a task; {Advice}");
        loop.DropAll();
    }

    public static int CountTasks(ProgramLoop loop) => (loop.Instance?.GetAttribute("_tasks").Ref as Vm.Values.DictObject)?.Count ?? 0;
}
