using System.Text;

namespace Iridium.Actors.Store.Sql;

/// <summary>Reads the schema's version and applies the missing <see cref="StoreMigrations"/>.</summary>
/// <remarks>
/// DbUp is not used: it takes no lock against concurrent first starts, and accepts any schema that is newer than its
/// scripts.
/// </remarks>
internal static class StoreSchema
{
    private const string CreateVersionTable =
        "CREATE TABLE IF NOT EXISTS iridium_schema (version {key}, applied_at BIGINT NOT NULL)";

    public static int Version => StoreMigrations.All.Length;

    /// <returns>0 for an empty database. A newer release can have made it exceed <see cref="Version"/>.</returns>
    /// <exception cref="StoreUnavailableException">This release cannot use the schema.</exception>
    public static async ValueTask<int> ReadVersionAsync(SqlTransaction transaction, StoreLocation location)
    {
        List<string> tables = await transaction.QueryAsync<string>(
            $"""
            SELECT name FROM ({Db.Tables}) t WHERE name IN ('iridium_schema', 'iridium_program', 'iridium_journal',
                'iridium_image')
            """
        );
        if (tables.Count == 0)
            return 0;
        if (!tables.Contains("iridium_schema"))
        {
            throw new StoreUnavailableException(
                $"The store {location} was written by a pre-release version of Iridium, and cannot be "
                    + $"migrated. It was not changed. "
                    + "Choose another location, or delete the store if you no longer need its programs."
            );
        }
        int version = await transaction.FindAsync<int>($"SELECT MAX(version) FROM iridium_schema");
        if (version <= Version)
            return version;
        int oldest = await transaction.FindAsync<int>($"SELECT oldest_level FROM iridium_store");
        return oldest <= Compatibility.Level
            ? version
            : throw new StoreUnavailableException(
                $"The store {location} has schema version {version}, which needs {Compatibility.Describe(oldest)}. "
                    + $"This one has level {Compatibility.Level}. The store was not changed. Upgrade this node."
            );
    }

    /// <returns>False if another process migrated first.</returns>
    public static async ValueTask<bool> MigrateAsync(SqlTransaction transaction, StoreLocation location)
    {
        transaction.Lock(AdvisoryLock.Schema);
        int current = await ReadVersionAsync(transaction, location);
        if (current >= Version)
            return false;
        IEnumerable<string> statements = Enumerable
            .Range(current + 1, Version - current)
            .SelectMany(version => Statements(version, location.Dialect));
        // SQLite parses every trigger again after each ALTER TABLE, which tripled the time to create a store. A new
        // store has no rows for a migration to change, so it needs its triggers only at the end.
        if (current == 0)
            statements = [CreateVersionTable, .. statements.OrderBy(CreatesTrigger)];
        foreach (string statement in statements)
            transaction.Add(SqlText.Raw(statement));
        return true;

        static bool CreatesTrigger(string sql) => sql.StartsWith("CREATE TRIGGER", StringComparison.Ordinal);
    }

    public static async ValueTask<(string Id, long Generation)> ReadIdentityAsync(SqlTransaction transaction) =>
        (
            await transaction.QueryAsync($"SELECT id, generation FROM iridium_store", row =>
                (row.Text("id"), row.Long("generation"))
            )
        ).Single();

    /// <summary>Returns all migrations as one script. PostgreSQL's skips those that are already applied.</summary>
    public static string GetScript(SqlDialect dialect)
    {
        bool isSqlite = dialect == SqlDialect.Sqlite;
        var script = new StringBuilder(isSqlite ? "PRAGMA auto_vacuum = INCREMENTAL;\n" : "");
        script.Append($"BEGIN;\n{CreateVersionTable};\n");
        for (int version = 1; version <= Version; version++)
        {
            script.Append($"\n-- Version {version}\n");
            if (!isSqlite)
                script.Append(
                    $"DO $$ BEGIN IF NOT EXISTS (SELECT 1 FROM iridium_schema WHERE version = {version}) THEN\n"
                );
            foreach (string statement in Statements(version, dialect))
                script.Append($"{statement};\n");
            if (!isSqlite)
                script.Append("END IF; END $$;\n");
        }
        return dialect.Translate(script.Append("\nCOMMIT;\n").ToString());
    }

    private static string[] Statements(int version, SqlDialect dialect) =>
        [
            .. StoreMigrations
                .All[version - 1]
                .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
            .. StoreTable
                .Billed.Where(table => table.Since == version)
                .SelectMany(table => table.CreateTriggers(dialect)),
            $"INSERT INTO iridium_schema (version, applied_at) VALUES ({version}, {{now}})",
        ];
}
