using Iridium.Actors;
using Iridium.Actors.Features.Deployments;

namespace Iridium.Tests;

internal static class UpgradeJobs
{
    /// <summary>Starts the job that upgrades a deployment's instances, and waits for it.</summary>
    public static async Task<UpgradeSummary> UpgradeAsync(this IridiumClient client, string deployment)
    {
        JobDescription job = await client.GetDeploymentHandle(deployment).StartUpgradeAsync();
        return UpgradeSummary.Of(await client.Jobs.WaitAsync(job.Id));
    }
}
