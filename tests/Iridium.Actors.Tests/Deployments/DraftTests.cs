using System.Text.Json;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>Undeployed source is compiled, run and tested, and a version says who deployed it.</summary>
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

        IReadOnlyList<TestOutcome> outcomes = await node
            .Client.GetDeploymentHandle("counter")
            .GetRunner(source)
            .RunTestsAsync();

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
    public async Task A_run_has_its_result_although_its_usage_cannot_be_recorded()
    {
        var faults = new FaultyStore();
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            faults.Install(iridium, _store.Location)
        );
        faults.Before = operation => operation.Name == "usage" ? FaultyStore.Refuse(operation) : Task.CompletedTask;

        ProgramSource draft = TestNode.Source(
            "from iridium import on\n@on('a')\ndef show(event): print(event.data)",
            "a.py"
        );

        EventTrial tried = await node
            .Client.GetDeploymentHandle("a")
            .GetRunner(draft)
            .TryEventAsync("a", JsonElement.Parse("2"));

        Assert.Equal("2", tried.Result.Timelines[0].Draft[^1].Text);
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
}
