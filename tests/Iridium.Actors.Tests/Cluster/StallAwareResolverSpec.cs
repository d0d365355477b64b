using Akka.Actor;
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

    private sealed class Resolver(IActorRef observer) : UntypedActor, IWithUnboundedStash
    {
        public IStash Stash { get; set; } = null!;

        protected override void PreStart() => observer.Tell(Self);

        protected override void OnReceive(object message) => observer.Tell(message);
    }
}
