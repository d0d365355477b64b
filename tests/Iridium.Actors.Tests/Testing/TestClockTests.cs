using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace Iridium.Actors.Tests.Testing;

/// <summary>No test here waits for anything but <see cref="IridiumTestClock.AdvanceAsync"/>.</summary>
public sealed class TestClockTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Prelude = """
        import asyncio, time
        from host import note, flaky, hang, refund
        from iridium import call, end, instance, me, schedule, send, start, watch, HostTimeout
        DAY = 86400

        """;

    private static readonly DateTimeOffset Start = new(2031, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ConcurrentQueue<string> _notes = [];
    private readonly TaskCompletionSource _hang = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IridiumTestHost _host = null!;

    private NodeServices Node => _host.Services.GetRequiredService<NodeAccessor>().Current!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Theory]
    [InlineData(
        "async def run():\n  for n in range(3):\n    await asyncio.sleep(DAY)\n    note('x')",
        "24 x,48 x,72 x"
    )]
    [InlineData("def run():\n  for n in range(3):\n    time.sleep(DAY)\n    note('x')", "24 x,48 x,72 x")]
    [InlineData("def run(): schedule(tick, every=2 * DAY)\ndef tick(): note('x')", "48 x,96 x")]
    [InlineData("def run(): schedule(tick, cron='0 9 2,4 * *')\ndef tick(): note('x')", "33 x,81 x")]
    [InlineData("def run(): flaky()", "0 failed,1 failed,3 failed,7 succeeded")]
    [InlineData("async def run(): await call(flaky)", "0 failed,1 failed,3 failed,7 succeeded")]
    [InlineData("async def run():\n  await asyncio.sleep(0.0004)\n  note('x')", "0 x")]
    public async Task Each_timer_fires_at_its_time(string source, string expected)
    {
        await StartAsync();
        await (await DeployAsync("app", source)).SendAsync("run", []);

        await AdvanceAsync(days: 4);

        Assert.Equal(expected, string.Join(',', _notes));
        Assert.Equal(Start.AddDays(4), _host.Clock.UtcNow);
    }

    [Fact]
    public async Task The_clock_stops_at_each_occurrence_of_a_deployment_that_is_active()
    {
        await StartAsync();
        await DeployAsync(
            "app",
            "from iridium import on\n@on(cron='0 9 * * *', tz='Europe/Berlin')\ndef f(e): note('x')"
        );
        IDeploymentHandle app = _host.Client.GetDeploymentHandle("app");
        await AdvanceAsync(days: 2);
        await app.SetStateAsync(DeploymentState.Paused);
        await AdvanceAsync(days: 2);
        await app.SetStateAsync(DeploymentState.Active);

        await AdvanceAsync(days: 1);

        Assert.Equal("8 x,32 x,96 x,104 x", string.Join(',', _notes));
    }

    [Fact]
    public async Task Time_passes_while_an_event_and_a_message_wait_for_a_paused_deployment()
    {
        await StartAsync();
        await DeployAsync("app", "from iridium import on\n@on('go')\ndef f(e): note('x')\ndef g(): note('x')");
        IDeploymentHandle app = _host.Client.GetDeploymentHandle("app");
        await app.SetStateAsync(DeploymentState.Paused);
        await _host.Client.PublishAsync(new IridiumEvent("go"));
        await (await DeployAsync("other", "def run(): send(instance('app').g)")).SendAsync("run", []);
        await AdvanceAsync(days: 1);

        await app.SetStateAsync(DeploymentState.Active);
        await AdvanceAsync(days: 1);

        Assert.Equal("24 x,24 x", string.Join(',', _notes));
    }

    [Fact]
    public async Task The_time_until_an_expiry_counts_from_the_end_of_a_blocking_call_also_in_a_replay()
    {
        const string Source = "def run(): instance('app', 'callee').work()\ndef work(): time.sleep(8)";
        await StartAsync();
        await _host.Client.DeployAsync(
            "app",
            new(Prelude + Source, "app.py"),
            new() { ExpireAfter = TimeSpan.FromSeconds(10) }
        );
        IProgramAdmin program = _host.Client.GetProgram("app");
        await program.SendAsync("run", []);
        await _host.Clock.AdvanceAsync(TimeSpan.FromSeconds(12));
        await PassivateAsync("app");

        await Node.Transmitter.WakeAsync(program.Id);
        await _host.Clock.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.False((await program.DescribeAsync()).HasEnded);
        await _host.Clock.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(ProgramStatus.Completed, (await program.DescribeAsync()).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_an_instance_without_a_timer_a_task_or_an_open_failure_expires(bool isPassivated)
    {
        const string Source = """
            from iridium import on
            seen = 0
            @on("go", per="subject")
            async def go(event):
                global seen
                seen += 1
                if event.subject == "timer": send(count, after=3 * DAY)
                if event.subject == "task": await asyncio.sleep(3 * DAY)
                if event.subject == "failure": raise ValueError()
            def count(): return seen
            """;
        string[] keys = ["failure", "idle", "task", "timer"];
        await StartAsync();
        await _host.Client.DeployAsync(
            "app",
            new(Prelude + Source, "app.py"),
            new() { ExpireAfter = TimeSpan.FromDays(2) }
        );
        foreach (string key in keys)
            await _host.Client.PublishAsync(new IridiumEvent("go") { Subject = key });

        Assert.Empty(await EndedAfterAsync(days: 1));
        Assert.Equal(1, await _host.Client.GetProgram("app", "idle").Call<int>("count"));
        Assert.Empty(await EndedAfterAsync(days: 1.9));
        Assert.Equal(["idle"], await EndedAfterAsync(days: 2));
        Assert.Equal(["idle", "task", "timer"], await EndedAfterAsync(days: 0.2));
        await _host.Client.GetProgram("app", "failure").DismissFailuresAsync();
        Assert.Equal(keys, await EndedAfterAsync(days: 0));
        Assert.Equal(0, await _host.Client.GetProgram("app", "idle").Call<int>("count"));

        async Task<string[]> EndedAfterAsync(double days)
        {
            await AdvanceAsync(days: 0);
            await PassivateAsync(isPassivated ? [.. keys.Select(key => $"app/{key}")] : []);
            await AdvanceAsync(days);
            return await _host
                .Client.ListProgramsAsync()
                .Where(one => one.Status == ProgramStatus.Completed)
                .Select(one => one.Id.Key)
                .ToArrayAsync();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_a_timer_causes_in_other_programs_happens_before_the_next(bool isPassivated)
    {
        await StartAsync();
        IProgramAdmin program = await DeployAsync(
            "app",
            """
            async def run():
                note(await call(instance("app", "child").work, 1))
                try:
                    async with asyncio.timeout(DAY):
                        await call(instance("app", "child").work, 30)
                except TimeoutError:
                    note("timed out")
                send(instance("app", "0").relay, 20, after=DAY)

            async def work(days):
                await asyncio.sleep(days * DAY)
                return "worked"

            def relay(hops):
                if hops:
                    send(instance("app", str(hops)).relay, hops - 1)
                else:
                    note("relayed")
            """
        );
        await program.SendAsync("run", []);

        for (int step = 0; step < 8; step++)
        {
            await AdvanceAsync(days: 0.5);
            if (isPassivated)
                await PassivateAsync("app", "app/child");
        }

        Assert.Equal(["24 worked", "48 timed out", "72 relayed"], _notes);
    }

    [Fact]
    public async Task A_child_whose_end_takes_time_is_awaited_and_its_watcher_is_told()
    {
        await StartAsync();
        const string Child = """
            async def work():
                try:
                    await asyncio.sleep(9 * DAY)
                finally:
                    await asyncio.sleep(2)
                    note("cleaned up")
            """;
        IProgramAdmin program = await DeployAsync(
            "app",
            """
            import child
            async def run():
                started = start(child)
                watch(started, note_end)
                send(started.work)
                await asyncio.sleep(DAY)
                end(started)
                note("ended")

            def note_end():
                note("watched")
            """,
            ("child", Prelude + Child)
        );

        // The second child starts after retention has removed the first.
        for (int round = 0; round < 2; round++)
        {
            await program.SendAsync("run", []);
            await AdvanceAsync(days: 10);
        }

        Assert.Equal(["24 cleaned up", "24 ended", "24 watched", "264 cleaned up", "264 ended", "264 watched"], _notes);
    }

    [Fact]
    public async Task A_call_that_the_test_has_only_begun_waits_for_a_year()
    {
        await StartAsync();
        IProgramAdmin program = await DeployAsync(
            "app",
            """
            async def run(waits):
                for n in range(waits):
                    await asyncio.sleep(365 // waits * DAY)
                    note("x")
                return waits
            """
        );
        foreach (int waits in (int[])[1, 12, 365])
        {
            long began = Stopwatch.GetTimestamp();
            TimeSpan used = Environment.CpuUsage.TotalTime;
            Task<int> result = program.Call<int>("run", waits);
            _notes.Clear();

            await AdvanceAsync(days: 365);

            output.WriteLine(
                $"A year of {waits} waits: {Stopwatch.GetElapsedTime(began).TotalMilliseconds:0} ms, "
                    + $"and {(Environment.CpuUsage.TotalTime - used).TotalMilliseconds:0} ms of the process's CPU time"
            );
            Assert.Equal(waits, _notes.Count);
            Assert.Equal(waits, await result);
        }
    }

    [Fact]
    public async Task An_approval_takes_effect_and_another_expires()
    {
        await StartAsync();
        await DeployAsync("app", "def run():\n  try: refund()\n  except HostTimeout: note('expired')");
        await _host.Client.GetProgram("app", "a").SendAsync("run", []);
        await _host.Client.GetProgram("app", "b").SendAsync("run", []);
        await AdvanceAsync(days: 1);
        PendingCall pending = (await _host.Client.PendingCalls.WaitAsync("app/a")).Single();
        await PassivateAsync("app/a", "app/b");

        await _host.Client.PendingCalls.CompleteAsync(pending.Id);
        await AdvanceAsync(days: 400);

        Assert.Equal(["24 refunded", $"{(pending.ExpiresAt - Start).TotalHours:0} expired"], _notes);
    }

    [Theory]
    [InlineData("def run(): hang()", "'app' waits for the host function host.hang(), which has not returned.")]
    [InlineData("async def run(): await call(hang)", "the host function host.hang()")]
    public async Task A_host_function_that_never_returns_is_named(string source, string expected)
    {
        await StartAsync();
        IProgramAdmin program = await DeployAsync("app", source);
        await program.SendAsync("run", []);
        await TestNode.Until(() => !_notes.IsEmpty);
        _host.Clock.RestTimeout = TimeSpan.FromMilliseconds(200);

        // On a starved machine, the time can be up before the program has been asked.
        await TestNode.Until(async () =>
            (await Assert.ThrowsAsync<TimeoutException>(() => AdvanceAsync(days: 1))).Message.Contains(expected)
        );

        Assert.Equal(Start, _host.Clock.UtcNow);
        _hang.SetResult();
        _host.Clock.RestTimeout = TestNode.Patience;
        await AdvanceAsync(days: 1);
    }

    [Fact]
    public async Task A_schedule_that_a_limit_holds_back_continues_although_the_clock_stands_still()
    {
        await StartAsync();
        IProgramAdmin program = await DeployAsync(
            "app",
            "def run(): schedule(tick, every=DAY)\ndef tick():\n  note('x')\n  for n in range(20_000): pass"
        );
        await program.Call("run");
        await _host
            .Services.GetRequiredService<IIridiumTenants>()
            .SetLimitsAsync(ProgramId.DefaultTenant, new TenantLimits { MaxFuelPerSecond = 1_000_000 });
        Node.Tenants[ProgramId.DefaultTenant].FuelRate!.Spend(1_200_000);

        await AdvanceAsync(days: 2);

        Assert.Equal(["24 x", "48 x"], _notes);
    }

    [Fact]
    public async Task Retention_follows_the_clock_but_spares_the_blobs_of_a_deploy_in_progress()
    {
        await StartAsync();
        IProgramAdmin program = await DeployAsync("app", "def run(): send(stop, after=DAY)\ndef stop(): end(me())");
        await program.Call("run");
        await AdvanceAsync(days: 2);
        await PassivateAsync("app");
        ProgramStore store = Node.Session.Store!;
        byte[] image = [1, 2, 3];
        await store.Blobs.PutAllAsync(
            [image.AsMemory()],
            new BlobOwner(ProgramId.DefaultTenant, "next"),
            long.MaxValue
        );
        Assert.NotNull(await store.FindProgramAsync(program.Id));

        await AdvanceAsync(days: 7);

        Assert.Null(await store.FindProgramAsync(program.Id));
        Assert.Equal(image, await store.Blobs.GetAsync(ProgramId.DefaultTenant, new BlobHash(Template.HashOf(image))));
    }

    [Fact]
    public async Task A_member_of_a_cluster_keeps_its_lease_for_ten_years()
    {
        await StartAsync(services =>
            services.AddAkka("test", akka =>
                akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
                    .WithRemoting("127.0.0.1", 0)
                    .WithClustering()
                    .WithStoreMembership()
                    .WithIridium()
            )
        );
        await _host.Services.GetRequiredService<IIridiumCluster>().WaitUntilReadyAsync();
        await (await DeployAsync("app", "def run(): schedule(tick, cron='0 0 1 1 *')\ndef tick(): note('x')")).Call(
            "run"
        );

        await AdvanceAsync(days: 3653);
        await Node.Session.RefreshAsync();

        Assert.Equal(10, _notes.Count);
        Assert.True(Node.Session.HasLease);
        Assert.True(Node.Membership.View.IsUp);
    }

    private async Task StartAsync(Action<IServiceCollection>? more = null)
    {
        _host = await IridiumTestHost.StartAsync(
            services =>
            {
                services
                    .AddIridium(options => options.Limits.CallTimeout = TestNode.Patience)
                    .AddHostFunctions(AddFunctions);
                more?.Invoke(services);
            },
            Start
        );
        _host.Clock.RestTimeout = TestNode.Patience;
    }

    private void AddFunctions(HostFunctions functions)
    {
        var retry = new RetryPolicy
        {
            MaxAttempts = 4,
            InitialDelay = TimeSpan.FromHours(1),
            MaxDelay = TimeSpan.FromDays(1),
        };
        functions
            .Add("note", (string text) => Note(text))
            .Add("refund", () => Note("refunded"), new HostFunctionOptions { RequiresApproval = true })
            .Add("flaky", Flaky, new HostFunctionOptions { Retry = retry })
            .Add("hang", Hang);

        void Flaky()
        {
            bool fails = _notes.Count < 3;
            Note(fails ? "failed" : "succeeded");
            if (fails)
                throw new IOException("down");
        }

        Task Hang()
        {
            Note("hangs");
            return _hang.Task;
        }
    }

    private void Note(string text) => _notes.Enqueue($"{(_host.Clock.UtcNow - Start).TotalHours:0} {text}");

    private Task AdvanceAsync(double days) => _host.Clock.AdvanceAsync(TimeSpan.FromDays(days));

    private async Task<IProgramAdmin> DeployAsync(string name, string source, params (string, string)[] modules)
    {
        await _host.Client.DeployAsync(name, TestNode.Source(Prelude + source, $"{name}.py", modules));
        return _host.Client.GetProgram(name);
    }

    private async Task PassivateAsync(params string[] names)
    {
        foreach (string name in names)
        {
            var release = new Engine.Protocol.Release(name);
            await Node.Transmitter.SendToNodeAsync(
                Node.Alias,
                ProgramId.DefaultTenant,
                release,
                TestNode.Patience,
                default
            );
        }
    }
}
