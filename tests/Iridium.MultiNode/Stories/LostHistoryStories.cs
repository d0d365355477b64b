using System.Text.Json;
using Iridium.MultiNode.Processes;
using Iridium.Tests;
using Npgsql;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// The store goes back in time, by the failovers and restores of <c>docs/operate/backups.md</c>. The lost commits are
/// gone, but nothing that is acknowledged afterwards may be lost.
/// </summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class LostHistoryStories(ITestOutputHelper output) : StoreStories(output)
{
    private const string Metric = "iridium_store_rewinds";
    private const string LoggedError = "The store has gone back in time";

    private const string Teller = """
        from iridium import instance, send

        def pay(ledger, entry):
            send(instance("ledger", ledger).append, entry)
        """;

    private const string Shop = """
        from host import charge
        from iridium import instance, send

        def buy(what):
            charge(what)
            send(instance("shop", "supplier").restock, what)

        def restock(what):
            charge(f"restock-{what}")

        def subscribe(seconds):
            send(_renew, after=seconds)

        def _renew():
            charge("renewal")
        """;

    public enum Loss
    {
        LaggingReplica,
        RestoreWhileRunning,
        RestoreWhileStopped,
    }

    private string Backup => PathOf("iridium.dump");

    [Theory]
    [InlineData(Loss.LaggingReplica, Route.Direct)]
    [InlineData(Loss.RestoreWhileRunning, Route.PgBouncer)]
    public async Task Running_nodes_report_the_loss_and_continue_from_the_store(Loss loss, Route route)
    {
        StoreNode[] nodes = await FormOnPostgres(2, route);
        NodeApi api = nodes[0].Api;
        int[] accounts = [0, 1, 2, 3];
        await api.Deploy("ledger", Ledger);
        await api.Deploy("teller", Teller);
        await api.Deploy("release", "def name(): return 'old'");
        await Task.WhenAll(
            accounts.Select(async account =>
            {
                await OpenLedger(api, $"ledger/{account}", nodes[account % 2]);
                await Pay(account, "old");
                await api.Move($"teller/{account}", nodes[account / 2].Name);
                await AssertLedger(api, $"ledger/{account}", "first", "old");
            })
        );
        await OpenLedger(api, "ledger/deleted", nodes[1]);
        if (loss == Loss.LaggingReplica)
            await Server.AddReplicaAsync();
        await SavePoint(loss);

        await Task.WhenAll(
            accounts.Select(async account =>
            {
                await Pay(account, "lost1", "lost2", "lost3");
                await AssertLedger(api, $"ledger/{account}", "first", "old", "lost1", "lost2", "lost3");
            })
        );
        await OpenLedger(api, "ledger/created", nodes[1]);
        await api.Retry(HttpMethod.Delete, "programs/ledger/deleted");
        await DeployRelease("default", "lost");
        await DeployRelease("returning", "lost");
        await GoBack(loss);

        // Nothing waits for the nodes to notice. A move reloads one side of a conversation and leaves the other.
        await Task.WhenAll(
            accounts.Select(async account =>
            {
                if (account is 1 or 2)
                    await api.Move(account == 1 ? "teller/1" : "ledger/2", nodes[1].Name);
                await Pay(account, "new1", "new2", "new3", "new4");
            })
        );
        Assert.Equal(1, await api.Call<int>("ledger/created", "append", "new"));
        Assert.Equal(2, await api.Call<int>("ledger/deleted", "append", "new"));
        // The version number and the tenant's id from the lost history are now free for other things.
        await DeployRelease("default", "new");
        await DeployRelease("newcomer", "newcomer");
        await DeployRelease("returning", "returned");
        await CheckLedgers();
        foreach (StoreNode node in nodes)
        {
            await Wait.Until($"{node.Name} counts the loss", () => node.Api.Metric(Metric), count => count > 0);
            await node.Process.Says(LoggedError);
        }

        // Only the store can tell whether all of that was committed.
        await Task.WhenAll(nodes.Select(node => node.Process.Kill()));
        api = (await StartNode("node3", route)).Api;
        await CheckLedgers();
        Assert.Empty((await api.Get("programs?status=faulted")).GetProperty("items").EnumerateArray());

        async Task Pay(int account, params string[] entries)
        {
            foreach (string entry in entries)
                await api.Call<object>($"teller/{account}", "pay", $"{account}", entry);
        }

        async Task DeployRelease(string tenant, string name)
        {
            await (api with { Tenant = tenant }).Deploy("release", $"def name(): return '{name}'");
            foreach (StoreNode node in nodes)
            {
                NodeApi client = node.Api with { Tenant = tenant };
                Assert.Equal(name, await client.Call<string>($"release/{name}-{node.Name}", "name"));
                await client.Move($"release/{name}-{node.Name}", node.Name);
            }
        }

        async Task CheckLedgers()
        {
            foreach (int account in accounts)
                await AssertLedger(api, $"ledger/{account}", "first", "old", "new1", "new2", "new3", "new4");
            await AssertLedger(api, "ledger/created", "new");
            await AssertLedger(api, "ledger/deleted", "first", "new");
            foreach (string tenant in (string[])["newcomer", "returning"])
                Assert.Equal(
                    2,
                    (await (api with { Tenant = tenant }).Get("programs")).GetProperty("items").GetArrayLength()
                );
        }
    }

    [Theory]
    [InlineData(Loss.LaggingReplica)]
    [InlineData(Loss.RestoreWhileRunning)]
    [InlineData(Loss.RestoreWhileStopped)]
    [Trait("Category", "Promise")]
    public async Task No_key_of_a_host_call_gets_another_meaning_and_a_surviving_timer_keeps_its_key(Loss loss)
    {
        await StartServer();
        PostgresProxy proxy = Connect(Route.Direct);
        ApplicationStore = proxy.ConnectionString;
        List<Application> lives = [await StartApplication("shop")];
        await lives[0].Deploy("shop", File("shop.py", Shop));
        await Buy("shop/ada", "old");
        if (loss == Loss.LaggingReplica)
            await Server.AddReplicaAsync();
        await lives[0].Call<object>("shop/subscriber", "subscribe", 2);
        // The timer must still be pending at the save point, however long that takes.
        proxy.Pause();
        await SavePoint(loss);
        Assert.Empty(KeysOf("renewal"));
        proxy.Heal();

        await Buy("shop/ada", "lost1", "lost2");
        await Buy("shop/created", "lost3");
        await Charged("renewal");
        if (loss == Loss.RestoreWhileStopped)
            await lives[0].Process.Kill();
        await GoBack(loss);
        if (loss == Loss.RestoreWhileStopped)
            lives.Add(await StartApplication("shop"));

        await Buy("shop/ada", "new1", "new2", "new3");
        await Buy("shop/created", "new4", "new5");
        await Charged("renewal", times: 2);
        Assert.Single(KeysOf("renewal").Distinct());
        Assert.All(Charges().Distinct().GroupBy(charge => charge.Key), charges => Assert.Single(charges));

        // The supplier's charge shows that a program's message was not dropped as a duplicate.
        async Task Buy(string program, params string[] things)
        {
            foreach (string what in things)
            {
                string call = $"call {program} buy {JsonSerializer.Serialize((string[])[what])}";
                await Wait.Until(call, () => lives[^1].TryExecute(call), reply => reply.Error is null);
                await Charged($"restock-{what}");
            }
        }

        Task Charged(string what, int times = 1) =>
            Wait.Until($"{what} is charged", () => Task.FromResult(KeysOf(what).Count()), count => count >= times);

        IEnumerable<string> KeysOf(string what) =>
            Charges().Where(charge => charge.What == what).Select(charge => charge.Key);

        IEnumerable<(string What, string Key)> Charges() =>
            lives
                .SelectMany(life => life.Process.All("^charge: (.*)"))
                .Select(line => line.Split(' ', 2))
                .Select(words => (words[0], words[1]));
    }

    [Fact]
    public async Task A_failover_to_a_synchronous_replica_loses_nothing_and_reports_no_loss()
    {
        await StartServer();
        int replica = await Server.AddReplicaAsync(synchronous: true);
        var login = new NpgsqlConnectionStringBuilder(Server.Restricted);
        (NodeProcess node, NodeApi api) = await StartDaemon(
            "node1",
            $"postgres://{login.Username}:{login.Password}@127.0.0.1:{Server.Port},127.0.0.1:{replica}/{login.Database}"
        );
        await api.Deploy("ledger", Ledger);
        string[] ledgers = [.. Enumerable.Range(0, 8).Select(number => $"ledger/{number}")];
        await Task.WhenAll(ledgers.Select(ledger => api.Call<int>(ledger, "append", "first")));

        Task failover = FailOver();
        await Task.WhenAll(
            ledgers.Select(async ledger =>
            {
                int length = 1;
                for (int afterwards = 0; afterwards < 10; afterwards += failover.IsCompleted ? 1 : 0)
                {
                    length++;
                    Assert.Equal(length, await api.Call<int>(ledger, "append", "next"));
                }
            })
        );
        await failover;
        await api.BecomesReady();
        Assert.Equal(0, await api.Metric(Metric));
        Assert.Equal(0, node.Count(LoggedError));
    }

    /// <summary>Chooses the moment to which the store will go back.</summary>
    private Task SavePoint(Loss loss) => loss == Loss.LaggingReplica ? Server.LagAsync() : Server.DumpAsync(Backup);

    private Task GoBack(Loss loss) => loss == Loss.LaggingReplica ? FailOver() : Server.RestoreAsync(Backup);
}
