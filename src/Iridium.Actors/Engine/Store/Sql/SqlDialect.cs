using System.Text;
using System.Text.RegularExpressions;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Expands the placeholders that let one SQL text serve both databases. Statements get them from
/// <see cref="Db"/>.
/// </summary>
internal sealed partial class SqlDialect
{
    // Placeholder, SQLite, PostgreSQL. An at sign stands for the placeholder's operand.
    private static readonly (string Name, string Sqlite, string PostgreSql)[] Placeholders =
    [
        ("lock", "", "FOR NO KEY UPDATE"),
        ("skip_locked", "", "FOR NO KEY UPDATE SKIP LOCKED"),
        ("share", "", "FOR KEY SHARE"),
        ("exclusive", "", "FOR UPDATE"),
        ("hidden", "@", "(SELECT CAST(@ AS BIGINT))"),
        ("if_concurrent", "", "@"),
        ("in", "IN (SELECT value FROM json_each(@))", "= ANY(@)"),
        ("in_few", "IN (SELECT value FROM json_each(@))", "= ANY(CAST((SELECT @) AS BIGINT[]))"),
        ("index", "INDEXED BY @", ""),
        ("by_key", "NOT INDEXED", ""),
        ("row_id", "rowid AS rowid", "ctid"),
        ("rows", "rowid IN (SELECT rowid @)", "ctid = ANY(ARRAY(SELECT ctid @))"),
        ("unindexed", "+@", "(@ || '')"),
        // PostgreSQL searches an index by the result of a subquery, but not by that of a volatile function.
        ("now", "(CAST(unixepoch('subsec') * 1000 AS INTEGER) * 10000)", "(SELECT clock_timestamp())"),
        ("microseconds", "@ * 10", "@ * INTERVAL '1 microsecond'"),
        ("ticks", "(@)", "(CAST(extract(epoch FROM @) * 1000000 AS BIGINT) * 10)"),
        ("random", "random()", "CAST(random() * 9e18 AS BIGINT)"),
        (
            "tables",
            "SELECT name FROM sqlite_master WHERE type = 'table'",
            "SELECT CAST(tablename AS TEXT) AS name FROM pg_tables WHERE schemaname = ANY(current_schemas(false))"
        ),
    ];

    private SqlDialect(string name) => Name = name;

    public static SqlDialect Sqlite { get; } = new("sqlite");

    public static SqlDialect PostgreSql { get; } = new("postgresql");

    /// <summary>OpenTelemetry's <c>db.system.name</c>.</summary>
    public string Name { get; }

    public string Translate(string sql)
    {
        // The parameters get numbers first, because an expansion can drop one.
        sql = string.Concat(sql.Split('?').Select((part, index) => index == 0 ? part : $"${index}{part}"));
        sql = ArrayOperand().Replace(sql, "{in $1}");
        var text = new StringBuilder(sql);

        // From the last to the first, so that a placeholder within an operand is expanded before the one around it.
        for (int start = sql.Length - 1; start >= 0; start--)
        {
            if (sql[start] != '{')
                continue;
            int end = start;
            while (text[end] != '}')
                end++;
            string[] parts = text.ToString(start + 1, end - start - 1).Split(' ', 2);
            (_, string sqlite, string postgreSql) = Placeholders.First(placeholder => placeholder.Name == parts[0]);
            string expansion = this == Sqlite ? sqlite : postgreSql;
            text.Remove(start, end - start + 1)
                .Insert(start, parts.Length == 2 ? expansion.Replace("@", parts[1]) : expansion);
        }
        return (this == Sqlite ? text.Replace('$', '?') : text).ToString();
    }

    [GeneratedRegex(@"\bIN\s+(\$\d+)")]
    private static partial Regex ArrayOperand();
}
