namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>The parts of statements that differ between the databases. <see cref="SqlDialect"/> expands them.</summary>
internal static class Db
{
    /// <summary>Locks the rows that a query selects.</summary>
    public static readonly SqlText Lock = SqlText.Raw("{lock}");

    /// <summary>Like <see cref="Lock"/>, but leaves out the rows that another transaction has locked.</summary>
    public static readonly SqlText SkipLocked = SqlText.Raw("{skip_locked}");

    /// <summary>Keeps the rows that a query selects from being deleted, as a foreign key would.</summary>
    public static readonly SqlText Share = SqlText.Raw("{share}");

    /// <summary>The only lock that waits for <see cref="Share"/>.</summary>
    public static readonly SqlText Exclusive = SqlText.Raw("{exclusive}");

    /// <summary>The time on the database's clock.</summary>
    public static readonly SqlText Now = SqlText.Raw("{now}");

    /// <summary>A random 64-bit integer for each row.</summary>
    public static readonly SqlText Random = SqlText.Raw("{random}");

    /// <summary>Has SQLite search <c>iridium_program</c> by tenant and name.</summary>
    public static readonly SqlText ByName = Index("sqlite_autoindex_iridium_program_1");

    /// <summary>Has SQLite search a table by its primary key.</summary>
    public static readonly SqlText ByKey = SqlText.Raw("{by_key}");

    /// <summary>Takes the place of <c>FROM</c> in an insert of one row of constants.</summary>
    public static readonly SqlText Once = SqlText.Raw("WHERE TRUE");

    /// <summary>A query for the <c>name</c> of each table.</summary>
    public static readonly SqlText Tables = SqlText.Raw("{tables}");

    /// <summary>Returns a time relative to <see cref="Now"/>.</summary>
    public static SqlText NowPlus(TimeSpan offset) =>
        $"({Now} + {{microseconds {offset.Ticks / TimeSpan.TicksPerMicrosecond}}})";

    /// <summary>Returns a time as the number of 100-nanosecond ticks since 1970.</summary>
    public static SqlText Ticks(SqlText time) => $"{{ticks {time}}}";

    /// <summary>
    /// Returns a text column in a form for which no index is used, as a unary plus does for a number.
    /// </summary>
    public static SqlText Unindexed(string column) => $"{{unindexed {SqlText.Raw(column)}}}";

    /// <summary>Returns <c>IN</c> with an array whose length the planner does not see.</summary>
    /// <remarks>Otherwise a short array always looks cheaper than the saved plan, and is planned each time.</remarks>
    public static SqlText InFew(long[] values) => $"{{in_few {values}}}";

    /// <summary>Returns a tenant's id in a form whose value the planner does not see.</summary>
    /// <remarks>
    /// PostgreSQL expects one row of a tenant that is newer than its statistics. It would then read all rows of the
    /// tenant, instead of looking up several keys.
    /// </remarks>
    public static SqlText Hidden(long tenant) => $"{{hidden {tenant}}}";

    /// <summary>Has SQLite search a table by an index.</summary>
    public static SqlText Index(string name) => $"{{index {SqlText.Raw(name)}}}";

    /// <summary>Returns a part of a condition that matters only if two transactions can write at once.</summary>
    public static SqlText IfConcurrent(SqlText part) => $"{{if_concurrent {part}}}";

    /// <summary>Returns a condition that is true for the rows that a query finds.</summary>
    /// <param name="from">The query from its <c>FROM</c> on. Unlike an update, it can have a limit.</param>
    public static SqlText Rows(SqlText from) => $"{{rows {from}}}";

    /// <summary>
    /// Returns a table with some columns of a query's first rows, and with <c>fits</c>: whether a row is in their first
    /// page. That ends with the row that reaches the limit of rows or the bytes of a page, so it always has one.
    /// </summary>
    /// <param name="bytes">An expression for a row's size. Neither it nor the columns may load a large value.</param>
    /// <param name="from">The query from its <c>FROM</c> to its order.</param>
    public static SqlText Paged(SqlText columns, SqlText bytes, SqlText from, int rows = TransactionSize.PageRows) =>
        $"""
            (SELECT sizes.*,
                SUM(bytes) OVER w - bytes < {TransactionSize.Page:literal} AND COUNT(*) OVER w <= {rows:literal} AS fits
            FROM (SELECT {columns}, {bytes} AS bytes {from} LIMIT {rows + 1:literal}) sizes
            WINDOW w AS (ROWS UNBOUNDED PRECEDING)) page
            """;

    /// <summary>Returns the condition that a row is in a query's first page.</summary>
    /// <param name="alias">The table's name in that query, and in the one that gets the condition.</param>
    public static SqlText Page(string table, string alias, SqlText from, int rows = TransactionSize.PageRows)
    {
        SqlText page = Paged($"{SqlText.Raw(alias)}.{{row_id}}", StoreTable.BytesOf(table, alias), from, rows);
        return $"{SqlText.Raw(alias)}.{Rows($"FROM {page} WHERE fits")}";
    }

    /// <summary>Deletes a <see cref="Page"/> of the rows that meet a condition, which can have an order.</summary>
    /// <param name="limit">For rows that cannot be large: the number of them that makes a page.</param>
    public static SqlText DeletePage(string table, SqlText condition, int? limit = null)
    {
        SqlText from = $"FROM {SqlText.Raw(table)} WHERE {condition}";
        SqlText page = limit is { } rows ? Rows($"{from} LIMIT {rows}") : Page(table, table, from);
        return $"DELETE FROM {SqlText.Raw(table)} WHERE {page}";
    }
}
