using System.Buffers.Binary;
using System.Numerics;
using Iridium.Palladium.Library.Arithmetic;
using Iridium.Palladium.Library.Modules.Mathematics;
using Iridium.Vm.Values;
using static System.Numerics.BitOperations;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>MD5, SHA-1 and SHA-2, which end their input alike: a one bit, zeros, and the length in bits.</summary>
[Bounded("It works on one block, or builds constant tables.")]
internal abstract class PaddedDigest(string name, int size, int blockSize, int blockFuel, bool isBigEndian = true)
    : Digest(name, size, blockSize, blockFuel)
{
    private static readonly int[] Primes =
    [
        .. Enumerable.Range(2, 408).Where(n => Enumerable.Range(2, n - 2).All(factor => n % factor != 0)),
    ];

    /// <summary>The first 64 bits of the fractions of the square roots of the first 16 primes (FIPS 180-4).</summary>
    public static readonly ulong[] SquareRoots =
    [
        .. Primes.Take(16).Select(prime => (ulong)(IntegerFunctions.Root((BigInteger)prime << 128) & ulong.MaxValue)),
    ];

    /// <summary>The fractional bits of the cube roots of the first 80 primes.</summary>
    protected static readonly ulong[] CubeRoots = [.. Primes.Select(CubeRootFraction)];

    public sealed override void Finish(Span<ulong> words, Span<byte> block, int used, long length, Span<byte> result)
    {
        int wordSize = BlockSize / 16;
        if (used < block.Length)
            block[used] = 0x80;
        if (used >= block.Length - 2 * wordSize)
        {
            Absorb(words, block, length);
            block.Clear();
            if (used == block.Length)
                block[0] = 0x80;
        }
        if (isBigEndian)
            BinaryPrimitives.WriteInt64BigEndian(block[^8..], 8 * length);
        else
            BinaryPrimitives.WriteInt64LittleEndian(block[^8..], 8 * length);
        Absorb(words, block, length);
        for (int index = 0; index < result.Length; index++)
            result[index] = (byte)(
                words[index / wordSize] >> 8 * (isBigEndian ? wordSize - 1 - index % wordSize : index % wordSize)
            );
    }

    protected static void Add(Span<ulong> words, params ReadOnlySpan<ulong> more)
    {
        for (int index = 0; index < more.Length; index++)
            words[index] += more[index];
    }

    private static ulong CubeRootFraction(int prime)
    {
        BigInteger root = 0;
        for (int bit = 67; bit >= 0; bit--)
        {
            BigInteger larger = root | BigInteger.One << bit;
            if (larger * larger * larger <= (BigInteger)prime << 192)
                root = larger;
        }
        return (ulong)(root & ulong.MaxValue);
    }
}

/// <summary>RFC 1321.</summary>
internal sealed class Md5() : PaddedDigest("md5", 16, 64, blockFuel: 5, isBigEndian: false)
{
    private static readonly uint[] Sines =
    [
        .. Enumerable.Range(1, 64).Select(step => (uint)(Math.Abs(Trigonometry.Sin(step)) * 4294967296.0)),
    ];

    private static ReadOnlySpan<byte> Turns => [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];

    public override void Begin(Span<ulong> words) => Add(words, 0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476);

    public override void Absorb(Span<ulong> words, ReadOnlySpan<byte> block, long length)
    {
        (uint a, uint b, uint c, uint d) = ((uint)words[0], (uint)words[1], (uint)words[2], (uint)words[3]);
        for (int step = 0; step < 64; step++)
        {
            (uint mix, int word) = (step >> 4) switch
            {
                0 => (b & c | ~b & d, step),
                1 => (d & b | ~d & c, 5 * step + 1),
                2 => (b ^ c ^ d, 3 * step + 5),
                _ => (c ^ (b | ~d), 7 * step),
            };
            mix += a + Sines[step] + BinaryPrimitives.ReadUInt32LittleEndian(block[(4 * (word & 15))..]);
            (a, d, c, b) = (d, c, b, b + RotateLeft(mix, Turns[step >> 4 << 2 | step & 3]));
        }
        Add(words, a, b, c, d);
    }
}

/// <summary>FIPS 180-4, section 6.1.</summary>
internal sealed class Sha1() : PaddedDigest("sha1", 20, 64, blockFuel: 5)
{
    public override void Begin(Span<ulong> words) =>
        Add(words, 0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476, 0xC3D2E1F0);

    public override void Absorb(Span<ulong> words, ReadOnlySpan<byte> block, long length)
    {
        Span<uint> w = stackalloc uint[80];
        (uint a, uint b, uint c, uint d, uint e) = (
            (uint)words[0],
            (uint)words[1],
            (uint)words[2],
            (uint)words[3],
            (uint)words[4]
        );
        for (int t = 0; t < w.Length; t++)
        {
            w[t] =
                t < 16
                    ? BinaryPrimitives.ReadUInt32BigEndian(block[(4 * t)..])
                    : RotateLeft(w[t - 3] ^ w[t - 8] ^ w[t - 14] ^ w[t - 16], 1);
            uint mix = t switch
            {
                < 20 => (b & c | ~b & d) + 0x5A827999,
                < 40 => (b ^ c ^ d) + 0x6ED9EBA1,
                < 60 => (b & c | b & d | c & d) + 0x8F1BBCDC,
                _ => (b ^ c ^ d) + 0xCA62C1D6,
            };
            (e, d, c, b, a) = (d, c, RotateLeft(b, 30), a, RotateLeft(a, 5) + mix + e + w[t]);
        }
        Add(words, a, b, c, d, e);
    }
}

/// <summary>FIPS 180-4, sections 6.2 and 6.3.</summary>
internal sealed class Sha256(string name, int size) : PaddedDigest(name, size, 64, blockFuel: 5)
{
    public override void Begin(Span<ulong> words)
    {
        for (int index = 0; index < 8; index++)
            words[index] = Size == 32 ? SquareRoots[index] >> 32 : (uint)SquareRoots[8 + index];
    }

    public override void Absorb(Span<ulong> words, ReadOnlySpan<byte> block, long length)
    {
        Span<uint> w = stackalloc uint[64];
        (uint a, uint b, uint c, uint d) = ((uint)words[0], (uint)words[1], (uint)words[2], (uint)words[3]);
        (uint e, uint f, uint g, uint h) = ((uint)words[4], (uint)words[5], (uint)words[6], (uint)words[7]);
        for (int t = 0; t < w.Length; t++)
        {
            w[t] =
                t < 16
                    ? BinaryPrimitives.ReadUInt32BigEndian(block[(4 * t)..])
                    : w[t - 16]
                        + (RotateRight(w[t - 15], 7) ^ RotateRight(w[t - 15], 18) ^ w[t - 15] >> 3)
                        + w[t - 7]
                        + (RotateRight(w[t - 2], 17) ^ RotateRight(w[t - 2], 19) ^ w[t - 2] >> 10);
            uint first =
                h
                + (RotateRight(e, 6) ^ RotateRight(e, 11) ^ RotateRight(e, 25))
                + (e & f ^ ~e & g)
                + (uint)(CubeRoots[t] >> 32)
                + w[t];
            uint second = (RotateRight(a, 2) ^ RotateRight(a, 13) ^ RotateRight(a, 22)) + (a & b ^ a & c ^ b & c);
            (h, g, f, e, d, c, b, a) = (g, f, e, d + first, c, b, a, first + second);
        }
        Add(words, a, b, c, d, e, f, g, h);
    }
}

/// <summary>FIPS 180-4, sections 6.4 and 6.5.</summary>
internal sealed class Sha512(string name, int size) : PaddedDigest(name, size, 128, blockFuel: 8)
{
    public override void Begin(Span<ulong> words) => SquareRoots.AsSpan(Size == 64 ? 0 : 8, 8).CopyTo(words);

    public override void Absorb(Span<ulong> words, ReadOnlySpan<byte> block, long length)
    {
        Span<ulong> w = stackalloc ulong[80];
        (ulong a, ulong b, ulong c, ulong d) = (words[0], words[1], words[2], words[3]);
        (ulong e, ulong f, ulong g, ulong h) = (words[4], words[5], words[6], words[7]);
        for (int t = 0; t < w.Length; t++)
        {
            w[t] =
                t < 16
                    ? BinaryPrimitives.ReadUInt64BigEndian(block[(8 * t)..])
                    : w[t - 16]
                        + (RotateRight(w[t - 15], 1) ^ RotateRight(w[t - 15], 8) ^ w[t - 15] >> 7)
                        + w[t - 7]
                        + (RotateRight(w[t - 2], 19) ^ RotateRight(w[t - 2], 61) ^ w[t - 2] >> 6);
            ulong first =
                h
                + (RotateRight(e, 14) ^ RotateRight(e, 18) ^ RotateRight(e, 41))
                + (e & f ^ ~e & g)
                + CubeRoots[t]
                + w[t];
            ulong second = (RotateRight(a, 28) ^ RotateRight(a, 34) ^ RotateRight(a, 39)) + (a & b ^ a & c ^ b & c);
            (h, g, f, e, d, c, b, a) = (g, f, e, d + first, c, b, a, first + second);
        }
        Add(words, a, b, c, d, e, f, g, h);
    }
}
