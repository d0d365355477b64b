using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Events;

/// <summary>While a snapshot is open, as during <c>pg_dump</c>, PostgreSQL keeps every row that is deleted.</summary>
[Trait("Category", "Long")]
public sealed class OpenSnapshotTests : EventTest
{
    private const int Events = 2000;

    [PostgreSqlFact]
    public async Task No_plan_of_an_event_reads_the_rows_of_the_events_before_it()
    {
        await DeployAsync("app", "@on('go', per='subject')\ndef go(event):\n if event.data == 'last': note('last')");
        // An inbox is usually empty when it is analyzed.
        Database.Execute("VACUUM ANALYZE iridium_inbox");
        using (Database.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1"))
        {
            for (int number = 0; number < Events; number++)
                await PublishAsync("go", number);
            await PublishAsync("go", "last");
            await NotesAsync("last");
        }

        // A connection reports its statistics at the latest when it closes.
        await RestartWithFaultsAsync();
        string ofStore = $"WHERE schemaname = '{Database.Schema}'";
        await TestNode.Until(() =>
            Database.Count($"pg_stat_user_tables {ofStore} AND relname = 'iridium_inbox' AND n_tup_del > {Events}") == 1
        );
        // One search from the beginning for each event would read half of all rows each time.
        Assert.All(Database.Tables(), table =>
        {
            string sum = "SELECT CAST(COALESCE(SUM(idx_tup_read), 0) AS BIGINT) FROM pg_stat_user_indexes";
            Assert.InRange(Database.Scalar($"{sum} {ofStore} AND relname = '{table}'") / Events, 0, Events / 4);
        });
    }
}
