using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using Akka.Dispatch.MessageQueues;
using Akka.TestKit.Xunit2;
using Iridium.Actors.Cluster;

namespace Iridium.Actors.Tests;

public sealed class StallAwareResolverSpec()
    : TestKit($"iridium-resolver-mailbox.mailbox-type = \"{typeof(StallAwareResolver.Mailbox).AssemblyQualifiedName}\"")
{
    [Fact]
    public async Task After_a_stall_the_resolver_handles_nothing_and_is_replaced()
    {
        IActorRef observer = TestActor;
        Func<Props> newResolver = () => Props.Create(() => new Resolver(observer));
        Sys.ActorOf(Props.Create<StallAwareResolver>(newResolver));
        IActorRef first = await ExpectMsgAsync<IActorRef>(TestNode.Patience);

        StallAwareFailureDetector.ClockOf(Sys.EventStream).Tick(Environment.TickCount64 + 2000);
        first.Tell("decide");

        Assert.NotEqual(first, await ExpectMsgAsync<IActorRef>(TestNode.Patience));
    }

    /// <summary>The events are internal to Akka.Cluster, so this also notices if they are renamed.</summary>
    [Theory]
    [InlineData("1h", false)]
    [InlineData("1ms", true)]
    public async Task The_resolver_learns_late_who_reaches_whom(string stableAfter, bool isDelivered)
    {
        await using TestNode node = await TestNode.StartAsync(
            null,
            "a",
            hocon: $"akka.cluster.split-brain-resolver.stable-after = {stableAfter}"
        );
        Type[] events = [InternalEvent("SeenChanged"), InternalEvent("ReachabilityChanged")];
        IMessageQueue queue = node.System.Mailboxes.Lookup("iridium-resolver-mailbox").Create(TestActor, node.System);

        foreach (Type type in events)
            queue.Enqueue(TestActor, new Envelope(RuntimeHelpers.GetUninitializedObject(type), TestActor));
        long sent = Environment.TickCount64;
        await TestNode.Until(() => Environment.TickCount64 > sent + 1);
        queue.Enqueue(TestActor, new Envelope("tick", TestActor));

        Assert.Equal(isDelivered ? 3 : 1, queue.Count);

        static Type InternalEvent(string name) => typeof(ClusterEvent).GetNestedType(name, BindingFlags.NonPublic)!;
    }

    private sealed class Resolver(IActorRef observer) : UntypedActor, IWithUnboundedStash
    {
        public IStash Stash { get; set; } = null!;

        protected override void PreStart() => observer.Tell(Self);

        protected override void OnReceive(object message) => observer.Tell(message);
    }
}
