using System.Collections.Concurrent;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Failures;

public sealed class HealthEventTests : EventTest
{
    private const string App = """
        def first(): raise KeyError("private")
        def second(): raise ValueError()
        def ping(): pass
        async def later(): second()
        async def detach(): import asyncio; asyncio.create_task(later())

        """;

    private const string Watcher = """
        @on("iridium.*", per="subject")
        def watch(event): note(f"{event.subject} {event.type} {event.data.get('exception')}")
        @on("*")
        @on("ir*")
        def everything(event): note("wrong")
        """;

    private ProgramStore Store => Host.Services.Session.Store!;

    [Fact]
    public async Task A_group_reports_its_first_open_failure_and_a_deployment_the_end_of_its_last()
    {
        await StartNodeAsync();
        ProgramHandle seen = await DeployAsync("app", App + Watcher);
        await DeployAsync("pager", Watcher);
        await RunsAsync(RunStatus.Succeeded, 1);
        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => seen.Call("first"));
        await seen.Call("ping");
        Assert.Empty(await SweepAsync());

        ProgramHandle a = await FailAsync("a", "first");
        ProgramHandle b = await FailAsync("b", "first");
        // No redelivery can start a task anew, so the end of its program closes its failure.
        ProgramHandle c = await FailAsync("c", "detach");
        await a.DismissFailuresAsync();
        await c.TerminateAsync();
        Assert.Equal("failing failing", await SweepAsync());
        await FailAsync("a", "second");
        await b.DeleteAsync();
        Assert.Equal("failing failing failing", await SweepAsync());
        await DeployAsync("app", App.Replace("raise ValueError()", "pass") + Watcher);
        await a.RetryAsync();

        Assert.Equal("failing failing failing recovered", await SweepAsync());
        await NotesAsync(
            "pager iridium.deployment.enabled None",
            "app iridium.deployment.failing KeyError",
            "app iridium.deployment.failing ValueError",
            "app iridium.deployment.failing ValueError",
            "app iridium.deployment.recovered None"
        );
        Assert.Equal(5, Database.Count("iridium_run WHERE event IS NOT NULL"));
        Assert.Equal(0, Database.Count("iridium_inbox WHERE kind = 'health'"));
    }

    [Fact]
    public async Task A_first_deploy_and_the_end_of_being_disabled_are_reported_to_other_deployments()
    {
        await DeployAsync("pager", Watcher);
        await DeployAsync("app", App + Watcher);
        await NotesAsync("app iridium.deployment.enabled None");

        await DeployAsync("app", App);
        DeploymentState[] states =
        [
            DeploymentState.Paused,
            DeploymentState.Active,
            DeploymentState.Disabled,
            DeploymentState.Disabled,
        ];
        foreach (DeploymentState state in states)
            await Client.GetDeploymentHandle("app").SetStateAsync(state);
        Assert.Equal(["pager", "app"], await EnabledAsync());
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);

        Assert.Equal(["pager", "app", "app"], await EnabledAsync());
        await NotesAsync("app iridium.deployment.enabled None");

        ValueTask<string[]> EnabledAsync() =>
            Client.ListEventsAsync(new() { Type = HealthEvent.Enabled }).Select(one => one.Subject!).ToArrayAsync();
    }

    [Fact]
    public async Task The_runs_of_enabling_are_charged_and_end_at_the_ceiling()
    {
        await RestartWithClockAsync();
        IEnumerable<int> numbers = Enumerable.Range(0, 30);
        string watcher = string.Concat(numbers.Select(n => $"@on('iridium.*')\ndef watch{n}(event): pass\n"));
        await DeployAsync("app", App);
        await DeployAsync("pager", watcher);
        await Client.GetDeploymentHandle("pager").SetStateAsync(DeploymentState.Paused);
        StorageAccount account = Store.Database.Storage[Client.Tenant];
        long before = (await account.CountAsync()).Stored;

        await SwitchAsync();

        Assert.InRange(account.Estimate.Stored - before, 30 * 2 * EventLog.RowBytes, long.MaxValue);
        await StartNodeAsync();
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxStoredBytes = 1 });
        await SwitchAsync();
        await Assert.ThrowsAsync<QuotaExceededException>(async () =>
        {
            for (int round = 0; round < 150; round++)
                await SwitchAsync();
        });
        Assert.Equal(DeploymentState.Disabled, (await Client.GetDeploymentAsync("app"))!.State);
        await Assert.ThrowsAsync<QuotaExceededException>(() => DeployAsync("new", App));
        await DeployAsync("app", App + "fixed = True");

        async Task SwitchAsync()
        {
            await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Disabled);
            await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);
        }
    }

    [Fact]
    public async Task The_id_that_is_left_of_an_enabling_keeps_no_archive_out()
    {
        await StartNodeAsync();
        await DeployAsync("app", App, "acme");
        IridiumClient acme = Client.ForTenant("acme");
        await acme.DeleteDeploymentAsync("app");
        long tenant = Database.Scalar("SELECT id FROM iridium_tenant WHERE name = 'acme'");

        await Store.Events.PruneAsync(tenant, DateTimeOffset.UtcNow.AddDays(1));

        Assert.Equal(1, Database.Count("iridium_event WHERE type IS NULL"));
        await Client.ForTenant("copy").ImportAsync(await acme.ExportAsync());
        await DeployAsync("app", App, "other");
        await acme.ImportAsync(await Client.ForTenant("other").ExportAsync());
    }

    [Fact]
    public async Task A_failed_handler_stays_open_after_the_end_of_its_instance()
    {
        await StartNodeAsync();
        ProgramHandle program = await DeployAsync("app", Sync);
        await PublishAsync("sync", "bad");
        await RunsAsync(RunStatus.Failed, 1);
        await program.TerminateAsync();
        Assert.Equal("sync failing", await SweepAsync());

        await program.DismissFailuresAsync();

        Assert.Equal("sync failing recovered", await SweepAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData(", per='subject'")]
    public async Task Top_level_code_is_failing_while_events_wait_for_it(string form)
    {
        await StartNodeAsync();
        string source = $"@on('go'{form})\ndef go(event): pass\ndef ping(): pass\n";
        await Client.DeployAsync("app", new($"{Prelude}{source}1 // 0", "app.py"), new() { SkipPlan = true });
        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => Client.GetProgram("app", "c").Call("ping"));
        Assert.Empty(await SweepAsync());

        await PublishAsync("go", subject: "a");
        await Until(async () => await SweepAsync() == "go failing");
        await PublishAsync("go", subject: "b");
        // Each attempt replaces the instance that has failed, which is no recovery.
        await Until(() => Database.Count("iridium_inbox WHERE attempts > 1") == 2);
        await Client.DiscardEventsAsync(new() { Deployment = "app", Subject = "a" });
        Assert.Equal("go failing go", await SweepAsync());

        await DeployAsync("app", source);
        await RunsAsync(RunStatus.Succeeded, 1);
        Assert.Equal("go failing go recovered", await SweepAsync());
    }

    [Fact]
    public async Task A_group_with_an_open_failure_does_not_expire()
    {
        await StartNodeAsync();
        await DeployAsync("app", App);
        ProgramHandle failed = await FailAsync("a", "first");
        await SweepAsync();

        while (await Store.Failures.SweepAsync(DateTimeOffset.UtcNow.AddDays(31)))
            continue;
        await failed.DismissFailuresAsync();

        Assert.Equal("failing recovered", await SweepAsync());
    }

    [Fact]
    public async Task A_tenant_that_cannot_publish_is_told_so_once_a_day()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("large", $"TEXT = '{Random.Shared.GetHexString(200_000)}'");
        await DeployAsync("pager", Watcher);
        long stored = (await Store.Database.Storage[Client.Tenant].CountAsync()).Stored;
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new() { MaxStoredBytes = stored * 4 / 3 });
        Assert.Empty(await SweepAsync());

        await Host.Tenants.SetLimitsAsync(Client.Tenant, new() { MaxStoredBytes = stored - 1 });

        await Assert.ThrowsAsync<QuotaExceededException>(() => PublishAsync("other"));
        Assert.Equal("nearly_full", await SweepAsync());
        await NotesAsync("None iridium.tenant.nearly_full None");
        time.Advance(TimeSpan.FromHours(23));
        Assert.Equal("nearly_full", await SweepAsync());
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("nearly_full nearly_full", await SweepAsync());
    }

    [Fact]
    public async Task Nobody_else_can_publish_them()
    {
        await StartNodeAsync();
        ProgramHandle forger = await DeployAsync("app", App + $"def forge(): publish('{HealthEvent.Failing}')");
        await DeployAsync("pager", Watcher);
        await Assert.ThrowsAsync<ArgumentException>(() => PublishAsync(HealthEvent.Recovered));
        Assert.Contains(
            "reserved",
            (await Assert.ThrowsAsync<Palladium.UncaughtException>(() => forger.Call("forge"))).Message
        );
        ProgramHandle failed = await FailAsync("a", "first");
        await NotesAsync("app iridium.deployment.failing KeyError");
        // One event has been handled, and the other one waits.
        await Host.Tenants.SuspendAsync(Client.Tenant);
        await Store.DismissAsync((await Store.FindProgramAsync(failed.Id))!);
        await SweepAsync();
        using var archive = new MemoryStream();
        await Client.ExportAsync(archive);

        ImportSummary own = await Client.ForTenant("own").ImportAsync(new MemoryStream(archive.ToArray()));
        await Host.Tenants.ImportAsync("moved", new MemoryStream(archive.ToArray()));

        Assert.Contains("Only an operator can import health events and their runs.", own.Omissions);
        Assert.Empty(await SweepAsync("own"));
        Assert.Equal("failing recovered", await SweepAsync("moved"));
        Assert.Equal(2, Database.Count("iridium_inbox WHERE kind = 'event'"));
    }

    [Fact]
    public async Task A_deployment_that_is_imported_with_an_open_failure_recovers()
    {
        await StartNodeAsync();
        await DeployAsync("app", App);
        await FailAsync("a", "first");
        using var archive = new MemoryStream();
        await Client.ExportAsync(archive);
        await Client.ForTenant("copy").ImportAsync(new MemoryStream(archive.ToArray()));
        Assert.Equal("failing", await SweepAsync("copy"));

        await Client.ForTenant("copy").GetProgram("app", "a").DismissFailuresAsync();

        Assert.Equal("failing recovered", await SweepAsync("copy"));
    }

    [Fact]
    public async Task The_handler_gets_each_in_order_after_its_absence_an_exception_and_a_crash()
    {
        await StartNodeAsync();
        await Host.DisposeAsync();
        await using (TestNode first = await StartWithHandlerAsync(_ => Task.CompletedTask))
        {
            await first.DeployAsync("app", App);
            await first.Client.GetProgram("app").Call("ping");
            await Until(() => Database.Count("iridium_store WHERE has_health_handler") == 1);
            await Until(() => Database.Count("iridium_inbox") == 0);
        }
        await StartNodeAsync();
        await (await FailAsync("a", "first")).DismissFailuresAsync();
        await SweepAsync();
        await Host.DisposeAsync();
        ConcurrentQueue<HealthEvent> got = [];

        await using (TestNode crashing = await StartWithHandlerAsync(Handle))
        {
            await Until(() => got.Count == 2);
            await crashing.CrashAsync();
        }
        await using TestNode last = await StartWithHandlerAsync(Handle);
        await Until(() => Database.Count("iridium_inbox") == 0);

        Assert.Equal(
            [.. Enumerable.Repeat(HealthEvent.Failing, 3), HealthEvent.Recovered],
            got.Select(one => one.Type)
        );
        Assert.Equal(2, got.DistinctBy(one => one.Id).Count());
        Assert.DoesNotContain("private", got.First().Data.GetRawText());

        Task Handle(HealthEvent health)
        {
            got.Enqueue(health);
            return got.Count switch
            {
                1 => throw new InvalidOperationException(),
                2 => Released.Task,
                _ => Task.CompletedTask,
            };
        }
    }

    [Fact]
    public async Task Events_for_a_handler_that_is_gone_for_good_are_bounded()
    {
        await StartNodeAsync();
        await DeployAsync("app", App);
        Database.Execute("UPDATE iridium_store SET has_health_handler = TRUE");
        Database.Execute(
            """
            WITH RECURSIVE counted (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM counted WHERE n < 10000)
            INSERT INTO iridium_inbox (tenant, key, kind, target, state)
            SELECT id, 'old-' || n, 'health', 'app', 'queued' FROM iridium_tenant, counted ORDER BY n
            """
        );
        await Store.Database.ExecuteAsync(
            ProgramId.DefaultTenant,
            "test",
            $"UPDATE iridium_inbox SET {InboxTable.MakeDue} WHERE key = 'old-1'"
        );

        await FailAsync("a", "first");
        await SweepAsync();

        Assert.Equal(
            (10_000, 0),
            (Database.Count("iridium_inbox"), Database.Count("iridium_inbox WHERE key = 'old-2'"))
        );
        Assert.Contains(Host.Log, line => line.Contains("will not reach the application"));
    }

    private Task<TestNode> StartWithHandlerAsync(Func<HealthEvent, Task> handle) =>
        StartAsync(Database.Location, build: iridium =>
            iridium.AddHealthEventHandler<IServiceProvider>((health, _, _) => handle(health))
        );

    private async Task<ProgramHandle> FailAsync(string key, string function)
    {
        ProgramHandle program = Client.GetProgram("app", key);
        await program.SendAsync(function, []);
        await Until(program, description => description.OpenFailures > 0);
        return program;
    }

    /// <returns>The last word of each type in the tenant's log, except for those of deploys.</returns>
    private async Task<string> SweepAsync(string tenant = ProgramId.DefaultTenant)
    {
        while (
            await Store.Database.FindAsync(
                ProgramId.DefaultTenant,
                Store.Health.Sweepable(Host.Services.Clock.Now),
                _ => true
            )
        )
            await Store.Health.SweepAsync(Host.Services.Clock.Now);
        List<LoggedEvent> log = await Client.ForTenant(tenant).ListEventsAsync().ToListAsync();
        return string.Join(' ', log.Select(one => one.Type.Split('.')[^1]).Where(word => word != "enabled"));
    }
}
