using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace Iridium.Node.Hosting;

// A remote message is deserialized by the serializer whose id it carries, and several of Akka.NET's serializers
// instantiate any type that a peer names. hocon/iridium.conf replaces them with these, which accept only the messages
// that nodes need.

/// <summary>Replaces a serializer that can instantiate any type and that nodes do not need.</summary>
internal sealed class RejectingSerializer(ExtendedActorSystem system, Config settings) : Serializer(system)
{
    public override int Identifier { get; } = settings.GetInt("identifier");

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj.GetType()} is not a message that nodes exchange.");

    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException($"A peer sent a message type that is not allowed: {type}.");
}

/// <summary>
/// Accepts the messages that identify actors and monitor nodes, and rejects exceptions and configuration.
/// </summary>
internal sealed class GuardedMiscSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private static readonly ImmutableHashSet<string> Allowed = ["ID", "AID", "AR", "RWHB", "RWHR"];

    private readonly MiscMessageSerializer _inner = new(system);

    public override int Identifier => _inner.Identifier;

    public override string Manifest(object o) => _inner.Manifest(o);

    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest) =>
        Allowed.Contains(manifest)
            ? _inner.FromBinary(bytes, manifest)
            : throw new SerializationException($"A peer sent a message type that is not allowed: {manifest}.");
}

/// <summary>
/// Accepts the death watch messages, and rejects the system messages that create, fail or stop actors.
/// </summary>
internal sealed class GuardedSystemMessageSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private static readonly ImmutableHashSet<Type> Allowed =
    [
        typeof(Watch),
        typeof(Unwatch),
        typeof(DeathWatchNotification),
    ];

    private readonly SystemMessageSerializer _inner = new(system);

    public override int Identifier => _inner.Identifier;

    public override bool IncludeManifest => _inner.IncludeManifest;

    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    public override object FromBinary(byte[] bytes, Type type) =>
        Allowed.Contains(type)
            ? _inner.FromBinary(bytes, type)
            : throw new SerializationException($"A peer sent a message type that is not allowed: {type}.");
}
