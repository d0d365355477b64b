using Iridium.Actors.Engine.Activations;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class StepPlannerTests
{
    private readonly TestActivation _test = TestActivation.Running(isClaimed: false, name: "app/iridium.event-1");
    private readonly StepPlanner _planner;

    public StepPlannerTests() =>
        _planner = new(
            _test.Activation,
            _test.Row,
            _test.Steps,
            _test.Inputs,
            _test.Batcher,
            _test.Gate,
            _test.Output,
            new(_test.Host),
            _test.Host
        );

    [Fact]
    public void An_idle_program_gets_a_step_only_when_there_is_something_to_commit()
    {
        Assert.Null(Plan());

        _test.Row.RequireWrite();

        Assert.Equal(CommitRule.Always, Plan()!.Commit);
    }

    [Fact]
    public void A_program_computes_during_a_commit_but_starts_no_second_one()
    {
        _test.StepTo(TestActivation.Computing);
        _test.BeginCommit();

        Step step = Plan()!;

        Assert.Equal((Pace.Running, CommitRule.Never), (step.Pace, step.Commit));
    }

    [Fact]
    public void A_repeated_call_does_not_run_before_the_first_commit()
    {
        _test.StepTo(TestActivation.Computing);

        _planner.NoteRequest(_test.RequestOf(TestActivation.Call) with { Attempt = 2 });
        Assert.Null(Plan());
        _planner.NoteCommitted();
        Assert.Equal(Pace.Running, Plan()!.Pace);
    }

    [Fact]
    public void A_new_event_that_is_repeated_to_the_same_activation_needs_no_commit_before_it()
    {
        _test.StepTo(TestActivation.Computing);
        Request first = _test.RequestOf(TestActivation.Call with { Event = new(1, false) { IsFirstAttempt = true } });

        _planner.NoteRequest(first);
        _planner.NoteRequest(first with { Attempt = 2 });

        Assert.Equal(Pace.Running, Plan()?.Pace);
    }

    [Fact]
    public void A_throttled_program_gets_a_timer_in_place_of_a_step()
    {
        _test.StepTo(TestActivation.Computing);
        _test.World.Answers["FindLimit"] = new Pause(ProgramStatus.Throttled, null, TimeSpan.FromSeconds(3));

        Assert.Null(Plan());
        _planner.SetTimers();

        Assert.Equal([TimeSpan.FromSeconds(3)], _test.World.Calls<TimeSpan>("StartTimer", 1));
    }

    private Step? Plan()
    {
        _planner.SendIfDue([], mayGoLive: true);
        return _test.Steps.IsInFlight ? _test.World.Calls<Step>("Send")[^1] : null;
    }
}
