using System.Security.Cryptography;

namespace Iridium.Actors.Engine.Store;

/// <summary>The SHA-256 of a blob, in hexadecimal.</summary>
internal readonly record struct BlobHash(string Hex)
{
    public static BlobHash Of(ReadOnlySpan<byte> blob) => new(Convert.ToHexStringLower(SHA256.HashData(blob)));
}
