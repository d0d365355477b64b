using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class MessageTableTests : StoreTest
{
    private const long Flooder = 1,
        Other = 2,
        Recipient = 3;

    [Theory]
    [InlineData(600, 10)]
    [InlineData(12, MessageTable.PieceBytes)]
    public async Task A_backlog_of_one_tenant_does_not_keep_another_from_the_next_page(int count, int bytes)
    {
        IEnumerable<Task> flood = Enumerable
            .Range(0, count)
            .Select(_ => Store.Messages.WriteAsync("evil", Flooder, Recipient, new byte[bytes]));
        await Task.WhenAll(flood);
        await Store.Messages.WriteAsync("good", Other, Recipient, new byte[100]);
        // However slow the writes were, none has expired.
        Database.Execute("UPDATE iridium_message SET written_at = (SELECT MAX(written_at) FROM iridium_message)");

        IReadOnlyList<MessagePiece> page = await Store.Messages.ReadAsync(Recipient);

        Assert.Equal(Other, page[^1].Sender);
        Assert.InRange(page.Count, 2, count - 1);
        long first = Database.Scalar("SELECT MIN(number) FROM iridium_message");
        Assert.All(page.SkipLast(1).Index(), one => Assert.Equal(first + one.Index, one.Item.Number));
    }

    [Fact]
    public async Task Another_tenants_message_passes_most_of_a_large_one()
    {
        await Store.OpenAsync();
        Task large;
        Task small;
        using (Database.Begin(TestStore.IsPostgreSql ? "LOCK TABLE iridium_message" : "SELECT 1"))
        {
            large = Store.Messages.WriteAsync("evil", Flooder, Recipient, new byte[4 << 20]);
            small = Store.Messages.WriteAsync("good", Other, Recipient, new byte[100]);
        }
        await Task.WhenAll(large, small);

        const string Earlier = "number < (SELECT number FROM iridium_message WHERE party = 'good')";
        Assert.InRange(Database.Scalar($"SELECT SUM(length(data)) FROM iridium_message WHERE {Earlier}"), 1, 1 << 20);
    }
}
