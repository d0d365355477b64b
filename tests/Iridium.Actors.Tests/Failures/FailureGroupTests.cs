using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Failures;

[Trait("Category", "Core")]
public sealed class FailureGroupTests : StoreTest
{
    [Theory]
    [InlineData("shop/order.py:12  KeyError: 'a.py:3  b'\n12 | x\n", "shop/order.py:12")]
    [InlineData("KeyError: 'a.py:3  b'\n", ":0")]
    [InlineData("KeyError: a.py:3  b\n", ":0")]
    [InlineData("", ":0")]
    public void The_line_is_never_taken_from_a_message(string traceback, string place) =>
        Assert.Equal(place, FailureOccurrence.Of(new(Now, "", "", "", traceback), 1, Now).Place.ToString());

    [Fact]
    public async Task Minutes_become_hours_and_groups_expire_with_all_their_rows()
    {
        ProgramRecord program = await CreateAsync("order/1", of: await DeployAsync("order"));
        await FailAsync(program, Failure("A", Now), Failure("A", Now.AddMinutes(1)) with { Count = 4, Version = 2 });
        await FailAsync(program, Failure("A", Now.AddHours(2)), Failure("B", Now.AddDays(20)));

        FailureGroup group = (await ListAsync())[0];
        Assert.Equal(
            (6, Now, Now.AddHours(2), "order/1"),
            (group.Count, group.FirstAt, group.LastAt, group.LastProgram)
        );
        Assert.Equal([1, 2], group.Versions.ToArray());
        Assert.Equal([5, 1], (await ListAsync(Now.AddMinutes(1))).Select(one => one.Count));
        Assert.Equal(["B"], (await ListAsync(Now.AddHours(3))).Select(one => one.Exception));
        Assert.Equal([(1, 1), (1, 4), (1, 1)], await CountsAsync());

        await SweepAsync(Now.AddDays(2));
        Assert.Equal([(60, 5), (60, 1)], await CountsAsync());
        await AssertUsageAsync(1);

        await SweepAsync(Now.AddDays(31));
        Assert.Equal(["B"], (await ListAsync()).Select(one => one.Exception));
        Assert.Equal((1, 1), (Database.Count("iridium_failure_count"), Database.Count("iridium_label")));
        await AssertUsageAsync(1);

        async Task<IEnumerable<(int, long)>> CountsAsync() =>
            (await Store.Failures.FindAsync(Tenant, group.Id, null))!.Counts.Select(count =>
                ((int)(count.End - count.Start).TotalMinutes, count.Count)
            );
    }

    [Fact]
    public async Task A_flood_of_kinds_is_bounded_and_pushes_out_no_group()
    {
        const int Deployments = FailureInbox.MaxGroupsPerTenant / FailureInbox.MaxGroupsPerDeployment + 1;
        const int Kinds = FailureInbox.MaxGroupsPerDeployment + 5;
        await FailAsync(await CreateAsync("rare", of: await DeployAsync("rare")), Failure("Rare", Now));
        for (int number = 0; number < Deployments; number++)
        {
            await FailAsync(
                await CreateAsync($"flood{number}", of: await DeployAsync($"flood{number}")),
                [.. Enumerable.Range(0, Kinds).Select(kind => Failure($"E{kind}", Now))]
            );
        }

        List<FailureGroup> groups = await ListAsync();

        Assert.Equal(FailureInbox.MaxGroupsPerTenant + 1, groups.Count);
        Assert.Equal(1 + Deployments * Kinds, groups.Sum(group => group.Count));
        Assert.Equal("Rare", groups[0].Exception);
        Assert.Equal(5, groups.Single(group => group is { Deployment: "flood0", Exception: FailureGroup.Other }).Count);
        await AssertUsageAsync(Deployments + 1);
    }

    [Fact]
    public async Task Groups_are_billed_and_are_deleted_with_their_deployment_and_their_tenant()
    {
        ProgramRecord order = await CreateAsync("order/1", of: await DeployAsync("order"));
        ProgramRecord cart = await CreateAsync("cart/1", of: await DeployAsync("cart"));
        long before = (await UsageAsync()).StoredBytes;
        await FailAsync(order, Failure("A", Now));
        await FailAsync(cart, Failure("A", Now));
        Assert.Equal(2, (await ListAsync()).Count);
        Assert.True((await UsageAsync()).StoredBytes > before);
        Assert.Empty(await Store.Failures.ListAsync("other", new FailureQuery()));

        await FailAsync(order, Failure("Ungrouped", Now));
        await DeleteDeploymentAsync("order");
        Assert.Equal(["cart"], (await ListAsync()).Select(group => group.Deployment));
        await AssertUsageAsync(1);

        await FailAsync(cart, Failure("Ungrouped", Now));
        await DeleteTenantAsync();
        string[] tables = ["iridium_occurrence", "iridium_failure", "iridium_failure_count", "iridium_label"];
        Assert.All(tables, table => Assert.Equal(0, Database.Count(table)));
    }

    [Fact]
    public async Task A_fenced_commit_records_no_failure_and_a_fault_records_one()
    {
        ProgramRecord program = await CreateAsync("order/1", of: await DeployAsync("order"));
        var stale = new ProgramCommit(program with { Epoch = 99 }, CommitKind.Append)
        {
            Failures = [Failure("A", Now)],
        };

        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(stale));
        await Store.OverwriteAsync(program, Engine.Activations.Quarantine.Fault(program.State, "it diverged", Now));

        Assert.Equal("Fault", Assert.Single(await ListAsync()).Exception);
    }

    private static FailureOccurrence Failure(string type, DateTimeOffset at) =>
        new(type, new SourceLocation("order.py", 3), 1, at, "message\0");

    private Task FailAsync(ProgramRecord program, params FailureOccurrence[] failures) =>
        CommitAsync(new ProgramCommit(program, CommitKind.Append) { Failures = failures });

    private async Task<List<FailureGroup>> ListAsync(DateTimeOffset? since = null)
    {
        await Store.FailureInbox.DrainAsync(Tenant);
        return await Store.Failures.ListAsync(Tenant, new FailureQuery { Since = since });
    }
}
