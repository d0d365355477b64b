using System.Collections.Immutable;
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
        if (system.GetExtension<Owner>() is not { } owner)
            return false;
        var cluster = Akka.Cluster.Cluster.Get(system);
        TimeSpan stableAfter = system.Settings.Config.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after");
        // A stall makes the majority's leader wait for the whole of stable-after again.
        using var attempt = new Attempt(cluster, owner.Node, headStart: 2 * stableAfter);
        // The failure that took a node may have taken the database's primary too, so a majority waits for its return.
        bool isMajority = IsMajority(cluster.State);
        long answeredAt = Stopwatch.GetTimestamp();
        while (!cluster.IsTerminated && (isMajority || Stopwatch.GetElapsedTime(answeredAt) < MinorityTimeout))
        {
            try
            {
                MemberAction action = await owner
                    .Table.EvictAsync(attempt.Decide)
                    .WaitAsync(MinorityTimeout)
                    .ConfigureAwait(false);
                if (action != MemberAction.Wait)
                    return action == MemberAction.Stay;
                answeredAt = Stopwatch.GetTimestamp();
            }
            catch (Exception outage) when (outage is StoreUnavailableException or TimeoutException)
            {
                attempt.SpareReturnedMembers();
            }
            await Task.Delay(StoreSession.RetryInterval).ConfigureAwait(false);
        }
        return false;
    }

    /// <summary>It is never held between decisions, because each must evict its own unreachable members.</summary>
    public override bool CheckLease() => false;

    public override Task<bool> Release() => Task.FromResult(true);

    private static bool IsMajority(ClusterEvent.CurrentClusterState state)
    {
        Member[] voters = [.. state.Members.Where(member => member.Status is MemberStatus.Up or MemberStatus.Leaving)];
        return 2 * voters.Count(member => !state.Unreachable.Contains(member)) > voters.Length;
    }

    /// <summary>
    /// The members that one decision of the resolver may evict. The set only shrinks, and is empty once the attempt has
    /// ended, so a transaction that gets its lock late evicts nobody on old evidence. It is thread-safe.
    /// </summary>
    /// <param name="headStart">How long a majority that reaches the store may decide first.</param>
    private sealed class Attempt(Akka.Cluster.Cluster cluster, long self, TimeSpan headStart) : IDisposable
    {
        private readonly long _began = Stopwatch.GetTimestamp();
        private ImmutableHashSet<Member> _unreachable = [.. cluster.State.Unreachable];

        public MemberDecision Decide(List<MemberRecord> rows)
        {
            SpareReturnedMembers();
            HashSet<string> addresses = [.. Volatile.Read(ref _unreachable).Select(member => $"{member.Address}")];
            bool givesWay = Stopwatch.GetElapsedTime(_began) < headStart;
            return MembershipPolicy.DecidePartition(self, addresses, givesWay, rows);
        }

        /// <remarks>The resolver is replaced when a member returns, so it does not act on the result.</remarks>
        public void SpareReturnedMembers() =>
            ImmutableInterlocked.Update(ref _unreachable, members => members.Intersect(cluster.State.Unreachable));

        public void Dispose() => Volatile.Write(ref _unreachable, []);
    }
}
