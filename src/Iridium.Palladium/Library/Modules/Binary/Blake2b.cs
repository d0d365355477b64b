using System.Buffers.Binary;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>BLAKE2b (RFC 7693), keyed or unkeyed.</summary>
internal sealed class Blake2b() : Digest("blake2b", 64, 128, blockFuel: 16)
{
    /// <summary>The initial words are those of SHA-512.</summary>
    private static readonly ulong[] Start = PaddedDigest.SquareRoots[..8];

    /// <summary>The order in which each round takes the words of a block.</summary>
    private static readonly byte[][] Orders = Array.ConvertAll(
        [
            "0123456789ABCDEF",
            "EA489FD61C02B753",
            "B8C052FDAE367194",
            "7931DCBE265A40F8",
            "905724AFE1BC683D",
            "2C6A0B834D75FE19",
            "C51FED4A0763928B",
            "DB7EC13950F4862A",
            "6FE9B308C2D714A5",
            "A2847615FB9E3CD0",
        ],
        static digits => Array.ConvertAll(digits.ToCharArray(), static digit => Convert.ToByte(digit.ToString(), 16))
    );

    /// <param name="salt">16 bytes of salt and 16 of personalization.</param>
    public static DigestState Begin(Meter meter, int size, ReadOnlySpan<byte> key, ReadOnlySpan<byte> salt)
    {
        var state = new DigestState(All["blake2b"]);
        state.Words[0] ^= (ulong)key.Length << 8 ^ (ulong)size ^ 64;
        for (int word = 0; word < 4; word++)
            state.Words[4 + word] ^= BinaryPrimitives.ReadUInt64LittleEndian(salt[(8 * word)..]);
        if (key.IsEmpty)
            return state;
        Span<byte> block = stackalloc byte[128];
        key.CopyTo(block);
        state.Update(meter, block);
        return state;
    }

    public override void Begin(Span<ulong> words)
    {
        Start.CopyTo(words);
        words[0] ^= 0x0101_0000 ^ 64;
    }

    public override void Absorb(Span<ulong> words, ReadOnlySpan<byte> block, long length) =>
        Mix(words, block, (ulong)length, isLast: false);

    public override void Finish(Span<ulong> words, Span<byte> block, int used, long length, Span<byte> result)
    {
        Mix(words, block, (ulong)length, isLast: true);
        for (int index = 0; index < result.Length; index++)
            result[index] = (byte)(words[index / 8] >> index % 8 * 8);
    }

    private static void Mix(Span<ulong> state, ReadOnlySpan<byte> block, ulong count, bool isLast)
    {
        Span<ulong> words = stackalloc ulong[16];
        for (int word = 0; word < 16; word++)
            words[word] = BinaryPrimitives.ReadUInt64LittleEndian(block[(8 * word)..]);
        Span<ulong> v = stackalloc ulong[16];
        state[..8].CopyTo(v);
        Start.CopyTo(v[8..]);
        v[12] ^= count;
        if (isLast)
            v[14] = ~v[14];
        for (int round = 0; round < 12; round++)
        {
            byte[] order = Orders[round % 10];
            for (int step = 0; step < 8; step++)
            {
                // Four columns, then four diagonals.
                int a = step % 4;
                int turn = step / 4;
                int b = 4 + (a + turn) % 4;
                int c = 8 + (a + 2 * turn) % 4;
                int d = 12 + (a + 3 * turn) % 4;
                ulong x = words[order[2 * step]];
                ulong y = words[order[2 * step + 1]];
                v[a] += v[b] + x;
                v[d] = BitOperations.RotateRight(v[d] ^ v[a], 32);
                v[c] += v[d];
                v[b] = BitOperations.RotateRight(v[b] ^ v[c], 24);
                v[a] += v[b] + y;
                v[d] = BitOperations.RotateRight(v[d] ^ v[a], 16);
                v[c] += v[d];
                v[b] = BitOperations.RotateRight(v[b] ^ v[c], 63);
            }
        }
        for (int word = 0; word < 8; word++)
            state[word] ^= v[word] ^ v[word + 8];
    }
}
