using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Two of three daemons cannot reach each other.</summary>
[Trait("Category", "Long")]
public sealed class BrokenLinkStories(ITestOutputHelper output) : NodeStories(output)
{
    private readonly Network _network = new();

    [Fact]
    [Trait("Category", "Promise")]
    public async Task The_younger_end_exits_once_and_then_waits_outside_until_the_link_is_repaired()
    {
        Daemon older = await StartReady("node1"),
            younger = await StartReady("node2"),
            third = await StartReady("node3");
        await older.Api.Deploy("counter", Services.Counter);
        await older.Api.Call<int>("counter", "add", 1);
        await Wait.Until("all are up", older.Api.CountMembersUp, members => members == 3);
        await older.Api.Move("counter", "node2");
        var repaired = new TaskCompletionSource();

        _ = _network.Cut(older.PublicPort, younger.PublicPort, isOneWay: true, repaired.Task);

        Assert.Equal(8, await younger.Process.Exits());
        Assert.Equal(2, await older.Api.Call<int>("counter", "add", 1));
        await younger.Served;
        younger = Launch("node2", younger.PublicPort);
        await younger.Process.Says("The member node1 at .* does not reply");
        Assert.Equal(2, await third.Api.CountMembersUp());
        repaired.SetResult();
        await younger.Api.BecomesReady();
        Assert.DoesNotContain([older, younger, third], node => node.Process.HasExited);
    }

    private async Task<Daemon> StartReady(string alias)
    {
        Daemon node = Launch(alias, FreePort());
        await node.Api.BecomesReady();
        return node;
    }

    private Daemon Launch(string alias, int publicPort)
    {
        int port = FreePort();
        var api = new NodeApi(FreePort());
        string settings = File(
            $"{alias}.conf",
            $"""
            iridium.cluster.store-membership = on
            iridium.membership.broken-link-timeout = 4s
            akka.remote.dot-netty.tcp.public-port = {publicPort}
            """
        );
        NodeProcess process = StartBare(
            alias,
            "--daemon-mode",
            $"--node-alias={alias}",
            $"--server-bind-port={port}",
            $"--http-port={api.Port}",
            $"--default-isolation={TestIsolation.Default}",
            $"--config={settings}"
        );
        return new Daemon(process, api, publicPort, Task.Run(() => _network.Serve(publicPort, port, process.Ended)));
    }

    /// <param name="Served">Completes when its public port is free again.</param>
    private sealed record Daemon(NodeProcess Process, NodeApi Api, int PublicPort, Task Served);
}
