namespace Iridium.Actors.Tests.Failures;

/// <summary>The groups of failures, as an application sees them.</summary>
public sealed class FailureTests : IDisposable
{
    private const string Order = """
        import json
        def price(sku): return {}[sku]
        async def place(sku): return price(sku)
        def parse(): return json.loads("{")
        def ping(): pass
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Each_failure_is_counted_once_in_its_group_across_a_crash()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            await first.DeployAsync("order", Order);
            foreach (string key in (string[])["a", "b", "b"])
            {
                CallId placed = await first.Client.GetProgram("order", key).SendAsync("place", [key]);
                await Assert.ThrowsAnyAsync<Exception>(() => first.Client.GetResultAsync<int>(placed));
            }
            await Assert.ThrowsAnyAsync<Exception>(() => first.Client.GetProgram("order", "c").Call("parse"));
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        foreach (string key in (string[])["a", "b", "c"])
            await node.Client.GetProgram("order", key).Call("ping");

        IReadOnlyList<FailureGroup> groups = await node.Client.Failures.ListAsync();

        Assert.Equal(
            [("order", "KeyError", "order.py", 2, 3L), ("order", "JSONDecodeError", "order.py", 4, 1L)],
            groups.Select(group => (group.Deployment, group.Exception, group.File, group.Line, group.Count))
        );
        Assert.Equal(3, (await node.Client.Failures.GetAsync(groups[0].Id))!.Counts.Sum(count => count.Count));
        Assert.Null(await node.Client.ForTenant("other").Failures.GetAsync(groups[0].Id));
        var members = new ProgramQuery { FailureGroup = groups[0].Id };
        Assert.Equal(["a", "b"], await node.Client.ListProgramsAsync(members).Select(one => one.Id.Key).ToListAsync());
        Assert.Equal(0, await node.Client.ForTenant("other").CountProgramsAsync(members));

        await node.Client.GetProgram("order", "a").DismissFailuresAsync();
        Assert.Equal(2, await node.Client.CountProgramsAsync(members with { Deployment = "order" }));
        Assert.Equal(1, await node.Client.CountProgramsAsync(members with { Status = ProgramStatus.Failing }));
        await node.Client.GetProgram("order", "a").DeleteAsync();
        Assert.Equal(1, await node.Client.CountProgramsAsync(members));
    }
}
