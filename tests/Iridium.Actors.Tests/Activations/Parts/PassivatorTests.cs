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
    public void An_evicted_program_gets_one_timeout_for_its_host_functions_and_starts_no_more()
    {
        _test.World.Answers["IsInHostFunction"] = true;
        _passivator.TryEvict(isUrgent: true);
        Assert.False(_passivator.DefersCalls);

        Assert.False(_passivator.CheckEviction());
        Assert.True(_passivator.DefersCalls);
        _test.World.Advance(_test.Node.Options.Limits.HostCallTimeout);
        Assert.True(_passivator.CheckEviction());
    }

    [Fact]
    public void An_eviction_waits_as_long_as_an_HTTP_request_can_take()
    {
        _test.World.Answers["IsInHostFunction"] = true;
        _test.World.Answers["IsInHttpRequest"] = true;
        _passivator.TryEvict(isUrgent: true);
        Assert.False(_passivator.CheckEviction());

        _test.World.Advance(TimeSpan.FromMinutes(4));
        Assert.False(_passivator.CheckEviction());
        _test.World.Advance(TimeSpan.FromMinutes(1));
        Assert.True(_passivator.CheckEviction());
    }

    [Fact]
    public void A_program_in_a_host_function_keeps_running_until_its_room_is_needed()
    {
        _test.World.Answers["IsInHostFunction"] = true;

        _passivator.TryEvict(isUrgent: false);
        Assert.Equal((false, false), (_passivator.CheckEviction(), _passivator.DefersCalls));
        _passivator.TryEvict(isUrgent: true);
        Assert.Equal((false, true), (_passivator.CheckEviction(), _passivator.DefersCalls));
    }

    [Fact]
    public void Neither_an_eviction_nor_memory_pressure_interrupts_a_replay()
    {
        _test.StepTo(new ProgramState { IsRecovering = true });
        _passivator.TryEvict(isUrgent: true);

        Assert.False(_passivator.CheckEviction());
        Assert.True(_passivator.TryDecline(Passivation.Pressure));
        Assert.False(_passivator.TryDecline(Passivation.Shutdown));
    }
}
