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

    private void AddStep() =>
        _commits.Add(new StepResult(0, new(1, [1], null, [], []), [Send, Started], [], TestActivation.Idle), false);
}
