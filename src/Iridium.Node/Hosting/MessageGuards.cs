using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace Iridium.Node.Hosting;

// What other nodes send is made into objects by the serializer whose number the message bears, and several of
// Akka.NET's make whatever type a peer names. These stand in their places: only what nodes of a cluster say to one
// another gets through. hocon/iridium.conf puts them there.

/// <summary>In the place of serializers that make any type there is, and that no node needs.</summary>
internal sealed class RejectingSerializer(ExtendedActorSystem system, Config settings) : Serializer(system)
{
    public override int Identifier { get; } = settings.GetInt("identifier");

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj.GetType()} is none of the messages that nodes exchange.");

    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException($"A peer has sent what nodes do not exchange: {type}.");
}

/// <summary>Of Akka.NET's various messages those that find actors and watch over them; not exceptions, which may be of
/// any type, nor configuration.</summary>
internal sealed class GuardedMiscSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private static readonly ImmutableHashSet<string> Allowed = ["ID", "AID", "AR", "RWHB", "RWHR"];

    private readonly MiscMessageSerializer _inner = new(system);

    public override int Identifier => _inner.Identifier;

    public override string Manifest(object o) => _inner.Manifest(o);

    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest) => Allowed.Contains(manifest)
        ? _inner.FromBinary(bytes, manifest)
        : throw new SerializationException($"A peer has sent what nodes do not exchange: {manifest}.");
}

/// <summary>Of the messages between actor systems those that watch actors; not those that make, fail or stop
/// them.</summary>
internal sealed class GuardedSystemMessageSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private static readonly ImmutableHashSet<Type> Allowed =
        [typeof(Watch), typeof(Unwatch), typeof(DeathWatchNotification)];

    private readonly SystemMessageSerializer _inner = new(system);

    public override int Identifier => _inner.Identifier;

    public override bool IncludeManifest => _inner.IncludeManifest;

    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    public override object FromBinary(byte[] bytes, Type type) => Allowed.Contains(type)
        ? _inner.FromBinary(bytes, type)
        : throw new SerializationException($"A peer has sent what nodes do not exchange: {type}.");
}
