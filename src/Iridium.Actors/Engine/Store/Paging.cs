using System.Runtime.CompilerServices;

namespace Iridium.Actors.Engine.Store;

/// <summary>Keyset pagination: each page is a query of its own, so a slow reader holds no transaction.</summary>
internal static class Paging
{
    /// <summary>Reads pages until one is not full.</summary>
    /// <param name="pageSize">The fewest rows of a full page, which is 1 for a <see cref="Sql.Db.Page"/>.</param>
    /// <param name="readAfter">Reads the rows that follow a row; for null, the first ones.</param>
    public static async IAsyncEnumerable<T> ReadAllAsync<T>(
        int pageSize,
        Func<T?, Task<IReadOnlyList<T>>> readAfter,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
        where T : class
    {
        IReadOnlyList<T>? page = null;
        do
        {
            page = await readAfter(page?[^1]).WaitAsync(cancellationToken).ConfigureAwait(false);
            foreach (T row in page)
                yield return row;
        } while (page.Count >= pageSize);
    }
}
