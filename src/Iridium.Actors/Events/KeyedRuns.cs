using Iridium.Actors.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Events;

/// <summary>Runs deliveries in the background, one at a time for each key. It is thread-safe.</summary>
/// <remarks>A delivery that fails is not repeated here. Its row stays due, and the scheduler finds that.</remarks>
internal sealed class KeyedRuns<TKey>(ILogger logger)
    where TKey : notnull
{
    private readonly Dictionary<TKey, (Task<bool> Run, Func<Task<bool>>? Next)> _runs = [];

    /// <summary>Starts a delivery, or has it follow the running one, which may have read its rows too early.</summary>
    /// <param name="deliver">Returns whether it has made progress. It replaces a delivery that has not started.</param>
    /// <param name="follows">False drops it if one is running.</param>
    /// <returns>Whether any of the key's deliveries has made progress, once none is left.</returns>
    public Task<bool> Start(TKey key, Func<Task<bool>> deliver, bool follows = true)
    {
        lock (_runs)
        {
            if (_runs.TryGetValue(key, out var running) && !follows)
                return running.Run;
            Task<bool> run = running.Run ?? Task.Run(() => RunAsync(key));
            _runs[key] = (run, deliver);
            return run;
        }
    }

    private async Task<bool> RunAsync(TKey key)
    {
        // The request that has started the run must not wait for its turns on behalf of the later ones.
        RequestMeter.Exempt();
        bool hasProgressed = false;
        while (TakeNext(key) is { } deliver)
        {
            try
            {
                hasProgressed |= await deliver().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                // The store's session reports outages.
                if (failure is not (StoreUnavailableException or IridiumTimeoutException or ObjectDisposedException))
                    logger.OperationFailed(failure, $"A delivery for {key}");
            }
        }
        return hasProgressed;
    }

    private Func<Task<bool>>? TakeNext(TKey key)
    {
        lock (_runs)
        {
            _runs.Remove(key, out var running);
            if (running.Next is not null)
                _runs.Add(key, (running.Run, null));
            return running.Next;
        }
    }
}
