using System.Globalization;
using Iridium.Actors.Runtime;
using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <summary>Sums up the upgrades of single copies as one plan.</summary>
internal sealed class PlanBuilder(Candidate candidate, long instances)
{
    private const int MaxListed = 100;

    /// <summary>Values can differ for each instance, so the entries of a kind have no natural bound.</summary>
    private const int MaxEntries = 40;

    private readonly Dictionary<PlanItemKind, OrderedDictionary<string, long>> _entries = [];
    private readonly OrderedDictionary<WaitingCode, long> _waiting = [];
    private readonly List<UpgradeRejection> _rejections = [];
    private readonly OrderedDictionary<string, List<ReplayDifference>> _differences = [];
    private (long Count, string First) _skipped;
    private long _tried;
    private long _rejected;
    private bool _hasTriedReplay;
    private long _replayed;
    private long _different;

    public long Instances => instances;

    public long Fuel { get; set; }

    public long Rejected => _rejected;

    public long FuelOfRejections { get; private set; }

    /// <inheritdoc cref="DeploymentPlan.StartFailure"/>
    public string? StartFailure { get; set; }

    /// <summary>Tries the upgrade on a copy of one instance, and replays this many of its calls.</summary>
    public void Try(UpgradeTrial trial, InstanceHistory history, int calls)
    {
        if (history.Latest is not { } latest)
            return;
        UpgradeOutcome? outcome = trial.Upgrade(latest.Snapshot, latest.Entries);
        if (outcome is null)
            Skip(history.Context.Id, "It is not waiting at a point where it can be upgraded.");
        else
            Add(history.Context.Id, outcome);
        if (
            outcome is not { Rejection: null }
            || calls == 0
            || history.Context.Template.ProgramKind != ProgramKind.Service
        )
            return;
        _hasTriedReplay |= history.Context.Template.IsDurable;
        InstanceHistory.Span recent = history.Recent(calls);
        Add(trial.ReplayCalls(recent.Snapshot, recent.Entries, calls));
        Add(PlanItemKind.Warning, trial.Warnings);
    }

    private void Add(ProgramId program, UpgradeOutcome outcome)
    {
        _tried++;
        if (outcome.Rejection is { } reason)
        {
            FuelOfRejections += outcome.Fuel;
            if (_rejected++ < MaxListed)
                _rejections.Add(new UpgradeRejection(program.Name, outcome.Version, reason));
            return;
        }
        UpgradeReport report = outcome.Report;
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

    private void Add((int Calls, List<ReplayDifference> Differences) replay)
    {
        (_replayed, _different) = (_replayed + replay.Calls, _different + replay.Differences.Count);
        foreach (ReplayDifference difference in replay.Differences)
        {
            string function = difference.Call.Split('(')[0];
            if (_differences.Count < MaxListed)
                _differences.TryAdd(function, []);
            if (_differences.GetValueOrDefault(function) is { Count: < MaxListed } same)
                same.Add(difference);
        }
    }

    public void Skip(ProgramId program, string reason) =>
        _skipped = (_skipped.Count + 1, _skipped.First ?? $"{program}: {reason}");

    public DeploymentPlan Build()
    {
        (Template previous, Template next) = (candidate.Previous?.Template ?? new Template(), candidate.Template);
        return new DeploymentPlan(next.Deployment, previous.Version, next.Version)
        {
            Instances = instances,
            Tried = _tried,
            Rejected = _rejected,
            StartFailure = StartFailure,
            Rejections = [.. _rejections],
            Items = [.. Items(), .. Warnings()],
            NewMigrations = previous.Version == 0 ? [] : [.. next.Migrations.Except(previous.Migrations)],
            ReplayedCalls = _replayed,
            DifferentCalls = _different,
            Fuel = Fuel,
            Differences =
            [
                .. _differences
                    .Values.SelectMany(same => same.Index())
                    .OrderBy(one => one.Index)
                    .Take(MaxListed)
                    .Select(one => one.Item),
            ],
        };
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private void Add(PlanItemKind kind, IEnumerable<string> texts)
    {
        if (!_entries.TryGetValue(kind, out OrderedDictionary<string, long>? entries))
            _entries.Add(kind, entries = []);
        // A new variable that starts from the key or a random number has another value in each instance; the first
        // stands for all.
        foreach (
            string text in texts
                .Select(text =>
                    kind == PlanItemKind.New
                        ? entries.Keys.FirstOrDefault(known => known.Split(" = ")[0] == text.Split(" = ")[0], text)
                        : text
                )
                .ToList()
        )
        {
            if (entries.Count < 100 * MaxEntries || entries.ContainsKey(text))
                entries[text] = entries.GetValueOrDefault(text) + 1;
        }
    }

    private IEnumerable<PlanItem> Items()
    {
        foreach (
            (PlanItemKind kind, OrderedDictionary<string, long> entries) in _entries.Where(one =>
                one.Key != PlanItemKind.Warning && one.Value.Count > 0
            )
        )
            yield return new PlanItem(
                kind,
                string.Join(", ", entries.Take(MaxEntries).Select(Counted))
                    + (entries.Count > MaxEntries ? Format($", and {entries.Count - MaxEntries:N0} more") : "")
            );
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
    }

    private IEnumerable<PlanItem> Warnings()
    {
        OrderedDictionary<string, long> entries = _entries.GetValueOrDefault(PlanItemKind.Warning) ?? [];
        List<string> warnings = [.. entries.Take(MaxEntries).Select(Counted)];
        if (entries.Count > MaxEntries)
            warnings.Add(Format($"and {entries.Count - MaxEntries:N0} more"));
        if (candidate.Template.RolledBackTo > 0)
        {
            warnings.AddRange(
                candidate
                    .Previous!.Template.Migrations.Except(candidate.Template.Migrations)
                    .Select(name =>
                        $"the rollback goes back past the migration {name}() and does not undo it; the earlier "
                        + $"code gets the migrated state"
                    )
            );
        }
        if (_hasTriedReplay && _replayed == 0)
            warnings.Add(
                "no call could be replayed, so changed results do not show here; the replay needs calls since "
                    + "an instance's latest upgrade"
            );
        if (_skipped.Count > 0)
            warnings.Add(Format($"{_skipped.Count:N0} of the picked instances could not be tried. {_skipped.First}"));
        return warnings.Select(warning => new PlanItem(PlanItemKind.Warning, warning));
    }

    /// <summary>
    /// Says so if an entry applies to only some instances, such as a table that some have changed and so keep.
    /// </summary>
    private string Counted(KeyValuePair<string, long> entry) =>
        entry.Value >= _tried - _rejected
            ? entry.Key
            : Format($"{entry.Key} (in {entry.Value:N0} of {_tried - _rejected:N0})");
}
