using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Node;

/// <summary>Waits until each node has confirmed the store's present revision, or has lost its lease.</summary>
/// <remarks>Create it before the change, so that it notices if the store loses that.</remarks>
internal sealed class RevisionConfirmation(NodeServices node, ProgramStore store)
{
    /// <summary>The first and the longest wait between two readings of the confirmations.</summary>
    private const int MinPollMilliseconds = 5,
        MaxPollMilliseconds = 100;

    private readonly long _generation = store.Database.Generation;

    public async Task WaitAsync(string tenant, CancellationToken cancellationToken)
    {
        long revision = (await store.Leases.ReadAsync().ConfigureAwait(false)).Revisions.Latest;
        for (int wait = MinPollMilliseconds; ; wait = Math.Min(2 * wait, MaxPollMilliseconds))
        {
            bool isApplied = await store.Leases.IsAppliedAsync(revision).ConfigureAwait(false);
            if (store.Database.HasGoneBack || store.Database.Generation != _generation)
                throw new StoreUnavailableException("The store has gone back in time. Repeat the request.");
            if (isApplied)
                return;
            if (node.HasStopped)
                throw new NodeUnavailableException("This node stopped before all had confirmed the change. Repeat it.");
            if (wait == MinPollMilliseconds)
                AskAll(tenant);
            await Task.Delay(TimeSpan.FromMilliseconds(wait), node.Environment.Time, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <remarks>The message only saves time. A node that it does not reach reads the change with its lease.</remarks>
    private void AskAll(string tenant)
    {
        foreach (string alias in node.Membership.View.Everyone.Select(peer => peer.Name).Distinct())
        {
            var request = new PendingRequest(new ProgramId(tenant, "", alias), new ConfirmRevision());
            _ = node.Transmitter.TrySendAsync(request, node.Options.Node.ListTimeout);
        }
    }
}
