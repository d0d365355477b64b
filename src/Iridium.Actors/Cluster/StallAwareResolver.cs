using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Event;

namespace Iridium.Actors.Cluster;

/// <summary>
/// Runs Akka.NET's split-brain resolver, and starts it again after each long stall of this node. So a node downs a
/// member, or itself, only after it has run for the whole of <c>stable-after</c>. It also ticks the
/// <see cref="StallClock"/>. <c>fast-failover.conf</c> selects it.
/// </summary>
/// <remarks>
/// The resolver measures its deadlines on the system's clock. After a stall they have passed, and it would decide from
/// what the node knew before, ahead of the heartbeats that wait in the node's sockets.
/// </remarks>
internal sealed class StallAwareResolver : ReceiveActor, IWithTimers
{
    public const string MailboxPath = "iridium-resolver-mailbox";

    private readonly StallClock _clock = StallAwareFailureDetector.ClockOf(Context.System.EventStream);
    private readonly Func<Props> _newResolver;
    private IActorRef? _resolver;
    private long _stalls;

    /// <param name="newResolver">
    /// It is called for each start, because the resolver keeps its state in its props.
    /// </param>
    public StallAwareResolver(Func<Props> newResolver)
    {
        _newResolver = newResolver;
        Receive<Tick>(_ => OnTick());
        Receive<Terminated>(_ => _resolver = null);
    }

    private sealed record Tick : IDeadLetterSuppression;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.FromMilliseconds(StallClock.TickInterval));
        OnTick();
    }

    private void OnTick()
    {
        long now = Environment.TickCount64;
        _clock.Tick(now);
        long stalls = _clock.CountLongStalls(now);
        if (_resolver is not null && stalls == _stalls)
            return;
        if (_resolver is not null)
            Context.Stop(Context.Unwatch(_resolver));
        _stalls = stalls;
        _resolver = Context.ActorOf(
            _newResolver().WithDeploy(Deploy.Local).WithMailbox(MailboxPath).WithDispatcher(Context.Props.Dispatcher)
        );
        Context.Watch(_resolver);
    }

    /// <summary>What <c>akka.cluster.downing-provider-class</c> names.</summary>
    public sealed class Provider(ActorSystem system, Akka.Cluster.Cluster cluster) : IDowningProvider
    {
        private readonly SplitBrainResolverProvider _standard = new(system, cluster);

        public TimeSpan DownRemovalMargin => _standard.DownRemovalMargin;

        public Props DowningActorProps =>
            Props.Create<StallAwareResolver>(new Func<Props>(() => _standard.DowningActorProps));
    }

    /// <summary>
    /// Delivers nothing after a long stall. The resolver's own timer could otherwise fire before it is stopped.
    /// </summary>
    /// <remarks>
    /// It also keeps a partition or a pause that ends just as the resolver decides from costing healthy members:
    /// <list type="bullet">
    /// <item>
    /// The events that tell which members reach which are delayed by half of <c>stable-after</c>. An outage never ends
    /// for all members at once. The resolver would take the last member that still misses the returning one for
    /// indirectly connected, and down both.
    /// </item>
    /// <item>
    /// The resolver is stopped, and so replaced, if a member returns after more than <c>stable-after</c>. It may be
    /// waiting for a lease, and would then down that member regardless. A minority would down the whole majority.
    /// </item>
    /// </list>
    /// </remarks>
    public sealed class Mailbox(Settings settings, Config config)
        : MailboxType(settings, config),
            IProducesMessageQueue<UnboundedDequeMessageQueue>
    {
        public override IMessageQueue Create(IActorRef owner, ActorSystem system)
        {
            TimeSpan stableAfter = Settings.Config.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after");
            return new Deque(new ResolverQueue(StallAwareFailureDetector.ClockOf(system.EventStream), stableAfter));
        }
    }

    private sealed class Deque(IMessageQueue queue)
        : DequeWrapperMessageQueue(queue),
            IUnboundedDequeBasedMessageQueueSemantics;

    private sealed class ResolverQueue(StallClock clock, TimeSpan stableAfter) : IMessageQueue
    {
        private readonly UnboundedMessageQueue _queue = new();
        private readonly Queue<(long At, Envelope Envelope)> _delayed = [];
        private readonly Dictionary<UniqueAddress, long> _unreachableSince = [];
        private readonly long _stalls = clock.CountLongStalls(Environment.TickCount64);

        public bool HasMessages => _queue.HasMessages;

        public int Count => _queue.Count;

        /// <remarks>The resolver decides only on its ticks, so a delayed event can wait for the next message.</remarks>
        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            lock (_delayed)
            {
                long now = Environment.TickCount64;
                while (_delayed.Count > 0 && now - _delayed.Peek().At >= stableAfter.TotalMilliseconds / 2)
                    _queue.Enqueue(receiver, _delayed.Dequeue().Envelope);
                if (IsLateReturn(envelope.Message, now))
                    _queue.Enqueue(receiver, new Envelope(PoisonPill.Instance, ActorRefs.NoSender));
                // The types of these events are internal to Akka.Cluster.
                else if (envelope.Message.GetType().Name is "ReachabilityChanged" or "SeenChanged")
                    _delayed.Enqueue((now, envelope));
                else
                    _queue.Enqueue(receiver, envelope);
                NoteReachability(envelope.Message, now);
            }
        }

        public bool TryDequeue(out Envelope envelope) =>
            _queue.TryDequeue(out envelope) && clock.CountLongStalls(Environment.TickCount64) == _stalls;

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);

        private bool IsLateReturn(object message, long now) =>
            message is ClusterEvent.ReachableMember returned
            && now - _unreachableSince.GetValueOrDefault(returned.Member.UniqueAddress, now)
                >= stableAfter.TotalMilliseconds;

        private void NoteReachability(object message, long now)
        {
            if (message is ClusterEvent.UnreachableMember unreachable)
                _unreachableSince[unreachable.Member.UniqueAddress] = now;
            else if (message is ClusterEvent.MemberRemoved removed)
                _unreachableSince.Remove(removed.Member.UniqueAddress);
        }
    }
}
