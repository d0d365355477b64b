namespace Iridium.Actors;

/// <summary>A semaphore for each key, which exists only while somebody uses it. It is thread-safe.</summary>
/// <param name="permits">How many can have a permit of one key at once.</param>
internal sealed class KeyedSemaphore(int permits)
{
    private readonly Dictionary<string, (SemaphoreSlim Permits, int Users)> _keys = [];

    /// <summary>Waits for a permit, which the caller must dispose once.</summary>
    public async ValueTask<Permit> TakeAsync(string key, CancellationToken cancellationToken = default)
    {
        try
        {
            await AddUsers(key, 1).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            AddUsers(key, -1);
            throw;
        }
        return new Permit(this, key);
    }

    private SemaphoreSlim AddUsers(string key, int count)
    {
        lock (_keys)
        {
            _keys.Remove(key, out var used);
            used = (used.Permits ?? new SemaphoreSlim(permits), used.Users + count);
            if (used.Users > 0)
                _keys.Add(key, used);
            return used.Permits;
        }
    }

    public readonly struct Permit(KeyedSemaphore owner, string key) : IDisposable
    {
        public void Dispose() => owner.AddUsers(key, -1).Release();
    }
}
