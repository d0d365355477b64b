using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Node;

/// <summary>What becomes of the requests that wait for a placement. Times are in milliseconds.</summary>
[Trait("Category", "Core")]
public sealed class HeldRequestsTests
{
    private static readonly ProgramId Counter = ProgramId.Create(ProgramId.DefaultTenant, "counter");

    private readonly HeldRequests _held = new();

    [Fact]
    public void A_lookup_that_began_before_an_instance_was_known_does_not_show_it_to_be_deleted()
    {
        var notFound = new Failed(FailureKind.NotFound, "There is no such program.");
        Add(new Request(Counter, new Wake()) { Correlation = 1 });
        _held.BeginPlacement();
        Add(new Request(Counter, new Wake()) { Correlation = 2, Instance = 5 });

        Assert.Equal(1, Assert.Single(_held.TakeRefused(notFound, 0)).Requester.Request.Correlation);

        Assert.Equal(2, _held.BeginPlacement().Correlation);
        Assert.Equal(Failed.Deleted(Counter), Assert.Single(_held.TakeRefused(notFound, 0)).Response);
    }

    [Fact]
    public void A_call_after_a_resumption_is_not_refused_by_a_lookup_that_began_before_it()
    {
        var suspended = new Busy("it is suspended") { IsSuspended = true };
        Add(new Request(Counter, new Wake()) { Correlation = 1, Attempt = 1 });
        _held.BeginPlacement();
        Add(new Request(Counter, new Wake()) { Correlation = 1, Attempt = 2 });
        Add(new Request(Counter, new Wake()) { Correlation = 2, Attempt = 1 });

        Assert.Equal(1, Assert.Single(_held.TakeRefused(suspended, 0)).Requester.Request.Correlation);
        Assert.Equal(2, _held.BeginPlacement().Correlation);
    }

    [Fact]
    public void A_request_that_its_sender_has_stopped_repeating_is_not_delivered()
    {
        Add(new Request(Counter, new Wake()) { Correlation = 1, Attempt = 1 });
        Add(new Request(Counter, new Wake()) { Correlation = 2, Attempt = 1 });
        Add(new Request(Counter, new Wake()) { Correlation = 2, Attempt = 2 }, now: 60_000);

        Assert.Equal(2, Assert.Single(_held.TakeAll(60_000)).Request.Correlation);
    }

    [Fact]
    public void A_repetition_does_not_change_the_order_in_which_calls_are_refused()
    {
        Add(new Request(Counter, new Wake()) { Correlation = 1, Number = 1 });
        Add(new Request(Counter, new Wake()) { Correlation = 2, Number = 2 });
        _held.BeginPlacement();
        Add(
            new Request(Counter, new Wake())
            {
                Correlation = 1,
                Number = 1,
                Attempt = 2,
            }
        );

        var refused = _held.TakeRefused(new Failed(FailureKind.NotFound, "There is no such program."), 0);

        Assert.Equal([1, 2], refused.Select(one => one.Requester.Request.Number));
    }

    private void Add(Request request, long now = 0) => _held.Add(new Requester(request, "transmitter"), now);
}
