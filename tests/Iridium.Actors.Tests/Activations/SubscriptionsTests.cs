using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Activations;

[Trait("Category", "Core")]
public sealed class SubscriptionsTests
{
    private const long NodeId = 7;

    private static readonly ReadUpdates Cursor = new(
        Subscriber: 1,
        Offset: 0,
        Exits: 0,
        Run: 1,
        InputRequest: 0,
        NodeId
    );

    private static readonly Requester Requester = new(new Request(ProgramId.Create("tenant", "script"), Cursor), "");

    private readonly Subscriptions _subscriptions = new(
        0,
        new Updates(0, [], null, 0, 0, NodeId, new ProgramAttached("node1", 1))
    );

    public SubscriptionsTests() => _subscriptions.Started(1);

    [Fact]
    public void A_poll_without_news_is_parked_and_gets_one_reply()
    {
        Assert.IsType<Accepted>(_subscriptions.Poll(Requester, Cursor, now: 0));
        Assert.Empty(_subscriptions.TakeResponses());

        Print("a");

        Assert.Equal("a", TextOf(Assert.Single(_subscriptions.TakeResponses()).Updates));
        Assert.Empty(_subscriptions.TakeResponses());
    }

    [Fact]
    public void Output_exits_and_requests_for_input_are_read_in_their_order()
    {
        Print("first");
        Exit(run: 1, isFinal: false);
        _subscriptions.Started(2);
        Print("second");
        _subscriptions.Update(inputRequest: 9, fuel: 0);

        Updates first = Read(Cursor),
            second = Read(Cursor with { Offset = 5, Exits = 1 });

        Assert.Equal(("first", 1, 1, 0), (TextOf(first), first.Exit?.Run, first.Run, first.InputRequest));
        Assert.Equal(("second", null, 2, 9), (TextOf(second), second.Exit, second.Run, second.InputRequest));
        Assert.IsType<Accepted>(
            _subscriptions.Poll(Requester, Cursor with { Offset = 11, Exits = 1, Run = 2, InputRequest = 9 }, now: 0)
        );
    }

    [Fact]
    public void The_final_exit_comes_after_the_last_batch()
    {
        for (int count = 0; count < 20; count++)
            Print(new string('x', ProgramOutput.MaxChunk));
        Exit(run: 1, isFinal: true);

        (long offset, int batches) = (0, 0);
        for (bool isFinal = false; !isFinal; batches++)
        {
            Updates updates = Read(Cursor with { Offset = offset });
            Assert.Equal(offset, updates.Output[0].Offset);
            (offset, isFinal) = (updates.Output[^1].End, updates.IsFinal);
        }

        Assert.Equal((20 * ProgramOutput.MaxChunk, 7), (offset, batches));
    }

    [Fact]
    public void A_subscriber_is_behind_before_its_output_is_dropped_and_memory_stays_bounded()
    {
        _subscriptions.Poll(Requester, Cursor, now: 0);
        while (!_subscriptions.IsSubscriberBehind(now: 0))
            Print("x");
        Assert.Equal(0, Read(Cursor).Start);

        for (int count = 0; count < 100_000; count++)
            Print("x");

        Assert.InRange(_subscriptions.Bytes, 1 << 20, 2 << 20);
        Assert.True(Read(Cursor).Start > 0);
        _subscriptions.Remove(Cursor.Subscriber);
        Assert.False(_subscriptions.IsSubscriberBehind(now: 0));
    }

    [Fact]
    public void The_number_of_subscribers_is_limited()
    {
        for (int subscriber = 1; subscriber <= 1000; subscriber++)
            Assert.IsType<Accepted>(_subscriptions.Poll(Requester, Cursor with { Subscriber = subscriber }, now: 0));

        Assert.IsType<Busy>(_subscriptions.Poll(Requester, Cursor with { Subscriber = 1001 }, now: 0));
        Assert.IsType<Accepted>(_subscriptions.Poll(Requester, Cursor, now: 0));
        Assert.IsType<Updates>(_subscriptions.Poll(Requester, Cursor with { Subscriber = 0 }, now: 0));
    }

    private static string TextOf(Updates updates) => string.Concat(updates.Output.Select(chunk => chunk.Text));

    private Updates Read(ReadUpdates cursor) => Assert.IsType<Updates>(_subscriptions.Poll(Requester, cursor, now: 0));

    private void Print(string text) => _subscriptions.Add(new OutputChunk(_subscriptions.End, default, text, false));

    private void Exit(int run, bool isFinal) =>
        _subscriptions.Add(new ProgramEffect.Exited(new ProgramExit(ProgramStatus.Failed, 1, 0, run), isFinal));
}
