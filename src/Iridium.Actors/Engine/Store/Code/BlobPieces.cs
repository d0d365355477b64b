using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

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
    /// <summary>At most 2 MiB. All deploys wait for such a transaction, and on SQLite all commits do.</summary>
    private const int PiecesPerTransaction = 16;

    /// <summary>At most 8 MiB, and usually a fifth of that.</summary>
    private const int PiecesPerRead = 64;

    public readonly record struct Piece(int Place, BlobHash Hash, ReadOnlyMemory<byte> Data);

    /// <param name="Place">Null if the blob's own row has its data.</param>
    private sealed record StoredPiece(string Whole, long? Place, byte[] Data);

    private static SqlText OfBlob(string hash) => $"SELECT piece FROM iridium_blob_piece WHERE whole = {hash}";

    public static bool AreUsedFor(ReadOnlyMemory<byte> blob) => blob.Length > ContentChunker.MaxBytes;

    /// <summary>Returns whether a blob is too large for one transaction.</summary>
    public static bool AreWrittenApart(ReadOnlyMemory<byte> blob) =>
        blob.Length > PiecesPerTransaction * ContentChunker.MaxBytes;

    /// <summary>Cuts a blob into its pieces, and hashes them.</summary>
    public static IEnumerable<Piece> Of(ReadOnlyMemory<byte> blob) =>
        ContentChunker.Split(blob).Select((data, place) => new Piece(place, BlobHash.Of(data.Span), data));

    public static void Put(SqlTransaction transaction, BlobHash whole, IEnumerable<Piece> pieces)
    {
        foreach ((int place, BlobHash hash, ReadOnlyMemory<byte> data) in pieces)
        {
            BlobTable.Write(transaction, hash.Hex, data);
            transaction.Add(
                $"""
                INSERT INTO iridium_blob_piece (whole, place, piece) VALUES ({whole.Hex}, {place}, {hash.Hex})
                ON CONFLICT (whole, place) DO UPDATE SET piece = excluded.piece
                    WHERE iridium_blob_piece.piece <> excluded.piece
                """
            );
        }
    }

    /// <summary>Returns the short transactions that write the pieces of a blob that is held, in their order.</summary>
    /// <remarks>
    /// Until the last one, the blob is incomplete, and nothing may refer to it. Each throws a
    /// <see cref="ProgramNotFoundException"/> if the blob's owner has been deleted meanwhile.
    /// </remarks>
    public static IEnumerable<Func<SqlTransaction, ValueTask<bool>>> StepsOf(BlobHash whole, ReadOnlyMemory<byte> blob)
    {
        foreach (Piece[] pieces in Of(blob).Chunk(PiecesPerTransaction))
            yield return transaction => WriteAsync(transaction, pieces);

        async ValueTask<bool> WriteAsync(SqlTransaction transaction, Piece[] pieces)
        {
            transaction.Lock(AdvisoryLock.Blobs);
            // A sweep removes all pieces of a blob together, so the previous one shows that none is missing.
            SqlText isIntact = $"""
                SELECT 1 FROM iridium_blob WHERE hash = {whole.Hex}
                    AND ({pieces[0].Place} = 0 OR EXISTS ({OfBlob(whole.Hex)} AND place = {pieces[0].Place - 1}))
                """;
            if (!await transaction.FindAsync<bool>(isIntact))
                throw new ProgramNotFoundException("The code was not stored, because its owner has been deleted.");
            Put(transaction, whole, pieces);
            return true;
        }
    }

    /// <summary>Reads a blob, whether or not it has pieces. The caller checks its hash.</summary>
    /// <param name="extra">Another one for the first statement, unless it has more than half a page.</param>
    /// <returns>Null for each that has no row.</returns>
    public static async Task<(byte[]? Blob, byte[]? Extra)> GetAsync(
        SqlDatabase database,
        SqlAccount account,
        BlobHash hash,
        BlobHash? extra = null
    )
    {
        List<StoredPiece> pieces = [];
        for (int from = 0; from == 0 || pieces.Exists(one => one.Place == from - 1); from += PiecesPerRead)
        {
            string? other = from == 0 ? extra?.Hex : null;
            SqlText query = $"""
                {SelectPage(hash.Hex, from)} UNION ALL {SelectPage(other, from)} AND NOT EXISTS (
                    SELECT 1 FROM iridium_blob_piece WHERE whole = {other} AND place = {PiecesPerRead / 2:literal})
                """;
            pieces.AddRange(await database.QueryByKeysAsync(account, query, ToPiece).ConfigureAwait(false));
        }
        return (Join(pieces, hash), Join(pieces, extra));

        static StoredPiece ToPiece(SqlRow row) =>
            new(row.Text("hash"), row.LongOrNull("place"), row.BytesOrNull("data") ?? []);
    }

    private static SqlText SelectPage(string? whole, int from) =>
        $"""
            SELECT b.hash, l.place, COALESCE(b.data, (SELECT data FROM iridium_blob WHERE hash = l.piece)) AS data
            FROM iridium_blob b LEFT JOIN iridium_blob_piece l
                ON l.whole = {whole} AND l.place >= {from} AND l.place < {from + PiecesPerRead} AND b.data IS NULL
            WHERE b.hash = {whole}
            """;

    private static byte[]? Join(List<StoredPiece> pieces, BlobHash? whole)
    {
        StoredPiece[] own = [.. pieces.Where(one => one.Whole == whole?.Hex).OrderBy(one => one.Place)];
        if (own.Length <= 1)
            return own.FirstOrDefault()?.Data;
        var joined = new MemoryStream(own.Sum(one => one.Data.Length));
        foreach (StoredPiece piece in own)
            joined.Write(piece.Data);
        return joined.GetBuffer();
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
