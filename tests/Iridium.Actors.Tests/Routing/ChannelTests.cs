using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Routing;

public sealed class ChannelTests
{
    private readonly Channel _channel = new();
    private readonly List<PendingRequest> _requests = [];

    [Fact]
    public void The_window_advances_as_requests_are_accepted()
    {
        Add(300);
        Assert.Equal(Enumerable.Range(1, 256), TakeAll());

        _channel.Accepted(_requests[0]);
        _channel.Accepted(_requests[0]);
        _channel.Remove(_requests[1]);

        Assert.Equal([257, 258], TakeAll());
        Assert.Equal((1, 0, 3), (_channel.Oldest, Channel.PreviousOf(_requests[2]), Channel.PreviousOf(_requests[3])));
    }

    [Fact]
    public void A_paused_channel_continues_when_the_request_that_timed_the_pause_is_removed()
    {
        Add(3);
        TakeAll();
        _channel.Accepted(_requests[0]);

        _channel.Rewind(pause: true);
        _channel.Remove(_requests[0]);
        Assert.Empty(TakeAll());
        _channel.Remove(_requests[1]);

        Assert.Equal([3], TakeAll());
    }

    [Fact]
    public void After_any_responses_a_rewind_repeats_what_was_not_accepted_in_order()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            Add(random.Next(400));
            for (int step = 0; step < 600 && !_channel.IsEmpty; step++)
            {
                PendingRequest any = _channel.Requests.ElementAt(random.Next(_channel.Requests.Count()));
                switch (random.Next(6))
                {
                    case 0:
                        _channel.Accepted(any);
                        break;
                    case 1:
                        _channel.Remove(any);
                        break;
                    case 2:
                        _channel.Rewind(pause: random.Next(2) == 0);
                        break;
                    default:
                        TakeAll();
                        break;
                }
                Assert.True(
                    _channel.Requests.Count(request => request is { InUnaccepted: not null, IsInFlight: true }) <= 256,
                    $"Seed {seed}"
                );
            }
            _channel.Rewind(pause: false);
            Assert.Equal(
                _channel
                    .Requests.Where(request => request.InUnaccepted is not null)
                    .Take(256)
                    .Select(request => (int)request.Number),
                TakeAll()
            );
        }
    }

    private void Add(int count)
    {
        for (; count > 0; count--)
        {
            _requests.Add(
                new PendingRequest(ProgramId.Create("tenant", "till"), new WriteLine(""))
                {
                    Number = _requests.Count + 1,
                }
            );
            _channel.Add(_requests[^1]);
        }
    }

    private List<int> TakeAll()
    {
        List<int> numbers = [];
        while (_channel.TakeNext() is { } request)
            numbers.Add((int)request.Number);
        return numbers;
    }
}
