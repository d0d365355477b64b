using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Tests.Membership;

[Trait("Category", "Core")]
public sealed class DeadProcessRuleTests
{
    [Theory]
    [InlineData(3, 2, true, true)]
    [InlineData(2, 1, false, true)]
    [InlineData(4, 2, false, true)]
    [InlineData(3, 1, false, false)]
    [InlineData(5, 3, true, true)]
    public void Only_a_side_that_could_continue_alone_downs_a_member(
        int members,
        int alive,
        bool isRemoteDowned,
        bool isLocalDowned
    )
    {
        Assert.Equal(isRemoteDowned, DeadProcessRule.IsDead(PortStatus.Refused, members, alive));
        Assert.Equal(isLocalDowned, DeadProcessRule.IsDead(PortStatus.RefusedLocally, members, alive));
    }

    [Theory]
    [InlineData(PortStatus.Unknown)]
    [InlineData(PortStatus.Open)]
    internal void Silence_and_an_open_port_prove_nothing(PortStatus status) =>
        Assert.False(DeadProcessRule.IsDead(status, members: 5, alive: 4));
}
