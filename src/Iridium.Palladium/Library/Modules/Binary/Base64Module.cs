using System.Buffers.Text;
using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>The <c>base64</c> and <c>binascii</c> modules.</summary>
internal static class Base64Module
{
    private const string Base32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private const string Base32Hexadecimal = "0123456789ABCDEFGHIJKLMNOPQRSTUV";

    private static readonly ClassObject Error = new("Error", "binascii", Classes.Of(ErrorKind.ValueError));

    public static NativeModule Module { get; } =
        new(
            "_base64",
            new MemberTable
            {
                { "b64encode", "s, altchars=None", Encode },
                { "b64decode", "s, altchars=None, validate=False", Decode },
                { "standard_b64encode", "s", Encode },
                { "standard_b64decode", "s", Decode },
                { "urlsafe_b64encode", "s", (ref call) => Encode(ref call, "-_"u8) },
                { "urlsafe_b64decode", "s", (ref call) => Decode(ref call, "-_"u8, false) },
                { "b32encode", "s", (ref call) => Encode32(ref call, Base32) },
                { "b32decode", "s, casefold=False, map01=None", (ref call) => Decode32(ref call, Base32) },
                { "b32hexencode", "s", (ref call) => Encode32(ref call, Base32Hexadecimal) },
                { "b32hexdecode", "s, casefold=False", (ref call) => Decode32(ref call, Base32Hexadecimal) },
                { "b16encode", "s", (ref call) => ToHexadecimal(ref call, isUpper: true) },
                { "b16decode", "s, casefold=False", Decode16 },
            }
        );

    public static NativeModule Binascii { get; } =
        new(
            "binascii",
            new MemberTable
            {
                { "Error", Error },
                { "Incomplete", new ClassObject("Incomplete", "binascii", Classes.Of(ErrorKind.Exception)) },
                { "hexlify", "data, sep=None, bytes_per_sep=1", (ref call) => ToHexadecimal(ref call, isUpper: false) },
                { "b2a_hex", "data, sep=None, bytes_per_sep=1", (ref call) => ToHexadecimal(ref call, isUpper: false) },
                { "unhexlify", "hexstr, /", FromHexadecimal },
                { "a2b_hex", "hexstr, /", FromHexadecimal },
                { "b2a_base64", "data, /, *, newline=True", EncodeLine },
                {
                    "a2b_base64",
                    "data, /, *, strict_mode=False",
                    (ref call) => Decode(ref call, "+/"u8, call.Truth(1))
                },
                { "crc32", "data, crc=0, /", Compression.Crc32 },
            }
        );

    /// <summary>Reads an argument that is bytes or an ASCII string.</summary>
    private static byte[] Read(ref NativeCall call, int index)
    {
        // A copy, since decoders change it.
        Value value = PlainData.Unwrap(call[index]);
        if (value.Ref is not string text)
        {
            return BytesLike.CanRead(value)
                ? call.Meter.ScratchCopy(BytesLike.Read(value))
                : throw ProgramErrors.Type(
                    $"argument should be a bytes-like object or ASCII string, not '{Classes.Of(value).Name}'"
                );
        }
        call.Meter.Scan<char>(text.Length);
        return Ascii.IsValid(text)
            ? call.Meter.CopyLatin1(text)
            : throw ProgramErrors.Value("string argument should contain only ASCII characters");
    }

    private static Value Encode(ref NativeCall call)
    {
        if (call.Count == 1 || call[1].IsNone)
            return Encode(ref call, "+/"u8);
        ReadOnlySpan<byte> letters = BytesLike.Read(call[1]);
        return letters.Length == 2
            ? Encode(ref call, letters)
            : call.Raise(ErrorKind.AssertionError, Literals.Of(letters));
    }

    private static Value Encode(ref NativeCall call, scoped ReadOnlySpan<byte> letters)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        call.Meter.Scan<byte>(4L * bytes.Length);
        byte[] result = call.Meter.NewArray<byte>((bytes.Length + 2L) / 3 * 4);
        Base64.EncodeToUtf8(bytes, result, out _, out _);
        if (letters[0] != '+')
            result.AsSpan().Replace((byte)'+', letters[0]);
        if (letters[1] != '/')
            result.AsSpan().Replace((byte)'/', letters[1]);
        return new BytesObject(result);
    }

    private static Value EncodeLine(ref NativeCall call)
    {
        Value line = Encode(ref call, "+/"u8);
        return call.Truth(1) ? new BytesObject(call.Meter.Concat(((BytesObject)line.Ref!).Bytes, "\n"u8)) : line;
    }

    private static Value Decode(ref NativeCall call)
    {
        if (call.Count == 1)
            return Decode(ref call, "+/"u8, false);
        return Decode(ref call, call[1].IsNone ? "+/"u8 : Read(ref call, 1), call.Truth(2));
    }

    /// <summary>Skips invalid characters unless validation is strict.</summary>
    private static Value Decode(ref NativeCall call, scoped ReadOnlySpan<byte> letters, bool isStrict)
    {
        byte[] text = Read(ref call, 0);
        call.Meter.Loop(text.Length);
        if (letters.Length != 2)
            return call.Raise(ErrorKind.AssertionError, Literals.Of(letters));
        var result = new MeteredList<byte>(call.Meter);
        int bits = 0;
        int count = 0;
        int padding = 0;
        foreach (byte character in text)
        {
            int value = character switch
            {
                >= (byte)'A' and <= (byte)'Z' => character - 'A',
                >= (byte)'a' and <= (byte)'z' => character - 'a' + 26,
                >= (byte)'0' and <= (byte)'9' => character - '0' + 52,
                _ when character == letters[0] => 62,
                _ when character == letters[1] => 63,
                (byte)'+' => 62,
                (byte)'/' => 63,
                _ => -1,
            };
            if (isStrict && count % 4 + padding >= 4)
                return Fail(ref call, "Excess data after padding");
            if (character == '=')
            {
                if (isStrict && count % 4 == 0)
                    return Fail(ref call, $"{(count == 0 ? "Leading" : "Excess")} padding not allowed");
                if (count % 4 < 2)
                    continue;
                padding++;
                if (count % 4 + padding >= 4 && !isStrict)
                    break;
                continue;
            }
            if (value < 0)
            {
                if (isStrict)
                    return Fail(ref call, "Only base64 data is allowed");
                continue;
            }
            if (isStrict && padding > 0)
                return Fail(ref call, "Discontinuous padding not allowed");
            padding = 0;
            bits = bits << 6 | value;
            count++;
            if (count % 4 != 1)
                result.Add((byte)(bits >> (4 - count % 4) * 2 % 8));
        }
        if (count % 4 == 1)
        {
            return Fail(
                ref call,
                "Invalid base64-encoded string: number of data characters "
                    + $"({count}) cannot be 1 more than a multiple of 4"
            );
        }
        return count % 4 == 0 || count % 4 + padding >= 4
            ? (Value)new BytesObject(result.ToArray())
            : Fail(ref call, "Incorrect padding");
    }

    private static Value Fail(ref NativeCall call, string message) => call.Raise(new ExceptionObject(Error, message));

    private static Value Encode32(ref NativeCall call, string letters)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        call.Meter.Loop(bytes.Length);
        var result = new MeteredList<byte>(call.Meter);
        int bits = 0;
        int count = 0;
        foreach (byte one in bytes)
        {
            bits = bits << 8 | one;
            for (count += 8; count >= 5; count -= 5)
                result.Add((byte)letters[bits >> (count - 5) & 31]);
            bits &= 0xFF;
        }
        if (count > 0)
            result.Add((byte)letters[bits << (5 - count) & 31]);
        while (result.Count % 8 != 0)
            result.Add((byte)'=');
        return new BytesObject(result.ToArray());
    }

    private static Value Decode32(ref NativeCall call, string letters)
    {
        byte[] text = Read(ref call, 0);
        call.Meter.Loop(text.Length);
        if (call.Count > 2 && !call[2].IsNone && Read(ref call, 2) is [var one])
        {
            text.AsSpan().Replace((byte)'0', (byte)'O');
            text.AsSpan().Replace((byte)'1', one);
        }
        if (text.Length % 8 != 0)
            return Fail(ref call, "Incorrect padding");
        var result = new MeteredList<byte>(call.Meter);
        int end = text.AsSpan().TrimEnd((byte)'=').Length;
        if (text.Length - end is not (0 or 1 or 3 or 4 or 6))
            return Fail(ref call, "Incorrect padding");
        int bits = 0;
        int count = 0;
        bool isAnyCase = call.Truth(1);
        foreach (byte character in text.AsSpan(0, end))
        {
            char letter = isAnyCase ? char.ToUpperInvariant((char)character) : (char)character;
            int value = letters.IndexOf(letter);
            if (value < 0)
                return Fail(ref call, "Non-base32 digit found");
            bits = (bits & 0x7F) << 5 | value;
            count += 5;
            if (count < 8)
                continue;
            count -= 8;
            result.Add((byte)(bits >> count));
        }
        return new BytesObject(result.ToArray());
    }

    private static Value ToHexadecimal(ref NativeCall call, bool isUpper)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        bool isSeparated = call.Count > 1 && !call[1].IsNone;
        byte[] separator = isSeparated ? Read(ref call, 1) : [0];
        if (separator.Length != 1)
            throw ProgramErrors.Value("sep must be length 1.");
        long group = isSeparated ? call.Integer(2) : 0;
        return new BytesObject(BytesLike.ToHexadecimal(call.Meter, bytes, separator[0], group, isUpper));
    }

    private static Value FromHexadecimal(ref NativeCall call)
    {
        byte[] text = Read(ref call, 0);
        call.Meter.Loop(text.Length);
        if (text.Length % 2 != 0)
            return Fail(ref call, "Odd-length string");
        byte[] result = call.Meter.NewArray<byte>(text.Length / 2);
        return Convert.FromHexString(text, result, out _, out _) == System.Buffers.OperationStatus.Done
            ? (Value)new BytesObject(result)
            : Fail(ref call, "Non-hexadecimal digit found");
    }

    private static Value Decode16(ref NativeCall call)
    {
        byte[] text = Read(ref call, 0);
        call.Meter.Loop(text.Length);
        bool isAnyCase = call.Truth(1);
        if (Array.Exists(text, digit => !char.IsAsciiHexDigit((char)digit) || !isAnyCase && digit is >= (byte)'a'))
            return Fail(ref call, "Non-base16 digit found");
        return FromHexadecimal(ref call);
    }
}
