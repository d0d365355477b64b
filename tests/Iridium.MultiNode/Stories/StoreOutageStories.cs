using System.Net;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// The database pauses or cannot be reached, from one node or from all, while the cluster is healthy.
/// </summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class StoreOutageStories(ITestOutputHelper output) : StoreStories(output)
{
    private const string Alarm = """
        from iridium import instance, send

        def arm(seconds):
            send(instance("ledger", "alarms").append, "rang", after=seconds)
        """;

    /// <summary>Longer than a node's lease.</summary>
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(8);

    [Fact]
    public async Task Silent_connections_are_replaced_within_a_call_and_a_lost_reply_repeats_nothing()
    {
        StoreNode node = (await FormOnPostgres(1))[0];
        await node.Api.Deploy("ledger", Ledger);
        string[] ledgers = [.. Enumerable.Range(0, 20).Select(number => $"ledger/{number}")];
        // Slow reads fill the pool.
        node.Proxy.Latency = TimeSpan.FromMilliseconds(20);
        await Task.WhenAll(ledgers.Select(ledger => node.Api.Call<int>(ledger, "append", "first")));
        node.Proxy.Latency = TimeSpan.Zero;

        node.Proxy.Silence();
        await AppendOnce(expected: 2);
        foreach ((bool silently, int expected) in ((bool, int)[])[(false, 3), (true, 4)])
        {
            Task lost = node.Proxy.LoseCommitReply("INSERT INTO iridium_journal", silently: silently);
            await AppendOnce(expected);
            await lost.WaitAsync(NodeProcess.Timeout);
        }

        async Task AppendOnce(int expected)
        {
            Reply[] replies = await Task.WhenAll(
                ledgers.Select(ledger =>
                    node.Api.Send(HttpMethod.Post, $"call/{ledger}/append?timeout=20s", (string[])["next"])
                )
            );
            Assert.All(replies, reply => Assert.Equal(new Reply(HttpStatusCode.OK, $"{expected}"), reply));
        }
    }

    [Fact]
    [Trait("Category", "Promise")]
    public async Task Retries_that_pile_up_during_a_pause_run_once_and_cost_at_most_one_lookup_each()
    {
        const int clients = 10;
        const int retries = 8;
        StoreNode node = (await FormOnPostgres(1))[0];
        await node.Api.Deploy("ledger", Ledger);
        await Task.WhenAll(Enumerable.Range(0, clients).Select(client => Append($"done-{client}", "30s")));
        node.Proxy.Latency = TimeSpan.FromMilliseconds(2);
        node.Proxy.ResetCounts();

        // Each client retries a call that has finished, and one that has not.
        string[] keys = [.. Enumerable.Range(0, clients).SelectMany(n => (string[])[$"done-{n}", $"new-{n}"])];
        node.Proxy.Pause();
        for (int retry = 0; retry < retries; retry++)
            await Task.WhenAll(keys.Select(key => Append(key, "500ms")));
        node.Proxy.Heal();

        Assert.Equal(2 * clients + 1, await node.Api.Call<int>("ledger/busy", "append", "later"));
        Reply[] replies = await Task.WhenAll(keys.Select(key => Append(key, "30s")));
        Assert.Equal(Enumerable.Range(1, keys.Length), replies.Select(reply => reply.Json.GetInt32()).Order());
        Assert.InRange(node.Proxy.Count(@"SELECT.*FROM iridium_call\b"), 0, keys.Length * (retries + 1));

        Task<Reply> Append(string key, string timeout) =>
            node.Api.Send(HttpMethod.Post, $"call/ledger/busy/append?timeout={timeout}", (string[])[key], key);
    }

    [Fact]
    public async Task A_new_node_gets_no_program_that_was_moved_to_the_node_that_already_ran_it()
    {
        StoreNode first = (await FormOnPostgres(1))[0];
        await first.Api.Deploy("ledger", Ledger);
        string[] moved = [.. Enumerable.Range(0, 20).Select(number => $"ledger/moved-{number}")];
        string[] free = [.. Enumerable.Range(0, 20).Select(number => $"ledger/free-{number}")];
        foreach (string program in moved)
            await OpenLedger(first.Api, program, first);
        foreach (string program in free)
            await first.Api.Call<int>(program, "append", "first");

        await StartNode("node2");

        // Programs leave in the order of their activations.
        await Wait.Until("a program leaves", () => NodesOf(free), nodes => nodes.Contains(null));
        Assert.All(await NodesOf(moved), node => Assert.Equal(first.Name, node));

        Task<string?[]> NodesOf(string[] programs) => Task.WhenAll(programs.Select(first.Api.NodeOf));
    }

    [Fact]
    [Trait("Category", "Promise")]
    public async Task Nothing_moves_after_a_general_outage_but_a_node_that_alone_loses_the_store_gives_way()
    {
        StoreNode[] nodes = await FormOnPostgres(3);
        NodeApi api = nodes[2].Api;
        await api.Deploy("ledger", Ledger);
        await api.Deploy("alarm", Alarm);
        await OpenLedger(api, "ledger/alarms", nodes[2]);
        foreach (StoreNode node in nodes)
            await OpenLedger(api, $"ledger/{node.Name}", node);

        // All leases expire. The oldest node returns first, and finds the others' leases expired.
        Array.ForEach(nodes, node => node.Proxy.Refuse());
        await Task.WhenAll([Task.Delay(Outage), .. nodes.Select(node => node.Api.BecomesReady(false))]);
        nodes[0].Proxy.Heal();
        await nodes[0].Api.BecomesReady();
        Array.ForEach(nodes, node => node.Proxy.Heal());
        await api.Call<object>("alarm/outage", "arm", Outage.TotalSeconds);
        await AssertLedger(api, "ledger/alarms", "first", "rang");
        foreach (StoreNode node in nodes)
            Assert.Equal(node.Name, await api.NodeOf($"ledger/{node.Name}"));

        // The oldest node runs the scheduler. Nothing calls the alarm, so only a scheduler can make it ring.
        await api.Call<object>("alarm/cut", "arm", 3);
        await api.Move("alarm/cut", nodes[0].Name);
        nodes[0].Proxy.Blackhole();
        Task<int> inDoubt = api.Call<int>("ledger/node1", "append", "in-doubt");
        await nodes[0].Api.BecomesReady(false);
        await AssertLedger(api, "ledger/alarms", "first", "rang", "rang");
        Assert.Equal(2, await inDoubt);
        Assert.NotEqual("node1", await api.NodeOf("ledger/node1"));
        // The node does not read through the others. A call needs no read, so it could pass one on to them.
        await api.Deploy("late", Ledger);
        Reply refused = await nodes[0].Api.Send(HttpMethod.Get, "deployments/late");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.Status);
        // No new program is placed on it.
        int[] created = await Task.WhenAll(
            Enumerable.Range(0, 12).Select(number => api.Call<int>($"ledger/new-{number}", "append", "first"))
        );
        Assert.All(created, length => Assert.Equal(1, length));
        Assert.Equal(3, await api.CountMembersUp());

        nodes[0].Proxy.Heal();
        await nodes[0].Api.BecomesReady();
        await api.Move("ledger/node1", nodes[0].Name);
        await AssertLedger(api, "ledger/node1", "first", "in-doubt");
    }
}
