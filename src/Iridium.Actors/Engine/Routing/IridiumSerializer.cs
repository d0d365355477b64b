using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Hyperion;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Serializes Iridium's messages, and no others. Hyperion writes the plain data of <see cref="MessageCodec"/>, and
/// creates nothing else, whatever type a peer names.
/// </summary>
/// <remarks>
/// A checksum follows each message, because Hyperion allocates whatever a corrupt length asks for, which can stall a
/// node for seconds.
/// </remarks>
internal sealed class IridiumSerializer(ExtendedActorSystem system) : Akka.Serialization.Serializer(system)
{
    /// <summary>Must be the same on all nodes, and outside the range 0 to 40 that Akka.NET reserves.</summary>
    public const int Id = 4077;

    // Creating it takes a tenth of a second, which a node without peers need not spend.
    private readonly Lazy<HyperionSerializer> _hyperion = new(() =>
        new HyperionSerializer(
            system,
            HyperionSerializerSettings.Default.WithPreserveObjectReference(false).WithTypeFilter(new PlainData())
        )
    );

    public override int Identifier => Id;

    public override bool IncludeManifest => false;

    public static byte[] AppendChecksum(byte[] message)
    {
        int length = message.Length;
        Array.Resize(ref message, length + sizeof(ulong));
        BinaryPrimitives.WriteUInt64LittleEndian(
            message.AsSpan(length),
            XxHash3.HashToUInt64(message.AsSpan(0, length))
        );
        return message;
    }

    /// <summary>Returns a whole message, even if it does not fit into a frame of Akka.Remote.</summary>
    public byte[] Encode(IIridiumMessage message) =>
        AppendChecksum(_hyperion.Value.ToBinary(MessageCodec.Encode(message)));

    public override byte[] ToBinary(object obj)
    {
        byte[] bytes = Encode((IIridiumMessage)obj);
        if (bytes.Length <= LargeBodies.MaxInlineBytes)
            return bytes;
        return obj switch
        {
            Request request => ToBinary(request with { Body = Offer(request.Program.Tenant) }),
            Reply reply => ToBinary(reply with { Body = Offer(reply.Tenant) }),
            _ => bytes,
        };

        LargeBody Offer(string tenant) => LargeBodies.Of(system).Offer(tenant, bytes);
    }

    /// <exception cref="SerializationException">The bytes are not a complete message of Iridium's.</exception>
    public override object FromBinary(byte[] bytes, Type type)
    {
        bool isIntact =
            bytes.Length >= sizeof(ulong)
            && BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(^sizeof(ulong)))
                == XxHash3.HashToUInt64(bytes.AsSpan(..^sizeof(ulong)));
        if (!isIntact)
            throw new SerializationException("A message is corrupt: its checksum does not match.");
        try
        {
            return MessageCodec.Decode(_hyperion.Value.FromBinary(bytes, typeof(object)));
        }
        // Hyperion throws whatever corrupt bytes lead it to, and Akka.Remote closes the connection for most other
        // exceptions.
        catch (Exception corrupt) when (corrupt is not SerializationException)
        {
            throw new SerializationException($"A message could not be read: {corrupt.Message}", corrupt);
        }
    }

    /// <summary>Hyperion asks about no primitive type, so this allows only arrays of objects beside those.</summary>
    private sealed class PlainData : ITypeFilter
    {
        public bool IsAllowed(string typeName) => typeName.Split(',')[0] is "System.Object" or "System.Object[]";
    }
}
