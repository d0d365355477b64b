using System.Diagnostics;
using System.Text.Json;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Iridium.MultiNode.Processes;

/// <summary>
/// Three nodes and their store, with the faults that can be injected. The first node is never harmed: tests observe
/// through it.
/// </summary>
/// <param name="start">Starts a node from its alias, extra HOCON and arguments.</param>
/// <param name="note">Adds a line to the timeline.</param>
internal sealed class ChaosCluster(
    Func<string, string, string[], NodeProcess> start,
    Func<int> freePort,
    string sqliteFile,
    Action<string> note
)
{
    public static readonly string? Postgres = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES");

    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromMinutes(3) };

    private readonly Network _network = new();
    private readonly int[] _publicPorts = new int[3];
    private readonly int _httpPort = freePort();

    public NodeProcess[] Nodes { get; } = new NodeProcess[3];

    /// <summary>
    /// Starts the observer last, so that the first faults can hit the oldest node, which runs the scheduler.
    /// </summary>
    public async Task Form()
    {
        await Start(1, through: null);
        await Start(2, through: 1);
        await Start(0, through: 1);
        await Heal();
    }

    /// <summary>
    /// Restarts the nodes that have exited, until the cluster has been healthy for longer than it takes to detect a
    /// failure.
    /// </summary>
    public async Task Heal()
    {
        using var checks = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        long began = Stopwatch.GetTimestamp();
        for (int healthy = 0; healthy < 8 && await checks.WaitForNextTickAsync(); )
        {
            for (int index = 1; index < Nodes.Length; index++)
            {
                if (!Nodes[index].HasExited)
                    continue;
                int code = await Nodes[index].Exits();
                note($"{Nodes[index].Name} exited with code {code} and restarts");
                // SIGTERM, removal from the cluster, and SIGKILL. Anything else is a crash of the node's own.
                Assert.Contains(code, (int[])[0, 8, 137]);
                await Start(index, through: 0);
            }
            string members = JsonElement
                .Parse(await Send(HttpMethod.Get, "cluster"))
                .GetProperty("members")
                .GetRawText();
            bool isHealthy =
                members.AsSpan().Count("\"address\"") == Nodes.Length
                && members.AsSpan().Count("\"up\",\"isReachable\":true") == Nodes.Length;
            healthy = isHealthy ? healthy + 1 : 0;
            Assert.True(Stopwatch.GetElapsedTime(began) < 2 * NodeProcess.Timeout, members);
        }
    }

    public async Task<long> Call(string program, string function) =>
        JsonElement.Parse(await Send(HttpMethod.Post, $"call/{program}/{function}")).GetInt64();

    public Task<string> Describe(string program) => Send(HttpMethod.Get, $"programs/{program}");

    public Task Partition(NodeProcess node, TimeSpan duration) =>
        _network.Cut(_publicPorts[Array.IndexOf(Nodes, node)], Task.Delay(duration));

    /// <summary>Breaks the link from a node to the other one that is not the observer. Both still reach that.</summary>
    public Task BreakLink(NodeProcess node, bool isOneWay, TimeSpan duration)
    {
        int index = Array.IndexOf(Nodes, node);
        return _network.Cut(_publicPorts[index], _publicPorts[Nodes.Length - index], isOneWay, Task.Delay(duration));
    }

    /// <summary>
    /// Makes every write wait. Each leaves a receipt, so on PostgreSQL a lock on that table is enough.
    /// </summary>
    public async Task HoldCommits(TimeSpan duration)
    {
        if (Postgres is null)
        {
            await InterruptStore(duration);
            return;
        }
        await using var connection = new NpgsqlConnection($"{Postgres};Pooling=false");
        await connection.OpenAsync();
        await using var hold = new NpgsqlCommand(
            "LOCK TABLE iridium_receipt IN SHARE MODE; SELECT pg_sleep(@time)",
            connection
        );
        hold.Parameters.AddWithValue("time", duration.TotalSeconds);
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync();
        await hold.ExecuteNonQueryAsync();
    }

    /// <summary>
    /// Crashes and restarts PostgreSQL. SQLite has no server, so another writer holds its lock instead.
    /// </summary>
    public async Task InterruptStore(TimeSpan duration)
    {
        if (Postgres is null)
        {
            await using var connection = new SqliteConnection($"Data Source={sqliteFile};Pooling=false");
            await connection.OpenAsync();
            await using SqliteTransaction writeLock = connection.BeginTransaction(deferred: false);
            await Task.Delay(duration);
            return;
        }
        await ControlPostgres("crash");
        await Task.Delay(duration);
        await ControlPostgres("start");
    }

    private static async Task ControlPostgres(string action)
    {
        string script = Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES_CONTROL")
            ?? throw new InvalidOperationException(
                "IRIDIUM_POSTGRES_CONTROL is not set. Run the test through scripts/postgres."
            );
        using Process shell = Process.Start(script, [action]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }

    private async Task Start(int index, int? through)
    {
        (int port, int publicPort) = (freePort(), _publicPorts[index] = freePort());
        // No caller may time out, because the outcome of its call would be unknown.
        NodeProcess node = Nodes[index] = start(
            $"node{index + 1}",
            $$"""
            iridium.node { join-timeout = 60s, list-timeout = 10s }
            iridium.shell.request-timeout = 60s
            iridium.limits { call-timeout = 150s, host-call-timeout = 150s }
            iridium.modules.kv = on
            iridium.store.location = "{{Postgres}}"
            akka.remote.dot-netty.tcp.public-port = {{publicPort}}
            """,
            [
                $"--server-bind-port={port}",
                $"--http-port={(index == 0 ? _httpPort : 0)}",
                through is { } member ? $"--join=127.0.0.1:{_publicPorts[member]}" : "--start-cluster",
            ]
        );
        _ = Task.Run(() => _network.Serve(publicPort, port, node.Ended));
        await node.Says("Welcome");
    }

    private async Task<string> Send(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_httpPort}/api/{path}");
        using HttpResponseMessage response = await Http.SendAsync(request);
        string body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {body}");
        return body;
    }
}
