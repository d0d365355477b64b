using Npgsql;

namespace Iridium.Benchmarks.Durable;

/// <summary>An empty store: SQLite's, or under <c>scripts/postgres</c> a part of that server.</summary>
internal sealed class BenchmarkStore : IDisposable
{
    private static readonly string? Postgres = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES");

    public BenchmarkStore()
    {
        string schema = $"bench_{Guid.NewGuid():N}";
        Location = Postgres is null ? Path.Combine(Folder, "programs.db") : $"{Postgres};Search Path={schema}";
        if (Postgres is null) return;
        using var server = NpgsqlDataSource.Create(Postgres);
        server.CreateCommand($"CREATE SCHEMA {schema}").ExecuteNonQuery();
    }

    public static string Kind => Postgres is null ? "SQLite" : "PostgreSQL";

    public string Folder { get; } = Directory.CreateTempSubdirectory("iridium-bench-").FullName;

    public string Location { get; }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
