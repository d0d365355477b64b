using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Delivery;

/// <summary>
/// Serializes Iridium's messages with Hyperion. It is used for no other messages, and creates no object outside <see cref="MessageTypes"/>,
/// whatever type a peer names.
/// </summary>
internal sealed class IridiumSerializer(ExtendedActorSystem system) : Serializer(system)
{
    public const int Id = 4077;

    // Creating it takes a tenth of a second, which a node without peers need not spend.
    private readonly Lazy<HyperionSerializer> _hyperion = new(() => new HyperionSerializer(
        system, HyperionSerializerSettings.Default.WithPreserveObjectReference(false).WithTypeFilter(MessageTypes.Instance)));

    public override int Identifier => Id;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj)
    {
        byte[] bytes = _hyperion.Value.ToBinary(obj);
        if (bytes.Length <= LargeBodies.MaxInlineBytes) return bytes;
        return obj switch
        {
            Request request => _hyperion.Value.ToBinary(request with { Body = LargeBodies.Of(system).Offer(bytes) }),
            Reply reply => _hyperion.Value.ToBinary(reply with { Body = LargeBodies.Of(system).Offer(bytes) }),
            _ => bytes,
        };
    }

    /// <exception cref="SerializationException">The bytes are not a complete message of Iridium's.</exception>
    public override object FromBinary(byte[] bytes, Type type)
    {
        object message;
        try
        {
            message = _hyperion.Value.FromBinary(bytes, type);
        }
        // Hyperion throws whatever corrupt bytes lead it to, and Akka.Remote closes the connection for most other exceptions.
        catch (Exception corrupt) when (corrupt is not SerializationException)
        {
            throw new SerializationException($"A message could not be read: {corrupt.Message}", corrupt);
        }
        return message is IIridiumMessage && MessageTypes.Instance.IsComplete(message)
            ? message
            : throw new SerializationException($"A message of type {message?.GetType()} is incomplete, or is not one of Iridium's.");
    }
}
