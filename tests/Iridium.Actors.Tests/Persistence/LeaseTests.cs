using Iridium.Actors.Persistence;

namespace Iridium.Actors.Tests.Persistence;

public sealed class LeaseTests : StoreTest
{
    [Fact]
    public async Task Of_clusters_that_start_together_one_gets_the_lease()
    {
        IProgramStore[] stores = [.. Enumerable.Range(0, 6).Select(_ => Connect())];
        Assert.Single((await Task.WhenAll(stores.Select(store => store.OpenAsync()))).Distinct());
        LeaseRenewal[] renewals = await Task.WhenAll(
            stores.Select((store, i) => store.RenewLeaseAsync(Node(i), nodes => nodes.Count == 0))
        );
        NodeRecord winner = Assert.Single(renewals, renewal => renewal.IsGranted).Nodes.Single();
        Assert.All(renewals, renewal => Assert.Equal(winner.Id, renewal.Nodes.Single().Id));
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(2)]
    public async Task A_lease_ages_by_the_databases_clock_even_if_that_was_set_back(int hours)
    {
        await Store.RenewLeaseAsync(Node(1), _ => true);
        Database.Execute($"UPDATE iridium_node SET renewed_at = renewed_at + {hours * TimeSpan.TicksPerHour}");
        LeaseRenewal renewal = await Store.RenewLeaseAsync(Node(2), _ => true);
        Assert.InRange(renewal.Nodes.Single(node => node.Id == 1).Age.TotalHours, 1.5, 2.5);
        Assert.InRange((renewal.Now - DateTimeOffset.UtcNow).TotalHours, -0.5, 0.5);
    }

    [Fact]
    public async Task The_revision_changes_with_tenants_and_deployments()
    {
        Func<Task>[] changes =
        [
            () => Task.CompletedTask,
            () => DeployAsync("cart"),
            () => Store.UpdateTenantAsync(Tenant, new() { IsSuspended = true }),
            () => DeleteDeploymentAsync("cart"),
            () => DeleteTenantAsync(),
        ];
        HashSet<long> revisions = [];
        foreach (Func<Task> change in changes)
        {
            await change();
            Assert.True(revisions.Add((await Store.RenewLeaseAsync(Node(1), _ => true)).Revision));
        }
        await CreateAsync("p");
        Assert.Contains((await Store.RenewLeaseAsync(Node(1), _ => true)).Revision, revisions);
    }

    [Fact]
    public async Task An_owner_without_a_row_counts_as_a_node_whose_lease_has_ended()
    {
        await Store.RenewLeaseAsync(Node(1), _ => true);
        await CreateAsync("registered", new CatalogState { Status = ProgramStatus.Running, Owner = 1 });
        await CreateAsync("orphan", new CatalogState { Status = ProgramStatus.Running, Owner = 2 });

        LeaseRenewal leases = await Store.ReadLeasesAsync();

        Assert.Equal([(1, false), (2, true)], leases.Nodes.Select(node => (node.Id, node.IsRevoked)));
        Assert.Equal(1, await Store.ReleaseRevokedAsync(2, Now, 10));
        Assert.Single((await Store.ReadLeasesAsync()).Nodes);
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

    [Fact]
    public async Task Releasing_a_node_fences_its_programs_and_then_removes_its_lease()
    {
        var running = new CatalogState { Status = ProgramStatus.Running, Owner = 1 };
        await Store.RenewLeaseAsync(Node(1), _ => true);
        ProgramRecord durable = await CreateAsync("durable", running);
        ProgramRecord second = await CreateAsync("second", running);
        ProgramRecord elsewhere = await CreateAsync("elsewhere", running with { Owner = 2 });

        Assert.Equal((1, 1), (await Store.ReleaseNodeAsync(1, Now, 1), Database.Count("iridium_node")));
        Assert.Equal((1, 0), (await Store.ReleaseNodeAsync(1, Now, 1), Database.Count("iridium_node")));
        Assert.Equal(0, await Store.ReleaseNodeAsync(1, Now, 1));

        Assert.Equal(
            durable with
            {
                Epoch = 2,
                State = running with { Owner = null, WakeAt = Now },
            },
            await Store.FindProgramAsync(durable.Id)
        );
        Assert.Equal(running with { Owner = null, WakeAt = Now }, (await Store.FindProgramAsync(second.Id))!.State);
        Assert.Equal(elsewhere, await Store.FindProgramAsync(elsewhere.Id));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(durable, 2)));
    }

    [Fact]
    public async Task Only_a_lease_that_is_recent_and_not_revoked_is_extended()
    {
        Assert.False((await Store.ExtendLeaseAsync(1, TimeSpan.MaxValue)).IsGranted);
        await Store.RenewLeaseAsync(Node(1), isAllowed: null);
        Database.ExpireLeases();
        NodeRecord expired = (await Store.ReadLeasesAsync()).Nodes.Single();
        Assert.False((await Store.ExtendLeaseAsync(1, TimeSpan.FromHours(1))).IsGranted);
        LeaseRenewal extended = await Store.ExtendLeaseAsync(1, TimeSpan.MaxValue);
        Assert.True(extended.IsGranted);

        Assert.False(await Store.RevokeLeaseAsync(expired));
        Assert.True(await Store.RevokeLeaseAsync(extended.Nodes.Single()));

        Assert.True(
            await Store.ExtendLeaseAsync(1, TimeSpan.MaxValue) is { IsGranted: false, Nodes: [{ IsRevoked: true }] }
        );
        Assert.True(await Store.RenewLeaseAsync(Node(1), null) is { IsGranted: true, Nodes: [{ IsRevoked: false }] });
    }

    [Fact]
    public async Task A_node_loses_its_programs_only_while_its_lease_is_revoked()
    {
        var running = new CatalogState { Status = ProgramStatus.Running, Owner = 1 };
        NodeRecord node = (await Store.RenewLeaseAsync(Node(1), null)).Nodes.Single();
        ProgramRecord durable = await CreateAsync("durable", running);
        Assert.Equal(0, await Store.ReleaseRevokedAsync(1, Now, 10));

        await Store.RevokeLeaseAsync(node);
        Assert.Equal(1, await Store.ReleaseRevokedAsync(1, Now, 10));

        Assert.Equal(
            new CatalogState { Status = StoredStatus.Passivated, WakeAt = Now },
            (await Store.FindProgramAsync(durable.Id))!.State
        );
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Append(durable, 2)));
        Assert.Empty(await Store.ListOwnedAsync(1));
    }

    [PostgreSqlFact]
    public async Task A_stalled_renewal_or_heartbeat_does_not_hold_up_another_node()
    {
        var member = new MemberSituation(Node(2), WasAdmitted: false);
        await Store.RenewLeaseAsync(Node(1), null);
        await Store.Members.HeartbeatAsync(member, null);
        using IDisposable stalled = Database.Begin(
            $"""
            UPDATE iridium_store SET revision = revision; UPDATE iridium_node SET renewed_at = 1;
            SELECT pg_advisory_xact_lock({0x49726964}, {(int)Actors.Persistence.Sql.AdvisoryLock.Members})
            """
        );

        Assert.True((await Store.RenewLeaseAsync(Node(2), null)).IsGranted);
        Assert.True((await Store.ExtendLeaseAsync(2, TimeSpan.MaxValue)).IsGranted);
        Assert.Equal(
            MemberAction.Stay,
            (await Store.Members.HeartbeatAsync(member with { WasAdmitted = true }, null)).Action
        );
    }

    private static NodeRecord Node(long id) =>
        new(id, $"node{id}", $"akka.tcp://iridium@127.0.0.1:{id}", $"machine/{id}");
}
