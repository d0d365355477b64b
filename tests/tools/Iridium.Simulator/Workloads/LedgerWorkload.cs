using Iridium.Actors.Client;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Appends unique items to ledgers in every way of calling a program, while the ledgers are moved and upgraded. Some
/// items also cause a host call, a timer, or a call or send to another program.
/// </summary>
internal sealed class LedgerWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "books";

    private const string Sink = """
        log, calls = [], 0
        def add(item):
            global calls
            calls += 1
            log.append(item)
        def state():
            global calls
            calls += 1
            return {"log": log, "calls": calls}
        """;

    private const string Ledger = """
        import host, time
        from iridium import instance, migration, send
        log, born, migrated, relayed, fired = [], [], [], [], []
        def add(item):
            if not log: born.append(_edition())
            log.append(item)
            print(item)
            return len(log)
        def work(item):
            sum(n * n for n in range(1000))
            return add(item)
        def charge(item):
            host.report("charged", item)
            return add(item)
        def relay(item):
            try:
                instance("sink", "relayed").add(item)
                relayed.append(item)
            except (TimeoutError, RuntimeError): pass
            return add(item)
        def post(item):
            send(instance("sink", "posted").add, item)
            return add(item)
        def later(item):
            seconds = 2 + len(log) % 4 * 6
            send(_fire, item, time.time() + seconds, after=seconds)
            return add(item)
        def _fire(item, due):
            fired.append(item)
            if time.time() < due - 0.001: fired.append("early")
            host.report("fired", item)
        def fail(item):
            add(item)
            raise ValueError(item)
        def spin(item):
            while True: pass
        def state():
            return dict(log=log, born=born, migrated=migrated, relayed=relayed, fired=fired, edition=_edition())

        """;

    private static readonly string[] Functions = ["add", "add", "work", "charge", "relay", "post", "post", "later"];

    private readonly ProgramId[] _ledgers =
    [
        .. Enumerable.Range(0, world.Random.Next(1, 6)).Select(key => ProgramId.Create(Tenant, "ledger", $"{key}")),
    ];
    private readonly List<Entry> _entries = [];
    private readonly Dictionary<ProgramId, long> _sinkCalls = [];
    private int _edition = 1;

    private sealed record State(
        string[] Log,
        int[] Born,
        int[] Migrated,
        string[] Relayed,
        string[] Fired,
        int Edition
    );

    private sealed record SinkState(string[] Log, long Calls);

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "sink", Sink);
        await Clients.DeployAsync(Tenant, "ledger", SourceOf(_edition));
    }

    public override async Task RunAsync()
    {
        await Task.WhenAll(
            WhileBusyAsync(Random.Pick(0.3, 1), AppendAsync),
            Random.Chance(0.5) ? WhileBusyAsync(5, MoveAsync) : Task.CompletedTask,
            Random.Chance(0.5) ? DeployEditionsAsync() : Task.CompletedTask
        );
        await World.FaultsOver;
        foreach (
            Entry entry in _entries.Where(entry => entry.AcknowledgedAt is not null && World.Items.IsSafe(entry.Item))
        )
        {
            if (entry.Function == "later")
                await World.UntilAsync($"the timer {entry.Item} of '{entry.Program.Name}' fires", () =>
                    World.Host.Has("fired", entry.Item)
                );
            else if (entry.Function == "post")
                await World.UntilAsync($"the send {entry.Item} of '{entry.Program.Name}' arrives", () =>
                    World.Store.HasJournaled(entry.Item, "sink/posted")
                );
        }
    }

    public override async Task CheckAsync()
    {
        // A call that has timed out can still run, and its timers and sends follow it.
        await World.Timeline.DelayAsync(TimeSpan.FromSeconds(25));
        await UpgradeAllAsync();
        State[] states = await Task.WhenAll(_ledgers.Select(ledger => Clients.CallOnceAsync<State>(ledger, "state")));
        string[] posted = await ReadSinkAsync("posted");
        string[] relayed = await ReadSinkAsync("relayed");
        foreach ((ProgramId ledger, State state) in _ledgers.Zip(states))
        {
            CheckEntries(ledger, state);
            CheckEffects(ledger, state, posted, relayed);
            CheckMigrations(ledger, state);
            await CheckOutputAndFailuresAsync(ledger, state);
        }
    }

    public override void CheckUsage()
    {
        foreach ((ProgramId sink, long calls) in _sinkCalls)
        {
            long counted = World.Store.Read("SELECT calls FROM iridium_program WHERE name = $1", sink.Name);
            Check(counted == calls, sink, $"Usage counts each call once, but {calls} calls count as {counted}.");
        }
        const string OfTenant = "WHERE tenant = (SELECT id FROM iridium_tenant WHERE name = $1)";
        long billed = World.Store.Read($"SELECT SUM(calls) FROM iridium_usage {OfTenant}", Tenant);
        long made = World.Store.Read($"SELECT SUM(calls) FROM iridium_program {OfTenant}", Tenant);
        World.Log.Check(
            billed == made,
            null,
            $"A tenant's usage is that of its programs, but {made} calls count as {billed}."
        );
    }

    private static string SourceOf(int edition) =>
        $"{Ledger}def _edition(): return {edition}\n"
        + string.Concat(
            Enumerable.Range(2, edition - 1).Select(n => $"@migration\ndef to_{n}(old): migrated.append({n})\n")
        );

    private async Task AppendAsync()
    {
        string function = Random.Chance(0.05) ? Random.Pick("fail", "spin") : Random.Pick(Functions);
        SimulatedNode node = await Clients.PickNodeAsync();
        var entry = new Entry(Random.Pick(_ledgers), function, World.Items.Next(), Now);
        _entries.Add(entry);
        try
        {
            if (Random.Chance(0.4))
                Acknowledge(entry, await Clients.CallOnceAsync<int>(entry.Program, function, entry.Item));
            else
                await CallWithoutKeyAsync(entry, node);
        }
        catch (UncaughtException) when (function == "fail")
        {
            Acknowledge(entry, position: null);
        }
        catch (LimitException) when (function == "spin")
        {
            World.Log.Write("client", $"spin({entry.Item}) has reached its limit", entry.Program.Name);
        }
        catch (CallNotFoundException) when (World.HasQuarantined)
        {
            // The call timed out on its way, and its program then did not accept it.
            World.Log.Write($"{node}", $"finds no result of {entry.Item}", entry.Program.Name);
        }
        catch (Exception failure) when (Clients.IsTransient(failure, entry.BeganAt))
        {
            World.Log.Write($"{node}", $"does not know of {entry.Item}: {failure.GetType().Name}", entry.Program.Name);
        }
    }

    /// <summary>Makes one call or send. If its result does not come with the reply, its id must lead to it.</summary>
    private async Task CallWithoutKeyAsync(Entry entry, SimulatedNode node)
    {
        ProgramHandle ledger = Clients.HandleOf(node, entry.Program);
        var options = new CallOptions { Timeout = Random.Between(0.05, 30) };
        bool isSend = Random.Chance(0.3);
        entry.Node = node;
        World.Log.Write(
            $"{node}",
            $"{(isSend ? "sends" : "calls")} {entry.Function}({entry.Item})",
            entry.Program.Name
        );
        CallId id;
        try
        {
            if (!isSend)
            {
                Acknowledge(
                    entry,
                    await Clients.OnAsync(node, ledger.CallAsync<int>(entry.Function, [entry.Item], options))
                );
                return;
            }
            id = await Clients.OnAsync(node, ledger.SendAsync(entry.Function, [entry.Item], options));
            Acknowledge(entry, position: null);
            node = await Clients.PickNodeAsync();
        }
        catch (CallTimeoutException timeout)
        {
            id = timeout.CallId;
        }
        Task<int> result = Clients.OnAsync(node, node.Client.ForTenant(Tenant).GetResultAsync<int>(id));
        Acknowledge(entry, await result);
    }

    private void Acknowledge(Entry entry, int? position)
    {
        World.Log.Write(
            "client",
            $"{entry.Item} is acknowledged{(position is null ? "" : $" as {position}")}",
            entry.Program.Name
        );
        entry.AcknowledgedAt = Now;
        entry.Position = position;
        Check(
            !World.Items.IsSafe(entry.Item) || World.Store.HasJournaled(entry.Item, entry.Program.Name),
            entry.Program,
            $"Nothing leaves a program before its causes are committed, but the reply for {entry.Item} has."
        );
    }

    private async Task MoveAsync()
    {
        SimulatedNode node = await Clients.PickNodeAsync();
        ProgramId ledger = Random.Pick(_ledgers);
        string target = Random.Pick(World.Nodes).Alias;
        World.Log.Write($"{node}", $"moves it to {target}", ledger.Name);
        // Whether the move succeeds does not matter here.
        await Task.WhenAny(Clients.HandleOf(node, ledger).MoveAsync(target), node.Process.Ended);
    }

    /// <remarks>
    /// A deploy waits for every member, so it does not end while one that still runs programs lacks the store.
    /// </remarks>
    private async Task DeployEditionsAsync()
    {
        await SometimeAsync();
        while (World.IsBusy && _edition < 4)
        {
            _edition++;
            await DeployLatestAsync(new DeployOptions { SkipPlan = Random.Chance(0.7) });
            if (Random.Chance(0.5))
                await Clients.RepeatAsync(null, "the start of an upgrade", node => HandleOf(node).StartUpgradeAsync(2));
            await World.DelayAsync(0.1, 10);
        }
    }

    /// <summary>An attempt that a client has given up can still overtake a later one.</summary>
    private async Task DeployLatestAsync(DeployOptions? options)
    {
        try
        {
            await Clients.DeployAsync(Tenant, "ledger", SourceOf(_edition), options);
        }
        catch (DeploymentRejectedException rejected) when (rejected.Plan is null)
        {
            World.Log.Write("client", rejected.Message);
            await World.DelayAsync(1, 2);
            await DeployLatestAsync(options);
        }
    }

    private async Task UpgradeAllAsync()
    {
        if (_edition == 1)
            return;
        await DeployLatestAsync(new DeployOptions { SkipPlan = true });
        UpgradeSummary summary = await Clients.RetryAsync(null, "the upgrade", async node =>
        {
            JobDescription job = await HandleOf(node).StartUpgradeAsync();
            return UpgradeSummary.Of(await node.Client.ForTenant(Tenant).Jobs.WaitAsync(job.Id));
        });
        World.Log.Write("client", $"{summary}");
    }

    private static DeploymentHandle HandleOf(SimulatedNode node) =>
        node.Client.ForTenant(Tenant).GetDeploymentHandle("ledger");

    private async Task<string[]> ReadSinkAsync(string key)
    {
        ProgramId sink = ProgramId.Create(Tenant, "sink", key);
        SinkState state = await Clients.CallOnceAsync<SinkState>(sink, "state");
        _sinkCalls[sink] = state.Calls;
        return state.Log;
    }

    private void CheckEntries(ProgramId ledger, State state)
    {
        Dictionary<SimulatedNode, int> latest = [];
        foreach (Entry entry in _entries.Where(entry => entry.Program == ledger && entry.Function != "spin"))
        {
            int times = state.Log.Count(entry.Item);
            int position = Array.IndexOf(state.Log, entry.Item) + 1;
            Check(times <= 1, ledger, $"Each call takes effect once, but {entry.Item} has {times} times.");
            if (entry.AcknowledgedAt is null || World.Store.MayHaveLost(entry.BeganAt, entry.AcknowledgedAt))
                continue;
            Check(times == 1, ledger, $"An acknowledged call is never lost, but {entry.Item} is.");
            Check(
                position == (entry.Position ?? position),
                ledger,
                $"A result stays true, but {entry.Item} was acknowledged as {entry.Position}, and is {position}."
            );
            if (entry.Node is null)
                continue;
            Check(
                position > latest.GetValueOrDefault(entry.Node),
                ledger,
                $"The calls of one node start in order, but {entry.Item} has overtaken another of {entry.Node}."
            );
            latest[entry.Node] = position;
        }
    }

    private void CheckEffects(ProgramId ledger, State state, string[] posted, string[] relayed)
    {
        ILookup<string, string> done = state
            .Log.Where(World.Items.IsSafe)
            .ToLookup(item => _entries.Single(entry => entry.Item == item).Function);
        Check(
            done["post"].SequenceEqual(posted.Where(done["post"].Contains)),
            ledger,
            $"Sends arrive once and in order, but {string.Concat(done["post"])} have arrived as {string.Concat(posted)}."
        );
        foreach (string item in done["relay"])
        {
            int times = relayed.Count(item);
            bool isRight = times == 1 || (times == 0 && !state.Relayed.Contains(item));
            Check(isRight, ledger, $"A call between programs takes effect once, but {item} has {times} times.");
        }
        foreach (string item in done["later"])
            Check(
                state.Fired.Count(item) == 1,
                ledger,
                $"A timer fires once, but {item} has {state.Fired.Count(item)} times."
            );
        Check(
            World.HasClockJumped || !state.Fired.Contains("early"),
            ledger,
            "A timer never fires early, but one has."
        );
        foreach (string item in done["charge"])
            Check(
                World.Host.Has("charged", item),
                ledger,
                $"A host function is called at least once, but not for {item}."
            );
    }

    private void CheckMigrations(ProgramId ledger, State state)
    {
        Check(state.Edition == _edition, ledger, $"It runs edition {state.Edition} after the upgrade to {_edition}.");
        int born = state.Born.FirstOrDefault(_edition);
        int[] due = [.. Enumerable.Range(born + 1, Math.Max(0, _edition - born))];
        Check(
            state.Migrated.Distinct().Count() == state.Migrated.Length && state.Migrated.AsSpan().EndsWith(due),
            ledger,
            $"Each migration runs once, but from edition {born} to {_edition} it ran {string.Join(", ", state.Migrated)}."
        );
    }

    private async Task CheckOutputAndFailuresAsync(ProgramId ledger, State state)
    {
        List<OutputChunk> chunks = await Clients.RetryAsync(ledger.Name, "the output", node =>
            Clients.HandleOf(node, ledger).ReadOutputAsync().ToListAsync().AsTask()
        );
        string output = string.Concat(chunks.Where(chunk => !chunk.IsError).Select(chunk => chunk.Text))
            .ReplaceLineEndings("");
        Check(
            output == string.Concat(state.Log),
            ledger,
            $"Each line is printed once, but the output is {output} for {string.Concat(state.Log)}."
        );
        bool hasFailed = _entries.Exists(entry =>
            entry.Function == "fail"
            && state.Log.Contains(entry.Item)
            && entry.AcknowledgedAt is not null
            && World.Items.IsSafe(entry.Item)
        );
        if (!hasFailed)
            return;
        ProgramDescription description = await Clients.RetryAsync(ledger.Name, "the description", node =>
            Clients.HandleOf(node, ledger).DescribeAsync()
        );
        Check(description.LastFailure is not null, ledger, "No failure is silent, but it has no last failure.");
    }

    /// <summary>One item, and what its client knows about it.</summary>
    private sealed record Entry(ProgramId Program, string Function, string Item, TimeSpan BeganAt)
    {
        /// <summary>The one node that has made the call; null if it was retried with an idempotency key.</summary>
        public SimulatedNode? Node { get; set; }

        public TimeSpan? AcknowledgedAt { get; set; }

        /// <summary>Its place in the ledger, from 1; null if its result is not known.</summary>
        public int? Position { get; set; }
    }
}
