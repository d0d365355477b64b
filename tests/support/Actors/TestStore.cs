using System.Data.Common;
using System.IO.Compression;
using System.Text;
using Iridium.Actors;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Iridium.Tests;

/// <summary>
/// An empty store for one test: a SQLite file, or a schema of its own on the server that <c>scripts/postgres</c>
/// started.
/// </summary>
internal sealed class TestStore : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-store-");
    private readonly DbDataSource _database;

    public TestStore()
    {
        if (PostgreSql is null)
        {
            Location = Path.Combine(_folder.FullName, "programs.db");
            _database = SqliteFactory.Instance.CreateDataSource(
                new SqliteConnectionStringBuilder { DataSource = Location, Pooling = false }.ToString()
            );
            return;
        }
        Location = $"{PostgreSql};Search Path={Schema};Application Name={Schema}";
        _database = NpgsqlDataSource.Create($"{Location};Pooling=false;GSS Encryption Mode=Disable");
        Execute($"CREATE SCHEMA {Schema}");
    }

    /// <summary>The server's connection string; null if the tests run on SQLite.</summary>
    public static string? PostgreSql { get; } = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES");

    public static bool IsPostgreSql => PostgreSql is not null;

    /// <summary>The value for <see cref="StoreOptions.Location"/>.</summary>
    public string Location { get; }

    public string Schema { get; } = $"test_{Guid.NewGuid():N}";

    /// <summary>Returns a time as SQL.</summary>
    public static string Time(DateTimeOffset time) =>
        IsPostgreSql ? $"TIMESTAMPTZ '{time:O}'" : $"{Iridium.Actors.Engine.Store.Sql.StoredTime.TicksOf(time)}";

    /// <summary>Returns a time, in seconds since 1970, as SQL.</summary>
    public static string Time(long seconds) => Time(DateTimeOffset.FromUnixTimeSeconds(seconds));

    /// <summary>Changes the store from outside, and returns the number of changed rows.</summary>
    /// <param name="bytes">The value of <c>@bytes</c>.</param>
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

    /// <summary>Drops a database. That waits for a checkpoint of all that other tests have written.</summary>
    public void DropDatabase(string name)
    {
        using DbCommand command = _database.CreateCommand($"DROP DATABASE {name} WITH (FORCE)");
        command.CommandTimeout = 600;
        command.ExecuteNonQuery();
    }

    public long Scalar(string sql)
    {
        using DbCommand command = _database.CreateCommand(sql);
        return Convert.ToInt64(command.ExecuteScalar());
    }

    public long Count(string table) => Scalar($"SELECT COUNT(*) FROM {table}");

    /// <summary>Copies all tables within the database, for <see cref="Restore"/>.</summary>
    public void BackUp()
    {
        string isolation = IsPostgreSql ? "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;" : "";
        IEnumerable<string> copies = Tables().Select(table => $"CREATE TABLE backup_{table} AS SELECT * FROM {table};");
        Begin(isolation + string.Concat(copies)).Dispose();
    }

    /// <summary>Returns all tables to their backup at once, as a failover to a replica that lags does.</summary>
    public void Restore()
    {
        List<string> tables = Tables();
        string exclusion = IsPostgreSql
            ? $"LOCK TABLE iridium_receipt, {string.Join(", ", tables)} IN EXCLUSIVE MODE;"
            : "";
        // The tenants come first, because other tables refer to them.
        IEnumerable<string> copies = tables
            .OrderBy(table => table != "iridium_tenant")
            .Select(table => $"DELETE FROM {table}; INSERT INTO {table} SELECT * FROM backup_{table};");
        Begin(exclusion + string.Concat(copies)).Dispose();
    }

    /// <summary>Returns the columns, as <c>table.column</c>, in which some row contains a text.</summary>
    /// <remarks>It reads every table that exists. Values are also tried as UTF-16, and after decompression.</remarks>
    public SortedSet<string> Search(string text)
    {
        byte[][] patterns = [Encoding.UTF8.GetBytes(text), Encoding.Unicode.GetBytes(text)];
        SortedSet<string> found = [];
        foreach (string table in Tables())
        {
            foreach ((string column, object value) in Cells($"SELECT * FROM {table}"))
            {
                byte[] stored = value as byte[] ?? Encoding.UTF8.GetBytes($"{value}");
                byte[] expanded = new byte[stored.Length < 16 ? 0 : 1 << 20];
                BrotliDecoder.TryDecompress(stored, expanded, out int length);
                if (
                    patterns.Any(one =>
                        stored.AsSpan().IndexOf(one) >= 0 || expanded.AsSpan(0, length).IndexOf(one) >= 0
                    )
                )
                    found.Add($"{table}.{column}");
            }
        }
        return found;
    }

    /// <summary>Returns the bytes of all values in a table, in which a number takes four.</summary>
    public long Measure(string table) =>
        Cells($"SELECT * FROM {table}")
            .Sum(cell =>
                cell.Value switch
                {
                    byte[] bytes => bytes.LongLength,
                    string text => Encoding.UTF8.GetByteCount(text),
                    DBNull => 0,
                    _ => 4,
                }
            );

    /// <summary>Runs SQL in a write transaction that commits when the result is disposed.</summary>
    public IDisposable Begin(string sql)
    {
        DbConnection connection = _database.OpenConnection();
        using DbCommand command = connection.CreateCommand();
        command.Transaction = connection.BeginTransaction();
        command.CommandText = sql;
        command.ExecuteNonQuery();
        return new OpenTransaction(connection, command.Transaction);
    }

    /// <summary>Blocks writes to the journal until the result is disposed.</summary>
    public IDisposable Lock() => Begin(IsPostgreSql ? "LOCK TABLE iridium_journal IN EXCLUSIVE MODE" : "SELECT 1");

    /// <summary>Makes writes to the journal fail, until <see cref="MakeRoom"/>.</summary>
    /// <param name="instance">The program whose writes fail; null for all.</param>
    public void Fill(long? instance = null) =>
        Execute(
            IsPostgreSql
                ? $"ALTER TABLE iridium_journal ADD CONSTRAINT disk_is_full CHECK (instance <> "
                    + $"{instance?.ToString() ?? "instance"}) NOT VALID"
                : $"""
                CREATE TRIGGER disk_is_full BEFORE INSERT ON iridium_journal WHEN NEW.instance = {instance?.ToString()
                    ?? "NEW.instance"}
                BEGIN SELECT RAISE(ABORT, 'disk_is_full'); END
                """
        );

    /// <summary>Stands in for the time that the lease of a crashed node takes to expire.</summary>
    public void ExpireLeases() => Execute("UPDATE iridium_node SET is_revoked = TRUE, has_crashed = TRUE");

    public void PauseDeployment(string tenant, string deployment) =>
        Execute(
            $"""
            INSERT INTO iridium_pause (tenant, id, scope, deployment, reason)
            SELECT id, 1, 'deployment', '{deployment}', 'operator' FROM iridium_tenant WHERE name = '{tenant}'
            """
        );

    public void MakeRoom() =>
        Execute(
            IsPostgreSql ? "ALTER TABLE iridium_journal DROP CONSTRAINT disk_is_full" : "DROP TRIGGER disk_is_full"
        );

    /// <summary>Ends the store's sessions on the PostgreSQL server.</summary>
    public void Disconnect() =>
        Execute(
            """
            SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
            WHERE application_name = current_setting('application_name') AND pid <> pg_backend_pid()
            """
        );

    public void Dispose()
    {
        // The pools of nodes that were never disposed would use up the server's connections.
        if (IsPostgreSql)
            Disconnect();
        _database.Dispose();

        // A late query could create a file again while the folder is being deleted.
        _folder.MoveTo($"{_folder.FullName}-deleted");
        _folder.Delete(recursive: true);
    }

    public List<string> Tables()
    {
        using DbCommand command = _database.CreateCommand(
            IsPostgreSql
                ? "SELECT tablename FROM pg_tables WHERE schemaname = current_schema() AND tablename LIKE 'iridium%'"
                : "SELECT name FROM sqlite_master WHERE type = 'table' AND name LIKE 'iridium%'"
        );
        using DbDataReader reader = command.ExecuteReader();
        return [.. reader.Cast<System.Data.IDataRecord>().Select(row => row.GetString(0))];
    }

    private IEnumerable<(string Column, object Value)> Cells(string sql)
    {
        using DbCommand command = _database.CreateCommand(sql);
        using DbDataReader rows = command.ExecuteReader();
        while (rows.Read())
        {
            for (int column = 0; column < rows.FieldCount; column++)
                yield return (rows.GetName(column), rows.GetValue(column));
        }
    }

    private sealed class OpenTransaction(DbConnection connection, DbTransaction transaction) : IDisposable
    {
        public void Dispose()
        {
            transaction.Commit();
            connection.Dispose();
        }
    }
}
