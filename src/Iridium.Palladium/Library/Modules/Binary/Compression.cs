using System.IO.Compression;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>The module <c>zlib</c>.</summary>
internal static class Compression
{
    private static readonly ClassObject Error = new("error", "zlib", Classes.Of(ErrorKind.Exception));

    private static readonly uint[] Remainders = MakeRemainders();

    public static NativeModule Module { get; } = new("zlib", new MemberTable
    {
        { "error", Error },
        { "compress", "data, /, level=-1, wbits=15", Compress },
        { "decompress", "data, /, wbits=15, bufsize=16384", Decompress },
        { "crc32", "data, value=0, /", Crc32 },
        { "adler32", "data, value=1, /", Adler32 },
        { "MAX_WBITS", 15 },
        { "DEFLATED", 8 },
        { "DEF_BUF_SIZE", 16384 },
        { "Z_DEFAULT_COMPRESSION", -1 },
        { "Z_BEST_SPEED", 1 },
        { "Z_BEST_COMPRESSION", 9 },
    });

    public static Value Crc32(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        call.Work(1 + bytes.Length / 8);
        return (long)Crc32(bytes, (uint)(ulong)(PlainData.Integer(call[1]) & uint.MaxValue));
    }

    private static uint Crc32(ReadOnlySpan<byte> bytes, uint start)
    {
        uint sum = ~start;
        foreach (byte one in bytes) sum = Remainders[(byte)(sum ^ one)] ^ sum >> 8;
        return ~sum;
    }

    private static uint[] MakeRemainders()
    {
        var remainders = new uint[256];
        for (uint index = 0; index < remainders.Length; index++)
        {
            uint rest = index;
            for (int bit = 0; bit < 8; bit++) rest = (rest & 1) != 0 ? rest >> 1 ^ 0xEDB8_8320 : rest >> 1;
            remainders[index] = rest;
        }
        return remainders;
    }

    private static Value Adler32(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        call.Work(1 + bytes.Length / 8);
        return (long)Adler32(bytes, (uint)call.Integer(1));
    }

    private static uint Adler32(ReadOnlySpan<byte> bytes, uint start)
    {
        (uint low, uint high) = (start & 0xFFFF, start >> 16);
        foreach (byte one in bytes)
        {
            low = (low + one) % 65521;
            high = (high + low) % 65521;
        }
        return high << 16 | low;
    }

    private static Value Compress(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        long level = call.Integer(1);
        if (level is < -1 or > 9) throw new ProgramError(new ExceptionObject(Error, "Bad compression level"));
        call.Work(10 + 2L * bytes.Length);
        byte[] body = Deflate.Compress(call.Meter, bytes, level == 0);
        long window = call.Integer(2);
        if (window < 0) return new BytesObject(body);
        if (window > 15)
        {
            byte[] end = new byte[8];
            BitConverter.TryWriteBytes(end, Crc32(bytes, 0));
            BitConverter.TryWriteBytes(end.AsSpan(4), bytes.Length);
            return new BytesObject([0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, .. body, .. end]);
        }
        byte mark = level switch { -1 or 6 => 0x9C, < 2 => 0x01, < 6 => 0x5E, _ => 0xDA };
        uint sum = BitOperations.RotateLeft(Adler32(bytes, 1), 0);
        return new BytesObject(
            [0x78, mark, .. body, (byte)(sum >> 24), (byte)(sum >> 16), (byte)(sum >> 8), (byte)sum]);
    }

    /// <summary>In pieces, each paid before the next: a small input can become a huge one.</summary>
    private static Value Decompress(ref NativeCall call)
    {
        byte[] bytes = call.Meter.ScratchCopy(BytesLike.Read(call[0]));
        long window = call.Integer(1);
        call.Work(600 + 2L * bytes.Length);
#pragma warning disable RS0030 // It only reads an array that was charged for.
        using var source = new MemoryStream(bytes);
#pragma warning restore RS0030
        using Stream reader = window < 0 ? new DeflateStream(source, CompressionMode.Decompress)
            : window is > 15 and < 32 || window >= 32 && bytes is [0x1F, 0x8B, ..]
                ? new GZipStream(source, CompressionMode.Decompress)
                    : new ZLibStream(source, CompressionMode.Decompress);
        if (window is >= 0 and <= 15 && bytes.Length > 1 && (bytes[0] & 15 | (bytes[0] << 8 | bytes[1]) % 31 << 8) != 8)
            throw new ProgramError(
                new ExceptionObject(Error, "Error -3 while decompressing data: incorrect header check"));
        var result = new MeteredList<byte>(call.Meter);
        Span<byte> piece = stackalloc byte[4096];
        try
        {
            for (int count = reader.Read(piece); count > 0; count = reader.Read(piece))
            {
                call.Work(count / 8);
                result.AddRange(piece[..count]);
            }
        }
        catch (InvalidDataException)
        {
            throw new ProgramError(new ExceptionObject(Error, "Error -3 while decompressing data: invalid data"));
        }
        byte[] all = result.ToArray();
        bool isWhole = window is < 0 or > 15 || bytes.Length >= 6 && EndsWith(bytes, Adler32(all, 1));
        return isWhole && bytes.Length > 0 ? new BytesObject(all) : throw new ProgramError(new ExceptionObject(
            Error, "Error -5 while decompressing data: incomplete or truncated stream"));
    }

    private static bool EndsWith(byte[] bytes, uint sum) =>
        System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(bytes.Length - 4)) == sum;
}
