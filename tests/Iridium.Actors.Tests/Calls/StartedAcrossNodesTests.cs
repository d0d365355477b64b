using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>Started programs have one name in the whole cluster.</summary>
public sealed class StartedAcrossNodesTests
{
    [Fact]
    public async Task A_program_is_called_from_every_node_and_watchers_hear_when_its_node_is_gone()
    {
        await using var one = new ClusterNode("node1");
        await using var two = new ClusterNode("node2");
        await ClusterNode.Form(one, two);
        PythonScript script = PythonScript.Compile(
            "total = 0\ndef add(number):\n    global total\n    total += number\n    return total", "counter.py");
        IridiumClient[] clients = [.. new[] { one, two }.Select(node => new IridiumClient(node.System, node.Required))];

        await Task.WhenAll(clients.Select(client => client.Start("counter", script, on: "node2")));
        foreach (IridiumClient client in clients) await client.Program("counter").Call("add", 1);
        Assert.Equal(3, await clients[0].Program("counter").Call<int>("add", 1));
        // What has no place of its own goes where the fewest are.
        await clients[1].Start("other", script);
        Assert.Equal(1, await clients[1].Program("other").Call<int>("add", 1));

        // With its part of the library a script is longer than a frame.
        PythonScript large = PythonScript.Compile(
            "import asyncio, dataclasses, enum, logging\n@dataclasses.dataclass\nclass A: x: int\n"
            + "class E(enum.Enum): a = 1\nasync def one(): return await asyncio.sleep(0, logging.INFO + len(logging.getLogger().name))");
        Assert.True(large.Image!.Length > 128_000);
        Assert.Equal(24, await (await clients[1].Start("large", large, on: "node1")).Call<int>("one"));

        await clients[0].Start("watcher", PythonScript.Compile("""
            from iridium import find, watch
            gone = False
            def leave():
                global gone
                gone = True
            watch(find("counter"), leave)
            def has_left(): return gone
            """, "watcher.py"), on: "node1");
        await Akka.Cluster.Cluster.Get(two.System).LeaveAsync();
        await two.System.Terminate();
        while (!await clients[0].Program("watcher").Call<bool>("has_left")) await Task.Yield();
        await clients[0].Start("counter", script);
        Assert.Equal(1, await clients[0].Program("counter").Call<int>("add", 1));
    }
}
