using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Cluster;

/// <summary>
/// The cluster's members and their profiles. The order of each list is independent of the order of the events.
/// </summary>
/// <param name="role">The role of the members that run Iridium; empty if all do.</param>
internal sealed class MemberTable(UniqueAddress self, string alias, string role)
{
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private readonly Dictionary<UniqueAddress, (NodeProfile Profile, IActorRef Guardian)> _profiles = [];

    /// <summary>The revision of this node's profile that each member has acknowledged.</summary>
    private readonly Dictionary<UniqueAddress, int> _acknowledged = [];

    public Address? Leader { get; set; }

    public bool IsMember => _members.ContainsKey(self);

    /// <summary>Whether every reachable Iridium member that is Up has said Hello.</summary>
    public bool IsComplete => OtherNodes.All(member => member.Status != MemberStatus.Up || HasProfile(member));

    public ImmutableHashSet<string> Addresses => [.. _members.Keys.Select(member => $"{member.Address}")];

    private IEnumerable<Member> ByAddress =>
        _members
            .Values.OrderBy(member => $"{member.Address}", StringComparer.Ordinal)
            .ThenBy(member => member.UniqueAddress.Uid);

    /// <remarks>A previous incarnation at this node's address is left out: it is certainly dead.</remarks>
    private IEnumerable<Member> ByAge =>
        ByAddress
            .Where(member => IsSelf(member) || !member.Address.Equals(self.Address))
            .Order(
                Comparer<Member>.Create(
                    (one, other) =>
                        one.IsOlderThan(other) ? -1
                        : other.IsOlderThan(one) ? 1
                        : 0
                )
            );

    private IEnumerable<Member> OtherNodes =>
        ByAddress.Where(member =>
            !member.Address.Equals(self.Address)
            && IsReachable(member)
            && (role.Length == 0 || member.HasRole(role) || HasProfile(member))
        );

    public void Set(Member member) => _members[member.UniqueAddress] = member;

    /// <returns>The member's node id, if it had said Hello.</returns>
    public long? Remove(UniqueAddress address)
    {
        _members.Remove(address);
        _unreachable.Remove(address);
        _acknowledged.Remove(address);
        return _profiles.Remove(address, out var known) ? known.Profile.Id : null;
    }

    public MemberStatus? StatusOf(UniqueAddress address) => _members.GetValueOrDefault(address)?.Status;

    /// <returns>Whether the reachability changed.</returns>
    public bool SetReachable(UniqueAddress address, bool isReachable) =>
        isReachable ? _unreachable.Remove(address) : _unreachable.Add(address);

    public Member? Find(Address address, long uid) =>
        _members.Values.FirstOrDefault(member => member.Address.Equals(address) && member.UniqueAddress.Uid == uid);

    public bool HasProfile(Member member) => _profiles.ContainsKey(member.UniqueAddress);

    /// <returns>Whether the profile is newer than the known one.</returns>
    public bool SetProfile(Member member, NodeProfile profile, IActorRef guardian)
    {
        if (_profiles.TryGetValue(member.UniqueAddress, out var known) && known.Profile.Revision >= profile.Revision)
            return false;
        _profiles[member.UniqueAddress] = (profile, guardian);
        return true;
    }

    public void Acknowledge(Member member, int revision) =>
        _acknowledged[member.UniqueAddress] = Math.Max(revision, _acknowledged.GetValueOrDefault(member.UniqueAddress));

    /// <summary>
    /// The members that have not acknowledged this revision. Hello is exchanged only after both sides have joined.
    /// </summary>
    public IEnumerable<Address> AwaitingHello(int revision) =>
        !HasJoined(StatusOf(self))
            ? []
            : OtherNodes
                .Where(member =>
                    HasJoined(member.Status) && _acknowledged.GetValueOrDefault(member.UniqueAddress, -1) < revision
                )
                .Select(member => member.Address);

    /// <summary>The member's alias if it is known, otherwise its host and port.</summary>
    public string NameOf(Member member) =>
        AliasOf(member) ?? NodeAlias.FromRoles(member.Roles) ?? $"{member.Address.Host}:{member.Address.Port}";

    public ImmutableArray<KnownMember> Known() =>
        [
            .. ByAge.Select(
                (member, age) =>
                    new KnownMember(
                        AliasOf(member),
                        member.Address,
                        member.Status,
                        IsReachable(member),
                        IsSelf(member),
                        age
                    )
            ),
        ];

    /// <summary>This node and the members that have said Hello, the oldest first.</summary>
    public ImmutableArray<Peer> Peers(Peer own)
    {
        ImmutableArray<Peer> peers = [.. ByAge.Where(member => IsSelf(member) || HasProfile(member)).Select(ToPeer)];
        return IsMember ? peers : peers.Add(own);

        Peer ToPeer(Member member)
        {
            if (IsSelf(member))
                return own;
            (NodeProfile profile, IActorRef guardian) = _profiles[member.UniqueAddress];
            // A downed member is dead or about to stop, even if the failure detector has not noticed.
            bool isReachable = IsReachable(member) && member.Status != MemberStatus.Down;
            return new Peer(profile, member.Address, guardian, isReachable, KnownMember.IsLeaving(member.Status));
        }
    }

    public ImmutableArray<ClusterMember> Describe() =>
        [
            .. ByAddress.Select(member => new ClusterMember(
                AliasOf(member) ?? NodeAlias.FromRoles(member.Roles),
                $"{member.Address}",
                $"{member.Status}",
                [.. member.Roles.Order(StringComparer.Ordinal)],
                IsReachable(member),
                IsSelf(member),
                member.Address.Equals(Leader)
            )),
        ];

    private static bool HasJoined(MemberStatus? status) =>
        status is MemberStatus.WeaklyUp or MemberStatus.Up or MemberStatus.Leaving;

    private string? AliasOf(Member member) =>
        IsSelf(member) ? alias
        : _profiles.TryGetValue(member.UniqueAddress, out var known) ? known.Profile.Alias
        : null;

    private bool IsSelf(Member member) => member.UniqueAddress.Equals(self);

    private bool IsReachable(Member member) => !_unreachable.Contains(member.UniqueAddress);
}
