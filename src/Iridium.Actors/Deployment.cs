using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Iridium.Palladium.Errors;

namespace Iridium.Actors;

/// <summary>One version of a named module, whose instances are programs.</summary>
/// <param name="Tenant">The tenant that owns the deployment.</param>
/// <param name="Name">The deployment's name.</param>
/// <param name="Version">The version number, from 1.</param>
/// <param name="File">The file name of the main module.</param>
/// <param name="Kind">Whether the instances are services, or the deployment is a durable script.</param>
/// <param name="DeployedAt">When the version was deployed.</param>
public sealed record Deployment(
    string Tenant,
    string Name,
    int Version,
    string File,
    ProgramKind Kind,
    DateTimeOffset DeployedAt
)
{
    /// <summary>Whether the operation that returned this object created the version.</summary>
    public bool IsNew { get; init; }

    /// <summary>
    /// The plan that the operation ran before it created the version; otherwise <see langword="null"/>.
    /// </summary>
    public DeploymentPlan? Plan { get; init; }

    /// <summary>The compiler's warnings, in the result of a deploy.</summary>
    [JsonIgnore]
    public ImmutableArray<SourceError> Warnings { get; init; } = [];

    /// <summary>
    /// The share of keys that the version is limited to; <see langword="null"/> if it was given to all.
    /// </summary>
    public Canary? Canary { get; init; }

    /// <summary>
    /// For a rollback, the version whose source was deployed again; otherwise <see langword="null"/>.
    /// </summary>
    public int? RolledBackTo { get; init; }

    /// <summary>Who deployed the version; <see langword="null"/> if that is not known.</summary>
    public string? Author { get; init; }

    /// <summary>What its author said about the version; otherwise <see langword="null"/>.</summary>
    public string? Note { get; init; }

    /// <summary>The version's own grants. Its programs may use only what the tenant's grants allow too.</summary>
    public Grants Grants { get; init; } = new();
}

/// <summary>
/// A version that only some keys get. A key that is in one canary is in every canary of that size or larger.
/// </summary>
/// <param name="Percent">The share of keys, from 1 to 99.</param>
/// <param name="StableVersion">The version that the other keys get.</param>
public sealed record Canary(int Percent, int StableVersion);

/// <summary>Options for deploying a version, and for its plan.</summary>
public sealed record DeployOptions
{
    /// <summary>The most characters of a <see cref="Note"/>.</summary>
    public const int MaxNoteLength = 500;

    /// <summary>
    /// Who deploys the version. The HTTP API and the dashboard set it to the caller's name. Only its first 200
    /// characters are kept.
    /// </summary>
    public string? Author { get; init; }

    /// <summary>One line that says why the version is deployed. Lists of versions show it.</summary>
    public string? Note { get; init; }

    /// <summary>
    /// What every instance finds in <c>sys.argv</c>, after the file name. By default an existing deployment keeps its
    /// arguments.
    /// </summary>
    public IReadOnlyList<string>? Arguments { get; init; }

    /// <summary>
    /// Limits the instances, and the programs that they start, to a part of the tenant's grants. By default an existing
    /// deployment keeps its grants, and a new one has all of the tenant's.
    /// </summary>
    public Grants? Grants { get; init; }

    /// <summary>
    /// Gives the version to this share of keys only, from 1 to 99 percent, until it is promoted. By default all keys
    /// get it.
    /// </summary>
    public int? CanaryPercent { get; init; }

    /// <summary>
    /// Whether the upgrade deletes the variables that the new source no longer binds, instead of setting them aside.
    /// </summary>
    public bool Prune { get; init; }

    /// <summary>
    /// Whether to deploy although copies of instances reject the upgrade. Instances that reject it stay on their
    /// version.
    /// </summary>
    public bool Force { get; init; }

    /// <summary>
    /// Whether to deploy although replayed calls are newly failing, or the source reads an undefined name.
    /// <see cref="Force"/> does not imply it.
    /// </summary>
    public bool AllowFailures { get; init; }

    /// <summary>
    /// Whether to deploy without trying the upgrade on copies first. An undefined name still rejects the deploy.
    /// </summary>
    public bool SkipPlan { get; init; }

    /// <summary>
    /// How many instances the plan tries, as far as it gets in 20 seconds. The default is 100.
    /// <see cref="int.MaxValue"/> tries all, without a time limit.
    /// </summary>
    public int PlanInstances { get; init; } = 100;

    /// <summary>How many recent calls of each instance the plan replays, from 0 to 10,000. The default is 20.</summary>
    public int ReplayCalls { get; init; } = 20;

    /// <summary>
    /// Rejects the deploy unless this is the current version, or 0 and there is none. Use it to deploy what a plan has
    /// shown.
    /// </summary>
    public int? ExpectedVersion { get; init; }

    /// <summary>Is told after each instance that the plan has tried.</summary>
    public IProgress<RolloutProgress>? Progress { get; init; }
}

/// <summary>How far a plan, or an upgrade of passivated instances, has come.</summary>
/// <param name="Completed">The instances that are done.</param>
/// <param name="Total">The instances that were expected at the start.</param>
public readonly record struct RolloutProgress(long Completed, long Total);

/// <summary>Which versions the instances of a deployment are on. Instances that have ended are not counted.</summary>
/// <param name="Current">The latest version.</param>
/// <param name="Versions">The versions that instances use, in ascending order.</param>
/// <param name="Rejections">
/// The first 100 instances that rejected the latest version, by name. <see cref="ProgramQuery.HasRejectedUpgrade"/>
/// lists all.
/// </param>
public sealed record RolloutStatus(
    Deployment Current,
    ImmutableArray<VersionUsage> Versions,
    ImmutableArray<UpgradeRejection> Rejections
);

/// <summary>The instances that are on one version.</summary>
/// <param name="Version">The version number.</param>
/// <param name="Instances">How many are on it, active or passivated.</param>
/// <param name="Rejected">How many of those rejected the latest version.</param>
public sealed record VersionUsage(int Version, long Instances, long Rejected);

/// <summary>An instance, or its copy in a plan, could not be upgraded. It continues unchanged.</summary>
/// <param name="Program">The instance's name.</param>
/// <param name="Version">The version that it rejected.</param>
/// <param name="Reason">What is in the way, and what to change.</param>
public sealed record UpgradeRejection(string Program, int Version, string Reason);

/// <summary>The result of <see cref="IDeploymentHandle.UpgradeAsync"/>.</summary>
/// <param name="Upgraded">The instances that are now on the version that their key gets.</param>
/// <param name="Rejected">The instances that rejected it.</param>
/// <param name="Skipped">The instances that are in a call, were restored, or could not be activated.</param>
public sealed record UpgradeSummary(long Upgraded, long Rejected, long Skipped)
{
    /// <summary>Returns the result of an upgrade's job.</summary>
    /// <param name="job">The job, from <see cref="IIridiumJobs.WaitAsync"/>.</param>
    /// <exception cref="JobException">The job has not completed.</exception>
    public static UpgradeSummary Of(JobDescription job)
    {
        ArgumentNullException.ThrowIfNull(job);
        if (job.Status == JobStatus.Completed)
            return new UpgradeSummary(job.Succeeded, job.Failed, job.Skipped);
        string reason = job.Error ?? (job.Status == JobStatus.Cancelled ? "It was cancelled." : "It is still running.");
        throw new JobException(
            $"The upgrade of '{job.Deployment}' (job {job.Id}) reached {job.Processed:N0} of {job.Total:N0} instances. "
                + reason,
            job
        );
    }
}
