using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Routing;

[Trait("Category", "Core")]
public sealed class RelayMachineTests : IRelayHost
{
    private readonly List<string> _effects = [];
    private readonly RelayMachine _machine;

    public RelayMachineTests() => _machine = new RelayMachine(this);

    public bool HasPeers { get; private set; } = true;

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

    void IRelayHost.Poll() => _effects.Add("poll");

    void IRelayHost.SchedulePoll(TimeSpan delay) => _effects.Add($"{delay.TotalMilliseconds}");
}
