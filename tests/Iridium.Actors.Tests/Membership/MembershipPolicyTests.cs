using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Tests.Membership;

/// <summary>
/// The verdicts of node 1, which reads the table once a second, with the default options. A lower id is an older node.
/// </summary>
[Trait("Category", "Core")]
public sealed class MembershipPolicyTests
{
    private static readonly MembershipOptions Options = new();

    private readonly Dictionary<long, NodeRecord> _table = [];
    private readonly HashSet<long> _members = [];
    private readonly HashSet<long> _silent = [];
    private readonly HashSet<long> _unreachable = [];
    private readonly HashSet<long> _withoutHello = [];
    private Observations _seen = new();
    private bool _mayRemove = true;
    private bool _isMember = true;
    private int _second;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lease_is_revoked_when_it_has_lapsed_whether_or_not_its_node_is_reachable(bool isUnreachable)
    {
        Form(3);
        _silent.Add(3);
        _unreachable.UnionWith(isUnreachable ? [3] : []);

        Assert.Equal($"7 s: revoke 3{(isUnreachable ? " crashed" : "")}", NextVerdicts());
    }

    [Fact]
    public void An_outage_of_the_store_does_not_count_against_a_lease()
    {
        Form(2);
        _silent.Add(2);
        Assert.Null(NextVerdicts(limit: 4));

        _second += 100;
        Read(elapsed: 0);

        Assert.Equal("107 s: revoke 2", NextVerdicts());
    }

    [Fact]
    public void The_time_that_a_node_has_waited_to_join_does_not_count_against_it()
    {
        Form(2);
        _table[3] = Row(3) with { HasLease = false, Member = Row(3).Member with { Uid = 0 } };
        Assert.Null(NextVerdicts(limit: 40));

        _table[3] = _table[3] with { Member = Row(3).Member };

        Assert.Equal("70 s: remove 3", NextVerdicts());
    }

    [Fact]
    public void A_lost_machine_is_removed_much_later_than_it_loses_its_lease()
    {
        Form(3);
        Lose(3);

        Assert.Equal("7 s: revoke 3 crashed", NextVerdicts());
        Assert.Equal("30 s: remove 3", NextVerdicts());
    }

    [Fact]
    public void With_another_resolver_a_lost_machine_only_loses_its_lease()
    {
        _mayRemove = false;
        Form(3);
        Lose(3);

        Assert.Equal("7 s: revoke 3 crashed", NextVerdicts());
        Assert.Null(NextVerdicts());
        _members.Remove(3);
        Assert.EndsWith("forget 3", NextVerdicts());
    }

    [Fact]
    public void A_new_node_replaces_a_lost_one_with_its_alias_at_once()
    {
        Form(3);
        Lose(3);
        NextVerdicts();

        _table[4] = Row(4) with { Alias = "node3" };
        _members.Add(4);

        Assert.Equal("8 s: remove 3", NextVerdicts());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_lease_of_a_lost_node_does_not_remove_a_successor_that_is_still_joining(bool isViewStale)
    {
        Form(3);
        Lose(3);
        if (isViewStale)
            _unreachable.Remove(3);

        _table[4] = Row(4) with { Alias = "node3", HasLease = false };

        Assert.Null(NextVerdicts(limit: 2));
    }

    [Fact]
    public void A_refused_port_revokes_at_once_and_removes_after_two_missed_renewals()
    {
        Form(3);
        _silent.Add(3);
        Probe((2, PortStatus.Open), (3, PortStatus.Refused));

        Assert.Equal("1 s: revoke 3 crashed", NextVerdicts());
        Assert.Equal("3 s: remove 3", NextVerdicts());
    }

    [Fact]
    public void A_minority_that_a_firewall_refuses_takes_no_lease_from_nodes_that_renew()
    {
        Form(3);
        Probe((2, PortStatus.Refused), (3, PortStatus.Refused));
        Break((1, 2), (1, 3));

        Assert.Equal("11 s: remove 1", NextVerdicts());
    }

    [Fact]
    public void A_refused_port_does_not_revoke_the_lease_of_a_node_that_has_taken_a_new_one()
    {
        Form(3);
        Probe((2, PortStatus.Open), (3, PortStatus.Refused));
        _seen = _seen with { Revoked = [3] };

        Assert.Null(NextVerdicts());
    }

    [Theory]
    [InlineData("akka.tcp://test@host1:1", 3)]
    [InlineData("akka://test", 7)]
    public void A_silent_node_at_this_nodes_address_has_ended_only_if_that_has_a_port(string address, int seconds)
    {
        var view = new ClusterView(new Peer(new NodeProfile(1, "new", []), Address.Parse(address)));

        int age = Enumerable
            .Range(0, 10)
            .First(age =>
            {
                NodeRecord[] table =
                [
                    Row(2) with
                    {
                        Member = new MemberId(address, 0),
                        Age = TimeSpan.FromSeconds(age),
                    },
                ];
                Observations seen = new Observations().After(table, view, TimeSpan.Zero, Options);
                return new MembershipPolicy(view, seen, Options, MayRemove: false).Decide(table) is [Verdict.Revoke];
            });

        Assert.Equal(seconds, age);
    }

    [Fact]
    public void A_node_that_is_stopping_is_removed_only_if_it_cannot_leave()
    {
        Form(3);
        _table[3] = _table[3] with { HasLease = false, IsStopping = true };
        Assert.Null(NextVerdicts(limit: 3));

        _unreachable.Add(3);

        Assert.Equal("4 s: remove 3", NextVerdicts());
    }

    [Fact]
    public void A_member_without_a_row_is_removed_when_it_has_been_unreachable_for_long()
    {
        Form(2);
        _members.Add(3);
        _unreachable.Add(3);

        Assert.Equal("31 s: remove 3", NextVerdicts());
    }

    [Fact]
    public void The_time_before_a_node_has_joined_does_not_count_against_the_others()
    {
        Form(3);
        Lose(3);
        _isMember = false;
        for (; _second < 40; _second++)
            Read(elapsed: 1);
        _isMember = true;

        Assert.Equal("41 s: revoke 3 crashed", NextVerdicts());
        Assert.Equal("70 s: remove 3", NextVerdicts());
    }

    [Fact]
    public void A_node_that_replies_to_heartbeats_but_does_not_know_the_members_is_removed()
    {
        Form(3);
        _table[3] = _table[3] with { HasLease = false };
        // The fourth member belongs to the application, and has neither a row nor a reason to say Hello.
        _members.Add(4);
        _withoutHello.UnionWith([3, 4]);

        Assert.Equal("30 s: remove 3", NextVerdicts());
        Assert.Null(NextVerdicts());
    }

    /// <summary>Each pair of digits is a broken link.</summary>
    [Theory]
    [InlineData(3, "12", "remove 2")]
    [InlineData(3, "32", "remove 3")]
    [InlineData(3, "12 13", "remove 1")]
    [InlineData(3, "12 13 23", "remove 2, remove 3")]
    [InlineData(4, "13 14 23 24", "remove 3, remove 4")]
    [InlineData(5, "13 14 15 23 24 25", "remove 1, remove 2")]
    [InlineData(5, "12 23 34", "remove 2, remove 4")]
    public void Broken_links_cost_the_fewest_nodes_and_among_equal_sides_the_younger(
        int nodes,
        string links,
        string removed
    )
    {
        Form(nodes);
        Break([.. links.Split(' ').Select(link => ((long)link[0] - '0', (long)link[1] - '0'))]);

        Assert.Equal($"11 s: {removed}", NextVerdicts());
        Assert.Null(NextVerdicts());
    }

    [Fact]
    public void A_large_partition_keeps_its_larger_side()
    {
        Form(41);
        Break([
            .. from one in Enumerable.Range(2, 20)
            from other in Enumerable.Range(22, 20)
            select ((long)one, (long)other),
        ]);
        Break([.. Enumerable.Range(2, 20).Select(one => (1L, (long)one))]);

        NextVerdicts();

        Assert.Equal(Enumerable.Range(2, 20), _table.Values.Where(row => row.IsRemoved).Select(row => (int)row.Id));
    }

    [Fact]
    public void A_link_to_a_node_that_renews_late_may_be_broken_for_much_longer()
    {
        Form(3);
        Break((2, 3));

        Assert.Equal("61 s: remove 3", NextVerdicts(late: 3));
    }

    /// <summary>Every fifth reading comes late, and finds all rows new. After a long pause, no time counts.</summary>
    [Theory]
    [InlineData(3, 3, "64 s: remove 2")]
    [InlineData(5, 0, "136 s: remove 2")]
    public void A_starved_node_does_not_take_its_own_renewals_for_being_on_time(int pause, int elapsed, string expected)
    {
        Form(3);
        Break((1, 2));

        string? verdicts = NextVerdicts(limit: 4);
        while (verdicts is null && _second < 200)
        {
            _second += pause;
            Read(elapsed);
            verdicts = NextVerdicts(limit: 4);
        }

        Assert.Equal(expected, verdicts);
    }

    [Fact]
    public void Flapping_elsewhere_does_not_postpone_the_decision()
    {
        Form(5);
        Break((2, 3));

        Assert.Equal("11 s: remove 3", NextVerdicts(before: Flap));

        void Flap() => _table[4] = _table[4] with { Unreachable = _second % 2 == 0 ? [5] : [] };
    }

    [Fact]
    public void A_node_that_has_been_removed_decides_nothing()
    {
        Form(3);
        Lose(3);
        _table[1] = _table[1] with { HasLease = false, IsRemoved = true };

        Assert.Null(NextVerdicts());
        Assert.True(MembershipPolicy.IsRemoved([.. _table.Values], View));
        Assert.False(MembershipPolicy.IsRemoved([], View));
    }

    [Fact]
    public void A_node_gets_a_lease_only_if_it_reaches_every_holder()
    {
        Form(3);
        _table.Remove(1);
        Assert.Null(MembershipPolicy.FindBlocker([.. _table.Values], View));

        _unreachable.Add(3);
        Assert.Equal(3, MembershipPolicy.FindBlocker([.. _table.Values], View)?.Id);
        _members.Remove(2);
        Assert.Equal(2, MembershipPolicy.FindBlocker([.. _table.Values], View)?.Id);
    }

    private ClusterView View =>
        new(PeerOf(1))
        {
            IsMember = _isMember,
            Nodes = [.. _members.Except(_withoutHello).Select(PeerOf)],
            Members = [.. _members.Select(id => new GossipMember(Row(id).Member, !_unreachable.Contains(id)))],
        };

    private static NodeRecord Row(long id) =>
        new(id, $"node{id}", new MemberId($"akka.tcp://test@host{id}:1", id))
        {
            HasLease = true,
            RegisteredAt = DateTimeOffset.UnixEpoch.AddSeconds(id),
            RenewedAt = DateTimeOffset.UnixEpoch,
        };

    private Peer PeerOf(long id) =>
        new(new NodeProfile(id, $"node{id}", []), Row(id).Member.Endpoint!, !_unreachable.Contains(id)) { Uid = id };

    private void Form(int nodes)
    {
        for (int id = 1; id <= nodes; id++)
        {
            _table[id] = Row(id);
            _members.Add(id);
        }
        Read(elapsed: 0);
    }

    private void Lose(long id)
    {
        _silent.Add(id);
        _unreachable.Add(id);
        Break([.. _members.Where(other => other != id).Select(other => (other, id))]);
    }

    private void Break(params (long Reporter, long Other)[] links)
    {
        foreach ((long reporter, long other) in links)
            _table[reporter] = _table[reporter] with { Unreachable = _table[reporter].Unreachable.Add(other) };
    }

    private void Probe(params (long, PortStatus)[] ports) => _seen = _seen with { Ports = ports.ToDictionary() };

    /// <param name="late">A node that renews only every fourth second.</param>
    private void Read(int elapsed, long late = 0)
    {
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddSeconds(_second);
        foreach (NodeRecord row in _table.Values.ToArray())
        {
            bool renews = !_silent.Contains(row.Id) && (row.Id != late || _second % 4 == 0);
            _table[row.Id] = renews
                ? row with
                {
                    RenewedAt = now,
                    Age = default,
                }
                : row with
                {
                    Age = now - row.RenewedAt,
                };
        }
        IReadOnlyList<NodeRecord> nodes = MembershipPolicy.WithAllMembers([.. _table.Values], View);
        _seen = _seen.After(nodes, View, TimeSpan.FromSeconds(elapsed), Options);
    }

    /// <summary>Lets time pass until the policy has verdicts, and applies them.</summary>
    /// <returns>Null if it has none within the limit, in seconds.</returns>
    private string? NextVerdicts(int limit = 100, Action? before = null, long late = 0)
    {
        for (int end = _second + limit; _second < end; )
        {
            _second++;
            before?.Invoke();
            Read(elapsed: 1, late);
            IReadOnlyList<Verdict> verdicts = new MembershipPolicy(View, _seen, Options, _mayRemove).Decide([
                .. _table.Values,
            ]);
            if (verdicts.Count > 0)
                return $"{_second} s: {string.Join(", ", verdicts.Select(Apply))}";
        }
        return null;
    }

    private string Apply(Verdict verdict)
    {
        NodeRecord node = verdict.Node;
        _table[node.Id] = node with { HasLease = false, IsRemoved = verdict is Verdict.Remove };
        return verdict switch
        {
            Verdict.Revoke revoke => $"revoke {node.Member.Uid}{(revoke.HasCrashed ? " crashed" : "")}",
            Verdict.Remove => $"remove {node.Member.Uid}",
            _ => $"forget {node.Member.Uid}",
        };
    }
}
