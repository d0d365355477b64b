using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>
/// The content of large blobs, in pieces that they share. The packages and data files of many versions are thus stored
/// and billed once, and the node never has to parse an image.
/// </summary>
/// <remarks>
/// The row of such a blob has no data. Each piece is a blob too, which lives as long as any blob that has it.
/// Callers hold the lock of the blobs.
/// </remarks>
internal static class BlobPieces
{
    private static SqlText OfBlob(string hash) => $"SELECT piece FROM iridium_blob_piece WHERE whole = {hash}";

    public static bool AreUsedFor(ReadOnlyMemory<byte> blob) => blob.Length > ContentChunker.MaxBytes;

    public static void Put(SqlTransaction transaction, BlobHash hash, ReadOnlyMemory<byte> blob)
    {
        int count = 0;
        foreach (ReadOnlyMemory<byte> piece in ContentChunker.Split(blob))
        {
            string name = BlobHash.Of(piece.Span).Hex;
            BlobTable.Write(transaction, name, piece);
            transaction.Add(
                $"""
                INSERT INTO iridium_blob_piece (whole, place, piece) VALUES ({hash.Hex}, {count}, {name})
                ON CONFLICT (whole, place) DO UPDATE SET piece = excluded.piece
                    WHERE iridium_blob_piece.piece <> excluded.piece
                """
            );
            count++;
        }
    }

    /// <summary>Joins the pieces that the store has. The caller checks the result's hash.</summary>
    public static async Task<byte[]> GetAsync(SqlDatabase database, BlobHash hash)
    {
        IReadOnlyList<byte[]> pieces = await database
            .QueryAsync<byte[]>(
                $"""
                SELECT p.data FROM iridium_blob_piece l JOIN iridium_blob p ON p.hash = l.piece AND p.data IS NOT NULL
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
    /// Drops the pieces that were needed only for a blob that the sweep has just checked.
    /// </summary>
    public static void Sweep(SqlTransaction transaction, string hash)
    {
        SqlText isDeleted = $"NOT EXISTS (SELECT 1 FROM iridium_blob WHERE hash = {hash})";
        transaction.Add(
            $"""
            DELETE FROM iridium_blob WHERE hash IN ({OfBlob(hash)}) AND {isDeleted}
                AND {BlobTable.IsUnused($"iridium_blob.hash", SqlText.Empty)}
                AND NOT EXISTS (SELECT 1 FROM iridium_blob_piece WHERE piece = iridium_blob.hash AND whole <> {hash})
            """
        );
        transaction.Add($"DELETE FROM iridium_blob_piece WHERE whole = {hash} AND {isDeleted}");
    }
}
