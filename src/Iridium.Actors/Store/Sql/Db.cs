namespace Iridium.Actors.Store.Sql;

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

    /// <summary>Has SQLite search a table by its primary key.</summary>
    public static readonly SqlText ByKey = SqlText.Raw("{by_key}");

    /// <summary>A query for the <c>name</c> of each table.</summary>
    public static readonly SqlText Tables = SqlText.Raw("{tables}");

    /// <summary>Has SQLite search a table by an index.</summary>
    public static SqlText Index(string name) => $"{{index {SqlText.Raw(name)}}}";

    /// <summary>Returns the bytes of a text column.</summary>
    public static SqlText Utf8(string column) => $"{{utf8 {SqlText.Raw(column)}}}";

    /// <summary>Returns a part of a condition that matters only if two transactions can write at once.</summary>
    public static SqlText IfConcurrent(SqlText part) => $"{{if_concurrent {part}}}";

    /// <summary>Returns a condition that is true for the rows that a query finds.</summary>
    /// <param name="from">The query from its <c>FROM</c> on. Unlike an update, it can have a limit.</param>
    public static SqlText Rows(SqlText from) => $"{{rows {from}}}";

    /// <summary>Returns a statement that deletes a limited number of rows.</summary>
    /// <param name="condition">It can end with an <c>ORDER BY</c>.</param>
    public static SqlText DeletePage(string table, SqlText condition, int limit)
    {
        SqlText from = $"FROM {SqlText.Raw(table)}";
        return $"DELETE {from} WHERE {Rows($"{from} WHERE {condition} LIMIT {limit}")}";
    }
}
