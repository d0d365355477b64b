using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Events;

/// <summary>Events that share a transaction.</summary>
public sealed class PublishingTests : EventTest
{
    public override Task InitializeAsync() => StartNodeAsync();

    [Fact]
    public async Task A_batch_takes_one_transaction_and_keeps_its_order()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        string[] ids = [.. Enumerable.Range(0, 50).Select(number => $"{number}")];
        List<EventReceipt> receipts = [];

        await Client.PublishAllAsync([.. ids.Select(id => EventOf("go", id))], receipts, default);

        Assert.Equal(ids, receipts.Select(receipt => receipt.Id));
        Assert.Equal(ids, await Client.ListEventsAsync().Select(logged => logged.Id).ToArrayAsync());
        Assert.Single(faults.Operations, operation => operation.Name == "publish");
    }

    [Theory]
    [InlineData("other", typeof(IdempotencyKeyConflictException))]
    [InlineData("no type", typeof(ArgumentException))]
    public async Task No_event_of_a_batch_overtakes_one_that_is_rejected(string type, Type error)
    {
        await Client.PublishAsync(EventOf("go", "taken"));
        IridiumEvent[] batch = [EventOf("go", "first"), EventOf(type, "taken"), EventOf("go", "later")];
        List<EventReceipt> receipts = [];

        await Assert.ThrowsAsync(error, () => Client.PublishAllAsync(batch, receipts, default));

        await Client.PublishAsync(EventOf("go", "last"));
        Assert.Equal("first", Assert.Single(receipts).Id);
        Assert.Equal(["taken", "first", "last"], await Client.ListEventsAsync().Select(one => one.Id).ToArrayAsync());
    }

    [Fact]
    public async Task Tenants_that_publish_at_once_get_only_their_own_subscribers()
    {
        string[] tenants = [.. Enumerable.Range(0, 24).Select(number => $"t{number}")];
        await DeployAsync("app", "@on('go')\ndef go(event): note('go')", tenants[^2]);

        for (int round = 0; round < 2; round++)
        {
            EventReceipt[] receipts = await Task.WhenAll(
                tenants.Select(tenant => Client.ForTenant(tenant).PublishAsync(EventOf("go", $"{round}")))
            );
            Assert.Equal(
                tenants.Select(tenant => tenant == tenants[^2] ? 1 : 0),
                receipts.Select(one => one.Deployments.Count)
            );
        }

        await NotesAsync("go", "go");
        Assert.Equal(2 * tenants.Length, Database.Count("iridium_event WHERE type = 'go'"));
    }

    [Fact]
    public async Task Cached_subscribers_miss_no_deploy()
    {
        Assert.Empty((await Client.PublishAsync(EventOf("go", "1"))).Deployments);
        await DeployAsync("app", "@on('go')\ndef go(event): pass");

        Assert.Equal(["app"], (await Client.PublishAsync(EventOf("go", "2"))).Deployments);
    }

    [PostgreSqlFact]
    public async Task A_locked_tenant_holds_up_no_other()
    {
        ProgramStore store = await Host.Services.Session.GetAsync();
        string[] locked = [.. Enumerable.Range(0, store.Database.Lanes).Select(number => $"t{number}")];
        await Task.WhenAll(locked.Select(tenant => Client.ForTenant(tenant).PublishAsync(EventOf("go", "1"))));
        Task waiting;

        using (Database.Begin("SELECT 1 FROM iridium_tenant WHERE name LIKE 't%' FOR NO KEY UPDATE"))
        {
            waiting = Task.WhenAll(locked.Select(tenant => Client.ForTenant(tenant).PublishAsync(EventOf("go", "2"))));
            await Client.PublishAsync(EventOf("go", "1"));
            await Client.PublishAsync(EventOf("go", "2"));
            Assert.False(waiting.IsCompleted);
        }

        await waiting;
    }

    private static IridiumEvent EventOf(string type, string id) => new(type, null) { Id = id };
}
