using System.Text.Json;
using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <summary>What Akka.Persistence must know of the store. Journal and snapshots have paths and tables of their own, so
/// an application may use Akka.Persistence for itself, in the same database too.</summary>
internal static class StoreConfig
{
    public const string Journal = "iridium.persistence.journal";
    public const string Snapshots = "iridium.persistence.snapshots";
    public const string JournalTable = "iridium_journal";
    public const string SnapshotTable = "iridium_snapshot";

    /// <summary>After which a write has failed.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>The tables as Akka.Persistence.Sql wants them. It would make them itself, but does not get over a
    /// database that is away just then.</summary>
    public static string Tables(bool isPostgres) => $"""
        CREATE TABLE IF NOT EXISTS {JournalTable} (
            ordering {(isPostgres ? "BIGINT GENERATED ALWAYS AS IDENTITY" : "INTEGER")} PRIMARY KEY,
            created BIGINT NOT NULL, deleted BOOLEAN NOT NULL, persistence_id TEXT NOT NULL,
            sequence_number BIGINT NOT NULL, message BLOB NOT NULL, tags TEXT, manifest TEXT, identifier INTEGER,
            writer_uuid TEXT, UNIQUE (persistence_id, sequence_number));
        CREATE TABLE IF NOT EXISTS {SnapshotTable} (
            persistence_id TEXT NOT NULL, sequence_number BIGINT NOT NULL, created BIGINT NOT NULL, snapshot BLOB,
            manifest TEXT, serializer_id INTEGER, PRIMARY KEY (persistence_id, sequence_number));
        """;

    public static string Hocon(string location)
    {
        bool isPostgres = ProgramStore.IsPostgres(location);
        string connection = $$"""
            connection-string = {{JsonSerializer.Serialize(ProgramStore.ConnectionString(location))}}
            provider-name = "{{(isPostgres ? "PostgreSQL.15" : "SQLite.MS")}}"
            auto-initialize = off
            """;
        return $$"""
            {{Journal}} {
              class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
              {{connection}}
              # SQLite has one writer at a time; others would only wait for it.
              parallelism = {{(isPostgres ? 3 : 1)}}
              buffer-size = 100000
              tag-write-mode = Csv
              default.journal.table-name = {{JournalTable}}
              replay-filter.mode = fail
              # A store that is back is used again at once.
              circuit-breaker { max-failures = 10, call-timeout = {{Timeout.TotalSeconds}}s, reset-timeout = 1s }
            }
            {{Snapshots}} {
              class = "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore, Akka.Persistence.Sql"
              {{connection}}
              default.snapshot.table-name = {{SnapshotTable}}
              circuit-breaker { max-failures = 10, call-timeout = {{Timeout.TotalSeconds}}s, reset-timeout = 1s }
            }
            akka.actor {
              serializers.iridium-records = "{{NameOf<RecordSerializer>()}}"
              serialization-bindings { "{{NameOf<Record>()}}" = iridium-records, "{{NameOf<Saved>()}}" = iridium-records }
              serialization-identifiers { "{{NameOf<RecordSerializer>()}}" = {{RecordSerializer.Id}} }
            }
            """;
    }

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
