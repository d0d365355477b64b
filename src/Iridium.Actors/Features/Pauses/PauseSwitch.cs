using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Runtime.Failures;

namespace Iridium.Actors.Features.Pauses;

/// <summary>Begins or ends the pause of a tenant or a deployment, and waits until all nodes obey.</summary>
internal sealed class PauseSwitch(string tenant, ClientContext context, NodeServices node, ProgramStore store)
{
    private readonly RevisionConfirmation _confirmation = new(node, store);

    public async Task SetSuspendedAsync(bool isSuspended, CancellationToken cancellationToken)
    {
        if (!isSuspended)
            await store.Pauses.RestartWaitsAsync(tenant, node.Clock.Now).ConfigureAwait(false);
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
        // A paused deployment misses no event, so the end of a pause is no news.
        bool isEnabled = seen.State == DeploymentState.Disabled && state != seen.State;
        if (isEnabled)
            await node.Publisher.AdmitEnablingAsync(store, tenant, seen.Name).ConfigureAwait(false);
        if (
            !await store
                .States.TrySetAsync(seen, state, node.Clock.Now, isEnabled ? AnnounceAsync : null)
                .ConfigureAwait(false)
        )
            return false;
        if (isEnabled)
            await store.Events.Fanout.FinishAsync(tenant, node.Clock.Now).ConfigureAwait(false);
        await CompleteAsync(seen.Name, endsPause: state == DeploymentState.Active, cancellationToken)
            .ConfigureAwait(false);
        if (state == DeploymentState.Disabled)
        {
            await store.States.FinishDisablingAsync(tenant, seen.Name, node.Clock.Now).ConfigureAwait(false);
            node.Inbox.NudgeNotices(tenant);
        }
        return true;

        ValueTask AnnounceAsync(SqlTransaction transaction, long id) =>
            store.Health.PublishAsync(transaction, id, tenant, HealthEvents.Enabled(seen.Name), node.Clock.Now);
    }

    private async Task CompleteAsync(string? deployment, bool endsPause, CancellationToken cancellationToken)
    {
        try
        {
            node.Tenants[tenant].Invalidate();
            await _confirmation.WaitAsync(tenant, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // The change has woken a page of the rows, but a node that had not confirmed it postpones them again.
            if (endsPause)
                await store.Inbox.ReleaseAsync(tenant, deployment).ConfigureAwait(false);
        }
    }
}
