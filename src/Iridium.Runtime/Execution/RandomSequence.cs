using System.Buffers.Binary;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

/// <summary>
/// A program's random numbers. Each is derived from a secret and its position, so none has to be journaled. It also
/// depends on the latest input, so that a new call does not get the numbers of one that the store has lost.
/// </summary>
internal sealed class RandomSequence(ReadOnlyMemory<byte> secret, long position)
{
    /// <summary>The numbers in one SHA-512 hash.</summary>
    private const int BlockNumbers = 16;

    private byte[]? _block;
    private (long Index, Guid Input) _blockOf = (-1, Guid.Empty);

    public long Position { get; set; } = position;

    /// <summary>The program's public id. It does not reveal the secret.</summary>
    public Guid ProgramId => new(Hashes.Instance.Sha256(secret.Span).AsSpan(0, 16));

    /// <summary>
    /// Returns a number that cannot be predicted without the secret, as Python's <c>secrets</c> and <c>uuid4</c>
    /// require.
    /// </summary>
    /// <param name="input">The <see cref="Causation.Input"/>.</param>
    public int Next(Guid input)
    {
        (long index, long offset) = Math.DivRem(Position++, BlockNumbers);
        if ((index, input) != _blockOf)
        {
            _blockOf = (index, input);
            Span<byte> counter = stackalloc byte[sizeof(long) + 16];
            BinaryPrimitives.WriteInt64LittleEndian(counter, index);
            input.TryWriteBytes(counter[sizeof(long)..]);
            _block = Hashes.Instance.HmacSha512(secret.Span, counter);
        }
        return BinaryPrimitives.ReadInt32LittleEndian(_block.AsSpan((int)offset * sizeof(int)));
    }
}
