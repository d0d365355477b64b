using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// A connection goes silent in the middle of a transaction. Its backend keeps its locks, and no timeout of PostgreSQL
/// ends it.
/// </summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class StalledTransactionStories(ITestOutputHelper output) : StoreStories(output)
{
    private static readonly string[] Tenants = ["default", "other"];

    private int _rounds;

    private protected override string HeartbeatPause => "4s";

    [Theory]
    [InlineData(Route.Direct)]
    [InlineData(Route.PgBouncer)]
    [Trait("Category", "Promise")]
    public async Task All_work_continues_after_a_stalled_transaction_whether_its_node_lives_or_dies(Route route)
    {
        StoreNode[] nodes = await FormOnPostgres(3, route);
        StoreNode victim = nodes[2];
        NodeApi api = nodes[0].Api;
        foreach (string tenant in Tenants)
        {
            await (api with { Tenant = tenant }).Deploy("ledger", Ledger);
            foreach (StoreNode node in nodes)
                await OpenLedger(api with { Tenant = tenant }, $"ledger/{node.Name}", node);
        }

        // Each of these transactions holds other locks.
        await Stall(victim.Proxy.StallBeforeCommit("INSERT INTO iridium_program"), async number =>
            Assert.Equal(1, await api.Call<int>($"ledger/created-{number}", "append", "first"))
        );
        await CheckAllWork(nodes, nodes);
        await Stall(victim.Proxy.StallBeforeCommit("INSERT INTO iridium_deployment"), number =>
            victim.Api.Deploy("ledger", $"{Ledger}\nrevision = {number}")
        );
        await CheckAllWork(nodes, nodes);
        await victim.Proxy.StallAfter("(INSERT INTO|UPDATE) iridium_node").WaitAsync(NodeProcess.Timeout);
        await CheckAllWork(nodes, nodes);

        // The node loses power while it holds the row of a program that the others must take over.
        await OpenLedger(api, "ledger/held", victim);
        Task stalled = victim.Proxy.StallBeforeCommit("INSERT INTO iridium_journal");
        Task<int> interrupted = api.Call<int>("ledger/held", "append", "second");
        await stalled.WaitAsync(NodeProcess.Timeout);
        victim.Proxy.Blackhole();
        await victim.Process.Kill();
        await CheckAllWork(nodes[..2], nodes);
        Assert.Equal(2, await interrupted);
        await AssertLedger(api, "ledger/held", "first", "second");
    }

    /// <summary>Repeats an operation until one has stalled. That one must succeed too.</summary>
    private static async Task Stall(Task stalled, Func<int, Task> operation)
    {
        for (int number = 0; !stalled.IsCompleted; number++)
        {
            Assert.True(number < 100, "No transaction matched the fault.");
            await operation(number);
        }
    }

    /// <summary>Calls each ledger once, and creates and deploys through each running node, for each tenant.</summary>
    private async Task CheckAllWork(StoreNode[] running, StoreNode[] all)
    {
        int round = ++_rounds;
        await Task.WhenAll(
            Tenants.Select(async tenant =>
            {
                NodeApi api = running[0].Api with { Tenant = tenant };
                int[] lengths = await Task.WhenAll(
                    all.Select(node => api.Call<int>($"ledger/{node.Name}", "append", ""))
                );
                Assert.All(lengths, length => Assert.Equal(1 + round, length));
                foreach (StoreNode node in running)
                {
                    api = node.Api with { Tenant = tenant };
                    Assert.Equal(1, await api.Call<int>($"ledger/{node.Name}-{round}", "append", "first"));
                    await api.Deploy($"{node.Name}_{round}", Ledger);
                }
            })
        );
        await Task.WhenAll(running.Select(node => node.Api.BecomesReady()));
    }
}
