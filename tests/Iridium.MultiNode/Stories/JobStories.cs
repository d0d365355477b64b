using System.Net;
using System.Text.Json;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>A node is killed while it runs one job of each kind.</summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class JobStories(ITestOutputHelper output) : StoreStories(output)
{
    private const int Instances = 80;

    /// <summary>Each job then takes eight seconds.</summary>
    private const string Slowly = "wait=false&rate=10";

    private const string Migration = """

        from iridium import migration

        @migration
        def note(old):
            entries.append("migrated")
        """;

    private protected override string HeartbeatPause => "4s";

    /// <summary>Only a job upgrades an instance that is passivated and not called.</summary>
    private protected override string PassivateAfter => "1s";

    [Fact]
    [Trait("Category", "Promise")]
    public async Task Another_node_finishes_each_job_and_acts_on_each_program_once()
    {
        StoreNode[] nodes = await FormOnPostgres(3);
        NodeApi killed = nodes[0].Api;
        NodeApi api = nodes[1].Api;
        string[] ledgers = [.. Enumerable.Range(0, Instances).Select(key => $"ledger/{key}")];
        foreach (string tenant in (string[])["upgraded", "emptied", "deleted"])
        {
            NodeApi client = api with { Tenant = tenant };
            await client.Deploy("ledger", Ledger);
            await Task.WhenAll(ledgers.Select(ledger => client.Call<int>(ledger, "append", "first")));
        }
        await Wait.Until("all instances are passivated", () => CountPrograms("owner IS NOT NULL"), count => count == 0);
        NodeApi upgraded = api with { Tenant = "upgraded" };
        await upgraded.Retry(
            HttpMethod.Put,
            "deployments/ledger",
            new { source = Ledger + Migration, skipPlan = true }
        );

        // The oldest node starts the jobs, and runs the scheduler.
        Func<Task<JsonElement>>[] jobs =
        [
            await StartJob("upgraded", HttpMethod.Post, "deployments/ledger/upgrade"),
            await StartJob("emptied", HttpMethod.Delete, "deployments/ledger"),
            await StartJob("default", HttpMethod.Delete, "tenants/deleted"),
        ];
        foreach (Func<Task<JsonElement>> read in jobs)
            await Wait.Until("the job has begun", read, job => job.GetProperty("succeeded").GetInt32() > 0);
        await nodes[0].Process.Kill();
        foreach (Func<Task<JsonElement>> read in jobs)
            Assert.Equal("running", StatusOf(await read()));

        // What is deleted is unreachable although its rows remain, and its name is free for other code.
        foreach (string tenant in (string[])["emptied", "deleted"])
        {
            NodeApi client = api with { Tenant = tenant };
            Assert.Equal(
                HttpStatusCode.NotFound,
                (await client.Send(HttpMethod.Get, $"programs/{ledgers[^1]}")).Status
            );
            await client.Deploy("ledger", "def read(): return ['successor']");
            await AssertLedger(client, ledgers[^1], "successor");
        }

        foreach (Func<Task<JsonElement>> read in jobs)
        {
            JsonElement job = await Wait.Until("the job has ended", read, job => StatusOf(job) != "running");
            Assert.Equal(("completed", Instances), (StatusOf(job), job.GetProperty("succeeded").GetInt32()));
        }
        Assert.Equal(Instances + 2, await CountPrograms("true"));
        Assert.Empty(
            (await upgraded.Get("programs?deployment=ledger&version=1")).GetProperty("items").EnumerateArray()
        );
        await Task.WhenAll(ledgers.Select(ledger => AssertLedger(upgraded, ledger, "first", "migrated")));

        // Returns a function that reads the job through a surviving node.
        async Task<Func<Task<JsonElement>>> StartJob(string tenant, HttpMethod method, string path)
        {
            JsonElement job = await (killed with { Tenant = tenant }).Retry(method, $"{path}?{Slowly}");
            return () => (api with { Tenant = tenant }).Get($"jobs/{job.GetProperty("id")}");
        }
    }

    private static string? StatusOf(JsonElement job) => job.GetProperty("status").GetString();

    private Task<long> CountPrograms(string condition) =>
        Server.ScalarAsync($"SELECT COUNT(*) FROM iridium_program WHERE {condition}");
}
