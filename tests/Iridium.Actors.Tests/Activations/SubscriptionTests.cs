using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>The polls by which subscribers wait for a program's output.</summary>
public sealed class SubscriptionTests
{
    [Fact]
    public void A_late_copy_of_an_earlier_poll_does_not_displace_the_one_that_waits()
    {
        var subscriptions = new Subscriptions(0, new Updates(0, [], null, 0, 0, 1, new ProgramAttached("a", 1)));
        var earlier = new ReadUpdates(Subscriber: 7, Offset: 0, Exits: 0, Run: 0, InputRequest: 0, Node: 1);
        var waiting = new Requester(null!, "the later poll");
        subscriptions.Add(new OutputChunk(0, default, "one\n", false));
        Assert.IsType<Accepted>(subscriptions.Poll(waiting, earlier with { Offset = 4 }, now: 0));

        subscriptions.Poll(new Requester(null!, "the earlier poll"), earlier, now: 0);
        subscriptions.Add(new OutputChunk(4, default, "two\n", false));

        (Requester to, Updates updates) = Assert.Single(subscriptions.TakeResponses());
        Assert.Same(waiting, to);
        Assert.Equal("two\n", Assert.Single(updates.Output).Text);
    }
}
