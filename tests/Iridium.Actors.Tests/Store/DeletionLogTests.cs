using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Tests;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class DeletionLogTests : StoreTest
{
    [Fact]
    public async Task A_creation_that_was_decided_before_a_namesake_came_and_went_is_fenced()
    {
        ProgramRecord late = NewProgram("cart");
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("cart"));

        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(late)));

        long deletion = await LatestOfAsync("cart");
        await CommitAsync(Creation(late with { PreviousDeletion = deletion }));
        Assert.Equal(deletion, (await Store.FindProgramAsync(late.Id))!.PreviousDeletion);
    }

    [Fact]
    public async Task Numbers_ascend_although_the_clock_has_gone_back()
    {
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("first"));
        Database.Execute("UPDATE iridium_deletion SET number = 2 * number");

        await Store.Deletions.DeleteProgramAsync(await CreateAsync("second"));

        Assert.Equal(await LatestOfAsync("first") + 1, await LatestOfAsync("second"));
    }

    [Fact]
    public async Task The_programs_of_a_deployment_are_deleted_when_it_is_and_not_when_its_job_reaches_them()
    {
        await CreateAsync("cart/ada", of: await DeployAsync("cart"));
        JobRecord? job = await Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "cart", null, Now);
        long? deletion = Store.Database.LatestDeletion.Value;
        Assert.Equal(deletion, await LatestOfAsync("cart/ada"));

        await FinishAsync(job);

        Assert.Equal((deletion, 0L), (await LatestOfAsync("cart/ada"), await LatestOfAsync("cart/bob")));
    }

    [Fact]
    public async Task The_deletion_of_a_tenant_counts_for_every_name()
    {
        await CreateAsync("cart");

        await DeleteTenantAsync();

        Assert.NotEqual(0, await LatestOfAsync("other"));
        Assert.Equal(1, Database.Count("iridium_deletion"));
    }

    [Fact]
    public async Task So_does_one_that_has_expired()
    {
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("first"));
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("second"));
        long first = await LatestOfAsync("first");
        await SweepAsync(DateTimeOffset.UtcNow.AddDays(6));
        Assert.Equal(0, await LatestOfAsync("other"));

        await SweepAsync(DateTimeOffset.UtcNow.AddDays(8));

        Assert.Equal((first, first), (await LatestOfAsync("first"), await LatestOfAsync("other")));
        Assert.Equal(1, Database.Count("iridium_deletion"));
    }

    [Fact]
    public async Task A_tenant_keeps_a_limited_number_and_all_that_a_failover_can_need()
    {
        Options.MaxEventIds = 10;
        await Store.OpenAsync();
        await Store.Tenants.UpdateAsync(Tenant, new() { Limits = new() { MaxHistoryBytes = 1 } });
        for (int index = 0; index < 12; index++)
            await Store.Deletions.DeleteProgramAsync(await CreateAsync($"p{index}"));
        await Store.Database.Storage[Tenant].MaintainAsync();
        Assert.Equal(12, Database.Count("iridium_deletion"));

        long age = 2 * DeletionLog.MinRetention.Ticks;
        long second = await LatestOfAsync("p1") - age;
        Database.Execute($"UPDATE iridium_deletion SET number = number - {age}");
        await Store.Database.Storage[Tenant].MaintainAsync();

        Assert.Equal(10, Database.Count("iridium_deletion"));
        Assert.Equal((second, second), (await LatestOfAsync("p0"), await LatestOfAsync("other")));
    }

    [Fact]
    public async Task A_program_with_the_name_of_its_tenant_is_not_the_tenant()
    {
        await Store.Deletions.DeleteProgramAsync(await CreateAsync(Tenant));

        Assert.NotEqual(0, await LatestOfAsync(Tenant));
        Assert.Equal(0, await LatestOfAsync("other"));
    }

    [Fact]
    public async Task Lookups_that_share_a_transaction_get_their_own_rows_and_deletions()
    {
        ProgramRecord kept = await CreateAsync("kept");
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("gone"));
        string[] names = [.. Enumerable.Repeat<string[]>(["kept", "gone", "new"], 200).SelectMany(three => three)];

        NameLookup[] found = await Task.WhenAll(
            names.Select(name => Store.Names.FindAsync(ProgramId.Parse(Tenant, name)))
        );

        Assert.Equal(
            names.Select(name => (name == "kept" ? kept.Instance : 0, name == "gone")),
            found.Select(one => (one.Program?.Instance ?? 0, one.Deletions.Latest > 0))
        );
    }

    [Fact]
    public async Task A_node_learns_the_latest_deletion_when_it_opens_the_store_and_with_its_lease()
    {
        ProgramStore node = Connect();
        await Store.Deletions.DeleteProgramAsync(await CreateAsync("first"));
        await node.OpenAsync();
        Assert.Equal(await LatestOfAsync("first"), node.Database.LatestDeletion.Value);

        await Store.Deletions.DeleteProgramAsync(await CreateAsync("second"));
        await node.Leases.RenewAsync(new(1, "a", new("a", 0)), registers: false);

        Assert.Equal(await LatestOfAsync("second"), node.Database.LatestDeletion.Value);
    }

    [PostgreSqlFact]
    public async Task No_deletion_is_committed_between_the_numbering_of_a_deployments_and_its_commit()
    {
        await CreateAsync("cart/ada", of: await DeployAsync("cart"));
        ProgramRecord other = await CreateAsync("other");
        Database.Execute(
            """
            CREATE FUNCTION held() RETURNS trigger LANGUAGE plpgsql AS
                'BEGIN PERFORM pg_advisory_xact_lock(56); RETURN NEW; END';
            CREATE CONSTRAINT TRIGGER held AFTER INSERT ON iridium_job INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION held()
            """
        );
        Task ofDeployment;
        Task ofProgram;
        using (Database.Begin("SELECT pg_advisory_xact_lock(56)"))
        {
            ofDeployment = Store.DeletionJobs.DeleteDeploymentAsync(Tenant, "cart", null, Now);
            await TestNode.Until(() => CountWaiting() > 0);
            ofProgram = Connect().Deletions.DeleteProgramAsync(other);
            await TestNode.Until(() => ofProgram.IsCompleted || CountWaiting() > 1);

            // A request could otherwise have this number, and still run in cart/ada.
            Assert.Equal(0, Database.Count("iridium_deletion"));
        }
        await Task.WhenAll(ofDeployment, ofProgram);
        Assert.True(await LatestOfAsync("other") > await LatestOfAsync("cart/ada"));

        // Other tests share the server, and their sessions also wait for advisory locks.
        long CountWaiting() =>
            Database.Count(
                $"""
                pg_locks JOIN pg_stat_activity USING (pid)
                WHERE locktype = 'advisory' AND NOT granted AND application_name = '{Database.Schema}'
                """
            );
    }

    [Fact]
    public async Task A_number_from_an_archive_is_never_ahead_of_the_next_deletion()
    {
        await ImportAsync(new Deletion(DeletionLog.SubjectOf("cart"), long.MaxValue, IsReplacement: false));

        Assert.Equal(1, Database.Count($"iridium_deletion WHERE number < {TimeSpan.TicksPerDay * 100_000}"));
    }

    [Fact]
    public async Task Archives_add_a_bounded_number_of_rows_and_the_rest_counts_for_every_name()
    {
        await Store.OpenAsync();
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < {DeletionLog.MaxExported})
            INSERT INTO iridium_deletion (tenant, scope, subject, is_replacement, number)
            SELECT '{Tenant}', 'program', i, FALSE, 1 FROM n
            """
        );

        await ImportAsync([
            .. Enumerable.Range(1, 9).Select(n => new Deletion(DeletionLog.SubjectOf($"p{n}"), 100 - n, false)),
        ]);

        Assert.Equal(DeletionLog.MaxExported + 1, Database.Count("iridium_deletion"));
        Assert.Equal((99L, 98L), (await LatestOfAsync("p1"), await LatestOfAsync("p9")));
    }

    private async Task ImportAsync(params Deletion[] deletions)
    {
        var batch = new ImportBatch();
        Array.ForEach(deletions, batch.AddDeletion);
        await using var import = new ImportSession(Store.Database, Tenant, new TenantLimits());
        await import.BeginAsync(CancellationToken.None);
        await import.StageAsync(batch, CancellationToken.None);
    }

    private async Task<long> LatestOfAsync(string name) =>
        (await Store.Names.FindAsync(ProgramId.Parse(Tenant, name))).Deletions.Latest;
}
