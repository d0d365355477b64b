using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Runs;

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

        JobRecord? job = await (
            scope == "tenant"
                ? Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now)
                : Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "app", null, Now)
        );

        Assert.Null(await Store.Deployments.FindAsync(Tenant, "app"));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(oldest, 2)));
        await RunAsync(job!);
        AssertEmpty("deployment", "origin", "program", "blob_hold", "blob");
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
                var run = new ProgramRun(-number, new RunCause(), Now, 0) { Status = RunStatus.Failed, EndedAt = Now };
                var failed = new PortableRun(new(0, 0, 0), program.Id, null, 0, HasInstance: true, run);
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

    private void AddVersions() =>
        Insert("deployment", "name, version, template, image, deployed_at", $"name, i + 1, template, image, {At}");

    /// <summary>Inserts a row for each number <c>i</c>. Its values can use the first version of <c>app</c>.</summary>
    private void Insert(string table, string columns, string values, int count = Many) =>
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
            INSERT INTO iridium_{table} (tenant, {columns})
            SELECT tenant, {values} FROM iridium_deployment, n WHERE name = 'app' AND version = 1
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
