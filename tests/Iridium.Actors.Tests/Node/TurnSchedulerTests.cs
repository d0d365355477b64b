using Iridium.Actors.Node;
using static Iridium.Actors.Node.TurnScheduler;

namespace Iridium.Actors.Tests.Node;

public sealed class TurnSchedulerTests
{
    private readonly PriorityQueue<(Ticket Ticket, int Tenant, long Cost), long> _running = new();
    private readonly long[] _used = new long[2];
    private readonly Account[] _accounts = [new(), new()];
    private readonly Dictionary<Ticket, int> _turns = [];
    private long _now;

    /// <summary>Tenant 0 has 100 busy programs. Costs are the ticks of one slice.</summary>
    [Theory]
    [InlineData(1, 1, 100, 100, 0.5)]
    [InlineData(1, 1, 1000, 100, 0.5)]
    [InlineData(1, 1, 100, 1000, 0.5)]
    [InlineData(2, 1, 1000, 100, 0.5)]
    [InlineData(4, 4, 1000, 100, 0.5)]
    [InlineData(4, 1, 1000, 100, 0.25)]
    public void Tenants_share_the_threads_by_time(
        int threads,
        int programs,
        long costOfMany,
        long costOfFew,
        double share
    )
    {
        var scheduler = new TurnScheduler(threads);
        Start(scheduler, tenant: 0, programs: 100, costOfMany);
        Start(scheduler, tenant: 1, programs, costOfFew);

        Run(scheduler, threads, slices: 10_000);

        Assert.InRange((double)_used[1] / _used.Sum(), share - 0.03, share + 0.03);
        Assert.InRange(_turns.Values.Take(100).Max() - _turns.Values.Take(100).Min(), 0, 1);
    }

    [Fact]
    public void A_tenant_gets_no_credit_for_the_time_in_which_it_was_idle()
    {
        var scheduler = new TurnScheduler(threads: 1);
        Start(scheduler, tenant: 0, programs: 3, cost: 100);
        Run(scheduler, threads: 1, slices: 1000);
        Array.Clear(_used);

        Start(scheduler, tenant: 1, programs: 3, cost: 100);
        Run(scheduler, threads: 1, slices: 100);

        Assert.InRange(_used[1], 4800, 5200);
    }

    [Fact]
    public void A_cancelled_ticket_gives_up_its_turn_or_its_place()
    {
        var scheduler = new TurnScheduler(threads: 1);
        List<int> granted = [];
        Ticket[] tickets =
        [
            .. Enumerable.Range(0, 3).Select(number => new Ticket(_accounts[0], () => granted.Add(number))),
        ];
        Array.ForEach(tickets, scheduler.Request);

        scheduler.Cancel(tickets[1]);
        scheduler.Cancel(tickets[0]);
        scheduler.Cancel(tickets[0]);
        scheduler.Request(new Ticket(_accounts[1], () => granted.Add(3)));

        Assert.Equal([0, 2], granted);
    }

    private void Start(TurnScheduler scheduler, int tenant, int programs, long cost)
    {
        for (; programs > 0; programs--)
        {
            Ticket ticket = null!;
            ticket = new Ticket(_accounts[tenant], () => _running.Enqueue((ticket, tenant, cost), _now + cost));
            _turns[ticket] = 0;
            scheduler.Request(ticket);
        }
    }

    private void Run(TurnScheduler scheduler, int threads, int slices)
    {
        for (; slices > 0; slices--)
        {
            Assert.Equal(threads, _running.Count);
            _running.TryDequeue(out (Ticket Ticket, int Tenant, long Cost) slice, out _now);
            _used[slice.Tenant] += slice.Cost;
            _turns[slice.Ticket]++;
            scheduler.Complete(slice.Ticket, TimeSpan.FromTicks(slice.Cost), wantsMore: true);
        }
    }
}
