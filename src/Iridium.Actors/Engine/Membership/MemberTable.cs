using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// The cluster's members and their profiles. The order of each list is independent of the order of the events.
/// </summary>
/// <param name="role">The role of the members that run Iridium; empty if all do.</param>
internal sealed class MemberTable(UniqueAddress self, string alias, string role)
{
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private readonly Dictionary<UniqueAddress, NodeProfile> _profiles = [];

    /// <summary>The members that any member cannot reach, as gossip reports. People see this.</summary>
    private readonly HashSet<UniqueAddress> _unreachable = [];

    /// <summary>The members that this node's own failure detector cannot reach. Decisions go by this.</summary>
    private HashSet<UniqueAddress> _silent = [];

    /// <summary>The revision of this node's profile that each member has acknowledged.</summary>
    private readonly Dictionary<UniqueAddress, int> _acknowledged = [];

    public Address? Leader { get; set; }

    public bool IsMember => _members.ContainsKey(self);

    /// <summary>Whether every Iridium member that is Up has said Hello.</summary>
    public bool IsComplete => OtherNodes.All(member => member.Status != MemberStatus.Up || HasProfile(member));

    /// <inheritdoc cref="ClusterView.Members"/>
    public ImmutableArray<GossipMember> Members =>
        [
            .. from member in ByAddress
            where member.Status is not (MemberStatus.Down or MemberStatus.Exiting)
            select new GossipMember(
                MemberId.Of(member.UniqueAddress),
                IsHeard(member),
                IsLeaving: member.Status == MemberStatus.Leaving
            ),
        ];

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
            !member.Address.Equals(self.Address) && (role.Length == 0 || member.HasRole(role) || HasProfile(member))
        );

    public void Set(Member member) => _members[member.UniqueAddress] = member;

    public void Remove(UniqueAddress address)
    {
        _members.Remove(address);
        _unreachable.Remove(address);
        _acknowledged.Remove(address);
        _profiles.Remove(address);
    }

    /// <summary>Takes over the verdicts of this node's own failure detector.</summary>
    /// <returns>Whether any has changed.</returns>
    public bool Detect(Func<Address, bool> isAvailable)
    {
        HashSet<UniqueAddress> before = _silent;
        _silent = [.. _members.Keys.Where(member => !member.Equals(self) && !isAvailable(member.Address))];
        return !_silent.SetEquals(before);
    }

    public MemberStatus? StatusOf(UniqueAddress address) => _members.GetValueOrDefault(address)?.Status;

    /// <returns>Whether the reachability changed.</returns>
    public bool SetReachable(UniqueAddress address, bool isReachable) =>
        isReachable ? _unreachable.Remove(address) : _unreachable.Add(address);

    public Member? Find(Address address, long uid) =>
        _members.Values.FirstOrDefault(member => member.Address.Equals(address) && member.UniqueAddress.Uid == uid);

    public bool HasProfile(Member member) => _profiles.ContainsKey(member.UniqueAddress);

    /// <returns>Whether the profile is newer than the known one.</returns>
    public bool SetProfile(Member member, NodeProfile profile)
    {
        if (_profiles.TryGetValue(member.UniqueAddress, out var known) && known.Revision >= profile.Revision)
            return false;
        _profiles[member.UniqueAddress] = profile;
        return true;
    }

    public void Acknowledge(Member member, int revision) =>
        _acknowledged[member.UniqueAddress] = Math.Max(revision, _acknowledged.GetValueOrDefault(member.UniqueAddress));

    /// <summary>
    /// The members that have not acknowledged this revision. Hello is exchanged once both sides have joined.
    /// </summary>
    public IEnumerable<Address> AwaitingHello(int revision) =>
        !HasJoined(StatusOf(self))
            ? []
            : OtherNodes
                .Where(member =>
                    IsHeard(member)
                    && HasJoined(member.Status)
                    && _acknowledged.GetValueOrDefault(member.UniqueAddress, -1) < revision
                )
                .Select(member => member.Address);

    /// <summary>The member's alias if it is known, otherwise its host and port.</summary>
    public string NameOf(Member member) =>
        AliasOf(member) ?? NodeAlias.FromRoles(member.Roles) ?? $"{member.Address.Host}:{member.Address.Port}";

    public ImmutableArray<KnownMember> Known() => [.. ByAge.Select(ToKnown)];

    /// <summary>This node and the members that have said Hello, the oldest first.</summary>
    public ImmutableArray<Peer> Peers(Peer own)
    {
        ImmutableArray<Peer> peers = [.. ByAge.Where(member => IsSelf(member) || HasProfile(member)).Select(ToPeer)];
        return IsMember ? peers : peers.Add(own);

        Peer ToPeer(Member member)
        {
            if (IsSelf(member))
                return own;
            NodeProfile profile = _profiles[member.UniqueAddress];
            // A downed member is dead or about to stop, even if the failure detector has not noticed.
            bool isReachable = IsHeard(member) && member.Status != MemberStatus.Down;
            return new Peer(profile, member.Address, isReachable, KnownMember.IsLeaving(member.Status))
            {
                Uid = member.UniqueAddress.Uid,
            };
        }
    }

    public ImmutableArray<ClusterMember> Describe() =>
        [
            .. ByAddress.Select(member => new ClusterMember
            {
                Alias = AliasOf(member) ?? NodeAlias.FromRoles(member.Roles),
                Address = $"{member.Address}",
                Status = $"{member.Status}",
                Roles = [.. member.Roles.Order(StringComparer.Ordinal)],
                IsReachable = IsReachable(member),
                IsSelf = IsSelf(member),
                IsLeader = member.Address.Equals(Leader),
            }),
        ];

    /// <remarks>No member becomes Up while another is unreachable, and programs must not wait for that.</remarks>
    private bool HasJoined(MemberStatus? status) =>
        status is MemberStatus.WeaklyUp or MemberStatus.Up or MemberStatus.Leaving
        || (status is MemberStatus.Joining && _unreachable.Count > 0);

    private KnownMember ToKnown(Member member, int age) =>
        new(AliasOf(member), member.Address, member.Status, IsReachable(member), IsSelf(member), age);

    private string? AliasOf(Member member) =>
        IsSelf(member) ? alias
        : _profiles.TryGetValue(member.UniqueAddress, out var known) ? known.Alias
        : null;

    private bool IsSelf(Member member) => member.UniqueAddress.Equals(self);

    private bool IsReachable(Member member) => !_unreachable.Contains(member.UniqueAddress);

    private bool IsHeard(Member member) => !_silent.Contains(member.UniqueAddress);
}
