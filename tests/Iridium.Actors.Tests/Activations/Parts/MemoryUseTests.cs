using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class MemoryUseTests
{
    private readonly TestActivation _test = TestActivation.Running();

    [Fact]
    public void A_fetched_failure_keeps_its_room_until_its_commit()
    {
        _test.World.Answers["ClaimRoom"] = 100L;
        _test.StepTo(TestActivation.Idle with { WantedRoom = 100 });

        _test.Memory.NoteStep(hadRoom: true, needsCommit: true);
        Assert.Equal((0, 0L), (_test.World.Count("ReleaseRoom"), _test.Memory.ClaimRoom()));
        _test.Memory.NoteCommitted();
        Assert.Equal((1, 100L), (_test.World.Count("ReleaseRoom"), _test.Memory.ClaimRoom()));
    }

    [Fact]
    public void A_queued_request_makes_a_program_busy_and_a_host_function_pins_it()
    {
        _test.Memory.Reserve();
        _test.Queue(TestActivation.Call);
        _test.Memory.Reserve();
        _test.StepTo(TestActivation.Idle with { IsCallingHost = true });
        _test.Memory.Reserve();

        Assert.Equal(
            [MemoryBudget.Activity.Idle, MemoryBudget.Activity.Busy, MemoryBudget.Activity.Pinned],
            _test.World.Calls<MemoryBudget.Activity>("Reserve", 1)
        );
    }
}
