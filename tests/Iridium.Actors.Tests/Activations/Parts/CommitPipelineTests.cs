using Iridium.Actors.Engine.Activations;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class CommitPipelineTests
{
    private static readonly ProgramEffect Send = new ProgramEffect.Send(1, "q", TestActivation.Call, 0, new(0, false));
    private static readonly ProgramEffect Started = new ProgramEffect.Started(1);

    private readonly TestActivation _test = TestActivation.Running();
    private readonly CommitPipeline _commits;

    public CommitPipelineTests() =>
        _commits = new(
            _test.Activation,
            _test.Row,
            _test.Steps,
            _test.Gate,
            _test.Callers,
            _test.Output,
            _test.Memory,
            new(_test.Host),
            _test.Host
        );

    [Fact]
    public void Effects_leave_in_order_and_only_after_their_commit()
    {
        AddStep();
        Assert.Equal((1, 0), (_test.World.Count("Write"), _test.World.Count("Perform")));
        Assert.Throws<InvariantException>(() => _commits.ReleaseEffects(defersCalls: false));

        _commits.Complete();
        _commits.ReleaseEffects(defersCalls: false);

        Assert.Equal([Send, Started], _test.World.Calls<ProgramEffect>("Perform"));
    }

    [Fact]
    public void A_program_that_is_leaving_starts_no_call()
    {
        AddStep();

        _commits.Complete();
        _commits.ReleaseEffects(defersCalls: true);

        Assert.Equal([Started], _test.World.Calls<ProgramEffect>("Perform"));
    }

    [Theory, InlineData("permit"), InlineData("result"), InlineData("dismissal")]
    public void A_notice_is_consumed_only_after_a_commit_has_shown_that_the_activation_owns_its_row(string notice)
    {
        _test.Queue(
            notice switch
            {
                "permit" => new CheckHostCall(1),
                "result" => new CheckCall(1),
                _ => new FailuresClosed(),
            }
        );
        ProgramEffect done = Assert.Single(_test.Batcher.Take()!.Value).RespondWith(new Done());

        _commits.Add(new StepResult(1, null, [done], [], TestActivation.Idle), false);
        _commits.ReleaseEffects(defersCalls: false);
        Assert.Empty(_test.Responses);
        Assert.True(_test.Row.IsChanged);

        AddStep();
        _commits.Complete();
        _commits.ReleaseEffects(defersCalls: false);

        Assert.IsType<Done>(Assert.Single(_test.Responses));
    }

    private void AddStep() =>
        _commits.Add(new StepResult(0, new(1, [1], null, [], []), [Send, Started], [], TestActivation.Idle), false);
}
