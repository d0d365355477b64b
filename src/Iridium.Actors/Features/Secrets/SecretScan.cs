using System.Buffers;
using System.Globalization;
using System.Text;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Secrets;

/// <summary>Finds fragments of secrets in a response, in time that is linear in its bytes. It is pure.</summary>
/// <remarks>
/// A value is cut into blocks, and any long fragment contains a whole one. The search is not for every window of the
/// value, because a failure tells the program that its guess, which the host has quoted, was right. Overlapping windows
/// would let it extend a known prefix one character at a time, whereas a block must be guessed whole. For the same
/// reason the response is decoded, and not the blocks encoded.
/// </remarks>
internal sealed class SecretScan(IReadOnlyCollection<string> blocks)
{
    /// <summary>A shorter block would be found in ordinary text.</summary>
    public const int MinValueLength = 8;

    /// <summary>A long key can embed public data, such as an account's id, so its blocks are longer.</summary>
    private const int LongValueLength = 64;

    /// <summary>Servers quote the start of a key to identify it, as in <c>sk_live_****</c>.</summary>
    private const int FirstBlockExtra = 4;

    /// <summary>A long secret is sampled at about this many places, which bounds the patterns to find.</summary>
    private const int MaxBlocks = 32;

    /// <summary>The longest HTML entity for an ASCII character, with leading zeros to spare.</summary>
    private const int MaxEntityLength = 10;

    /// <summary>These ask for a part or an encoding of the response, in which a secret would not be found.</summary>
    private static readonly string[] DisguisingHeaders = ["Range", "Request-Range", "Accept-Charset"];

    private readonly SearchValues<string> _blocks = SearchValues.Create(
        [.. blocks],
        StringComparison.OrdinalIgnoreCase
    );

    public static IEnumerable<string> BlocksOf(string value)
    {
        // All of a server's JSON Web Tokens start alike, and none is of use without its signature.
        if (
            value.StartsWith("eyJ", StringComparison.Ordinal) && value.Split('.') is [_, _, { Length: >= 32 } signature]
        )
            value = signature;
        // A few thousand responses of a host that echoes its input can hold every guess of eight hexadecimal digits.
        bool isHexadecimal = value.Count(char.IsAsciiHexDigit) > value.Length * 3 / 4;
        int length = value.Length >= LongValueLength || isHexadecimal ? 2 * MinValueLength : MinValueLength;
        int step = Math.Max(length, value.Length / MaxBlocks);
        yield return value[..Math.Min(value.Length, length + FirstBlockExtra)];
        for (int start = step; start + length <= value.Length; start += step)
            yield return value.Substring(start, length);
    }

    /// <summary>Checks a request to a host that has secrets, whether it carries one or not.</summary>
    /// <exception cref="HostException">Its response could disclose a secret unnoticed.</exception>
    public static void Check(OutgoingRequest request)
    {
        // The response to TRACE is the request.
        if (request.Method == HttpMethod.Trace)
            throw HostException.Denied($"{request.Url.Host} has a secret, so it cannot be sent the method TRACE");
        if (Array.Find(DisguisingHeaders, request.Has) is { } header)
            throw HostException.Denied($"{request.Url.Host} has a secret, so it cannot be sent the header {header}");
    }

    public bool Finds(HttpReply response) =>
        Finds(Encoding.Latin1.GetString(response.Content))
        || Finds(string.Join('\n', response.Headers.SelectMany(line => line).Append(response.Reason)));

    public bool Finds(string text)
    {
        // ASCII in UTF-16 or UTF-32 is ASCII with zeros in between.
        text = text.Replace("\0", "", StringComparison.Ordinal);
        if (Contains(text))
            return true;
        // Twice, for a URL inside JSON, or inside another URL.
        for (int round = 0; round < 2 && text.AsSpan().ContainsAny('%', '\\', '&'); round++)
        {
            text = Unescape(text);
            if (Contains(text))
                return true;
        }
        return ContainsEncoded(text, bits: 6, alignments: 4) || ContainsEncoded(text, bits: 4, alignments: 2);
    }

    /// <summary>Decodes the escapes of URLs, of JSON and Python, and of HTML.</summary>
    private static string Unescape(string text)
    {
        var plain = new StringBuilder(text.Length);
        ReadOnlySpan<char> rest = text;
        while (rest.IndexOfAny('%', '\\', '&') is >= 0 and var start)
        {
            (char character, int length) = EscapeAt(rest[start..]);
            plain.Append(rest[..start]).Append(character);
            rest = rest[(start + length)..];
        }
        return plain.Append(rest).ToString();
    }

    private static (char Character, int Length) EscapeAt(ReadOnlySpan<char> text) =>
        text switch
        {
            ['%', _, _, ..] when Hex(text[1..3]) is { } code => (code, 3),
            ['\\', 'x', _, _, ..] when Hex(text[2..4]) is { } code => (code, 4),
            ['\\', 'u', _, _, _, _, ..] when Hex(text[2..6]) is { } code => (code, 6),
            ['\\', 'n' or 'r', ..] => ('\n', 2),
            ['\\', var escaped, ..] => (escaped, 2),
            ['&', ..] when EntityAt(text) is { } entity => entity,
            _ => (text[0], 1),
        };

    private static (char Character, int Length)? EntityAt(ReadOnlySpan<char> text)
    {
        int length = text[..Math.Min(text.Length, MaxEntityLength)].IndexOf(';') + 1;
        char? character = text[..length] switch
        {
            "&amp;" => '&',
            "&lt;" => '<',
            "&gt;" => '>',
            "&quot;" => '"',
            "&apos;" => '\'',
            ['&', '#', 'x' or 'X', .. var digits, ';'] => Hex(digits),
            ['&', '#', .. var digits, ';'] when byte.TryParse(digits, CultureInfo.InvariantCulture, out byte code) =>
                (char)code,
            _ => null,
        };
        return character is { } found ? (found, length) : null;
    }

    private static char? Hex(ReadOnlySpan<char> digits) =>
        ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code)
            ? (char)code
            : null;

    /// <returns>The value of a digit of Base64, in either alphabet, or of hexadecimal; otherwise -1.</returns>
    private static int DigitOf(char digit, int bits) =>
        (bits, digit) switch
        {
            (4, >= '0' and <= '9') => digit - '0',
            (4, (>= 'a' and <= 'f') or (>= 'A' and <= 'F')) => (digit | 0x20) - 'a' + 10,
            (4, _) => -1,
            (_, >= 'A' and <= 'Z') => digit - 'A',
            (_, >= 'a' and <= 'z') => digit - 'a' + 26,
            (_, >= '0' and <= '9') => digit - '0' + 52,
            (_, '+' or '-') => 62,
            (_, '/' or '_') => 63,
            _ => -1,
        };

    private bool Contains(ReadOnlySpan<char> text) => text.ContainsAny(_blocks);

    /// <summary>Decodes all digits of the text as one run. Whatever precedes a secret, one alignment fits it.</summary>
    private bool ContainsEncoded(string text, int bits, int alignments)
    {
        char[] decoded = ArrayPool<char>.Shared.Rent(text.Length + alignments);
        bool isFound = false;
        for (int alignment = 0; alignment < alignments && !isFound; alignment++)
        {
            (int length, int buffer, int buffered) = (0, 0, alignment * bits % 8);
            foreach (char character in text)
            {
                int digit = DigitOf(character, bits);
                if (digit < 0)
                    continue;
                buffer = ((buffer << bits) | digit) & 0xFFFF;
                buffered += bits;
                if (buffered < 8)
                    continue;
                buffered -= 8;
                decoded[length++] = (char)(byte)(buffer >> buffered);
            }
            isFound = Contains(decoded.AsSpan(0, length));
        }
        ArrayPool<char>.Shared.Return(decoded, clearArray: isFound);
        return isFound;
    }
}
