using System.Security.Cryptography;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>A hash function.</summary>
/// <param name="Name">The name in <c>hashlib</c>.</param>
/// <param name="Size">The digest size in bytes, or 0 if the caller chooses it.</param>
/// <param name="BlockSize">The block size in bytes.</param>
/// <param name="Hash">Hashes bytes to a digest of the given size.</param>
internal sealed record Digest(string Name, int Size, int BlockSize, Func<byte[], int, byte[]> Hash)
{
    public static IReadOnlyDictionary<string, Digest> All { get; } = new Digest[]
    {
        new("md5", 16, 64, static (bytes, _) => MD5.HashData(bytes)),
        new("sha1", 20, 64, static (bytes, _) => SHA1.HashData(bytes)),
        new("sha224", 28, 64, static (bytes, _) => Sha224.HashData(bytes)),
        new("sha256", 32, 64, static (bytes, _) => SHA256.HashData(bytes)),
        new("sha384", 48, 128, static (bytes, _) => SHA384.HashData(bytes)),
        new("sha512", 64, 128, static (bytes, _) => SHA512.HashData(bytes)),
        new("sha3_224", 28, 144, static (bytes, size) => Keccak.HashData(bytes, 144, 6, size)),
        new("sha3_256", 32, 136, static (bytes, size) => Keccak.HashData(bytes, 136, 6, size)),
        new("sha3_384", 48, 104, static (bytes, size) => Keccak.HashData(bytes, 104, 6, size)),
        new("sha3_512", 64, 72, static (bytes, size) => Keccak.HashData(bytes, 72, 6, size)),
        new("shake_128", 0, 168, static (bytes, size) => Keccak.HashData(bytes, 168, 0x1F, size)),
        new("shake_256", 0, 136, static (bytes, size) => Keccak.HashData(bytes, 136, 0x1F, size)),
        new("blake2b", 64, 128, static (bytes, size) => Blake2b.HashData(bytes, [], size)),
    }.ToDictionary(digest => digest.Name);

    /// <summary>Computes an HMAC (RFC 2104).</summary>
    public byte[] Authenticate(byte[] key, byte[] message)
    {
        if (key.Length > BlockSize) key = Hash(key, Size);
        byte[] inner = new byte[BlockSize + message.Length];
        byte[] outer = new byte[BlockSize + Size];
        for (int index = 0; index < BlockSize; index++)
        {
            byte part = index < key.Length ? key[index] : (byte)0;
            inner[index] = (byte)(part ^ 0x36);
            outer[index] = (byte)(part ^ 0x5C);
        }
        message.CopyTo(inner, BlockSize);
        Hash(inner, Size).CopyTo(outer, BlockSize);
        return Hash(outer, Size);
    }
}
