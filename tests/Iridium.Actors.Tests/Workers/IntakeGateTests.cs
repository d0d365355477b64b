using Iridium.Actors.Engine.Workers;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Workers;

/// <summary>Under overload, handling goes before accepting more.</summary>
public sealed class IntakeGateTests
{
    private const int Places = 4;

    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<WorkerKey> _running = [];
    private readonly IntakeGate _gate;

    public IntakeGateTests()
    {
        _gate = new IntakeGate(Places, _running.Contains, _time);
        _gate.Update(waitingWorkers: Places);
    }

    [Fact]
    public async Task Each_start_lets_one_tenant_in_and_a_flood_passes_no_other_tenant()
    {
        Task<IDisposable?>[] flood = [.. Enumerable.Range(0, 100).Select(_ => EnterAsync("flood"))];
        Task<IDisposable?>[] inTurn = [flood[0], EnterAsync("a"), EnterAsync("b"), flood[1]];

        foreach ((int index, Task<IDisposable?> next) in inTurn.Index())
        {
            _gate.Update(Places - 1);
            _gate.Update(Places - 1);
            Assert.Equal(101 - index, _gate.Waiting);
            using IDisposable? place = await next.WaitAsync(TestNode.Patience);
            _gate.Update(Places);
        }
    }

    [Fact]
    public async Task Events_that_start_no_worker_pass_their_places_on()
    {
        Task<IDisposable?>[] all = [.. Enumerable.Range(0, 20).Select(tenant => EnterAsync($"t{tenant}"))];

        _gate.Update(Places - 1);

        foreach (Task<IDisposable?> next in all)
            (await next.WaitAsync(TestNode.Patience))!.Dispose();
    }

    [Fact]
    public async Task A_tenant_waits_only_until_it_has_a_worker()
    {
        Task[] waiting = [EnterAsync("cold"), EnterAsync("acme"), EnterAsync("acme")];

        _running.Add(KeyOf("acme"));
        _gate.Update(Places);

        await Task.WhenAll(waiting[1..]).WaitAsync(TestNode.Patience);
        Assert.True(EnterAsync("acme").IsCompleted);
        Assert.Equal(1, _gate.Waiting);
    }

    [Fact]
    public async Task An_event_is_accepted_in_the_end_although_no_worker_starts_unless_its_publisher_has_left()
    {
        using var patience = new CancellationTokenSource();
        Task left = _gate.EnterAsync(KeyOf("a"), patience.Token).AsTask();
        Task patient = EnterAsync("b");

        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left.WaitAsync(TestNode.Patience));
        Assert.Equal(1, _gate.Waiting);
        _time.Advance(IntakeGate.MaxWait);

        await patient.WaitAsync(TestNode.Patience);
        Assert.Equal(0, _gate.Waiting);
    }

    [Fact]
    public async Task A_node_stores_a_cold_tenants_event_when_its_queue_of_workers_has_become_short()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Isolation.MaxWorkers = 1);
        await node.Tenants.SetIsolationAsync("cold", TenantIsolation.Dedicated);
        IridiumClient cold = node.Client.ForTenant("cold");
        WorkerPool pool = node.Services.Workers;
        var user = new BusyUser();
        List<Worker> queued =
        [
            .. Enumerable.Range(0, 64 * Environment.ProcessorCount).Select(one => pool.Acquire(KeyOf($"t{one}"), user)),
        ];

        Task publishing = cold.PublishAsync(new IridiumEvent("paid", null));
        await TestNode.Until(() => pool.Intake.Waiting == 1 || publishing.IsCompleted);
        await node.Client.PublishAsync(new IridiumEvent("paid", null));
        Assert.False(await cold.ListEventsAsync().AnyAsync());

        queued.ForEach(worker => pool.Release(worker, user));
        await publishing.WaitAsync(TestNode.Patience);
        Assert.True(await cold.ListEventsAsync().AnyAsync());
    }

    private static WorkerKey KeyOf(string tenant) =>
        new(IsolationKind.Dedicated, tenant, WorkerRole.Programs, HeapBytes: 256 << 20, MaxFrameBytes: 1 << 20);

    private Task<IDisposable?> EnterAsync(string tenant) =>
        _gate.EnterAsync(KeyOf(tenant), CancellationToken.None).AsTask();

    private sealed class BusyUser : IWorkerUser
    {
        public bool IsPinned => false;

        public bool NeedsJit => false;

        public bool IsBusy => true;

        public void OnReady() { }

        public void Evict() { }

        public void OnLost(WorkerLost lost) { }
    }
}
