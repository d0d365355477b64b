using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class PassivatorTests
{
    private readonly TestActivation _test = TestActivation.Running();
    private readonly Passivator _passivator;

    public PassivatorTests() =>
        _passivator = new(
            _test.Activation,
            _test.Row,
            _test.Steps,
            _test.Work,
            _test.Output,
            _test.Node.Options,
            _test.Host
        );

    [Fact]
    public void A_call_restarts_the_idle_time_and_a_poll_for_output_does_not()
    {
        _test.World.Advance(_test.Node.Options.Node.PassivateAfter);

        _passivator.NoteRequest(_test.RequestOf(new ReadUpdates(0, 0, 0, 0, 0, 0)));
        Assert.True(_passivator.CheckIdle());
        _passivator.NoteRequest(_test.RequestOf(TestActivation.Call));
        Assert.False(_passivator.CheckIdle());
        Assert.Equal([ActivationTimer.CheckIdle], _test.World.Calls<ActivationTimer>("StartTimer"));
    }

    [Fact]
    public void A_commit_in_flight_keeps_an_idle_program_and_extends_the_deadline()
    {
        _test.World.Advance(_test.Node.Options.Node.PassivateAfter);

        _test.BeginCommit();
        Assert.Equal((false, false), (_passivator.CheckIdle(), _passivator.CheckDeadline()));
        _test.Gate.Complete();
        Assert.Equal((true, true), (_passivator.CheckIdle(), _passivator.CheckDeadline()));
    }

    [Fact]
    public void A_program_that_only_waits_for_a_host_function_is_parked_at_once_and_defers_no_call()
    {
        _test.World.Answers["IsInHostFunction"] = _test.World.Answers["HasCallsInFlight"] = true;
        _passivator.TryEvict();

        Assert.True(_passivator.IsReadyForEviction);
        Assert.True(_passivator.TryBeginParking());
        Assert.False(_passivator.ContinueParking());
        Assert.Equal(CommitRule.Shutdown, _test.World.Calls<Step>("Send")[^1].Commit);
        Assert.Equal((false, 0), (_passivator.DefersCalls, _test.World.Count("StopCalls")));
    }

    [Fact]
    public void The_outcome_of_a_host_function_restarts_the_idle_time_of_a_program_that_waits_for_another()
    {
        _test.World.Answers["IsInHostFunction"] = true;
        _test.World.Advance(_test.Node.Options.Node.PassivateAfter);

        Assert.True(_passivator.CheckIdle());
        _passivator.NoteOutcome();
        Assert.False(_passivator.CheckIdle());
    }

    [Fact]
    public void Neither_an_eviction_nor_memory_pressure_interrupts_a_replay()
    {
        _test.StepTo(new ProgramState { IsRecovering = true });
        _passivator.TryEvict();

        Assert.False(_passivator.CheckEviction());
        Assert.True(_passivator.TryDecline(Passivation.Pressure));
        Assert.False(_passivator.TryDecline(Passivation.Shutdown));
    }
}
