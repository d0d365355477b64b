using Iridium.Actors.Engine.Activations;

namespace Iridium.Actors.Tests.Activations;

[Trait("Category", "Core")]
public sealed class StepCheckTests
{
    [Theory]
    [InlineData(true, true, "it accepts an event twice")]
    [InlineData(false, true, "it accepts an event twice")]
    [InlineData(true, false, null)]
    public void A_commit_cannot_require_an_event_that_it_has_deleted(bool first, bool second, string? violation)
    {
        var check = new StepCheck(isDurable: true, sequenceNr: 0, outputEnd: 0, fuel: 0);
        var commit = new RuntimeCommit(0, null, null, [], [])
        {
            AcceptedEvents = [new("key", IsNew: first), new("key", IsNew: second)],
        };

        Assert.Equal(violation, check.Check(commit));
    }
}
