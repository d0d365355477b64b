using System.Text.RegularExpressions;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Tests.Store;

/// <summary>The previous release goes on using a store that this one has migrated.</summary>
[Trait("Category", "Core")]
public sealed class MigrationRuleTests
{
    [Fact]
    public void Each_migration_only_adds() =>
        Assert.Empty(Enumerable.Range(2, StoreSchema.Version - 1).SelectMany(ScriptsOf).SelectMany(FindViolations));

    [Theory]
    [InlineData("DROP TABLE iridium_label")]
    [InlineData("DROP INDEX iridium_program_owner")]
    [InlineData("ALTER TABLE iridium_node DROP COLUMN problem")]
    [InlineData("ALTER TABLE iridium_node RENAME COLUMN problem TO trouble")]
    [InlineData("ALTER TABLE iridium_node ADD COLUMN zone TEXT NOT NULL")]
    [InlineData("CREATE UNIQUE INDEX iridium_node_alias ON iridium_node (alias)")]
    [InlineData("UPDATE iridium_program SET status = 1")]
    [InlineData("UPDATE iridium_store SET oldest_level = 99")]
    [InlineData("CREATE TABLE iridium_event (tenant BIGINT NOT NULL)")]
    public void The_check_finds(string statement) => Assert.Single(FindViolations($"-- A comment.\n{statement};"));

    private static string[] ScriptsOf(int version) =>
        [StoreMigrations.Read(SqlDialect.Sqlite, version), StoreMigrations.Read(SqlDialect.PostgreSql, version)];

    private static string Normalize(string script) => Regex.Replace(script, @"(--.*|\s)+", " ").Trim();

    private static IEnumerable<string> FindViolations(string script) =>
        Normalize(script)
            .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(statement => !IsAddition(statement, script));

    private static bool IsAddition(string statement, string script) =>
        statement.Split(' ') switch
        {
            // An older node that deletes a tenant cannot know of the table.
            ["CREATE", "TABLE", ..] => !Regex.IsMatch(statement, @"\btenant (BIGINT|INTEGER)")
                || statement.Contains("REFERENCES iridium_tenant (id) ON DELETE CASCADE"),
            ["CREATE", "INDEX", ..] => true,
            // A new constraint could reject what an older node writes.
            ["CREATE", "UNIQUE", "INDEX", _, "ON", var table, ..] => script.Contains($"CREATE TABLE {table} "),
            ["INSERT", "INTO", var table, ..] => script.Contains($"CREATE TABLE {table} "),
            ["ALTER", "TABLE", _, "ADD", "COLUMN", .. var column] => !column.Intersect(["UNIQUE", "CHECK"]).Any()
                && (!statement.Contains("NOT NULL") || column.Contains("DEFAULT")),
            ["UPDATE", "iridium_store", "SET", "oldest_level", "=", var level] => int.Parse(level)
                < Compatibility.Level,
            _ => false,
        };
}
