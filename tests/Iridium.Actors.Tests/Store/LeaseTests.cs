using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class LeaseTests : StoreTest
{
    private static readonly CatalogState Running = new() { Status = ProgramStatus.Running, Owner = 1 };

    private LeaseTable Leases => Store.Leases;

    [Fact]
    public async Task Of_clusters_that_start_together_one_gets_the_lease()
    {
        ProgramStore[] stores = [.. Enumerable.Range(0, 6).Select(_ => Connect())];
        Assert.Single((await Task.WhenAll(stores.Select(store => store.OpenAsync()))).Distinct());

        NodeReading[] readings = await Task.WhenAll(
            stores.Select((store, id) => store.Leases.AcquireAsync(Node(id), nodes => nodes.Count == 0))
        );

        Assert.Single(readings.Select(reading => reading.Nodes.Single(node => node.HasLease).Id).Distinct());
    }

    [Fact]
    public async Task Of_two_nodes_that_remove_each_other_at_once_one_stays()
    {
        await AcquireAsync(1);
        await AcquireAsync(2);

        IReadOnlyList<Verdict>[] applied = await Task.WhenAll(RemoveAsync(by: 1, 2), RemoveAsync(by: 2, 1));

        Assert.Single(applied.SelectMany(verdicts => verdicts));
        Assert.Single((await Leases.ReadAsync()).Nodes, node => node is { HasLease: true, IsRemoved: false });

        Task<IReadOnlyList<Verdict>> RemoveAsync(long by, long other) =>
            Connect()
                .Leases.ApplyAsync(nodes =>
                    nodes.Single(node => node.Id == by).IsRemoved ? [] : [new Verdict.Remove(Node(other), "")]
                );
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(2)]
    public async Task A_lease_ages_by_the_databases_clock_even_if_that_was_set_back(int hours)
    {
        await AcquireAsync(1);
        Database.Execute(
            $"UPDATE iridium_node SET renewed_at = {TestStore.Time(DateTimeOffset.UtcNow.AddHours(hours))}"
        );
        NodeReading reading = await AcquireAsync(2);
        Assert.InRange(reading.Nodes.Single(node => node.Id == 1).Age.TotalHours, 1.5, 2.5);
        Assert.InRange((reading.Now - DateTimeOffset.UtcNow).TotalHours, -0.5, 0.5);
    }

    [Fact]
    public async Task The_revision_changes_with_tenants_and_deployments()
    {
        Func<Task>[] changes =
        [
            () => Task.CompletedTask,
            () => DeployAsync("cart"),
            () => Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = true }),
            () => DeleteDeploymentAsync("cart"),
            () => DeleteTenantAsync(),
        ];
        HashSet<long> revisions = [];
        foreach (Func<Task> change in changes)
        {
            await change();
            Assert.True(revisions.Add((await AcquireAsync(1)).Revisions.Of(Tenant)));
        }
        await CreateAsync("p");
        Assert.Contains((await AcquireAsync(1)).Revisions.Of(Tenant), revisions);
    }

    [Fact]
    public async Task A_change_concerns_only_its_tenant_unless_the_log_has_a_gap()
    {
        Revisions before = (await Leases.ReadAsync()).Revisions;
        await DeployAsync("cart");
        Revisions deployed = (await Leases.ReadAsync()).Revisions;
        Assert.NotEqual(before.Of(Tenant), deployed.Of(Tenant));
        Assert.Equal(before.Of("other"), deployed.Of("other"));

        await Store.Tenants.UpdateAsync("other", new() { IsSuspended = true });
        await Store.Database.WriteAsync(ProgramId.DefaultTenant, "test", transaction =>
        {
            for (int change = 0; change < Revisions.MaxLogged; change++)
                Revisions.Advance(transaction, Tenant);
            return ValueTask.FromResult(true);
        });
        Assert.NotEqual(deployed.Of("other"), (await Leases.ReadAsync()).Revisions.Of("other"));
    }

    [Fact]
    public async Task An_owner_without_a_row_counts_as_a_node_that_has_crashed()
    {
        await AcquireAsync(1);
        await AcquireAsync(3);
        await CreateAsync("registered", Running);
        await CreateAsync("orphan", Running with { Owner = 2 });

        NodeReading reading = await Leases.ReadAsync();

        Assert.Equal(
            [(1, true, true), (2, false, true), (3, true, false)],
            reading.Nodes.Select(node => (node.Id, node.HasLease, node.OwnsPrograms))
        );
        Assert.Equal(OwnerStatus.Crashed, await Leases.FindOwnerAsync(2));
        Assert.Equal(1, await Leases.ReleaseAsync(2, Now, 10));
        Assert.Equal([1, 3], (await Leases.ReadAsync()).Nodes.Select(node => node.Id));
    }

    [Fact]
    public async Task A_row_is_not_taken_over_with_usage_that_its_owner_has_changed_since_it_was_read()
    {
        ProgramRecord read = await CreateAsync("p", new CatalogState { Status = ProgramStatus.Running, Owner = 1 });
        await CommitAsync(Checkpoint(read, read.State with { Fuel = 10 }));

        Assert.False(await Store.OverwriteAsync(read, read.State with { Owner = null }));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Activation(read, 2) with { PreviousFuel = 0 }));
        await CommitAsync(Activation(read, 2) with { PreviousFuel = 10 });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Programs_are_released_and_fenced_only_while_their_node_has_no_lease(bool hasCrashed)
    {
        NodeRecord node = (await AcquireAsync(1)).Nodes.Single();
        ProgramRecord program = await CreateAsync("first", Running);
        await CreateAsync("second", Running);
        ProgramRecord elsewhere = await CreateAsync("elsewhere", Running with { Owner = 2 });
        Assert.Equal(0, await Leases.ReleaseAsync(1, Now, 10));

        await ApplyAsync(new Verdict.Revoke(node, hasCrashed));

        Assert.Equal(hasCrashed ? OwnerStatus.Crashed : OwnerStatus.Revoked, await Leases.FindOwnerAsync(1));
        Assert.Equal(1, await Leases.ReleaseAsync(1, Now, 1));
        Assert.Single(await Store.Leases.ListOwnedAsync(1));
        Assert.Equal(1, await Leases.ReleaseAsync(1, Now, 10));
        Assert.Equal(
            new CatalogState { Status = hasCrashed ? ProgramStatus.Running : StoredStatus.Passivated, WakeAt = Now },
            (await Store.FindProgramAsync(program.Id))!.State
        );
        Assert.Equal(elsewhere, await Store.FindProgramAsync(elsewhere.Id));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(program, 2)));
    }

    [Fact]
    public async Task A_renewal_voids_a_revocation_that_was_decided_before_it_and_never_grants_a_lease()
    {
        Assert.Empty((await Leases.RenewAsync(Node(1), registers: false)).Nodes);
        Assert.False((await Leases.RenewAsync(Node(1), registers: true)).Nodes.Single().HasLease);
        await AcquireAsync(1);
        Database.Execute($"UPDATE iridium_node SET renewed_at = {TestStore.Time(0)}");
        NodeRecord overdue = (await Leases.ReadAsync()).Nodes.Single();
        NodeRecord renewed = (await Leases.RenewAsync(Node(1) with { Unreachable = [7, 8] }, false)).Nodes.Single();
        Assert.Equal([7L, 8L], renewed.Unreachable.AsEnumerable());

        Assert.Empty(await ApplyAsync(new Verdict.Revoke(overdue, HasCrashed: true)));
        Assert.Single(await ApplyAsync(new Verdict.Revoke(renewed, HasCrashed: true)));

        Assert.False((await Leases.RenewAsync(Node(1), registers: true)).Nodes.Single().HasLease);
        Assert.True((await AcquireAsync(1)).Nodes is [{ HasLease: true, HasCrashed: false }]);
    }

    [PostgreSqlFact]
    public async Task A_stalled_renewal_or_decision_does_not_hold_up_the_renewal_of_another_node()
    {
        await AcquireAsync(1);
        await AcquireAsync(2);
        using IDisposable stalled = Database.Begin(
            $"""
            UPDATE iridium_store SET revision = revision; UPDATE iridium_node SET renewed_at = {TestStore.Time(
                1
            )} WHERE id = 1;
            SELECT pg_advisory_xact_lock('iridium_store'::regclass::integer, {(int)
                Engine.Store.Sql.AdvisoryLock.Members})
            """
        );

        Assert.True((await Leases.RenewAsync(Node(2), registers: false)).Nodes[1].HasLease);
    }

    private static NodeRecord Node(long id) =>
        new(id, $"node{id}", new MemberId($"akka.tcp://iridium@127.0.0.1:{id}", id));

    private Task<NodeReading> AcquireAsync(long id) => Leases.AcquireAsync(Node(id), _ => true);

    private Task<IReadOnlyList<Verdict>> ApplyAsync(Verdict verdict) => Leases.ApplyAsync(_ => [verdict]);
}
