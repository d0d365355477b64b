using Iridium.Palladium;
using Microsoft.EntityFrameworkCore;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>A host function's changes and events take effect once for each idempotency key.</summary>
public sealed class SaveOnceTests
{
    private readonly IdempotencyKey _key = new(Guid.NewGuid());

    [Fact]
    public async Task A_repeated_call_changes_nothing_and_gets_the_same_result_until_its_key_is_forgotten()
    {
        await using Shop shop = await Shop.StartAsync();
        await using ShopDb db = shop.Open();
        await Assert.ThrowsAsync<HostException>(() => db.SaveOnceAsync(_key, async () =>
            {
                db.Add(new Note { Text = "rolled back" });
                await db.SaveChangesAsync();
                throw new HostException("no");
            }));

        Note first = await AddNoteAsync(db, "first");
        await shop.Clock.AdvanceAsync(TimeSpan.FromDays(29));
        Note second = await AddNoteAsync(db, "second");

        Assert.NotEqual(0, first.Id);
        Assert.Equal((first.Id, "first"), (second.Id, second.Text));
        Assert.Equal(["first"], db.Notes.Select(note => note.Text));
        Assert.Equal([1], await shop.SeenAsync());
        await shop.Clock.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.Empty(db.Set<SavedHostCall>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_is_retried_takes_effect_once(bool losesReply)
    {
        var commits = new FlakyCommits(losesReply);
        await using Shop shop = await Shop.StartAsync(commits.Register);
        await using ShopDb db = shop.Open();

        Note note = await AddNoteAsync(db, "text");

        Assert.True(commits.HasFailed);
        Assert.Equal([note.Id], db.Notes.Select(one => one.Id));
        Assert.Equal([1], await shop.SeenAsync());
    }

    [PostgresFact]
    public async Task Of_two_attempts_that_overlap_the_first_to_commit_wins()
    {
        await using Shop shop = await Shop.StartAsync();
        await using ShopDb slow = shop.Open(),
            fast = shop.Open();

        Note note = await slow.SaveOnceAsync(_key, async () =>
        {
            await Task.Run(() => AddNoteAsync(fast, "fast"));
            return slow.Add(new Note { Text = "slow" }).Entity;
        });

        Assert.Equal("fast", note.Text);
        Assert.Equal(["fast"], slow.Notes.Select(one => one.Text));
    }

    [Fact]
    public async Task An_entity_that_was_loaded_before_is_an_error()
    {
        using var database = new TestDatabase();
        await using ShopDb db = database.Open();
        db.Attach(new Note { Id = 1, Text = "" });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => AddNoteAsync(db, "text"));

        Assert.Contains("already tracks a Note", error.Message);
    }

    private Task<Note> AddNoteAsync(ShopDb db, string text) => db.SaveOnceAsync(_key, () =>
        {
            db.Publish("acme", new Counted(1));
            return Task.FromResult(db.Add(new Note { Text = text }).Entity);
        });
}
