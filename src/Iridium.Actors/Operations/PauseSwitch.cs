using Iridium.Actors.Node;
using Iridium.Actors.Protocol;
using Iridium.Actors.Store;

namespace Iridium.Actors.Operations;

/// <summary>Begins or ends the pause of a tenant or a deployment, and waits until all nodes obey.</summary>
internal sealed class PauseSwitch(string tenant, ClientContext context, NodeServices node, ProgramStore store)
{
    /// <summary>The first and the longest wait between two readings of the confirmations.</summary>
    private const int MinPollMilliseconds = 5,
        MaxPollMilliseconds = 100;

    private readonly long _generation = store.Database.Generation;

    public async Task SetSuspendedAsync(bool isSuspended, CancellationToken cancellationToken)
    {
        await store.Tenants.UpdateAsync(tenant, new TenantChange { IsSuspended = isSuspended }).ConfigureAwait(false);
        // A node without a lease confirms nothing, but can have unnamed scripts.
        await context.BroadcastAsync(tenant, new RefreshTenant(), CancellationToken.None).ConfigureAwait(false);
        await CompleteAsync(deployment: null, endsPause: !isSuspended, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>False if the state has changed since it was read. Nothing was changed then.</returns>
    public async Task<bool> TrySetStateAsync(
        DeploymentRecord seen,
        DeploymentState state,
        CancellationToken cancellationToken
    )
    {
        if (seen.State == DeploymentState.Disabled)
            await store.States.FinishDisablingAsync(tenant, seen.Name, node.Clock.Now).ConfigureAwait(false);
        if (!await store.States.TrySetAsync(seen, state, node.Clock.Now).ConfigureAwait(false))
            return false;
        await CompleteAsync(seen.Name, endsPause: state == DeploymentState.Active, cancellationToken)
            .ConfigureAwait(false);
        if (state == DeploymentState.Disabled)
        {
            await store.States.FinishDisablingAsync(tenant, seen.Name, node.Clock.Now).ConfigureAwait(false);
            node.Inbox.OfferRoom(tenant);
            node.Inbox.NudgeNotices(tenant);
        }
        return true;
    }

    private async Task CompleteAsync(string? deployment, bool endsPause, CancellationToken cancellationToken)
    {
        try
        {
            await ConfirmAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // The change has woken a page of the rows, but a node that had not confirmed it postpones them again.
            if (endsPause)
                await store.Inbox.ReleaseAsync(tenant, deployment).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until each node has confirmed the store's present revision, or has lost its lease.</summary>
    /// <remarks>The message only saves time. A node that it does not reach reads the change with its lease.</remarks>
    private async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        long revision = (await store.Leases.ReadAsync().ConfigureAwait(false)).Revisions.Latest;
        node.Catalog.InvalidateDeployments();
        _ = context.BroadcastAsync(tenant, new ConfirmRevision(), CancellationToken.None);
        for (int wait = MinPollMilliseconds; ; wait = Math.Min(2 * wait, MaxPollMilliseconds))
        {
            bool isApplied = await store.Leases.IsAppliedAsync(revision).ConfigureAwait(false);
            if (store.Database.HasGoneBack || store.Database.Generation != _generation)
                throw new StoreUnavailableException("The store has gone back in time. Repeat the request.");
            if (isApplied)
                return;
            if (node.HasStopped)
                throw new NodeUnavailableException("This node stopped before all had confirmed the change. Repeat it.");
            await Task.Delay(TimeSpan.FromMilliseconds(wait), context.Time, cancellationToken).ConfigureAwait(false);
        }
    }
}
