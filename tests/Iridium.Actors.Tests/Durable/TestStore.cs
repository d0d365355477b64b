using System.Data.Common;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Iridium.Actors.Tests;

/// <summary>A store for one test: a file of SQLite's, or a part of the PostgreSQL server that <c>scripts/postgres</c>
/// started.</summary>
internal sealed class TestStore : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-store-");
    private readonly DbDataSource _database;

    public TestStore()
    {
        string? postgres = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES");
        string schema = $"test_{Guid.NewGuid():N}";
        Location = postgres is null
            ? Path.Combine(_folder.FullName, "programs.db") : $"{postgres};Search Path={schema};Application Name={schema}";
        DbProviderFactory provider = postgres is null ? SqliteFactory.Instance : NpgsqlFactory.Instance;
        _database = provider.CreateDataSource(ProgramStore.ConnectionString(Location));
        if (postgres is not null) Execute($"CREATE SCHEMA {schema}");
    }

    public string Location { get; }

    /// <summary>Something that happens to the store from outside.</summary>
    /// <param name="bytes">The value of <c>@bytes</c>.</param>
    /// <returns>How many rows it changed.</returns>
    public int Execute(string sql, byte[]? bytes = null)
    {
        using DbCommand command = _database.CreateCommand(sql);
        if (bytes is not null)
        {
            DbParameter parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = ("bytes", bytes);
            command.Parameters.Add(parameter);
        }
        return command.ExecuteNonQuery();
    }

    private bool IsPostgres => ProgramStore.IsPostgres(Location);

    /// <summary>Nothing is written to the journal until the result is disposed.</summary>
    public IDisposable Lock()
    {
        DbConnection connection = _database.OpenConnection();
        using DbCommand command = connection.CreateCommand();
        command.Transaction = connection.BeginTransaction();
        command.CommandText = IsPostgres ? "LOCK TABLE iridium_journal" : "SELECT 1";
        command.ExecuteNonQuery();
        return connection;
    }

    /// <summary>The journal can be read, and takes nothing more.</summary>
    public void Fill() => Execute(IsPostgres
        ? "ALTER TABLE iridium_journal ADD CONSTRAINT disk_is_full CHECK (false) NOT VALID"
        : "CREATE TRIGGER disk_is_full BEFORE INSERT ON iridium_journal BEGIN SELECT RAISE(ABORT, 'disk_is_full'); END");

    public void MakeRoom() =>
        Execute(IsPostgres ? "ALTER TABLE iridium_journal DROP CONSTRAINT disk_is_full" : "DROP TRIGGER disk_is_full");

    public void Dispose()
    {
        // The pools of nodes that have ended would use up the server's connections.
        if (IsPostgres)
        {
            Execute("""
                SELECT pg_terminate_backend(pid) FROM pg_stat_activity
                WHERE application_name = current_setting('application_name') AND pid <> pg_backend_pid()
                """);
        }
        _database.Dispose();
        // Its own pool only: other tests are using theirs.
        if (!IsPostgres) SqliteConnection.ClearPool(new SqliteConnection(ProgramStore.ConnectionString(Location)));
        // A query of a node that has ended may still be on its way, and would make the file again within the folder that goes.
        _folder.MoveTo($"{_folder.FullName}-gone");
        _folder.Delete(recursive: true);
    }
}
