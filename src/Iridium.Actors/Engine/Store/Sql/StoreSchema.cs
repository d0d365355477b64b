using System.Text;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>Reads the schema's version and applies the missing <see cref="StoreMigrations"/>.</summary>
/// <remarks>
/// DbUp is not used: it takes no lock against concurrent first starts, and accepts any schema that is newer than its
/// scripts.
/// </remarks>
internal static class StoreSchema
{
    /// <summary>The number of the latest script.</summary>
    public const int Version = 1;

    /// <summary>The compatibility level of 1.0.0-rc.4. Earlier stores have no fingerprint.</summary>
    private const int FirstLevel = 4;

    /// <returns>0 for an empty database. A newer release can have made it exceed <see cref="Version"/>.</returns>
    /// <exception cref="StoreUnavailableException">This release cannot use the schema.</exception>
    public static async ValueTask<int> ReadVersionAsync(SqlTransaction transaction, StoreLocation location)
    {
        List<string> tables = await transaction.QueryAsync<string>(
            $"""
            SELECT name FROM ({Db.Tables}) t
                WHERE name IN ('iridium_schema', 'iridium_program', 'iridium_journal', 'iridium_receipt')
            """
        );
        if (tables.Count == 0)
            return 0;
        // The first two release candidates had iridium_schema, and the builds before them had no receipts.
        if (tables.Contains("iridium_schema") || !tables.Contains("iridium_receipt"))
            throw Outdated(location, "1.0.0-rc.3 or earlier");
        int version = await transaction.FindAsync<int>($"SELECT schema_version FROM iridium_store");
        int oldest = await transaction.FindAsync<int>($"SELECT oldest_level FROM iridium_store");
        if (oldest < FirstLevel)
            throw Outdated(location, "1.0.0-rc.3 or earlier");
        if (oldest > Compatibility.Level)
            throw new StoreUnavailableException(
                $"The store {location} has schema version {version}, which needs {Compatibility.Describe(oldest)}. "
                    + $"This one has level {Compatibility.Level}. The store was not changed. Upgrade this node."
            );
        string? fingerprint = await transaction.FindAsync<string>($"SELECT fingerprint FROM iridium_store");
        return fingerprint == StoreMigrations.FingerprintOf(location.Dialect, version: 1)
            ? version
            : throw Outdated(location, "a build with other tables");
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
            .SelectMany(version => StoreMigrations.Split(ScriptOf(location.Dialect, version)));
        foreach (string statement in statements)
            transaction.Add(SqlText.Raw(statement));
        return true;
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
        script.Append("BEGIN;\n");
        for (int version = 1; version <= Version; version++)
        {
            script.Append($"\n-- Version {version}\n");
            string isMissing =
                version == 1
                    ? "to_regclass('iridium_store') IS NULL"
                    : $"(SELECT schema_version FROM iridium_store) < {version}";
            string statements = ScriptOf(dialect, version);
            script.Append(isSqlite ? statements : $"DO $$ BEGIN IF {isMissing} THEN\n{statements}END IF; END $$;\n");
        }
        return script.Append("\nCOMMIT;\n").ToString();
    }

    private static StoreUnavailableException Outdated(StoreLocation location, string writer) =>
        new(
            $"The store {location} was written by a pre-release version of Iridium ({writer}), and cannot be "
                + "migrated. It was not changed. Choose another location and deploy your scripts again, or delete "
                + "the store if you no longer need its programs."
        );

    private static string ScriptOf(SqlDialect dialect, int version)
    {
        string fingerprint = version == 1 ? $", fingerprint = '{StoreMigrations.FingerprintOf(dialect, version)}'" : "";
        return $"{StoreMigrations.Read(dialect, version)}\n"
            + $"UPDATE iridium_store SET schema_version = {version}{fingerprint};\n";
    }
}
