using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Configs;
using Akka.TestKit.Xunit2;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Routing;

/// <summary>What a transmitter transmits, in virtual time. The test actor stands in for the program.</summary>
[Trait("Category", "Core")]
public sealed class TransmitterSpec : TestKit
{
    private const int StepMilliseconds = 25;

    private readonly FakeTimeProvider _time = new();
    private readonly Transmitter _transmitter;
    private readonly ActorSelection _actor;
    private readonly ClusterView _view;

    public TransmitterSpec()
        : base(TestConfigs.TestSchedulerConfig)
    {
        var membership = new ClusterMembership(Sys, new NodeOptions { Alias = "a" }, []);
        _view = membership.View;
        var routes = new Routes(membership, new AkkaClusterNetwork(Sys, membership, "")) { LocalNode = TestActor };
        _transmitter = new Transmitter(node: 1, actors: 1, new NodeEnvironment(_time, Random.Shared));
        _transmitter.Start(Sys, routes, membership);
        _actor = Sys.ActorSelection("/user/transmitter-0");
    }

    [Fact]
    public async Task Retries_merge_into_the_call_that_is_in_flight_and_get_its_result()
    {
        PendingRequest first = Submit("key");
        _transmitter.Detach(first);
        PendingRequest abandoned = Submit("key");
        _transmitter.Detach(abandoned);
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
            _transmitter.Detach(call);

        List<Request> sent = await ReceiveUpToAsync(Submit("after"));

        // A call without a key is sent once more, to say that nobody waits for its result.
        Assert.Equal(key is null ? 2 : 1, sent.Max(request => request.Attempt));
    }

    [Fact]
    public async Task A_request_without_a_reply_is_repeated_less_and_less_often()
    {
        Submit(null);

        List<int> waits = [];
        for (int attempt = 1; attempt <= 5; attempt++)
            waits.Add((await AdvanceUntilSentAsync()).Milliseconds);

        Assert.Equal([0, 1000, 2000, 4000, 4000], waits);
    }

    [Fact]
    public async Task A_call_that_the_store_has_lost_after_it_was_accepted_can_be_repeated()
    {
        PendingRequest call = Submit("key");
        Request sent = await ExpectMsgAsync<Request>(TestNode.Patience);
        _actor.Tell(sent.ReplyWith(new Accepted()));
        _actor.Tell(new Deactivated(call.Program));
        (Request reminder, _) = await AdvanceUntilSentAsync();
        Assert.IsType<GetResult>(reminder.Body);

        _actor.Tell(reminder.ReplyWith(new Failed(FailureKind.CallNotFound, "There is no such call.")));

        var failure = Assert.IsType<Failed>(await call.Response.WaitAsync(TestNode.Patience));
        Assert.Equal(FailureKind.StoreUnavailable, failure.Kind);
    }

    [Fact]
    public async Task A_request_that_is_sent_back_again_and_again_backs_off()
    {
        Submit(null);

        List<int> waits = [];
        for (int attempt = 1; attempt <= 10; attempt++)
        {
            (Request request, int milliseconds) = await AdvanceUntilSentAsync();
            waits.Add(milliseconds);
            _actor.Tell(request.ReplyWith(new Resend()));
        }

        // The pauses double from 20 ms to at most 500 ms, and each ends with a tick.
        Assert.Equal([0, 0, 0, 0, 25, 50, 100, 175, 325, 500], waits);
    }

    [Theory]
    [InlineData(null, false, 5000, true)]
    [InlineData(null, true, 0, false)]
    [InlineData("key", false, 0, true)]
    [InlineData("key", false, 5000, false)]
    public async Task An_outdated_call_goes_to_the_successor_only_if_it_cannot_have_run(
        string? key,
        bool isRepeated,
        int milliseconds,
        bool isPassedOn
    )
    {
        var invoke = new Invoke("add", [], CallMode.Call) { IdempotencyKey = key };
        var host = new TransmitterRecorder(_view);
        var machine = new TransmitterMachine(host, firstCorrelation: 0);
        var call = new PendingRequest(ProgramId.Create("tenant", "p"), invoke)
        {
            Number = 1,
            Addressee = new Addressee(LatestDeletion: 5, isRepeated),
        };
        machine.OnSubmit(call);
        host.Milliseconds += milliseconds;

        machine.OnReply(host.Sent[0].ReplyWith(new Outdated(7)), TestActor);

        Assert.Equal(isPassedOn ? [5, 7] : [5], host.Sent.Select(request => request.LatestDeletion));
        Assert.Equal(isPassedOn ? null : Failed.Deleted(call.Program), call.IsCompleted ? await call.Response : null);
    }

    [Fact]
    public async Task Calls_that_waited_behind_one_for_a_deleted_program_fail_with_it()
    {
        var host = new TransmitterRecorder(_view);
        var machine = new TransmitterMachine(host, firstCorrelation: 0);
        PendingRequest[] lines =
        [
            .. Enumerable
                .Range(1, 2)
                .Select(number => new PendingRequest(ProgramId.Create("tenant", "p"), new WriteLine(""))
                {
                    Number = number,
                    LatestDeletion = 5,
                }),
        ];
        machine.OnSubmit(lines[0]);
        machine.OnReply(host.Sent[0].ReplyWith(new Busy("its queue is full"), instance: 1), TestActor);
        machine.OnSubmit(lines[1]);
        machine.OnDeactivated(lines[0].Program);

        foreach (Request request in host.Sent[1..])
            machine.OnReply(request.ReplyWith(new Outdated(7)), TestActor);

        Assert.True(lines[1].IsCompleted);
        Assert.Equal(Failed.Deleted(lines[1].Program), await lines[1].Response);
    }

    /// <summary>Level 0 lacks today's requests, as today's level lacks those of the next.</summary>
    [Fact]
    public void A_request_is_not_sent_while_it_could_reach_a_node_that_does_not_know_it()
    {
        Peer older = _view.Self with { Profile = new NodeProfile(2, "old", []) { Level = 0 } };
        var host = new TransmitterRecorder(_view with { Nodes = [_view.Self, older] });
        var machine = new TransmitterMachine(host, firstCorrelation: 0);

        machine.OnSubmit(new PendingRequest(new ProgramId("tenant", "", "old"), new GetUsage()));
        machine.OnSubmit(new PendingRequest(new ProgramId("tenant", "", "a"), new GetActivity()));
        machine.OnSubmit(new PendingRequest(ProgramId.Create("tenant", "p"), new Wake()));

        Assert.Equal([new GetActivity()], host.Sent.Select(request => request.Body));
        Assert.StartsWith("Node old needs a newer release", Assert.IsType<Failed>(host.Answers[0].Body).Message);
        Assert.StartsWith("node old needs a newer release", Assert.IsType<Busy>(host.Answers[1].Body).Reason);

        host.Answers.ForEach(reply => machine.OnReply(reply, TestActor));
        host.View = _view;
        host.Milliseconds += 500;
        machine.OnTick();

        Assert.Equal([new GetActivity(), new Wake()], host.Sent.Select(request => request.Body));
    }

    private PendingRequest Submit(string? key, string function = "add") =>
        _transmitter.Submit(
            new PendingRequest(
                ProgramId.Create("tenant", "p"),
                new Invoke(function, [], CallMode.Call) { IdempotencyKey = key }
            )
        );

    /// <summary>Returns the next request, and the virtual time that has passed until it was sent.</summary>
    private async Task<(Request Request, int Milliseconds)> AdvanceUntilSentAsync()
    {
        var step = TimeSpan.FromMilliseconds(StepMilliseconds);
        for (int waited = 0; waited < 60_000; waited += StepMilliseconds)
        {
            // The transmitter answers this only after everything that is in its mailbox.
            _actor.Tell(new Identify(0), TestActor);
            if (await ExpectMsgAsync<object>(TestNode.Patience) is Request request)
            {
                await ExpectMsgAsync<ActorIdentity>(TestNode.Patience);
                return (request, waited);
            }
            _time.Advance(step);
            ((TestScheduler)Sys.Scheduler).Advance(step);
        }
        throw new TimeoutException("The transmitter has sent nothing in a minute of virtual time.");
    }

    private async Task<List<Request>> ReceiveUpToAsync(PendingRequest last)
    {
        List<Request> sent = [];
        while (sent.LastOrDefault()?.Number != last.Number)
            sent.Add(await ExpectMsgAsync<Request>(TestNode.Patience));
        return sent;
    }

    /// <summary>A host that never ticks, so that no timeout adds a transmission.</summary>
    private sealed class TransmitterRecorder(ClusterView view) : ITransmitterHost
    {
        public List<Request> Sent { get; } = [];

        public long Milliseconds { get; set; }

        public List<Reply> Answers { get; } = [];

        public ClusterView View { get; set; } = view;

        public void SendToActivation(object activation, Request request) => Sent.Add(request);

        public void SendToNode(Peer node, Request request) => Sent.Add(request);

        public void NoteDeletion(long number) { }

        public void Answer(Reply reply) => Answers.Add(reply);

        public void Fetch(PendingRequest request, Reply reply, LargeBody body, object sender) { }

        public void ScheduleTick(TimeSpan delay) { }
    }
}
