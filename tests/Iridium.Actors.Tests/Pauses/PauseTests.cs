using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Pauses;

[Trait("Category", "Core")]
public sealed class PauseTests : StoreTest
{
    private static readonly ProgramQuery Suspended = new() { Status = ProgramStatus.Suspended };
    private static readonly CatalogState Due = Passivated with { WakeAt = Now };

    [Fact]
    public async Task A_move_is_one_row_that_stops_activations_and_creations_and_ends_only_as_a_whole()
    {
        ProgramRecord placed = await CreateAsync("placed", Due);
        await CreateAsync("elsewhere", Due, tenant: "other");

        Assert.Equal(await Store.Pauses.BeginMoveAsync(Tenant), await Store.Pauses.BeginMoveAsync(Tenant));
        await Store.Pauses.FenceAsync(Tenant, [placed], Now);

        Assert.Equal(1, Database.Count("iridium_pause"));
        Assert.False(await Store.OverwriteAsync(placed, Due));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(NewProgram("late"))));
        Assert.Equal(["elsewhere"], await DueAsync());
        Assert.Equal(["other"], await Store.Catalog.ListDueTenantsAsync(Now));
        Assert.Equal(1, await Store.Pauses.EndTransferAsync(Tenant));
        Assert.Equal(["elsewhere", "placed"], await DueAsync());
    }

    [Fact]
    public async Task Each_pause_has_its_own_scope_and_its_own_end()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        await CreateAsync("cart/a", Due, of: cart);
        await CreateAsync("shop/a", Due, of: await DeployAsync("shop"));
        Database.PauseDeployment(Tenant, "cart");
        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = true });
        await Store.Pauses.BeginMoveAsync(Tenant);
        Assert.Equal(2, await Store.Catalog.CountAsync(Tenant, Suspended));

        await Store.Pauses.EndTransferAsync(Tenant);
        Assert.Empty(await DueAsync());
        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = false });

        Assert.Equal(["shop/a"], await DueAsync());
        Assert.Equal(
            [DeploymentState.Paused, DeploymentState.Active],
            (await Store.Catalog.ListAsync(Tenant, new(), 10)).Select(program => program.DeploymentState)
        );
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(NewProgram("cart/b", of: cart))));
        await DeleteTenantAsync();
        Assert.Equal(0, Database.Count("iridium_pause"));
    }

    [Fact]
    public async Task The_pause_of_an_import_ends_only_after_that_is_complete()
    {
        await using var import = new ImportSession(Store.Database, Tenant, new TenantLimits());
        await import.BeginAsync(CancellationToken.None);
        Assert.Null(await Store.Pauses.EndTransferAsync(Tenant));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(NewProgram("early"))));
        await import.PublishAsync();
        await SweepAsync(Now);
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Creation(NewProgram("early"))));

        Assert.Equal(0, await Store.Pauses.EndTransferAsync(Tenant));

        Assert.Equal(CommitOutcome.Committed, await Store.CommitAsync(Creation(NewProgram("late"))));
    }

    [Fact]
    public async Task The_sweep_finishes_a_disabling_and_a_late_step_ends_nothing_newer()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        DeploymentRecord disabled = cart with { State = DeploymentState.Disabled };
        ProgramRecord old = await CreateAsync("cart/a", Due, of: cart);
        Assert.True(await Store.States.TrySetAsync(cart, DeploymentState.Disabled, Now));
        Assert.False(await Store.States.TrySetAsync(disabled, DeploymentState.Active, Now));
        StoredPause? pause = await Store.Database.FindAsync<StoredPause>(
            ProgramId.DefaultTenant,
            $"SELECT * FROM iridium_pause"
        );

        await SweepAsync(Now);

        Assert.False(await Store.OverwriteAsync(old, Due));
        Assert.True(await Store.States.TrySetAsync(disabled, DeploymentState.Active, Now));
        await CreateAsync("cart/b", Due, of: cart);
        Assert.False(await Store.States.ContinueDisablingAsync(Tenant, pause!, Now));
        Assert.Equal(["cart/b"], await DueAsync());
    }

    [Fact]
    public async Task Due_programs_are_parked_until_their_last_pause_has_ended()
    {
        DeploymentRecord cart = await DeployAsync("cart");
        await CreateAsync("cart/a", Due, of: cart);
        await CreateAsync("shop/a", Due, of: await DeployAsync("shop"));
        await Store.States.TrySetAsync(cart, DeploymentState.Paused, Now);
        Assert.Equal(1, await ParkAsync());
        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = true });
        Assert.Equal(2, await ParkAsync());

        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = false });
        Assert.Equal(["shop/a"], await DueAsync());
        Assert.Equal(1, await ParkAsync());
        await Store.States.TrySetAsync(cart with { State = DeploymentState.Paused }, DeploymentState.Active, Now);

        Assert.Equal(["cart/a", "shop/a"], await DueAsync());

        async Task<long> ParkAsync()
        {
            await SweepAsync(Now);
            return Database.Count("iridium_program WHERE is_parked");
        }
    }

    private async Task<IEnumerable<string>> DueAsync() =>
        (await Store.Catalog.ListDueProgramsAsync(Now, null, 10)).Select(due => due.Id.Name).Order();
}
