using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Finds the version that a program should be upgraded to. It is thread-safe.</summary>
internal sealed class UpgradeSource(StoreSession session, ProgramCatalog catalog, TenantHosts hosts)
{
    /// <param name="version">The version that the program is on.</param>
    /// <returns>Null if the program is up to date, or has no deployment.</returns>
    public async ValueTask<OfferedVersion?> FindAsync(ProgramId id, string deployment, int version)
    {
        if (deployment.Length == 0)
            return null;
        DeploymentRecord? latest = await catalog.FindLatestAsync(id.Tenant, deployment).ConfigureAwait(false);
        if (latest is null || latest.Version <= version)
            return null;
        StoredVersion target = await catalog.GetVersionAsync(id.Tenant, latest.Template.Hex).ConfigureAwait(false);
        // The program stays on its version, without rejecting the other, until it is on a node that can run that.
        return target.Template.OldestLevel > Compatibility.Level
            ? null
            : await OfferAsync(id, target).ConfigureAwait(false);
    }

    public async Task<OfferedVersion> OfferAsync(ProgramId id, StoredVersion target)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        IReadOnlyList<Notice> watches = await store.Notices.ListWatchesAsync(id).ConfigureAwait(false);
        var calls = watches.Select(one => new Call
        {
            Function = one.Function,
            Arguments = one.Arguments!.ToByteString(),
        });
        string? obstacle = await hosts.FindObstacleAsync(id.Tenant, target.Template).ConfigureAwait(false);
        return new OfferedVersion(target, [.. calls], obstacle);
    }
}
