using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.Protocol;
using Iridium.Actors.Sharding;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Delivery;

/// <summary>What an entity does with the requests that wait. The test actor stands in for their sender.</summary>
public sealed class ProgramEntitySpec : TestKit
{
    private static readonly ProgramId Counter = ProgramId.Create(ProgramId.DefaultTenant, "counter");

    private readonly FakeTimeProvider _time = new();
    private readonly TestProbe _node;
    private readonly IActorRef _entity;

    public ProgramEntitySpec()
    {
        _node = CreateTestProbe();
        var membership = new Membership(Sys, new NodeOptions { Alias = "a" }, []);
        var routes = new Routes(Sys, membership, _ => _node.Ref) { LocalNode = _node };
        _entity = Sys.ActorOf(ProgramEntity.Props(routes, new NodeEnvironment(_time, Random.Shared)));
    }

    [Fact]
    public async Task A_lookup_that_began_before_an_instance_was_known_does_not_show_it_to_be_deleted()
    {
        var notFound = new NotActivated(new Failed(FailureKind.NotFound, "There is no such program."));
        _entity.Tell(new Request(Counter, new Wake()) { Correlation = 1 });
        await _node.ExpectMsgAsync<Activate>(TestNode.Patience);
        _entity.Tell(new Request(Counter, new Wake()) { Correlation = 2, Instance = 5 });

        _entity.Tell(notFound);

        Assert.Equal(1, (await ExpectMsgAsync<Reply>(TestNode.Patience)).Correlation);
        await _node.ExpectMsgAsync<Activate>(TestNode.Patience);
        _entity.Tell(notFound);
        Assert.Equal(Failed.Deleted(Counter), (await ExpectMsgAsync<Reply>(TestNode.Patience)).Body);
    }

    [Fact]
    public async Task A_request_that_its_sender_has_stopped_repeating_is_not_delivered()
    {
        _entity.Tell(new Request(Counter, new Wake()) { Correlation = 1, Attempt = 1 });
        await _node.ExpectMsgAsync<Activate>(TestNode.Patience);
        _time.Advance(TimeSpan.FromMinutes(1));
        _entity.Tell(new Request(Counter, new Wake()) { Correlation = 2, Attempt = 2 });
        await _node.ExpectMsgAsync<Activate>(TestNode.Patience);

        _node.Send(_entity, new Activated());

        Assert.Equal(2, (await _node.ExpectMsgAsync<Request>(TestNode.Patience)).Correlation);
    }
}
