using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests;

public sealed class FairCacheTests
{
    private readonly FairCache<string> _cache = new(100, text => text.Length);

    [Fact]
    public void A_tenant_that_fills_the_cache_displaces_only_its_own_entries()
    {
        _cache.GetOrAdd("quiet", "kept", new string('q', 20));

        for (int number = 0; number < 50; number++)
            _cache.GetOrAdd("noisy", $"{number}", new string('n', 30));
        Assert.Equal([48, 49], Enumerable.Range(0, 50).Where(number => _cache.Find($"{number}") is not null));
        _cache.GetOrAdd("noisy", "huge", new string('n', 1000));

        Assert.NotNull(_cache.Find("kept"));
        _cache.GetOrAdd("quiet", "next", "q");
        Assert.Null(_cache.Find("huge"));
    }

    [Fact]
    public void An_entry_that_nobody_asks_for_is_dropped_although_there_is_room()
    {
        var time = new FakeTimeProvider();
        var cache = new FairCache<string>(100, text => text.Length, time);
        cache.GetOrAdd("acme", "used", "u");
        cache.GetOrAdd("acme", "idle", "i");

        for (int deploy = 0; deploy < 3; deploy++)
        {
            time.Advance(TimeSpan.FromMinutes(6));
            Assert.NotNull(cache.Find("used"));
            cache.GetOrAdd("acme", $"{deploy}", "d");
        }

        Assert.Null(cache.Find("idle"));
    }

    [Fact]
    public async Task Callers_share_one_load_and_a_failure_is_not_kept()
    {
        var load = new TaskCompletionSource<string>();
        ValueTask<string> first = _cache.GetOrAddAsync("acme", "key", _ => load.Task);
        ValueTask<string> second = _cache.GetOrAddAsync("acme", "key", _ => Task.FromResult("second"));
        load.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(first.AsTask);
        await Assert.ThrowsAsync<IOException>(second.AsTask);
        Assert.Equal("third", await _cache.GetOrAddAsync("acme", "key", _ => Task.FromResult("third")));
    }
}
