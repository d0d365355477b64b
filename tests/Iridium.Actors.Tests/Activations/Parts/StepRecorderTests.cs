using Iridium.Actors.Engine.Activations;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class StepRecorderTests
{
    private readonly TestActivation _test = TestActivation.Running();
    private readonly StepRecorder _recorder;

    public StepRecorderTests() => _recorder = new(_test.Activation, _test.Row, _test.Steps, _test.Inputs, _test.Host);

    [Fact]
    public void Only_live_work_counts_against_the_rate_of_fuel()
    {
        _recorder.Meter(new ProgramState { Fuel = 100 });
        _recorder.Meter(TestActivation.Idle with { Fuel = 130 });

        Assert.Equal([30L], _test.World.Calls<long>("SpendFuel"));
    }

    [Fact]
    public void An_upgrade_without_an_offer_is_a_violation() =>
        Assert.NotNull(_recorder.Record(new StepNotice.Upgraded(0, TimeSpan.Zero, null, null, ""), isRunning: true));

    [Fact]
    public void Silent_callers_are_sought_once_in_a_period()
    {
        _test.StepTo(TestActivation.Idle with { Callers = StepRecorder.MinCheckedCallers });

        _recorder.Flush();
        _recorder.Flush();

        Assert.IsType<StepInput.FindSilentCallers>(Assert.Single(_test.Steps.Next().Inputs));
    }
}
