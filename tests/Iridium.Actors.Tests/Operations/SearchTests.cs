using Iridium.Palladium;

namespace Iridium.Actors.Tests.Operations;

/// <summary>Searches by a Python expression.</summary>
public sealed class SearchTests : IDisposable
{
    private const string Order = """
        import asyncio
        status = "new"
        items = []
        async def place(amount):
            global cents, status
            cents = amount
            items.append(amount)
            status = "waiting for approval" if amount % 2 else "shipped"
            if amount % 2: await asyncio.Event().wait()
        def count(): return len(items)
        """;

    private const int Orders = 40;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_search_sees_passivated_programs_activates_none_and_is_charged()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            await PlaceOrdersAsync(first.Client);
            await first.Client.GetProgram("order", "empty").StartAsync();
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        long before = await FuelAsync(node);

        (string[] keys, SearchProgress progress) = await SearchAsync(
            node,
            """cents > 34 and status == "waiting for approval" """
        );

        Assert.Equal(["35", "37", "39"], keys);
        Assert.Equal(
            (SearchStatus.Completed, Orders + 1, Orders + 1, 3, 1),
            (progress.Status, progress.Candidates, progress.Examined, progress.Matched, progress.Errors)
        );
        Assert.StartsWith("order/empty: NameError", progress.FirstError);
        Assert.InRange(progress.Bytes, 1, progress.Fuel);
        Assert.Equal(before + progress.Fuel, await FuelAsync(node));
        Assert.All(await node.Client.ListProgramsAsync().ToListAsync(), order => Assert.Null(order.Node));
        var waiting = new ProgramQuery { Status = ProgramStatus.Waiting };
        Assert.Equal(["01", "03"], (await SearchAsync(node, "cents < 4  # small", waiting)).Keys);
    }

    [Fact]
    public async Task A_search_sees_active_programs_and_changes_only_its_copies()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await PlaceOrdersAsync(tenant.Client);

        Assert.Equal(["07"], (await SearchAsync(tenant, "items.pop() == 7")).Keys);
        Assert.Equal(["08"], (await SearchAsync(tenant, "[item for item in items if item == 8]")).Keys);
        Assert.Equal(["09"], (await SearchAsync(tenant, "info().key == '09' and count()")).Keys);
        Assert.Equal(1, await tenant.Client.GetProgram("order", "07").Call<int>("count"));
        await using TestTenant other = await TestTenant.CreateAsync();
        Assert.Equal(0, (await other.Client.SearchProgramsAsync("True").LastAsync()).Progress.Examined);
    }

    [Fact]
    public async Task A_bad_filter_is_rejected_with_its_position_and_a_search_ends_with_its_budget()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await PlaceOrdersAsync(tenant.Client);

        var invalid = await Assert.ThrowsAsync<InvalidScriptException>(() => SearchAsync(tenant, "cents > > 3"));
        Assert.Contains(":1:9", invalid.Message);
        await Assert.ThrowsAsync<InvalidScriptException>(() => SearchAsync(tenant, "cents) or (True"));

        var small = new SearchOptions { MaxFuel = 10_000_000 };
        (string[] keys, SearchProgress looped) = await SearchAsync(
            tenant,
            "cents != 2 or any(iter(int, 1))",
            options: small
        );
        Assert.Equal(["00", "01"], keys);
        Assert.Equal((SearchStatus.OutOfFuel, "order/02"), (looped.Status, looped.Last));
        Assert.InRange(looped.Fuel, small.MaxFuel / 2, 2 * small.MaxFuel);

        (string[] some, SearchProgress cut) = await SearchAsync(tenant, "True", options: new() { MaxBytes = 1 });
        (string[] rest, _) = await SearchAsync(tenant, "True", new ProgramQuery { After = cut.Last });
        Assert.Equal(SearchStatus.OutOfBytes, cut.Status);
        Assert.Equal(Enumerable.Range(0, Orders).Select(key => $"{key:00}"), some.Concat(rest));
    }

    [Fact]
    public async Task A_cancelled_search_examines_no_further_program()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await PlaceOrdersAsync(tenant.Client);
        using var cancellation = new CancellationTokenSource();
        await using var updates = tenant.Client.SearchProgramsAsync("True").GetAsyncEnumerator(cancellation.Token);
        Assert.True(await updates.MoveNextAsync());
        Assert.InRange(updates.Current.Progress.Examined, 1, Orders - 1);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await updates.MoveNextAsync());
    }

    private static async Task<long> FuelAsync(TestNode node) =>
        (await (await node.Services.Session.GetAsync()).Tenants.FindAsync(ProgramId.DefaultTenant))!.Usage.Fuel;

    private static async Task<(string[] Keys, SearchProgress Progress)> SearchAsync(
        ITestTenant tenant,
        string filter,
        ProgramQuery? query = null,
        SearchOptions? options = null
    )
    {
        List<SearchUpdate> updates = await tenant.Client.SearchProgramsAsync(filter, query, options).ToListAsync();
        return ([.. updates.SelectMany(update => update.Matches).Select(match => match.Id.Key)], updates[^1].Progress);
    }

    private static async Task PlaceOrdersAsync(IridiumClient client)
    {
        await client.DeployAsync("order", TestNode.Source(Order, "order.py"));
        await Task.WhenAll(Enumerable.Range(0, Orders).Select(PlaceAsync));

        async Task PlaceAsync(int amount)
        {
            ProgramHandle order = client.GetProgram("order", $"{amount:00}");
            await order.SendAsync("place", [amount]);
            await TestNode.Until(async () => await order.Call<int>("count") == 1);
        }
    }
}
