using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

/// <summary>
/// What holds between the first commit of a deletion and the end of its job, and the pruning of versions.
/// </summary>
[Trait("Category", "Core")]
public sealed class DeletionTests : StoreTest
{
    private static readonly CatalogState Sleeping = Passivated with { WakeAt = Now };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_first_commit_hides_the_programs_and_fences_every_kind_of_commit(bool isTenant)
    {
        DeploymentRecord cart = await DeployAsync("cart");
        ProgramRecord program = await CreateAsync("cart/a", Sleeping, cart);
        await CreateAsync("a child", Sleeping, cart);
        ProgramRecord kept = await CreateAsync("kept", Sleeping, tenant: "other");

        JobRecord job = await StartAsync(isTenant);

        Assert.Equal(
            (JobStatus.Running, 2, 3),
            (job.Description.Status, job.Description.Total, Database.Count("iridium_program"))
        );
        Assert.Null(await Store.FindProgramAsync(program.Id));
        Assert.Null(await Store.Deployments.FindAsync(Tenant, "cart"));
        Assert.Empty(await Store.Catalog.ListAsync(Tenant, new ProgramQuery(), 10));
        Assert.Empty(await Store.Catalog.ListAsync(Tenant, new ProgramQuery { Deployment = "cart" }, 10));
        Assert.Equal([kept.Instance], await Store.Catalog.FindInstancesAsync([program.Instance, kept.Instance]));
        Assert.Equal([kept.Id], (await Store.Catalog.ListDueProgramsAsync(Now, null, 10)).Select(due => due.Id));
        Assert.Equal(
            isTenant ? ["other"] : [Tenant, "other"],
            (await Store.Tenants.ListAsync(null, 10)).Select(one => one.Name)
        );
        ProgramCommit[] commits =
        [
            Append(program, 2),
            Checkpoint(program, Passivated),
            Activation(program, 2),
            Creation(NewProgram("cart/b", of: cart)),
        ];
        foreach (ProgramCommit commit in commits)
            Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(commit));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_successor_with_the_same_names_and_source_neither_inherits_nor_loses_anything(bool isTenant)
    {
        DeploymentRecord old = await DeployAsync("cart");
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => CreateAsync($"cart/{i}", of: old)));
        await WatchAsync("old", ProgramId.Parse(Tenant, "cart/2"), "cart/1");
        JobRecord job = await StartAsync(isTenant);

        DeploymentRecord successor = await DeployAsync("cart");
        ProgramRecord[] programs =
        [
            await CreateAsync("cart/1", of: successor),
            await CreateAsync("cart/2", of: successor),
        ];
        await WatchAsync("new", programs[0].Id, "cart/2");
        Assert.Empty(await Store.Notices.ListWatchesAsync(programs[0].Id));
        JobDescription ended = (await FinishAsync(job))!;

        Assert.Equal((JobStatus.Completed, 300, 300), (ended.Status, ended.Succeeded, ended.Total));
        Assert.Equal(programs, await Store.Catalog.ListAsync(Tenant, new ProgramQuery(), 10));
        Assert.Equal(Bytes(20, 2), await Store.Blobs.GetAsync(Tenant, successor.Image));
        await AssertUsageAsync(2);
        Assert.Single(await Store.Notices.ListWatchesAsync(programs[1].Id));
        Assert.Empty(await DueNoticesAsync());
        Assert.Equal(
            (2, 1, 1),
            (Database.Count("iridium_journal"), Database.Count("iridium_origin"), Database.Count("iridium_tenant"))
        );
    }

    [Fact]
    public async Task The_first_step_of_a_slow_deletion_wakes_everyone_who_waits_for_its_programs()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        foreach (string name in (string[])["cart/a", "cart/b", "cart/c", "other"])
        {
            ProgramRecord program = await CreateAsync(name, of: name == "other" ? null : cart);
            await WatchAsync(name, program.Id, "parent");
        }

        await Store.DeletionJobs.StepAsync(await StartAsync(isTenant: false), maxPrograms: 1, Now);

        Assert.Equal(["cart/a", "cart/b", "cart/c"], await DueNoticesAsync());
    }

    [Fact]
    public async Task A_late_step_of_a_deletion_that_the_store_has_lost_deletes_nothing()
    {
        await CreateAsync("cart/a", of: await DeployAsync("cart"));
        Database.BackUp();
        JobRecord job = await StartAsync(isTenant: true);
        Database.Restore();

        await Connect().DeletionJobs.StepAsync(job, 256, Now);

        Assert.Equal((1, 1), (Database.Count("iridium_deployment"), Database.Count("iridium_program")));
    }

    [Fact]
    public async Task The_store_creates_nothing_in_a_tenant_that_has_moved_until_it_is_resumed()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        await Store.Pauses.BeginMoveAsync(Tenant);

        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(NewProgram("cart/a", of: cart))));
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => DeployAsync("later"));

        await Store.Pauses.EndTransferAsync(Tenant);
        await CreateAsync("cart/a", of: cart);
        await CreateAsync("later/a", of: await DeployAsync("later"));
    }

    [Fact]
    public async Task A_step_of_the_sweep_that_fails_does_not_stop_the_others()
    {
        await CreateAsync("damaged", new CatalogState { Status = ProgramStatus.Completed, EndedAt = Now });
        Database.Execute("UPDATE iridium_program SET crashes = @bytes", [1, 2, 3]);
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("deleted"));

        await Assert.ThrowsAnyAsync<Exception>(() => Store.Sweeper.SweepAsync(Now.AddYears(1)));

        Assert.Equal(0, Database.Count("iridium_tombstone"));
    }

    [Fact]
    public async Task Nodes_that_take_the_same_steps_count_each_program_once()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        await Task.WhenAll(Enumerable.Range(0, 120).Select(i => CreateAsync($"cart/{i}", of: cart)));
        JobRecord job = await StartAsync(isTenant: false);
        ProgramStore[] nodes = [Store, Connect()];

        for (int step = 0; step < 5; step++)
            await Task.WhenAll(nodes.Select(node => node.DeletionJobs.StepAsync(job, 10, Now)));

        Assert.Equal(120, (await FinishAsync(await Store.Jobs.FindAsync(Tenant, job.Id)))!.Succeeded);
        await AssertUsageAsync(0);
    }

    [Fact]
    public async Task A_repeated_deletion_joins_the_job_and_a_deleted_tenant_takes_it_over()
    {
        await CreateAsync("cart/a", of: await DeployAsync("cart"));
        JobRecord first = await StartAsync(isTenant: false);
        JobRecord again = (await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "cart", 7, Now))!;
        Assert.Equal((first.Id, null), (again.Id, (await Store.Jobs.FindAsync(Tenant, first.Id))!.Description.Rate));

        JobRecord tenant = await StartAsync(isTenant: true);

        Assert.Empty(await Store.Jobs.ListAsync(Tenant));
        Assert.Equal(1, (await FinishAsync(tenant))!.Succeeded);
        Assert.All(["program", "origin", "journal", "blob", "blob_hold", "usage", "tenant", "tombstone"], table =>
            Assert.Equal(0, Database.Count($"iridium_{table}"))
        );
    }

    [Fact]
    public void Jobs_of_the_same_millisecond_are_in_order()
    {
        long[] ids =
        [
            .. Enumerable
                .Range(0, 100)
                .Select(_ =>
                    JobRecord
                        .New(NodeEnvironment.Default.NewAscendingId(), JobAction.Upgrade, Tenant, "d", 1, 0, Now)
                        .Id
                ),
        ];

        Assert.Equal(ids.Order(), ids);
    }

    [Fact]
    public async Task Ended_jobs_are_bounded_in_number_and_age_and_running_ones_in_number()
    {
        for (int i = 0; i < JobTable.MaxEnded; i++)
            Assert.NotNull(await Store.Jobs.StartAsync(Upgrade($"d{i}"), "goal", JobTable.MaxEnded));
        await Assert.ThrowsAsync<QuotaExceededException>(() =>
            Store.Jobs.StartAsync(Upgrade("one more"), "goal", JobTable.MaxEnded)
        );
        foreach (JobRecord job in await Store.Jobs.ListRunningAsync())
            await Store.Jobs.EndAsync(job, JobStatus.Cancelled, null, Now);
        JobRecord latest = (await Store.Jobs.StartAsync(Upgrade("latest"), "goal"))!;
        JobRecord running = (await Store.Jobs.StartAsync(Upgrade("running"), "goal"))!;

        await Store.Jobs.EndAsync(latest, JobStatus.Failed, "why", Now.AddDays(2));
        Assert.Equal(JobTable.MaxEnded + 1, Database.Count("iridium_job"));
        await SweepAsync(Now.AddDays(8));

        Assert.Equal([latest.Id, running.Id], (await Store.Jobs.ListAsync(Tenant)).Select(job => job.Id).Order());

        static JobRecord Upgrade(string deployment) =>
            JobRecord.New(NodeEnvironment.Default.NewAscendingId(), JobAction.Upgrade, Tenant, deployment, 1, 0, Now);
    }

    [Fact]
    public async Task An_old_version_stays_only_for_its_programs_or_their_history()
    {
        Options.KeptVersions = 2;
        List<DeploymentRecord> versions = [];
        for (int version = 1; version <= 4; version++)
            versions.Add(await DeployAsync("cart", version));
        await CreateAsync("cart/stays", of: versions[0]);
        ProgramRecord leaves = await CreateAsync("cart/leaves", of: versions[1]);
        await Store.Deletions.DeleteProgramAsync(leaves);
        for (int version = 5; version <= 6; version++)
            await Store.Deployments.AddAsync(versions[3] with { Version = version });

        await SweepAsync(Now);
        Assert.Equal("1 2 5 6", await KeptAsync());
        await SweepAsync(Now.AddDays(6));
        Assert.Equal("1 2 5 6", await KeptAsync());
        await SweepAsync(Now.AddDays(8));
        Assert.Equal("1 5 6", await KeptAsync());
        Assert.Equal(1, Database.Count("iridium_origin"));

        async Task<string> KeptAsync() =>
            string.Join(
                ' ',
                (await Store.Deployments.ListVersionsAsync(Tenant, "cart", 0, 99)).Select(one => one.Version)
            );
    }

    private async Task<JobRecord> StartAsync(bool isTenant) =>
        (
            isTenant
                ? await Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now)
                : await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "cart", null, Now)
        )!;
}
