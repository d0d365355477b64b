using System.Buffers;
using System.IO.Compression;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Iridium.Actors;

/// <summary>
/// Carries this package's messages between nodes with Hyperion. It stands beside the application's own serializers:
/// it is asked for these messages only, and makes no object of any other type, whatever name a peer sends.
/// </summary>
/// <remarks>Hyperion writes the names of types and fields into each message. For a line that a program prints, the
/// message sent most, the way to another node takes 12 microseconds, with a body written by hand 8
/// (<c>Iridium.Benchmarks messages</c>). A program that prints as fast as it may sends 800 a second: the difference
/// is 3 ms of that second.</remarks>
public sealed class IridiumSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>Begins a compressed message, and none of Hyperion's.</summary>
    private const byte Packed = 0x7A;

    /// <summary>Shorter ones fit into a frame as they are.</summary>
    private const int PackedFrom = 100_000;

    /// <summary>No peer makes this node unpack more.</summary>
    private const int MostUnpacked = 16 << 20;

    // Made for the first message: it takes a tenth of a second, for which the start of an application need not wait.
    private readonly Lazy<HyperionSerializer> _hyperion = new(() => new HyperionSerializer(
        system,
        HyperionSerializerSettings.Default.WithPreserveObjectReference(false).WithTypeFilter(MessageTypes.Instance)));

    public override int Identifier => 4077;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object message) => Pack(_hyperion.Value.ToBinary(message));

    /// <exception cref="SerializationException">It is none of these messages, or lacks a part, as one from a newer
    /// version may.</exception>
    public override object FromBinary(byte[] bytes, Type type)
    {
        object message = _hyperion.Value.FromBinary(Unpack(bytes), type);
        return message is IIridiumMessage && MessageTypes.Instance.IsComplete(message)
            ? message
            : throw new SerializationException($"A message {message?.GetType()} is incomplete, or none of Iridium's.");
    }

    /// <summary>Compresses what is long: a script with its part of Python's library is longer than a frame.</summary>
    internal static byte[] Pack(byte[] bytes)
    {
        if (bytes.Length is <= PackedFrom or > MostUnpacked) return bytes;
        byte[] packed = new byte[bytes.Length];
        return BrotliEncoder.TryCompress(bytes, packed, out int length, quality: 5, window: 22)
            ? [Packed, .. packed.AsSpan(0, length)] : bytes;
    }

    private static byte[] Unpack(byte[] bytes)
    {
        if (bytes is not [Packed, ..]) return bytes;
        using IMemoryOwner<byte> room = MemoryPool<byte>.Shared.Rent(MostUnpacked);
        return BrotliDecoder.TryDecompress(bytes.AsSpan(1), room.Memory.Span, out int length)
            ? room.Memory[..length].ToArray() : throw new SerializationException("A message is damaged, or too long.");
    }
}
