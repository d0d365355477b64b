using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Events;

public sealed class InboxTableTests : StoreTest
{
    [Fact]
    public async Task The_end_of_a_pause_wakes_a_backlog_in_pages()
    {
        await CreateAsync("p");
        Database.Execute(
            $"""
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 20000)
            INSERT INTO iridium_inbox (tenant, key, kind, target, deployment, position, state, due_at)
            SELECT id, 'key' || n, 'event', 'p/' || n, 'p', n, 'postponed', {TestStore.Time(Now.AddYears(50))}
            FROM numbers, iridium_tenant
            """
        );

        await Store.Inbox.ReleaseAsync(Tenant, "p");

        Assert.Equal(20_000, Database.Count("iridium_inbox WHERE state = 'due'"));
    }
}
