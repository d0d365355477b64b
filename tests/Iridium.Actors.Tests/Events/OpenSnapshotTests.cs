namespace Iridium.Actors.Tests.Events;

/// <summary>While a snapshot is open, as during <c>pg_dump</c>, PostgreSQL keeps every row that is deleted.</summary>
[Trait("Category", "Long")]
public sealed class OpenSnapshotTests : EventTest
{
    private const int Events = 2000;

    public override Task InitializeAsync() => StartNodeAsync();

    [PostgreSqlFact]
    public Task No_plan_of_an_event_reads_the_rows_of_the_events_before_it() => CheckAsync("@on('go', per='subject')");

    [PostgreSqlFact]
    public Task No_plan_of_a_plain_run_reads_the_instances_before_it() => CheckAsync("@on('go')");

    private async Task CheckAsync(string decorator)
    {
        await DeployAsync("app", $"{decorator}\ndef go(event):\n if event.data == 'last': note('last')\n else: wait()");
        Released.SetResult();
        // An inbox is usually empty when it is analyzed, and with plain handlers so are the catalog and the journal.
        Database.Execute("VACUUM ANALYZE iridium_inbox, iridium_program, iridium_journal");
        using (Database.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1"))
        {
            for (int number = 0; number < Events; number++)
                await PublishAsync("go", number);
            await PublishAsync("go", "last");
            await NotesAsync("last");
            await TestNode.Until(() => Database.Count("iridium_run WHERE ended_at IS NULL") == 0);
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
