using Iridium.Actors.Node;
using static Iridium.Actors.Node.LongWorkPermits;

namespace Iridium.Actors.Tests.Node;

public sealed class LongWorkPermitsTests
{
    private readonly Queue<Account> _granted = [];

    [Fact]
    public void Each_tenant_leaves_permits_for_the_next()
    {
        var permits = new LongWorkPermits(16);
        Account[] tenants = [.. Enumerable.Range(0, 9).Select(_ => new Account())];
        foreach (Account tenant in tenants)
        {
            for (int program = 0; program < 6; program++)
                Request(permits, tenant);
        }

        Assert.Equal([4, 3, 3, 2, 1, 1, 1, 1, 0], tenants.Select(tenant => _granted.Count(tenant.Equals)));
    }

    [Fact]
    public void A_tenant_with_little_long_work_gets_the_next_permit_and_the_others_get_equal_time()
    {
        var permits = new LongWorkPermits(4);
        Dictionary<Account, int> seconds = Enumerable.Range(0, 40).ToDictionary(_ => new Account(), _ => 0);
        foreach (Account tenant in seconds.Keys)
            Request(permits, tenant);
        for (int operation = 0; operation < 410; operation++)
            RepeatOldest();

        var light = new Account();
        Request(permits, light);
        RepeatOldest();

        Assert.Same(light, _granted.Last());
        Assert.All(seconds.Values, total => Assert.InRange(total, 10, 11));

        void RepeatOldest()
        {
            Account tenant = _granted.Dequeue();
            seconds[tenant]++;
            permits.Release(tenant, TimeSpan.FromSeconds(1));
            Request(permits, tenant);
        }
    }

    private void Request(LongWorkPermits permits, Account tenant) =>
        permits.Request(tenant, () => _granted.Enqueue(tenant));
}
