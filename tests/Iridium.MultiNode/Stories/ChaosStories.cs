using System.Globalization;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// Nodes and their workers are killed, nodes are paused, stalled, partitioned and starved of memory at random, links
/// break, and the store is slow or interrupted, while durable scripts print and services are called and upgraded. No
/// line or call may be lost, duplicated or changed. <c>scripts/dev/chaos</c> runs this for any length of time.
/// </summary>
[Trait("Category", "Long")]
public sealed class ChaosStories : NodeStories
{
    private const int Accounts = 4,
        BallastPrograms = 5;

    private const string BusyCounter = """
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
        """;

    private const string Sleeper = """
        import itertools, time
        for count in itertools.count(1):
            print(count)
            time.sleep(2)
        """;

    private const string Relay = """
        count = 0
        while True:
            line = input()
            count += 1
            print(count, line)
        """;

    /// <summary>
    /// Every hundredth call also sends to another program, sets a timer, and calls a host function. Every tenth is a
    /// workflow.
    /// </summary>
    private const string Account = """
        import asyncio, kv
        from iridium import call, find, info, migration, send
        total = booked = workflows = 0
        lock = asyncio.Lock()

        async def add_in_workflow():
            global workflows
            async with lock:
                key = f"steps of {info().deployment}"
                await asyncio.gather(call(kv.add, key), call(kv.add, key), asyncio.sleep(0.05))
                workflows += 1
                assert await call(kv.get, key) == 2 * workflows
            return add()

        def add():
            global total
            total += 1
            if total % 100 == 0:
                send(find("account0").book)
                send(find("account0").book, after=0.5)
                kv.add("hundreds")
            return total

        def book():
            global booked
            booked += 1

        def audit(): return booked + kv.get("hundreds", 0)

        migrated = []
        def steps(): return 0
        def upgrades(): return len(migrated) if migrated == list(range(len(migrated))) and len(migrated) == steps() else -1
        """;

    private readonly ChaosRun _run = new();
    private readonly ChaosCluster _cluster;
    private int _calls;
    private int _deploys;

    public ChaosStories(ITestOutputHelper output)
        : base(output)
    {
        LimitHeap();
        _cluster = new ChaosCluster(
            (alias, hocon, words) =>
                StartBare(alias, [$"--node-alias={alias}", $"--config={File($"{alias}.conf", hocon)}", .. words]),
            FreePort,
            SqliteFile,
            _run.Note
        );
    }

    private enum Fault
    {
        Terminate,
        Kill,
        KillWorkers,
        Partition,
        BrokenLink,
        OneWayLink,
        Pause,
        Stalls,
        SlowCommits,
        MemoryPressure,
        StoreOutage,
    }

    private NodeProcess Observer => _cluster.Nodes[0];

    private TimeSpan Elapsed => _run.Elapsed;

    [Fact]
    public Task Under_all_faults_scripts_and_services_behave_as_in_an_undisturbed_run() =>
        InCluster(async () =>
        {
            int scripts = (int)ChaosRun.Setting("CHAOS_PROGRAMS", _run.IsLowCpu ? 40 : 300),
                relays = scripts / 2;
            (string relay, string sleeper, string busy) = (
                File("relay.py", Relay),
                File("sleeper.py", Sleeper),
                File("busy.iasm", BusyCounter)
            );
            for (int index = 0; index < scripts; index++)
            {
                string name = index < relays ? $"relay{index}" : $"counter{index}";
                await Observer.Type(
                    $"!spawn {(index < relays ? relay : index == scripts - 1 && !_run.IsLowCpu ? busy : sleeper)} "
                        + $"--durable --name {name}"
                );
                await Observer.Says($"Spawned {name} on ");
            }
            await StartServices("ballast", Services.Ballast, BallastPrograms);

            // Every kind occurs once before any is repeated.
            var faults = new Queue<Fault>();
            int passed = 0;
            await WithCalls(
                callers: 2 * Accounts,
                pause: TimeSpan.FromMilliseconds(_run.IsLowCpu ? 400 : 20),
                node =>
                {
                    if (faults.Count == 0)
                        faults = new(Enum.GetValues<Fault>().Append(Fault.Kill).OrderBy(_ => _run.Random.Next()));
                    return Inject(faults.Dequeue(), node);
                },
                async stop => passed = await PassLineAround(relays, stop)
            );

            HashSet<string> counting = [];
            for (TimeSpan until = Elapsed + NodeProcess.Timeout; counting.Count < scripts - relays && Elapsed < until; )
                counting.Add((await Observer.Says(@"^counter\d+ \|")).Value);
            Assert.Equal(scripts - relays, counting.Count);
            CheckOutput(scripts, relays, passed);
        });

    [Fact]
    public Task Under_a_flood_of_calls_each_runs_once_and_no_reply_is_revoked() =>
        InCluster(() => WithCalls(200, TimeSpan.Zero, async node =>
            {
                for (int account = 0; account < Accounts; account += 1 + _run.Random.Next(2))
                {
                    await Begin($"!move account{account} {node.Name}");
                    await Begin("!symbols");
                }
                for (int moment = _calls + _run.Random.Next(10_000); _calls < moment; )
                    await _cluster.Call("account0", "audit");
                await Inject(Fault.Kill, node);
            }));

    private async Task InCluster(Func<Task> story)
    {
        _run.Note(
            $"seed {_run.Seed}, {_run.Minutes} minutes on {(ChaosCluster.Postgres is null ? "SQLite" : "PostgreSQL")}; "
                + $"--seed {_run.Seed} repeats the choices"
        );
        try
        {
            await _cluster.Form();
            File("kv.pyi", "def add(key, number=None): ...\ndef get(key, default=None): ...\n");
            await StartServices("account", Account, Accounts);
            // A node's first call of a deployment over HTTP reads its signatures, and gets 503 during an outage.
            for (int account = 0; account < Accounts; account++)
                await _cluster.Call($"account{account}", "upgrades");
            await story();
        }
        finally
        {
            Output.WriteLine(_run.Timeline);
        }
    }

    /// <summary>Types a command, and waits until the observer's shell has finished those ahead of it.</summary>
    /// <remarks>
    /// Each of those has its own bound. Workers yield to nodes, so four deploys can take more than a minute together
    /// while three nodes share two processors with their callers.
    /// </remarks>
    private async Task Begin(string command)
    {
        await Observer.Type(command);
        string? running = null;
        while (running != command)
            running = (await Observer.Says("^>>> (.*)$")).Groups[1].Value;
    }

    private async Task StartServices(string name, string source, int count)
    {
        string file = File($"{name}.py", source);
        for (int index = 0; index < count; index++)
        {
            await Observer.Type($"!start {file} --name {name}{index}");
            await Observer.Says($"Started {name}{index}");
        }
    }

    /// <summary>Injects one fault after another while the accounts are called, and then checks every reply.</summary>
    /// <param name="pause">Between a caller's calls. It limits the load.</param>
    private async Task WithCalls(
        int callers,
        TimeSpan pause,
        Func<NodeProcess, Task> inject,
        Func<CancellationToken, Task>? otherWork = null
    )
    {
        using var stop = new CancellationTokenSource();
        Task<List<long>>[] replies =
        [
            .. Enumerable.Range(0, callers).Select(caller => Task.Run(() => CallRepeatedly(caller % Accounts))),
        ];
        Task[] work = otherWork is null ? [.. replies] : [.. replies, Task.Run(() => otherWork(stop.Token))];
        // Before the stop, work ends only by failing.
        Task failure = Task.WhenAny(work).Unwrap();
        int faults = 0;
        try
        {
            for (TimeSpan until = Elapsed + TimeSpan.FromMinutes(_run.Minutes); Elapsed < until; faults++)
            {
                await Deploy();
                await await Task.WhenAny(failure, inject(_cluster.Nodes[_run.Random.Next(1, _cluster.Nodes.Length)]));
                // Three nodes tolerate only one failure at a time.
                await _cluster.Heal();
            }
        }
        finally
        {
            await stop.CancelAsync();
        }
        await Task.WhenAll(work);
        await CheckCalls(await Task.WhenAll(replies));
        await CheckUpgrades();
        _run.Note(
            $"{faults} faults; {_calls} calls, each of which ran once; {_deploys} upgrades of each account, "
                + $"whose migrations ran once"
        );

        async Task<List<long>> CallRepeatedly(int account)
        {
            List<long> totals = [];
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref _calls))
            {
                totals.Add(
                    await _cluster.Call($"account{account}", totals.Count % 10 == 9 ? "add_in_workflow" : "add")
                );
                await Task.Delay(pause);
            }
            return totals;
        }
    }

    /// <summary>
    /// Has the observer deploy the accounts' next version, with one more migration. It does not wait, so the next fault
    /// races with it.
    /// </summary>
    private async Task Deploy()
    {
        // The shell runs one command at a time. On a slow machine, deploys would pile up before the relays' lines.
        string previous = $@"^>>> !start .*account-{_deploys}\.py --name account{Accounts - 1}$";
        if (_deploys > 0)
            await Wait.Until("the previous deploy", () => Task.FromResult(Observer.Count(previous)), seen => seen > 0);
        _deploys++;
        IEnumerable<string> migrations = Enumerable
            .Range(0, _deploys)
            .Select(index => $"\n@migration\ndef step{index}(old): migrated.append({index})");
        string file = File(
            $"account-{_deploys}.py",
            $"{Account.Replace("steps(): return 0", $"steps(): return {_deploys}")}{string.Concat(migrations)}"
        );
        for (int account = 0; account < Accounts; account++)
            await Observer.Type($"!start {file} --name account{account}");
    }

    /// <summary>
    /// A deploy can fail during an outage of the store, so the last one is repeated. The account then goes straight to
    /// it.
    /// </summary>
    private async Task CheckUpgrades()
    {
        await Deploy();
        for (int account = 0; account < Accounts; account++)
        {
            long upgrades;
            TimeSpan until = Elapsed + NodeProcess.Timeout;
            do upgrades = await _cluster.Call($"account{account}", "upgrades");
            while (upgrades >= 0 && upgrades < _deploys && Elapsed < until);
            Assert.Equal(_deploys, upgrades);
        }
    }

    /// <summary>Sends numbered lines to the relays in turn, each after the previous one was printed.</summary>
    /// <returns>The number of lines.</returns>
    private async Task<int> PassLineAround(int relays, CancellationToken stop)
    {
        for (int passed = 0; ; passed++)
        {
            if (stop.IsCancellationRequested && passed % relays == 0)
                return passed;
            string relay = $"relay{passed % relays}";
            await Begin($"!send {relay} line {passed}");
            try
            {
                await Observer.Says($@"^{relay} \| {passed / relays + 1} line {passed}$");
            }
            catch (Exception)
            {
                // The transcript leaves out the output of programs.
                _run.Note($"{relay} last printed: {Observer.All($@"(.*\b{relay} \|.*)").LastOrDefault()}");
                _run.Note(await _cluster.Describe(relay));
                throw;
            }
            if (_run.IsLowCpu)
                await Task.Delay(100, CancellationToken.None);
        }
    }

    private async Task Inject(Fault fault, NodeProcess node)
    {
        // Most outages are near the time after which a node is removed. A paused node can hold SQLite's lock, which
        // must be released before the story's own waits time out.
        var duration = TimeSpan.FromSeconds(
            _run.Random.Next(
                3,
                _run.Minutes < 5 || _run.Random.Next(6) > 0 ? 13
                    : ChaosCluster.Postgres is null ? 31
                    : 41
            )
        );
        string target = fault is Fault.StoreOutage or Fault.SlowCommits or Fault.MemoryPressure ? "" : $" {node.Name}";
        bool isSudden = fault is Fault.Terminate or Fault.Kill or Fault.KillWorkers or Fault.MemoryPressure;
        _run.Note($"{fault}{target}{(isSudden ? "" : $" for {duration.TotalSeconds} s")}");
        switch (fault)
        {
            case Fault.Terminate:
                await node.Send("TERM");
                await node.Exits();
                break;
            case Fault.Kill:
                await node.Kill();
                break;
            case Fault.KillWorkers:
                // The second kill hits programs that are recovering from the first.
                for (int round = 0; round < 2; round++)
                {
                    _run.Note($"{node.KillWorkers()} workers were killed");
                    await _cluster.Call("account0", "audit");
                }
                break;
            case Fault.Partition:
                await _cluster.Partition(node, duration);
                break;
            case Fault.BrokenLink or Fault.OneWayLink:
                // Half of the broken links meet a slow store.
                await Task.WhenAll(
                    _cluster.BreakLink(node, isOneWay: fault == Fault.OneWayLink, duration + duration),
                    _run.Random.Next(2) == 0 ? SlowCommitsDown() : Task.CompletedTask
                );
                Assert.False(_cluster.Nodes[1].HasExited && _cluster.Nodes[2].HasExited, "Both ends have exited.");
                break;
            case Fault.Stalls:
                for (
                    TimeSpan until = Elapsed + duration;
                    Elapsed < until;
                    await Task.Delay(_run.Random.Next(200, 2000))
                )
                {
                    await node.Send("STOP");
                    await Task.Delay(_run.Random.Next(500, 3000));
                    await node.Send("CONT");
                }
                Assert.False(node.HasExited, "A node that only stalls has exited.");
                break;
            case Fault.SlowCommits:
                await SlowCommitsDown();
                Assert.DoesNotContain(_cluster.Nodes, one => one.HasExited);
                break;
            case Fault.Pause:
                await node.Send("STOP");
                await Task.Delay(duration);
                await node.Send("CONT");
                break;
            case Fault.StoreOutage:
                await _cluster.InterruptStore(duration);
                break;
            case Fault.MemoryPressure:
                // The ballast fills the budgets. After the kill, the two other nodes have to recover its share too.
                await GrowBallast();
                _run.Note($"Kill {node.Name} under memory pressure");
                await node.Kill();
                await GrowBallast();
                break;
        }

        async Task SlowCommitsDown()
        {
            for (TimeSpan until = Elapsed + duration; Elapsed < until; await Task.Delay(100))
                await _cluster.HoldCommits(TimeSpan.FromMilliseconds(_run.Random.Next(500, 4000)));
        }

        async Task GrowBallast() =>
            Assert.All(
                await Task.WhenAll(
                    Enumerable.Range(0, BallastPrograms).Select(index => _cluster.Call($"ballast{index}", "grow"))
                ),
                intact => Assert.Equal(500, intact)
            );
    }

    private async Task CheckCalls(List<long>[] replies)
    {
        long expected = 0,
            audit;
        for (int account = 0; account < Accounts; account++)
        {
            long[] totals =
            [
                .. replies.Where((_, caller) => caller % Accounts == account).SelectMany(one => one).Order(),
            ];
            Assert.Equal(Enumerable.Range(1, totals.Length).Select(total => (long)total), totals);
            expected += 3 * (totals.Length / 100);
        }
        TimeSpan until = Elapsed + NodeProcess.Timeout;
        do audit = await _cluster.Call("account0", "audit");
        while (audit < expected && Elapsed < until);
        Assert.Equal(expected, audit);
    }

    private void CheckOutput(int scripts, int relays, int passed)
    {
        ILookup<string, string> seen = Observer
            .All(@"^((?:relay|counter)\d+ \| .*)$")
            .Select(line => line.Split(" | ", 2))
            .ToLookup(parts => parts[0], parts => parts[1]);
        for (int index = 0; index < scripts; index++)
        {
            string name = index < relays ? $"relay{index}" : $"counter{index}";
            IEnumerable<string> undisturbed =
                index < relays
                    ? Enumerable.Range(0, passed / relays).Select(round => $"{round + 1} line {round * relays + index}")
                    : Enumerable
                        .Range(1, seen[name].Count())
                        .Select(number => number.ToString(CultureInfo.InvariantCulture));
            Assert.Equal(undisturbed, seen[name]);
        }
        _run.Note(
            $"{seen.Sum(lines => lines.Count())} lines of {scripts} scripts, none missing, duplicated or changed"
        );
    }
}
