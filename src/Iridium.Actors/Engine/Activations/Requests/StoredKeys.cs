using System.Collections;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// A Bloom filter of the keys under which a program has stored results. It saves the lookup for nearly every new
/// idempotency key, so that such a call takes one round trip to the store, like any other.
/// </summary>
/// <remarks>
/// Only the program's activation stores results, so the filter is complete once it has the keys that earlier
/// activations stored. It grows in levels, and drops a level whose results have all expired. When the last level is
/// overfull, more and more keys are looked up again.
/// </remarks>
/// <param name="isComplete">Whether earlier activations have stored no results.</param>
internal sealed class StoredKeys(bool isComplete)
{
    /// <summary>The most keys that are read from the store. A program that has more looks up every key.</summary>
    public const int MaxLoaded = 100_000;

    /// <summary>Reading all keys pays off only for an activation that keeps getting calls with keys.</summary>
    private const int LookupsBeforeLoad = 16;

    /// <summary>The filter starts small, so that a program with few results uses little memory.</summary>
    private const int FirstLevelKeys = 64;

    /// <summary>Levels grow steeply, so that a few of them cover a busy program.</summary>
    private const int Growth = 8;

    /// <summary>Each level adds memory and false positives, which cost a read of the store.</summary>
    private const int MaxLevels = 5;

    /// <summary>Bounds the memory of one level, at the cost of more lookups for a very busy program.</summary>
    private const int MaxLevelKeys = 1 << 18;

    // With these, a full level mistakes about one new key in a thousand for a stored one.
    private const int BitsPerKey = 16;
    private const int Probes = 6;

    private readonly List<Level> _levels = [];
    private bool _isComplete = isComplete;
    private bool _hasRequestedLoad;
    private long _lookups;
    private long _room;

    public long Bytes { get; private set; }

    /// <summary>Returns false only if the store certainly has no result under the key.</summary>
    public bool MayContain(CallKey key)
    {
        if (!_isComplete || _levels.Count == 0)
            return !_isComplete;
        ulong hash = ResultTable.HashOf(key.ToString());
        return _levels.Exists(level => Contains(level.Bits, hash));
    }

    public void Add(CallKey key, DateTimeOffset expiresAt, DateTimeOffset now) =>
        Add(ResultTable.HashOf(key.ToString()), expiresAt, now);

    public void CountLookups(int count) => _lookups += count;

    /// <summary>Returns true once, when it is time to read the keys for <see cref="Load"/>.</summary>
    public bool TakeLoadRequest()
    {
        bool isDue = !_isComplete && !_hasRequestedLoad && _lookups >= LookupsBeforeLoad;
        _hasRequestedLoad |= isDue;
        return isDue;
    }

    /// <param name="hashes">The hashes of all keys that were in the store at some time during this activation.</param>
    public void Load(IReadOnlyList<ulong> hashes)
    {
        foreach (ulong hash in hashes)
            Add(hash, expiresAt: DateTimeOffset.MaxValue, now: DateTimeOffset.MinValue);
        _isComplete = true;
    }

    private static bool Contains(BitArray level, ulong hash)
    {
        for (int probe = 0; probe < Probes; probe++)
        {
            if (!level[Locate(level, hash, probe)])
                return false;
        }
        return true;
    }

    private static int Locate(BitArray level, ulong hash, int probe) =>
        (int)((hash + (ulong)probe * (hash >> 32 | 1)) % (ulong)level.Length);

    private void Add(ulong hash, DateTimeOffset expiresAt, DateTimeOffset now)
    {
        if (_room <= 0)
            AddLevel(now);
        _room--;
        Level last = _levels[^1];
        if (expiresAt > last.ExpiresAt)
            last.ExpiresAt = expiresAt;
        for (int probe = 0; probe < Probes; probe++)
            last.Bits[Locate(last.Bits, hash, probe)] = true;
    }

    private void AddLevel(DateTimeOffset now)
    {
        int keys = _levels is [.., var last] ? last.Bits.Length / BitsPerKey : FirstLevelKeys / Growth;
        // While levels expire as fast as they fill, they are large enough.
        if (_levels.RemoveAll(level => level.ExpiresAt < now) == 0)
            keys = Math.Min(keys * Growth, MaxLevelKeys);
        if (_levels.Count == MaxLevels)
            return;
        _levels.Add(new Level(new BitArray(keys * BitsPerKey)));
        _room = keys;
        Bytes = _levels.Sum(level => level.Bits.Length / 8);
    }

    private sealed record Level(BitArray Bits)
    {
        /// <summary>When the last of its results expires.</summary>
        public DateTimeOffset ExpiresAt { get; set; }
    }
}
