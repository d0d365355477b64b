using System.Collections.Concurrent;
using Iridium.Actors.Engine.Activations;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>Passivation, timers, restarts, and failures of the store and the host, on one node.</summary>
public sealed class DurabilityTests : IDisposable
{
    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    public void Dispose() => _store.Dispose();

    private static void Restless(IridiumOptions options) => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task Calls_that_race_with_passivation_run_once_each()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxActivePrograms = 3
        );
        await node.DeployAsync("counter", Sources.Counter);

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(async key =>
                {
                    for (int count = 1; count <= 15; count++)
                        Assert.Equal(count, await node.Client.GetProgram("counter", $"{key}").Call<int>("add", 1));
                })
        );

        Assert.InRange(node.Services.Memory.Programs, 0, 3);
        // A reading lacks the calls of a passivation whose commit is in flight. It never has one twice.
        long calls = 0;
        await TestNode.Until(async () =>
            (calls = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Calls) >= 120
        );
        Assert.Equal(120, calls);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task State_results_timers_and_output_survive_the_node(bool crashes)
    {
        CallId sent;
        await using (TestNode first = await TestNode.StartAsync(_store.Location, time: _time))
        {
            ProgramHandle counter = await first.DeployAsync("counter", Sources.Counter);
            await counter.Call("add", 1);
            sent = await counter.SendAsync("add", [10], new CallOptions { Delay = TimeSpan.FromDays(3) });
            await (await first.SpawnAsync(Sources.Till, new SpawnOptions { Name = "till" })).WriteLineAsync("5");
            if (crashes)
                await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: _time);

        Assert.Equal(2, await node.Client.GetProgram("counter").Call<int>("add", 1));
        _time.Advance(TimeSpan.FromDays(3));
        Assert.Equal(12, await node.Client.GetResultAsync<int>(sent));
        await Task.WhenAll(
            node.Client.GetProgram("till").WriteLineAsync("6"),
            node.Client.GetProgram("till").WriteLineAsync("")
        );
        Assert.Equal("5\n11\ndone\n", await node.Client.GetProgram("till").OutputAsync());
    }

    [Fact]
    public async Task An_exception_in_a_timer_is_logged_once_and_shown()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: Restless, time: _time);
        ProgramHandle daily = await node.DeployAsync(
            "daily",
            """
            from iridium import send
            def begin(): send(_tick, after=86400)
            def _tick(): raise ValueError("just\x1b once")
            def ping(): pass
            """
        );
        await (await node.DeployAsync("counter", Sources.Counter)).StartAsync();
        await daily.Call("begin");
        Assert.Equal("_tick", Assert.Single((await daily.InspectAsync()).Timers).Function);

        _time.Advance(TimeSpan.FromDays(1));
        await TestNode.Until(async () =>
            await node.Client.ListProgramsAsync(new ProgramQuery { HasFailure = true }).AnyAsync()
        );
        await TestNode.Until(daily, described => described.Node is null);
        await daily.Call("ping");

        ProgramDescription failed = Assert.Single(
            await node.Client.ListProgramsAsync(new ProgramQuery { HasFailure = true }).ToListAsync()
        );
        Assert.Equal(
            (1, "ValueError", "_tick"),
            (failed.Failures, failed.LastFailure!.Type, failed.LastFailure.Function)
        );
        Assert.Contains("daily.py:3", failed.LastFailure.Traceback, StringComparison.Ordinal);
        Assert.DoesNotContain(
            '\x1b',
            Assert.Single(node.Log, line => line.Contains("ValueError", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Passivated_programs_are_activated_ahead_of_their_timers_and_fire_on_time()
    {
        const int Count = 600;
        var fired = new ConcurrentBag<double>();
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            configure: Restless,
            build: iridium => iridium.AddHostFunctions(host => host.Add("report", (double late) => fired.Add(late))),
            time: _time
        );
        await node.DeployAsync(
            "alarm",
            """
            import time
            from host import report
            from iridium import send
            def arm(): send(fire, time.time() + 3600, after=3600)
            def fire(due): report(round(time.time() - due, 3))
            """
        );
        await Task.WhenAll(
            Enumerable.Range(0, Count).Select(key => node.Client.GetProgram("alarm", $"{key}").Call("arm"))
        );
        await TestNode.Until(() => node.Services.Memory.Programs == 0);

        _time.Advance(TimeSpan.FromSeconds(3599));
        await TestNode.Until(() =>
            _store.Scalar("SELECT COUNT(*) FROM iridium_program WHERE wake_at IS NOT NULL") == 0
        );
        Assert.Empty(fired);
        _time.Advance(TimeSpan.FromSeconds(1));

        await TestNode.Until(() => fired.Count == Count);
        Assert.All(fired, late => Assert.Equal(0, late));
    }

    [Fact]
    public async Task A_large_program_keeps_at_most_two_snapshots_and_leaves_nothing_when_it_is_deleted()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (
                options.Node.PassivateAfter,
                options.Store.MaxHistoryBytes,
                options.Store.MaxPinnedHistoryBytes,
                options.Vm.MaxCallFuel
            ) = (TimeSpan.FromMilliseconds(1), 1 << 20, 0, 3_000_000)
        );
        ProgramHandle blob = await node.DeployAsync(
            "blob",
            """
            import random
            rows = []
            def grow(): rows.append(random.randbytes(500_000))
            def spin():
                while True: pass
            """
        );
        for (int count = 0; count < 4; count++)
            await blob.Call("grow");

        // A call that exceeds a limit always commits a snapshot.
        for (int count = 0; count < 5; count++)
            await Assert.ThrowsAsync<LimitException>(() => blob.Call("spin"));
        Assert.Equal(2, _store.Count("iridium_snapshot"));

        await blob.DeleteAsync();
        await TestNode.Until(() => _store.Count("iridium_snapshot") + _store.Count("iridium_journal") == 0);
    }

    [Fact]
    public async Task Sleeps_and_the_monotonic_clock_ignore_a_clock_that_is_set_back()
    {
        const string Source =
            "import time\ndef now(): return time.monotonic()\ndef nap():\n    began = time.monotonic()\n"
            + "    time.sleep(60)\n    return round(time.monotonic() - began)";
        double before;
        await using (
            TestNode ahead = await TestNode.StartAsync(
                _store.Location,
                time: new FakeTimeProvider(_time.GetUtcNow().AddHours(2))
            )
        )
            before = await (await ahead.DeployAsync("clock", Source)).Call<double>("now");
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: _time);
        ProgramHandle clock = node.Client.GetProgram("clock");

        CallId nap = await clock.SendAsync("nap", []);
        await TestNode.Until(clock, described => described.NextWakeUp is not null);
        _time.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal(60, await node.Client.GetResultAsync<int>(nap));
        Assert.Equal(before + 60, await clock.Call<double>("now"), 3);
    }

    [Fact]
    public async Task A_timer_for_a_date_keeps_it_although_its_program_has_run_while_the_clock_was_ahead()
    {
        const string Source = """
            import datetime, time
            from iridium import send, timers
            def arm(): send(now, at=datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=40))
            def now(): return time.time()
            def due(): return timers()[0].due.timestamp()
            """;
        double due;
        await using (TestNode node = await TestNode.StartAsync(_store.Location, time: _time))
        {
            ProgramHandle clock = await node.DeployAsync("clock", Source);
            await clock.Call("arm");
            due = await clock.Call<double>("due");
        }
        var ahead = new FakeTimeProvider(_time.GetUtcNow().AddDays(30));
        await using (TestNode node = await TestNode.StartAsync(_store.Location, time: ahead))
            await node.Client.GetProgram("clock").Call("now");

        await using TestNode corrected = await TestNode.StartAsync(_store.Location, time: _time);

        Assert.Equal(due, await corrected.Client.GetProgram("clock").Call<double>("due"));
    }

    [Fact]
    public async Task A_full_store_stalls_a_program_and_nothing_is_acknowledged_until_there_is_room()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);

        _store.Fill();
        Task<int> call = counter.Call<int>("add", 1);
        await TestNode.Until(() =>
            node.Log.Count(line => line.Contains("is stalled", StringComparison.Ordinal))
            > Engine.Activations.Quarantine.MaxStrikes
        );
        await TestNode.Until(counter, described => described.Status == ProgramStatus.Stalled);
        Assert.False(call.IsCompleted);
        _store.MakeRoom();

        Assert.Equal(2, await call);
        Assert.Equal(3, await counter.Call<int>("add", 1));
    }

    /// <summary>
    /// The sink throws on the VM's thread, where a shortage of memory or a bug would.
    /// </summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_shortage_of_memory_is_never_a_result_and_never_counts_against_the_program()
    {
        var sink = new FailingSink { Failures = 2 * Engine.Activations.Quarantine.MaxStrikes };
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.Services.AddSingleton<IProgramOutputSink>(sink)
        );
        ProgramHandle ledger = await node.DeployAsync(
            "ledger",
            "booked = []\ndef book(number):\n    print(number)\n    booked.append(number)\n    return booked"
        );

        for (int number = 1; number < 8; number++)
            Assert.Equal(Enumerable.Range(1, number), await ledger.Call<int[]>("book", number));

        Assert.True(sink.Failures <= 0);
        Assert.Null((await ledger.DescribeAsync()).LastFailure);
    }

    [
        Theory,
        InlineData("UPDATE iridium_journal SET data = @bytes WHERE sequence = 2"),
        InlineData("DELETE FROM iridium_journal WHERE sequence = 2")
    ]
    [Trait("Category", "Long")]
    public async Task A_program_that_cannot_be_recovered_is_faulted_and_can_be_described_and_deleted(string corruption)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.PassivateAfter = TimeSpan.FromMilliseconds(200)
        );
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        for (int count = 0; count < 3; count++)
            await counter.Call("add", 1);
        await TestNode.Until(counter, described => described.Node is null);
        _store.Execute(corruption, [1, 2, 3, 4, 5, 6, 7, 8]);
        long entries = _store.Count("iridium_journal");

        await Assert.ThrowsAsync<ProgramFaultedException>(() => counter.Call("add", 1));
        Assert.Equal(
            "Fault",
            Assert
                .Single(
                    await node
                        .Client.ListProgramsAsync(new ProgramQuery { Status = ProgramStatus.Faulted })
                        .ToListAsync()
                )
                .LastFailure!.Type
        );
        await counter.ResumeAsync();
        await Assert.ThrowsAsync<ProgramFaultedException>(() => counter.Call("add", 1));
        Assert.Equal(entries, _store.Count("iridium_journal"));

        Assert.True(await counter.DeleteAsync());
        Assert.Equal(1, await counter.Call<int>("add", 1));
    }

    [Fact]
    public async Task A_host_call_that_was_in_flight_is_repeated_with_the_same_key_in_a_new_scope()
    {
        var billing = new Ledger();
        void Build(IIridiumBuilder iridium) => iridium.AddHostModule<Billing>("billing").Services.AddSingleton(billing);
        CallId paid;
        await using (TestNode first = await TestNode.StartAsync(_store.Location, build: Build))
        {
            paid = await (
                await first.DeployAsync(
                    "shop",
                    "import billing\ndef pay(): return [billing.charge_card(5), billing.charge_card(6)]",
                    tenant: "acme"
                )
            ).SendAsync("pay", []);
            await TestNode.Until(() => billing.Calls.Count == 1);
        }
        billing.Opened.SetResult();
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: Build);

        Assert.Equal(new[] { 5, 6 }, await node.Client.ForTenant("acme").GetResultAsync<int[]>(paid));
        List<IdempotencyKey> keys = [.. billing.Calls.Select(call => call.Key)];
        Assert.Equal([0, 0, 2], keys.Select(key => keys.IndexOf(key)));
        Assert.All(keys, key => Assert.Equal("acme", key.Tenant));
        Assert.Equal(3, billing.Calls.DistinctBy(call => call.Module).Count());
    }

    [Fact]
    public async Task The_client_can_be_used_by_a_hosted_service_that_starts_before_the_actor_system()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.Services.AddSingleton<Worker>().AddHostedService(services => services.GetRequiredService<Worker>())
        );

        Assert.Equal(7, await node.Get<Worker>().Result.Task.WaitAsync(TestNode.Patience));
    }

    private sealed class Worker(IridiumClient client) : BackgroundService
    {
        public TaskCompletionSource<int> Result { get; } = new();

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await client.DeployAsync(
                "counter",
                new ProgramSource(Sources.Counter, "counter.py"),
                cancellationToken: stoppingToken
            );
            Result.SetResult(await client.GetProgram("counter").Call<int>("add", 7));
        }
    }

    private sealed class FailingSink : IProgramOutputSink
    {
        public int Failures { get; set; }

        public void Write(ProgramId program, OutputChunk chunk)
        {
            if (Failures-- > 0)
                throw new OutOfMemoryException();
        }
    }

    private sealed class Ledger
    {
        public ConcurrentQueue<(IdempotencyKey Key, Billing Module)> Calls { get; } = [];

        public TaskCompletionSource Opened { get; } = new();
    }

    private sealed class Billing(Ledger ledger)
    {
        public async Task<int> ChargeCardAsync(int cents, IdempotencyKey key, CancellationToken cancellationToken)
        {
            ledger.Calls.Enqueue((key, this));
            await ledger.Opened.Task.WaitAsync(cancellationToken);
            return cents;
        }
    }
}
