using Google.Protobuf;
using Iridium.Actors.Features.Events;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Tests.Events;

public sealed class InboxPolicyTests
{
    [Theory]
    [InlineData(true, "chase")]
    [InlineData(false, "")]
    public void An_event_only_asks_for_its_turn_if_a_deploy_has_changed_the_handlers(bool isCurrent, string expected)
    {
        var waiting = new StoredEvent
        {
            Type = "issued",
            Source = "/desk",
            Subject = "7",
            Id = "1",
        };
        var subscriber = new Subscriber("app", Version: 2, [new Handler("issued", "chase", HandlerKind.Serial)]);
        var target = new ProgramId("acme", $"app/{waiting.Subject}");
        var row = new InboxRow(target, $"{EventRoute.KeyPrefix}{Guid.Empty:N}", InboxKind.Event, Number: 1, Revision: 0)
        {
            Function = "chase",
            Payload = waiting.ToByteArray(),
            Routing = isCurrent ? subscriber.Routing : 1,
        };

        Assert.Equal(expected, Assert.IsType<Invoke>(InboxPolicy.RequestOf(row, new([row], subscriber))).Function);
    }

    [Fact]
    public void A_blocked_event_waits_long_only_after_its_second_refusal()
    {
        var row = new InboxRow(new ProgramId("acme", "app/a"), "key", InboxKind.Event, Number: 1, Revision: 0);
        var refusal = new Busy("sync() has failed") { WakesEvents = true };

        Postponement first = InboxPolicy.Postpone(row, refusal);
        Postponement second = InboxPolicy.Postpone(row with { State = first.State }, refusal);

        Assert.Equal((InboxState.Blocked, TimeSpan.FromSeconds(30)), (first.State, first.Delay));
        Assert.Equal((InboxState.Blocked, TimeSpan.FromMinutes(10)), (second.State, second.Delay));
    }
}
