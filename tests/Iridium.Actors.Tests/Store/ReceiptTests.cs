using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Tests;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class ReceiptTests : StoreTest
{
    [Fact]
    public async Task After_one_lost_write_no_process_writes_until_it_has_accepted_the_loss()
    {
        ProgramRecord program = await CreateAsync("p");
        ProgramStore bystander = Connect();
        await bystander.Blobs.PutAsync(Bytes(1, 1), new BlobOwner("bystander", ""));
        Database.Execute("CREATE TABLE backup AS SELECT * FROM iridium_receipt");
        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = false });
        Database.Execute("DELETE FROM iridium_receipt WHERE id NOT IN (SELECT id FROM backup)");

        foreach (ProgramStore store in (ProgramStore[])[Store, bystander])
        {
            Assert.False(store.Database.HasGoneBack);
            var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                store.CommitAsync(Append(program, 2))
            );
            Assert.Contains("gone back in time", error.Message);
            Assert.True(store.Database.HasGoneBack);
            await store.AcceptRewindAsync();
        }

        Assert.Equal(Store.Database.Generation, bystander.Database.Generation);
        await CommitAsync(Append(program, 2));
        Assert.Equal(CommitOutcome.Committed, await bystander.CommitAsync(Append(program, 3)));
    }

    [Fact]
    public async Task Accepting_a_loss_makes_blocked_events_due()
    {
        await CreateAsync("p");
        Database.Execute(
            $"""
            INSERT INTO iridium_inbox (tenant, key, kind, target, deployment, position, state, due_at)
            SELECT id, 'key', 'event', 'p', 'p', 1, 'blocked', {TestStore.Time(Now.AddYears(50))} FROM iridium_tenant
            """
        );
        Assert.Empty((await Store.Inbox.PollAsync(Now)).Ranges);

        await Store.AcceptRewindAsync();

        Assert.Equal([new InboxRange(Tenant, "p", InboxState.Blocked)], (await Store.Inbox.PollAsync(Now)).Ranges);
    }

    [Fact]
    public async Task Concurrent_writes_raise_no_alarm_and_leave_few_receipts()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async _ =>
                {
                    for (int i = 0; i < 150; i++)
                        await Store.Tenants.AddUsageAsync(Tenant, new("", 1, 0));
                })
        );

        Assert.Equal(600, (await UsageAsync()).Calls);
        Assert.InRange(Database.Count("iridium_receipt"), 1, 400);
        Assert.InRange(Database.Count("iridium_usage"), 1, 8);
    }
}
