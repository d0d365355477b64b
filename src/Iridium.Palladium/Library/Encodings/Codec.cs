using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A character encoding.</summary>
/// <param name="name">The name used in error messages.</param>
internal abstract class Codec(string name)
{
    /// <summary>Special decoding results: the bytes represent no character, or each represents itself.</summary>
    public const int Nothing = -1,
        Verbatim = -2;

    public string Name { get; } = name;

    /// <summary>The prefix of the encoded text, such as a byte order mark.</summary>
    public virtual ReadOnlySpan<byte> Mark => [];

    /// <summary>The reason given when a code point cannot be encoded.</summary>
    public abstract string CannotEncode { get; }

    /// <returns>The number of bytes written, or 0 if the code point cannot be encoded.</returns>
    public abstract int Encode(int code, Span<byte> room);

    /// <summary>Decodes one code point.</summary>
    /// <param name="bytes">At least one byte.</param>
    /// <param name="length">The number of bytes consumed, or of invalid bytes.</param>
    /// <param name="error">The reason that they are invalid, or null.</param>
    public abstract int Decode(ReadOnlySpan<byte> bytes, out int length, out string? error);

    /// <summary>Encodes a lone surrogate for <c>surrogatepass</c>. Returns null except in UTF encodings.</summary>
    public virtual byte[]? EncodeSurrogate(int code) => null;

    public virtual (int Code, int Length)? DecodeSurrogate(ReadOnlySpan<byte> bytes) => null;
}

internal sealed class Utf8Codec(string name, bool hasMark = false) : Codec(name)
{
    public override ReadOnlySpan<byte> Mark => hasMark ? [0xEF, 0xBB, 0xBF] : [];

    public override string CannotEncode => "surrogates not allowed";

    public override int Encode(int code, Span<byte> room) =>
        Rune.TryCreate(code, out Rune rune) ? rune.EncodeToUtf8(room) : 0;

    public override int Decode(ReadOnlySpan<byte> bytes, out int length, out string? error)
    {
        System.Buffers.OperationStatus status = Rune.DecodeFromUtf8(bytes, out Rune rune, out length);
        error = status switch
        {
            System.Buffers.OperationStatus.Done => null,
            System.Buffers.OperationStatus.NeedMoreData => "unexpected end of data",
            _ => bytes[0] is >= 0xC2 and <= 0xF4 ? "invalid continuation byte" : "invalid start byte",
        };
        return rune.Value;
    }

    public override byte[] EncodeSurrogate(int code) =>
        [0xED, (byte)(0x80 | code >> 6 & 0x3F), (byte)(0x80 | code & 0x3F)];

    public override (int Code, int Length)? DecodeSurrogate(ReadOnlySpan<byte> bytes) =>
        bytes is [0xED, >= 0xA0 and < 0xC0, >= 0x80 and < 0xC0, ..]
            ? (0xD000 | (bytes[1] & 0x3F) << 6 | bytes[2] & 0x3F, 3)
            : null;
}

/// <summary>UTF-16 and UTF-32.</summary>
[Bounded("Each method handles one code point or a byte order mark.")]
internal sealed class WideCodec(string name, int size, bool isBigEndian, bool hasMark) : Codec(name)
{
    public override ReadOnlySpan<byte> Mark =>
        !hasMark ? []
        : size == 2 ? [0xFF, 0xFE]
        : [0xFF, 0xFE, 0, 0];

    public override string CannotEncode => "surrogates not allowed";

    public override int Encode(int code, Span<byte> room)
    {
        if (!Rune.TryCreate(code, out Rune rune))
            return 0;
        if (size == 4)
            return WriteWord(code, room);
        Span<char> units = stackalloc char[2];
        int written = 0;
        foreach (char unit in units[..rune.EncodeToUtf16(units)])
            written += WriteWord(unit, room[written..]);
        return written;
    }

    public override int Decode(ReadOnlySpan<byte> bytes, out int length, out string? error)
    {
        length = Math.Min(size, bytes.Length);
        error = length < size ? "truncated data" : null;
        if (error is not null)
            return 0;
        if (size == 4)
        {
            int code = ReadWord(bytes);
            if (code is >= 0xD800 and < 0xE000)
                error = "code point in surrogate code point range(0xd800, 0xe000)";
            else if (!Rune.IsValid(code))
                error = "code point not in range(0x110000)";
            return code;
        }
        var first = (char)ReadWord(bytes);
        if (!char.IsSurrogate(first))
            return first;
        if (char.IsLowSurrogate(first))
            error = "illegal encoding";
        else if (bytes.Length < 4)
        {
            error = "unexpected end of data";
            length = bytes.Length;
        }
        else if (!char.IsLowSurrogate((char)ReadWord(bytes[2..])))
            error = "illegal UTF-16 surrogate";
        if (error is not null)
            return first;
        length = 4;
        return char.ConvertToUtf32(first, (char)ReadWord(bytes[2..]));
    }

    public override byte[] EncodeSurrogate(int code)
    {
        byte[] word = new byte[size];
        WriteWord(code, word);
        return word;
    }

    public override (int Code, int Length)? DecodeSurrogate(ReadOnlySpan<byte> bytes) =>
        Decode(bytes, out _, out _) is >= 0xD800 and < 0xE000 and var code ? (code, size) : null;

    /// <summary>Returns the codec for the byte order given by the byte order mark, if one is expected.</summary>
    public Codec InOrderOf(ReadOnlySpan<byte> bytes, out int markLength)
    {
        markLength = 0;
        if (!hasMark)
            return this;
        bool isReversed = size == 2 ? bytes is [0xFE, 0xFF, ..] : bytes is [0, 0, 0xFE, 0xFF, ..];
        if (isReversed || bytes.StartsWith(Mark))
            markLength = size;
        return new WideCodec(Name + (isReversed ? "-be" : "-le"), size, isReversed, hasMark: false);
    }

    /// <returns>The number of bytes written.</returns>
    private int WriteWord(int word, Span<byte> room)
    {
        for (int index = 0; index < size; index++)
            room[isBigEndian ? size - 1 - index : index] = (byte)(word >> 8 * index);
        return size;
    }

    private int ReadWord(ReadOnlySpan<byte> bytes)
    {
        int word = 0;
        for (int index = 0; index < size; index++)
            word |= bytes[isBigEndian ? size - 1 - index : index] << 8 * index;
        return word;
    }
}

/// <summary>ASCII and Latin-1, which map the first code points directly to bytes.</summary>
internal sealed class NarrowCodec(string name, int limit) : Codec(name)
{
    public override string CannotEncode => $"ordinal not in range({limit})";

    public override int Encode(int code, Span<byte> room)
    {
        if (code >= limit)
            return 0;
        room[0] = (byte)code;
        return 1;
    }

    public override int Decode(ReadOnlySpan<byte> bytes, out int length, out string? error)
    {
        length = 1;
        error = bytes[0] < limit ? null : CannotEncode;
        return bytes[0];
    }
}

/// <summary>A single-byte encoding defined by a table of 256 characters.</summary>
internal sealed class TableCodec : Codec
{
    private readonly string _characters;
    private readonly Dictionary<char, byte> _bytes = [];

    public TableCodec(string characters)
        : base("charmap")
    {
        _characters = characters;
        for (int one = 0; one < characters.Length; one++)
            if (IsDefined(one))
                _bytes[characters[one]] = (byte)one;
    }

    public override string CannotEncode => "character maps to <undefined>";

    public override int Encode(int code, Span<byte> room)
    {
        if (code > char.MaxValue || !_bytes.TryGetValue((char)code, out byte found))
            return 0;
        room[0] = found;
        return 1;
    }

    public override int Decode(ReadOnlySpan<byte> bytes, out int length, out string? error)
    {
        length = 1;
        error = IsDefined(bytes[0]) ? null : CannotEncode;
        return _characters[bytes[0]];
    }

    private bool IsDefined(int one) => _characters[one] != '\uFFFD';
}
