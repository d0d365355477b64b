using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class ChildrenTests : StoreTest
{
    [Fact]
    public async Task The_sweep_finishes_a_family_whose_deletion_was_interrupted_and_leaves_the_named_children()
    {
        ProgramRecord parent = await CreateAsync("order");
        ProgramRecord[] children = await Task.WhenAll(
            Enumerable.Range(0, 300).Select(number => StartAsync(parent, $"tracker-{number}"))
        );
        await StartAsync(children[^1], "grandchild");
        await StartAsync(await StartAsync(parent, "invoice", isNamed: true), "reminder");

        await Store.Deletions.DeleteProgramAsync(parent);
        await StartAsync(await CreateAsync("order"), "of-successor");
        await SweepAsync(Now);

        Assert.Equal(["invoice", "of-successor", "order", "reminder"], await ListAsync(new()));
        Assert.Equal(["invoice", "of-successor"], await ListAsync(new() { Parent = "order" }));
        Assert.Equal(0, Database.Count("iridium_tombstone"));
        await AssertUsageAsync(4);
    }

    [Fact]
    public async Task A_child_whose_creation_commits_after_its_parent_was_purged_is_deleted_too()
    {
        ProgramRecord parent = await CreateAsync("order");
        await StartAsync(await StartAsync(parent, "child"), "grandchild");
        await Store.Deletions.DeleteProgramAsync(parent);
        Assert.True(await Store.Deletions.PurgeProgramAsync(parent));
        Assert.Empty(await ListAsync(new()));

        await StartAsync(parent, "late");
        await SweepAsync(Now);

        Assert.Empty(await ListAsync(new()));
    }

    [Fact]
    public async Task A_child_that_has_not_ended_outlives_the_retention_of_its_parent()
    {
        ProgramRecord parent = await CreateAsync("order", new() { Status = ProgramStatus.Completed, EndedAt = Now });
        await StartAsync(parent, "tracker");

        await SweepAsync(Now.AddDays(8));

        Assert.Equal(["tracker"], await ListAsync(new()));
        Assert.Equal(["tracker"], await ListAsync(new() { Parent = "order" }));
    }

    private Task<ProgramRecord> StartAsync(ProgramRecord parent, string name, bool isNamed = false) =>
        CreateAsync(
            NewProgram(name) with
            {
                Parent = new(DeletionLog.SubjectOf(parent.Id.Name), isNamed ? null : parent.Sender)
                {
                    Instance = parent.Instance,
                },
            }
        );

    private async Task<IEnumerable<string>> ListAsync(ProgramQuery query) =>
        (await Store.Catalog.ListAsync(Tenant, query, 10)).Select(program => program.Id.Name);
}
