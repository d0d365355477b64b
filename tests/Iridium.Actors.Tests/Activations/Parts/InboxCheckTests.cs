using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class InboxCheckTests
{
    /// <summary>A read can wake the event that it finds, whose delivery would then cause the next read.</summary>
    [Theory, InlineData(0, 1), InlineData(1, 2)]
    public void Only_an_event_after_the_one_found_last_ends_the_pause_between_reads(int secondsLater, int reads)
    {
        var test = TestActivation.Running();
        var check = new InboxCheck(test.Row, test.Inputs, new ActivationTimers(test.Host), test.Host);
        var found = new NextEvent(DateTimeOffset.UnixEpoch, Handler: "pay");
        check.Request();
        check.Complete(found);
        test.StepTo(TestActivation.Idle);

        check.NoteEvent(found.PublishedAt.AddSeconds(secondsLater));
        check.Request();

        Assert.Equal(reads, test.World.Count("ReadNextEvent"));
    }
}
