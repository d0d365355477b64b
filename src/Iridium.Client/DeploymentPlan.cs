using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Iridium.Palladium.Errors;
using static System.FormattableString;

namespace Iridium.Actors;

/// <summary>What deploying a version would do, as tried on copies of real instances.</summary>
public sealed record DeploymentPlan
{
    /// <summary>Keeps each list in the plan's text short enough to read before a deploy.</summary>
    private const int MaxShown = 10;

    /// <summary>The deployment's name.</summary>
    public required string Deployment { get; init; }

    /// <summary>The current version; 0 if the deployment is new.</summary>
    public required int FromVersion { get; init; }

    /// <summary>
    /// The version that would be created. It equals <see cref="FromVersion"/> if nothing has changed.
    /// </summary>
    public required int ToVersion { get; init; }

    /// <summary>The instances of the deployment that have not ended.</summary>
    public long Instances { get; init; }

    /// <summary>The instances whose copies were upgraded or rejected the upgrade.</summary>
    public long Tried { get; init; }

    /// <summary>The instances that were picked and not tried, because the plan ran out of time or could not.</summary>
    public long Untried { get; init; }

    /// <summary>The copies that rejected the upgrade.</summary>
    public long Rejected { get; init; }

    /// <summary>The tried instances in which a call or a task would go on waiting on old code.</summary>
    public long WaitingOnOldCode { get; init; }

    /// <summary>Those of them that a retry could move; see <c>RetryOptions.Waiting</c>.</summary>
    public long Movable { get; init; }

    /// <summary>The first 100 rejections.</summary>
    public ImmutableArray<UpgradeRejection> Rejections { get; init; } = [];

    /// <summary>
    /// Why the top-level code fails in a new instance, whatever its key; otherwise null. It is run until its first
    /// request to the host.
    /// </summary>
    public string? StartFailure { get; init; }

    /// <summary>What the upgrade changes, keeps and warns about.</summary>
    [JsonInclude]
    internal ImmutableArray<PlanItem> Items { get; init; } = [];

    /// <summary>The migrations that the current version does not have. A rollback does not undo them.</summary>
    public ImmutableArray<string> NewMigrations { get; init; } = [];

    /// <summary>The recent calls that were replayed on the new code.</summary>
    public long ReplayedCalls { get; init; }

    /// <summary>The replayed calls that failed on the current version, and succeed on the new one.</summary>
    public long FixedCalls { get; init; }

    /// <summary>
    /// The replayed calls that fail only on the new version, or that crash where the current version raises an
    /// exception of its own.
    /// </summary>
    public long NewlyFailingCalls { get; init; }

    /// <summary>The other replayed calls that had another result, or made other calls.</summary>
    public long ChangedCalls { get; init; }

    /// <summary>
    /// The newly failing calls, in up to 100 groups with one exception type and line, the largest first.
    /// </summary>
    public ImmutableArray<NewFailure> NewFailures { get; init; } = [];

    /// <summary>
    /// The first 100 places where the deployment's own modules read a name that is certainly undefined, each as an
    /// error message with its file and line.
    /// </summary>
    public ImmutableArray<string> UndefinedNames { get; init; } = [];

    /// <summary>The probable mistakes in the source, as the version would keep them. They reject no deploy.</summary>
    [JsonIgnore]
    public ImmutableArray<SourceError> Warnings { get; init; } = [];

    [JsonInclude, JsonPropertyName("warnings")]
    internal IReadOnlyList<SourceProblem> WarningsInJson
    {
        get => [.. Warnings.Select(SourceProblem.From)];
        init => Warnings = ImmutableArray.CreateRange(value.Select(warning => warning.ToError()));
    }

    /// <summary>One line for each warning that <see cref="UndefinedNames"/> does not already stand for.</summary>
    internal IEnumerable<string> WarningLines =>
        from warning in Warnings
        where warning.Kind != SourceErrorKind.NameError || UndefinedNames.IsEmpty
        select $"{warning.File}:{warning.Line}  {warning.Message}{(warning.Hint is null ? "" : $"; {warning.Hint}")}";

    /// <summary>The events that wait for the deployment. The new version's handlers would get them.</summary>
    public long WaitingEvents { get; init; }

    /// <summary>
    /// What both versions would have done with the logged events. It is <see langword="null"/> if neither has a
    /// handler, or if there is a <see cref="StartFailure"/>.
    /// </summary>
    public Backtest? Backtest { get; init; }

    /// <summary>
    /// Whether a call or a run is newly failing or a name is undefined, so that the deploy needs
    /// <see cref="DeployOptions.AllowFailures"/>.
    /// </summary>
    public bool HasFailures => NewlyFailingCalls > 0 || Backtest?.NewlyFailingRuns > 0 || !UndefinedNames.IsEmpty;

    /// <summary>
    /// Whether a copy rejected the upgrade or a new instance cannot start, so that the deploy needs
    /// <see cref="DeployOptions.Force"/>.
    /// </summary>
    public bool HasRejections => Rejected > 0 || StartFailure is not null;

    /// <summary>Up to 100 of the fixed and changed calls, covering as many functions as possible.</summary>
    [JsonInclude]
    internal ImmutableArray<ReplayDifference> Differences { get; init; } = [];

    /// <summary>The fuel that the plan used, which was charged to the tenant.</summary>
    public long Fuel { get; init; }

    /// <summary>
    /// Returns the plan as <c>iridium deploy</c> prints it. It contains values from programs, which are untrusted text.
    /// </summary>
    public string ToText() =>
        FromVersion == ToVersion
            ? $"{Deployment}: version {FromVersion} has this source already"
            : string.Join(
                '\n',
                [Headline(), .. FailureLines(), .. UpgradeLines(), .. ReplayLines(), .. BacktestLines()]
            );

    private string Headline()
    {
        if (FromVersion == 0)
            return $"{Deployment}: new deployment";
        string calls =
            ReplayedCalls == 0
                ? "no calls replayed"
                : Invariant(
                    $"calls: {FixedCalls:N0} fixed, {NewlyFailingCalls:N0} newly failing, {ChangedCalls:N0} changed"
                );
        string tried = Invariant($"tried on {Tried:N0} of {Instances:N0} instances");
        return $"{Deployment}: version {FromVersion} -> {ToVersion}, {tried}; {calls}";
    }

    private IEnumerable<string> FailureLines()
    {
        foreach (NewFailure failure in NewFailures.Take(MaxShown))
        {
            string error = $"{failure.Location}  {failure.Error}".TrimStart();
            string calls = failure.Calls == 1 ? "1 call:" : Invariant($"{failure.Calls:N0} calls, such as");
            yield return Line("failing", $"{error}\n{calls} {failure.Program}  {failure.Call}");
        }
        if (NewlyFailingCalls - NewFailures.Take(MaxShown).Sum(failure => failure.Calls) is > 0 and var unlisted)
            yield return Line("failing", $"{unlisted:N0} more");
        foreach (string name in UndefinedNames.Take(MaxShown))
            yield return Line("undefined", $"{name}");
        if (UndefinedNames.Length > MaxShown)
            yield return Line("undefined", $"{UndefinedNames.Length - MaxShown:N0} more");
        foreach (string warning in WarningLines)
            yield return Line("warning", $"{warning}");
    }

    private IEnumerable<string> UpgradeLines()
    {
        foreach (PlanItem item in Items)
            yield return Line(LabelOf(item.Kind), $"{item.Text}");
        if (WaitingEvents > 0)
            yield return Line(
                "waiting",
                $"{WaitingEvents:N0} {(WaitingEvents == 1 ? "event" : "events")}, for the new handlers"
            );
        var reasons = Rejections.GroupBy(rejection => rejection.Reason).Take(MaxShown).ToArray();
        foreach (IGrouping<string, UpgradeRejection> same in reasons)
        {
            string others = same.Count() > 1 ? $" and {same.Count() - 1} more" : "";
            yield return Line("rejected", $"{same.First().Program}{others}: {same.Key}");
        }
        if (Rejected - reasons.Sum(same => same.Count()) is > 0 and var unlisted)
            yield return Line("rejected", $"{unlisted:N0} more");
        if (StartFailure is not null)
            yield return Line("rejected", $"a new instance: {StartFailure}");
    }

    private IEnumerable<string> ReplayLines()
    {
        if (ReplayedCalls == 0)
            yield break;
        long different = FixedCalls + ChangedCalls;
        (long Count, string What)[] groups =
        [
            (ReplayedCalls - NewlyFailingCalls - different, "the same"),
            (NewlyFailingCalls, "newly failing"),
            (different, "different"),
        ];
        var counts = groups
            .Where(group => group.Count > 0)
            .Select(group => Invariant($"{group.Count:N0} {group.What}"));
        string calls = ReplayedCalls == 1 ? "call" : "calls";
        yield return Invariant($"Replayed {ReplayedCalls:N0} recent {calls}: {string.Join(", ", counts)}");
        foreach (ReplayDifference difference in Differences.Take(MaxShown))
            yield return $"  {difference.Program}  {difference.Call}  {difference.Description}";
    }

    private IEnumerable<string> BacktestLines()
    {
        if (Backtest is not { TotalSubjects: > 0 } backtest)
            yield break;
        yield return $"Backtest of {backtest.Coverage}";
        foreach (string row in TableLines(backtest.Compare(), "  "))
            yield return row;
        if (backtest.Compare(isAhead: true).Any())
            yield return string.Join(
                '\n',
                ["  if nothing else happens:", .. TableLines(backtest.Compare(isAhead: true), "    ")]
            );
        yield return Line("summary", $"{backtest.Summary}");
        foreach (
            BacktestDifference difference in backtest.Differences.Where(one => !one.Examples.IsEmpty).Take(MaxShown)
        )
        {
            string label = difference.Kind == DifferenceKind.Answer ? "answers" : "values";
            string name = $"{difference.Function} {difference.Parameter}".TrimEnd();
            yield return Line(label, $"{name}\n{string.Join('\n', difference.Examples)}");
        }
        if (backtest is { Current: not null, ChangedSubjects: [_, ..] changed })
        {
            string others = changed.Length > MaxShown ? Invariant($" and {changed.Length - MaxShown:N0} more") : "";
            yield return Line("differs", $"{string.Join(", ", changed.Take(MaxShown))}{others}");
        }
        foreach (BacktestFailure failure in backtest.Failures)
        {
            string error = $"{failure.Location}  {failure.Error}".TrimStart();
            string runs = failure.Runs == 1 ? "1 run, of" : Invariant($"{failure.Runs:N0} runs, such as one of");
            string excuse = failure.Excuse is null ? "" : $"; {failure.Excuse}";
            yield return Line(
                failure.Excuse is null ? "failing" : "warning",
                $"{error}\n{runs} {failure.Subject}{excuse}"
            );
        }
        foreach (string caveat in backtest.ListCaveats())
            yield return Line("note", $"{caveat}");
    }

    private static IEnumerable<string> TableLines(
        IEnumerable<(string Name, long? Current, long Draft)> rows,
        string indent
    )
    {
        int width = rows.Max(row => row.Name.Length);
        foreach ((string name, long? current, long draft) in rows)
        {
            string before = current is null || current == draft ? "" : Invariant($"{current:N0} -> ");
            yield return Invariant($"{indent}{name.PadRight(width)}  {before}{draft:N0}");
        }
    }

    private static string Line(string label, FormattableString text) =>
        $"  {label, -9} {Invariant(text).TrimEnd().Replace("\n", "\n            ", StringComparison.Ordinal)}";

    private static string LabelOf(PlanItemKind kind) =>
        kind == PlanItemKind.OldCode ? "old code" : kind.ToString().ToLowerInvariant();
}

/// <summary>One line of a plan.</summary>
/// <param name="Kind">What the line is about.</param>
/// <param name="Text">The names concerned, or a sentence.</param>
internal sealed record PlanItem(PlanItemKind Kind, string Text);

/// <summary>What a line of a plan is about.</summary>
internal enum PlanItemKind
{
    /// <summary>Functions, classes and constants that get a new definition or value.</summary>
    Changed = 0,

    /// <summary>Names that only the new version binds.</summary>
    New = 1,

    /// <summary>Names that the new version no longer binds.</summary>
    Removed = 2,

    /// <summary>Variables that keep their values.</summary>
    Kept = 3,

    /// <summary>Migrations that run.</summary>
    Migration = 4,

    /// <summary>Suspended code that continues on its old version.</summary>
    OldCode = 5,

    /// <summary>Something that is allowed, but may not be intended.</summary>
    Warning = 6,
}

/// <summary>Recent calls that would newly fail on the new version, with one exception type at one line.</summary>
public sealed record NewFailure
{
    /// <summary>The file and line, such as <c>shop.py:12</c>; empty if the failure has none.</summary>
    public required string Location { get; init; }

    /// <summary>The error of the first such call, such as <c>KeyError: 'tea'</c>.</summary>
    public required string Error { get; init; }

    /// <summary>How many of the replayed calls fail in this way.</summary>
    public required long Calls { get; init; }

    /// <summary>The instance of the first such call.</summary>
    public required string Program { get; init; }

    /// <summary>That call with its arguments, such as <c>price('tea')</c>.</summary>
    public required string Call { get; init; }
}
