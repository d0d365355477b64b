using Iridium.Palladium;

namespace Iridium.Actors.Tests.Client;

public sealed class LabelTests : IDisposable
{
    private const string Order = """
        import asyncio
        from iridium import label
        label(status="new")
        approved = asyncio.Event()
        def tag(**labels): label(**labels)
        async def place():
            await asyncio.sleep(0)
            label(status="waiting")
            await approved.wait()

        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_label_is_committed_with_its_call_and_survives_a_crash_and_an_upgrade()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            await first.DeployAsync("order", Order);
            await TagAsync(first, "1", ("customer", "ada"), ("status", "paid"));
            await TagAsync(first, "2", ("customer", "ada"));
            await TagAsync(first, "3", ("customer", "ada"));
            await TagAsync(first, "3", ("customer", "a=b é"), ("status", null));
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        Assert.Equal(["1", "2"], await FindAsync(node, ("customer", "ada")));
        Assert.Equal(["1"], await FindAsync(node, ("customer", "ada"), ("status", "paid")));
        Assert.Equal(
            new Dictionary<string, string> { ["customer"] = "a=b é" },
            (await node.Client.GetProgram("order", "3").DescribeAsync()).Labels.ToDictionary()
        );

        await node.DeployAsync("order", Order + "def added(): pass");
        await node.Client.GetProgram("order", "1").Call("added");
        await node.Client.GetProgram("order", "2").DeleteAsync();
        Assert.Equal(["1"], await FindAsync(node, ("customer", "ada"), ("status", "paid")));
        Assert.Empty(await FindAsync(node, ("status", "new")));
        Assert.Equal(3, _store.Count("iridium_label"));
    }

    [Fact]
    public async Task A_workflow_that_only_waits_afterward_stores_its_label()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle order = await tenant.DeployAsync("order", Order);

        await order.SendAsync("place", []);

        await TestNode.Until(order, described => described.Labels.GetValueOrDefault("status") == "waiting");
        Assert.Equal([""], await FindAsync(tenant, ("status", "waiting")));
    }

    [Fact]
    public async Task Invalid_labels_change_nothing_and_valid_ones_are_exported()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("order", Order);
        (string, object?)[][] invalid =
        [
            [("customer", "ada"), ("a b", "c")],
            [("customer", 1)],
            [("customer", "a\nstatus=forged")],
            [("customer", new string('x', 201))],
            [.. Enumerable.Range(0, 16).Select(number => ($"key{number}", (object?)""))],
        ];

        foreach ((string, object?)[] labels in invalid)
            await Assert.ThrowsAsync<UncaughtException>(() => TagAsync(tenant, "1", labels));
        await Assert.ThrowsAsync<ArgumentException>(() => FindAsync(tenant, ("#failure", "0")));

        var archive = new MemoryStream();
        await tenant.Client.ExportAsync(archive);
        archive.Position = 0;
        await using TestTenant copy = await TestTenant.CreateAsync();
        await copy.Client.ImportAsync(archive);
        var query = new ProgramQuery { Labels = new Dictionary<string, string> { ["status"] = "new" } };
        Assert.Equal(["status"], (await copy.Client.ListProgramsAsync(query).SingleAsync()).Labels.Keys);
    }

    private static Task TagAsync(ITestTenant tenant, string key, params (string, object?)[] labels) =>
        tenant
            .Client.GetProgram("order", key)
            .CallAsync<object?>("tag", [], new CallOptions { NamedArguments = labels.ToDictionary() });

    private static async Task<List<string>> FindAsync(ITestTenant tenant, params (string, string)[] labels)
    {
        var query = new ProgramQuery { Labels = labels.ToDictionary() };
        List<string> keys = await tenant.Client.ListProgramsAsync(query).Select(one => one.Id.Key).ToListAsync();
        Assert.Equal(keys.Count, await tenant.Client.CountProgramsAsync(query));
        return keys;
    }
}
