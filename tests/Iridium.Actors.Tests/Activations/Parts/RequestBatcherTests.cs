using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Tests.Activations.Parts;

[Trait("Category", "Core")]
public sealed class RequestBatcherTests
{
    private readonly TestActivation _test = TestActivation.Running();

    [Theory]
    [InlineData(0, 256)]
    [InlineData(512 << 10, 2)]
    public void A_batch_is_bounded_in_number_and_size(int bytes, int expected)
    {
        Invoke call = TestActivation.Call with { Arguments = new byte[bytes] };
        for (int index = 0; index < 300; index++)
            _test.Queue(call);

        Assert.Equal(expected, _test.Batcher.Take()!.Value.Length);
    }

    [Fact]
    public void A_move_to_another_node_waits_for_the_calls_before_it()
    {
        _test.Queue(TestActivation.Call);
        _test.Queue(new MoveTo("node2"));

        Assert.Single(_test.Batcher.Take()!.Value);
        Assert.Null(_test.Batcher.Take());
    }

    [Fact]
    public void Unhandled_requests_return_ahead_of_later_ones()
    {
        _test.Queue(TestActivation.Call);
        _test.Queue(TestActivation.Call);
        _test.Batcher.Take();
        _test.Queue(TestActivation.Call);

        _test.Batcher.EndStep(handled: 1, isRunning: true);

        Assert.Equal([2L, 3L], _test.Batcher.Take()!.Value.Select(one => one.Request.Correlation));
    }
}
