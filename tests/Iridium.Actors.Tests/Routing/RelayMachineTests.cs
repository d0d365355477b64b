using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Routing;

[Trait("Category", "Core")]
public sealed class RelayMachineTests : IRelayHost
{
    private readonly List<string> _effects = [];
    private readonly RelayMachine _machine;

    public RelayMachineTests() => _machine = new RelayMachine(this);

    public bool HasPeers { get; private set; } = true;

    public long Milliseconds { get; private set; }

    [Fact]
    public void A_node_without_relayed_peers_does_not_poll()
    {
        HasPeers = false;

        _machine.OnPollDue();

        Assert.Empty(_effects);
    }

    [Fact]
    public void Polls_slow_down_while_they_find_nothing_and_hurry_after_a_message()
    {
        for (int poll = 0; poll < 6; poll++)
        {
            _machine.OnPollDue();
            _machine.OnPolled(hasMessages: false);
        }
        Assert.Equal(["10", "20", "40", "80", "100", "100"], _effects.Where(effect => effect != "poll"));
        _effects.Clear();

        _machine.OnPollDue();
        _machine.OnPollDue();
        _machine.OnPolled(hasMessages: true);
        _machine.OnPolled(hasMessages: false);

        Assert.Equal(["poll", "poll", "10"], _effects);
    }

    [Fact]
    public void One_tenants_unwritten_messages_do_not_take_the_room_of_another()
    {
        _machine.OnWriting("large", RelayMachine.MaxUnwrittenBytes);
        Assert.Equal((false, true), (_machine.HasRoom("large"), _machine.HasRoom("other")));

        _machine.OnWritten("large", RelayMachine.MaxUnwrittenBytes);

        Assert.True(_machine.HasRoom("large"));
    }

    /// <param name="pieces">The letter of each message of three bytes, and the offset of the byte.</param>
    [Theory]
    [InlineData("a0 a1 a2 b0 b1 b2", "aaa bbb")]
    [InlineData("a0 a1 a1 a2 a2", "aaa")]
    [InlineData("a0 a2 b0 b1 b2", "bbb")]
    [InlineData("a0 b1 b2", "")]
    [InlineData("a0 A0 a1 A1 A2 a2", "AAA aaa")]
    public void A_message_arrives_whole_or_not_at_all(string pieces, string expected)
    {
        IEnumerable<string> messages =
            from piece in pieces.Split(' ')
            let tenant = char.IsUpper(piece[0]) ? "upper" : "lower"
            let whole = _machine.OnPiece(new MessagePiece(0, 1, tenant, piece[0], piece[1] - '0', 3, [(byte)piece[0]]))
            where whole is not null
            select System.Text.Encoding.ASCII.GetString(whole);

        Assert.Equal(expected, string.Join(' ', messages));
    }

    [Theory]
    [InlineData(RelayMachine.MaxGapMilliseconds, true)]
    [InlineData(RelayMachine.MaxGapMilliseconds + 1, false)]
    public void An_incomplete_message_is_kept_only_for_a_while(int gap, bool isKept)
    {
        _machine.OnPiece(new MessagePiece(1, 1, "tenant", 1, Start: 0, Total: 2, [1]));

        Milliseconds += gap;
        _machine.OnPollDue();

        Assert.Equal(
            isKept,
            _machine.OnPiece(new MessagePiece(2, 1, "tenant", 1, Start: 1, Total: 2, [2])) is not null
        );
    }

    void IRelayHost.Poll() => _effects.Add("poll");

    void IRelayHost.SchedulePoll(TimeSpan delay) => _effects.Add($"{delay.TotalMilliseconds}");
}
