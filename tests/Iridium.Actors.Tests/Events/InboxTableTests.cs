using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Events;

public sealed class InboxTableTests : StoreTest
{
    private static readonly string Later = TestStore.Time(Now.AddYears(50));

    [Fact]
    public async Task The_end_of_a_pause_wakes_a_backlog_in_pages()
    {
        await AddBacklogAsync("postponed");

        await Store.Inbox.ReleaseAsync(Tenant, "p");

        Assert.Equal(20_000, Database.Count("iridium_inbox WHERE state = 'due'"));
    }

    [Fact]
    public async Task A_rewind_wakes_one_page_of_the_blocked_events()
    {
        await AddBacklogAsync("blocked");

        await Store.Database.WriteAsync(Tenant, "test", transaction =>
        {
            InboxTable.WakeBlocked(transaction);
            return ValueTask.FromResult(true);
        });

        Assert.Equal(2000, Database.Count($"iridium_inbox WHERE due_at < {Later}"));
    }

    private async Task AddBacklogAsync(string state)
    {
        await CreateAsync("p");
        Database.Execute(
            $"""
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 20000)
            INSERT INTO iridium_inbox (tenant, key, kind, target, deployment, position, state, due_at)
            SELECT id, 'key' || n, 'event', 'p/' || n, 'p', n, '{state}', {Later}
            FROM numbers, iridium_tenant
            """
        );
    }
}
