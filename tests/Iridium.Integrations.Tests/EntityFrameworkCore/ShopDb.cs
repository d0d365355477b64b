using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace Iridium.EntityFrameworkCore.Tests;

public sealed record Counted(int Number, string Padding = "");

public sealed class Note
{
    public int Id { get; set; }

    public required string Text { get; set; }
}

/// <summary>An application's context, which knows nothing of Iridium.</summary>
public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Note> Notes => Set<Note>();
}

/// <summary>An empty database: a SQLite file, or under <c>scripts/postgres</c> a schema on that server.</summary>
internal sealed class TestDatabase : IDisposable
{
    public static readonly string? Postgres = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES");

    private readonly string _folder = Directory.CreateTempSubdirectory("iridium-outbox-").FullName;

    public TestDatabase()
    {
        string schema = $"outbox_{Guid.NewGuid():N}";
        Location = Postgres is null ? $"Data Source={_folder}/shop.db" : $"{Postgres};Search Path={schema}";
        using ShopDb db = Open();
        if (Postgres is null)
        {
            db.Database.EnsureCreated();
            return;
        }
        using var server = NpgsqlDataSource.Create(Postgres);
        server.CreateCommand($"CREATE SCHEMA {schema}").ExecuteNonQuery();
        db.GetService<IRelationalDatabaseCreator>().CreateTables();
    }

    public string Location { get; }

    public static DbContextOptionsBuilder Use(DbContextOptionsBuilder options, string location) =>
        Postgres is null ? options.UseSqlite(location) : options.UseNpgsql(location);

    /// <summary>Returns a context whose commits wake no relay, like one in a replica that has crashed.</summary>
    public ShopDb Open() =>
        new((DbContextOptions<ShopDb>)Use(new DbContextOptionsBuilder<ShopDb>(), Location).UseIridiumOutbox().Options);

    public int CountRows()
    {
        using ShopDb db = Open();
        return db.Set<OutboxEvent>().Count();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}

/// <summary>A test that needs concurrent or ambient transactions, which SQLite does not have.</summary>
public sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute() => Skip = TestDatabase.Postgres is null ? "It needs scripts/postgres." : null;
}
