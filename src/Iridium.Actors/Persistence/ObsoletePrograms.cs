using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Earlier builds could keep a named program in memory only. It left a catalog row without a journal, whose origin has
/// <c>is_durable = 0</c>. No other code has to know of such rows, because opening a store deletes them. Their
/// deployments stay, and create durable instances.
/// </summary>
internal static class ObsoletePrograms
{
    private const int Page = 500;

    public static async Task DeleteAsync(SqlDatabase database, ILogger logger)
    {
        IReadOnlyList<long> origins = await database
            .QueryAsync("SELECT id FROM iridium_origin WHERE is_durable = 0", row => row.Long())
            .ConfigureAwait(false);
        long deleted = 0;
        foreach (long origin in origins)
        {
            while (await ListAsync(database, origin).ConfigureAwait(false) is [_, ..] page)
            {
                await Deletions.DeleteProgramsAsync(database, [.. page]).ConfigureAwait(false);
                deleted += page.Count;
            }
        }
        if (deleted > 0)
            logger.ObsoleteProgramsDeleted(deleted);
    }

    private static Task<IReadOnlyList<long>> ListAsync(SqlDatabase database, long origin) =>
        database.QueryAsync(
            "SELECT instance FROM iridium_program WHERE origin = $1 LIMIT $2",
            row => row.Long(),
            origin,
            Page
        );
}
