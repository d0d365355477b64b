using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;

namespace Iridium.AspNetCore.Routes;

/// <param name="Change">
/// The member's new Akka.Cluster status in lower case, or <c>unreachable</c>, <c>reachable</c> or <c>leader</c>.
/// </param>
internal sealed record MemberEvent(DateTimeOffset Time, string Change, string Address, string[] Roles);

/// <summary>
/// Akka.Cluster's events as a stream, which begins with the current state and ends with the actor system.
/// </summary>
internal static class MemberEvents
{
    /// <summary>A client that falls further behind loses the oldest events.</summary>
    private const int MaxQueuedEvents = 1000;

    public static async IAsyncEnumerable<MemberEvent> ReadAsync(
        Cluster cluster,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var events = Channel.CreateBounded<MemberEvent>(
            new BoundedChannelOptions(MaxQueuedEvents) { FullMode = BoundedChannelFullMode.DropOldest }
        );
        IActorRef listener = cluster.System.ActorOf(Props.Create(() => new Listener(events.Writer)));
        try
        {
            await foreach (MemberEvent change in events.Reader.ReadAllAsync(cancellationToken))
                yield return change;
        }
        finally
        {
            cluster.System.Stop(listener);
        }
    }

    public static string[] RolesOf(Member member) => [.. member.Roles.Order(StringComparer.Ordinal)];

    public static string StatusOf(Member member) => member.Status.ToString().ToLowerInvariant();

    private sealed class Listener : ReceiveActor
    {
        private readonly ChannelWriter<MemberEvent> _events;
        private readonly Cluster _cluster = Cluster.Get(Context.System);
        private Member? _self;

        public Listener(ChannelWriter<MemberEvent> events)
        {
            _events = events;
            Receive<ClusterEvent.ReachabilityEvent>(change =>
                Publish(change is ClusterEvent.UnreachableMember ? "unreachable" : "reachable", change.Member)
            );
            Receive<ClusterEvent.IMemberEvent>(OnMemberEvent);
            Receive<ClusterEvent.LeaderChanged>(change =>
            {
                if (change.Leader is { } leader)
                    Publish("leader", leader, []);
            });
        }

        protected override void PreStart() =>
            _cluster.Subscribe(
                Self,
                ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
                typeof(ClusterEvent.IMemberEvent),
                typeof(ClusterEvent.ReachabilityEvent),
                typeof(ClusterEvent.LeaderChanged)
            );

        protected override void PostStop()
        {
            _cluster.Unsubscribe(Self);
            // Stopping overtakes queued events, and this node's own removal is among the last.
            if (_self is not null && _cluster.IsTerminated)
                Publish("removed", _self);
            _events.TryComplete();
        }

        private void OnMemberEvent(ClusterEvent.IMemberEvent change)
        {
            bool isSelf = change.Member.Address == _cluster.SelfAddress;
            // A node that shuts down reports all other members as removed, although they continue.
            if (change is ClusterEvent.MemberRemoved && _cluster.IsTerminated && !isSelf)
                return;
            if (isSelf)
                _self = change is ClusterEvent.MemberRemoved ? null : change.Member;
            Publish(StatusOf(change.Member), change.Member);
        }

        private void Publish(string change, Member member) => Publish(change, member.Address, RolesOf(member));

        private void Publish(string change, Address address, string[] roles) =>
            _events.TryWrite(new MemberEvent(Context.System.Scheduler.Now, change, $"{address}", roles));
    }
}
