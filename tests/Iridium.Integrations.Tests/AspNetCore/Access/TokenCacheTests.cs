using Iridium.AspNetCore.Access;

namespace Iridium.AspNetCore.Tests.Access;

public sealed class TokenCacheTests
{
    private static readonly AccessToken Token = new()
    {
        Id = "1",
        Name = "shop",
        Roles = IridiumRoles.Call,
        Tenant = null,
        CreatedAt = default,
        ExpiresAt = null,
        IsRevoked = false,
    };

    [Fact]
    public async Task After_a_failed_read_no_request_waits_for_the_store_and_its_return_is_noticed()
    {
        var store = new Tokens { Reply = Task.FromResult<AccessToken?>(Token) };
        var time = new Clock();
        var cache = new TokenCache(
            new ServiceCollection().AddSingleton<IIridiumTokens>(store).BuildServiceProvider(),
            time
        );
        await cache.ValidateAsync("secret");
        time.Seconds += 2;
        store.Reply = Task.FromException<AccessToken?>(new StoreUnavailableException("It is down."));
        Assert.Equal(Token, await cache.ValidateAsync("secret"));

        var silence = new TaskCompletionSource<AccessToken?>();
        store.Reply = silence.Task;
        ValueTask<AccessToken?> during = cache.ValidateAsync("secret");
        Assert.True(during.IsCompleted);
        Assert.Equal(Token, await during);

        silence.SetResult(null);
        using var patience = new CancellationTokenSource(TestApplication.Patience);
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (await cache.ValidateAsync("secret") is not null)
            await poll.WaitForNextTickAsync(patience.Token);
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }

    private sealed class Tokens : IIridiumTokens
    {
        public required Task<AccessToken?> Reply { get; set; }

        public Task<AccessToken?> ValidateAsync(string secret, CancellationToken cancellationToken) => Reply;

        public Task<IssuedToken> CreateAsync(
            string name,
            IridiumRoles roles,
            string? tenant,
            TimeSpan? lifetime,
            CancellationToken cancellationToken
        ) => throw new NotSupportedException();

        public IAsyncEnumerable<AccessToken> ListAsync(CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<bool> RevokeAsync(string id, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
