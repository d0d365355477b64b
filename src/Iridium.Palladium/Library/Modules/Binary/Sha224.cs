using System.Buffers.Binary;
using System.Numerics;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>SHA-224 (FIPS 180), which .NET lacks. It is SHA-256 with different initial values.</summary>
internal static class Sha224
{
    private static readonly uint[] Constants = MakeConstants();

    public static byte[] HashData(ReadOnlySpan<byte> bytes)
    {
        uint[] state =
        [
            0xC1059ED8, 0x367CD507, 0x3070DD17, 0xF70E5939, 0xFFC00B31, 0x68581511, 0x64F98FA7, 0xBEFA4FA4,
        ];
        byte[] message = new byte[(bytes.Length + 72) / 64 * 64];
        bytes.CopyTo(message);
        message[bytes.Length] = 0x80;
        BinaryPrimitives.WriteInt64BigEndian(message.AsSpan(message.Length - 8), 8L * bytes.Length);
        for (int start = 0; start < message.Length; start += 64) Mix(state, message.AsSpan(start, 64));
        byte[] result = new byte[28];
        for (int word = 0; word < 7; word++)
            BinaryPrimitives.WriteUInt32BigEndian(result.AsSpan(4 * word), state[word]);
        return result;
    }

    private static void Mix(uint[] state, ReadOnlySpan<byte> block)
    {
        Span<uint> words = stackalloc uint[64];
        for (int index = 0; index < 64; index++)
        {
            if (index < 16) words[index] = BinaryPrimitives.ReadUInt32BigEndian(block[(4 * index)..]);
            else
            {
                (uint near, uint far) = (words[index - 2], words[index - 15]);
                words[index] = words[index - 16] + words[index - 7]
                    + (BitOperations.RotateRight(far, 7) ^ BitOperations.RotateRight(far, 18) ^ far >> 3)
                    + (BitOperations.RotateRight(near, 17) ^ BitOperations.RotateRight(near, 19) ^ near >> 10);
            }
        }
        (uint a, uint b, uint c, uint d) = (state[0], state[1], state[2], state[3]);
        (uint e, uint f, uint g, uint h) = (state[4], state[5], state[6], state[7]);
        for (int index = 0; index < 64; index++)
        {
            uint first = h
                + (BitOperations.RotateRight(e, 6) ^ BitOperations.RotateRight(e, 11) ^ BitOperations.RotateRight(
                e, 25))
                + (e & f ^ ~e & g) + Constants[index] + words[index];
            uint second =
                (BitOperations.RotateRight(a, 2) ^ BitOperations.RotateRight(a, 13) ^ BitOperations.RotateRight(a, 22))
                + (a & b ^ a & c ^ b & c);
            (h, g, f, e, d, c, b, a) = (g, f, e, d + first, c, b, a, first + second);
        }
        uint[] added = [a, b, c, d, e, f, g, h];
        for (int index = 0; index < 8; index++) state[index] += added[index];
    }

    /// <summary>The leading fractional bits of the cube roots of the first primes.</summary>
    private static uint[] MakeConstants()
    {
        var constants = new List<uint>();
        for (int number = 2; constants.Count < 64; number++)
        {
            bool isPrime = true;
            for (int divisor = 2; divisor * divisor <= number; divisor++) isPrime &= number % divisor != 0;
            if (!isPrime) continue;
            BigInteger wanted = (BigInteger)number << 96;
            BigInteger root = 0;
            for (int bit = 36; bit >= 0; bit--)
                if (BigInteger.Pow(root + (BigInteger.One << bit), 3) <= wanted) root += BigInteger.One << bit;
            constants.Add((uint)(root & uint.MaxValue));
        }
        return [.. constants];
    }
}
