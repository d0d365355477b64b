using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class OutputFeedTests
{
    private readonly TestActivation _test = TestActivation.Running();

    public OutputFeedTests() =>
        _test.Output.Answer(new Requester(_test.RequestOf(new ReadUpdates(1, 0, 0, 0, 0, Node: 1)), "reader"));

    [Fact]
    public void A_request_for_input_waits_for_the_commit_of_the_output_before_it()
    {
        _test.StepTo(TestActivation.Idle with { InputRequest = 5 });
        _test.BeginCommit();
        _test.Output.NotifySubscribers();
        Assert.Empty(_test.Responses.OfType<Updates>());

        _test.Gate.Complete();
        _test.Output.NotifySubscribers();

        Assert.Equal(5, Assert.Single(_test.Responses.OfType<Updates>()).InputRequest);
    }

    [Fact]
    public void A_waiting_subscriber_learns_that_the_program_was_lost()
    {
        _test.Output.Abort(ProgramStatus.Lost);

        Assert.Equal(ProgramStatus.Lost, Assert.Single(_test.Responses.OfType<Updates>()).Exit!.Status);
    }
}
