using System.Collections.Concurrent;
using Iridium.MultiNode.Processes;
using Iridium.Tests;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// PostgreSQL stalls, vanishes and fails over at random, while clients that retry with idempotency keys start sagas
/// between accounts that set timers and are upgraded. <c>scripts/dev/chaos --store</c> runs this for any length of
/// time.
/// </summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class StoreChaosStories(ITestOutputHelper output) : StoreStories(output)
{
    private const int Accounts = Bank.Accounts;
    private const int Clients = 8;

    private static readonly string[] Writes =
    [
        "INSERT INTO iridium_journal",
        "INSERT INTO iridium_call",
        "(INSERT INTO|UPDATE) iridium_node",
        "INSERT|UPDATE",
    ];

    private readonly ChaosRun _run = new();
    private readonly ConcurrentQueue<Acknowledgment> _acknowledged = [];

    /// <summary>The times from the start of a replica's lag to its promotion.</summary>
    private readonly List<(TimeSpan From, TimeSpan To)> _lostHistory = [];
    private StoreNode[] _nodes = [];
    private int _started;
    private int _transfers;
    private int _retries;
    private int _deploys;

    private enum Fault
    {
        Kill,
        SilentConnections,
        StalledTransaction,
        PowerLossInTransaction,
        LostReplies,
        RefusedOnOneNode,
        BlackholeOnOneNode,
        DatabasePause,
        DatabaseCrash,
        SynchronousFailover,
        LaggingFailover,
    }

    private protected override string HeartbeatPause => "4s";

    [Fact]
    public async Task Under_faults_of_the_store_each_saga_timer_and_migration_runs_once()
    {
        _run.Note($"seed {_run.Seed}, {_run.Minutes} minutes; --seed {_run.Seed} repeats the choices");
        try
        {
            _nodes = await FormOnPostgres(3);
            _started = _nodes.Length;
            await _nodes[0].Api.Deploy("account", Bank.Account);
            await CallAllAccounts(_nodes[0]);
            await InjectFaultsDuringTransfers();
            await Deploy(_nodes[0]);
            await CheckBooks();
        }
        finally
        {
            Output.WriteLine(_run.Timeline);
        }
    }

    private static Task CallAllAccounts(StoreNode node) =>
        Task.WhenAll(Enumerable.Range(0, Accounts).Select(key => node.Api.Call<object>($"account/{key}", "ping")));

    private async Task InjectFaultsDuringTransfers()
    {
        using var stop = new CancellationTokenSource();
        Task[] clients = [.. Enumerable.Range(0, Clients).Select(client => TransferRepeatedly(client, stop.Token))];
        // Before the stop, a client ends only by failing.
        Task failure = Task.WhenAny(clients).Unwrap();
        // Every kind occurs once before any is repeated.
        var faults = new Queue<Fault>();
        try
        {
            for (TimeSpan until = _run.Elapsed + TimeSpan.FromMinutes(_run.Minutes); _run.Elapsed < until; )
            {
                if (faults.Count == 0)
                    faults = new(Enum.GetValues<Fault>().OrderBy(_ => _run.Random.Next()));
                await await Task.WhenAny(failure, InjectAndRecover(faults.Dequeue()));
            }
        }
        finally
        {
            await stop.CancelAsync();
        }
        await Task.WhenAll(clients);
    }

    private async Task InjectAndRecover(Fault fault)
    {
        int victim = _run.Random.Next(_nodes.Length);
        StoreNode witness = _nodes[(victim + 1) % _nodes.Length];
        _run.Note(fault < Fault.DatabasePause ? $"{fault} {_nodes[victim].Name}" : $"{fault}");
        // A node without programs would have few transactions to lose.
        await witness.Api.Move($"account/{_run.Random.Next(Accounts)}", _nodes[victim].Name);
        await Task.WhenAll(Deploy(witness), Inject(fault, _nodes[victim], witness));
        await CallAllAccounts(witness);

        // This ends the backends of silent connections, as the server's TCP keepalives eventually would.
        _nodes[victim].Proxy.Cut();
        if (_nodes[victim].Process.HasExited)
            _nodes[victim] = await StartNode($"node{++_started}");
        foreach (StoreNode node in _nodes)
        {
            await node.Api.BecomesReady();
            await Wait.Until($"{node.Name} sees all members", node.Api.CountMembersUp, up => up == _nodes.Length);
        }
    }

    private async Task Inject(Fault fault, StoreNode victim, StoreNode witness)
    {
        PostgresProxy proxy = victim.Proxy;
        string write = Writes[_run.Random.Next(Writes.Length)];
        // Outages are both shorter and longer than a lease.
        var duration = TimeSpan.FromSeconds(_run.Random.Next(1, 12));
        switch (fault)
        {
            case Fault.Kill:
                await victim.Process.Kill();
                break;
            case Fault.SilentConnections:
                proxy.Silence();
                break;
            case Fault.StalledTransaction:
                await proxy.StallAfter(write).WaitAsync(NodeProcess.Timeout);
                break;
            case Fault.PowerLossInTransaction:
                await proxy.StallBeforeCommit(write).WaitAsync(NodeProcess.Timeout);
                proxy.Blackhole();
                await victim.Process.Kill();
                break;
            case Fault.LostReplies:
                for (int lost = 0; lost < 5; lost++)
                    await proxy.LoseCommitReply(write, silently: lost == 4).WaitAsync(NodeProcess.Timeout);
                break;
            case Fault.RefusedOnOneNode or Fault.BlackholeOnOneNode:
                if (fault == Fault.RefusedOnOneNode)
                    proxy.Refuse();
                else
                    proxy.Blackhole();
                await CallAllAccounts(witness);
                proxy.Heal();
                break;
            case Fault.DatabasePause:
                Array.ForEach(_nodes, node => node.Proxy.Pause());
                await Task.Delay(duration);
                Array.ForEach(_nodes, node => node.Proxy.Heal());
                break;
            case Fault.DatabaseCrash:
                await Server.CrashAsync();
                await Task.Delay(duration);
                await Server.RecoverAsync();
                break;
            case Fault.SynchronousFailover:
                await Server.AddReplicaAsync(synchronous: true);
                await FailOver();
                break;
            case Fault.LaggingFailover:
                await Server.AddReplicaAsync();
                TimeSpan from = _run.Elapsed;
                await Server.LagAsync();
                await Task.Delay(duration / 4);
                await FailOver();
                _lostHistory.Add((from, _run.Elapsed));
                break;
        }
    }

    /// <summary>Deploys the accounts' next version, which has one more migration.</summary>
    private Task Deploy(StoreNode through)
    {
        _deploys++;
        IEnumerable<string> migrations = Enumerable
            .Range(0, _deploys)
            .Select(index => $"\n@migration\ndef step{index}(old): migrated.append({index})");
        string source = Bank.Account + string.Concat(migrations);
        return through.Api.Retry(HttpMethod.Put, "deployments/account", new { source, skipPlan = true });
    }

    /// <summary>
    /// Starts one transfer after another. Each attempt goes to the next node, as through a load balancer.
    /// </summary>
    private async Task TransferRepeatedly(int client, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(_run.IsLowCpu ? 400 : 100));
        int attempts = client;
        while (!stop.IsCancellationRequested)
        {
            int number = Interlocked.Increment(ref _transfers);
            object[] arguments = [number, $"{number / Accounts % Accounts}"];
            string path = $"call/account/{number % Accounts}/transfer?timeout=2s";
            TimeSpan sent = default;
            Reply reply = await Wait.Until($"transfer {number} has a result", Attempt, reply => !reply.IsTransient);
            Assert.True(reply.IsSuccess, $"transfer {number}: {reply}");
            Assert.Equal(number % 5 != 0, reply.Json.GetBoolean());
            _acknowledged.Enqueue(new Acknowledgment(number, sent, _run.Elapsed));
            await pace.WaitForNextTickAsync(CancellationToken.None);

            Task<Reply> Attempt()
            {
                if (sent != default)
                    Interlocked.Increment(ref _retries);
                sent = _run.Elapsed;
                attempts++;
                return _nodes[attempts % _nodes.Length].Api.Send(HttpMethod.Post, path, arguments, $"{number}");
            }
        }
    }

    private async Task CheckBooks()
    {
        int[] debited = await Bank.CheckBooks(_nodes[0].Api, _deploys);
        Acknowledgment[] lost = [.. _acknowledged.Where(one => Array.BinarySearch(debited, one.Transfer) < 0)];
        Assert.All(lost, one => Assert.Contains(_lostHistory, gap => one.Received >= gap.From && one.Sent <= gap.To));
        _run.Note(
            $"{_transfers} transfers with {_retries} retries, and {_deploys} upgrades of each account; each ran once, "
                + $"except for {lost.Length} transfers that {_lostHistory.Count} lagging replicas had not received"
        );
    }

    /// <param name="Sent">When the attempt began that got the result.</param>
    private sealed record Acknowledgment(int Transfer, TimeSpan Sent, TimeSpan Received);
}
