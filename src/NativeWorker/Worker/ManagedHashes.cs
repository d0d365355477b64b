using Iridium.Vm.Image;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Digests;
using Org.BouncyCastle.Crypto.Macs;
using Org.BouncyCastle.Crypto.Parameters;

/// <summary>The hash functions of Bouncy Castle, which are compiled into the worker and need no set-up.</summary>
internal sealed class ManagedHashes : Hashes
{
    public override byte[] Sha256(ReadOnlySpan<byte> data) => Finish(new Sha256Digest(), data);

    public override byte[] Sha256(IEnumerable<ReadOnlyMemory<byte>> parts)
    {
        var digest = new Sha256Digest();
        foreach (ReadOnlyMemory<byte> part in parts)
            digest.BlockUpdate(part.Span);
        return Finish(digest, []);
    }

    public override byte[] Sha512(ReadOnlySpan<byte> data) => Finish(new Sha512Digest(), data);

    public override byte[] HmacSha256(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
        Authenticate(new HMac(new Sha256Digest()), key, data);

    public override byte[] HmacSha512(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
        Authenticate(new HMac(new Sha512Digest()), key, data);

    private static byte[] Finish(IDigest digest, ReadOnlySpan<byte> rest)
    {
        byte[] hash = new byte[digest.GetDigestSize()];
        digest.BlockUpdate(rest);
        digest.DoFinal(hash.AsSpan());
        return hash;
    }

    private static byte[] Authenticate(HMac hmac, ReadOnlySpan<byte> key, ReadOnlySpan<byte> data)
    {
        byte[] hash = new byte[hmac.GetMacSize()];
        hmac.Init(new KeyParameter(key));
        hmac.BlockUpdate(data);
        hmac.DoFinal(hash.AsSpan());
        return hash;
    }
}
