using Akka.Actor;
using Iridium.Actors.Cluster;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Persistence;

/// <summary>The decisions of node 1, in a cluster with node 2. Times are in seconds.</summary>
public sealed class LeaseStateTests
{
    private static readonly NodeRecord Own = new(1, "one", "a", "p");

    private static readonly NodeRecord Silent = new(2, "two", "b", "p") { Age = TimeSpan.FromHours(1) };

    private static readonly Peer Self = PeerOf(1);

    private static readonly Peer Other = PeerOf(2);

    private static readonly Peer Revoker = Other with { Profile = Other.Profile with { RevokedNodes = [1] } };

    private readonly LeaseState _lease = new(self: 1);

    [Fact]
    public void A_lease_expires_from_the_start_of_its_renewal_and_its_activations_are_kept()
    {
        _lease.Grant(began: At(1));

        _lease.Advance(With(Other), At(7));
        Assert.Equal(LeaseStatus.Held, _lease.Status);
        _lease.Advance(With(Other), At(7.1));
        Assert.Equal(LeaseStatus.Expired, _lease.Status);
        _lease.Advance(With(Other), At(3600));
        _lease.Observe([Own, Silent], At(3601));
        _lease.Grant(At(3601));

        Assert.Equal(LeaseStatus.Held, _lease.Status);
        Assert.Equal(Forfeiture.None, _lease.TakeForfeiture());
    }

    [Fact]
    public void A_member_reports_the_revocation_and_the_programs_are_forfeited_once()
    {
        _lease.Grant(At(0));
        _lease.Advance(With(Revoker), At(5));
        _lease.Advance(With(Revoker with { IsReachable = false }), At(7));
        Assert.Equal(Forfeiture.None, _lease.TakeForfeiture());

        _lease.Advance(With(Revoker), At(8));
        Assert.Equal(Forfeiture.Durable, _lease.TakeForfeiture());
        _lease.Observe([Own with { IsRevoked = true }], At(9));
        Assert.Equal(Forfeiture.None, _lease.TakeForfeiture());

        _lease.Grant(began: At(7));
        Assert.Equal(LeaseStatus.Forfeited, _lease.Status);
        _lease.Grant(began: At(9));
        _lease.Advance(With(Revoker), At(9));
        Assert.Equal(LeaseStatus.Held, _lease.Status);
    }

    [Fact]
    public void The_store_reports_a_revocation_that_no_member_has_and_that_everything_was_released()
    {
        _lease.Observe([], At(0));
        Assert.Equal(Forfeiture.None, _lease.TakeForfeiture());
        _lease.Grant(At(0));

        _lease.Observe([Own with { IsRevoked = true }], At(1));
        Assert.Equal(Forfeiture.Durable, _lease.TakeForfeiture());
        _lease.Observe([], At(2));
        Assert.Equal(Forfeiture.All, _lease.TakeForfeiture());
    }

    [Fact]
    public void A_lease_lapses_when_it_was_seen_unchanged_for_its_whole_duration()
    {
        Assert.Equal(7, FirstLapse(Seconds(0, 20)));
        Assert.Empty(_lease.FindLapsed([Silent], With(Other with { IsReachable = false })));
        Assert.Empty(_lease.FindLapsed([Silent], new ClusterView(Self)));
        Assert.Empty(_lease.FindLapsed([Silent with { IsRevoked = true }], With(Other)));
    }

    [Fact]
    public void A_lease_that_is_renewed_never_lapses_whatever_the_clock_of_the_database_says() =>
        Assert.Null(
            FirstLapse(Seconds(0, 20), second =>
                Silent with
                {
                    RenewedAt = DateTimeOffset.UnixEpoch.AddDays(second / 5),
                }
            )
        );

    [Fact]
    public void A_failure_starts_the_observation_again()
    {
        Assert.Null(FirstLapse(Seconds(0, 6)));
        _lease.NoteFailure();

        Assert.Equal(14, FirstLapse(Seconds(7, 20)));
    }

    [Fact]
    public void A_pause_in_which_nothing_fails_starts_the_observation_again() =>
        Assert.Equal(16, FirstLapse([.. Seconds(0, 5), .. Seconds(9, 20)]));

    [Fact]
    public void After_an_outage_another_cluster_has_a_whole_lease_to_return()
    {
        var alone = new ClusterView(Self);
        Assert.Null(LeasePolicy.FindRival(_lease.Discount.Apply([Silent], At(0)), alone));
        _lease.NoteFailure();

        int free = Seconds(1, 20)
            .First(second =>
            {
                _lease.Observe([Silent], At(second));
                return LeasePolicy.FindRival(_lease.Discount.Apply([Silent], At(second)), alone) is null;
            });

        Assert.Equal(8, free);
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private static IEnumerable<int> Seconds(int first, int last) => Enumerable.Range(first, last - first + 1);

    private static Peer PeerOf(long id) =>
        new(
            new NodeProfile(id, $"node{id}", []) { AcceptsNamedPrograms = true },
            new Address("akka", "test"),
            ActorRefs.Nobody
        );

    private static ClusterView With(Peer peer) => new(Self) { Nodes = [Self, peer] };

    private int? FirstLapse(IEnumerable<int> renewals, Func<int, NodeRecord>? other = null)
    {
        foreach (int second in renewals)
        {
            NodeRecord[] nodes = [Own, other?.Invoke(second) ?? Silent];
            _lease.Observe(nodes, At(second));
            if (_lease.FindLapsed(nodes, With(Other)).Count > 0)
                return second;
        }
        return null;
    }
}
