using System.Text;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// The schema, as one script for each version and database: <c>sqlite.sql</c> and <c>postgresql.sql</c>, then
/// <c>sqlite.2.sql</c> and so on. Never edit one that a stable release has.
/// </summary>
/// <remarks>
/// Later scripts only add, because the previous release goes on using the store; <c>docs/CONTRIBUTING.md</c> has the
/// rules.
/// </remarks>
internal static class StoreMigrations
{
    public static string Read(SqlDialect dialect, int version)
    {
        string name = version == 1 ? $"{dialect.Name}.sql" : $"{dialect.Name}.{version}.sql";
        using var reader = new StreamReader(typeof(StoreMigrations).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }

    /// <summary>Returns a hash of a script that changes with any edit, except to comments and white space.</summary>
    public static string FingerprintOf(SqlDialect dialect, int version)
    {
        string statements = string.Join(';', Split(Read(dialect, version)));
        string[] words = statements.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        return BlobHash.Of(Encoding.UTF8.GetBytes(string.Join(' ', words))).Hex[..16];
    }

    /// <summary>
    /// Returns a script's statements. Its string literals must not contain a semicolon or two dashes.
    /// </summary>
    public static string[] Split(string script) =>
        string.Join('\n', script.Split('\n').Select(line => line.Split("--")[0].TrimEnd()))
            .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
