using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Delivery;

/// <summary>What an outbox transmits. The test actor stands in for the program.</summary>
public sealed class OutboxSpec : TestKit
{
    private readonly Outbox _outbox;
    private readonly ActorSelection _actor;
    private readonly Routes _routes;

    public OutboxSpec()
    {
        var membership = new Membership(Sys, new NodeOptions { Alias = "a" }, []);
        _routes = new Routes(Sys, membership, _ => TestActor) { Entities = TestActor, LocalEntities = TestActor };
        _outbox = new Outbox(node: 1, actors: 1, NodeEnvironment.Default);
        _outbox.Start(Sys, _routes, membership);
        _actor = Sys.ActorSelection("/user/outbox-0");
    }

    [Fact]
    public async Task Retries_merge_into_the_call_that_is_in_flight_and_get_its_result()
    {
        PendingRequest first = Submit("key");
        _outbox.Detach(first);
        PendingRequest abandoned = Submit("key");
        _outbox.Detach(abandoned);
        PendingRequest waiting = Submit("key");
        PendingRequest conflicting = Submit("key", function: "other");

        List<Request> sent = await ReceiveUpToAsync(conflicting);
        Assert.Equal([first.Number, conflicting.Number], sent.Select(request => request.Number).Distinct());
        var result = new Returned([1]);
        _actor.Tell(sent[0].ReplyWith(new Accepted()));
        _actor.Tell(sent[0].ReplyWith(result));

        Assert.Same(result, await waiting.Response.WaitAsync(TestNode.Patience));
        Assert.IsType<Accepted>(await abandoned.Response.WaitAsync(TestNode.Patience));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("key")]
    public async Task A_caller_that_stops_waiting_does_not_cause_the_other_calls_to_be_repeated(string? key)
    {
        Submit("before");
        PendingRequest[] calls = [.. Enumerable.Range(0, 50).Select(index => Submit(key is null ? null : $"{index}"))];
        foreach (PendingRequest call in calls)
            _outbox.Detach(call);

        List<Request> sent = await ReceiveUpToAsync(Submit("after"));

        // A slow machine may add a round for a timeout, but not one for each caller.
        Assert.InRange(sent.Max(request => request.Attempt), 1, 10);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_request_without_a_reply_is_repeated_less_and_less_often()
    {
        long began = Environment.TickCount64;
        Submit(null);

        await FishForMessageAsync<Request>(request => request.Attempt == 3, TestNode.Patience);

        Assert.InRange(Environment.TickCount64 - began, 1000 + 2000, long.MaxValue);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_request_that_the_shard_region_keeps_losing_goes_to_an_entity_on_this_node()
    {
        TestProbe region = CreateTestProbe();
        _routes.Entities = region;
        PendingRequest call = Submit(null);
        await region.ExpectMsgAsync<Request>(TestNode.Patience);

        Request bypassing = await ExpectMsgAsync<Request>(TestNode.Patience);
        _actor.Tell(bypassing.ReplyWith(new Returned([1])));

        Assert.IsType<Returned>(await call.Response.WaitAsync(TestNode.Patience));
    }

    [Fact]
    public async Task A_call_that_the_store_has_lost_after_it_was_accepted_can_be_repeated()
    {
        PendingRequest call = Submit("key");
        Request sent = await ExpectMsgAsync<Request>(TestNode.Patience);
        _actor.Tell(sent.ReplyWith(new Accepted()));
        _actor.Tell(new Deactivated(call.Program));
        Request reminder = await FishForMessageAsync<Request>(request => request.Body is GetResult, TestNode.Patience);

        _actor.Tell(reminder.ReplyWith(new Failed(FailureKind.CallNotFound, "There is no such call.")));

        var failure = Assert.IsType<Failed>(await call.Response.WaitAsync(TestNode.Patience));
        Assert.Equal(FailureKind.StoreUnavailable, failure.Kind);
    }

    [Fact]
    public async Task A_request_that_is_sent_back_again_and_again_backs_off()
    {
        long began = Environment.TickCount64;
        Submit(null);

        for (int attempt = 1; attempt <= 9; attempt++)
            _actor.Tell((await ExpectMsgAsync<Request>(TestNode.Patience)).ReplyWith(new Resend()));

        Assert.InRange(Environment.TickCount64 - began, 20 + 40 + 80 + 160 + 320, long.MaxValue);
    }

    private PendingRequest Submit(string? key, string function = "add") =>
        _outbox.Submit(
            new PendingRequest(
                ProgramId.Create("tenant", "p"),
                new Invoke(function, [], CallMode.Call) { IdempotencyKey = key }
            )
        );

    private async Task<List<Request>> ReceiveUpToAsync(PendingRequest last)
    {
        List<Request> sent = [];
        while (sent.LastOrDefault()?.Number != last.Number)
            sent.Add(await ExpectMsgAsync<Request>(TestNode.Patience));
        return sent;
    }
}
