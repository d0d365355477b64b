using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Contracts;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Tests.Archives;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>An instance has been upgraded, and its old code can still call a function that a release changes.</summary>
public sealed class OldCodeCheckTests : IDisposable
{
    private const string Header = """
        import asyncio
        go = asyncio.Event()
        never = asyncio.Event()
        def release(): go.set()

        """;

    private const string Waiting = """
        import desk
        async def later():
            await go.wait()
            return desk.note(7, "later")
        """;

    private const string Corrected = """
        async def later():
            await go.wait()
            return "corrected"
        """;

    private const string Reported = "desk.note: the missing function breaks old code that still waits in 1 deployment";

    private static readonly Delegate Note = (int ticket, string text) => $"{ticket} {text}";

    private static readonly Delegate Count = () => 1;

    private static readonly CallOptions Keyed = new() { IdempotencyKey = "k" };

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(Waiting)]
    [InlineData("from desk import note\nasync def later():\n  await go.wait()\n  return note(7, 'later')")]
    [InlineData("async def later():\n  await go.wait()\n  import desk\n  return desk.note(7, 'later')")]
    [InlineData(
        "import desk\ndef f(): return desk.note(7, 'later')\nasync def later():\n  await go.wait()\n  return f()"
    )]
    [InlineData(
        "import desk\nasync def g(f):\n  await go.wait()\n  return f(7, 'later')\nasync def later(): return await g(desk.note)"
    )]
    public async Task Old_code_is_reported_until_it_has_finished(string source)
    {
        await using TestNode node = await StartAsync();
        ProgramHandle app = await UpgradeWhileWaitingAsync(node, source, Corrected);

        BreakingChange change = Assert.Single(await CheckAsync(node));
        Assert.Equal($"{Reported}, with 1 instance", change.Message);
        Assert.Equal(["default/app"], change.Deployments);

        await app.Call("release");
        Assert.Equal("7 later", await app.CallAsync<string>("later", [], Keyed));
        await TestNode.Until(async () => (await CheckAsync(node)).Count == 0);
    }

    [Fact]
    public async Task An_endless_loop_is_reported_only_for_the_functions_that_it_calls()
    {
        const string Loop = """
            import desk
            async def loop():
                while True:
                    await never.wait()
                    desk.count()
            async def later():
                asyncio.create_task(loop())
                await go.wait()
                return desk.note(7, "later")
            """;
        await using (TestNode first = await StartAsync())
            await BeginAsync(first, Loop);
        // With a new required parameter, the old code keeps a copy of its whole module.
        Delegate changed = (int ticket, string text, string author) => "";
        await using TestNode node = await StartAsync(changed);
        string corrected = Loop.Replace("\"later\"", "'later', 'ada'").Replace("count()", "count(); print()");
        ProgramHandle app = await UpgradeAsync(node, corrected);
        string contract = await StallTests.ContractOfAsync(changed);

        HostContractReport report = await node.Cluster.CheckHostContractAsync(contract);
        Assert.Contains("author breaks old code", Assert.Single(report.AlreadyBroken).Message);

        await app.Call("release");
        await TestNode.Until(async () => (await node.Cluster.CheckHostContractAsync(contract)).AlreadyBroken is []);
        Assert.Single((await app.DescribeAsync()).Tasks);
    }

    [Fact]
    public async Task A_retry_ends_the_report_and_a_restore_brings_it_back()
    {
        await using TestNode node = await StartAsync();
        ProgramHandle app = await UpgradeWhileWaitingAsync(node, Waiting, Corrected);
        await UpgradeAsync(node, $"{Corrected}\nadded = 1");
        Assert.StartsWith(Reported, Assert.Single(await CheckAsync(node)).Message);
        DateTimeOffset upgraded = node.Services.Clock.Now;
        await TestNode.Until(() => node.Services.Clock.Now > upgraded.AddMilliseconds(1));

        await app.RetryAsync(new RetryOptions { Waiting = true });
        Assert.Empty(await CheckAsync(node));

        await app.RestoreAsync(RestorePoint.AtTime(upgraded));
        Assert.StartsWith(Reported, Assert.Single(await CheckAsync(node)).Message);
    }

    [Fact]
    public async Task An_archive_keeps_the_report()
    {
        await using TestNode node = await StartAsync();
        await UpgradeWhileWaitingAsync(node, Waiting, Corrected);

        await node.Client.ForTenant("copy").ImportAsync(await node.Client.ExportAsync());

        Assert.Equal(["copy/app", "default/app"], Assert.Single(await CheckAsync(node)).Deployments);
    }

    [Fact]
    public async Task What_the_running_application_cannot_serve_either_does_not_fail_a_release()
    {
        await using (TestNode first = await StartAsync())
            await first.DeployAsync("app", "import desk\ndef f(): return desk.note(desk.count(), '')");
        await using TestNode node = await StartAsync((long ticket, bool text) => "");

        HostContractReport report = await node.Cluster.CheckHostContractAsync(
            await StallTests.ContractOfAsync(Note, "desk.other")
        );

        Assert.Equal("desk.count", Assert.Single(report.Changes).Function);
        Assert.Equal("desk.note", Assert.Single(report.AlreadyBroken).Function);
    }

    [Fact]
    public async Task A_program_that_new_code_starts_does_not_need_the_functions_of_its_parents_old_code()
    {
        const string Parent = $"{Corrected}\nimport worker, iridium\ndef ask(): return iridium.start(worker).answer()";
        await using (TestNode first = await StartAsync())
        {
            await BeginAsync(first, Waiting);
            await first.DeployAsync("app", Header + Parent, modules: ("worker", "def answer(): return 42"));
            await first.Client.UpgradeAsync("app");
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        Assert.Equal(42, await node.Client.GetProgram("app").Call<int>("ask"));
    }

    [Theory]
    [InlineData(ProgramStatus.Stalled)]
    [InlineData(ProgramStatus.Faulted)]
    public async Task A_program_that_cannot_run_keeps_the_versions_that_its_retry_needs(ProgramStatus status)
    {
        await using (TestNode first = await StartAsync())
        {
            await UpgradeWhileWaitingAsync(first, Waiting, Corrected);
            for (int version = 0; version < new StoreOptions().KeptVersions; version++)
                await first.DeployAsync("app", $"{Header}{Corrected}\nadded = {version}");
        }
        // A node would try the stalled program again, and find that it can run.
        await using var store = new ProgramStore(new StoreOptions { Location = _store.Location }, NullLogger.Instance);
        ProgramRecord record = (await store.FindProgramAsync(new(ProgramId.DefaultTenant, "app")))!;
        Assert.True(await store.OverwriteAsync(record, record.State with { Status = status }));

        for (int year = 0; year < 3; year++)
            await new VersionPruning(
                store.Database,
                DateTimeOffset.UtcNow.AddYears(year + 1),
                TimeSpan.Zero
            ).SweepAsync();

        Assert.NotNull(await store.Deployments.FindAsync(ProgramId.DefaultTenant, "app", version: 1));
    }

    /// <summary>Checks a release that has only <c>desk.count</c>.</summary>
    private static async Task<IReadOnlyList<BreakingChange>> CheckAsync(TestNode node) =>
        (await node.Cluster.CheckHostContractAsync(await StallTests.ContractOfAsync(Count, "desk.count"))).Changes;

    private static async Task BeginAsync(TestNode node, string source)
    {
        ProgramHandle app = await node.DeployAsync("app", Header + source);
        await app.SendAsync("later", [], Keyed);
        await TestNode.Until(app, described => described.Tasks.Length > 0);
    }

    private static async Task<ProgramHandle> UpgradeAsync(TestNode node, string source)
    {
        ProgramHandle app = await node.DeployAsync("app", Header + source);
        Assert.Equal(0, (await node.Client.UpgradeAsync("app")).Rejected);
        return app;
    }

    private static async Task<ProgramHandle> UpgradeWhileWaitingAsync(TestNode node, string source, string corrected)
    {
        await BeginAsync(node, source);
        return await UpgradeAsync(node, corrected);
    }

    private Task<TestNode> StartAsync(Delegate? note = null) =>
        TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("desk.note", note ?? Note).Add("desk.count", Count))
        );
}
