using Google.Protobuf;
using Iridium.Actors.Events;
using Iridium.Actors.Store;
using Iridium.Palladium.Code;
using Iridium.Runtime.Programs;
using Iridium.Runtime.Protocol;

namespace Iridium.Actors.Tests.Events;

public sealed class InboxPolicyTests
{
    private const int Percent = 50;

    /// <summary>The event waits at its subject's instance for a handler that the stable version has removed.</summary>
    [Theory]
    [InlineData(false, "chase")]
    [InlineData(true, "")]
    public void A_canary_gives_a_plain_handler_no_event_from_outside_it(bool isPlain, string expected)
    {
        IEnumerable<string> keys = Enumerable.Range(0, 100).Select(number => $"{number}");
        var waiting = new StoredEvent
        {
            Type = "issued",
            Source = "/desk",
            Subject = keys.First(key => Rollout.IsInCanary($"app/{key}", Percent)),
            Id = keys.First(key => !Rollout.IsInCanary($"/desk\n{key}", Percent)),
        };
        var added = new Handler("issued", "chase", isPlain ? HandlerKind.Own : HandlerKind.Serial);
        var subscriber = new Subscriber("app", new(3, [added]), new(2, []), Percent);
        var target = new ProgramId("acme", $"app/{waiting.Subject}");
        var row = new InboxRow(target, $"{EventRoute.KeyPrefix}{Guid.Empty:N}", InboxKind.Event, Number: 1, Revision: 0)
        {
            Function = "chase",
            Payload = waiting.ToByteArray(),
        };

        Assert.Equal(expected, Assert.IsType<Invoke>(InboxPolicy.RequestOf(row, subscriber)).Function);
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
