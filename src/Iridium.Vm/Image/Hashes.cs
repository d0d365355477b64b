using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace Iridium.Vm.Image;

/// <summary>
/// The hash functions for all code that can run in a worker. Those of .NET need OpenSSL, which a confined process
/// cannot load on demand, and which took a seventh of a native worker's CPU time up to its first event.
/// </summary>
internal abstract class Hashes
{
    /// <summary>Those of .NET, unless the process brings its own.</summary>
    public static Hashes Instance { get; set; } = AreReplaced ? null! : new OfDotNet();

    /// <summary>Lets the AOT compiler leave OpenSSL out, so that the build can tell if other code uses it.</summary>
    [FeatureSwitchDefinition("Iridium.ReplacesHashes")]
    private static bool AreReplaced => AppContext.TryGetSwitch("Iridium.ReplacesHashes", out bool isOn) && isOn;

    public abstract byte[] Sha256(ReadOnlySpan<byte> data);

    /// <summary>Returns the hash of the parts' concatenation.</summary>
    public abstract byte[] Sha256(IEnumerable<ReadOnlyMemory<byte>> parts);

    public abstract byte[] Sha512(ReadOnlySpan<byte> data);

    public abstract byte[] HmacSha256(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data);

    public abstract byte[] HmacSha512(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data);

    private sealed class OfDotNet : Hashes
    {
        public override byte[] Sha256(ReadOnlySpan<byte> data) => SHA256.HashData(data);

        public override byte[] Sha256(IEnumerable<ReadOnlyMemory<byte>> parts)
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            foreach (ReadOnlyMemory<byte> part in parts)
                hash.AppendData(part.Span);
            return hash.GetHashAndReset();
        }

        public override byte[] Sha512(ReadOnlySpan<byte> data) => SHA512.HashData(data);

        public override byte[] HmacSha256(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
            HMACSHA256.HashData(key, data);

        public override byte[] HmacSha512(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
            HMACSHA512.HashData(key, data);
    }
}
