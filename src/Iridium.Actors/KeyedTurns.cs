namespace Iridium.Actors;

/// <summary>A semaphore for each key, which exists only while somebody uses it. It is thread-safe.</summary>
/// <param name="turns">How many can have a turn of one key at once.</param>
internal sealed class KeyedTurns(int turns)
{
    private readonly Dictionary<string, (SemaphoreSlim Turns, int Users)> _keys = [];

    /// <summary>Returns how many have a turn, or wait for one.</summary>
    public int CountOf(string key)
    {
        lock (_keys)
            return _keys.GetValueOrDefault(key).Users;
    }

    /// <summary>Waits for a turn, which the caller must dispose once.</summary>
    public async ValueTask<Turn> TakeAsync(string key, CancellationToken cancellationToken = default)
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
        return new Turn(this, key);
    }

    private SemaphoreSlim AddUsers(string key, int count)
    {
        lock (_keys)
        {
            _keys.Remove(key, out var used);
            used = (used.Turns ?? new SemaphoreSlim(turns), used.Users + count);
            if (used.Users > 0)
                _keys.Add(key, used);
            return used.Turns;
        }
    }

    public readonly struct Turn(KeyedTurns owner, string key) : IDisposable
    {
        public void Dispose() => owner.AddUsers(key, -1).Release();
    }
}
