using System.Text.Json;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>
/// Deployments, instances and calls on one node without a cluster.
/// </summary>
public sealed class ServiceTests : IDisposable
{
    private readonly TestStore _store = new();

    public interface ICounter
    {
        Task<long> AddAsync(long number, CancellationToken cancellationToken = default);

        Task Fail();
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task An_instance_is_created_by_its_first_call_and_has_its_own_state()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("counter", Sources.Counter);
        string[] keys = ["ada", "a/b/c", "ä ?#%:", new string('é', 128), ""];

        foreach (string key in keys)
            Assert.Equal(
                key.Length + 1,
                await tenant.Client.GetProgram("counter", key).Call<int>("add", key.Length + 1)
            );
        Assert.Equal(10, await tenant.Client.GetProxy<ICounter>("counter", "ada").AddAsync(6));

        List<ProgramDescription> listed = await tenant.Client.ListProgramsAsync().ToListAsync();
        Assert.Equal(keys.Order(StringComparer.Ordinal), listed.Select(one => one.Id.Key));
        Assert.All(listed, one =>
            Assert.Equal((ProgramStatus.Idle, "local", 1, true), (one.Status, one.Node, one.Version, one.IsDurable))
        );
        Assert.Equal(
            new ProgramVariable("total", "10") { Type = "int" },
            Assert.Single(await tenant.Client.GetProgram("counter", "ada").GetVariablesAsync())
        );
    }

    [Fact]
    public async Task A_flood_of_calls_runs_once_each_and_in_order()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Limits.MaxQueuedCalls, options.Limits.MaxPendingCalls) = (50, 500)
        );
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);

        int[] totals = await Task.WhenAll(Enumerable.Range(0, 3000).Select(_ => counter.Call<int>("add", 1)).ToArray());

        Assert.Equal(Enumerable.Range(1, 3000), totals);
    }

    [Fact]
    public async Task What_a_function_does_wrong_is_a_python_exception_and_the_program_continues()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Vm.MaxCallFuel, options.Vm.MaxHeapBytes) = (500_000, 1 << 20)
        );
        ProgramHandle program = await node.DeployAsync(
            "counter",
            $"{Sources.Counter}\ndef spin():\n    while True: pass\ndef grow():\n    add(100)\n"
                + $"    return 'x' * 5_000_000"
        );
        await program.Call("add", 1);

        var raised = await Assert.ThrowsAsync<UncaughtException>(() => program.Call("fail"));
        Assert.Equal(
            ("KeyError", true),
            (raised.Type, raised.Traceback.Contains("counter.py:10", StringComparison.Ordinal))
        );
        Assert.Equal("Fuel", (await Assert.ThrowsAsync<LimitException>(() => program.Call("spin"))).Limit);
        Assert.Equal("Memory", (await Assert.ThrowsAsync<LimitException>(() => program.Call("grow"))).Limit);

        Assert.Equal(2, await program.Call<int>("add", 1));
        Assert.Equal(
            (2, "grow"),
            (await program.DescribeAsync()) is var described
                ? (described.Failures, described.LastFailure!.Function)
                : default
        );
    }

    [Theory]
    [
        InlineData("sys.exit()"),
        InlineData("sys.exit(3)"),
        InlineData("sys.exit('fatal')"),
        InlineData("raise SystemExit")
    ]
    public async Task An_exit_is_a_failure_and_never_the_result_of_an_earlier_call(string statement)
    {
        string source = $"import sys\ndef secret(): return 'card'\ndef stop(): {statement}";
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("vault", source);
        PythonProgram embedded = PythonScript.Compile(source).Start();

        for (int round = 0; round < 2; round++)
        {
            Assert.Equal(("card", "card"), (await program.Call<string>("secret"), embedded.Call<string>("secret")));
            Assert.Equal("SystemExit", (await Assert.ThrowsAsync<UncaughtException>(() => program.Call("stop"))).Type);
            Assert.Equal("SystemExit", Assert.Throws<UncaughtException>(() => embedded.Call<string>("stop")).Type);
        }
        await tenant.Client.DeployAsync(
            "early",
            TestNode.Source("import sys\nsys.exit(1)", "early.py"),
            new DeployOptions { SkipPlan = true }
        );
        await Assert.ThrowsAsync<UncaughtException>(() => tenant.Client.GetProgram("early").StartAsync());
    }

    [Theory]
    [InlineData("charge"), InlineData("sqrt"), InlineData("_own"), InlineData("total"), InlineData("nothing")]
    public async Task Only_the_functions_that_a_program_defines_can_be_called(string function)
    {
        bool wasCharged = false;
        await using TestTenant tenant = await TestTenant.CreateAsync(host =>
            host.Add("charge", () => wasCharged = true)
        );
        ProgramHandle program = await tenant.DeployAsync(
            "counter",
            $"from host import charge\nfrom math import sqrt\n{Sources.Counter}\ndef pay(): charge()"
        );

        var missing = await Assert.ThrowsAsync<MissingFunctionException>(() => program.Call(function));

        Assert.False(wasCharged);
        if (function == "charge")
            Assert.Contains("add, echo, fail, pay", missing.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_timeout_ends_the_wait_and_not_the_call(bool hasKey)
    {
        var mailed = new TaskCompletionSource();
        await using TestTenant tenant = await TestTenant.CreateAsync(host => host.Add("mail", () => mailed.Task));
        ProgramHandle program = await tenant.DeployAsync(
            "payment",
            """
            from host import mail
            steps = []
            def pay(cents):
                try:
                    steps.append(cents)
                    mail()
                    steps.append("invoice")
                finally:
                    steps.append("finally")
                return len(steps)
            def status(): return steps
            """
        );
        await program.StartAsync();
        var impatient = new CallOptions
        {
            Timeout = TimeSpan.FromMilliseconds(50),
            IdempotencyKey = hasKey ? "order 17" : null,
        };

        var running = await Assert.ThrowsAsync<CallTimeoutException>(() =>
            program.CallAsync<int>("pay", [5], impatient)
        );
        var queued = await Assert.ThrowsAsync<CallTimeoutException>(() =>
            program.CallAsync<int>("pay", [6], impatient with { IdempotencyKey = null })
        );
        Assert.Contains($"{queued.CallId}", queued.Message, StringComparison.Ordinal);
        Assert.Contains("outcome is unknown", queued.Message, StringComparison.Ordinal);
        Assert.False(await tenant.Client.IsCompletedAsync(queued.CallId));
        mailed.SetResult();

        Assert.Equal(6, await tenant.Client.GetResultAsync<int>(CallId.Parse($"{queued.CallId}")));
        if (hasKey)
            Assert.Equal(3, await program.CallAsync<int>("pay", [5], impatient with { Timeout = null }));
        Assert.Equal(
            """[5,"invoice","finally",6,"invoice","finally"]""",
            (await program.Call<JsonElement>("status")).GetRawText()
        );
        Assert.Equal(3, await tenant.Client.GetResultAsync<int>(running.CallId));
    }

    [Fact]
    public async Task A_call_that_fails_after_its_caller_has_timed_out_is_logged_and_shown()
    {
        var mailed = new TaskCompletionSource();
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("mail", () => mailed.Task))
        );
        ProgramHandle program = await node.DeployAsync(
            "payment",
            "from host import mail\ndef pay():\n    mail()\n    raise ValueError('declined')\ndef ping(): pass"
        );
        await program.StartAsync();
        await Assert.ThrowsAsync<CallTimeoutException>(() =>
            program.CallAsync<int>("pay", [], new CallOptions { Timeout = TimeSpan.FromMilliseconds(50) })
        );
        // Requests arrive in order, so the program now knows of the timeout.
        await program.SendAsync("ping", []);
        mailed.SetResult();

        ProgramFailure failure = (
            await TestNode.Until(program, described => described.LastFailure is not null)
        ).LastFailure!;
        Assert.Equal(("pay", "ValueError"), (failure.Function, failure.Type));
        Assert.Contains(node.Log, line => line.Contains("pay() with ValueError", StringComparison.Ordinal));
        Assert.DoesNotContain(node.Log, line => line.Contains("declined", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_idempotency_key_stands_for_one_request_until_it_expires()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: time);
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        var once = new CallOptions { IdempotencyKey = "order 17" };

        Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => counter.CallAsync<int>("add", [5], once))),
            total => Assert.Equal(5, total)
        );
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => counter.CallAsync<int>("add", [6], once));
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => counter.SendAsync("echo", [5], once));
        Assert.Equal(5, await node.Client.GetResultAsync<int>(await counter.SendAsync("add", [5], once)));
        await counter.Call("add", 0);

        time.Advance(TimeSpan.FromHours(25));
        await TestNode.Until(async () => await counter.CallAsync<int>("add", [5], once) == 10);
    }

    [Fact]
    public async Task A_decimal_keeps_its_digits()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("prices", "def times(price, count): return price * count");

        Assert.Equal("3.30", $"{await program.Call<decimal>("times", 1.10m, 3)}");
        Assert.Equal(12345678901234567.89m, await program.Call<decimal>("times", 12345678901234567.89m, 1));
    }

    [Fact]
    public async Task A_program_that_ends_itself_returns_its_result_and_keeps_its_name_until_it_is_deleted()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync(
            "counter",
            $"from iridium import end, me\n{Sources.Counter}\ndef close():\n    end(me())\n    return total"
        );
        await program.Call("add", 4);

        Assert.Equal(4, await program.Call<int>("close"));
        Assert.Equal(ProgramStatus.Completed, (await program.WaitForExitAsync()).Status);
        await Assert.ThrowsAsync<ProgramEndedException>(() => program.Call("add", 1));

        Assert.True(await program.DeleteAsync());
        Assert.False(await program.DeleteAsync());
        Assert.Equal(1, await program.Call<int>("add", 1));
    }

    [Fact]
    public async Task Failed_top_level_code_releases_the_name()
    {
        int attempts = 0;
        await using TestTenant tenant = await TestTenant.CreateAsync(host => host.Add("attempt", () => ++attempts));
        ProgramHandle program = await tenant.DeployAsync(
            "counter",
            $"from host import attempt\nassert attempt() > 2, 'not yet'\n{Sources.Counter}"
        );

        Assert.Equal("AssertionError", (await Assert.ThrowsAsync<UncaughtException>(() => program.StartAsync())).Type);
        await Assert.ThrowsAsync<UncaughtException>(() => program.Call("add", 1));

        Assert.Equal(1, await program.Call<int>("add", 1));
    }

    [Fact]
    public async Task Terminating_or_deleting_a_program_fails_the_calls_that_wait_and_does_not_run_them_again()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("slow", "import time\ndef nap(): time.sleep(3600)");
        (ProgramHandle terminated, ProgramHandle deleted) = (
            tenant.Client.GetProgram("slow", "a"),
            tenant.Client.GetProgram("slow", "b")
        );
        Task[] calls = [terminated.Call("nap"), terminated.Call("nap"), deleted.Call("nap"), deleted.Call("nap")];
        await Task.WhenAll(terminated.SendAsync("nap", []), deleted.SendAsync("nap", []));

        await terminated.TerminateAsync();
        await deleted.DeleteAsync();

        foreach (Task call in calls)
            await Assert.ThrowsAsync<ProgramEndedException>(() => call);
        await Assert.ThrowsAsync<ProgramEndedException>(() => terminated.TerminateAsync());
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => deleted.DescribeAsync());
    }

    [Fact]
    public async Task Deploying_the_same_source_changes_nothing_and_invalid_source_is_rejected()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();

        Assert.True((await tenant.Client.DeployAsync("counter", TestNode.Source(Sources.Counter, "counter.py"))).IsNew);
        Assert.False(
            (await tenant.Client.DeployAsync("counter", TestNode.Source(Sources.Counter, "counter.py"))).IsNew
        );
        await Assert.ThrowsAsync<InvalidScriptException>(() => tenant.DeployAsync("broken", "def ("));

        await tenant.Client.GetProgram("counter", "ada").Call("add", 1);
        Assert.True(await tenant.Client.DeleteDeploymentAsync("counter"));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            tenant.Client.GetProgram("counter", "ada").Call("add", 1)
        );
        Assert.Equal(0, await (await tenant.DeployAsync("counter", "def add(number): return 0")).Call<int>("add", 1));
    }

    [Fact]
    public async Task Invalid_input_is_rejected_at_the_door()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Limits.MaxPayloadBytes = 1000
        );
        ProgramHandle counter = await node.DeployAsync("counter", $"{Sources.Counter}\ndef large(): return 'x' * 2000");
        IridiumClient client = node.Client;

        foreach (string? key in new[] { null, ".", "..", "a\nb", "\0", new string('é', 129), "\uD800" })
            Assert.ThrowsAny<ArgumentException>(() => client.GetProgram("counter", key!));
        foreach (string? name in new[] { null, "", "a/b" })
            Assert.ThrowsAny<ArgumentException>(() => client.GetProgram(name!));
        foreach (string? tenant in new[] { null, "", "a:b" })
            Assert.ThrowsAny<ArgumentException>(() => client.ForTenant(tenant!));
        await Assert.ThrowsAsync<ArgumentNullException>(() => counter.CallAsync<int>(null!, []));
        await Assert.ThrowsAsync<ArgumentNullException>(() => counter.CallAsync<int>("add", null!));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            counter.CallAsync<int>("add", [1], new CallOptions { Timeout = TimeSpan.Zero })
        );
        await Assert.ThrowsAsync<ProgramRejectedException>(() =>
            client.SpawnAsync(new ProgramImage("x", new byte[] { 1, 2, 3 }))
        );
        await Assert.ThrowsAsync<CallNotFoundException>(() =>
            client.GetResultAsync<int>(new CallId("counter", "nonsense"))
        );
        Assert.Contains(
            "max-payload-bytes",
            (
                await Assert.ThrowsAsync<PayloadTooLargeException>(() => counter.Call("echo", new string('x', 2000)))
            ).Message,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<UncaughtException>(() => counter.Call("large"));

        Assert.Equal(1, await counter.Call<int>("add", 1));
    }

    [Fact]
    public async Task Named_programs_need_a_store_and_never_fall_back_to_memory()
    {
        await using TestNode node = await TestNode.StartAsync(store: null);

        await Assert.ThrowsAsync<StoreUnavailableException>(() => node.DeployAsync("counter", Sources.Counter));
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            node.SpawnAsync("pass", new SpawnOptions { Name = "durable" })
        );
        await Assert.ThrowsAsync<StoreUnavailableException>(() => node.Client.GetProgram("counter").Call("add", 1));

        Assert.Equal("2\n", await (await node.SpawnAsync("print(1 + 1)")).OutputAsync());
    }

    [Fact]
    public async Task A_program_can_use_much_of_the_library_and_its_secrets_are_its_own()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync(
            "tokens",
            """
            import asyncio, calendar, csv, decimal, hmac, logging, re, secrets, statistics, uuid, zoneinfo
            from iridium import info
            async def make():
                await asyncio.sleep(0)
                return [info().key, secrets.token_hex(), str(uuid.uuid4()), str(statistics.mean([1, 2]))]
            """
        );

        string[][] made = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(key => tenant.Client.GetProgram("tokens", $"{key}").Call<string[]>("make"))
        );

        Assert.Equal(["0", "1", "2", "3", "4"], made.Select(one => one[0]));
        Assert.Equal(10, made.SelectMany(one => one[1..3]).Distinct().Count());
    }
}
