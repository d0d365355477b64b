using System.Runtime.CompilerServices;

namespace Iridium.Actors.Persistence;

internal static class CatalogReads
{
    private const int Page = 500;

    /// <summary>Returns a retained result unless it had expired at <paramref name="now"/>.</summary>
    public static async Task<StoredResult?> FindResultAsync(
        this IProgramStore store,
        long instance,
        string key,
        DateTimeOffset now
    ) => (await store.FindResultsAsync(instance, [key], now).ConfigureAwait(false))[0];

    /// <summary>Reads all rows that match a query, page by page.</summary>
    public static async IAsyncEnumerable<ProgramRecord> ReadProgramsAsync(
        this IProgramStore store,
        string tenant,
        ProgramQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (true)
        {
            IReadOnlyList<ProgramRecord> page = await store
                .ListProgramsAsync(tenant, query, Page)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            foreach (ProgramRecord program in page)
                yield return program;
            if (page.Count < Page)
                yield break;
            query = query with { After = page[^1].Id.Name };
        }
    }
}
