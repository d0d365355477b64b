using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>
/// DEFLATE (RFC 1951) with fixed Huffman codes. The .NET implementation produces different bytes on different machines,
/// which would break determinism.
/// </summary>
internal static class Deflate
{
    /// <summary>The greatest distance of a match that RFC 1951 can encode.</summary>
    private const int Window = 32_768;

    /// <summary>The shortest match that RFC 1951 can encode.</summary>
    private const int MinLength = 3;

    /// <summary>The longest match that RFC 1951 can encode.</summary>
    private const int MaxLength = 258;

    /// <summary>The number of earlier positions searched for the longest match.</summary>
    private const int MaxChainLength = 32;

    /// <summary>The longest match has a code of its own.</summary>
    public static readonly (int Base, int Bits)[] Lengths = [.. MakeSteps(MinLength, 4, 28), (MaxLength, 0)];
    public static readonly (int Base, int Bits)[] Distances = [.. MakeSteps(1, 2, 30)];

    /// <summary>Compresses into whole bytes, so that the results of several calls can be concatenated.</summary>
    /// <param name="isStored">Whether to store the bytes without compressing them.</param>
    /// <param name="isLast">Whether the stream ends here.</param>
    public static byte[] Compress(Meter meter, ReadOnlySpan<byte> bytes, bool isStored, bool isLast)
    {
        var writer = new BitWriter(meter);
        if (isStored)
        {
            meter.Scan<byte>(bytes.Length);
            int start = 0;
            do
            {
                int count = Math.Min(bytes.Length - start, 65_535);
                writer.Write(isLast && start + count == bytes.Length ? 1 : 0, 3);
                writer.WriteWhole(bytes.Slice(start, count));
                start += count;
            } while (start < bytes.Length);
            return writer.ToArray();
        }
        writer.Write(isLast ? 0b011 : 0b010, 3);
        int[] last = meter.Scratch<int>(Math.Clamp(4 * bytes.Length, 1, 65_536));
        int[] before = meter.Scratch<int>(Math.Min(bytes.Length, Window));
        for (int index = 0; index < bytes.Length; )
        {
            (int length, int distance) = Find(meter, bytes, index, last, before);
            if (length < MinLength)
            {
                WriteSymbol(writer, bytes[index]);
                length = 1;
            }
            else
            {
                int code = CodeOf(Lengths, length);
                WriteSymbol(writer, 257 + code);
                writer.Write(length - Lengths[code].Base, Lengths[code].Bits);
                code = CodeOf(Distances, distance);
                writer.WriteReversed(code, 5);
                writer.Write(distance - Distances[code].Base, Distances[code].Bits);
            }
            meter.Work(2 + length / 2);
            for (int end = index + length; index < end; index++)
                Record(bytes, index, last, before);
        }
        WriteSymbol(writer, 256);
        if (isLast)
            return writer.ToArray();
        // An empty stored block pads to a byte boundary.
        writer.Write(0, 3);
        writer.WriteWhole([]);
        return writer.ToArray();
    }

    private static int Hash(ReadOnlySpan<byte> bytes, int index) =>
        (int)((uint)(bytes[index] | bytes[index + 1] << 8 | bytes[index + 2] << 16) * 0x9E37_79B1 >> 16);

    /// <summary>
    /// Records the position of a three-byte sequence and links it to the previous one. Entries are the index plus one.
    /// </summary>
    private static void Record(ReadOnlySpan<byte> bytes, int index, int[] last, int[] before)
    {
        if (index + MinLength > bytes.Length)
            return;
        ref int place = ref last[Hash(bytes, index) % last.Length];
        before[index % Window] = place;
        place = index + 1;
    }

    private static (int Length, int Distance) Find(
        Meter meter,
        ReadOnlySpan<byte> bytes,
        int index,
        int[] last,
        int[] before
    )
    {
        if (index + MinLength > bytes.Length)
            return (0, 0);
        ReadOnlySpan<byte> wanted = bytes.Slice(index, Math.Min(MaxLength, bytes.Length - index));
        int best = 0;
        int distance = 0;
        int place = last[Hash(bytes, index) % last.Length] - 1;
        for (int tries = 0; tries < MaxChainLength && place >= 0 && index - place < Window; tries++)
        {
            meter.Work(1);
            int length = wanted.CommonPrefixLength(bytes[place..]);
            if (length > best)
            {
                best = length;
                distance = index - place;
            }
            int next = before[place % Window] - 1;
            if (next >= place)
                break;
            place = next;
        }
        return (best, distance);
    }

    private static int CodeOf((int Base, int Bits)[] steps, int value)
    {
        int code = steps.Length - 1;
        while (steps[code].Base > value)
            code--;
        return code;
    }

    private static void WriteSymbol(BitWriter writer, int symbol)
    {
        if (symbol < 144)
            writer.WriteReversed(0x30 + symbol, 8);
        else if (symbol < 256)
            writer.WriteReversed(0x190 + symbol - 144, 9);
        else if (symbol < 280)
            writer.WriteReversed(symbol - 256, 7);
        else
            writer.WriteReversed(0xC0 + symbol - 280, 8);
    }

    /// <summary>
    /// Builds the code table for ranges that double in size: each range's base value and number of extra bits.
    /// </summary>
    private static IEnumerable<(int Base, int Bits)> MakeSteps(int first, int perSize, int count)
    {
        for (int code = 0; code < count; code++)
        {
            int bits = Math.Max(0, code / perSize - 1);
            yield return (first, bits);
            first += 1 << bits;
        }
    }

    private sealed class BitWriter(Meter meter)
    {
        private readonly MeteredList<byte> _bytes = new(meter);
        private ulong _bits;
        private int _count;

        public void Write(int value, int bits)
        {
            _bits |= (ulong)(uint)value << _count;
            for (_count += bits; _count >= 8; _count -= 8)
            {
                _bytes.Add((byte)_bits);
                _bits >>= 8;
            }
        }

        /// <summary>Huffman codes are written most significant bit first.</summary>
        public void WriteReversed(int code, int bits)
        {
            int reversed = 0;
            for (int bit = 0; bit < bits; bit++)
                reversed |= (code >> bit & 1) << (bits - 1 - bit);
            Write(reversed, bits);
        }

        public void WriteWhole(ReadOnlySpan<byte> bytes)
        {
            End();
            _bytes.AddRange(
                (byte)bytes.Length,
                (byte)(bytes.Length >> 8),
                (byte)~bytes.Length,
                (byte)(~bytes.Length >> 8)
            );
            _bytes.AddRange(bytes);
        }

        public byte[] ToArray()
        {
            End();
            return _bytes.ToArray();
        }

        private void End()
        {
            if (_count > 0)
                _bytes.Add((byte)_bits);
            _bits = 0;
            _count = 0;
        }
    }
}
