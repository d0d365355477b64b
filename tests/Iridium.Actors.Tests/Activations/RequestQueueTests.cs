using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Tests.Activations;

[Trait("Category", "Core")]
public sealed class RequestQueueTests
{
    private readonly RequestQueue _queue = new(isNew: false);

    [Fact]
    public void A_repeated_request_takes_the_place_of_its_earlier_attempt()
    {
        for (int attempt = 1; attempt <= 3000; attempt++)
        {
            Add(1, "a", attempt);
            Add(2, "b", attempt);
        }

        Assert.Equal(
            [(1L, 3000), (2L, 3000)],
            _queue.TakeAll().Select(queued => (queued.Request.Correlation, queued.Request.Attempt))
        );
    }

    [Fact]
    public void The_queued_requests_share_one_batch_in_which_each_key_occurs_once()
    {
        foreach ((int index, string key) in new[] { "a", "b", "a", "c", "b" }.Index())
            Add(index, key);
        Assert.Null(Take());

        RequestQueue.Lookup[] batch = _queue.TakeLookups()!;
        var stored = new CallResult();
        _queue.CompleteLookups(batch, [null, stored, null]);

        Assert.Equal(["a", "b", "c"], batch.Select(lookup => lookup.Key.IdempotencyKey));
        Assert.Equal([null, stored, null, null, stored], Enumerable.Range(0, 5).Select(_ => Take()!.Value.Stored));
        Assert.Null(_queue.TakeLookups());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_result_that_is_stored_after_its_key_was_read_is_not_missed(bool isReplyLate)
    {
        Add(1, "a");
        Assert.Null(Take());
        RequestQueue.Lookup[] batch = _queue.TakeLookups()!;
        var stored = new CallResult();

        if (!isReplyLate)
            _queue.CompleteLookups(batch, [null]);
        _queue.ResultsStored([(CallKey.Of(0, 0, "a"), stored)], TimeSpan.FromDays(1), DateTimeOffset.UnixEpoch);
        if (isReplyLate)
            _queue.CompleteLookups(batch, [null]);

        Assert.Same(stored, Take()!.Value.Stored);
    }

    [Fact]
    public void The_filter_knows_every_stored_key_and_few_others()
    {
        var keys = new StoredKeys(isComplete: true);
        CallKey[] all = [.. Enumerable.Range(0, 20_000).Select(key => CallKey.Of(0, 0, $"{key}"))];
        foreach (CallKey key in all[..10_000])
            keys.Add(key, DateTimeOffset.MaxValue, DateTimeOffset.UnixEpoch);

        Assert.Equal(10_000, all[..10_000].Count(keys.MayContain));
        Assert.InRange(all[10_000..].Count(keys.MayContain), 0, 200);
    }

    [Fact]
    public void The_filter_stops_growing_once_keys_expire_and_never_forgets_one_that_has_not()
    {
        const int Retained = 300;
        var keys = new StoredKeys(isComplete: true);
        for (int second = 0; second < 10_000; second++)
        {
            DateTimeOffset now = DateTimeOffset.UnixEpoch.AddSeconds(second);
            keys.Add(CallKey.Of(0, 0, $"{second}"), now.AddSeconds(Retained), now);
            Assert.True(keys.MayContain(CallKey.Of(0, 0, $"{Math.Max(0, second - Retained)}")));
        }

        Assert.InRange(keys.Bytes, 1, 4096);
    }

    private RequestQueue.Ready? Take() => _queue.TryTake();

    private void Add(long correlation, string key, int attempt = 1)
    {
        var call = new Invoke("add", [], CallMode.Call) { IdempotencyKey = key };
        var request = new Request(ProgramId.Create("tenant", "p"), call)
        {
            Correlation = correlation,
            Attempt = attempt,
        };
        Assert.True(_queue.TryAdd(new Requester(request, "transmitter")));
    }
}
