using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>Keyset pagination: each page is a query of its own, so a slow reader holds no transaction.</summary>
internal static class Paging
{
    /// <summary>Reads pages until one is not full.</summary>
    /// <param name="pageSize">The fewest rows of a full page, which is 1 for a <see cref="Db.Page"/>.</param>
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

    /// <summary>Reads all rows of a query. Unless they fill a page, that takes one statement.</summary>
    /// <param name="after">Returns the ordered query for the rows that follow a row; for null, for all.</param>
    /// <param name="rows">Those of a page. Large rows need fewer.</param>
    public static async Task<IReadOnlyList<T>> QueryAllAsync<T>(
        this SqlDatabase database,
        SqlAccount account,
        Func<T?, SqlText> after,
        Func<SqlRow, T>? map = null,
        int rows = TransactionSize.PageRows,
        [CallerMemberName] string operation = ""
    )
        where T : class
    {
        Task<IReadOnlyList<T>> ReadAfter(T? last) =>
            database.QueryAsync(account, $"{after(last)} LIMIT {rows:literal}", map ?? RowMapper<T>.Read, operation);
        return await ReadAllAsync<T>(rows, ReadAfter, default).ToListAsync().ConfigureAwait(false);
    }

    /// <summary>Changes rows a page at a time, each in a transaction of its own.</summary>
    public static async Task ChangeAllAsync(this SqlDatabase database, SqlAccount account, SqlText page)
    {
        while (await database.ExecuteAsync(account, "sweep", page).ConfigureAwait(false) > 0)
            continue;
    }
}
