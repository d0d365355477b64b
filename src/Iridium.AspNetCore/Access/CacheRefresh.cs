namespace Iridium.AspNetCore.Access;

/// <summary>
/// Reads one cached value again. Once that has failed, requests use the old value without waiting, and one read at a
/// time finds out whether the store is back.
/// </summary>
/// <param name="patience">How long to wait for the store.</param>
internal sealed class CacheRefresh(TimeProvider time, TimeSpan patience)
{
    /// <summary>An older failure says nothing about the store's present state.</summary>
    private static readonly TimeSpan MaxFailureAge = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task _probe = Task.CompletedTask;
    private long? _failedAt;

    /// <param name="read">Reads the value, and puts it in the cache.</param>
    /// <returns>What was read, or <paramref name="known"/> if the store is unavailable.</returns>
    public Task<T> RunAsync<T>(T known, Func<CancellationToken, Task<T>> read)
    {
        lock (_lock)
        {
            if (_failedAt is { } failedAt && time.GetElapsedTime(failedAt) < MaxFailureAge)
            {
                if (_probe.IsCompleted)
                    _probe = Task.Run(() => TryAsync(known, read));
                return Task.FromResult(known);
            }
        }
        return TryAsync(known, read);
    }

    private async Task<T> TryAsync<T>(T known, Func<CancellationToken, Task<T>> read)
    {
        using var timeout = new CancellationTokenSource(patience);
        long? failedAt = null;
        try
        {
            return await read(timeout.Token).WaitAsync(timeout.Token);
        }
        catch (Exception outage) when (outage is StoreUnavailableException or OperationCanceledException)
        {
            failedAt = time.GetTimestamp();
            return known;
        }
        finally
        {
            lock (_lock)
                _failedAt = failedAt;
        }
    }
}
