using Google.Protobuf;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// What a program remembers of its senders across a snapshot. A call whose sender was dropped runs again when it is
/// repeated.
/// </summary>
[Trait("Category", "Core")]
public sealed class DeduplicationTests
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly Inbox _inbox = new(new OutputGate(isDurable: true));

    [Fact]
    public void Large_results_go_to_the_store_when_the_table_is_full_and_none_is_lost()
    {
        ByteString value = ByteString.CopyFrom(new byte[16 << 20]);
        for (int sender = 1; sender <= 8; sender++)
            _inbox.Complete(Accept(sender, at: sender), new CallResult { Value = value }, now: sender);

        DeduplicationTable restored = Restore();

        Assert.All(Enumerable.Range(1, 8), sender => Assert.Equal(1, restored.Latest(sender)));
        Assert.NotNull(restored.Find(1, 1));
        Assert.Equal([2, 3, 4, 5, 6, 7, 8], _inbox.TakeResults().Select(stored => stored.Key.Sender));
    }

    [Fact]
    public void A_sender_is_remembered_however_long_its_call_takes()
    {
        Call slow = Accept(sender: 1, at: Day);
        _inbox.Complete(Accept(sender: 2, at: 30 * Day), new CallResult(), 30 * Day);
        Assert.Equal(1, Restore().Latest(1));

        _inbox.Complete(slow, new CallResult(), 31 * Day);

        Assert.NotNull(Restore().Find(1, 1));
    }

    [Fact]
    public void A_caller_is_not_forgotten_if_it_has_called_again_or_its_call_is_pending()
    {
        DeduplicationTable table = _inbox.Deduplication;
        foreach (long sender in (long[])[1, 2, 3])
            table.Accept(sender, number: 1, acknowledged: 0, at: Day, isNamedProgram: true);
        table.Accept(id: 4, number: 1, acknowledged: 0, at: Day);
        table.Accept(id: 5, number: 1, acknowledged: 0, at: 2 * Day, isNamedProgram: true);
        Accept(sender: 3, at: Day);

        List<SilentCaller> silent = Restore().FindSilent(since: Day);
        table.Accept(id: 2, number: 2, acknowledged: 0, at: 2 * Day);
        table.Forget(silent);

        Assert.Equal([0, 2, 1, 1, 1], Enumerable.Range(1, 5).Select(sender => table.Latest(sender)));
        Assert.Equal(Restore().Bytes, table.Bytes);
    }

    private Call Accept(long sender, long at)
    {
        var call = new Call
        {
            Sender = sender,
            Number = 1,
            At = at,
            Function = "approve",
        };
        _inbox.Accept(call);
        return call;
    }

    private DeduplicationTable Restore()
    {
        var snapshot = new ProgramSnapshot();
        _inbox.Save(snapshot);
        return new DeduplicationTable(snapshot.Senders);
    }
}
