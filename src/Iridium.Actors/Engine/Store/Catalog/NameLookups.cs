using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>What the store has under a program's name.</summary>
/// <param name="Program">Null if the name is free.</param>
internal readonly record struct NameLookup(ProgramRecord? Program, NameDeletions Deletions);

/// <summary>
/// Looks up the names of programs that are about to be activated. A burst of creations shares transactions (benchmark
/// `instances`). It is thread-safe.
/// </summary>
internal sealed class NameLookups(SqlDatabase database)
{
    private readonly Batcher<ProgramId, NameLookup> _reads = new(database, database.Lanes, (shared, ids) =>
        ReadAsync(database, shared, ids)
    );

    /// <summary>
    /// Reads from one snapshot which program has a name, and which deletions a new one would come after.
    /// </summary>
    public Task<NameLookup> FindAsync(ProgramId id) => _reads.RunAsync(id.Tenant, id);

    private static async Task<NameLookup[]> ReadAsync(SqlDatabase database, SqlAccount shared, ProgramId[] ids)
    {
        var queries = await database
            .ReadEachAsync(shared, nameof(FindAsync), ids, (read, id) =>
                (Programs: CatalogTable.Find(read, id), Deletions: DeletionLog.Find(read, id))
            )
            .ConfigureAwait(false);
        database.LatestDeletion.Raise(queries.Max(one => one.Deletions.Rows[0].Latest));
        return Array.ConvertAll(queries, one => new NameLookup(
            one.Programs.Rows.FirstOrDefault(),
            one.Deletions.Rows[0].OfName
        ));
    }
}
