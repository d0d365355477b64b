using System.IO.Hashing;
using Google.Protobuf;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>A retained result as it is stored. Its checksum covers its program and its key.</summary>
internal sealed record ResultRow(byte[] Key, DateTimeOffset ExpiresAt, long Checksum, ReadOnlyMemory<byte> Data)
{
    public static readonly SqlText Columns = $"key, expires_at, checksum, data";

    public static ResultRow Of(long instance, byte[] key, DateTimeOffset expiresAt, ReadOnlyMemory<byte> data) =>
        new(key, expiresAt, ChecksumOf(instance, key, expiresAt, data.Span), data);

    public static ResultRow Read(SqlRow row) =>
        new(row.Bytes("key"), row.Time("expires_at"), row.Long("checksum"), row.Bytes("data"));

    public bool IsIntact(long instance) => Checksum == ChecksumOf(instance, Key, ExpiresAt, Data.Span);

    /// <summary>
    /// Returns the result, or a failure in place of a corrupt one. The call has run, so it must not look unknown.
    /// </summary>
    public StoredResult ToResult(long instance, string key) =>
        new(key, ExpiresAt, IsIntact(instance) ? Data : CallResult.Corrupt().ToByteArray());

    private static int ChecksumOf(long instance, byte[] key, DateTimeOffset expiresAt, ReadOnlySpan<byte> data) =>
        PackedEntry.ComputeChecksum(instance, unchecked((long)XxHash3.HashToUInt64(key)), expiresAt, data.Length, data);
}
