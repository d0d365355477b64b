using System.IO.Hashing;
using System.Text;

namespace Iridium.Actors.Store;

/// <summary>The versions of a deployment that keys get.</summary>
/// <param name="Stable">
/// The version for the keys outside the canary; <paramref name="Latest"/> if there is no canary.
/// </param>
internal sealed record Rollout(DeploymentRecord Latest, DeploymentRecord Stable)
{
    /// <returns>Null if there is no such deployment.</returns>
    public static async Task<Rollout?> ReadAsync(ProgramStore store, string tenant, string name)
    {
        if (await store.Deployments.FindAsync(tenant, name).ConfigureAwait(false) is not { } latest)
            return null;
        if (latest.Canary is not { } canary)
            return new Rollout(latest, latest);
        return await store.Deployments.FindAsync(tenant, name, canary.StableVersion).ConfigureAwait(false) is { } stable
            ? new Rollout(latest, stable)
            : null;
    }

    /// <summary>The hash must be the same on every node and in every release.</summary>
    public static bool IsInCanary(string program, int percent) =>
        XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(program)) % 100 < (ulong)percent;

    public DeploymentRecord For(ProgramId program) =>
        Latest.Canary is { } canary && !IsInCanary(program.Name, canary.Percent) ? Stable : Latest;
}
