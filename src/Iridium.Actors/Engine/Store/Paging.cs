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

    /// <summary>Reads the rows of a query as they are needed. Unless they fill a page, that is one statement.</summary>
    /// <param name="after">Returns the ordered query for the rows that follow a row; for null, for all.</param>
    /// <param name="rows">Those of a page. Large rows need fewer.</param>
    public static IAsyncEnumerable<T> EnumerateAsync<T>(
        this SqlDatabase database,
        SqlAccount account,
        Func<T?, SqlText> after,
        Func<SqlRow, T>? map = null,
        int rows = TransactionSize.PageRows,
        CancellationToken cancellationToken = default,
        [CallerMemberName] string operation = ""
    )
        where T : class
    {
        map ??= row => row.As<T>();
        return ReadAllAsync<T>(
            rows,
            last => database.QueryAsync(account, $"{after(last)} LIMIT {rows:literal}", map, operation),
            cancellationToken
        );
    }

    /// <summary>Like <see cref="EnumerateAsync"/>, but reads all rows at once.</summary>
    public static async Task<IReadOnlyList<T>> QueryAllAsync<T>(
        this SqlDatabase database,
        SqlAccount account,
        Func<T?, SqlText> after,
        Func<SqlRow, T>? map = null,
        int rows = TransactionSize.PageRows,
        [CallerMemberName] string operation = ""
    )
        where T : class =>
        await database
            .EnumerateAsync(account, after, map, rows, default, operation)
            .ToListAsync()
            .ConfigureAwait(false);

    /// <summary>Changes rows a page at a time, each in a transaction of its own.</summary>
    public static async Task ChangeAllAsync(this SqlDatabase database, SqlAccount account, SqlText page)
    {
        while (await database.ExecuteAsync(account, "sweep", page).ConfigureAwait(false) > 0)
            continue;
    }
}
