using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>A message that one node has left for another.</summary>
/// <param name="Sender">The id of the node that has written it.</param>
internal sealed record StoredMessage(long Number, long Sender, byte[] Data);

/// <summary>
/// Carries messages between a standby and the other nodes, in place of a connection. As on a network, a message can be
/// lost, late or repeated, so nothing durable depends on a row.
/// </summary>
internal sealed class MessageTable(SqlDatabase database)
{
    /// <summary>
    /// An older message is not delivered, because its sender has repeated it by then. This also keeps a reading from
    /// passing over all the deleted rows that an open snapshot retains.
    /// </summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private const int PageRows = 512;

    /// <summary>A page takes no further message beyond this size.</summary>
    private const int PageBytes = 4 << 20;

    private static readonly SqlText IsExpired = $"written_at < (SELECT {Db.NowPlus(-Lifetime)})";

    /// <summary>Selects a message whose recipient has ended, or has not read it in time.</summary>
    public static readonly SqlText Sweepable =
        $"SELECT 1 FROM iridium_message WHERE {IsExpired} ORDER BY written_at LIMIT 1";

    // With one lane, the messages of a tenant are numbered in the order in which they were sent.
    private readonly Batcher<SqlText, SqlStatement> _writes = new(database, lanes: 1, inserts =>
        database.WriteAsync("relay", write => ValueTask.FromResult(Array.ConvertAll(inserts, one => write.Add(one))))
    );

    /// <param name="tenant">Whose turn the write takes.</param>
    public Task WriteAsync(string tenant, long sender, long recipient, byte[] data) =>
        _writes.RunAsync(
            tenant,
            $"""
            INSERT INTO iridium_message (sender, recipient, written_at, data)
            VALUES ({sender}, {recipient}, {Db.Now}, {data})
            """
        );

    /// <summary>Reads the oldest messages for a node.</summary>
    public Task<IReadOnlyList<StoredMessage>> ReadAsync(long recipient) =>
        database.QueryAsync(
            $"""
            SELECT number, sender, data FROM (
                SELECT number, sender, data, SUM(length(data)) OVER (ORDER BY number) - length(data) AS preceding_bytes
                FROM iridium_message {Db.Index("iridium_message_recipient")}
                WHERE recipient = {recipient} AND written_at >= (SELECT {Db.NowPlus(-Lifetime)})) waiting
            WHERE preceding_bytes < {PageBytes} ORDER BY number LIMIT {PageRows}
            """,
            row => new StoredMessage(row.Long("number"), row.Long("sender"), row.Bytes("data"))
        );

    public Task DeleteAsync(long[] numbers) =>
        database.DeleteAsync($"DELETE FROM iridium_message WHERE number {Db.InFew(numbers)}");

    /// <returns>Whether there may be more.</returns>
    public Task<bool> SweepAsync() => database.WriteIfAnyAsync("sweep", Sweepable, async (transaction, _) =>
        {
            transaction.AllowReserve();
            return await transaction.ExecuteAsync(Db.DeletePage("iridium_message", IsExpired, PageRows)) == PageRows;
        });
}
