using System.Collections.Concurrent;

namespace Iridium.Actors;

/// <summary>A cache that tenants share, and that is bounded in bytes. It is thread-safe.</summary>
/// <remarks>
/// To make room, it drops the least recently used entry of the tenant that has the most bytes. So a tenant that fills
/// the cache displaces its own entries. The newest entry always stays, even if it alone exceeds the bound.
/// An addition also drops the entries that are idle. Otherwise old versions would add up with each deploy, for days.
/// </remarks>
/// <param name="time">Null for the system's clock.</param>
internal sealed class FairCache<TValue>(long maxBytes, Func<TValue, long> sizeOf, TimeProvider? time = null)
    where TValue : class
{
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Dictionary<string, LinkedListNode<Entry>> _entries = [];
    private readonly Dictionary<string, Share> _shares = [];
    private readonly ConcurrentDictionary<string, Lazy<Task<TValue>>> _loading = [];
    private long _bytes;
    private long _checkedAt;

    /// <summary>An entry that nobody asks for stays at least this long, unless it is displaced.</summary>
    public TimeSpan MaxIdle { get; init; } = TimeSpan.FromMinutes(5);

    private sealed record Entry(string Key, TValue Value, long Bytes, Share Share)
    {
        /// <summary>Whether nobody has asked for it since the latest check.</summary>
        public bool IsIdle { get; set; }
    }

    public TValue? Find(string key)
    {
        lock (_entries)
        {
            if (!_entries.TryGetValue(key, out LinkedListNode<Entry>? node))
                return null;
            node.Value.IsIdle = false;
            node.Value.Share.Entries.Remove(node);
            node.Value.Share.Entries.AddLast(node);
            return node.Value.Value;
        }
    }

    /// <summary>Returns a value, and loads it once for all callers that ask in the meantime.</summary>
    public async ValueTask<TValue> GetOrAddAsync(string tenant, string key, Func<string, Task<TValue>> load)
    {
        if (Find(key) is { } known)
            return known;
        Lazy<Task<TValue>> loading = _loading.GetOrAdd(key, new Lazy<Task<TValue>>(() => load(key)));
        try
        {
            return GetOrAdd(tenant, key, await loading.Value.ConfigureAwait(false));
        }
        finally
        {
            _loading.TryRemove(KeyValuePair.Create(key, loading));
        }
    }

    /// <summary>Returns the value of a key. If it has none, it gets this one, which counts toward the tenant.</summary>
    public TValue GetOrAdd(string tenant, string key, TValue value)
    {
        long bytes = sizeOf(value);
        lock (_entries)
        {
            if (Find(key) is { } known)
                return known;
            DropIdle();
            if (!_shares.TryGetValue(tenant, out Share? share))
            {
                share = new Share(tenant);
                _shares.Add(tenant, share);
            }
            LinkedListNode<Entry> added = share.Entries.AddLast(new Entry(key, value, bytes, share));
            _entries.Add(key, added);
            share.Bytes += bytes;
            _bytes += bytes;
            MakeRoom(added);
            return value;
        }
    }

    /// <summary>Adds a value, or replaces the key's.</summary>
    public void Set(string tenant, string key, TValue value)
    {
        lock (_entries)
        {
            Remove(key);
            GetOrAdd(tenant, key, value);
        }
    }

    public void Remove(string key)
    {
        lock (_entries)
        {
            if (_entries.TryGetValue(key, out LinkedListNode<Entry>? node))
                Remove(node);
        }
    }

    public void DropIdle()
    {
        lock (_entries)
        {
            if (_time.GetElapsedTime(_checkedAt) < MaxIdle)
                return;
            _checkedAt = _time.GetTimestamp();
            foreach (LinkedListNode<Entry> node in _entries.Values)
            {
                if (node.Value.IsIdle)
                    Remove(node);
                node.Value.IsIdle = true;
            }
        }
    }

    /// <summary>Drops entries until the cache is within its bound, or the newest one would be next.</summary>
    private void MakeRoom(LinkedListNode<Entry> newest)
    {
        while (_bytes > maxBytes)
        {
            LinkedListNode<Entry> oldest = _shares.Values.MaxBy(share => share.Bytes)!.Entries.First!;
            if (oldest == newest)
                return;
            Remove(oldest);
        }
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        (string key, _, long bytes, Share share) = node.Value;
        _entries.Remove(key);
        share.Entries.Remove(node);
        share.Bytes -= bytes;
        _bytes -= bytes;
        if (share.Entries.Count == 0)
            _shares.Remove(share.Tenant);
    }

    private sealed class Share(string tenant)
    {
        public string Tenant => tenant;

        /// <summary>The least recently used comes first.</summary>
        public LinkedList<Entry> Entries { get; } = [];

        public long Bytes { get; set; }
    }
}
