using Google.Protobuf;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// What a program remembers of its senders across a snapshot. A call whose sender was dropped runs again when it is
/// repeated.
/// </summary>
public sealed class DeduplicationTests
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly Inbox _inbox = new(new OutputGate(isDurable: true), new ProgramSnapshot());

    [Fact]
    public void Large_results_displace_other_results_but_no_senders()
    {
        ByteString value = ByteString.CopyFrom(new byte[16 << 20]);
        for (int sender = 1; sender <= 8; sender++)
            _inbox.Complete(Accept(sender, at: sender), new CallResult { Value = value }, now: sender);

        DeduplicationTable restored = Restore();

        Assert.All(Enumerable.Range(1, 8), sender => Assert.Equal(1, restored.Latest(sender)));
        Assert.NotNull(restored.Find(8, 1));
        Assert.Null(restored.Find(1, 1));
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
