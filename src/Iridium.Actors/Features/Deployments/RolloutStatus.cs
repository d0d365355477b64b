using System.Collections.Immutable;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Which versions the instances of a deployment are on. Instances that have ended are not counted.</summary>
/// <param name="Current">The latest version.</param>
/// <param name="Versions">The versions that instances use, in ascending order.</param>
/// <param name="Rejections">
/// The first 100 instances that rejected the latest version, by name. <see cref="ProgramQuery.HasRejectedUpgrade"/>
/// lists all.
/// </param>
internal sealed record RolloutStatus(
    Deployment Current,
    ImmutableArray<VersionUsage> Versions,
    ImmutableArray<UpgradeRejection> Rejections
);

/// <summary>The instances that are on one version.</summary>
/// <param name="Version">The version number.</param>
/// <param name="Instances">How many are on it, active or passivated.</param>
/// <param name="Rejected">How many of those rejected the latest version.</param>
internal sealed record VersionUsage(int Version, long Instances, long Rejected);

/// <summary>The result of the job of <see cref="IDeploymentHandle.StartUpgradeAsync"/>.</summary>
/// <param name="Upgraded">The instances that are now on the latest version.</param>
/// <param name="Rejected">The instances that rejected it.</param>
/// <param name="Skipped">The instances that are in a call, were restored, or could not be activated.</param>
internal sealed record UpgradeSummary(long Upgraded, long Rejected, long Skipped)
{
    /// <summary>Returns the result of an upgrade's job.</summary>
    /// <param name="job">The job, from <see cref="IIridiumJobs.WaitAsync"/>.</param>
    /// <exception cref="JobException">The job has not reached all instances.</exception>
    public static UpgradeSummary Of(JobDescription job)
    {
        if (job.Status == JobStatus.Completed || (job.Failed > 0 && job.Processed == job.Total))
            return new UpgradeSummary(job.Succeeded, job.Failed, job.Skipped);
        string reason = job.Error ?? (job.Status == JobStatus.Cancelled ? "It was cancelled." : "It is still running.");
        throw new JobException(
            $"The upgrade of '{job.Deployment}' (job {job.Id}) reached {job.Processed:N0} of {job.Total:N0} instances. "
                + reason
        );
    }
}
