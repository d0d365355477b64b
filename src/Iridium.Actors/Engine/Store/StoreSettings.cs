using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>Checks the settings of a database that a node depends on, and that a transaction cannot choose.</summary>
/// <remarks>
/// Each transaction names its isolation level, so that default does not matter. With another encoding than UTF-8, a
/// store would work until a commit has a character that it lacks, and that program would then never run again.
/// </remarks>
internal static class StoreSettings
{
    private static readonly Rule[] OfSqlite =
    [
        new("encoding", "UTF-8", "Choose a new file.") { Value = $"(SELECT encoding FROM pragma_encoding)" },
    ];

    private static readonly Rule[] OfPostgreSql =
    [
        new("server_encoding", "UTF8", "Use a database that was created with ENCODING 'UTF8' TEMPLATE template0."),
        new("client_encoding", "UTF8", "Remove it from the connection string, and unset PGCLIENTENCODING."),
        new("in_hot_standby", "off", "Connect to the primary server.")
        {
            Value = $"CASE WHEN pg_is_in_recovery() THEN 'on' ELSE 'off' END",
        },
        new("default_transaction_read_only", "off", "Reset it for the server, the database and the role."),
    ];

    private sealed record Rule(string Name, string Required, string Advice)
    {
        public SqlText Value { get; init; } = $"current_setting({Name})";
    }

    /// <summary>Returns why a node cannot use a database; null if it can.</summary>
    public static async ValueTask<string?> FindProblemAsync(SqlTransaction transaction, StoreLocation location)
    {
        Rule[] rules = location.Dialect == SqlDialect.Sqlite ? OfSqlite : OfPostgreSql;
        SqlQuery<string>[] values = Array.ConvertAll(rules, rule => transaction.Add<string>($"SELECT {rule.Value}"));
        await transaction.FlushAsync();
        foreach ((Rule rule, string value) in rules.Zip(values.Select(query => query.Rows[0])))
        {
            if (value != rule.Required)
                return $"The store {location} cannot be used, because its setting {rule.Name} is {value}, and must be "
                    + $"{rule.Required}. It was not changed. {rule.Advice}";
        }
        return null;
    }

    /// <exception cref="StoreUnavailableException">A node cannot use the database.</exception>
    public static async Task RequireAsync(SqlDatabase database)
    {
        if (
            await database.InspectAsync(read => FindProblemAsync(read, database.Location)).ConfigureAwait(false) is
            { } problem
        )
            throw new StoreUnavailableException(problem);
    }
}
