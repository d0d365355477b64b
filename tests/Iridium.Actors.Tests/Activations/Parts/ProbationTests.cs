using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class ProbationTests
{
    [Fact]
    public void A_suspect_passes_between_steps_and_keeps_its_turn_until_that_is_committed()
    {
        var test = TestActivation.Running(crashes: TestActivation.Suspect);
        var probation = new Probation(test.Activation, test.Row, test.Steps, test.Host);
        test.Steps.Send(test.Steps.Next());
        probation.Check(isHeldBack: false);
        Assert.True(test.Steps.IsCautious);

        test.Steps.Complete(TestActivation.Idle);
        probation.Check(isHeldBack: false);
        Assert.Equal((false, 0), (test.Steps.IsCautious, test.World.Count("EndProbation")));

        probation.NoteCommitted(new ProgramCommit(test.Row.Claim, CommitKind.Append) { State = test.Row.State });
        Assert.Equal(1, test.World.Count("EndProbation"));
    }
}
