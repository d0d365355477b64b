using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Schedules;

/// <summary>
/// Collects the schedules that the top-level code of two versions sets during an upgrade, and decides from their
/// difference what becomes of the program's own.
/// </summary>
/// <param name="schedule">The program's timers, which this class does not change.</param>
internal sealed class TopLevelSchedules(Schedule schedule)
{
    private readonly Declarations _old = new(),
        _new = new();

    /// <summary>The numbers of the schedules that the program does not have, by identity.</summary>
    private readonly Dictionary<string, long> _numbers = [];

    /// <summary>The schedules of one version.</summary>
    private sealed class Declarations
    {
        public SortedDictionary<long, ScheduledCall> ByNumber { get; } = [];

        /// <summary>How many of them the program does not have.</summary>
        public int Added { get; set; }

        /// <summary>What they take beyond the program's schedules that they would replace.</summary>
        public long AddedBytes { get; set; }
    }

    /// <summary>
    /// Returns the same number for a schedule in both versions, so that a variable which holds it does not seem to have
    /// changed.
    /// </summary>
    public long NumberOf(ScheduledCall timer, Func<long> allocate)
    {
        if (schedule.FindSchedule(timer.Recurrence) is { } existing)
            return existing.Number;
        if (!_numbers.TryGetValue(timer.Recurrence.Identity, out long number))
        {
            number = allocate();
            _numbers[timer.Recurrence.Identity] = number;
        }
        return number;
    }

    /// <returns>False if the program would have too many timers with it, or too large ones.</returns>
    public bool TryAdd(ScheduledCall timer, UpgradeStep step, int maxTimers)
    {
        Declarations version = Of(step);
        ScheduledCall? replaced = version.ByNumber.GetValueOrDefault(timer.Number)
            ?? schedule.FindSchedule(timer.Recurrence);
        int added = version.Added + (replaced is null ? 1 : 0);
        long bytes = version.AddedBytes + timer.Call.Size - (replaced?.Call.Size ?? 0);
        bool grows = added > version.Added || bytes > version.AddedBytes;
        if (grows && (schedule.TimerCount + added > maxTimers || schedule.Bytes + bytes > Schedule.MaxBytes))
            return false;
        version.Added = added;
        version.AddedBytes = bytes;
        version.ByNumber[timer.Number] = timer;
        return true;
    }

    public bool Cancel(long number, UpgradeStep step) => Of(step).ByNumber.Remove(number);

    /// <summary>
    /// A schedule that both versions set alike is left as the program has it, which may have cancelled or replaced it.
    /// </summary>
    /// <param name="isInSource">As in <see cref="IUpgradeHost.MergeSchedules"/>.</param>
    /// <param name="set">Receives the schedules to add, or to put in place of those with their numbers.</param>
    /// <param name="remove">Receives the schedules to remove.</param>
    public void Merge(
        Func<MissingSchedule, bool> isInSource,
        ReportBuilder report,
        Action<ScheduledCall> set,
        Action<ScheduledCall> remove
    )
    {
        foreach (ScheduledCall timer in _new.ByNumber.Values)
        {
            ScheduledCall? existing = schedule.FindSchedule(timer.Recurrence);
            if (AreAlike(_old.ByNumber.GetValueOrDefault(timer.Number), timer) || AreAlike(existing, timer))
                continue;
            set(timer);
            if (existing is null)
                report.Added.Add($"{NameOf(timer)} ({RuleOf(timer)})");
            else
                report.Changed.Add($"{NameOf(timer)} ({RuleOf(existing)} -> {RuleOf(timer)})");
        }
        foreach (ScheduledCall timer in schedule.Timers)
        {
            if (timer.Recurrence is not { IsTopLevel: true } rule || _new.ByNumber.ContainsKey(timer.Number))
                continue;
            bool wasSetAgain = _old.ByNumber.ContainsKey(timer.Number);
            if (isInSource(new MissingSchedule(timer.Call.Function, rule.HasName ? rule.Name : null, wasSetAgain)))
                continue;
            remove(timer);
            report.Removed.Add($"{NameOf(timer)} ({RuleOf(timer)})");
        }
    }

    private static bool AreAlike(ScheduledCall? one, ScheduledCall other) =>
        one is not null
        && one.Recurrence.HasSameTimes(other.Recurrence)
        && (one.Program, one.Call.Function, one.Call.Overlap)
            == (other.Program, other.Call.Function, other.Call.Overlap)
        && one.Call.Arguments.Equals(other.Call.Arguments);

    private static string NameOf(ScheduledCall timer) =>
        $"schedule {(timer.Recurrence.HasName ? $"'{timer.Recurrence.Name}' " : "")}for {timer.Call.Function}()";

    private static string RuleOf(ScheduledCall timer) =>
        timer.Recurrence.Times.ToText()
        + ((Overlap)timer.Call.Overlap) switch
        {
            Overlap.Queue => ", overlap queue",
            Overlap.Allow => ", overlap allow",
            _ => "",
        };

    private Declarations Of(UpgradeStep step) => step == UpgradeStep.TopLevel ? _new : _old;
}
