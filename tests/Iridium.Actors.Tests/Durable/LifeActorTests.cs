using Akka.Actor;
using Akka.TestKit;

namespace Iridium.Actors.Tests;

/// <summary>What may happen to a durable program between its node and its store.</summary>
public sealed class LifeActorTests : IAsyncLifetime
{
    private StoreNode _node = null!;
    private TestProbe _front = null!;
    private TestProbe _sender = null!;

    public async Task InitializeAsync()
    {
        _node = await StoreNode.Start();
        _front = Probe.In(_node.System);
        _sender = Probe.In(_node.System);
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    /// <summary>As after a cut or a long pause: two nodes believe that they run the program.</summary>
    [Fact]
    public async Task A_life_that_was_overtaken_is_refused_although_the_next_one_has_deleted_its_records()
    {
        StoredProgram program = await _node.Add("sum", DurableSamples.Sum);
        IActorRef former = await _node.Begin("sum", _front);
        await Send(former, 1);
        TestProbe other = Probe.In(_node.System);
        IActorRef next = await _node.Begin("sum", other);
        for (int number = 2; number < 20; number++) await Send(next, number);
        next.Tell(LifeMessages.End.Instance);
        await other.Next<LifeMessages.Ended>();
        await _node.Host.Store.Clean(program, long.MaxValue, long.MaxValue, new StoreOptions { HistoryBytes = 0 });
        Assert.Equal(2, _node.Store.Execute("UPDATE iridium_journal SET deleted = deleted"));

        former.Tell(new DurableMessages.Input("sum", "me", 20, ["9"]), _sender);

        await _front.Next<LifeMessages.Failed>();
        Assert.False(_sender.HasMessages);
    }

    [Fact]
    public async Task A_damaged_snapshot_costs_nothing_and_a_damaged_record_is_named()
    {
        await _node.Add("sum", DurableSamples.Sum);
        IActorRef life = await _node.Begin("sum", _front);
        for (int number = 1; number <= 3; number++)
        {
            await Send(life, number);
            life.Tell(LifeMessages.End.Instance);
            await _front.Next<LifeMessages.Ended>();
            life = await _node.Begin("sum", _front);
        }
        await Send(life, 4);
        await Stop(life);

        Damage("snapshot", "snapshot");
        await _node.Begin("sum", _front);
        Assert.Matches(@"^snapshot \d+ is damaged", await Failure());
        await _sender.AwaitAssertAsync(
            () => Assert.Equal(2, _node.Store.Execute("UPDATE iridium_snapshot SET created = created")),
            TimeSpan.FromSeconds(60));
        life = await _node.Begin("sum", _front);
        await Send(life, 5);
        Assert.Equal("Number? 1\nNumber? 2\nNumber? 3\nNumber? 4\nNumber? 5\nNumber? ", await Output(life));

        await Stop(life);
        Damage("journal", "message");
        await _node.Begin("sum", _front);
        Assert.Matches(@"^record \d+ is damaged", await Failure());

        _node.Store.Execute("DELETE FROM iridium_snapshot");
        _node.Store.Execute("DELETE FROM iridium_journal WHERE sequence_number = 2");
        await _node.Begin("sum", _front);
        Assert.Equal("record 2 is missing", await Failure());
    }

    [Fact]
    public async Task What_is_kept_of_the_past_depends_on_its_age_and_size()
    {
        StoredProgram program = await _node.Add("sum", DurableSamples.Sum);
        for (int number = 1; number <= 6; number++)
        {
            IActorRef life = await _node.Begin("sum", _front);
            await Send(life, number);
            life.Tell(LifeMessages.End.Instance);
            await _front.Next<LifeMessages.Ended>();
        }
        StoredEvent[] snapshots =
            [.. (await _node.Host.Store.EventsOf(program)).Where(one => one.Message is Records.Saved)];
        Assert.Equal(6, snapshots.Length);
        List<long> printedBefore = [];
        foreach (StoreOptions options in new StoreOptions[]
            { new(), new() { HistoryBytes = 1000 }, new() { HistoryAge = TimeSpan.Zero } })
        {
            await _node.Host.Store.Clean(program, snapshots[^2].Number, snapshots[^2].Number, options);
            ProgramHistory history = await _node.Host.HistoryOf(_node.System, program);
            Assert.Equal(
                "Number? 1\nNumber? 2\nNumber? 3\nNumber? 4\nNumber? 5\nNumber? 6\nNumber? ", $"{history.Run.Output}");
            history.GoTo(0);
            printedBefore.Add(history.Run.Output.End);
        }
        Assert.Equal([0, "Number? 1\nNumber? 2\nNumber? 3\nNumber? ".Length, "Number? 1\nNumber? 2\nNumber? 3\nNumber? 4\nNumber? 5\nNumber? ".Length], printedBefore);
    }

    [Fact]
    public async Task A_new_life_keeps_its_output_for_who_followed_the_last_one()
    {
        await _node.Add("talker", ".data\n.code\nagain: inc $0\nprti $0\ngoto @again\n");
        IActorRef life = await _node.Begin("talker", _front);
        Assert.StartsWith("123", await Output(life));
        await Stop(life);
        TestProbe front = Probe.In(_node.System);
        life = await _node.Begin("talker", front);
        await front.FishForMessageAsync(
            news => news is ProgramRow { State: ProgramState.Throttled }, TimeSpan.FromSeconds(60));
        Assert.StartsWith("123", await Output(life));
    }

    /// <summary>Writes something else in the place of the latest.</summary>
    private void Damage(string table, string column) => Assert.Equal(1, _node.Store.Execute(
        $"""
        UPDATE iridium_{table} SET {column} = @bytes
        WHERE sequence_number = (SELECT MAX(sequence_number) FROM iridium_{table})
        """,
        new byte[100]));

    /// <summary>Why a life ended.</summary>
    private async Task<string?> Failure()
    {
        ProgramRow row = await _front.Next<ProgramRow>();
        while (row.Detail is null || row.Detail.StartsWith("the store has not")) row = await _front.Next<ProgramRow>();
        return row.Detail;
    }

    private async Task Send(IActorRef life, int number)
    {
        life.Tell(new DurableMessages.Input("sum", "me", number, ["1"]), _sender);
        Assert.Equal(number, (await _sender.Next<DurableMessages.InputStored>()).Number);
    }

    private async Task<string> Output(IActorRef life)
    {
        TestProbe follower = Probe.In(_node.System);
        life.Tell(new DurableMessages.Follow("sum", 0), follower);
        return (await follower.Next<DurableMessages.Output>()).Text;
    }

    private async Task Stop(IActorRef life)
    {
        _sender.Watch(life);
        _node.System.Stop(life);
        await _sender.Next<Terminated>();
    }
}
