using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Iridium.Actors.Runtime;

/// <summary>
/// A program's random numbers. Each is derived from a secret and its position, so none has to be journaled.
/// </summary>
internal sealed class RandomSequence(ReadOnlyMemory<byte> secret, long position)
{
    private const int BlockNumbers = 16;

    private byte[]? _block;
    private long _blockIndex = -1;

    public long Position { get; set; } = position;

    /// <summary>The program's public id, which idempotency keys show. It does not reveal the secret.</summary>
    public Guid ProgramId => new(SHA256.HashData(secret.Span).AsSpan(0, 16));

    /// <summary>
    /// Returns a number that cannot be predicted without the secret, as Python's <c>secrets</c> and <c>uuid4</c>
    /// require.
    /// </summary>
    public int Next()
    {
        (long index, long offset) = Math.DivRem(Position++, BlockNumbers);
        if (index != _blockIndex)
        {
            Span<byte> counter = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(counter, _blockIndex = index);
            HMACSHA512.HashData(secret.Span, counter, _block ??= new byte[HMACSHA512.HashSizeInBytes]);
        }
        return BinaryPrimitives.ReadInt32LittleEndian(_block.AsSpan((int)offset * sizeof(int)));
    }
}
