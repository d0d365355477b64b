using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>A message that one node has left for another, or a piece of it.</summary>
/// <param name="Sender">The id of the node that has written it.</param>
/// <param name="Party">Its tenant.</param>
/// <param name="Message">Distinguishes it from the other messages of its sender.</param>
/// <param name="Start">The offset of <paramref name="Data"/> within the <paramref name="Total"/> bytes.</param>
internal sealed record MessagePiece(
    long Number,
    long Sender,
    string Party,
    long Message,
    int Start,
    int Total,
    byte[] Data
);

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

    /// <summary>About what a shared write has, and so what another tenant's message waits for.</summary>
    public const int PieceBytes = 128 << 10;

    /// <summary>A page takes no further piece beyond this size. It exceeds a write, so a reader keeps up.</summary>
    private const int PageBytes = 8 * PieceBytes;

    private static readonly SqlText IsExpired = $"written_at < (SELECT {Db.NowPlus(-Lifetime)})";

    /// <summary>Selects a message whose recipient has ended, or has not read it in time.</summary>
    public static readonly SqlText Sweepable =
        $"SELECT 1 FROM iridium_message WHERE {IsExpired} ORDER BY written_at LIMIT 1";

    private long _messages;

    // With one lane, the messages of a tenant are numbered in the order in which they were sent.
    private readonly Batcher<(SqlText Insert, int Bytes), SqlStatement> _writes = new(
        database,
        lanes: 1,
        (shared, pieces) =>
            database.WriteAsync(shared, "relay", write =>
                ValueTask.FromResult(Array.ConvertAll(pieces, one => write.Add(one.Insert)))
            )
    )
    {
        BytesOf = piece => piece.Bytes,
        MaxCost = 2 * PieceBytes,
    };

    /// <summary>Writes a message in pieces, between which other tenants have their turns.</summary>
    /// <remarks>One thread calls it, so the pieces of one tenant's messages are not mixed.</remarks>
    /// <param name="tenant">Whose turns the write and the read take.</param>
    public Task WriteAsync(string tenant, long sender, long recipient, byte[] data)
    {
        long message = ++_messages;
        List<Task> pieces = [];
        for (int start = 0; start < data.Length; start += PieceBytes)
        {
            ReadOnlyMemory<byte> piece = data.AsMemory(start, Math.Min(PieceBytes, data.Length - start));
            SqlText insert = $"""
                INSERT INTO iridium_message (sender, recipient, party, message, start, total, written_at, data)
                VALUES ({sender}, {recipient}, {tenant}, {message}, {start}, {data.Length}, {Db.Now}, {piece})
                """;
            pieces.Add(_writes.RunAsync(tenant, (insert, piece.Length)));
        }
        return Task.WhenAll(pieces);
    }

    /// <summary>Reads a page of a node's messages. Those of each tenant keep their order.</summary>
    /// <remarks>
    /// The page takes the oldest message of each tenant, the smallest first, then the next of each, and so on. In the
    /// order of their numbers, one tenant's backlog would delay all others until their messages expire.
    /// </remarks>
    public Task<IReadOnlyList<MessagePiece>> ReadAsync(long recipient) =>
        database.QueryAsync<MessagePiece>(
            NodeTask.Relay,
            $"""
            SELECT number, sender, party, message, start, total, data FROM iridium_message
            WHERE number IN (
                SELECT number FROM (
                    SELECT number, turn, bytes, SUM(bytes) OVER (ORDER BY turn, bytes, number) - bytes AS earlier_bytes
                    FROM (
                        SELECT number, length(data) AS bytes,
                            ROW_NUMBER() OVER (PARTITION BY party ORDER BY number) AS turn
                        FROM iridium_message {Db.Index("iridium_message_recipient")}
                        WHERE recipient = {recipient} AND written_at >= (SELECT {Db.NowPlus(-Lifetime)})) waiting
                    ) in_turns
                WHERE earlier_bytes < {PageBytes} ORDER BY turn, bytes, number LIMIT {PageRows})
            ORDER BY number
            """
        );

    public Task DeleteAsync(long[] numbers) =>
        database.DeleteAsync(NodeTask.Relay, $"DELETE FROM iridium_message WHERE number {Db.InFew(numbers)}");

    /// <returns>Whether there may be more.</returns>
    public Task<bool> SweepAsync() =>
        database.WriteIfAnyAsync(NodeTask.Housekeeping, "sweep", Sweepable, async (transaction, _) =>
        {
            transaction.AllowReserve();
            return await transaction.ExecuteAsync(Db.DeletePage("iridium_message", IsExpired, PageRows)) == PageRows;
        });
}
