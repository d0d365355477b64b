using Google.Protobuf;
using Iridium.Actors.Engine.Activations;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Tests.Activations;

[Trait("Category", "Core")]
public sealed class StepCheckTests
{
    [Theory]
    [InlineData(true, true, "it accepts an event twice")]
    [InlineData(false, true, "it accepts an event twice")]
    [InlineData(true, false, null)]
    public void A_commit_cannot_require_an_event_that_it_has_deleted(bool first, bool second, string? violation)
    {
        var check = new StepCheck(isDurable: true, sequenceNr: 0, outputEnd: 0, fuel: 0);
        var commit = new RuntimeCommit(0, null, null, [], [])
        {
            AcceptedEvents = [new("key", IsNew: first), new("key", IsNew: second)],
        };

        Assert.Equal(violation, check.Check(commit));
    }

    [Fact]
    public void A_commit_cannot_have_any_number_of_rows()
    {
        var check = new StepCheck(isDurable: true, sequenceNr: 0, outputEnd: 0, fuel: 0);
        var commit = new RuntimeCommit(0, null, null, [], []) { SettledHostCalls = new long[1_000_000] };

        Assert.Equal("a commit has too many rows", check.Check(commit));
    }

    [Fact]
    public void A_run_keeps_only_a_call_that_the_node_may_send_in_its_own_name()
    {
        var call = new Call { Function = "take", Depth = 1 };

        Assert.Null(Check(call.ToByteArray()));
        Assert.Equal("it reports an invalid run", Check(new Call(call) { Cancels = 7 }.ToByteArray()));
        Assert.Equal("it reports an invalid run", Check([0xff]));

        static string? Check(byte[] kept) =>
            new StepCheck(isDurable: true, sequenceNr: 0, outputEnd: 0, fuel: 0).Check(
                new RuntimeCommit(0, null, null, [], []) { Runs = [new(-1, new(), default, 0) { Call = kept }] }
            );
    }
}
