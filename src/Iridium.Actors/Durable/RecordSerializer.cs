using System.Buffers.Binary;
using System.IO.Hashing;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <summary>Carries records and snapshots between the store and programs. What does not come back as it went in becomes
/// <see cref="Damaged"/>, so that its program can say which record it is.</summary>
internal sealed class RecordSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public const int Id = 4078;

    /// <summary>Marks the records that are not deleted while their program lives.</summary>
    public const string LifeManifest = "life";

    private const string RecordManifest = "record";
    private const string SavedManifest = "saved";

    // The field `checksum` is written behind all others, whatever their numbers are.
    private const byte ChecksumTag = Record.ChecksumFieldNumber << 3 | (int)WireFormat.WireType.Fixed32;
    private const int ChecksumBytes = 1 + sizeof(uint);

    public override int Identifier => Id;

    public override string Manifest(object message) => message switch
    {
        Record { Life: not null } => LifeManifest,
        Record => RecordManifest,
        _ => SavedManifest,
    };

    public override byte[] ToBinary(object message)
    {
        var content = (IMessage)message;
        byte[] bytes = new byte[content.CalculateSize() + ChecksumBytes];
        content.WriteTo(bytes.AsSpan(..^ChecksumBytes));
        bytes[^ChecksumBytes] = ChecksumTag;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)), ChecksumOf(bytes));
        return bytes;
    }

    public override object FromBinary(byte[] bytes, string manifest) => Read(bytes, manifest);

    public static object Read(byte[] bytes, string manifest)
    {
        if (bytes.Length < ChecksumBytes || bytes[^ChecksumBytes] != ChecksumTag
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^sizeof(uint))) != ChecksumOf(bytes))
        {
            return new Damaged("its bytes were changed");
        }
        try
        {
            ReadOnlySpan<byte> content = bytes.AsSpan(..^ChecksumBytes);
            return manifest == SavedManifest ? Saved.Parser.ParseFrom(content) : Record.Parser.ParseFrom(content);
        }
        catch (InvalidProtocolBufferException unreadable)
        {
            return new Damaged(unreadable.Message);
        }
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> bytes) => Crc32.HashToUInt32(bytes[..^ChecksumBytes]);
}

/// <summary>What was a record or a snapshot once.</summary>
internal sealed record Damaged(string Reason);
