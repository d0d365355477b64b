using System.Buffers.Binary;
using System.Numerics;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>SHA-3 and SHAKE (FIPS 202), which .NET has on some machines only.</summary>
internal sealed class Keccak(string name, int size, int rate, byte suffix) : Digest(name, size, rate, blockFuel: 80)
{
    private static readonly ulong[] Rounds = MakeRounds();

    public override void Begin(Span<ulong> words) { }

    public override void Finish(Span<ulong> words, Span<byte> block, int used, long length, Span<byte> result)
    {
        if (used == block.Length)
        {
            Absorb(words, block, length);
            block.Clear();
        }
        block[used % block.Length] = suffix;
        block[^1] |= 0x80;
        Absorb(words, block, length);
        for (int index = 0; index < result.Length; index++)
        {
            if (index > 0 && index % BlockSize == 0)
                Permute(words);
            result[index] = (byte)(words[index % BlockSize / 8] >> index % 8 * 8);
        }
    }

    public override void Absorb(Span<ulong> state, ReadOnlySpan<byte> block, long length)
    {
        for (int word = 0; word < block.Length / 8; word++)
            state[word] ^= BinaryPrimitives.ReadUInt64LittleEndian(block[(8 * word)..]);
        Permute(state);
    }

    private static void Permute(Span<ulong> state)
    {
        Span<ulong> column = stackalloc ulong[5];
        foreach (ulong constant in Rounds)
        {
            for (int x = 0; x < 5; x++)
                column[x] = state[x] ^ state[x + 5] ^ state[x + 10] ^ state[x + 15] ^ state[x + 20];
            for (int x = 0; x < 5; x++)
            {
                ulong mix = column[(x + 4) % 5] ^ BitOperations.RotateLeft(column[(x + 1) % 5], 1);
                for (int y = 0; y < 25; y += 5)
                    state[x + y] ^= mix;
            }
            int i = 1;
            int j = 0;
            ulong moved = state[1];
            for (int step = 1; step <= 24; step++)
            {
                (i, j) = (j, (2 * i + 3 * j) % 5);
                (moved, state[i + 5 * j]) = (
                    state[i + 5 * j],
                    BitOperations.RotateLeft(moved, step * (step + 1) / 2 % 64)
                );
            }
            for (int y = 0; y < 25; y += 5)
            {
                state.Slice(y, 5).CopyTo(column);
                for (int x = 0; x < 5; x++)
                    state[y + x] = column[x] ^ ~column[(x + 1) % 5] & column[(x + 2) % 5];
            }
            state[0] ^= constant;
        }
    }

    /// <summary>Generates the round constants with an 8-bit LFSR.</summary>
    private static ulong[] MakeRounds()
    {
        var rounds = new ulong[24];
        int register = 1;
        for (int round = 0; round < rounds.Length; round++)
        {
            for (int bit = 0; bit < 7; bit++)
            {
                if ((register & 1) != 0)
                    rounds[round] |= 1UL << (1 << bit) - 1;
                register = (register << 1) ^ ((register >> 7) * 0x171);
            }
        }
        return rounds;
    }
}
