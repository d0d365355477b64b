using System.Text;
using System.Text.RegularExpressions;
using Iridium.Actors.Store;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Tests.Store;

/// <summary>The previous release goes on using a store that this one has migrated.</summary>
[Trait("Category", "Core")]
public sealed class MigrationRuleTests
{
    [Fact]
    public void Each_migration_only_adds() =>
        Assert.Empty(Enumerable.Range(2, StoreSchema.Version - 1).SelectMany(ScriptsOf).SelectMany(FindViolations));

    /// <summary>Add a version when a release has it. To change the schema, add a script.</summary>
    [Theory, InlineData(1, "7552e81c 830cdfb2")]
    public void A_script_that_stores_have_is_never_edited(int version, string hashes)
    {
        IEnumerable<byte[]> scripts = ScriptsOf(version).Select(Normalize).Select(Encoding.UTF8.GetBytes);

        Assert.Equal(hashes, string.Join(' ', scripts.Select(script => BlobHash.Of(script).Hex[..8])));
    }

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
