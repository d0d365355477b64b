using System.Collections.Immutable;
using System.Globalization;
using Iridium.Actors.Features.Recipes;

namespace Iridium.Actors.Engine.Store;

/// <summary>A row of the job table.</summary>
internal sealed record JobRecord(long Id, JobDescription Description)
{
    /// <summary>The tenant of a rollout. It is not a valid name.</summary>
    public const string AllTenants = "*";

    /// <summary>What distinguishes the job from others of its action and deployment.</summary>
    public string Goal { get; init; } = "";

    /// <summary>What a rollout deploys.</summary>
    public RecipeVersion Recipe => RecipeVersion.Parse(Goal);

    /// <summary>The row id of the tenant that a deletion removes from. Its name may belong to a successor.</summary>
    public long TenantId { get; init; }

    /// <summary>
    /// The number of steps that have been recorded. Of two nodes that take one step, only one records it.
    /// </summary>
    public long Step { get; init; }

    /// <summary>The name up to which the catalog has been read. Programs are selected in the order of names.</summary>
    public string? After { get; init; }

    /// <summary>
    /// The instances that the next step of an upgrade acts on, or the tenants for that of a rollout. They are recorded
    /// first, because after a crash the store no longer shows which of them the job has changed.
    /// </summary>
    public ImmutableArray<long> Selected { get; init; } = [];

    public bool IsDeletion => Description.Action is JobAction.DeleteDeployment or JobAction.DeleteTenant;

    public bool IsBatch => Batch.Actions.Contains(Description.Action);

    /// <summary>The tenant that sees the job; null for a job that only operators see.</summary>
    public string? Owner =>
        Description.Action is JobAction.DeleteTenant or JobAction.RollOut ? null : Description.Tenant;

    /// <summary>Returns a running job.</summary>
    /// <param name="id">From <see cref="NodeEnvironment.NewAscendingId"/>.</param>
    public static JobRecord New(
        long id,
        JobAction action,
        string tenant,
        string? deployment,
        int? rate,
        long total,
        DateTimeOffset now
    )
    {
        var description = new JobDescription
        {
            Id = FormatId(id),
            Action = action,
            Tenant = tenant,
            Deployment = deployment,
            Rate = rate,
            Total = total,
            CreatedAt = now,
        };
        return new JobRecord(id, description);
    }

    /// <summary>An upgrade has no outcomes to list, so its status must say that it has left instances behind.</summary>
    public static JobDescription Judge(JobDescription stored) =>
        stored is { Action: JobAction.Upgrade, Status: JobStatus.Completed, Failed: > 0 }
            ? stored with
            {
                Status = JobStatus.Failed,
                Error = $"{stored.Failed:N0} of {stored.Total:N0} instances could not be upgraded, and stay behind.",
            }
            : stored;

    public static string FormatId(long id) => id.ToString("x16", CultureInfo.InvariantCulture);

    public static long? ParseId(string text) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long id) ? id : null;
}

/// <summary>How many programs had each outcome.</summary>
internal readonly record struct JobCounts(long Succeeded = 0, long Failed = 0, long Skipped = 0)
{
    public static JobCounts Of(JobOutcomeStatus?[] outcomes) =>
        new(
            outcomes.Count(outcome => outcome == JobOutcomeStatus.Succeeded),
            outcomes.Count(outcome => outcome == JobOutcomeStatus.Failed),
            outcomes.Count(outcome => outcome == JobOutcomeStatus.Skipped)
        );
}

/// <summary>The programs for a job's next step.</summary>
/// <param name="After">The name up to which the catalog has been read.</param>
internal sealed record JobSelection(IReadOnlyList<long> Instances, string After);
