using Iridium.MultiNode.Processes;
using Iridium.Tests;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>How nodes log in to PostgreSQL. Neither way lets them do more than read and change rows.</summary>
public enum Route
{
    Direct,
    PgBouncer,
}

/// <summary>A daemon with its client, and the network between it and the store.</summary>
internal sealed record StoreNode(NodeProcess Process, NodeApi Api, PostgresProxy Proxy)
{
    public string Name => Process.Name;
}

/// <summary>
/// Gives each story a PostgreSQL server of its own, and daemons that are set up as <c>docs/operate/production.md</c>
/// describes.
/// </summary>
public abstract class StoreStories(ITestOutputHelper output) : NodeStories(output)
{
    /// <summary>A list to which calls append.</summary>
    private protected const string Ledger = """
        entries = []

        def append(entry):
            entries.append(entry)
            return len(entries)

        def read():
            return entries
        """;

    private readonly List<PostgresProxy> _proxies = [];
    private PostgresServer? _server;

    private protected PostgresServer Server =>
        _server ?? throw new InvalidOperationException("Start the server first.");

    /// <summary>The store's faults must not be confused with those of a busy machine.</summary>
    private protected override string HeartbeatPause => LongTimeout;

    /// <summary>Programs stay where a story has put them.</summary>
    private protected virtual string PassivateAfter => "10m";

    /// <summary>Further configuration of the daemons, in HOCON.</summary>
    private protected virtual string Settings => "";

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _proxies.ForEach(proxy => proxy.Dispose());
        if (_server is not null)
            await _server.DisposeAsync();
    }

    /// <summary>Starts the server, and creates the tables as their owner.</summary>
    private protected async Task StartServer(bool createsTables = true)
    {
        _server = await PostgresServer.StartAsync();
        if (createsTables)
            await Actors.IridiumStore.MigrateAsync(_server.Owner);
    }

    private protected PostgresProxy Connect(Route route)
    {
        var proxy = new PostgresProxy(route == Route.Direct ? Server.Restricted : Server.RestrictedThroughPgBouncer);
        _proxies.Add(proxy);
        return proxy;
    }

    /// <summary>Fails over to the replica, as a load balancer in front of the database would.</summary>
    private protected Task FailOver() => Server.FailOverAsync(_proxies);

    /// <summary>
    /// Starts the server and node1, node2 and so on. The first is the oldest, and runs the scheduler.
    /// </summary>
    private protected async Task<StoreNode[]> FormOnPostgres(int count, Route route = Route.Direct)
    {
        await StartServer();
        StoreNode first = await StartNode("node1", route);
        StoreNode[] others = await Task.WhenAll(
            Enumerable.Range(2, count - 1).Select(number => StartNode($"node{number}", route))
        );
        StoreNode[] nodes = [first, .. others];
        foreach (StoreNode node in nodes)
            await Wait.Until($"{node.Name} sees all members", node.Api.CountMembersUp, members => members == count);
        return nodes;
    }

    private protected async Task<StoreNode> StartNode(string alias, Route route = Route.Direct)
    {
        PostgresProxy proxy = Connect(route);
        (NodeProcess process, NodeApi api) = await StartDaemon(alias, proxy.ConnectionString);
        return new StoreNode(process, api, proxy);
    }

    /// <summary>Starts a daemon, and waits until it is ready.</summary>
    private protected async Task<(NodeProcess Process, NodeApi Api)> StartDaemon(string alias, string store)
    {
        var api = new NodeApi(FreePort());
        // A program that calls another must outwait the story's faults.
        string settings = File(
            $"{alias}.conf",
            $"""
            iridium.store.location = "{store}"
            iridium.node.join-timeout = 60s
            iridium.node.passivate-after = {PassivateAfter}
            iridium.limits.call-timeout = 10m
            akka.cluster.failure-detector.acceptable-heartbeat-pause = {HeartbeatPause}
            {Settings}
            """
        );
        NodeProcess process = StartBare(
            alias,
            "--daemon-mode",
            $"--node-alias={alias}",
            $"--server-bind-port={FreePort()}",
            $"--http-port={api.Port}",
            // These stories are about the store, and starting workers would take most of their time.
            $"--default-isolation={TestIsolation.Default}",
            $"--config={settings}"
        );
        await api.BecomesReady();
        return (process, api);
    }

    /// <summary>Creates a ledger with the entry "first" on a node.</summary>
    private protected static async Task OpenLedger(NodeApi api, string program, StoreNode on)
    {
        await api.Call<int>(program, "append", "first");
        await api.Move(program, on.Name);
    }

    /// <summary>Waits until a ledger has as many entries as expected, and compares them.</summary>
    private protected static async Task AssertLedger(NodeApi api, string program, params string[] expected)
    {
        string entries = await Wait.Until(
            $"{program} holds {string.Join(' ', expected)}",
            async () => string.Join(' ', await api.Call<string[]>(program, "read")),
            entries => entries.Split(' ').Length >= expected.Length
        );
        Assert.Equal(string.Join(' ', expected), entries);
    }
}
