using System.Runtime.InteropServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>An unfinished hash or HMAC. Its size does not depend on how much it has been given.</summary>
internal sealed class DigestState
{
    /// <summary>The memory charged for a state. It must cover the object and <c>_memory</c>.</summary>
    public const long Bytes = 64 + 8 * (2 * HashWords + 1);

    // A hash is its words, one block of input, and the length. An HMAC has a second one, which has absorbed the outer
    // key.
    private const int StateWords = 25,
        MaxBlockSize = 168,
        HashWords = StateWords + MaxBlockSize / 8 + 1;

    private ulong[] _memory = new ulong[2 * HashWords + 1];

    public DigestState(Digest digest)
    {
        Digest = digest;
        digest.Begin(Words);
    }

    public Digest Digest { get; }

    /// <summary>The chaining words, for a function that takes parameters.</summary>
    public Span<ulong> Words => _memory.AsSpan(0, StateWords);

    public bool IsKeyed => _memory[^1] != 0;

    /// <summary>Begins an HMAC (RFC 2104).</summary>
    public static DigestState Keyed(Meter meter, Digest digest, ReadOnlySpan<byte> key)
    {
        Span<byte> pad = stackalloc byte[MaxBlockSize];
        pad = pad[..digest.BlockSize];
        if (key.Length <= pad.Length)
            key.CopyTo(pad);
        else
        {
            var shortened = new DigestState(digest);
            shortened.Update(meter, key);
            shortened.Finish(meter, pad[..digest.Size]);
        }
        var state = new DigestState(digest);
        Span<ulong> outer = state._memory.AsSpan(HashWords, HashWords);
        digest.Begin(outer);
        foreach (ref byte one in pad)
            one ^= 0x36;
        state.Update(meter, pad);
        foreach (ref byte one in pad)
            one ^= 0x36 ^ 0x5C;
        state.Update(outer, pad);
        state._memory[^1] = 1;
        return state;
    }

    public void CopyFrom(DigestState other) => other._memory.CopyTo(_memory, 0);

    public void Visit(IFieldVisitor fields) => fields.VisitNumbers(ref _memory);

    public void Update(Meter meter, ReadOnlySpan<byte> bytes)
    {
        meter.Work((bytes.Length / Digest.BlockSize + 1L) * Digest.BlockFuel);
        Update(_memory.AsSpan(0, HashWords), bytes);
    }

    /// <summary>Writes the hash of what was given so far. More can be given afterwards.</summary>
    public void Finish(Meter meter, Span<byte> result)
    {
        meter.Work((result.Length / Digest.BlockSize + (IsKeyed ? 4L : 2)) * Digest.BlockFuel);
        Span<ulong> copy = stackalloc ulong[HashWords];
        _memory.AsSpan(0, HashWords).CopyTo(copy);
        Finish(copy, result);
        if (!IsKeyed)
            return;
        _memory.AsSpan(HashWords, HashWords).CopyTo(copy);
        Update(copy, result);
        Finish(copy, result);
    }

    /// <summary>
    /// A full block waits for more input before it is absorbed, because BLAKE2 treats the last one differently.
    /// </summary>
    private int Waiting(long length) => length == 0 ? 0 : (int)((length - 1) % Digest.BlockSize) + 1;

    private Span<byte> BlockOf(Span<ulong> hash) => MemoryMarshal.AsBytes(hash[StateWords..])[..Digest.BlockSize];

    private void Update(Span<ulong> hash, ReadOnlySpan<byte> bytes)
    {
        Span<byte> block = BlockOf(hash);
        long length = (long)hash[^1];
        for (int used = Waiting(length); !bytes.IsEmpty; )
        {
            if (used == block.Length)
            {
                Digest.Absorb(hash, block, length);
                used = 0;
            }
            int count = Math.Min(block.Length - used, bytes.Length);
            bytes[..count].CopyTo(block[used..]);
            bytes = bytes[count..];
            used = used + count;
            length = length + count;
        }
        hash[^1] = (ulong)length;
    }

    private void Finish(Span<ulong> hash, Span<byte> result)
    {
        long length = (long)hash[^1];
        BlockOf(hash)[Waiting(length)..].Clear();
        Digest.Finish(hash, BlockOf(hash), Waiting(length), length, result);
    }
}
