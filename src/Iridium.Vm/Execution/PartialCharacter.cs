using System.Buffers;
using System.Text;

namespace Iridium.Vm.Execution;

/// <summary>
/// The leading bytes of an incomplete UTF-8 character. A program can print a character byte by byte, but the host
/// receives only whole characters.
/// </summary>
/// <param name="Bits">One to three bytes, with the first in the low bits. None can be zero, so 0 means empty.</param>
internal readonly record struct PartialCharacter(uint Bits)
{
    /// <summary>A UTF-8 character has at most four bytes, and an incomplete one lacks at least one.</summary>
    private const int MaxBytes = 3;

    /// <summary>Whether the bytes are a valid prefix of a character.</summary>
    public bool IsValid
    {
        get
        {
            Span<byte> bytes = stackalloc byte[sizeof(uint)];
            int length = CopyTo(bytes);
            return length == 0 ? Bits == 0 : length <= MaxBytes && IncompleteLength(bytes[..length]) == length;
        }
    }

    /// <summary>Appends newly printed bytes.</summary>
    /// <param name="left">The trailing incomplete character.</param>
    /// <returns>The complete characters.</returns>
    public string Append(ReadOnlySpan<byte> utf8, out PartialCharacter left)
    {
        if (Bits != 0)
        {
            byte[] joined = new byte[MaxBytes + utf8.Length];
            int length = CopyTo(joined);
            utf8.CopyTo(joined.AsSpan(length));
            utf8 = joined.AsSpan(0, length + utf8.Length);
        }
        int cut = IncompleteLength(utf8);
        uint rest = 0;
        for (int index = utf8.Length - 1; index >= utf8.Length - cut; index--)
            rest = (rest << 8) | utf8[index];
        left = new PartialCharacter(rest);
        return Encoding.UTF8.GetString(utf8[..^cut]);
    }

    private int CopyTo(Span<byte> to)
    {
        int length = 0;
        for (uint rest = Bits; rest != 0; rest >>= 8)
            to[length++] = (byte)rest;
        return length;
    }

    /// <summary>Returns the number of trailing bytes that form an incomplete character.</summary>
    private static int IncompleteLength(ReadOnlySpan<byte> utf8)
    {
        if (utf8.IsEmpty || utf8[^1] <= 0x7F)
            return 0;
        for (int length = 1; length <= Math.Min(MaxBytes, utf8.Length); length++)
            if (Rune.DecodeFromUtf8(utf8[^length..], out _, out _) == OperationStatus.NeedMoreData)
                return length;
        return 0;
    }
}
