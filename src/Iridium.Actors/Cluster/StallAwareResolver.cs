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
    private const string MailboxPath = "iridium-resolver-mailbox";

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
            Context.Stop(_resolver);
        _stalls = stalls;
        _resolver = Context.ActorOf(
            _newResolver().WithDeploy(Deploy.Local).WithMailbox(MailboxPath).WithDispatcher(Context.Props.Dispatcher)
        );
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
    /// It also delays the events that tell which members reach which, by half of <c>stable-after</c>. A partition or a
    /// pause never ends for all members at once. The resolver does not wait for that to settle, so it would take the
    /// last member that still misses the returning one for indirectly connected, and down both.
    /// </remarks>
    public sealed class Mailbox(Settings settings, Config config)
        : MailboxType(settings, config),
            IProducesMessageQueue<UnboundedDequeMessageQueue>
    {
        public override IMessageQueue Create(IActorRef owner, ActorSystem system)
        {
            TimeSpan stableAfter = Settings.Config.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after");
            return new Deque(new ResolverQueue(StallAwareFailureDetector.ClockOf(system.EventStream), stableAfter / 2));
        }
    }

    private sealed class Deque(IMessageQueue queue)
        : DequeWrapperMessageQueue(queue),
            IUnboundedDequeBasedMessageQueueSemantics;

    private sealed class ResolverQueue(StallClock clock, TimeSpan delay) : IMessageQueue
    {
        private readonly UnboundedMessageQueue _queue = new();
        private readonly Queue<(long At, Envelope Envelope)> _delayed = [];
        private readonly long _stalls = clock.CountLongStalls(Environment.TickCount64);

        public bool HasMessages => _queue.HasMessages;

        public int Count => _queue.Count;

        /// <remarks>The resolver decides only on its ticks, so a delayed event can wait for the next message.</remarks>
        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            lock (_delayed)
            {
                long now = Environment.TickCount64;
                while (_delayed.Count > 0 && now - _delayed.Peek().At >= delay.TotalMilliseconds)
                    _queue.Enqueue(receiver, _delayed.Dequeue().Envelope);
                // The types of these events are internal to Akka.Cluster.
                if (envelope.Message.GetType().Name is "ReachabilityChanged" or "SeenChanged")
                    _delayed.Enqueue((now, envelope));
                else
                    _queue.Enqueue(receiver, envelope);
            }
        }

        public bool TryDequeue(out Envelope envelope) =>
            _queue.TryDequeue(out envelope) && clock.CountLongStalls(Environment.TickCount64) == _stalls;

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);
    }
}
