using System.Collections.Concurrent;
using Iridium.Actors.Engine.Workers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Workers;

/// <summary>A node with more active tenants than workers.</summary>
public sealed class WorkerQueueTests
{
    /// <remarks>Each worker must answer within one turn, which it cannot if other suites take its CPU time.</remarks>
    [Fact]
    [Trait("Category", "Long")]
    public async Task Tenants_wait_for_a_worker_and_each_needs_one_start()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Isolation.MaxWorkers = 1);
        List<ProgramHandle> counters = [];
        foreach (string tenant in (string[])["a", "b", "c"])
            counters.Add(await node.DeployIsolatedAsync("counter", Sources.Counter, tenant));
        ConcurrentQueue<int> workersAtStart = [];
        node.Services.Workers.Intercept = (_, answers) =>
        {
            workersAtStart.Enqueue(node.Services.Workers.Describe().Length);
            return answers;
        };

        int[] totals = await Task.WhenAll(counters.Select(counter => counter.Call<int>("add", 1)));

        Assert.Equal([1, 1, 1], totals);
        Assert.Equal([1, 1, 1], workersAtStart);
    }

    [Fact]
    public async Task A_request_that_is_cancelled_while_it_waits_leaves_the_queue()
    {
        var options = new IsolationOptions { MaxWorkers = 1 };
        using var pool = new WorkerPool(options, new(), 1 << 30, NullLogger.Instance, NodeEnvironment.Default);
        List<Worker> started = [];
        pool.SetSupervisor(start => started.Add(start.Worker));
        var first = new WorkerKey(IsolationKind.Dedicated, "a", WorkerRole.Tools, 1 << 20, 1 << 20);
        _ = pool.ProbeAsync(first);
        using var patience = new CancellationTokenSource();
        var request = new Examine(Blob.Of(new byte[1]));
        Task second = pool.AskAsync<Examined>(first with { Owner = "b" }, "b", request, _ => { }, patience.Token);
        Assert.Single(started);

        await patience.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second.WaitAsync(TestNode.Patience));
        started[0].End("the test has ended it");
        options.KeepsSpare = false;
        pool.Maintain();
        Assert.Single(started);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_clock_of_a_program_is_not_behind_after_a_wait_for_its_worker()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        const string Source = "import time\ndef now(): return round(time.time() * 1000)";
        ProgramHandle clock = await node.DeployIsolatedAsync("clock", Source);
        long readyAt = 0;
        node.Tamper(
            (_, answer) =>
            {
                if (answer.Response is WorkerReady)
                    readyAt = node.Services.Clock.Now.ToUnixTimeMilliseconds();
                return WorkerNode.Encode(answer);
            }
        );

        Assert.InRange(await clock.Call<long>("now"), readyAt, long.MaxValue);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_host_function_that_calls_a_waiting_tenant_returns_and_runs_once()
    {
        ProgramHandle counter = null!;
        WorkerPool pool = null!;
        int runs = 0;
        await using TestNode node = await WorkerNode.StartAsync(
            options => (options.Isolation.MaxWorkers, options.Limits.HostCallTimeout) = (1, TestNode.Patience),
            iridium => iridium.AddHostFunctions(host => host.Add("other.add", AddAsync))
        );
        pool = node.Services.Workers;
        counter = await node.DeployIsolatedAsync("counter", Sources.Counter, "callee");
        ProgramHandle caller = await node.DeployIsolatedAsync("caller", "import other\ndef run(): return other.add()");

        Assert.Equal(1, await caller.Call<int>("run"));
        Assert.Equal(1, runs);

        async Task<int> AddAsync()
        {
            Interlocked.Increment(ref runs);
            int total = await counter.Call<int>("add", 1);
            // One of the two workers must go, and it must not be the one that waits for this function.
            await TestNode.Until(() => pool.Describe().Length == 1);
            return total;
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_backlog_of_slow_host_calls_does_not_keep_an_evicted_worker()
    {
        const string Source = """
            import asyncio, desk
            from iridium import call
            async def run():
                await asyncio.gather(*[call(desk.hang) for _ in range(500)], return_exceptions=True)
            """;
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestNode node = await WorkerNode.StartAsync(
            options => (options.Isolation.MaxWorkers, options.Limits.HostCallTimeout) = (1, TimeSpan.FromSeconds(1)),
            iridium => iridium.AddHostFunctions(host => host.Add("desk.hang", HangAsync))
        );
        await node.Tenants.SetLimitsAsync(WorkerNode.Tenant, new TenantLimits { MaxConcurrentHostCalls = 1 });
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter, "quiet");
        await (await node.DeployIsolatedAsync("slow", Source)).SendAsync("run", []);
        await entered.Task.WaitAsync(TestNode.Patience);
        int evicted = node.WorkerOf()!.ProcessId;

        Assert.Equal(1, await counter.Call<int>("add", 1));

        await TestNode.Until(() => !WorkerNode.IsAlive(evicted));

        Task HangAsync(CancellationToken cancellationToken)
        {
            entered.TrySetResult();
            return new TaskCompletionSource().Task.WaitAsync(cancellationToken);
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_tenant_that_is_always_busy_makes_room_and_continues_without_repeating_a_host_call()
    {
        const string Source = """
            import desk, kv
            def run():
                while desk.note(kv.add("count", 1)): pass
            """;
        ConcurrentQueue<int> notes = [];
        var served = new TaskCompletionSource();
        await using TestNode node = await WorkerNode.StartAsync(
            options => (options.Isolation.MaxWorkers, options.Modules.Kv) = (1, true),
            iridium => iridium.AddHostFunctions(host => host.Add("desk.note", Note))
        );
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter, "quiet");
        Task busy = (await node.DeployIsolatedAsync("busy", Source)).Call("run");
        await TestNode.Until(() => !notes.IsEmpty);
        int evicted = node.WorkerOf()!.ProcessId;

        Assert.Equal(1, await counter.Call<int>("add", 1));
        await TestNode.Until(() => !WorkerNode.IsAlive(evicted));
        served.SetResult();
        await busy;

        Assert.Equal(Enumerable.Range(1, notes.Count), notes);

        bool Note(int count)
        {
            notes.Enqueue(count);
            return !served.Task.IsCompleted;
        }
    }
}
