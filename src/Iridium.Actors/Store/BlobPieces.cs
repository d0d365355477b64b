using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>
/// The content of large blobs, in pieces that they share. The packages and data files of many versions are thus stored
/// and billed once, and the node never has to parse an image.
/// </summary>
/// <remarks>
/// The row of such a blob has no data. Holds and references apply to that row, and a piece lives as long as any blob
/// that has it. Callers hold the lock of the blobs.
/// </remarks>
internal static class BlobPieces
{
    /// <summary>What a tenant pays for the row that links a blob to a piece.</summary>
    private const int LinkBytes = 400;

    private static SqlText OfBlob(string hash) => $"SELECT piece FROM iridium_blob_piece WHERE whole = {hash}";

    public static bool AreUsedFor(ReadOnlyMemory<byte> blob) => blob.Length > ContentChunker.MaxBytes;

    /// <returns>The bytes that the blob costs apart from its pieces.</returns>
    public static int Put(SqlTransaction transaction, BlobHash hash, ReadOnlyMemory<byte> blob, string tenant)
    {
        int count = 0;
        foreach (ReadOnlyMemory<byte> piece in ContentChunker.Split(blob))
        {
            // The prefix keeps the use of a piece apart from that of a blob with the same bytes.
            string name = $"p{BlobHash.Of(piece.Span).Hex}";
            transaction.Add(
                $"""
                INSERT INTO iridium_piece (hash, data) VALUES ({name}, {piece})
                ON CONFLICT (hash) DO UPDATE SET data = excluded.data WHERE iridium_piece.data <> excluded.data
                """
            );
            transaction.Add(
                $"""
                INSERT INTO iridium_blob_piece (whole, place, piece) VALUES ({hash.Hex}, {count}, {name})
                ON CONFLICT (whole, place) DO UPDATE SET piece = excluded.piece
                    WHERE iridium_blob_piece.piece <> excluded.piece
                """
            );
            count++;
            BlobTable.AddUse(transaction, tenant, name, piece.Length);
        }
        return count * LinkBytes;
    }

    /// <summary>Joins the pieces that the store has. The caller checks the result's hash.</summary>
    public static async Task<byte[]> GetAsync(SqlDatabase database, BlobHash hash)
    {
        IReadOnlyList<byte[]> pieces = await database
            .QueryAsync<byte[]>(
                $"""
                SELECT p.data FROM iridium_blob_piece l JOIN iridium_piece p ON p.hash = l.piece
                WHERE l.whole = {hash.Hex} ORDER BY l.place
                """
            )
            .ConfigureAwait(false);
        var whole = new MemoryStream(pieces.Sum(piece => piece.Length));
        foreach (byte[] piece in pieces)
            whole.Write(piece);
        return whole.GetBuffer();
    }

    /// <summary>
    /// Drops the uses and the pieces that were needed only for a blob that the sweep has just checked.
    /// </summary>
    public static void Sweep(SqlTransaction transaction, string hash, long tenant)
    {
        transaction.Add(
            $"""
            DELETE FROM iridium_blob_use WHERE tenant = {tenant} AND hash IN ({OfBlob(hash)}) AND NOT EXISTS (
                SELECT 1 FROM iridium_blob_piece l JOIN iridium_blob_use u ON u.tenant = {tenant} AND u.hash = l.whole
                WHERE l.piece = iridium_blob_use.hash)
            """
        );
        SqlText isDeleted = $"NOT EXISTS (SELECT 1 FROM iridium_blob WHERE hash = {hash})";
        transaction.Add(
            $"""
            DELETE FROM iridium_piece WHERE hash IN ({OfBlob(hash)}) AND {isDeleted} AND NOT EXISTS (
                SELECT 1 FROM iridium_blob_piece WHERE piece = iridium_piece.hash AND whole <> {hash})
            """
        );
        transaction.Add($"DELETE FROM iridium_blob_piece WHERE whole = {hash} AND {isDeleted}");
    }
}
