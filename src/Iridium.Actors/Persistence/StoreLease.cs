using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The lease of the split-brain resolver's <c>lease-majority</c> strategy. Acquiring it evicts the unreachable members
/// from the store, and an evicted member can never acquire it. So nothing has to expire: a side that was paused for an
/// hour still loses, and the winner can lose its leader at once.
/// </summary>
internal sealed class StoreLease(LeaseSettings settings, ExtendedActorSystem system) : Lease(settings)
{
    /// <summary>How long a side without a majority tries to reach the store before it stops.</summary>
    private static readonly TimeSpan MinorityTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Connects the lease, which Akka.Cluster creates, with the node's store.</summary>
    public sealed record Owner(MembershipTable Table, long Node) : IExtension;

    /// <inheritdoc cref="Owner"/>
    public sealed class OwnerProvider(Owner owner) : ExtensionIdProvider<Owner>
    {
        public override Owner CreateExtension(ExtendedActorSystem system) => owner;
    }

    public override Task<bool> Acquire() => Acquire(null);

    public override async Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        ClusterEvent.CurrentClusterState state = cluster.State;
        if (system.GetExtension<Owner>() is not { } owner)
            return false;
        Member[] voters = [.. state.Members.Where(member => member.Status is MemberStatus.Up or MemberStatus.Leaving)];
        // The failure that took a node may have taken the database's primary too, so a majority waits for its return.
        bool isMajority = 2 * voters.Count(member => !state.Unreachable.Contains(member)) > voters.Length;
        long began = Stopwatch.GetTimestamp();
        while (!cluster.IsTerminated && (isMajority || Stopwatch.GetElapsedTime(began) < MinorityTimeout))
        {
            // A member that has returned is spared. The resolver is then replaced, and does not act on this result.
            HashSet<string> unreachable =
            [
                .. state.Unreachable.Intersect(cluster.State.Unreachable).Select(member => $"{member.Address}"),
            ];
            try
            {
                return await owner
                    .Table.TryEvictAsync(owner.Node, unreachable)
                    .WaitAsync(MinorityTimeout)
                    .ConfigureAwait(false);
            }
            catch (Exception outage) when (outage is StoreUnavailableException or TimeoutException)
            {
                await Task.Delay(StoreSession.RetryInterval).ConfigureAwait(false);
            }
        }
        return false;
    }

    /// <summary>It is never held between decisions, because each must evict its own unreachable members.</summary>
    public override bool CheckLease() => false;

    public override Task<bool> Release() => Task.FromResult(true);
}
