using System.Security.Cryptography;
using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Debugger;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>A tenant that stays within the VM's limits attacks what the node shares among tenants.</summary>
public sealed class HostileTenantTests : IDisposable
{
    private const string Hostile = "mallory";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task The_watches_of_a_migration_are_bounded_in_bytes()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("grower", "def ping(): return 1");
        await program.Call("ping");
        const string Source = """
            from iridium import me, migration, watch
            def ping(): return 1
            def gone(data): pass
            @migration
            def grow(old):
                data = b"x" * 2_000_000
                for _ in range(12): watch(me(), gone, data)
            """;

        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            tenant.DeployAsync("grower", Source)
        );

        Assert.Contains("exceed 16,777,216 bytes", Assert.Single(rejected.Plan!.Rejections).Reason);
    }

    [Fact]
    public async Task A_tenant_waits_for_no_read_of_another_tenants_watches()
    {
        var faults = new FaultyStore();
        var never = new TaskCompletionSource();
        faults.Before = operation =>
            operation.Name == nameof(Features.Events.InboxTable.ScanAsync) && !operation.Mentions("victim")
                ? never.Task
                : Task.CompletedTask;
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            faults.Install(iridium, _store.Location)
        );
        const string Source = """
            from iridium import end, instance, watch
            seen = []
            def gone(data): seen.append(len(data))
            def ping(): pass
            def arm_and_fire():
                target = instance("watcher", "target")
                target.ping()
                watch(target, gone, b"x")
                watch(target, gone, b"x" * 100_000)
                end(target)
            def sizes(): return sorted(seen)
            """;
        ProgramHandle watcher = await node.DeployAsync("watcher", Source, tenant: "victim");
        await (await node.DeployAsync("watcher", Source, tenant: Hostile)).SendAsync("arm_and_fire", []);
        await TestNode.Until(() =>
            _store.Scalar("SELECT COUNT(*) FROM iridium_inbox WHERE kind <> 'event' AND due_at IS NOT NULL") == 2
        );

        await watcher.Call("arm_and_fire");

        await TestNode.Until(async () => await watcher.Call<int[]>("sizes") is [1, 100_000]);
    }

    [Fact]
    public async Task Unnamed_scripts_cannot_fill_the_node_without_a_configured_limit()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MemoryBudgetBytes = 16 << 20
        );
        ProgramSource holder = TestNode.Source("data = b'x' * 2_200_000\ninput()", "holder.py");

        var full = await Assert.ThrowsAsync<ProgramRejectedException>(async () =>
        {
            for (int count = 0; count < 5; count++)
            {
                ProgramHandle script = await node.Client.ForTenant(Hostile).SpawnAsync(holder);
                await TestNode.Until(script, described => described.Status != ProgramStatus.Running);
            }
        });

        Assert.Contains("no room", full.Message);
        ProgramHandle victim = await node.Client.ForTenant("victim").SpawnAsync(TestNode.Source("print(1)", "a.py"));
        Assert.Equal("1\n", await victim.OutputAsync());
    }

    [Fact]
    public async Task Internal_programs_and_classes_cannot_be_addressed()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Modules.Kv = true
        );
        const string Source = """
            import kv
            from iridium import end, instance
            class Receipt:
                def __init__(self): kv.set("a", "forged")
            def write(): kv.set("a", "own")
            def read(): return kv.get("a")
            def call(): instance("iridium.kv").put("a", "forged")
            def stop(): end(instance("iridium.kv"))
            """;
        ProgramHandle program = await node.DeployAsync("app", Source, tenant: Hostile);
        await program.Call("write");
        ProgramHandle kv = node.Client.ForTenant(Hostile).GetProgram("iridium.kv");

        await Assert.ThrowsAsync<ProgramRejectedException>(() => kv.Call("put", "a", "forged"));
        await Assert.ThrowsAsync<ProgramRejectedException>(() => kv.SendAsync("put", ["a", "forged"]));
        await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            node.DeployAsync("iridium.kv", Source, tenant: "new")
        );
        await Assert.ThrowsAsync<MissingFunctionException>(() => program.Call("Receipt"));
        foreach (string function in (string[])["call", "stop"])
            Assert.Contains(
                "is reserved",
                (await Assert.ThrowsAsync<UncaughtException>(() => program.Call(function))).Message
            );

        Assert.Equal("own", await program.Call<string>("read"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("durable")]
    public async Task A_script_has_the_fuel_of_a_call_between_two_waits(string? name)
    {
        const string Source = """
            import time
            def work(count):
                for _ in range(count): pass
            for _ in range(20):
                work(5_000)
                time.sleep(0.001)
            print("waited")
            work(1_000_000)
            print("never waited")
            """;
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Vm.MaxCallFuel = 100_000
        );
        var image = TestNode.Source(Source, "script.py");

        ProgramHandle script = await node.Client.ForTenant(Hostile).SpawnAsync(image, new SpawnOptions { Name = name });
        ProgramHandle operators = await node.Client.SpawnAsync(image, new SpawnOptions { Name = name });

        Assert.Equal("waited\n", await script.OutputAsync());
        ProgramDescription failed = await TestNode.Until(script, described => described.LastFailure is not null);
        Assert.Equal(ProgramStatus.Failed, failed.Status);
        Assert.Contains("more than 100,000 fuel between two waits", failed.LastFailure!.Message);
        Assert.Equal("waited\nnever waited\n", await operators.OutputAsync());
        if (name is not null)
            await script.OpenHistoryAsync();
    }

    [Fact]
    public async Task Watches_count_toward_stored_bytes_and_stop_at_four_times_the_limit()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.Tenants.SetLimitsAsync(Hostile, new TenantLimits { MaxStoredBytes = 500_000 });
        const string Source = """
            from iridium import me, watch
            def gone(data): pass
            def arm():
                data = b"x" * 500_000
                for _ in range(10): watch(me(), gone, data)
            """;
        ProgramHandle program = await node.DeployAsync("watcher", Source, tenant: Hostile);

        var exceeded = await Assert.ThrowsAsync<UncaughtException>(() => program.Call("arm"));

        Assert.Contains("MaxStoredBytes", exceeded.Message);
        Assert.Equal(3, _store.Count("iridium_inbox"));
        Assert.InRange((await node.Tenants.GetAsync(Hostile))!.Usage.StoredBytes, 1_500_000, 2_000_000);
    }

    [Fact]
    public async Task Versions_count_toward_stored_bytes_and_stop_at_the_end_of_the_reserve()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.Tenants.SetLimitsAsync(Hostile, new TenantLimits { MaxStoredBytes = 1_000_000 });

        await Assert.ThrowsAsync<QuotaExceededException>(async () =>
        {
            for (int version = 1; version <= 20; version++)
                await node.DeployAsync(
                    "large",
                    $"text = '{RandomNumberGenerator.GetHexString(200_000)}'",
                    tenant: Hostile
                );
        });

        long stored = _store.Measure("iridium_blob");
        Assert.InRange((await node.Tenants.GetAsync(Hostile))!.Usage.StoredBytes, stored, 1_000_000 + (1 << 20));
        await node.Client.ForTenant(Hostile).DeleteDeploymentAsync("large");
        Assert.InRange((await node.Tenants.GetAsync(Hostile))!.Usage.StoredBytes, 0, 1000);
    }

    [Fact]
    public async Task A_large_result_is_billed_before_the_programs_next_checkpoint()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("echo", "def make(size): return 'x' * size");
        await program.Call("make", 1);

        await program.CallAsync<string>("make", [500_000], new CallOptions { IdempotencyKey = "large" });

        Assert.InRange((await tenant.DescribeAsync()).Usage.StoredBytes, 500_000, 700_000);
    }

    [Fact]
    public async Task A_backlog_of_programs_that_never_activate_does_not_delay_the_timers_of_another_tenant()
    {
        var faults = new FaultyStore();
        var released = new TaskCompletionSource();
        faults.Before = operation =>
            operation.Lookup is { Tenant: Hostile, Key.Length: > 0 } ? released.Task : Task.CompletedTask;
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            configure: options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(100),
            build: iridium => faults.Install(iridium, _store.Location)
        );
        await (await node.DeployAsync("sleeper", "pass", tenant: Hostile)).StartAsync();
        await (await node.DeployAsync("victim", "pass", tenant: "victim")).StartAsync();
        await TestNode.Until(() => _store.Count("iridium_program WHERE owner IS NOT NULL") == 0);

        // At 256 activations in five seconds, these would take longer than the test waits.
        _store.Execute(
            $"""
            WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 5000)
            INSERT INTO iridium_program (instance, tenant, name, origin, created_at, epoch, status, wake_at)
            SELECT n, tenant, 'sleeper/' || n, origin, created_at, 0, status, {TestStore.Time(1)}
            FROM numbers, iridium_program WHERE name = 'sleeper'
            """
        );
        _store.Execute($"UPDATE iridium_program SET wake_at = {TestStore.Time(2)} WHERE name = 'victim'");

        try
        {
            await TestNode.Until(() => _store.Count("iridium_program WHERE name = 'victim' AND wake_at IS NULL") == 1);
        }
        finally
        {
            _store.Execute("DELETE FROM iridium_program WHERE instance <= 5000");
            released.SetResult();
        }
    }

    [Fact]
    public async Task A_version_cannot_have_a_flood_of_arguments()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        var options = new DeployOptions { Arguments = [.. Enumerable.Repeat("", 490_000)] };

        await Assert.ThrowsAsync<PayloadTooLargeException>(() =>
            tenant.Client.DeployAsync("app", new ProgramSource("pass", "app.py"), options)
        );
    }

    [Fact]
    public async Task Small_unnamed_scripts_cannot_take_all_places()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxActivePrograms = 8
        );

        await Assert.ThrowsAsync<ProgramRejectedException>(async () =>
        {
            for (int count = 1; count <= 9; count++)
            {
                await node.Client.ForTenant(Hostile).SpawnAsync(TestNode.Source("input()", "waiter.py"));
                await TestNode.Until(() => node.Services.Memory.Programs == count);
            }
        });

        ProgramHandle victim = await node.Client.ForTenant("victim").SpawnAsync(TestNode.Source("print(1)", "a.py"));
        Assert.Equal("1\n", await victim.OutputAsync());
    }

    [Fact]
    public async Task Ended_scripts_do_not_push_out_those_of_another_tenant()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxEndedScripts = 2
        );
        IridiumClient hostile = node.Client.ForTenant(Hostile);
        await (await node.SpawnAsync("pass")).WaitForExitAsync();

        for (int count = 0; count < 4; count++)
            await (await hostile.SpawnAsync(new ProgramSource("pass", "script.py"))).WaitForExitAsync();
        await TestNode.Until(async () => (await hostile.ListScriptsAsync()).Scripts.Length <= 2);

        Assert.Single((await node.Client.ListScriptsAsync()).Scripts);
    }

    [Fact]
    public async Task A_host_function_that_was_abandoned_counts_until_it_returns()
    {
        var released = new TaskCompletionSource();
        int running = 0;
        await using TestTenant tenant = await TestTenant.CreateAsync(host => host.Add("slow", () =>
            {
                Interlocked.Increment(ref running);
                return released.Task;
            }));
        await tenant.SetLimitsAsync(new TenantLimits { MaxConcurrentHostCalls = 2 });
        const string Source = """
            import asyncio
            from host import slow
            from iridium import call
            async def flood():
                for _ in range(10):
                    try: await asyncio.wait_for(call(slow), 0.05)
                    except TimeoutError: pass
            """;

        await (await tenant.DeployAsync("app", Source)).Call("flood");

        Assert.InRange(running, 0, 2);
        released.SetResult();
    }

    [Fact]
    public async Task A_host_function_has_no_slot_while_it_waits_for_a_program_of_its_tenant()
    {
        IridiumClient? client = null;
        await using TestTenant tenant = await TestTenant.CreateAsync(host =>
            host.Add("one", () => 1).Add("both", async () => (await Task.WhenAll(AskAsync("a"), AskAsync("b"))).Sum())
        );
        client = tenant.Client;
        await tenant.SetLimitsAsync(new TenantLimits { MaxConcurrentHostCalls = 1 });
        ProgramHandle app = await tenant.DeployAsync(
            "app",
            "import host\ndef outer(): return host.both() + host.one()\ndef inner(): return host.one()"
        );

        Assert.Equal(3, await app.Call<int>("outer"));

        Task<int> AskAsync(string key) =>
            client!.GetProgram("app", key).CallAsync<int>("inner", [], new() { Timeout = TimeSpan.FromSeconds(20) });
    }

    [Fact]
    public async Task A_forged_history_does_not_get_the_code_of_another_tenant()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await (await node.DeployAsync("app", "pin = 1234", tenant: "victim")).StartAsync();
        await (await node.DeployAsync("app", "pass", tenant: Hostile)).StartAsync();
        ProgramStore store = await node.Services.Session.GetAsync();
        ProgramRecord victim = (await store.FindProgramAsync(new ProgramId("victim", "app")))!;
        ProgramRecord hostile = (await store.FindProgramAsync(new ProgramId(Hostile, "app")))!;
        var snapshot = new ProgramSnapshot { Identity = new Identity { Template = victim.Origin.Template.Hex } };
        var forged = new StoredHistory([new StoredEntry(1, default, snapshot.ToByteArray())], []);

        await Assert.ThrowsAsync<InvalidDataException>(() =>
            new HistoryLoader(node.Services, hostile).AddCodeAsync(forged)
        );
    }
}
