using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class ProgramLoaderTests
{
    [Fact]
    public void A_program_is_loaded_once_and_only_when_it_has_a_seat()
    {
        var test = new TestActivation();
        test.World.Answers["TakeSeat"] = false;
        test.Loader.Load();
        Assert.Equal(0, test.World.Count("Load"));
        Assert.Equal("waiting for a worker", test.Activation.Description.Detail);

        test.World.Answers["TakeSeat"] = true;
        test.Loader.Load();
        test.Loader.Load();

        Assert.Equal(1, test.World.Count("Load"));
    }

    [Fact]
    public void A_new_program_opens_without_the_store()
    {
        var test = new TestActivation(isNew: true);

        Assert.True(test.Loader.Load());
        Assert.Equal(0, test.World.Count("Load"));
    }

    [Fact]
    public void A_suspect_waits_for_its_turn_and_claims_its_row_before_the_replay()
    {
        var test = new TestActivation(crashes: TestActivation.Suspect);
        test.Loader.Load();
        Assert.Equal((1, 0), (test.World.Count("TakeTurn"), test.World.Count("Load")));

        test.Loader.LoadOnProbation(group: 1);
        test.Loader.Open(new StoredProgram(null, [], 0));

        Assert.Equal(1, Assert.Single(test.World.Calls<ProgramRecord>("Load")).State.Crashes!.Group);
        Assert.True(test.Row.IsClaimed);
    }

    [Fact]
    public void The_claim_waits_for_a_request_but_not_for_ever()
    {
        var test = new TestActivation();
        Assert.False(test.Loader.MayGoLive(hasRequests: false));
        Assert.True(test.Loader.MayGoLive(hasRequests: true));

        test.Loader.StopWaitingForRequest();

        Assert.True(test.Loader.MayGoLive(hasRequests: false));
    }
}
