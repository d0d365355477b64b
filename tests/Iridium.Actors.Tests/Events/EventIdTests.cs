using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Events;

[Trait("Category", "Core")]
public sealed class EventIdTests : StoreTest
{
    [Fact]
    public async Task A_tenant_within_its_budget_keeps_only_the_latest_ids_of_expired_events()
    {
        Options.MaxEventIds = 10;
        Options.HistoryRetention = TimeSpan.FromHours(1);
        ProgramStore store = Connect();
        await store.OpenAsync();
        StoredEvent[] events =
        [
            .. from source in (string[])["/shop", $"{EventNames.WebhookSourcePrefix}bank"]
            from number in Enumerable.Range(0, 12)
            select new StoredEvent
            {
                Id = $"{number}",
                Type = "paid",
                Source = source,
            },
        ];
        await store.Events.AppendAsync(Tenant, events, Now);

        await store.Events.SweepAsync(Now.AddHours(2));
        await store.Database.Storage[Tenant].MaintainAsync();

        List<Publication> repeated = await store.Events.AppendAsync(Tenant, events, Now.AddHours(2));
        Assert.Equal("..xxxxxxxxxx...........x", string.Concat(repeated.Select(one => one.IsDuplicate ? 'x' : '.')));
    }
}
