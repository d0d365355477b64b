using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class RequestIntakeTests
{
    private readonly TestActivation _test = TestActivation.Running();
    private readonly RequestIntake _intake;

    public RequestIntakeTests() =>
        _intake = new(
            _test.Activation,
            _test.Row,
            _test.Requests,
            _test.Callers,
            _test.Ownership,
            _test.Node,
            _test.Host
        );

    [Fact]
    public void Without_a_lease_a_query_is_turned_away_and_a_call_is_left_to_the_fence()
    {
        _test.World.Answers["HasLease"] = false;

        Assert.False(Add(_test.RequestOf(new Query("x"))));
        Assert.True(Add(_test.RequestOf(TestActivation.Call)));
        Assert.IsType<Busy>(Assert.Single(_test.Responses));
    }

    [Fact]
    public void A_request_from_a_lost_history_or_for_a_deleted_instance_is_not_queued()
    {
        Add(_test.RequestOf(TestActivation.Call) with { Generation = 2 });
        Add(_test.RequestOf(TestActivation.Call) with { Instance = 6 });

        Assert.Equal([typeof(Busy), typeof(Failed)], _test.Responses.Select(response => response.GetType()));
        Assert.True(_test.Requests.IsEmpty);
    }

    [Fact]
    public void A_query_long_after_the_last_commit_waits_for_a_check_of_the_row()
    {
        _test.World.Advance(TimeSpan.FromMinutes(1));

        Add(_test.RequestOf(new Query("x")));

        Assert.Empty(_test.Batcher.Take()!.Value);
        _test.Ownership.Complete();
        Assert.Single(_test.Batcher.Take()!.Value);
    }

    private bool Add(Request request) => _intake.TryAdd(new Requester(request, "sender"), isStarting: false);
}
