using Akka.Actor;
using Iridium.Actors.Features.RateLimits;

namespace Iridium.Actors.Tests.RateLimits;

/// <summary>The test plays the nodes and the store, a millisecond at a time.</summary>
[Trait("Category", "Core")]
public sealed class RateLimitMachineTests : IRateLimitHost
{
    private const string Limit = "crm";

    private readonly List<(long At, Action Act)> _agenda = [];
    private readonly Dictionary<string, int> _stored = [];
    private readonly List<(long At, AskPermit Ask, string Tenant)> _starts = [];
    private readonly HashSet<AskPermit> _asked = [];
    private readonly Dictionary<AskPermit, string> _held = [];
    private readonly List<IResponse> _responses = [];
    private long[] _members = [1, 2];
    private RateLimitMachine _machine;
    private long _tickets;
    private int _peak;
    private int _lists;

    public RateLimitMachineTests() => _machine = new RateLimitMachine(term: 1, this);

    private long Time { get; set; }

    /// <summary>How long a call runs; null for ever.</summary>
    private int? Duration { get; set; } = 5;

    /// <summary>How long a tenant's program takes to wake; null if it never does.</summary>
    private Func<string, int?> WakeTime { get; set; } = _ => 10;

    private bool LosesReturns { get; set; }

    private long? SilentNode { get; set; }

    private RateLimitRules Rules { get; set; } = new([]);

    TimeSpan IRateLimitHost.Now => TimeSpan.FromMilliseconds(Time);

    long IRateLimitHost.Milliseconds => Time;

    bool IRateLimitHost.IsClockStill => false;

    RateLimitRules IRateLimitHost.Rules => Rules;

    [Fact]
    public void A_hundred_tenants_share_the_whole_rate_evenly_however_late_their_programs_wake()
    {
        var random = new Random(1);
        WakeTime = _ => random.Next(1, 400);
        Start(new() { PerSecond = 50 });

        for (int tenant = 0; tenant < 100; tenant++)
            Ask($"t{tenant}", calls: tenant == 0 ? 500 : 20);
        Run(8000);

        Assert.InRange(_starts.Count, 390, 401);
        Assert.InRange(MostInASecond(), 50, 53);
        Assert.All(_starts.Where(start => start.At > 2000).CountBy(start => start.Tenant), share =>
            Assert.InRange(share.Value, 2, 4)
        );
    }

    [Fact]
    public void A_tenant_with_one_call_does_not_wait_behind_a_backlog()
    {
        Start(new() { PerSecond = 10 });
        Ask("heavy", calls: 1000);
        Run(3000);

        Ask("light");
        Run(250);

        Assert.Contains(_starts, start => start.Tenant == "light");
    }

    [Fact]
    public void A_tenant_is_held_to_its_share_or_to_its_own_values_and_delays_no_other()
    {
        Start(
            new()
            {
                PerSecond = 50,
                PerTenant = new() { PerSecond = 5 },
            },
            ("large", new() { PerSecond = 20 })
        );

        Ask("small", calls: 100);
        Ask("large", calls: 100);
        Run(2990);

        Assert.Equal(
            [("small", 15), ("large", 60)],
            _starts.CountBy(one => one.Tenant).Select(one => (one.Key, one.Value))
        );
    }

    [Theory]
    [InlineData(20)]
    [InlineData(3000)]
    public void Slots_go_to_tenants_in_turn_although_one_wakes_faster(int duration)
    {
        Duration = duration;
        WakeTime = tenant => tenant == "fast" ? 1 : 200;
        Start(new() { Concurrency = 1 });

        Ask("fast", calls: 200);
        Ask("slow", calls: 200);
        Run(10 * duration + 2000);

        Assert.Equal(1, _peak);
        Assert.InRange(_starts.Count(start => start.Tenant == "slow"), _starts.Count / 2 - 1, _starts.Count / 2 + 1);
    }

    [Fact]
    public void Programs_that_never_wake_do_not_stop_other_tenants()
    {
        WakeTime = tenant => tenant == "stalled" ? null : 10;
        Start(new() { PerSecond = 50 });

        Ask("stalled", calls: 1000);
        Ask("healthy", calls: 1000);
        Run(5000);

        Assert.InRange(_starts.Count, 240, 251);
    }

    [Fact]
    public void A_call_that_cannot_wait_in_the_store_gets_its_turn_too()
    {
        Start(new() { PerSecond = 1 });
        Ask("named", calls: 100);

        Send(new AskPermit(Limit, 1, ++_tickets) { IsTransient = true }, "unnamed");
        Run(2000);

        Assert.Contains(_starts, start => start.Tenant == "unnamed");
    }

    [Fact]
    public void A_permit_whose_return_is_lost_ends_with_the_next_list()
    {
        LosesReturns = true;
        Start(new() { Concurrency = 1 });

        Ask("acme", calls: 3);
        Run(4000);

        Assert.Equal((3, 1), (_starts.Count, _peak));
        Assert.Equal(0, _machine.States.Limits.Single().Running);
    }

    [Theory, InlineData(false, 0), InlineData(true, 1)]
    public void A_node_that_returns_a_permit_for_its_term_is_asked_for_its_list_again(bool isOfOtherTerm, int lists)
    {
        Start(new() { PerSecond = 1 });
        _lists = 0;

        _machine.OnReturn(node: 2, ticket: 1, isOfOtherTerm);
        Run(5000);

        Assert.Equal(lists, _lists);
    }

    [Fact]
    public void A_permit_ends_with_the_lease_of_its_node_and_not_before()
    {
        Duration = null;
        Start(new() { Concurrency = 1 });
        Send(new AskPermit(Limit, 2, ++_tickets), "acme");
        Ask("acme");

        SilentNode = 2;
        Run(10_000);
        Assert.Single(_starts);
        _members = [1];
        Run(500);

        Assert.Equal(2, _starts.Count);
    }

    [Fact]
    public void A_copy_of_a_request_gets_the_same_permit()
    {
        Duration = null;
        Start(new() { Concurrency = 2 });
        var ask = new AskPermit(Limit, 1, ++_tickets);

        Send(ask, "acme");
        Send(ask, "acme");

        Assert.Equal([new PermitDecided(true, 1), new PermitDecided(true, 1)], _responses);
        Assert.Equal(1, _machine.States.Limits.Single().Running);
    }

    [Fact]
    public void A_successor_waits_for_every_list_counts_its_permits_and_has_nothing_to_spare()
    {
        Duration = null;
        Start(new() { PerSecond = 1, Concurrency = 2 });
        Send(new AskPermit(Limit, 2, ++_tickets), "acme");

        _machine = new RateLimitMachine(term: 2, this);
        SilentNode = 2;
        Run(3000);
        Ask("acme");
        Assert.IsType<Busy>(_responses[^1]);
        SilentNode = null;
        while (!_machine.IsOpen)
            Run(1);
        long openedAt = Time;
        Ask("acme", calls: 5);
        Run(5000);

        Assert.Equal(2, _starts.Count);
        Assert.Equal(openedAt + 1000, _starts[1].At);
    }

    [Fact]
    public void A_pause_holds_all_calls_and_no_burst_follows_it()
    {
        Start(new() { PerSecond = 10 });
        long pausedAt = Time;

        _machine.OnPause(Limit, TimeSpan.FromSeconds(5));
        _machine.OnPause(Limit, TimeSpan.FromSeconds(1));
        Ask("acme", calls: 30);
        Run(9000);

        Assert.Equal((30, pausedAt + 5000, 10), (_starts.Count, _starts[0].At, MostInASecond()));
    }

    [Fact]
    public void The_calls_of_a_deleted_limit_all_start()
    {
        Start(new() { PerSecond = 0.001 });
        Ask("acme", calls: 500);

        Rules = new([]);
        Run(100);

        Assert.Equal(500, _starts.Count);
    }

    [Fact]
    public void An_issuer_that_does_not_know_a_limit_takes_it_from_the_node_that_asks()
    {
        Run(10);

        for (int call = 0; call < 2; call++)
            Send(new AskPermit(Limit, 1, ++_tickets) { Declared = new() { Concurrency = 1 } }, "acme");

        Assert.Single(_starts);
    }

    void IRateLimitHost.Respond(object asker, IResponse response)
    {
        (AskPermit ask, string tenant) = ((AskPermit, string))asker;
        _responses.Add(response);
        _asked.Remove(ask);
        if (response is PermitDecided { IsGranted: false })
            After(1, () => Store(tenant));
        if (response is not PermitDecided { IsGranted: true } || !_held.TryAdd(ask, tenant))
            return;
        _starts.Add((Time, ask, tenant));
        _peak = Math.Max(_peak, _held.Count);
        After(Duration, () => End(ask));
    }

    void IRateLimitHost.ListPermits(long node) => After(1, () =>
        {
            _lists++;
            var list = new PermitList(
                [
                    .. from held in _held
                    where held.Key.Node == node
                    select new HeldPermit(Limit, held.Value, held.Key.Ticket),
                ],
                [.. _asked.Select(ask => ask.Ticket)]
            );
            _machine.OnListed(node, node == SilentNode ? null : list);
        });

    void IRateLimitHost.WakeCalls(string limit, string tenant, int count) => After(1, () =>
        {
            int calls = Math.Min(count, _stored[tenant]);
            _stored[tenant] -= calls;
            _machine.OnWoken(limit, tenant, new WokenCalls(calls, _stored[tenant] > 0));
            for (int call = 0; call < calls; call++)
                After(WakeTime(tenant), () => Send(new AskPermit(Limit, 1, ++_tickets) { IsWoken = true }, tenant));
        });

    private void Start(RateLimit limit, params (string Tenant, RateLimit Own)[] tenants)
    {
        Rules = new([
            new(Limit, null, limit),
            .. tenants.Select(one => new StoredRateLimit(Limit, one.Tenant, one.Own)),
        ]);
        Run(1100);
    }

    private void Ask(string tenant, int calls = 1)
    {
        for (int call = 0; call < calls; call++)
            Send(new AskPermit(Limit, 1, ++_tickets), tenant);
    }

    private void Send(AskPermit ask, string tenant)
    {
        _asked.Add(ask);
        _machine.OnAsk(ask, tenant, (ask, tenant));
        _machine.Continue();
    }

    private void Store(string tenant)
    {
        _stored[tenant] = _stored.GetValueOrDefault(tenant) + 1;
        _machine.OnWaiting(Limit, tenant);
    }

    private void End(AskPermit ask)
    {
        _held.Remove(ask);
        if (!LosesReturns)
            _machine.OnReturn(ask.Node, ask.Ticket);
    }

    private void After(int? milliseconds, Action act)
    {
        if (milliseconds is { } delay)
            _agenda.Add((Time + delay, act));
    }

    /// <summary>As in the actor, the machine continues only after an input, a tick, or its next turn.</summary>
    private void Run(int milliseconds)
    {
        for (long end = Time + milliseconds; Time < end; )
        {
            Time++;
            var due = _agenda.FindAll(item => item.At <= Time);
            _agenda.RemoveAll(item => item.At <= Time);
            due.ForEach(item => item.Act());
            bool isTick = Time % 250 == 1;
            if (isTick)
                _machine.OnMembers(_members);
            if (isTick || due.Count > 0 || _machine.ContinueAt <= TimeSpan.FromMilliseconds(Time))
                _machine.Continue();
        }
    }

    private int MostInASecond() =>
        _starts.Max(first => _starts.Count(start => start.At >= first.At && start.At < first.At + 1000));
}
