using System.Text.Json;
using Akka.Actor;
using Akka.Persistence;

namespace Iridium.Benchmarks.Durable;

/// <summary>
/// The baseline for durability: an actor that persists each message with Akka.Persistence.Sql, and replies.
/// </summary>
internal sealed class Persister : ReceivePersistentActor
{
    public Persister()
    {
        (JournalPluginId, SnapshotPluginId) = ("baseline.journal", "akka.persistence.no-snapshot-store");
        Command<byte[]>(message => Persist(message, _ => Sender.Tell(true)));
    }

    public override string PersistenceId { get; } = $"bare/{Guid.NewGuid():N}";

    public override Recovery Recovery => Recovery.None;

    /// <summary>
    /// Prepares a database, and returns the HOCON for a journal in it that is as durable as Iridium's.
    /// </summary>
    public static string Configure(BenchmarkStore store)
    {
        bool isPostgreSql = BenchmarkStore.IsPostgreSql;
        if (!isPostgreSql)
            store.Execute("PRAGMA journal_mode = WAL");
        return $$"""
            baseline.journal {
              class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
              connection-string = {{JsonSerializer.Serialize(
                isPostgreSql ? store.Location : $"Data Source={store.Location}"
            )}}
              provider-name = "{{(isPostgreSql ? "PostgreSQL.15" : "SQLite.MS")}}"
              auto-initialize = on
              parallelism = {{(isPostgreSql ? 3 : 1)}}
              buffer-size = 100000
              tag-write-mode = Csv
            }
            """;
    }
}
