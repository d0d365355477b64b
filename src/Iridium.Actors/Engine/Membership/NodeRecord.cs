using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors.Engine.Membership;

/// <summary>Akka.Cluster's unique address of a member, which tells a restarted node from its predecessor.</summary>
/// <param name="Uid">0 for a node that is not a member of any cluster.</param>
internal readonly record struct MemberId(string Address, long Uid)
{
    public static MemberId Of(Akka.Cluster.UniqueAddress member) => new($"{member.Address}", member.Uid);

    /// <summary>Null for an actor system without remoting.</summary>
    public Address? Endpoint =>
        Akka.Actor.Address.TryParse(Address, out Address parsed) && parsed.Port > 0 ? parsed : null;

    public bool HasEndpoint => Endpoint is not null;

    /// <summary>The protocol and the name of the actor system, which all members share.</summary>
    public string System => Address.Split('@')[0];
}

/// <summary>A row of the store's table of nodes.</summary>
/// <param name="Id">Random, and new for each process. The catalog names the owners of programs by it.</param>
internal sealed record NodeRecord(long Id, string Alias, MemberId Member)
{
    /// <summary>Whether it has a lease that nobody has revoked. The lease may be overdue.</summary>
    public bool HasLease { get; init; }

    /// <summary>Whether it lost its lease in a way that one of its programs can have caused.</summary>
    public bool HasCrashed { get; init; }

    /// <summary>Whether it has said that it is stopping.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Whether it has been removed from the cluster, and must stop.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Whether the catalog names it as the owner of any program.</summary>
    public bool OwnsPrograms { get; init; }

    /// <summary>When its row was created, by the database's clock.</summary>
    public DateTimeOffset RegisteredAt { get; init; }

    /// <summary>When it last wrote its row, by the database's clock.</summary>
    public DateTimeOffset RenewedAt { get; init; }

    /// <summary>How long before the reading that was.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>The lease holders that its own failure detector could not reach at that time.</summary>
    public ImmutableArray<long> Unreachable { get; init; } = [];

    /// <summary>Why it has not joined its cluster, for operators; otherwise null.</summary>
    public string? Problem { get; init; }

    /// <summary>The qualified names of its host functions. They are written for operators, and not read back.</summary>
    public ImmutableArray<string> HostFunctions { get; init; } = [];

    /// <inheritdoc cref="Protocol.NodeProfile.Level"/>
    public int Level { get; init; } = Compatibility.Level;

    /// <summary>Whether it is no member and has no lease: a standby, or a node that is about to join.</summary>
    public bool IsOutside => Member.Uid == 0 && !HasLease;

    /// <summary>The node's name in messages. A member without a row has only an address.</summary>
    public string Name => Alias.Length > 0 ? Alias : Member.Address;
}
