using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace Iridium.Actors;

/// <summary>What deploying a version would do, as tried on copies of real instances.</summary>
/// <param name="Deployment">The deployment's name.</param>
/// <param name="FromVersion">The current version; 0 if the deployment is new.</param>
/// <param name="ToVersion">
/// The version that would be created. It equals <paramref name="FromVersion"/> if nothing has changed.
/// </param>
public sealed record DeploymentPlan(string Deployment, int FromVersion, int ToVersion)
{
    private const int MaxShown = 10;

    /// <summary>The instances of the deployment that have not ended.</summary>
    public long Instances { get; init; }

    /// <summary>The instances whose copies were upgraded or rejected the upgrade.</summary>
    public long Tried { get; init; }

    /// <summary>The copies that rejected the upgrade.</summary>
    public long Rejected { get; init; }

    /// <summary>The first 100 rejections.</summary>
    public ImmutableArray<UpgradeRejection> Rejections { get; init; } = [];

    /// <summary>
    /// Why the top-level code fails in a new instance, whatever its key; otherwise null. It is run until its first
    /// request to the host.
    /// </summary>
    public string? StartFailure { get; init; }

    /// <summary>What the upgrade changes, keeps and warns about.</summary>
    public ImmutableArray<PlanItem> Items { get; init; } = [];

    /// <summary>The migrations that the current version does not have. A rollback does not undo them.</summary>
    public ImmutableArray<string> NewMigrations { get; init; } = [];

    /// <summary>The recent calls that were replayed on the new code.</summary>
    public long ReplayedCalls { get; init; }

    /// <summary>The replayed calls that had another result, or made other calls.</summary>
    public long DifferentCalls { get; init; }

    /// <summary>Up to 100 of the calls that differed, covering as many functions as possible.</summary>
    public ImmutableArray<ReplayDifference> Differences { get; init; } = [];

    /// <summary>The fuel that the plan used, which was charged to the tenant.</summary>
    public long Fuel { get; init; }

    /// <summary>
    /// Returns the plan as <c>iridium deploy</c> prints it. It contains values from programs, which are untrusted text.
    /// </summary>
    public string ToText()
    {
        if (FromVersion == ToVersion)
            return $"{Deployment}: version {FromVersion} has this source already";
        CultureInfo culture = CultureInfo.InvariantCulture;
        var text = new StringBuilder(
            FromVersion == 0
                ? $"{Deployment}: new deployment"
                : string.Create(
                    culture,
                    $"{Deployment}: version {FromVersion} -> {ToVersion}, tried on {Tried:N0} of "
                        + $"{Instances:N0} instances"
                )
        );
        foreach (PlanItem item in Items)
            text.Append(culture, $"\n  {LabelOf(item.Kind), -9} {Indent(item.Text)}");
        IGrouping<string, UpgradeRejection>[] reasons =
        [
            .. Rejections.GroupBy(rejection => rejection.Reason).Take(MaxShown),
        ];
        foreach (IGrouping<string, UpgradeRejection> same in reasons)
        {
            string others = same.Count() > 1 ? $" and {same.Count() - 1} more" : "";
            text.Append(culture, $"\n  {"rejected", -9} {same.First().Program}{others}: {Indent(same.Key)}");
        }
        if (Rejected - reasons.Sum(same => same.Count()) is > 0 and var unlisted)
            text.Append(culture, $"\n  {"rejected", -9} {unlisted:N0} more");
        if (StartFailure is not null)
            text.Append(culture, $"\n  {"rejected", -9} a new instance: {Indent(StartFailure)}");
        if (ReplayedCalls == 0)
            return text.ToString();
        string?[] counts =
        [
            ReplayedCalls > DifferentCalls
                ? string.Create(culture, $"{ReplayedCalls - DifferentCalls:N0} the same")
                : null,
            DifferentCalls > 0 ? string.Create(culture, $"{DifferentCalls:N0} different") : null,
        ];
        text.Append(
            culture,
            $"\nReplayed {ReplayedCalls:N0} recent {(ReplayedCalls == 1 ? "call" : "calls")}: {string.Join(", ", counts.OfType<string>())}"
        );
        foreach (ReplayDifference difference in Differences.Take(MaxShown))
            text.Append(culture, $"\n  {difference.Program}  {difference.Call}  {difference.Description}");
        return text.ToString();
    }

    private static string Indent(string text) =>
        text.TrimEnd().Replace("\n", "\n            ", StringComparison.Ordinal);

    private static string LabelOf(PlanItemKind kind) =>
        kind == PlanItemKind.OldCode ? "old code" : kind.ToString().ToLowerInvariant();
}

/// <summary>One line of a plan.</summary>
/// <param name="Kind">What the line is about.</param>
/// <param name="Text">The names concerned, or a sentence.</param>
public sealed record PlanItem(PlanItemKind Kind, string Text);

/// <summary>What a line of a plan is about.</summary>
public enum PlanItemKind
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

/// <summary>A recent call that would have gone differently on the new version.</summary>
/// <param name="Program">The instance's name.</param>
/// <param name="Call">The call with its arguments, such as <c>add(5)</c>.</param>
/// <param name="Description">The first difference, such as <c>5 -> 10</c>.</param>
public sealed record ReplayDifference(string Program, string Call, string Description);
