using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>
/// A hash function that works block by block. These are our own because a program's snapshot has to hold the state of
/// an unfinished hash, which .NET's implementations do not expose.
/// </summary>
/// <param name="name">As in <c>hashlib</c>.</param>
/// <param name="size">Of the result in bytes; 0 if the caller chooses it.</param>
/// <param name="blockSize">In bytes.</param>
/// <param name="blockFuel">The price of one block.</param>
internal abstract class Digest(string name, int size, int blockSize, int blockFuel)
{
    public static IReadOnlyDictionary<string, Digest> All { get; } =
        new Digest[]
        {
            new Md5(),
            new Sha1(),
            new Sha256("sha224", 28),
            new Sha256("sha256", 32),
            new Sha512("sha384", 48),
            new Sha512("sha512", 64),
            new Keccak("sha3_224", 28, 144, 6),
            new Keccak("sha3_256", 32, 136, 6),
            new Keccak("sha3_384", 48, 104, 6),
            new Keccak("sha3_512", 64, 72, 6),
            new Keccak("shake_128", 0, 168, 0x1F),
            new Keccak("shake_256", 0, 136, 0x1F),
            new Blake2b(),
        }.ToDictionary(digest => digest.Name);

    [Bounded("It is one of the names above.")]
    public string Name => name;

    public int Size => size;

    public int BlockSize => blockSize;

    public int BlockFuel => blockFuel;

    /// <summary>Sets the initial words, which are all zero before.</summary>
    public abstract void Begin(Span<ulong> words);

    /// <param name="length">Of the input up to the end of this block.</param>
    public abstract void Absorb(Span<ulong> words, ReadOnlySpan<byte> block, long length);

    /// <param name="block">
    /// A whole block, of which the first <paramref name="used"/> bytes, possibly all, are input; the rest is zero.
    /// </param>
    public abstract void Finish(Span<ulong> words, Span<byte> block, int used, long length, Span<byte> result);
}
