using Iridium.Actors.Engine.Workers;

namespace Iridium.Actors.Tests.Workers;

/// <summary>The queue for workers, with simulated tenants in virtual time.</summary>
[Trait("Category", "Core")]
public sealed class WorkerPolicyTests
{
    private const long Turn = WorkerPolicy.TurnMilliseconds;

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(1, 25)];

    [Theory, MemberData(nameof(Seeds))]
    public void Short_work_takes_one_start_for_each_tenant(int seed)
    {
        var node = new Node(seed);
        Tenant[] tenants = node.Add(40, () => new() { Work = node.Random.Next(1, 3000) });

        node.RunUntil(() => tenants.All(one => one.Work <= 0));

        Assert.All(tenants, one => Assert.Equal(1, one.Starts));
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Every_tenant_gets_turns_beside_others_that_are_busy_pinned_or_slow_to_leave(int seed)
    {
        var node = new Node(seed);
        node.Add(node.Random.Next(8), () => new() { Work = long.MaxValue, IsPinned = true });
        Tenant[] busy = node.Add(12, () => new() { Work = long.MaxValue, TimeToLeave = node.Random.Next(15_000) });

        node.RunUntil(() => busy.All(one => one.Starts >= 3));
    }

    [Fact]
    public void An_idle_worker_makes_room_before_a_busy_one()
    {
        WorkerState[] workers = [Running(usedAt: Turn), Running(usedAt: 2), Running(usedAt: 1), new()];

        Assert.Equal([workers[2]], new WorkerPolicy(3, 1 << 30, 2).Decide(workers, Turn));
    }

    [Theory, InlineData(true, 0), InlineData(false, 1)]
    public void A_start_lasts_while_the_worker_computes_its_first_answers(bool isComputing, int starts)
    {
        var fresh = new WorkerState { IsComputing = isComputing };
        fresh.Enter(WorkerPhase.Running, 0);

        Assert.Equal(starts, new WorkerPolicy(256, 1 << 30, maxStarts: 1).Decide([fresh, new()], now: 1).Count);
    }

    [Fact]
    public void Native_workers_hold_up_no_start_and_more_of_them_fit()
    {
        WorkerState[] fresh = [Running(0), Running(0), Running(0)];
        foreach (WorkerState worker in fresh)
            (worker.IsNative, worker.IsComputing, worker.Served) = (true, true, 0);
        var next = new WorkerState();
        var policy = new WorkerPolicy(256, 2 * WorkerPolicy.MinBytes, maxStarts: 1);

        Assert.Equal([next], policy.Decide([.. fresh, next], now: 1));
    }

    /// <param name="kinds">The queue, with <c>n</c> for a native worker and <c>m</c> for a managed one.</param>
    /// <param name="started">The same, with capitals for those that start.</param>
    [Theory]
    [InlineData("nnnnnnnnn", 256, "NNNNNNNNn")]
    [InlineData("mmmnmn", 256, "MMmNmN")]
    [InlineData("mmmnn", 4, "MMmNn")]
    public void A_native_start_passes_managed_ones_and_leaves_room_for_them(string kinds, int room, string started)
    {
        WorkerState[] queue = [.. kinds.Select(kind => new WorkerState { IsNative = kind == 'n' })];

        new WorkerPolicy(room, 1 << 30, maxStarts: 2).Decide(queue, now: 1);

        Assert.Equal(started.Select(char.IsUpper), queue.Select(one => one.Phase == WorkerPhase.Starting));
    }

    [Fact]
    public void On_a_full_node_idle_workers_make_room_for_a_native_start_that_passes_a_managed_one()
    {
        var starting = new WorkerState();
        starting.Enter(WorkerPhase.Starting, 0);
        var native = new WorkerState { IsNative = true };
        List<WorkerState> workers = [Running(1), Running(2), Running(3), starting, new(), native];
        var policy = new WorkerPolicy(4, 1 << 30, maxStarts: 1);

        workers.RemoveAll(policy.Decide(workers, now: 1000).Contains);

        Assert.Equal([native], policy.Decide(workers, now: 1000));
    }

    [Fact]
    public void The_queue_does_not_wait_for_a_worker_that_is_slow_to_leave()
    {
        var slow = new WorkerState();
        slow.Enter(WorkerPhase.Leaving, 0);
        WorkerState[] workers = [slow, Running(usedAt: 1), new()];
        var policy = new WorkerPolicy(2, 1 << 30, maxStarts: 2);

        Assert.Empty(policy.Decide(workers, Turn - 1));
        Assert.Equal([workers[1]], policy.Decide(workers, Turn));
    }

    [Fact]
    public void When_workers_outgrow_the_memory_a_large_one_leaves()
    {
        WorkerState[] workers = [Running(1, 200), Running(2, 200), Running(3, 200), Running(Turn, 500)];

        Assert.Equal([workers[3]], new WorkerPolicy(256, 1 << 30, 2).Decide(workers, Turn));
    }

    private static WorkerState Running(long usedAt, long mebibytes = 0)
    {
        var worker = new WorkerState
        {
            UsedAt = usedAt,
            Bytes = mebibytes << 20,
            Served = Turn,
        };
        worker.Enter(WorkerPhase.Running, 0);
        return worker;
    }

    private sealed class Tenant
    {
        /// <summary>The milliseconds for which it still needs a worker.</summary>
        public long Work { get; set; }

        public long? ArrivesAt { get; set; }

        public long TimeToLeave { get; init; }

        public bool IsPinned { get; init; }

        public int Starts { get; set; }

        public WorkerState? Worker { get; set; }
    }

    /// <summary>A node with random limits, which checks each decision of its policy.</summary>
    private sealed class Node
    {
        private const int Tick = 200;

        private readonly List<Tenant> _tenants = [];
        private readonly WorkerPolicy _policy;
        private readonly int _room;
        private readonly int _cores;
        private readonly int _slowdown;
        private long _now;

        public Node(int seed)
        {
            Random = new Random(seed);
            (int byCount, int byMemory) = (Random.Next(1, 8), Random.Next(2, 8));
            _room = Math.Min(byCount, byMemory);
            _cores = Random.Next(1, 5);
            _slowdown = Random.Next(1, 6);
            _policy = new WorkerPolicy(byCount, byMemory * WorkerPolicy.MinBytes, _cores);
        }

        public Random Random { get; }

        public Tenant[] Add(int count, Func<Tenant> create)
        {
            Tenant[] added = [.. Enumerable.Range(0, count).Select(_ => create())];
            foreach (Tenant tenant in added)
                tenant.ArrivesAt ??= Random.Next(10_000);
            _tenants.AddRange(added);
            return added;
        }

        public void RunUntil(Func<bool> isDone)
        {
            for (; !isDone(); _now += Tick)
            {
                Assert.True(_now < TimeSpan.MillisecondsPerHour, "A tenant waits for ever.");
                _tenants.ForEach(Advance);
                Decide([.. _tenants.Select(one => one.Worker).OfType<WorkerState>()]);
            }
        }

        private void Decide(WorkerState[] workers)
        {
            Dictionary<WorkerState, long> since = workers.ToDictionary(one => one, one => one.Since);
            foreach (WorkerState changed in _policy.Decide(workers, _now))
            {
                Tenant tenant = _tenants.Single(one => one.Worker == changed);
                if (changed.Phase == WorkerPhase.Leaving)
                {
                    Assert.False(tenant.IsPinned);
                    Assert.True(tenant.Work <= 0 || _now - since[changed] >= Turn, "It has not had its turn.");
                    continue;
                }
                tenant.Starts++;
                Assert.DoesNotContain(workers, one => one.Phase == WorkerPhase.Waiting && one.Since < since[changed]);
            }
            Assert.InRange(workers.Count(one => one.Phase == WorkerPhase.Starting), 0, _cores);
            Assert.InRange(workers.Count(one => one is { Phase: not WorkerPhase.Waiting, IsPinned: false }), 0, _room);
        }

        private void Advance(Tenant tenant)
        {
            switch (tenant.Worker)
            {
                case null when tenant.Work > 0 && _now >= tenant.ArrivesAt:
                    tenant.Worker = new WorkerState { IsPinned = tenant.IsPinned };
                    tenant.Worker.Enter(WorkerPhase.Waiting, _now);
                    break;
                case { Phase: WorkerPhase.Starting } when Random.Next(4) == 0:
                    tenant.Worker.Enter(WorkerPhase.Running, _now);
                    break;
                case { Phase: WorkerPhase.Running }:
                    tenant.Work -= Tick / _slowdown;
                    tenant.Worker.Served += Tick / _slowdown;
                    tenant.Worker.IsComputing = tenant.Work > 0;
                    break;
                case { Phase: WorkerPhase.Leaving } when _now - tenant.Worker.Since >= tenant.TimeToLeave:
                    tenant.Worker = null;
                    break;
            }
            if (tenant.Work > 0)
                tenant.Worker?.UsedAt = _now;
        }
    }
}
