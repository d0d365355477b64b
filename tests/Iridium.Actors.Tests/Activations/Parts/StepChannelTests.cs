namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class StepChannelTests
{
    private readonly TestActivation _test = TestActivation.Running();

    [Fact]
    public void No_step_is_sent_beside_another_or_after_the_end()
    {
        _test.Steps.Send(_test.Steps.Next());

        Assert.Throws<InvariantException>(() => _test.Steps.Send(_test.Steps.Next()));
        _test.Steps.Close();
        Assert.Throws<InvariantException>(() => _test.Steps.Send(_test.Steps.Next()));
    }
}
