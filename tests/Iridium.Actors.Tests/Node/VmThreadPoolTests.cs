using System.Collections.Concurrent;
using Iridium.Actors.Node;
using Iridium.Vm.Execution;
using Microsoft.Extensions.DependencyInjection;
using static Iridium.Actors.Node.TurnScheduler;

namespace Iridium.Actors.Tests.Node;

/// <summary>
/// Work that cannot be interrupted holds its own thread, not one of the node's. Here such work lasts until the test
/// ends it.
/// </summary>
public sealed class VmThreadPoolTests : IDisposable
{
    private readonly TurnScheduler _turns = new(threads: 1);
    private readonly BlockingCollection<Slice> _started = [];
    private readonly BlockingCollection<Slice> _proceeding = [];
    private readonly ManualResetEventSlim _testEnded = new();
    private readonly VmThreadPool _pool;
    private int _granted;

    public VmThreadPoolTests() => _pool = new VmThreadPool(threads: 1, _turns, hasWatchdog: false);

    public void Dispose()
    {
        _testEnded.Set();
        _pool.Dispose();
    }

    [Fact]
    public void A_long_running_slice_gives_up_its_thread_and_its_turn_and_its_thread_ends_with_it()
    {
        Request(new Account(), programs: 3);
        Slice first = NextStarted();
        _pool.Inspect();
        Assert.Equal(1, _granted);

        _pool.Inspect();
        Slice second = NextStarted();
        first.End.Set();

        Assert.True(first.Thread!.Join(TestNode.Patience));
        Assert.Equal(2, _granted);
        second.End.Set();
        Assert.Same(second.Thread, NextStarted().Thread);
    }

    [Fact]
    public void Each_tenant_leaves_long_running_threads_for_the_next_and_every_tenant_gets_one() =>
        Assert.Equal(
            [4, 3, 3, 2, 1, 1, 1, 1, 1, 1],
            Enumerable.Range(0, 10).Select(_ => Saturate(new Account()).Length)
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Forty_tenants_in_long_work_hold_up_no_other_and_only_sixteen_proceed_at_once(bool isShutDown)
    {
        List<Slice> slices = [];
        for (int tenant = 0; tenant < 40; tenant++)
        {
            _turns.Request(new Slice(this, new Account()) { IsLongWork = true }.Ticket);
            slices.Add(NextStarted());
            _pool.Inspect();
            _pool.Inspect();
        }
        Request(new Account(), programs: 1);
        NextStarted().End.Set();
        if (isShutDown)
            _pool.Dispose();

        List<Slice> proceeding = [.. Enumerable.Range(0, 16).Select(_ => Next(_proceeding))];
        await TestNode.Until(() => _turns.Permits.Waiting == 24);
        for (int waiting = 23; waiting >= 0; waiting--)
        {
            Assert.Empty(_proceeding);
            proceeding[^16].End.Set();
            proceeding.Add(Next(_proceeding));
            Assert.Equal(waiting, _turns.Permits.Waiting);
        }
        Assert.Equal(slices.ToHashSet(), proceeding.ToHashSet());
    }

    [Fact]
    public async Task On_a_node_without_a_free_permit_long_work_waits_and_short_calls_do_not()
    {
        const string Source = """
            rows = []
            def repeat(): return len(b'x' * 8_000_000)
            def grow():
                for _ in range(30_000): rows.append([0])
            def count(): return len(rows)
            """;
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location, configure: options =>
            options.Vm.Threads = 1
        );
        IProgramHandle[] programs = await Task.WhenAll(
            Enumerable.Range(0, 24).Select(tenant => node.DeployAsync("busy", Source, tenant: $"t{tenant}"))
        );
        (IProgramHandle other, IProgramHandle large, IProgramHandle growing) = (programs[0], programs[1], programs[2]);
        await large.Call("grow");
        LongWorkPermits permits = node.Services.Turns.Permits;
        LongWorkPermits.Account[] holders =
        [
            .. Enumerable.Range(0, permits.Count).Select(_ => new LongWorkPermits.Account()),
        ];
        foreach (LongWorkPermits.Account holder in holders)
            permits.Request(holder, () => { });
        await TestNode.Until(() => permits.Waiting == 0);

        Task<int>[] natives = [.. programs[3..].Select(program => program.Call<int>("repeat"))];
        Task<int> copy = large.QueryAsync<int>("count()");
        Task measurement = growing.Call("grow");
        try
        {
            await TestNode.Until(() => permits.Waiting == natives.Length + 2);
            Assert.Equal(0, await other.Call<int>("count"));
            Assert.DoesNotContain(natives.Append(copy), call => call.IsCompleted);
        }
        finally
        {
            foreach (LongWorkPermits.Account holder in holders)
                permits.Release(holder, TimeSpan.Zero);
        }

        Assert.All(await Task.WhenAll(natives), length => Assert.Equal(8_000_000, length));
        Assert.Equal(30_000, await copy);
        await measurement;
    }

    [Fact]
    public void A_tenant_at_its_share_starts_no_slice_until_one_has_ended()
    {
        var tenant = new Account();
        Slice[] slices = Saturate(tenant);
        Assert.False(_turns.MayRunNow(new Ticket(tenant, () => { })));

        slices[0].End.Set();

        NextStarted();
        Assert.Equal(slices.Length + 1, Volatile.Read(ref _granted));
    }

    /// <summary>A snapshot follows a slice, so the program may already have been granted its next turn.</summary>
    [Fact]
    public void A_turn_that_is_granted_to_a_long_running_program_counts_only_once_it_can_be_used()
    {
        Ticket[] tickets = [.. Enumerable.Range(0, 3).Select(_ => new Ticket(new Account(), () => _granted++))];
        _turns.BeginLongRunning(tickets[0]);
        Array.ForEach(tickets, _turns.Request);
        Assert.Equal(2, _granted);

        _turns.EndLongRunning(tickets[0]);
        _turns.Complete(tickets[1], TimeSpan.Zero);
        Assert.Equal(2, _granted);
        _turns.Complete(tickets[0], TimeSpan.Zero);
        Assert.Equal(3, _granted);
    }

    [Fact]
    public async Task A_node_serves_calls_while_more_programs_are_stuck_than_it_has_threads()
    {
        using var store = new TestStore();
        var sink = new StuckSink(_testEnded);
        await using TestNode node = await TestNode.StartAsync(
            store.Location,
            configure: options => options.Vm.Threads = 1,
            build: iridium => iridium.Services.AddSingleton<IProgramOutputSink>(sink)
        );
        IProgramHandle other = await node.DeployAsync(
            "sum",
            "def total():\n    result = 0\n    for n in range(100_000): result += n\n    return result",
            tenant: "other"
        );
        await node.DeployAsync("stuck", "def go(): print('stuck')", tenant: "hostile");
        try
        {
            for (int key = 0; key < 3; key++)
            {
                _ = node.Client.ForTenant("hostile").GetProgram("stuck", $"{key}").Call("go");
                Assert.True(await sink.Entered.WaitAsync(TestNode.Patience));
            }

            Assert.Equal(4_999_950_000, await other.CallAsync<long>("total", []));
        }
        finally
        {
            _testEnded.Set();
        }
    }

    /// <summary>Starts slices of a tenant and lets each become long-running, until it gets no further turn.</summary>
    private Slice[] Saturate(Account tenant)
    {
        List<Slice> slices = [];
        int before = _granted;
        Request(tenant, programs: 6);
        while (_granted > before + slices.Count)
        {
            slices.Add(NextStarted());
            _pool.Inspect();
            _pool.Inspect();
        }
        return [.. slices];
    }

    private void Request(Account tenant, int programs)
    {
        for (; programs > 0; programs--)
            _turns.Request(new Slice(this, tenant).Ticket);
    }

    private Slice NextStarted() => Next(_started);

    private static Slice Next(BlockingCollection<Slice> slices) =>
        slices.TryTake(out Slice? slice, TestNode.Patience) ? slice : throw new TimeoutException("No slice started.");

    private sealed class Slice : IThreadPoolWorkItem
    {
        private readonly VmThreadPoolTests _test;

        public Slice(VmThreadPoolTests test, Account tenant)
        {
            _test = test;
            Ticket = new Ticket(tenant, () =>
            {
                Interlocked.Increment(ref test._granted);
                test._pool.Enqueue(this);
            });
        }

        public Ticket Ticket { get; }

        public bool IsLongWork { get; init; }

        public ManualResetEventSlim End { get; } = new();

        public Thread? Thread { get; private set; }

        public void Execute()
        {
            VmThreadPool.RunsFor(Ticket);
            Thread = Thread.CurrentThread;
            _test._started.Add(this);
            if (IsLongWork)
            {
                // The VM announces one operation many times.
                LongWork.Starting?.Invoke();
                LongWork.Starting?.Invoke();
                _test._proceeding.Add(this);
            }
            WaitHandle.WaitAny([End.WaitHandle, _test._testEnded.WaitHandle]);
            _test._turns.Complete(Ticket, TimeSpan.Zero);
        }
    }

    /// <summary>A sink runs on the program's thread.</summary>
    private sealed class StuckSink(ManualResetEventSlim released) : IProgramOutputSink
    {
        public SemaphoreSlim Entered { get; } = new(0);

        public void Write(ProgramId program, OutputChunk chunk)
        {
            Entered.Release();
            released.Wait();
        }
    }
}
