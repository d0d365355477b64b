using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Sums the sizes of string objects, each once. Constants and names belong to the image, and are not counted.
/// </summary>
/// <remarks>
/// Strings are told apart by their addresses, in a bitmap. That is several times as fast as hashing by identity, which
/// must first give each string a hash code and then misses the processor's cache. The garbage collector can move
/// strings at any time, so they are looked up in batches, and the bitmap is rebuilt after a collection. If other
/// threads cause too many of those, hashing takes over. Either way, the result is the same.
/// </remarks>
internal sealed class StringCounter(ProgramCode program)
{
    private const int BatchLength = 128,
        ChunkLength = 4096;

    /// <summary>No two strings begin within 16 bytes. A page is 64 KB of addresses.</summary>
    private const int AddressShift = 4,
        PageShift = 12;

    /// <summary>How often the bitmap is built, at most.</summary>
    private const int MaxBuilds = 4;

    /// <summary>The strings in the bitmap.</summary>
    private readonly List<List<string>> _chunks =
    [
        [],
    ];
    private readonly Dictionary<nuint, ulong[]> _pages = [];
    private readonly string[] _batch = new string[BatchLength];
    private (nuint Number, ulong[]? Bits) _page;
    private StringIdentitySet? _hashed;
    private int _waiting,
        _builds,
        _collections = -1;

    /// <summary>The number of strings, up to the last <see cref="Flush"/>.</summary>
    public long Count { get; private set; }

    /// <summary>Their size.</summary>
    public long Bytes { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(string text)
    {
        _batch[_waiting++] = text;
        if (_waiting == BatchLength)
            Flush();
    }

    /// <summary>Counts the strings that have been added.</summary>
    public void Flush()
    {
        Span<bool> isNew = stackalloc bool[_waiting];
        while (_hashed is null && !TryMarkBatch(isNew))
            Rebuild();
        for (int index = 0; index < isNew.Length; index++)
        {
            string text = _batch[index];
            if (!(_hashed?.Add(text) ?? isNew[index]))
                continue;
            if (_hashed is null)
            {
                if (_chunks[^1].Count == ChunkLength)
                    _chunks.Add(new List<string>(ChunkLength));
                _chunks[^1].Add(text);
            }
            if (program.NumberOf(text) == -1)
                (Count, Bytes) = (Count + 1, Bytes + ValueMachine.StringBytes(text.Length));
        }
        _waiting = 0;
    }

    /// <returns>False if strings might have moved since the bitmap was built.</returns>
    private bool TryMarkBatch(Span<bool> isNew)
    {
        if (GC.CollectionCount(0) != _collections)
            return false;
        for (int index = 0; index < isNew.Length; index++)
            isNew[index] = TryMark(_batch[index]);
        return GC.CollectionCount(0) == _collections;
    }

    private void Rebuild()
    {
        _collections = GC.CollectionCount(0);
        if (++_builds > MaxBuilds)
            _hashed = new StringIdentitySet();
        foreach (ulong[] bits in _pages.Values)
            Array.Clear(bits);
        foreach (List<string> chunk in _chunks)
        foreach (string text in chunk)
            _ = _hashed?.Add(text) ?? TryMark(text);
        if (_hashed is not null)
            _chunks.Clear();
    }

    /// <returns>False if a string at this address has been marked already.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryMark(string text)
    {
        nuint position = Unsafe.As<string, nuint>(ref text) >> AddressShift;
        if (position >> PageShift != _page.Number || _page.Bits is null)
            _page = (
                position >> PageShift,
                CollectionsMarshal.GetValueRefOrAddDefault(_pages, position >> PageShift, out _) ??= new ulong[
                    (1 << PageShift) / 64
                ]
            );
        ref ulong word = ref _page.Bits[position % (1 << PageShift) / 64];
        ulong before = word;
        word |= 1UL << (int)(position % 64);
        return word != before;
    }
}
