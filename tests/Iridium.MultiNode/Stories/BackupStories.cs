using System.Net;
using System.Text.Json;
using Iridium.MultiNode.Processes;
using Iridium.Tests;
using Microsoft.Data.Sqlite;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// The procedures of <c>docs/operate/backups.md</c>, with the commands that it names. <see cref="LostHistoryStories"/>
/// has its failovers.
/// </summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class BackupStories(ITestOutputHelper output) : StoreStories(output)
{
    [Fact]
    public async Task A_restore_undoes_administration_and_the_audit_log_shows_what_to_repeat()
    {
        NodeApi api = (await FormOnPostgres(1))[0].Api;
        api = api with { Token = (await Run(api, "token create admin --role admin --output json")).Text("secret") };
        ToolOutput leaked = await Run(api, "token create shop --role read --output json");
        NodeApi thief = api with { Token = leaked.Text("secret") };
        await api.Deploy("ledger", Ledger);
        await api.Call<int>("ledger/forgotten", "append", "first");
        string backup = PathOf("iridium.dump");
        await Server.DumpAsync(backup);

        await Administer();
        await Server.RestoreAsync(backup);
        await Wait.Until("the backup's state is back", Observe, state => state == "OK OK 1 ");
        await Run(null, "store verify", $"--store={Server.Restricted}");
        string audit = await System.IO.File.ReadAllTextAsync(PathOf("audit-node1.log"));
        Assert.All(
            [
                $"/tokens/{leaked.Text("token", "id")}",
                "/programs/ledger/forgotten",
                "/tenants/default/limits",
                "/deployments/",
            ],
            route => Assert.Contains(route, audit)
        );
        await Administer();

        async Task Administer()
        {
            await Run(api, $"token revoke {leaked.Text("token", "id")}");
            await Run(api, "delete ledger/forgotten");
            await Run(api, "tenants limits default max-concurrent-jobs=7");
            await Run(api, "deploy", File("ledger.py", $"{Ledger}\nrevision = 2"));
            await Wait.Until("the changes have taken effect", Observe, state => state == "Unauthorized NotFound 2 7");
        }

        async Task<string> Observe()
        {
            HttpStatusCode access = (await thief.Send(HttpMethod.Get, "programs")).Status;
            HttpStatusCode program = (await api.Send(HttpMethod.Get, "programs/ledger/forgotten")).Status;
            JsonElement version = (await api.Get("deployments/ledger"))
                .GetProperty("deployment")
                .GetProperty("version");
            (await api.Get("tenants/default"))
                .GetProperty("limits")
                .TryGetProperty("maxConcurrentJobs", out JsonElement limit);
            return $"{access} {program} {version} {limit}";
        }
    }

    [Fact]
    public async Task A_backup_is_imported_under_another_name_while_the_tenant_keeps_its_state()
    {
        Task<PostgresServer> starting = PostgresServer.StartAsync();
        NodeApi api = (await FormOnPostgres(1))[0].Api with { Tenant = "acme" };
        await using PostgresServer scratch = await starting;
        await api.Deploy("ledger", Ledger);
        await Append("saved");
        await Server.DumpAsync(PathOf("iridium.dump"));
        await Append("later");

        string archive = PathOf("backup.archive");
        await scratch.RestoreAsync(PathOf("iridium.dump"));
        await Run(null, "export --tenant acme", archive, $"--store={scratch.Restricted}");
        await Run(api, "import --tenant acme-backup", archive);
        ToolOutput saved = await Run(api, "history ledger/ada --tenant acme-backup --output json");
        await Run(api, "tenants delete acme-backup");

        Assert.Single(saved.Lines, line => line.Contains("\"name\":\"append\""));
        await Append("afterwards");
        await AssertLedger(api, "ledger/ada", "saved", "later", "afterwards");
        await AssertLedger(api, "ledger/bob", "saved", "later", "afterwards");

        Task Append(string entry) =>
            Task.WhenAll(api.Call<int>("ledger/ada", "append", entry), api.Call<int>("ledger/bob", "append", entry));
    }

    [Fact]
    public async Task A_SQLite_store_is_restored_and_its_tenant_then_moves_to_PostgreSQL()
    {
        const string teller = """
            from iridium import instance, send

            def pay(entry, seconds):
                send(instance("ledger", "ada").append, entry, after=seconds)
            """;
        Task<StoreNode[]> forming = FormOnPostgres(1);
        (NodeProcess node, NodeApi source) = await StartDaemon("small", SqliteFile);
        NodeApi target = (await forming)[0].Api with { Tenant = "acme" };
        source = source with { Tenant = "acme" };
        await source.Deploy("ledger", Ledger);
        await source.Deploy("teller", teller);
        await source.Call<object>("teller", "pay", "saved", 0);
        await AssertLedger(source, "ledger/ada", "saved");

        string backup = PathOf("backup.db");
        await using (var connection = new SqliteConnection($"Data Source={SqliteFile};Pooling=false"))
        {
            await connection.OpenAsync();
            await using var command = new SqliteCommand($"VACUUM INTO '{backup}'", connection);
            await command.ExecuteNonQueryAsync();
        }
        await source.Call<object>("teller", "pay", "lost", 0);
        await AssertLedger(source, "ledger/ada", "saved", "lost");
        await node.Kill();
        System.IO.File.Delete($"{SqliteFile}-wal");
        System.IO.File.Delete($"{SqliteFile}-shm");
        System.IO.File.Copy(backup, SqliteFile, overwrite: true);
        await Run(null, "store verify", $"--store={SqliteFile}");
        source = (await StartDaemon("small", SqliteFile)).Api with { Tenant = "acme" };
        await source.Call<object>("teller", "pay", "restored", 0);
        await AssertLedger(source, "ledger/ada", "saved", "restored");

        // Whether this timer fires before the move or after it, it must fire once.
        await source.Call<object>("teller", "pay", "pending", 5);
        string archive = PathOf("acme.archive");
        await Run(source, "export --tenant acme --move", archive);
        Assert.False((await source.Send(HttpMethod.Post, "call/ledger/ada/read?timeout=2s")).IsSuccess);
        await Run(target, "import", archive);
        await Run(target, "resume --all --tenant acme");
        await AssertLedger(target, "ledger/ada", "saved", "restored", "pending");
        await target.Call<object>("teller", "pay", "moved", 0);
        await AssertLedger(target, "ledger/ada", "saved", "restored", "pending", "moved");
        await Run(source, "tenants delete acme");
    }

    /// <summary>Runs a command of the tool, which must succeed.</summary>
    /// <param name="server">Null for a command that needs no node.</param>
    /// <param name="words">Further arguments, which may contain spaces.</param>
    private static async Task<ToolOutput> Run(NodeApi? server, string command, params string[] words)
    {
        Dictionary<string, string> variables = [];
        if (server is not null)
            variables["IRIDIUM_SERVER"] = server.Address;
        if (server?.Token is { } token)
            variables["IRIDIUM_TOKEN"] = token;
        await using var tool = NodeProcess.Start($"iridium {command}", [.. command.Split(' '), .. words], variables);
        Assert.True(await tool.Exits() == 0, tool.Transcript);
        return new ToolOutput([.. tool.All(@"^(\{.*)")]);
    }

    /// <param name="Lines">The lines of JSON.</param>
    private sealed record ToolOutput(string[] Lines)
    {
        public string Text(params string[] path) =>
            path.Aggregate(JsonElement.Parse(Lines[^1]), (json, name) => json.GetProperty(name)).ToString();
    }
}
