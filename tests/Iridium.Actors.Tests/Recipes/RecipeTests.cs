using System.Collections.Concurrent;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Recipes;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Recipes;

/// <summary>Installing recipes, and the rollouts that follow a release of the application.</summary>
public sealed class RecipeTests : IAsyncLifetime
{
    private const string Name = "dunning";

    private const string First = """"
        """Remind late payers.

        Sends one mail for each overdue invoice.
        """
        from iridium import on, setting
        from mail import send

        DAYS: int = setting(7, "Days until the reminder")

        @on("invoice.overdue")
        def remind(event):
            send(f"first {event.subject} {DAYS}")
        """";

    private static readonly string Second = First.Replace("first", "second");

    private readonly TestStore _store = new();
    private readonly List<TestNode> _nodes = [];
    private readonly ConcurrentQueue<string> _mails = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (TestNode node in _nodes)
            await node.DisposeAsync();
        _store.Dispose();
    }

    [Theory]
    [InlineData("shared:all", false, "*")]
    [InlineData("dedicated", true, "a")]
    public async Task No_tenant_reaches_the_worker_that_compiles_for_all(string isolation, bool supplies, string owner)
    {
        TestNode node = await StartAsync(1, First, extend: iridium =>
        {
            iridium.Services.PostConfigure<IridiumOptions>(options => options.Isolation.Default = isolation);
            if (supplies)
                iridium.AddTenantHostFunctions<OwnFunctions>();
        });

        Assert.Single(await node.Client.ForTenant("a").ListRecipesAsync());

        await TestNode.Until(() => node.Cluster.Status.Workers.Any(worker => worker.Owner == owner));
        Assert.Equal(!supplies, node.Cluster.Status.Workers.Any(worker => worker.Owner == "*"));
    }

    [Fact]
    public async Task Tenants_install_a_recipe_with_their_own_settings_and_share_its_code()
    {
        TestNode node = await StartAsync(1, First);

        Recipe recipe = Assert.Single(await node.Client.ForTenant("a").ListRecipesAsync());
        Deployment installed = await InstallAsync(node, "a", days: 3);
        await InstallAsync(node, "b");

        Assert.Equal(
            ("Remind late payers", "Sends one mail for each overdue invoice."),
            (recipe.Title, recipe.Description)
        );
        Assert.Equal("invoice.overdue", Assert.Single(recipe.Triggers).EventType);
        Assert.Equal(7, Assert.Single(recipe.Settings).Value.GetInt32());
        Assert.Equal(
            (Name, 1, 1, true),
            (installed.Recipe, installed.RecipeVersion, installed.Version, installed.IsNew)
        );
        Assert.Equal("first 1 3", await RemindAsync(node, "a"));
        Assert.Equal("first 1 7", await RemindAsync(node, "b"));
        Assert.Equal(1, _store.Scalar("SELECT COUNT(DISTINCT image) FROM iridium_deployment"));
    }

    [Fact]
    public async Task Installing_again_changes_only_the_settings_that_it_names()
    {
        TestNode node = await StartAsync(1, First);
        Deployment[] racing = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => InstallAsync(node, "a", days: 3)));

        Deployment repeated = await InstallAsync(node, "a");
        Deployment changed = await InstallAsync(node, "a", days: 4);

        Assert.All(racing, one => Assert.Equal(1, one.Version));
        Assert.Equal((1, false, 3), (repeated.Version, repeated.IsNew, repeated.Settings[0].Value.GetInt32()));
        Assert.Equal((2, 1, 4), (changed.Version, changed.RecipeVersion, changed.Settings[0].Value.GetInt32()));
    }

    [Fact]
    public async Task One_job_updates_the_tenants_and_lists_those_that_stay_behind()
    {
        TestNode node = await StartAsync(1, First);
        foreach (string tenant in (string[])["default-days", "disabled", "edited", "failing"])
            await InstallAsync(node, tenant);
        await InstallAsync(node, "fitting", days: 14);
        await InstallAsync(node, "misfit", days: 3);
        await node.Client.ForTenant("disabled").GetDeploymentHandle(Name).SetStateAsync(DeploymentState.Disabled);
        await node.DeployAsync(Name, First.Replace("first", "own"), "edited");
        await RemindAsync(node, "failing", subject: "private-subject");
        string next = Second
            .Replace("DAYS: int", "from typing import Literal\nDAYS: Literal[7, 14]")
            .Replace("    send(", "    assert event.subject == '1', event.subject\n    send(");

        node = await ReleaseAsync(node, 2, next);
        JobDescription job = await WaitForRolloutAsync(node);

        Assert.Equal(
            (JobStatus.Completed, 2, 3, 2, 0),
            (job.Status, job.RecipeVersion, job.Succeeded, job.Failed, job.Skipped)
        );
        Assert.Equal("second 1 7", await RemindAsync(node, "default-days"));
        Assert.Equal("second 1 14", await RemindAsync(node, "fitting"));
        Assert.Equal("own 1 7", await RemindAsync(node, "edited"));
        Assert.Equal("first 1 3", await RemindAsync(node, "misfit"));
        Assert.True(await GetAsync(node, "disabled") is { RecipeVersion: 2, State: DeploymentState.Disabled });
        Assert.Equal(
            [
                "failing: The update to version 2 was not applied. 1 of 1 recent runs would have failed on it.",
                "misfit: The update to version 2 was not applied. The setting 'DAYS' is 3, but in the new source it must "
                    + "be one of 7, 14.",
            ],
            await ListBehindAsync(node)
        );
        Assert.Empty(await node.Client.ForTenant("misfit").Jobs.ListAsync());
        await TestNode.Until(() => node.Log.Any(line => line.Contains("has left 2 behind")));

        // A corrected setting is all that the tenant needs.
        await node.Client.ForTenant("misfit").GetDeploymentHandle(Name).SetSettingsAsync(Days(14));
        await UntilVersionAsync(node, "misfit", 2);
        Assert.Null((await GetAsync(node, "misfit")).RecipeProblem);
    }

    [Fact]
    public async Task A_pause_and_a_suspension_only_delay_the_update()
    {
        TestNode node = await StartAsync(1, First);
        foreach (string tenant in (string[])["active", "paused", "suspended"])
            await InstallAsync(node, tenant);
        await HandleOf("paused").SetStateAsync(DeploymentState.Paused);
        await node.Tenants.SuspendAsync("suspended");

        node = await ReleaseAsync(node, 2, Second);
        await WaitForRolloutAsync(node);

        string[] waiting = ["paused", "suspended"];
        Assert.Equal(
            waiting.Select(one => $"{one}: Version 2 follows when its pause ends."),
            await ListBehindAsync(node)
        );
        await HandleOf("paused").SetStateAsync(DeploymentState.Active);
        await node.Tenants.UnsuspendAsync("suspended");
        foreach (string tenant in waiting)
            await UntilVersionAsync(node, tenant, 2);

        DeploymentHandle HandleOf(string tenant) => node.Client.ForTenant(tenant).GetDeploymentHandle(Name);
    }

    [Fact]
    public async Task A_rollout_waits_for_the_last_node_of_the_earlier_release_which_changes_nothing()
    {
        TestNode later = await StartAsync(2, Second, "later");
        TestNode earlier = await StartAsync(1, First, "earlier");
        await TestNode.JoinAsync(later, earlier);
        await InstallAsync(earlier, "a");
        await InstallAsync(later, "b");

        Deployment kept = await InstallAsync(earlier, "b", days: 3);
        await new RecipeRollouts(later.Client.Context, later.Services).StartDueAsync();

        Assert.Equal(2, kept.RecipeVersion);
        Assert.Equal("second 1 3", await RemindAsync(earlier, "b"));
        Assert.Empty(await later.Tenants.Jobs.ListAsync());
        Assert.Equal(["a: Version 2 waits for node earlier, which still has version 1."], await ListBehindAsync(later));
        await earlier.DisposeAsync();
        await UntilVersionAsync(later, "a", 2);
    }

    [Fact]
    public async Task After_a_crash_the_same_job_continues_and_counts_each_tenant_once()
    {
        TestNode node = await StartAsync(1, First);
        string[] tenants = [.. Enumerable.Range(0, 20).Select(index => $"t{index}")];
        foreach (string tenant in tenants)
            await InstallAsync(node, tenant);
        await node.DisposeAsync();
        // The node stores some versions, and never learns that it has.
        var faults = new FaultyStore
        {
            After = one => one.Name == "deploy" ? new TaskCompletionSource().Task : Task.CompletedTask,
        };
        node = await StartAsync(2, Second, extend: iridium => faults.Install(iridium, _store.Location));
        await TestNode.Until(() => _store.Count("iridium_deployment") > tenants.Length);

        await node.CrashAsync();
        _store.ExpireLeases();
        node = await StartAsync(2, Second);
        JobDescription job = await WaitForRolloutAsync(node);

        Assert.Equal((JobStatus.Completed, 20, 20), (job.Status, job.Total, job.Succeeded));
        Assert.Equal(2 * tenants.Length, _store.Count("iridium_deployment"));
    }

    [Fact]
    public async Task A_rollback_lasts_until_the_next_version_of_the_recipe()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        node = await ReleaseAsync(node, 2, Second);
        await UntilVersionAsync(node, "a", 2);

        await node.Client.ForTenant("a").GetDeploymentHandle(Name).RollbackAsync();
        await node.Client.ForTenant("a").GetDeploymentHandle(Name).SetSettingsAsync(Days(3));
        await TestNode.Until(async () => (await GetAsync(node, "a")).RecipeProblem is not null);

        Assert.Equal(["a: The update to version 2 was rolled back."], await ListBehindAsync(node));
        Assert.Equal("first 1 3", await RemindAsync(node, "a"));
        node = await ReleaseAsync(node, 3, First.Replace("first", "third"));
        await UntilVersionAsync(node, "a", 3);
    }

    [Fact]
    public async Task A_cancelled_rollout_does_not_start_again_and_a_tenant_can_still_update()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        await node.DisposeAsync();
        var released = new TaskCompletionSource();
        var faults = new FaultyStore { Before = one => IsSelection(one) ? released.Task : Task.CompletedTask };
        node = await StartAsync(2, Second, extend: iridium => faults.Install(iridium, _store.Location));
        await TestNode.Until(() => faults.Operations.Any(IsSelection));

        Assert.True(await node.Tenants.Jobs.CancelAsync((await node.Tenants.Jobs.ListAsync()).Single().Id));
        released.SetResult();
        await node.Client.ForTenant("a").GetDeploymentHandle(Name).SetSettingsAsync(Days(3));
        await new RecipeRollouts(node.Client.Context, node.Services).StartDueAsync();

        Assert.Single(await node.Tenants.Jobs.ListAsync());
        Assert.Equal(["a: An operator has stopped the rollout of version 2."], await ListBehindAsync(node));
        Assert.True(await InstallAsync(node, "a") is { RecipeVersion: 2, RecipeProblem: null });

        static bool IsSelection(FaultyStore.Operation operation) => operation.Mentions(Name) && operation.Mentions("");
    }

    [Fact]
    public async Task A_failure_that_is_no_verdict_is_tried_again()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        await node.Tenants.SetGrantsAsync("a", new Grants { HostModules = [] });
        node = await ReleaseAsync(node, 2, Second);
        await WaitForRolloutAsync(node);
        Assert.Matches("mail.*It will be tried again.$", Assert.Single(await ListBehindAsync(node)));

        await node.Tenants.SetGrantsAsync("a", new Grants());
        _store.Execute($"UPDATE iridium_deployment SET recipe_retry_at = {TestStore.Time(0)}");

        await UntilVersionAsync(node, "a", 2);
    }

    [Fact]
    public async Task A_version_with_errors_is_not_rolled_out_and_can_be_corrected()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");

        node = await ReleaseAsync(node, 2, "def (");
        await new RecipeRollouts(node.Client.Context, node.Services).StartDueAsync();

        Assert.Empty(await node.Tenants.Jobs.ListAsync());
        Assert.Equal(["a: Version 2 has errors, which the node's log shows."], await ListBehindAsync(node));
        await UntilVersionAsync(await ReleaseAsync(node, 2, Second), "a", 2);
    }

    [Fact]
    public async Task A_container_that_is_made_from_a_setting_follows_it_unless_it_is_state()
    {
        const string Source = """
            from iridium import setting
            DAYS = setting(7, "Days")
            config = {"days": DAYS}
            limits = [day * 2 for day in config.values()]
            seen = [DAYS]
            def note(day): seen.append(day)
            def read(): return f"{config} {limits} {seen}"
            """;
        TestNode node = await StartAsync(1, Source);
        await InstallAsync(node, "a");
        ProgramHandle instance = node.Client.ForTenant("a").GetProgram(Name, "1");
        await instance.Call("read");

        await InstallAsync(node, "a", days: 3);

        Assert.Equal("{'days': 3} [6] [7]", await instance.Call<string>("read"));
    }

    [Fact]
    public async Task An_update_with_a_new_required_setting_waits_for_its_value()
    {
        await InstallAsync(await StartAsync(1, First), "a");

        TestNode node = await ReleaseAsync(_nodes[0], 2, $"{Second}\nTO: str = setting(required=True)");
        await WaitForRolloutAsync(node);

        Assert.Equal(
            ["a: The update to version 2 was not applied. The setting 'TO' is required."],
            await ListBehindAsync(node)
        );
        await Assert.ThrowsAsync<DeploymentRejectedException>(() => InstallAsync(node, "b"));
        var options = new DeployOptions { Settings = new Dictionary<string, object?> { ["TO"] = "ada" } };
        Assert.Equal(2, (await node.Client.ForTenant("a").InstallRecipeAsync(Name, options)).RecipeVersion);
    }

    [Fact]
    public async Task A_check_at_the_top_level_limits_a_setting()
    {
        TestNode node = await StartAsync(1, $"{First}\nassert 1 <= DAYS <= 90");

        await Assert.ThrowsAsync<DeploymentRejectedException>(() => InstallAsync(node, "a", days: -1));
        await InstallAsync(node, "a", days: 90);
        await Assert.ThrowsAsync<DeploymentRejectedException>(() => InstallAsync(node, "a", days: 91));
    }

    [Fact]
    public async Task A_tenant_that_is_deleted_during_its_update_stays_deleted()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        await node.DisposeAsync();
        var deleted = new TaskCompletionSource();
        var faults = new FaultyStore { Before = one => one.Name == "deploy" ? deleted.Task : Task.CompletedTask };
        node = await StartAsync(2, Second, extend: iridium => faults.Install(iridium, _store.Location));
        await TestNode.Until(() => faults.Operations.Any(one => one.Name == "deploy"));

        await node.Tenants.DeleteAsync("a");
        deleted.SetResult();

        Assert.Equal(1, (await WaitForRolloutAsync(node)).Skipped);
        Assert.Null(await node.Tenants.GetAsync("a"));
    }

    [Fact]
    public async Task An_imported_installation_follows_when_it_is_resumed()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        await InstallAsync(node, "a", days: 3);
        using var archive = new MemoryStream();
        await node.Client.ForTenant("a").ExportAsync(archive);
        node = await ReleaseAsync(node, 2, Second);

        archive.Position = 0;
        await node.Client.ForTenant("b").ImportAsync(archive);
        await node.Client.ForTenant("b").ResumeImportedAsync();

        await UntilVersionAsync(node, "b", 2);
        Assert.Equal("second 1 3", await RemindAsync(node, "b"));
    }

    [Fact]
    public async Task Installing_replaces_a_tenants_own_code_only_on_request()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        await node.DeployAsync(Name, $"{First}\n# Our own.", "a");

        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() => InstallAsync(node, "a"));

        Assert.Contains("set ExpectedVersion to 2", rejected.Message);
        Assert.Null((await GetAsync(node, "a")).Recipe);
        Assert.Equal(
            Name,
            (await node.Client.ForTenant("a").InstallRecipeAsync(Name, new() { ExpectedVersion = 2 })).Recipe
        );
    }

    [Fact]
    public async Task A_new_handler_gets_the_events_that_its_release_has_published_before_the_rollout()
    {
        TestNode blue = await StartAsync(1, First);
        await InstallAsync(blue, "a");
        await InstallAsync(blue, "off");
        await blue.Client.ForTenant("off").GetDeploymentHandle(Name).SetStateAsync(DeploymentState.Disabled);
        await PublishAsync(blue, "a", "invoice.paid", "before the release");
        _store.Execute($"UPDATE iridium_event SET published_at = {TestStore.Time(DateTimeOffset.UtcNow.AddHours(-1))}");
        _store.Execute(
            $"UPDATE iridium_deployment SET deployed_at = {TestStore.Time(DateTimeOffset.UtcNow.AddHours(-2))}"
        );
        TestNode green = await StartAsync(2, Second + "\n@on('invoice.paid')\ndef thank(event): send(event.subject)");
        await green.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
        Assert.Equal("first 1 7", await RemindAsync(green, "a"));
        foreach (string tenant in (string[])["a", "off", "late"])
            await PublishAsync(green, tenant, "invoice.paid", $"during the release, for {tenant}");
        await InstallAsync(blue, "late");

        await blue.DisposeAsync();

        await WaitForRolloutAsync(green);
        await TestNode.Until(() => _store.Count("iridium_job WHERE status = 'running'") == 0);
        await TestNode.Until(() => _store.Count("iridium_run WHERE status <> 'succeeded'") == 0);
        Assert.Equal(["during the release, for a"], _mails);

        static Task PublishAsync(TestNode node, string tenant, string type, string subject) =>
            node.Client.ForTenant(tenant).PublishAsync(new IridiumEvent(type, null) { Subject = subject });
    }

    [Fact]
    public async Task Mistakes_of_the_application_are_reported()
    {
        TestNode node = await StartAsync(1, First);
        await InstallAsync(node, "a");
        await node.Tenants.SetGrantsAsync("limited", new Grants { HostModules = [] });
        await node.DisposeAsync();

        node = await StartAsync(1, Second, extend: iridium => iridium.AddRecipe("broken", 1, "def ("));

        await TestNode.Until(() => node.Log.Any(line => line.Contains("has changed, but its version is still 1")));
        Assert.Contains(node.Log, line =>
            line.Contains("recipe broken cannot be installed") && line.Contains("broken.py")
        );
        Assert.Equal(Name, Assert.Single(await node.Client.ListRecipesAsync()).Name);
        Assert.Empty(await node.Client.ForTenant("limited").ListRecipesAsync());
        await Assert.ThrowsAsync<InvalidScriptException>(() => InstallAsync(node, "limited"));
        var unknown = await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            node.Client.InstallRecipeAsync("dunnign")
        );
        Assert.Equal("There is no recipe 'dunnign'. The recipes are dunning, broken.", unknown.Message);
    }

    private static Dictionary<string, object?> Days(int days) => new() { ["DAYS"] = days };

    private static Task<Deployment> InstallAsync(TestNode node, string tenant, int? days = null) =>
        node
            .Client.ForTenant(tenant)
            .InstallRecipeAsync(Name, new() { Settings = days is null ? null : Days(days.Value) });

    private static async Task<Deployment> GetAsync(TestNode node, string tenant) =>
        (await node.Client.ForTenant(tenant).GetDeploymentAsync(Name))!;

    private static Task UntilVersionAsync(TestNode node, string tenant, int version) =>
        TestNode.Until(async () => (await GetAsync(node, tenant)).RecipeVersion == version);

    private static async Task<string[]> ListBehindAsync(TestNode node) =>
        await node
            .Tenants.ListBehindRecipeAsync(Name)
            .Select(one => $"{one.Tenant}: {one.RecipeProblem}")
            .ToArrayAsync();

    /// <summary>Waits for the only rollout.</summary>
    private static async Task<JobDescription> WaitForRolloutAsync(TestNode node)
    {
        await TestNode.Until(async () => await FindAsync() is { Status: not JobStatus.Running });
        return (await FindAsync())!;

        async Task<JobDescription?> FindAsync() =>
            (await node.Tenants.Jobs.ListAsync()).SingleOrDefault(job => job.Action == JobAction.RollOut);
    }

    private async Task<string> RemindAsync(TestNode node, string tenant, string subject = "1")
    {
        IridiumClient client = node.Client.ForTenant(tenant);
        await client.PublishAsync(new IridiumEvent("invoice.overdue", null) { Subject = subject });
        await TestNode.Until(async () =>
            await client.ListRunsAsync().AllAsync(run => run.Status == RunStatus.Succeeded)
        );
        return _mails.TryDequeue(out string? mail) ? mail : "";
    }

    private async Task<TestNode> ReleaseAsync(TestNode earlier, int version, string source)
    {
        await earlier.DisposeAsync();
        return await StartAsync(version, source);
    }

    private async Task<TestNode> StartAsync(
        int version,
        string source,
        string? alias = null,
        Action<IIridiumBuilder>? extend = null
    )
    {
        TestNode node = await TestNode.StartAsync(_store.Location, alias, build: iridium =>
        {
            iridium.AddHostFunctions(host => host.Add("mail.send", (string text) => _mails.Enqueue(text)));
            iridium.AddRecipe(Name, version, source);
            extend?.Invoke(iridium);
        });
        _nodes.Add(node);
        return node;
    }

    private sealed class OwnFunctions : ITenantHostFunctions
    {
        public Task AddAsync(string tenant, HostFunctions host, CancellationToken cancellationToken)
        {
            host.Add("own.tenant", () => tenant);
            return Task.CompletedTask;
        }
    }
}
