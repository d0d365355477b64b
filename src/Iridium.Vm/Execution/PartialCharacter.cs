using System.Buffers;
using System.Text;

namespace Iridium.Vm.Execution;

/// <summary>
/// The first bytes of a UTF-8 character whose rest is not printed yet. A program may print a character byte by byte;
/// the host gets whole ones.
/// </summary>
/// <param name="Bits">One to three bytes, the first lowest. None of them can be zero, so 0 is nothing.</param>
internal readonly record struct PartialCharacter(uint Bits)
{
    private const int MaxBytes = 3;

    /// <summary>Whether these can be the first bytes of a character.</summary>
    public bool IsValid
    {
        get
        {
            Span<byte> bytes = stackalloc byte[sizeof(uint)];
            int length = CopyTo(bytes);
            return length == 0 ? Bits == 0 : length <= MaxBytes && LengthOfCut(bytes[..length]) == length;
        }
    }

    /// <summary>Puts what is printed next behind these bytes.</summary>
    /// <param name="left">What does not make a whole character yet.</param>
    /// <returns>All whole characters.</returns>
    public string Append(ReadOnlySpan<byte> utf8, out PartialCharacter left)
    {
        if (Bits != 0)
        {
            byte[] joined = new byte[MaxBytes + utf8.Length];
            int length = CopyTo(joined);
            utf8.CopyTo(joined.AsSpan(length));
            utf8 = joined.AsSpan(0, length + utf8.Length);
        }
        int cut = LengthOfCut(utf8);
        uint rest = 0;
        for (int index = utf8.Length - 1; index >= utf8.Length - cut; index--) rest = (rest << 8) | utf8[index];
        left = new PartialCharacter(rest);
        return Encoding.UTF8.GetString(utf8[..^cut]);
    }

    private int CopyTo(Span<byte> to)
    {
        int length = 0;
        for (uint rest = Bits; rest != 0; rest >>= 8) to[length++] = (byte)rest;
        return length;
    }

    /// <summary>How many bytes at the end begin a character that does not end there.</summary>
    private static int LengthOfCut(ReadOnlySpan<byte> utf8)
    {
        if (utf8.IsEmpty || utf8[^1] <= 0x7F) return 0;
        for (int length = 1; length <= Math.Min(MaxBytes, utf8.Length); length++)
            if (Rune.DecodeFromUtf8(utf8[^length..], out _, out _) == OperationStatus.NeedMoreData) return length;
        return 0;
    }
}
