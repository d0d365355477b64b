using System.Globalization;
using Iridium.Actors.Features.Batches;
using Iridium.Actors.Features.Schedules;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Runtime.Deployments;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Sums up the upgrades of single copies as one plan.</summary>
internal sealed class PlanBuilder(Candidate candidate, long instances)
{
    /// <summary>A plan of all instances counts every finding, but lists only these examples.</summary>
    private const int MaxListed = 100;

    /// <summary>Values can differ for each instance, so the entries of a kind have no natural bound.</summary>
    private const int MaxEntries = 40;

    private readonly Dictionary<PlanItemKind, OrderedDictionary<string, Entry>> _entries = [];
    private readonly OrderedDictionary<WaitingCode, long> _waiting = [];
    private readonly List<UpgradeRejection> _rejections = [];
    private readonly OrderedDictionary<string, List<ReplayDifference>> _differences = [];
    private readonly OrderedDictionary<(string Type, string Location), NewFailure> _failures = [];
    private (long Count, string First) _skipped;
    private (long Count, string First) _immovable;
    private long _waitingOnOldCode;
    private long _tried;
    private bool _hasTriedReplay;
    private long _replayed;
    private long _fixed;
    private long _failing;
    private long _changed;

    public long Instances => instances;

    public long Fuel { get; private set; }

    public long Rejected { get; private set; }

    public long FuelOfRejections { get; private set; }

    /// <inheritdoc cref="DeploymentPlan.StartFailure"/>
    public string? StartFailure { get; private set; }

    /// <summary>The picked instances that were left out because the plan's time had run out.</summary>
    public long Unreached { get; set; }

    /// <inheritdoc cref="DeploymentPlan.WaitingEvents"/>
    public long WaitingEvents { get; set; }

    /// <inheritdoc cref="ScheduleTable.ListBlockedAsync"/>
    public List<(Handler Schedule, UnfinishedOccurrence Run)> BlockedSchedules { get; set; } = [];

    public void Add(StartTried tried)
    {
        Fuel += tried.Fuel;
        StartFailure = tried.Failure;
    }

    /// <summary>Adds the trial of one instance.</summary>
    public void Add(ProgramId program, UpgradeTried tried)
    {
        Fuel += tried.Fuel;
        if (tried.Rejection is { } reason)
            Reject(program, reason, Math.Clamp(tried.UpgradeFuel, 0, tried.Fuel));
        else if (tried.Report is { } report)
            Add(report);
        else
            Skip(program, "It is not waiting at a point where it can be upgraded.");
        if (tried.WaitsOnOldCode)
            _waitingOnOldCode++;
        if (tried is { WaitsOnOldCode: true, Obstacle: { } obstacle })
            _immovable = (_immovable.Count + 1, _immovable.First ?? $"{program}: {BatchActions.Shorten(obstacle)}");
        if (tried.Replay is not { } replay)
            return;
        _hasTriedReplay = true;
        Add(replay);
        Add(PlanItemKind.Warning, tried.Warnings);
    }

    private void Reject(ProgramId program, string reason, long fuel)
    {
        _tried++;
        Rejected++;
        FuelOfRejections += fuel;
        if (_rejections.Count < MaxListed)
            _rejections.Add(new UpgradeRejection(program.Name, candidate.Template.Version, reason));
    }

    private void Add(UpgradeReport report)
    {
        _tried++;
        Add(PlanItemKind.Changed, report.Changed);
        Add(PlanItemKind.New, report.Added.Except(report.Migrations.Select(name => $"{name}()")));
        Add(PlanItemKind.Removed, report.Removed);
        // Most variables of imported modules are the internals of libraries.
        Add(
            PlanItemKind.Kept,
            report.Kept.Select(name => name.Contains('.') ? $"{name.Split('.')[0]}.*" : name).Distinct()
        );
        Add(PlanItemKind.Migration, report.Migrations.Select(name => $"{name}()"));
        Add(PlanItemKind.Warning, report.Warnings);
        foreach (WaitingCode place in report.OldCode.Distinct())
            _waiting[place] = _waiting.GetValueOrDefault(place) + 1;
    }

    private void Add(ReplayResult replay)
    {
        _replayed += replay.Calls;
        foreach ((_, ReplayDifference difference, Failed? failure) in replay.Findings)
        {
            if (failure is null)
                Add(difference);
            else
                Add(difference, failure);
        }
    }

    private void Add(ReplayDifference difference)
    {
        if (difference.IsFixed)
            _fixed++;
        else
            _changed++;
        string function = difference.Call.Split('(')[0];
        if (_differences.Count < MaxListed)
            _differences.TryAdd(function, []);
        if (_differences.GetValueOrDefault(function) is { Count: < MaxListed } same)
            same.Add(difference);
    }

    private void Add(ReplayDifference example, Failed failure)
    {
        _failing++;
        string location = ReplayFinding.LocationOf(failure);
        // A failure without a line, such as that of a removed function, is told apart by its message.
        (string, string) key = (location.Length > 0 ? failure.Type : example.Description, location);
        if (_failures.TryGetValue(key, out NewFailure? known))
            _failures[key] = known with { Calls = known.Calls + 1 };
        else if (_failures.Count < MaxListed)
            _failures[key] = new NewFailure
            {
                Location = location,
                Error = example.Description,
                Calls = 1,
                Program = example.Program,
                Call = example.Call,
            };
    }

    public void Skip(ProgramId program, string reason) =>
        _skipped = (_skipped.Count + 1, _skipped.First ?? $"{program}: {reason}");

    public DeploymentPlan Build()
    {
        Template previous = candidate.Previous?.Template ?? new Template();
        Template next = candidate.Template;

        // The functions take turns, so that one with many differences does not hide the others.
        var interleaved = _differences.Values.SelectMany(same => same.Index()).OrderBy(one => one.Index);
        return new DeploymentPlan
        {
            Deployment = next.Deployment,
            FromVersion = previous.Version,
            ToVersion = next.Version,
            Instances = instances,
            Tried = _tried,
            Untried = Unreached + _skipped.Count,
            Rejected = Rejected,
            WaitingEvents = WaitingEvents,
            WaitingOnOldCode = _waitingOnOldCode,
            Movable = _waitingOnOldCode - _immovable.Count,
            StartFailure = StartFailure,
            Rejections = [.. _rejections],
            Items = [.. Items(), .. Warnings()],
            Warnings = StoredWarning.In(candidate.Template),
            NewMigrations = previous.Version == 0 ? [] : [.. next.Migrations.Except(previous.Migrations)],
            ReplayedCalls = _replayed,
            FixedCalls = _fixed,
            NewlyFailingCalls = _failing,
            ChangedCalls = _changed,
            NewFailures = [.. _failures.Values.OrderByDescending(failure => failure.Calls)],
            Fuel = Fuel,
            Differences = [.. interleaved.Take(MaxListed).Select(one => one.Item)],
        };
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private void Add(PlanItemKind kind, IEnumerable<string> texts)
    {
        if (!_entries.TryGetValue(kind, out OrderedDictionary<string, Entry>? entries))
            _entries.Add(kind, entries = []);
        foreach (string text in texts)
        {
            // A new variable that starts from the key or a random number has another value in each instance; the first
            // stands for all.
            string key = kind == PlanItemKind.New ? text.Split(" = ", 2)[0] : text;
            if (entries.TryGetValue(key, out Entry known))
                entries[key] = known with { Count = known.Count + 1 };
            else if (entries.Count < 100 * MaxEntries)
                entries.Add(key, new Entry(text, 1));
        }
    }

    private IEnumerable<PlanItem> Items()
    {
        var listed = _entries.Where(one => one.Key != PlanItemKind.Warning && one.Value.Count > 0);
        foreach ((PlanItemKind kind, OrderedDictionary<string, Entry> entries) in listed)
            yield return new PlanItem(kind, string.Join(", ", Describe(entries)));
        foreach ((WaitingCode place, long count) in _waiting.OrderByDescending(one => one.Value).Take(MaxEntries))
        {
            string where =
                $"{(place.Function == "<module>" ? "the top-level code" : $"{place.Function}()")} at line {place.Line}";
            yield return new PlanItem(
                PlanItemKind.OldCode,
                count == 1
                    ? $"1 instance is waiting in {where}; it finishes it on version {place.Version}"
                    : Format($"{count:N0} instances are waiting in {where}; they finish it on version {place.Version}")
            );
        }
        if (_waitingOnOldCode == 0)
            yield break;
        long movable = _waitingOnOldCode - _immovable.Count;
        string verb = _waitingOnOldCode == 1 ? "waits" : "wait";
        yield return new PlanItem(
            PlanItemKind.OldCode,
            Format($"{_waitingOnOldCode:N0} of {_tried:N0} {verb} on old code, and a retry can move {movable:N0}")
                + (movable > 0 ? $": `iridium retry {candidate.Template.Deployment} --waiting`" : "")
        );
        if (_immovable.Count > 0)
            yield return new PlanItem(PlanItemKind.OldCode, $"a retry cannot move {_immovable.First}");
    }

    private List<string> Describe(OrderedDictionary<string, Entry> entries)
    {
        List<string> texts = [.. entries.Values.Take(MaxEntries).Select(Counted)];
        return entries.Count > MaxEntries ? [.. texts, Format($"and {entries.Count - MaxEntries:N0} more")] : texts;
    }

    private IEnumerable<PlanItem> Warnings()
    {
        List<string> warnings = Describe(_entries.GetValueOrDefault(PlanItemKind.Warning) ?? []);
        if (candidate.Template.RolledBackTo > 0)
        {
            foreach (string name in candidate.Previous!.Template.Migrations.Except(candidate.Template.Migrations))
                warnings.Add(
                    $"the rollback goes back past the migration {name}() and does not undo it; the earlier "
                        + $"code gets the migrated state"
                );
        }
        warnings.AddRange(DescribeReplacedHandlers());
        foreach ((Handler schedule, UnfinishedOccurrence blocking) in BlockedSchedules)
            warnings.Add(
                $"the waiting run {blocking.Run} blocks the schedule of {schedule.Function}(), whose occurrences are "
                    + $"{(schedule.Kind == HandlerKind.Serial ? "queued" : "skipped")} until it ends; this deploy does "
                    + $"not end it, but `iridium terminate {blocking.Program}` does"
            );
        if (_hasTriedReplay && _replayed == 0 && !candidate.HasHandlers)
            warnings.Add(
                "no call could be replayed, so changed results do not show here; the replay needs calls since "
                    + "an instance's latest upgrade, retry or restore"
            );
        if (_skipped.Count > 0)
            warnings.Add(Format($"{_skipped.Count:N0} of the picked instances could not be tried. {_skipped.First}"));
        if (Unreached > 0)
        {
            warnings.Add(
                Format($"the plan ran out of time, and did not try {Unreached:N0} of the picked instances; ")
                    + "a plan of all instances (--all) has no time limit"
            );
        }
        return warnings.Select(warning => new PlanItem(PlanItemKind.Warning, warning));
    }

    /// <summary>A waiting event follows a handler by its name or by its form, so one of the two must stay.</summary>
    private IEnumerable<string> DescribeReplacedHandlers()
    {
        Handler[] before = candidate.Previous?.Template.ParsedHandlers ?? [];
        Handler[] after = candidate.Template.ParsedHandlers;
        IEnumerable<string> warnings =
            from gone in Missing(before, after)
            let heirs = Missing(after, before).Where(added => Covers(added, gone) || Covers(gone, added)).ToArray()
            where heirs.Length > 0 && heirs.All(added => FormOf(added) != FormOf(gone))
            select $"the {FormOf(gone)} handler {gone.Function}() becomes the {FormOf(heirs[0])} handler "
                + $"{heirs[0].Function}(); it changes both its name and its form, so an event that is waiting can miss "
                + "it; change one of the two in each deploy";
        return warnings.Distinct();

        static IEnumerable<Handler> Missing(Handler[] some, Handler[] others) =>
            some.Where(one => others.All(other => other.Function != one.Function));

        static bool Covers(Handler one, Handler other) => EventNames.Matches(one.Pattern, other.Pattern);

        static string FormOf(Handler handler) => handler.Kind == HandlerKind.Own ? "plain" : "per-subject";
    }

    /// <summary>
    /// Says so if an entry applies to only some instances, such as a table that some have changed and so keep.
    /// </summary>
    private string Counted(Entry entry) =>
        entry.Count >= _tried - Rejected
            ? entry.Text
            : Format($"{entry.Text} (in {entry.Count:N0} of {_tried - Rejected:N0})");

    private readonly record struct Entry(string Text, long Count);
}
