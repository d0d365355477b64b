using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary><c>_zlib</c>: checksums, and the steps from which <c>zlib.py</c> builds its streams.</summary>
internal static class Compression
{
    /// <summary>The most bytes that one step reads or produces, so that it takes a few milliseconds at most.</summary>
    private const int MaxStep = 1 << 16;

    private static readonly ClassObject Error = new("error", "zlib", Classes.Of(ErrorKind.Exception));

    private static readonly uint[] Remainders = MakeRemainders();

    public static NativeModule Module { get; } =
        new(
            "_zlib",
            new MemberTable
            {
                { "error", Error },
                { "MAX_STEP", MaxStep },
                { "deflate", "data, is_stored, is_last, /", Compress },
                { "inflate", "data, header, resume, history, limit, /", Inflate },
                { "crc32", "data, value=0, /", Crc32 },
                { "adler32", "data, value=1, /", (ref call) => Checksum(ref call, Adler32) },
            }
        );

    public static Value Crc32(ref NativeCall call) => Checksum(ref call, Crc32);

    private static Value Checksum(ref NativeCall call, Func<ReadOnlySpan<byte>, uint, uint> sum)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        call.Work(1 + bytes.Length / 8 + ((call[1].Ref as BigIntegerObject)?.Size ?? 0) / 64);
        return (long)sum(bytes, (uint)(ulong)(PlainData.Integer(call[1]) & uint.MaxValue));
    }

    private static uint Crc32(ReadOnlySpan<byte> bytes, uint start)
    {
        uint sum = ~start;
        foreach (byte one in bytes)
            sum = Remainders[(byte)(sum ^ one)] ^ sum >> 8;
        return ~sum;
    }

    [Bounded("It builds a constant table.")]
    private static uint[] MakeRemainders()
    {
        var remainders = new uint[256];
        for (uint index = 0; index < remainders.Length; index++)
        {
            uint rest = index;
            for (int bit = 0; bit < 8; bit++)
                rest = (rest & 1) != 0 ? rest >> 1 ^ 0xEDB8_8320 : rest >> 1;
            remainders[index] = rest;
        }
        return remainders;
    }

    private static uint Adler32(ReadOnlySpan<byte> bytes, uint start)
    {
        uint low = start & 0xFFFF;
        uint high = start >> 16;
        foreach (byte one in bytes)
        {
            low = (low + one) % 65521;
            high = (high + low) % 65521;
        }
        return high << 16 | low;
    }

    public static ProgramError Corrupt([Bounded("It is a literal.")] string reason) =>
        new(new ExceptionObject(Error, $"Error -3 while decompressing data: {reason}"));

    private static Value Compress(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[0]);
        (bool isStored, bool isLast) = (call.Truth(1), call.Truth(2));
        return bytes.Length > MaxStep
            ? call.ValueError("too much data for one step")
            : new BytesObject(Deflate.Compress(call.Meter, bytes, isStored, isLast));
    }

    /// <summary>Returns the output, the bit position to resume at, and the <see cref="Inflater.Outcome"/>.</summary>
    private static Value Inflate(ref NativeCall call)
    {
        ReadOnlySpan<byte> input = BytesLike.Read(call[0]);
        long header = call.Integer(1);
        long resume = call.Integer(2);
        long limit = call.Integer(4);
        if (header < 0 || resume < header || resume > 8L * input.Length)
            return call.ValueError("position out of range");
        var inflater = new Inflater(call.Meter, input, BytesLike.Read(call[3]));
        Inflater.Outcome outcome = inflater.Step(header, resume, (int)Math.Clamp(limit, 1, MaxStep));
        return new TupleObject(new BytesObject(inflater.Output.ToArray()), inflater.Position, (long)outcome);
    }
}
