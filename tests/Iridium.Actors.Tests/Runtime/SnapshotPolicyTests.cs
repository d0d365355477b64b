namespace Iridium.Actors.Tests.Runtime;

[Trait("Category", "Core")]
public sealed class SnapshotPolicyTests
{
    [Fact]
    public void A_small_program_with_one_call_is_replayed_instead()
    {
        var policy = new SnapshotPolicy(TimeSpan.Zero, DateTimeOffset.UnixEpoch);
        Assert.False(policy.HasChanged(fuel: 0));

        policy.Entry(bytes: 100);

        Assert.True(policy.HasChanged(fuel: 0));
        Assert.False(policy.IsWorthItAtPassivation(fuel: 500, liveBytes: 1000));
        Assert.True(policy.IsWorthItAtPassivation(fuel: 500_000, liveBytes: 1000));
    }

    [Fact]
    public void A_larger_program_computes_longer_between_snapshots_but_not_without_bound()
    {
        var policy = new SnapshotPolicy(TimeSpan.Zero, DateTimeOffset.UnixEpoch);
        policy.Snapshot(fuel: 1_000_000_000, bytes: 0, DateTimeOffset.UnixEpoch);

        Assert.True(policy.IsDue(1_002_000_000, liveBytes: 1000, DateTimeOffset.UnixEpoch));
        Assert.False(policy.IsDue(1_002_000_000, liveBytes: 1 << 20, DateTimeOffset.UnixEpoch));
        Assert.True(policy.IsDue(1_300_000_000, liveBytes: 1 << 30, DateTimeOffset.UnixEpoch));
    }

    [Fact]
    public void A_long_journal_ends_the_segment_of_a_large_program_as_soon_as_its_byte_rate_allows()
    {
        var policy = new SnapshotPolicy(TimeSpan.Zero, DateTimeOffset.UnixEpoch);
        policy.Snapshot(fuel: 0, bytes: 64 << 20, DateTimeOffset.UnixEpoch);

        for (int entries = 0; entries < 150_000; entries++)
            policy.Entry(bytes: 10);

        Assert.False(policy.IsDue(fuel: 0, liveBytes: 64 << 20, DateTimeOffset.UnixEpoch.AddSeconds(63)));
        Assert.True(policy.IsDue(fuel: 0, liveBytes: 64 << 20, DateTimeOffset.UnixEpoch.AddSeconds(64)));
        policy.Snapshot(fuel: 0, bytes: 64 << 20, DateTimeOffset.UnixEpoch);
        Assert.False(policy.IsDue(fuel: 0, liveBytes: 64 << 20, DateTimeOffset.UnixEpoch.AddSeconds(64)));
    }

    [Fact]
    public void The_interval_delays_a_snapshot_for_fuel_but_not_one_for_a_long_journal()
    {
        var policy = new SnapshotPolicy(TimeSpan.FromDays(1), DateTimeOffset.UnixEpoch);
        Assert.False(policy.IsDue(fuel: 1_000_000_000, liveBytes: 0, DateTimeOffset.UnixEpoch));

        policy.Entry(bytes: 1 << 20);

        Assert.True(policy.IsDue(fuel: 0, liveBytes: 0, DateTimeOffset.UnixEpoch));
        policy.Snapshot(fuel: 0, bytes: 0, DateTimeOffset.UnixEpoch);
        Assert.False(policy.HasChanged(fuel: 0));
    }
}
