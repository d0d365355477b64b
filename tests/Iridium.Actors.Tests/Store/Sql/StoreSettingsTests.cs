using Microsoft.Data.Sqlite;
using Npgsql;

namespace Iridium.Actors.Tests.Store;

public sealed class StoreSettingsTests : StoreTest
{
    [SqliteFact]
    public async Task A_file_in_another_encoding_is_refused()
    {
        string path = $"{Database.Location}-utf16";
        await using (var connection = new SqliteConnection($"Data Source={path};Pooling=false"))
        {
            await connection.OpenAsync();
            await using var create = new SqliteCommand("PRAGMA encoding = 'UTF-16le'; CREATE TABLE t (a)", connection);
            await create.ExecuteNonQueryAsync();
        }

        await AssertRefusedAsync(path, "encoding is UTF-16le");
    }

    [PostgreSqlFact]
    public async Task A_database_in_another_encoding_is_refused()
    {
        Database.Execute($"CREATE DATABASE {Database.Schema} TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'");
        try
        {
            await AssertRefusedAsync($"{Database.Location};Database={Database.Schema}", "server_encoding is LATIN1");
        }
        finally
        {
            Database.DropDatabase(Database.Schema);
        }
    }

    [PostgreSqlFact]
    public async Task A_node_refuses_a_store_that_is_read_only_but_an_export_reads_it()
    {
        await DeployAsync("app");
        string location = With("default_transaction_read_only=on");

        await using TestNode node = await TestNode.StartAsync(location);

        await TestNode.Until(() => node.Log.Any(line => line.Contains("default_transaction_read_only is on")));
        Assert.Contains("default_transaction_read_only", (await IridiumStore.InspectAsync(location)).Problem);
        Assert.NotNull(await Connect(location).Deployments.FindAsync(Tenant, "app"));
    }

    [PostgreSqlFact]
    public async Task The_default_isolation_level_does_not_matter()
    {
        await using TestNode node = await TestNode.StartAsync(With("default_transaction_isolation=serializable"));
        await node.DeployAsync("counter", Sources.Counter);

        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(key => node.Client.GetProgram("counter", $"{key}").Call("add", 1))
        );
    }

    private static async Task AssertRefusedAsync(string location, string setting)
    {
        var refusal = await Assert.ThrowsAsync<StoreUnavailableException>(() => IridiumStore.MigrateAsync(location));
        Assert.Contains(setting, refusal.Message);
        var report = await IridiumStore.InspectAsync(location);
        Assert.Equal((0, refusal.Message), (report.SchemaVersion, report.Problem));
    }

    private string With(string option) =>
        $"{new NpgsqlConnectionStringBuilder(Database.Location) { Options = $"-c {option}" }}";
}
