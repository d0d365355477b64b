using System.Buffers.Binary;
using System.Security.Cryptography;
using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <summary>A durable program's random numbers: drawn by their place, so that none has to be stored and
/// every life and every version of Iridium draws the same.</summary>
internal static class RandomNumber
{
    private const ulong Step = 0x9E37_79B9_7F4A_7C15;

    /// <summary>With a key nobody can tell them in advance, as Python's <c>secrets</c> and <c>uuid4</c> promise.</summary>
    /// <param name="place">0 for the first.</param>
    public static int Of(Definition program, long place)
    {
        if (program.RandomKey.IsEmpty) return Of(program.Id.Span, place);
        Span<byte> counter = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(counter, place);
        return BinaryPrimitives.ReadInt32LittleEndian(HMACSHA256.HashData(program.RandomKey.Span, counter));
    }

    private static int Of(ReadOnlySpan<byte> id, long place)
    {
        // SplitMix64 from a start of its own for each program.
        ulong bits = BinaryPrimitives.ReadUInt64LittleEndian(id) + ((ulong)place + 1) * Step;
        bits = (bits ^ (bits >> 30)) * 0xBF58_476D_1CE4_E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D0_49BB_1331_11EB;
        return (int)((bits ^ (bits >> 31)) >> 32);
    }
}
