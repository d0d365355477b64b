using System.Collections.Concurrent;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Features.Tokens;

namespace Iridium.AspNetCore.Access;

/// <summary>
/// Keeps the store off the path of most requests. While the store is unavailable, recent results stay valid, so that
/// operators and metrics collectors keep their access when they need it most.
/// </summary>
internal sealed class TokenCache(IServiceProvider services, TimeProvider? time = null)
{
    /// <summary>Bounds the cache's memory. A full cache is cleared, and refills from the store.</summary>
    private const int MaxEntries = 100_000;

    /// <summary>The longest delay before a node notices a token that another node created first or revoked.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>Trades access during a store outage against how long a revoked token can still work.</summary>
    private static readonly TimeSpan MaxAgeDuringOutage = TimeSpan.FromHours(1);

    /// <summary>Keeps a store that does not answer from blocking authentication indefinitely.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait for the store when there is an earlier result to fall back on.</summary>
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(2);

    /// <summary>An older failure says nothing about the store's present state.</summary>
    private static readonly TimeSpan MaxFailureAge = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly ConcurrentDictionary<string, Entry<AccessToken?>> _valid = new();
    private readonly SemaphoreSlim _lookups = new(2);
    private Entry<bool>? _any;
    private int _generation;

    private delegate Task<AccessToken?> TokenReader(string key, CancellationToken cancellationToken);

    private sealed record Entry<T>(T Value, long ReadAt, int Generation)
    {
        /// <summary>When the latest attempt to replace the entry has failed.</summary>
        public long? FailedAt { get; set; }

        /// <summary>The read that replaces the entry. All requests that find the entry stale share it.</summary>
        public Task<Entry<T>>? Pending { get; set; }

        /// <summary>What that read has found, even if no request was waiting for it.</summary>
        public Entry<T>? Successor { get; set; }
    }

    public IIridiumTokens Tokens => field ??= services.GetRequiredService<IIridiumTokens>();

    /// <summary>The request's bearer token, if it is one of Iridium's.</summary>
    public static string? SecretOf(HttpRequest request)
    {
        string[] parts = request.Headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries);
        if (parts is not [var scheme, var secret] || !scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
            return null;
        return secret.StartsWith(IssuedToken.SecretPrefix, StringComparison.Ordinal) ? secret : null;
    }

    public ValueTask<AccessToken?> ValidateAsync(string secret) => FindAsync(secret, Tokens.ValidateAsync);

    /// <summary>Returns whether the token with an id exists, and is neither revoked nor expired.</summary>
    public async ValueTask<bool> IsValidAsync(string id) =>
        await FindAsync(id, ((IridiumTokens)Tokens).FindUnrevokedAsync) is not null;

    /// <summary>Whether a token has ever been created. Revoking all tokens does not open the API again.</summary>
    public async ValueTask<bool> AnyAsync()
    {
        if (_any is { Value: true })
            return true;
        var any = await RefreshAsync(_any, cancellation =>
            Tokens.ListAsync(cancellation).AnyAsync(cancellation).AsTask()
        );
        _any = any;
        return any.Value;
    }

    /// <summary>Makes a change through this node take effect at once.</summary>
    public void Invalidate() => Interlocked.Increment(ref _generation);

    /// <param name="key">A secret or an id. No id begins as a secret does.</param>
    private async ValueTask<AccessToken?> FindAsync(string key, TokenReader read)
    {
        Entry<AccessToken?>? known = _valid.GetValueOrDefault(key);
        Entry<AccessToken?> entry = await RefreshAsync(known, cancellation =>
            known is null ? LookUpAsync(key, read, cancellation) : read(key, cancellation)
        );
        if (entry.Value is null)
            _valid.TryRemove(key, out _);
        else if (!ReferenceEquals(entry, known))
        {
            if (known is null && _valid.Count >= MaxEntries)
                _valid.Clear();
            _valid[key] = entry;
        }
        return entry.Value?.ExpiresAt <= _time.GetUtcNow() ? null : entry.Value;
    }

    /// <summary>
    /// Anyone can send unknown tokens, and a flood of them must not take the store's connections from the programs.
    /// </summary>
    private async Task<AccessToken?> LookUpAsync(string key, TokenReader read, CancellationToken cancellationToken)
    {
        using var permit = await SemaphorePermit.TakeAsync(_lookups, cancellationToken);
        return await read(key, cancellationToken);
    }

    private ValueTask<Entry<T>> RefreshAsync<T>(Entry<T>? known, Func<CancellationToken, Task<T>> read)
    {
        known = known?.Successor ?? known;
        long now = _time.GetTimestamp();
        int generation = Volatile.Read(ref _generation);
        TimeSpan age = known?.Generation == generation ? _time.GetElapsedTime(known.ReadAt, now) : TimeSpan.MaxValue;
        if (age < MaxAge)
            return new(known!);
        if (age >= MaxAgeDuringOutage)
            return new(ReadAsync(read, now, generation));
        lock (known!)
        {
            // After a failure, requests use the old entry at once, while one read at a time tries the store.
            bool isOutage = known.FailedAt is { } failedAt && _time.GetElapsedTime(failedAt) < MaxFailureAge;
            if (known.Pending is not { IsCompleted: false })
                known.Pending = isOutage ? Task.Run(TryReplaceAsync) : TryReplaceAsync();
            return isOutage ? new(known) : new(known.Pending);
        }

        async Task<Entry<T>> TryReplaceAsync()
        {
            using var timeout = new CancellationTokenSource(RefreshTimeout);
            try
            {
                return await ReplaceAsync(timeout.Token).WaitAsync(timeout.Token);
            }
            catch (Exception outage) when (outage is StoreUnavailableException or OperationCanceledException)
            {
                lock (known)
                    known.FailedAt = _time.GetTimestamp();
                return known;
            }
        }

        async Task<Entry<T>> ReplaceAsync(CancellationToken cancellationToken) =>
            known.Successor = new Entry<T>(await read(cancellationToken), now, generation);
    }

    private static async Task<Entry<T>> ReadAsync<T>(Func<CancellationToken, Task<T>> read, long now, int generation)
    {
        using var timeout = new CancellationTokenSource(StoreTimeout);
        try
        {
            return new Entry<T>(await read(timeout.Token).WaitAsync(timeout.Token), now, generation);
        }
        catch (Exception outage) when (outage is StoreUnavailableException or OperationCanceledException)
        {
            // The caller is not authenticated yet, so the message has no details of the store.
            throw new StoreUnavailableException(
                "Access cannot be checked, because the store that holds the tokens is unavailable. "
                    + "The node's log says why.",
                outage
            );
        }
    }
}
