using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace Iridium.Vm.Image;

/// <summary>Reads the output of <see cref="ByteWriter"/> from untrusted bytes.</summary>
internal class ByteReader(ReadOnlyMemory<byte> bytes)
{
    /// <summary>Indexing memory makes a span each time, and a restore reads most bytes one by one.</summary>
    private readonly ArraySegment<byte> _bytes = MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> array)
        ? array
        : bytes.ToArray();

    private int _at;

    public bool IsAtEnd => _at == _bytes.Count;

    public int Left => _bytes.Count - _at;

    /// <summary>The number of bytes that have been read.</summary>
    public int Position => _at;

    /// <summary>All bytes, including those that have been read.</summary>
    public ReadOnlySpan<byte> All => _bytes;

    /// <summary>Skips the next bytes if they are exactly these.</summary>
    public bool TrySkip(ReadOnlySpan<byte> expected)
    {
        if (!All[_at..].StartsWith(expected))
            return false;
        _at += expected.Length;
        return true;
    }

    public byte Byte() => _at < _bytes.Count ? _bytes.Array![_bytes.Offset + _at++] : Take(1)[0];

    public long Number()
    {
        ulong number = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte part = Byte();
            number |= (ulong)(part & 0x7F) << shift;
            if (part < 0x80)
                return (long)number;
        }
        throw Invalid("an unterminated number");
    }

    /// <summary>Reads a number between 0 and a maximum.</summary>
    public int Number(int maximum, string what)
    {
        long number = Number();
        return number >= 0 && number <= maximum
            ? (int)number
            : throw Invalid($"{what} {number}; the largest is {maximum}");
    }

    /// <summary>Reads the count of the following items, each of which takes at least one byte.</summary>
    public int Count() => Number(Left, "the count");

    public long Signed()
    {
        long number = Number();
        return (long)((ulong)number >> 1) ^ -(number & 1);
    }

    public double Float() => BinaryPrimitives.ReadDoubleLittleEndian(Take(sizeof(double)));

    public ReadOnlySpan<byte> Bytes() => Take(Count());

    public string Text()
    {
        long marked = Number();
        if ((marked & 1) == 0)
            return Encoding.UTF8.GetString(Take(marked >> 1));
        ReadOnlySpan<byte> units = Take(marked >> 2 << 1);
        return string.Create(units.Length / 2, units, static (text, from) =>
        {
            for (int index = 0; index < text.Length; index++)
                text[index] = (char)BinaryPrimitives.ReadUInt16LittleEndian(from[(2 * index)..]);
        });
    }

    /// <summary>Like <see cref="Text"/>, but returns an equal one of some strings, or else adds to them.</summary>
    public string TextAmong(HashSet<string> known)
    {
        Span<char> units = stackalloc char[128];
        int start = _at;
        long marked = Number();
        bool isShortUtf8 = (marked & 1) == 0 && marked >> 1 <= units.Length;
        if (isShortUtf8)
        {
            units = units[..Encoding.UTF8.GetChars(Take(marked >> 1), units)];
            if (known.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(units, out string? found))
                return found;
        }
        _at = start;
        string text = Text();
        known.Add(text);
        return text;
    }

    public ImageException Invalid(string what) => new($"The data has {what}.");

    /// <summary>Reads bytes that have no length prefix.</summary>
    public ReadOnlySpan<byte> Take(long count)
    {
        if (count < 0 || count > Left)
            throw Invalid("fewer bytes than it declares");
        _at += (int)count;
        return _bytes.AsSpan(_at - (int)count, (int)count);
    }
}
