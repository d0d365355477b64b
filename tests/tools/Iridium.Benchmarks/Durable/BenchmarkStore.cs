using System.Data.Common;
using Iridium.Actors;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Iridium.Benchmarks.Durable;

/// <summary>An empty store: a SQLite file, or under <c>scripts/postgres</c> a schema on that server.</summary>
internal sealed class BenchmarkStore : IDisposable
{
    private static readonly string? Postgres = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES");

    public BenchmarkStore()
    {
        string schema = $"bench_{Guid.NewGuid():N}";
        Location = Postgres is null ? Path.Combine(Folder, "programs.db") : $"{Postgres};Search Path={schema}";
        if (Postgres is null)
            return;
        using var server = NpgsqlDataSource.Create(Postgres);
        server.CreateCommand($"CREATE SCHEMA {schema}").ExecuteNonQuery();
    }

    public static bool IsPostgreSql => Postgres is not null;

    public static string Kind => IsPostgreSql ? "PostgreSQL" : "SQLite";

    public string Folder { get; } = Directory.CreateTempSubdirectory("iridium-bench-").FullName;

    public string Location { get; }

    /// <summary>Returns the size of the data and its indexes, without the write-ahead log.</summary>
    public long Bytes() =>
        Convert.ToInt64(
            Execute(
                IsPostgreSql
                    ? "SELECT SUM(pg_total_relation_size(oid)) FROM pg_class WHERE relkind = 'r' AND "
                        + "relnamespace = to_regnamespace(current_schema())"
                    : "SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()"
            )
        );

    /// <summary>
    /// Adds passivated copies of one instance's catalog row, because creating a million instances takes minutes. The
    /// copies have no state.
    /// </summary>
    /// <param name="first">The first instance id, which also makes the key.</param>
    public void CopyCatalogRow(string program, int count, int first = 1)
    {
        const string Same =
            "tenant, origin, epoch, exit_code, restarts, calls, fuel, memory_bytes, failures, "
            + "proven_sequence, held_version, last_failure";
        int last = first + count - 1;
        string deployment = program.Split('/')[0];
        // The copies were created a millisecond apart, which is about as fast as a node creates programs.
        Execute(
            $"""
            WITH RECURSIVE numbers(n) AS (SELECT {first} UNION ALL SELECT n + 1 FROM numbers WHERE n < {last})
            INSERT INTO iridium_program (instance, name, status, created_at, {Same})
            SELECT n, '{deployment}/' || (10000000 + n), 'idle',
                created_at - n * {Interval(TimeSpan.FromMilliseconds(1))}, {Same}
            FROM numbers, iridium_program WHERE name = '{program}'
            """
        );
    }

    /// <summary>Returns a duration as SQL, to be added to a time.</summary>
    public static string Interval(TimeSpan length) =>
        IsPostgreSql ? $"INTERVAL '{(long)length.TotalMilliseconds} milliseconds'" : $"{length.Ticks}";

    public object? Execute(string sql)
    {
        using DbConnection connection = IsPostgreSql
            ? new NpgsqlConnection($"{Location};Pooling=false")
            : new SqliteConnection($"Data Source={Location};Pooling=false");
        connection.Open();
        using DbCommand command = connection.CreateCommand();
        command.CommandText = sql;
        command.CommandTimeout = 0;
        return command.ExecuteScalar();
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
