using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Operations;

/// <summary>Undeployed source is compiled, called on copies and tested, and a version says who deployed it.</summary>
public sealed class DraftTests : IDisposable
{
    private const string Counter = """
        from iridium import call, instance, send
        total = 0
        def add(number: int):
            global total
            total += number * 1
            print("added")
            return total
        async def pay():
            send(instance("audit").note, "paying")
            return await call(instance("bank").charge, total)
        def spin():
            while True: pass
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_call_runs_on_a_copy_that_has_the_state_of_the_instance_and_the_code_of_the_draft()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle counter = await tenant.DeployAsync("counter", Counter);
        await counter.Call("add", 5);

        DraftResult copy = await TryAsync(tenant, Counter.Replace("* 1", "* 10"), "", "add", "[2]");
        DraftResult created = await TryAsync(tenant, Counter.Replace("* 1", "* 10"), "new", "add", "[2]");

        Assert.Equal(("25", "added\n", false), (copy.Result, copy.Output, copy.IsNewInstance));
        Assert.Contains(new DraftVariable("total", "5", "25"), copy.Variables);
        Assert.Equal(("20", true), (created.Result, created.IsNewInstance));
        Assert.Equal(6, await counter.Call<int>("add", 1));
        Assert.Equal(1, await tenant.Client.CountProgramsAsync());
    }

    [Fact]
    public async Task A_handler_gets_an_event_whose_data_is_the_argument()
    {
        const string Rules = """
            from iridium import on
            @on("ticket.*", per="subject")
            async def follow(event): return event.type, event.subject, event.data.customer.name
            @on("webhook.shop")
            def hook(event): return event.data.json()["id"]
            """;
        await using TestTenant tenant = await TestTenant.CreateAsync();

        DraftResult followed = await TryAsync(tenant, Rules, "t-7", "follow", """[{"customer": {"name": "Ada"}}]""");
        DraftResult hooked = await TryAsync(tenant, Rules, "", "hook", """[{"id": 7}]""");
        var missing = await Assert.ThrowsAsync<ArgumentException>(() => TryAsync(tenant, Rules, "", "follow"));

        Assert.Equal((null, "('ticket.example', 't-7', 'Ada')"), (followed.Error, followed.Result));
        Assert.Equal((null, "7"), (hooked.Error, hooked.Result));
        Assert.Contains("the event's data", missing.Message);
    }

    [Fact]
    public async Task A_copy_reports_its_requests_and_failures_and_delivers_nothing()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.SetLimitsAsync(new TenantLimits { MaxFuelPerCall = 1_000_000 });
        await tenant.DeployAsync("audit", "def note(text): pass");
        await (await tenant.DeployAsync("counter", Counter)).Call("add", 5);

        DraftResult waiting = await TryAsync(tenant, Counter, "", "pay");
        DraftResult failed = await TryAsync(tenant, Counter.Replace("* 1", "// 0"), "", "add", "[1]");

        Assert.Equal<string>(["audit.note('paying')", "bank.charge(5)"], waiting.Requests);
        Assert.Equal((null, null), (waiting.Result, waiting.Error));
        Assert.Contains("ZeroDivisionError", failed.Error);
        Assert.Contains("number // 0", failed.Traceback);
        Assert.Contains("1,000,000", (await TryAsync(tenant, Counter, "", "spin")).Error);
        Assert.Contains("ValueError", (await TryAsync(tenant, $"{Counter}\nint('x')", "", "pay")).Traceback);
        Assert.Contains("ValueError", (await TryAsync(tenant, $"{Counter}\nint('x')", "new", "pay")).Error);
        await Assert.ThrowsAsync<ArgumentMismatchException>(() => TryAsync(tenant, Counter, "", "add", "[\"two\"]"));
        await Assert.ThrowsAsync<InvalidScriptException>(() => TryAsync(tenant, "def", "", "add"));
        Assert.Equal(1, await tenant.Client.CountProgramsAsync());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Tests_run_in_a_worker_in_virtual_time_and_are_charged_to_the_tenant()
    {
        const string Tests = """
            import time, counter
            def test_adds(): assert counter.add(2) == 2
            def test_wrong(): assert counter.add(2) == 3
            def test_endless(): counter.spin()
            """;
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Isolation.Default = "dedicated"
        );
        await node.Tenants.SetLimitsAsync(ProgramId.DefaultTenant, new TenantLimits { MaxFuelPerCall = 20_000_000 });
        ProgramSource source = TestNode.Source(
            Counter,
            "counter.py",
            ("test_counter", Tests),
            ("test_broken", "def test_x(:"),
            ("test_sleep", "import time\ndef test_a_day(): time.sleep(86400)")
        );

        IReadOnlyList<TestOutcome> outcomes = await node.Client.GetDeploymentHandle("counter").RunTestsAsync(source);

        Assert.Equal(
            [
                ("test_broken.py", false),
                ("test_counter.py::test_adds", true),
                ("test_counter.py::test_wrong", false),
                ("test_counter.py::test_endless", false),
                ("test_sleep.py::test_a_day", true),
            ],
            outcomes.Select(outcome => (outcome.Name, outcome.HasPassed))
        );
        Assert.Contains("2 == 3", outcomes[2].Traceback);
        Assert.InRange((await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel, 20_000_000, long.MaxValue);
    }

    [Fact]
    public async Task A_call_has_its_result_although_its_usage_cannot_be_recorded()
    {
        var faults = new FaultyStore();
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            faults.Install(iridium, _store.Location)
        );
        faults.Before = operation => operation.Name == "usage" ? FaultyStore.Refuse(operation) : Task.CompletedTask;

        DraftResult tried = await TryAsync(node, Counter, "new", "add", "[2]");

        Assert.Equal("2", tried.Result);
        Assert.Contains(faults.Operations, operation => operation.Name == "usage");
    }

    [Fact]
    public async Task A_module_that_the_node_lacks_is_reported_in_a_function_that_only_callers_use()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        var source = new ProgramSource("def pay():\n    import payments\n    payments.charge(1)", "shop.py");

        CompilationResult result = await tenant.Client.GetDeploymentHandle("shop").CompileAsync(source);

        Assert.Equal((2, "No module named 'payments'"), (Assert.Single(result.Errors).Line, result.Errors[0].Message));
    }

    [Fact]
    public async Task Each_version_keeps_its_own_author_and_note()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        DeploymentHandle rates = tenant.Client.GetDeploymentHandle("rates");
        await DeployAsync("VAT = 19", new DeployOptions());
        await DeployAsync("VAT = 20", new DeployOptions { Author = "ada", Note = "New law" });
        await DeployAsync("VAT = 20", new DeployOptions { Author = "alan", Note = "The same source" });
        await rates.RollbackAsync(new DeployOptions { Author = "grace" });

        Assert.Equal(
            [(null, null), ("ada", "New law"), ("grace", null)],
            (await rates.ListVersionsAsync()).Select(version => (version.Author, version.Note))
        );
        await Assert.ThrowsAsync<ArgumentException>(() => DeployAsync("VAT = 1", new DeployOptions { Note = "a\nb" }));

        Task DeployAsync(string text, DeployOptions options) =>
            tenant.Client.DeployAsync("rates", new ProgramSource(text, "rates.py"), options);
    }

    private static Task<DraftResult> TryAsync(
        ITestTenant tenant,
        string source,
        string key,
        string function,
        string arguments = "[]"
    ) =>
        tenant
            .Client.GetDeploymentHandle("counter")
            .TryCallAsync(TestNode.Source(source, "counter.py"), key, function, JsonElement.Parse(arguments));
}
