namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class PendingWorkTests
{
    private readonly TestActivation _test = TestActivation.Running();

    [Fact]
    public void An_idle_program_needs_its_worker_only_when_its_timer_is_near()
    {
        _test.StepTo(TestActivation.Idle with { NextWakeUp = _test.Host.Now.AddHours(1) });
        Assert.Equal((false, true), (_test.Work.NeedsWorker, _test.Work.IsWaiting));

        _test.World.Advance(TimeSpan.FromHours(1));

        Assert.Equal((true, false), (_test.Work.NeedsWorker, _test.Work.IsWaiting));
    }
}
