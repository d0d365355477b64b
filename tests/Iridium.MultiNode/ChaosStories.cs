using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using Xunit.Abstractions;

namespace Iridium.MultiNode;

/// <summary>
/// Nodes are killed, paused, cut off and stopped at random, while one that stays shows what durable programs print.
/// Nothing may be missing, doubled or different. <c>scripts/chaos</c> runs it for as long as you like.
/// </summary>
[Trait("Category", "Long")]
[Collection(nameof(Alone))]
public sealed class ChaosStories(ITestOutputHelper output) : NodeStories(output)
{
    private static readonly HttpClient Http = new() { DefaultRequestHeaders = { { "X-Iridium-Protocol", "1" } } };
    private static readonly string[] Aliases = ["node1", "node2", "node3"];
    private static readonly bool IsOnPostgres = System.Environment.GetEnvironmentVariable(
        "IRIDIUM_POSTGRES") is not null;

    private readonly ITestOutputHelper _output = output;
    private readonly ConcurrentQueue<string> _timeline = [];
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly Network _network = new();
    private readonly Dictionary<string, int> _ports = [];
    private readonly int _commandPort = FreePort();
    private readonly double _minutes = Setting("CHAOS_MINUTES", 0.5);

    private string Counter => File("counter.iasm", """
        .data
        .code
            load $5 #10
        next:
            load $1 #3000000
        work:
            dec $1
            gt $1 $2
            gotoe @work
            inc $0
            prti $0
            prtc $5
            goto @next
        """);

    private string Sleeper => File("sleeper.py", """
        import itertools, time
        for count in itertools.count(1):
            print(count)
            time.sleep(2)
        """);

    /// <summary>Every hundredth call goes on to another program, to a timer, and to a function of the host.</summary>
    private string Account => File("account.py", """
        import store
        from iridium import find, send
        total = booked = 0

        def add():
            global total
            total += 1
            if total % 100 == 0:
                send(find("account0").book)
                send(find("account0").book, after=0.5)
                store.add("hundreds")
            return total

        def book():
            global booked
            booked += 1

        def audit(): return booked + store.get("hundreds", 0)
        """);

    private string Relay => File("relay.py", """
        count = 0
        while True:
            line = input()
            count += 1
            print(count, line)
        """);

    private TimeSpan Elapsed => Stopwatch.GetElapsedTime(_began);

    [Fact]
    public Task Whatever_dies_people_see_what_an_undisturbed_run_prints() => InCluster(async (nodes, random) =>
    {
        NodeProcess screen = nodes[0];
        int programs = (int)Setting("CHAOS_PROGRAMS", 300), relays = programs / 2;
        (string relay, string sleeper) = (Relay, Sleeper);
        for (int program = 0; program < programs; program++)
        {
            if (program < relays) await Spawn(screen, relay, $"relay{program}");
            else await Spawn(screen, program == programs - 1 ? Counter : sleeper, $"counter{program}");
        }
        // One line goes round from program to program, as long as the nodes have no peace.
        int passed = await Beside(end => PassOn(screen, relays, end), nodes, random, node => Disturb(node, random));
        HashSet<string> counting = [];
        TimeSpan until = Elapsed + NodeProcess.Timeout;
        while (counting.Count < programs - relays && Elapsed < until)
            counting.Add((await screen.Says(@"^counter\d+ \|")).Value);
        Assert.Equal(programs - relays, counting.Count);
        Check(screen, programs, relays, passed);
    });

    [Fact]
    public Task Under_a_thousand_calls_a_second_each_runs_once_and_no_answer_is_taken_back() =>
        InCluster(async (nodes, random) =>
    {
        const int Accounts = 4, Callers = 200;
        File("store.pyi", "def add(key, number=None): ...\ndef get(key, default=None): ...\n");
        for (int account = 0; account < Accounts; account++)
        {
            await nodes[0].Type($"!start {Account} --name account{account}");
            await nodes[0].Says($"Started account{account}");
        }
        TimeSpan began = Elapsed;
        int calls = 0;
        List<long>[] heard = await Beside(
            end => Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => CallOn(caller % Accounts, end))), nodes,
            random,
            async node =>
            {
                for (int account = 0; account < Accounts; account += 1 + random.Next(2))
                {
                    await nodes[0].Type($"!move account{account} {node.Name}");
                    await nodes[0].Type("!symbols");
                    await nodes[0].Says("^>>> !symbols");
                }
                // The moment is a random number of calls later.
                for (int moment = calls + random.Next(10_000); calls < moment;) await Call(0, "audit");
                Note($"kill -9 {node.Name} after {calls} calls");
                await node.Kill();
            });
        Note($"{calls} calls, {calls / (Elapsed - began).TotalSeconds:0} a second with all pauses");
        long passedOn = 0, audit;
        for (int account = 0; account < Accounts; account++)
        {
            long[] totals =
                [.. heard.Where((_, caller) => caller % Accounts == account).SelectMany(one => one).Order()];
            Assert.Equal(Enumerable.Range(1, totals.Length).Select(total => (long)total), totals);
            passedOn += 3 * (totals.Length / 100);
        }
        TimeSpan until = Elapsed + NodeProcess.Timeout;
        do audit = await Call(0, "audit");
        while (audit < passedOn && Elapsed < until);
        Assert.Equal(passedOn, audit);

        async Task<List<long>> CallOn(int account, CancellationToken end)
        {
            List<long> totals = [];
            for (; !end.IsCancellationRequested; Interlocked.Increment(ref calls))
                totals.Add(await Call(account, "add"));
            return totals;
        }

        async Task<long> Call(int account, string function)
        {
            var answer = JsonElement.Parse(
                await Post(
                    new { command = "program call", arguments = new { program = $"account{account}", function } }));
            Assert.True(answer.TryGetProperty("value", out JsonElement value), $"{answer}");
            return value.GetInt64();
        }
    });

    private async Task InCluster(Func<NodeProcess[], Random, Task> story)
    {
        int seed = (int)Setting("CHAOS_SEED", Random.Shared.Next(1_000_000));
        Note($"seed {seed}, {_minutes} minutes; scripts/chaos --seed {seed} repeats the choices");
        try
        {
            NodeProcess[] nodes = [await Join(Aliases[0]), await Join(Aliases[1]), await Join(Aliases[2])];
            await Restore(nodes);
            await story(nodes, new Random(seed));
        }
        finally
        {
            _output.WriteLine(string.Join('\n', _timeline));
        }
    }

    private async Task<NodeProcess> Join(string alias)
    {
        (int port, int publicPort) = (FreePort(), _ports[alias] = FreePort());
        string config = File($"{alias}.conf", $$"""
            iridium { node { join-timeout = 60s, list-timeout = 10s }, shell.answer-timeout = 60s, functions.store = on }
            iridium.store.location = "{{System.Environment.GetEnvironmentVariable("IRIDIUM_POSTGRES")}}"
            akka.remote.dot-netty.tcp.public-port = {{publicPort}}
            """);
        bool isFirst = alias == Aliases[0];
        NodeProcess node = StartBare(
            alias, $"--node-alias={alias}", $"--config={config}", $"--server-bind-port={port}",
            $"--pbm-port={(isFirst ? _commandPort : 0)}", isFirst
                ? "--start-cluster" : $"--join=127.0.0.1:{_ports[Aliases[0]]}");
        _ = Task.Run(() => _network.Serve(publicPort, port, node.Ended));
        await node.Says("Welcome");
        return node;
    }

    /// <summary>Disturbs one node after the other, never the first, while some work goes on.</summary>
    private async Task<T> Beside<T>(
        Func<CancellationToken, Task<T>> work, NodeProcess[] nodes, Random random, Func<NodeProcess, Task> disturb)
    {
        using var end = new CancellationTokenSource();
        Task<T> working = Task.Run(() => work(end.Token));
        int faults = 0;
        for (TimeSpan until = Elapsed + TimeSpan.FromMinutes(_minutes); Elapsed < until
            && !working.IsCompleted; faults++)
        {
            await await Task.WhenAny(disturb(nodes[random.Next(1, nodes.Length)]), working);
            // Of three nodes two must be well before the next one is not.
            await Restore(nodes);
        }
        await end.CancelAsync();
        Note($"{faults} faults");
        return await working;
    }

    /// <summary>Starts again what has ended, or ends now since it was removed, until the first node has seen all well
    /// for longer than it takes to suspect one.</summary>
    private async Task Restore(NodeProcess[] nodes)
    {
        using var looks = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        TimeSpan until = Elapsed + 2 * NodeProcess.Timeout;
        for (int well = 0; well < 8 && await looks.WaitForNextTickAsync();)
        {
            for (int node = 1; node < nodes.Length; node++)
            {
                if (!nodes[node].HasExited) continue;
                Note($"{Aliases[node]} has ended with code {await nodes[node].Exits()} and starts again");
                nodes[node] = await Join(Aliases[node]);
            }
            string members = await Post(new { command = "cluster show" });
            bool isWell = members.AsSpan().Count("\"address\"") == nodes.Length
                && members.AsSpan().Count("\"up\",\"reachable\":true") == nodes.Length;
            well = isWell ? well + 1 : 0;
            Assert.True(Elapsed < until, members);
        }
    }

    private async Task<string> Post(object command)
    {
        using HttpResponseMessage response = await Http.PostAsJsonAsync($"http://127.0.0.1:{_commandPort}", command);
        return await response.Content.ReadAsStringAsync();
    }

    private static async Task Spawn(NodeProcess screen, string file, string name)
    {
        await screen.Type($"!spawn {file} --durable --name {name}");
        await screen.Says($"Spawned {name} on ");
    }

    /// <summary>Sends to each relay what the one before it has printed.</summary>
    /// <returns>How often.</returns>
    private static async Task<int> PassOn(NodeProcess screen, int relays, CancellationToken end)
    {
        for (int passed = 0; ; passed++)
        {
            if (end.IsCancellationRequested && passed % relays == 0) return passed;
            string relay = $"relay{passed % relays}";
            await screen.Type($"!send {relay} line {passed}");
            await screen.Says($@"^{relay} \| {passed / relays + 1} line {passed}$");
        }
    }

    private async Task Disturb(NodeProcess node, Random random)
    {
        // Most are near the time after which a node is removed. A node that is paused may hold SQLite's lock, and the
        // others wait for it: that must be over before this story gives up.
        int seconds = random.Next(3, _minutes < 5 || random.Next(6) > 0 ? 13 : IsOnPostgres ? 61 : 31);
        switch (random.Next(7))
        {
            case 0:
                Note($"SIGTERM {node.Name}");
                await node.Send("TERM");
                await node.Exits();
                break;
            case 1 or 2:
                Note($"kill -9 {node.Name}");
                await node.Kill();
                break;
            case 3 or 4:
                Note($"{node.Name} is cut off for {seconds} s");
                await _network.Cut(_ports[node.Name], Outage());
                break;
            default:
                Note($"{node.Name} is paused for {seconds} s");
                await node.Send("STOP");
                await Outage();
                await node.Send("CONT");
                break;
        }

        // The fault itself, and no wait for anything.
        Task Outage() => Task.Delay(TimeSpan.FromSeconds(seconds));
    }

    private void Check(NodeProcess screen, int programs, int relays, int passed)
    {
        var seen = new Dictionary<string, List<string>>();
        foreach (string line in screen.All(@"^((?:relay|counter)\d+ \| .*)$"))
        {
            string[] parts = line.Split(" | ", 2);
            if (!seen.TryGetValue(parts[0], out List<string>? lines)) seen.Add(parts[0], lines = []);
            lines.Add(parts[1]);
        }
        for (int program = 0; program < programs; program++)
        {
            string name = program < relays ? $"relay{program}" : $"counter{program}";
            IEnumerable<string> undisturbed = program < relays
                ? Enumerable.Range(0, passed / relays).Select(round => $"{round + 1} line {round * relays + program}")
                : Enumerable.Range(1, seen[name].Count).Select(number => number.ToString(CultureInfo.InvariantCulture));
            Assert.Equal(undisturbed, seen[name]);
        }
        Note($"{seen.Values.Sum(lines => lines.Count)} lines of {programs} programs, none missing, doubled or different");
    }

    private void Note(string what) =>
        _timeline.Enqueue(string.Create(CultureInfo.InvariantCulture, $"{Elapsed.TotalSeconds,8:0.0} s  {what}"));

    private static double Setting(string name, double otherwise) =>
        System.Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? double.Parse(text, CultureInfo.InvariantCulture) : otherwise;
}
