using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Features.Tokens;

namespace Iridium.Actors.Tests.Store;

/// <summary>
/// Operations on a tenant that has more deployments, versions or handlers than fit in a transaction.
/// <see cref="TransactionBoundAttribute"/> fails a test in which one exceeds its bound.
/// </summary>
public sealed class LargeTenantTests : StoreTest
{
    private const int Many = 17_000;

    private static readonly string At = TestStore.Time(Now);

    [Theory]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task A_deletion_hides_all_programs_at_once_and_leaves_nothing_of_many_versions(string scope)
    {
        ProgramRecord oldest = await CreateAsync("app/a", of: await DeployAsync("app"));
        AddVersions();
        Insert("origin", "deployment, version, template, image, kind", "name, i + 1, template, image, 'service'");
        Insert("blob_hold", "kind, holder, id, hash, held_since", $"'deployment', name, i, image, {At}");

        JobRecord? job = await StartDeletionAsync(scope);

        Assert.Null(await Store.Deployments.FindAsync(Tenant, "app"));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(oldest, 2)));
        await RunAsync(job!);
        AssertEmpty("deployment", "origin", "program", "blob_hold", "blob");
    }

    [Fact, Trait("Category", "Long")]
    public async Task A_tenant_with_many_paused_deployments_can_be_read_resumed_and_deleted()
    {
        await DeployAsync("app");
        Insert("deployment", "name, version, template, image, deployed_at", $"'d' || i, 1, 't' || i, image, {At}");
        Insert("pause", "id, scope, deployment, reason", "i, 'deployment', 'd' || i, 'operator'");
        Insert("usage", "deployment, slot, programs, calls, fuel", "'d' || i, 0, 0, 1, 0");
        await Store.Tenants.UpdateAsync(Tenant, new TenantChange { IsSuspended = true });

        Assert.Equal(Many, (await TenantView.ReadAsync(Store.Database, Tenant, current: null)).States.Count);
        Assert.Equal(Many, (await Store.Tenants.ListUsageAsync(Tenant)).Sum(row => row.Calls));
        Assert.InRange((await Store.Database.Storage[Tenant].CountAsync()).Code, 800L * Many, 900L * Many);
        await Store.Pauses.RestartWaitsAsync(Tenant, Now);
        Assert.Equal(0, Database.Count("iridium_deployment WHERE waits_since IS NULL"));

        await RunAsync((await Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now))!);
        AssertEmpty("deployment", "pause", "usage");
    }

    [Fact]
    public async Task A_deployment_with_many_versions_can_be_deployed_paused_and_pruned()
    {
        await DeployAsync("app");
        AddVersions();

        DeploymentRecord latest = await DeployAsync("app", Many + 2);
        Assert.True(await Store.States.TrySetAsync(latest, DeploymentState.Paused, Now));

        long scheduled = Database.Count("iridium_deployment WHERE check_at IS NOT NULL");
        long left = Database.Count("iridium_deployment WHERE check_at IS NULL");
        await new Features.Deployments.VersionPruning(Store.Database, Now, TimeSpan.Zero).SweepAsync();
        Assert.InRange(scheduled, 1, Many / 2);
        Assert.InRange(Database.Count("iridium_deployment WHERE check_at IS NULL"), Options.KeptVersions, left - 1);
    }

    /// <remarks>The rows are inserted directly, because the limit on handlers would reject them.</remarks>
    [Fact]
    public async Task The_bound_holds_without_the_limit_on_handlers()
    {
        const int Count = 20;
        await DeployAsync("app");
        string large = $"'go f Subject\n{new string('x', 1 << 20)}'";
        const string Columns = "name, version, template, image, deployed_at, handlers";
        Insert("deployment", Columns, $"'d' || i, 1, template, image, {At}, {large}", Count);
        Insert("deployment", $"{Columns}, schedules", $"name, i + 1, template, image, {At}, {large}, {large}", Count);
        await CreateAsync("d9/a", of: await Store.Deployments.FindAsync(Tenant, "d9"));

        Assert.Equal(Count + 1, (await Store.Events.Subscribers.FindAsync(Tenant))!.All.Count);
        Assert.False(await Store.Runs.HasWaitingAsync(Tenant, new StoredEvent { Type = "go", Subject = "a" }));
        var versions = Paging.ReadAllAsync<DeploymentRecord>(
            pageSize: 1,
            last => Store.Deployments.ListVersionsAsync(Tenant, "app", last?.Version ?? 0, 200),
            default
        );
        Assert.Equal(Count + 1, await versions.CountAsync());
        await new SubjectEraser(Store.Database, Tenant, "a").ErasePageAsync();
        AssertEmpty("program");
        Assert.True(await DeleteDeploymentAsync("app"));
        Assert.True(await DeleteTenantAsync());
    }

    [Fact]
    public void The_handlers_of_a_version_count_toward_a_batch_of_an_import()
    {
        var batch = new ImportBatch();

        batch.AddVersion(new(Tenant, "app", 1, default, default, Now) { Handlers = new string('x', 2 << 20) });

        Assert.True(batch.IsFull);
    }

    [Theory, Trait("Category", "Long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_import_with_many_failures_pauses_and_blobs_appears_entirely_or_not_at_all(bool isPublished)
    {
        const int Count = 9000;
        await using (var import = new ImportSession(Store.Database, Tenant, new TenantLimits()))
        {
            await import.BeginAsync(default);
            ProgramRecord program = NewProgram("p");
            var batch = new ImportBatch();
            batch.AddProgram(new StagedProgram(program, 0, 0), 0);
            for (int number = 1; number <= Count; number++)
            {
                var failed = new ArchivedRun
                {
                    Program = program.Id.Name,
                    Key = -number,
                    Status = nameof(RunStatus.Failed),
                    HasInstance = true,
                    StartedAt = ArchiveFormat.TimeOf(Now),
                    EndedAt = ArchiveFormat.TimeOf(Now),
                };
                batch.AddRow(0, write => import.Events.AddRun(write, failed));
                (_, _, BlobHash template, BlobHash image, _, _) = program.Origin;
                batch.AddVersion(new(Tenant, $"d{number}", 1, template, image, Now) { State = DeploymentState.Paused });
                batch.AddBlob(new byte[1]);
                if (!batch.IsFull && number < Count)
                    continue;
                await import.StageAsync(batch, default);
                batch = new ImportBatch();
            }
            await Store.Health.SweepAsync(Now);
            AssertEmpty("failure");
            if (isPublished)
                await import.PublishAsync();
        }

        Assert.Equal(0, Database.Count("iridium_blob_hold WHERE held_since IS NOT NULL"));
        Assert.Equal(isPublished ? Count : 0, Database.Count("iridium_pause WHERE scope = 'deployment'"));
        Assert.Equal(isPublished ? Count : 0, Database.Count("iridium_occurrence"));
        Assert.Equal(isPublished ? 1 : 0, Database.Count("iridium_program WHERE status = 'failing'"));
    }

    [Theory, Trait("Category", "Long")]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task Many_versions_with_programs_can_be_counted_listed_and_deleted(string scope)
    {
        ProgramRecord oldest = await CreateAsync("app/a", of: await DeployAsync("app"));
        AddUsedVersions(Many);

        Assert.Equal(Many + 1, (await Store.Deployments.ListUsedVersionsAsync(Tenant, "app")).Count);
        Assert.Equal(Many + 1, (await Store.Deployments.CountInstancesAsync(Tenant, "app", 0)).Count);
        Assert.Equal(Many + 1, (await Store.Deployments.ListAllUsedAsync()).Sum(used => used.Instances));
        var listed = await Store.Catalog.ListAsync(Tenant, new() { Deployment = "app" }, 3);
        Assert.Equal(["app/1", "app/10", "app/100"], listed.Select(program => program.Id.Name));
        await StartDeletionAsync(scope);

        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(oldest, 2)));
        Assert.Equal(
            (0, 1),
            (Database.Count("iridium_origin WHERE deleted_by IS NULL"), Database.Count("iridium_job"))
        );
        Assert.Null(await Store.Deployments.FindAsync(Tenant, "app"));
    }

    [Fact]
    public async Task A_summary_counts_all_programs_although_each_waits_at_another_line()
    {
        await CreateAsync("app/a", of: await DeployAsync("app"));
        AddUsedVersions(1);
        AddPrograms("'n' || i", "i + 2000000", Many);
        const string Place = "'a.py:' || CASE WHEN instance > 2000003 THEN instance ELSE 7 END";
        string bytes = TestStore.IsPostgreSql ? $"convert_to({Place}, 'UTF8')" : $"CAST({Place} AS BLOB)";
        Database.Execute($"UPDATE iridium_program SET status = 'waiting', waits_at = {bytes} WHERE name LIKE 'app/n%'");

        var (statuses, lines) = await Store.Database.ReadAsync(Tenant, read =>
            CatalogSummary.ReadAsync(read, Tenant, new())
        );

        Assert.Equal(Many, statuses.Where(one => one.Status == ProgramStatus.Waiting).Sum(one => one.Count));
        Assert.Equal(3, lines.Single(one => one.WaitingAt.Line == 7).Count);
    }

    [Fact]
    public async Task A_list_reads_one_page_although_each_version_has_one()
    {
        await CreateAsync("app/a", of: await DeployAsync("app"));
        AddUsedVersions(20);
        AddPrograms("o.id || '-' || i", "o.id * 1000 + i", 850);

        Assert.Equal(900, (await Store.Catalog.ListAsync(Tenant, new() { Deployment = "app" }, 900)).Count);
    }

    [Theory]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task A_job_finishes_an_interrupted_deletion_and_spares_a_successor(string scope)
    {
        await CreateAsync("app/a", of: await DeployAsync("app"));
        JobRecord job = await InterruptDeletionAsync(scope);

        await Store.DeletionJobs.StepAsync(job, 1, Now);
        ProgramRecord successor = await CreateAsync("app/b", of: await DeployAsync("app"));
        await RunAsync(job);

        await CommitAsync(Append(successor, 2));
        Assert.Equal((1, 1), (Database.Count("iridium_program"), Database.Count("iridium_deployment")));
    }

    [Theory]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task An_interrupted_deletion_refuses_the_changes_that_it_would_undo(string scope)
    {
        DeploymentRecord first = await DeployAsync("app");
        await CreateAsync("app/a", of: first);
        JobRecord job = await InterruptDeletionAsync(scope);
        DeploymentRecord latest = (await Store.Deployments.FindAsync(Tenant, "app"))!;
        Func<Task>[] ofDeployment =
        [
            () => Store.Deployments.AddAsync(first with { Version = latest.Version + 1 }),
            () => Store.States.TrySetAsync(latest, DeploymentState.Active, Now),
        ];
        Func<Task>[] ofTenant =
        [
            () => DeployAsync("other"),
            () => AddTokenAsync("late"),
            () => AddWebhookAsync("late"),
            () => Store.Tenants.UpdateAsync(Tenant, new TenantChange { IsSuspended = false }),
            () => new ImportTable(Store.Database).BeginAsync(1, Tenant, default),
        ];

        await Assert.AllAsync(scope == "tenant" ? ofDeployment.Concat(ofTenant) : ofDeployment, change =>
            Assert.ThrowsAsync<ProgramSuspendedException>(change)
        );

        if (scope == "tenant")
            await Store.DeletionJobs.StepAsync(job, 1, Now);
        foreach (Func<Task> change in ofTenant.SkipLast(1))
            await change();
    }

    [Theory]
    [InlineData(DeploymentState.Active, DeploymentState.Paused)]
    [InlineData(DeploymentState.Disabled, DeploymentState.Disabled)]
    public async Task A_deployment_does_not_run_between_the_pages_of_its_deletion(
        DeploymentState before,
        DeploymentState between
    )
    {
        DeploymentRecord first = await DeployAsync("app");
        await CreateAsync("app/a", of: first);
        Assert.True(await Store.States.TrySetAsync(first, before, Now));

        JobRecord job = await InterruptDeletionAsync("deployment");

        Assert.Equal(between, (await Store.Deployments.FindAsync(Tenant, "app"))!.State);
        await Store.DeletionJobs.StepAsync(job, 1, Now);
        AssertEmpty("pause");
    }

    [Fact]
    public async Task The_first_page_of_a_deletion_ends_access_to_its_tenant()
    {
        await CreateAsync("app/a", of: await DeployAsync("app"));
        await AddTokenAsync("early");
        await AddWebhookAsync("early");

        await InterruptDeletionAsync("tenant");

        AssertEmpty("token WHERE state = 'active'", "webhook");
    }

    [Fact]
    public async Task A_list_by_status_finds_the_programs_of_many_versions_in_order()
    {
        await CreateAsync("app/a", of: await DeployAsync("app"));
        AddUsedVersions(40);
        Database.Execute("UPDATE iridium_program SET status = 'stalled' WHERE name IN ('app/7', 'app/40', 'app/a')");
        var query = new ProgramQuery { Deployment = "app", Status = ProgramStatus.Stalled };

        var listed = await Store.Catalog.ListAsync(Tenant, query, 2);

        Assert.Equal(["app/40", "app/7"], listed.Select(program => program.Id.Name));
    }

    [Theory, Trait("Category", "Long")]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task Many_jobs_can_be_listed_and_end_with_a_deletion(string scope)
    {
        const int Count = 6000;
        await DeployAsync("app");
        string values = $"i, 'upgrade', name, '{new string('x', 2000)}', 0, {At}";
        Insert("job", "id, kind, deployment, goal, total, created_at", values, Count, $"'{Tenant}'");

        Assert.Equal(Count, (await Store.Jobs.ListAsync(Tenant)).DistinctBy(job => job.Id).Count());
        Assert.Equal(Count, (await Store.Jobs.ListRunningAsync()).DistinctBy(job => job.Id).Count());
        JobRecord? deletion = await StartDeletionAsync(scope);

        Assert.Equal(deletion!.Id, Assert.Single(await Store.Jobs.ListRunningAsync()).Id);
    }

    [Fact]
    public async Task Many_credentials_can_be_read_and_are_gone_when_their_tenant_is()
    {
        const int Count = 900;
        await DeployAsync("app");
        const string Blob = "(SELECT data FROM iridium_blob LIMIT 1)";
        string large = $"'{new string('x', 20_000)}'";
        string token = $"'t' || i, name, 1, {At}, 'active', {Blob}";
        Insert("token", "id, name, roles, created_at, state, secret_hash", token, tenant: $"'{Tenant}'");
        string secret = $"'s' || i, 'host', {large}, {At}, 1, {Blob}";
        Insert("secret", "name, host, placement, updated_at, key_id, ciphertext", secret, Count);
        Insert("webhook", "name, path, scheme, updated_at", $"'w' || i, '/' || i, {large}, {At}", Count);
        Insert("rate_limit", "name, definition", "'r' || i, '{}'");

        TenantSettings settings = await TenantSettings.ReadAsync(Store, (await Store.Tenants.FindAsync(Tenant))!);
        Assert.Equal((Many, Many), (settings.Tokens.Count, settings.RateLimits.Count));
        Assert.Equal((Count, Count), (settings.Secrets.Count, settings.Webhooks.Count));
        Assert.Equal(Count, (await Store.Secrets.ListOfHostAsync(Tenant, "host")).Count);
        await StartDeletionAsync("tenant");

        AssertEmpty("token WHERE state = 'active'", "secret", "webhook");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Many_credentials_are_imported_entirely_or_not_at_all(bool isPublished)
    {
        const int Count = 900;
        string large = new('x', 20_000);
        StoredSecret Secret(string name) => new(Tenant, name, $"/{name}", large, Now) { KeyId = 1, Ciphertext = [1] };
        await AddTokenAsync("t1");
        await AddTokenAsync("revoked elsewhere");
        Assert.True(await DeleteTenantAsync());
        await AddTokenAsync("own");
        await Store.Secrets.SetAsync(Secret("s1"), maxStoredBytes: null);
        var settings = new TenantSettings(
            new(),
            new(),
            [.. Enumerable.Range(1, Many).Select(i => new StoredRateLimit($"r{i}", Tenant, new() { PerSecond = 1 }))],
            [.. Enumerable.Range(1, Many).Select(i => Token($"t{i}"))],
            [.. Enumerable.Range(1, Count).Select(i => Secret($"s{i}"))],
            [.. Enumerable.Range(1, 100).Select(i => Secret($"w{i}"))]
        );

        await using (var import = new ImportSession(Store.Database, Tenant, new()) { Settings = settings })
        {
            await import.BeginAsync(default);
            if (isPublished)
                Assert.StartsWith("The secret 's1' exists here already", Assert.Single(await import.PublishAsync()));
            else
            {
                await import.StageSettingsAsync();
                await Store.Secrets.SetAsync(Secret("s2") with { Host = "other" }, maxStoredBytes: null);
                await AddWebhookAsync("w2");
            }
        }

        string[] kinds = ["token WHERE state = 'active'", "secret", "webhook", "rate_limit"];
        long[] expected = isPublished ? [Many + 1, Count, 100, Many] : [1, 2, 1, 0];
        Assert.Equal(expected, kinds.Select(kind => Database.Count($"iridium_{kind}")));
        string others = isPublished ? "state = 'revoked'" : "state = 'tenant_deleted'";
        Assert.Equal(isPublished ? Many + 2 : 3, Database.Count("iridium_token"));
        Assert.Equal(isPublished ? 1 : 2, Database.Count($"iridium_token WHERE {others}"));
    }

    [Fact]
    public async Task A_failure_group_can_have_many_versions()
    {
        await DeployAsync("app");
        Database.Execute(
            $"""
            INSERT INTO iridium_failure
                (tenant, id, deployment, first_at, last_at, depth, program, type, place, message)
            SELECT id, 'f', 'app', {At}, {At}, 0, '', @bytes, @bytes, @bytes FROM iridium_tenant
            """,
            ColumnCodec.Encode("app.py:1")
        );
        string counts = $"(SELECT number FROM iridium_failure), {At}, 1, i, 1";
        Insert("failure_count", "failure, ends_at, minutes, version, times", counts);

        Assert.Equal(Many, Assert.Single(await Store.Failures.ListAsync(Tenant, new())).Count);
        Assert.Equal(Many, (await Store.Failures.FindAsync(Tenant, "f", since: null))!.Count);
    }

    [Fact, Trait("Category", "Long")]
    public async Task An_erasure_reaches_the_instances_of_many_deployments()
    {
        await DeployAsync("app");
        const string Columns = "name, version, template, image, deployed_at, handlers";
        Insert("deployment", Columns, $"'d' || i, 1, template, image, {At}, 'go f Subject'");
        var eraser = new SubjectEraser(Store.Database, Tenant, "a");

        foreach (string name in (string[])["d1", "d9999"])
        {
            await CreateAsync($"{name}/a", of: await Store.Deployments.FindAsync(Tenant, name));
            Assert.True(await eraser.AwaitCreationsAsync());
            while ((await eraser.ErasePageAsync()).HasMore)
                continue;
            AssertEmpty("program");
        }
    }

    private Task<JobRecord?> StartDeletionAsync(string scope) =>
        scope == "tenant"
            ? Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now)
            : Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "app", null, Now);

    /// <summary>Adds versions to <c>app</c>, and fails a deletion after it has hidden a page of them.</summary>
    private async Task<JobRecord> InterruptDeletionAsync(string scope)
    {
        AddUsedVersions(2100);
        int hidden = scope == "tenant" ? 2050 : 300;
        Database.Execute(
            TestStore.IsPostgreSql
                ? $"""
                CREATE FUNCTION crash() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''crash''; END';
                CREATE TRIGGER crash BEFORE UPDATE ON iridium_origin FOR EACH ROW WHEN (NEW.version = {hidden})
                EXECUTE FUNCTION crash()
                """
                : $"""
                CREATE TRIGGER crash BEFORE UPDATE ON iridium_origin WHEN NEW.version = {hidden}
                BEGIN SELECT RAISE(ABORT, 'crash'); END
                """
        );
        await Assert.ThrowsAnyAsync<Exception>(() => StartDeletionAsync(scope));
        Database.Execute(TestStore.IsPostgreSql ? "DROP FUNCTION crash CASCADE" : "DROP TRIGGER crash");
        return Assert.Single(await Store.Jobs.ListRunningAsync());
    }

    private Task AddTokenAsync(string id) => Store.Tokens.AddAsync(Token(id));

    private static TokenRecord Token(string id)
    {
        var token = new AccessToken
        {
            Id = id,
            Name = id,
            Roles = (IridiumRoles)1,
            Tenant = Tenant,
            CreatedAt = Now,
            ExpiresAt = null,
            IsRevoked = false,
        };
        return new(token, [1]);
    }

    private Task AddWebhookAsync(string name) =>
        Store.Webhooks.SetAsync(Tenant, name, _ => new(Tenant, name, $"/{name}", "none", Now), maxBytes: null);

    private void AddUsedVersions(int count)
    {
        AddVersions(count);
        const string Columns = "deployment, version, template, image, kind";
        Insert("origin", Columns, "name, i + 1, template, image, 'service'", count);
        AddPrograms("(o.version - 1)", "o.version + 1000000", count: 1);
    }

    /// <summary>Inserts a program for each number <c>i</c> and each origin <c>o</c> of a later version.</summary>
    private void AddPrograms(string key, string instance, int count) =>
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
            INSERT INTO iridium_program (tenant, name, instance, origin, created_at, epoch, status)
            SELECT tenant, 'app/' || {key}, {instance}, o.id, {At}, 1, 'idle' FROM iridium_origin o, n WHERE version > 1
            """
        );

    private void AddVersions(int count = Many) =>
        Insert(
            "deployment",
            "name, version, template, image, deployed_at",
            $"name, i + 1, template, image, {At}",
            count
        );

    /// <summary>Inserts a row for each number <c>i</c>. Its values can use the first version of <c>app</c>.</summary>
    private void Insert(string table, string columns, string values, int count = Many, string tenant = "tenant") =>
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
            INSERT INTO iridium_{table} (tenant, {columns})
            SELECT {tenant}, {values} FROM iridium_deployment, n WHERE name = 'app' AND version = 1
            """
        );

    private async Task RunAsync(JobRecord job)
    {
        for (int steps = 0; Database.Count("iridium_job WHERE status = 'running'") > 0; steps++)
        {
            Assert.True(steps < 1000, "The job does not finish.");
            await Store.DeletionJobs.StepAsync(job, 256, Now);
        }
    }

    private void AssertEmpty(params string[] tables) =>
        Assert.All(tables, table => Assert.Equal(0, Database.Count($"iridium_{table}")));
}
