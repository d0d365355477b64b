using Akka.Actor;
using Iridium.Actors.Delivery;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// Wakes this node's orphans, when the <see cref="AuditSchedule"/> says so. <see cref="Placement"/> then activates them
/// like any program whose row names this node, or marks them as lost if they were in memory.
/// </summary>
internal sealed class OwnershipAuditor(NodeServices node)
{
    private const int MaxWaking = 256;

    private static readonly TimeSpan WakeTimeout = TimeSpan.FromSeconds(5);

    /// <returns>Whether no orphan is left.</returns>
    public async Task<bool> AuditAsync(IProgramStore store)
    {
        IReadOnlyList<(long Instance, ProgramId Id)> owned = await store.ListOwnedAsync(node.Id).ConfigureAwait(false);
        HashSet<long> active = await node
            .Routes.LocalNode.Ask<HashSet<long>>(new NodeActor.ListInstances(), WakeTimeout)
            .ConfigureAwait(false);
        bool isSettled = true;
        foreach (var orphans in owned.Where(program => !active.Contains(program.Instance)).Chunk(MaxWaking))
        {
            IResponse[] responses = await Task.WhenAll(orphans.Select(orphan => WakeAsync(orphan.Id)))
                .ConfigureAwait(false);
            isSettled &= !responses.OfType<Busy>().Any();
        }
        return isSettled;
    }

    private Task<IResponse> WakeAsync(ProgramId program) =>
        node.Outbox.SendAsync(
            new PendingRequest(program, new Wake()) { FailsWhenBusy = true },
            WakeTimeout,
            CancellationToken.None
        );
}
