using Iridium.Simulator.Workloads;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Scenarios;

/// <summary>Services whose calls are plain functions.</summary>
internal static class ServiceScenarios
{
    /// <summary>
    /// It prints what is different in each attempt, so that output which leaves before its commit is noticed.
    /// </summary>
    private const string Ledger = """
        import asyncio, host, random, time
        from iridium import end, instance, link, me, send
        booked, kept, spins, gate = [], [], 0, asyncio.Event()

        def add(item):
            print(item, time.time(), random.random())
            booked.append(item)
            return len(booked)

        def charge(item):
            print("charging", item)
            print(host.charge(item))
            booked.append(item)

        def nap(seconds):
            began = time.time()
            time.sleep(seconds)
            return time.time() - began >= seconds - 0.001

        def now(): return time.time()
        def later(timers):
            for item, seconds in timers.items(): send(fired, item, time.time() + seconds, after=seconds)
        def fired(item, due): charge(item if time.time() >= due - 0.001 else "early")

        def fail(item):
            booked.append(item)
            raise KeyError(item)

        def _private(): pass

        def spin():
            global spins
            while True:
                spins += 1
                if spins % 500 == 0: print(spins)

        def count(limit):
            for _ in range(limit): pass
            return limit

        def grow():
            booked.append("undone")
            host.charge(f"grow{len(booked)}")
            while True: kept.append(str(len(kept)) * 5000)

        def close(item):
            later({"never": 3600})
            end(me())
            return add(item)

        def block():
            host.charge("blocked")
            time.sleep(3600)

        async def gated(item):
            await gate.wait()
            charge(item)
        def open_gate(): gate.set()

        def relay(to, item): return instance(to).add(item)
        def post(to, item, seconds=0): send(instance(to).charge, item, after=seconds)
        def ask(to, function, *arguments):
            try:
                return getattr(instance(to), function)(*arguments)
            except Exception as error:
                return type(error).__name__

        def invite(item): return link(add, item)

        def state(): return " ".join(booked)
        """;

    public static Scenario[] All { get; } =
    [
        new(
            "failed-calls",
            FailCallsAsync,
            "Raised KeyError|MissingFunction|Raised TypeError|x y|1 failed, last fail KeyError"
        ),
        new("timers", SetTimersAsync, "True|now soon late delayed"),
        new("idempotency-keys", RepeatKeysAsync, "1|2|1|2|1|IdempotencyKeyConflict|x y"),
        new("expired-key", ReuseExpiredKeyAsync, "1|2|2|x y")
        {
            Configure = options => options.Store.ResultRetention = TimeSpan.FromSeconds(40),
        },
        new("limits", ExceedLimitsAsync, "1|Limit Memory|Limit Fuel|2|Limit Memory|a b|3 failed, last grow Memory")
        {
            Configure = options => options.Vm.MaxHeapBytes = 300_000,
        },
        new("changed-limits", ChangeLimitsAsync, "10000|Limit Fuel|10000"),
        new("end", EndItselfAsync, "1|ProgramEnded|Completed 0"),
        new("terminate", TerminateAsync, "1|ProgramEnded|1|Terminated 0"),
        new(
            "top-level-error",
            run =>
                FailToStartAsync(run, "import host, uuid\nprint(host.charge(str(uuid.uuid4())))\nraise ValueError()"),
            "Raised ValueError|Raised ValueError|Failed 1|1 failed, last ValueError"
        ),
        new(
            "top-level-limit",
            run => FailToStartAsync(run, "while True: pass"),
            "Limit Fuel|Limit Fuel|Failed 1|1 failed, last Fuel"
        ),
        new("between-programs", CallOtherProgramAsync, "1|None|None|4|KeyError|Ended|RuntimeError|c1 s1 s2 c2 f late"),
        new("call-timeout", TimeOutAsync, "TimeoutError|x")
        {
            Configure = options => options.Limits.CallTimeout = TimeSpan.FromSeconds(30),
        },
        new("skip-call", SkipCallAsync, "1|ProgramFaulted|None|a b|poison b"),
        new("crossing-moves", CrossMovesAsync, "True|1") { IsDisturbed = false },
        new("link-of-predecessor", UseLinkOfPredecessorAsync, "1|False|new")
        {
            Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(1),
            IsDisturbed = false,
        },
    ];

    /// <summary>A failed call keeps its effects, and is reported.</summary>
    private static async Task<string[]> FailCallsAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        string[] failed = await Task.WhenAll(
            ledger.CallAsync("fail", "x"),
            ledger.CallAsync("_private"),
            ledger.CallAsync("add")
        );
        await ledger.SendAsync("fail", "y");
        return [.. failed, await ledger.CallAsync("state"), await ledger.FailuresAsync(1)];
    }

    /// <summary>Timers and delayed calls fire once and in order, and neither they nor sleeps end early.</summary>
    private static async Task<string[]> SetTimersAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        await ledger.CallAsync(
            "later",
            new Dictionary<string, int>
            {
                ["late"] = 30,
                ["soon"] = 15,
                ["now"] = 0,
            }
        );
        string slept = await ledger.CallAsync("nap", 12);
        await run.UntilChargedAsync("late");
        double now = await ledger.Handle.CallAsync<double>("now", []);
        await ledger.Handle.SendAsync("fired", ["delayed", now + 3], new() { Delay = TimeSpan.FromSeconds(3) });
        await run.UntilChargedAsync("delayed");
        return [slept, await ledger.CallAsync("state")];
    }

    /// <summary>A key runs its call once, also while that is in flight, and cannot name another call.</summary>
    private static async Task<string[]> RepeatKeysAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        string[] first = await Task.WhenAll("xyxy".Select(key => ledger.CallWithKeyAsync($"{key}", "add", $"{key}")));
        return
        [
            .. first,
            await ledger.ResultAsync(await ledger.Handle.SendAsync("add", ["x"], new() { IdempotencyKey = "x" })),
            await ledger.CallWithKeyAsync("x", "add", "y"),
            await ledger.CallAsync("state"),
        ];
    }

    /// <summary>A key is free again when its result has expired.</summary>
    private static async Task<string[]> ReuseExpiredKeyAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        string first = await ledger.CallWithKeyAsync("k", "add", "x");
        await run.SleepAsync(45);
        // The nodes' own cleanup is too rare to wait for.
        run.World.Store.Read("DELETE FROM iridium_call RETURNING 1");
        return
        [
            first,
            await ledger.CallWithKeyAsync("k", "add", "y"),
            await ledger.CallWithKeyAsync("k", "add", "y"),
            await ledger.CallAsync("state"),
        ];
    }

    /// <summary>A call beyond its fuel or memory fails alone, and is undone.</summary>
    private static async Task<string[]> ExceedLimitsAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        string[] calls = await Task.WhenAll(
            ledger.CallAsync("add", "a"),
            ledger.CallAsync("grow"),
            ledger.CallAsync("spin"),
            ledger.CallAsync("add", "b"),
            ledger.CallAsync("grow"),
            ledger.CallAsync("state")
        );
        return [.. calls, await ledger.FailuresAsync(3)];
    }

    /// <summary>A replay runs each call under the limits that it had.</summary>
    private static async Task<string[]> ChangeLimitsAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        List<string> outcomes = [];
        foreach (int fuel in new[] { 500_000, 5000, 500_000 })
        {
            var limits = new TenantLimits { MaxFuelPerCall = fuel };
            await run.World.Nodes[0].Tenants.SetLimitsAsync(ProgramId.DefaultTenant, limits);
            outcomes.Add(await ledger.CallAsync("count", 10_000));
        }
        return [.. outcomes];
    }

    /// <summary>A service that ends itself finishes that call, accepts no other, and drops its timers.</summary>
    private static async Task<string[]> EndItselfAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        return [await ledger.CallAsync("close", "a"), await ledger.CallAsync("add", "b"), await ledger.ExitAsync()];
    }

    /// <summary>Termination ends the running call, and keeps stored results.</summary>
    private static async Task<string[]> TerminateAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        string first = await ledger.CallWithKeyAsync("a", "add", "a");
        Task<string> blocked = ledger.CallAsync("block");
        await run.UntilChargedAsync("blocked");
        await ledger.TerminateAsync();
        return [first, await blocked, await ledger.CallWithKeyAsync("a", "add", "a"), await ledger.ExitAsync()];
    }

    /// <summary>Top-level code that fails also fails the call, and the next call tries again.</summary>
    private static async Task<string[]> FailToStartAsync(ScenarioRun run, string source)
    {
        ScenarioProgram broken = await run.DeployAsync("broken", source);
        string started = await broken.TryStartAsync();
        return [started, await broken.CallAsync("add"), await broken.ExitAsync(), await broken.FailuresAsync(1)];
    }

    /// <summary>Calls and sends to another program arrive once and in order, and so do their failures.</summary>
    private static async Task<string[]> CallOtherProgramAsync(ScenarioRun run)
    {
        ScenarioProgram a = await run.StartAsync("a", Ledger);
        ScenarioProgram b = await run.StartAsync("b", Ledger);
        string[] calls = await Task.WhenAll(
            a.CallAsync("relay", "b", "c1"),
            a.CallAsync("post", "b", "s1"),
            a.CallAsync("post", "b", "s2"),
            a.CallAsync("relay", "b", "c2"),
            a.CallAsync("ask", "b", "fail", "f"),
            a.CallAsync("ask", "nobody", "add", "x"),
            a.CallAsync("ask", "b", "relay", "a", "cycle")
        );
        await a.CallAsync("post", "b", "late", 12);
        await run.UntilChargedAsync("late");
        return [.. calls, await b.CallAsync("state")];
    }

    /// <summary>A blocking call that times out still completes in the other program.</summary>
    private static async Task<string[]> TimeOutAsync(ScenarioRun run)
    {
        ScenarioProgram a = await run.StartAsync("a", Ledger);
        ScenarioProgram b = await run.StartAsync("b", Ledger);
        string asked = await a.CallAsync("ask", "b", "gated", "x");
        await b.CallAsync("open_gate");
        await run.UntilChargedAsync("x");
        return [asked, await b.CallAsync("state")];
    }

    /// <summary>
    /// The successor refuses the link only once it has claimed its row, so it must stay until the request is repeated.
    /// </summary>
    private static async Task<string[]> UseLinkOfPredecessorAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.DeployAsync("ledger", Ledger);
        string url = await ledger.Handle.CallAsync<string>("invite", ["old"]);
        await ledger.Handle.DeleteAsync();
        string added = await ledger.CallAsync("add", "new");
        await run.SleepAsync(1);
        bool isAccepted = await LinkWorkload.UseAsync(run.World.Nodes[0], url, "ada");
        return [added, $"{isAccepted}", await ledger.CallAsync("state")];
    }

    /// <summary>A move that a later one has overtaken ends at once. It must not keep restarting the program.</summary>
    private static async Task<string[]> CrossMovesAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        Task moves = Task.WhenAll(ledger.Handle.MoveAsync("node1"), ledger.Handle.MoveAsync("node2"));
        await run.SleepAsync(3);
        return [$"{moves.IsCompleted}", await ledger.CallAsync("add", "a")];
    }

    /// <summary>Skipping fails only the call that crashes its nodes.</summary>
    private static async Task<string[]> SkipCallAsync(ScenarioRun run)
    {
        ScenarioProgram ledger = await run.StartAsync("ledger", Ledger);
        string first = await ledger.CallAsync("add", "a");
        // Every node may crash before it has acknowledged the call, so the answer can follow the skip.
        Task<CallId> poison = run.Clients.RetryAsync("ledger", "the poison", node =>
            node.Client.GetProgram("ledger").SendAsync("charge", [Payments.Poison], new() { IdempotencyKey = "poison" })
        );
        await run.SkipPoisonAsync(ledger);
        string next = await ledger.CallAsync("charge", "b");
        string skipped = await ledger.ResultAsync(await poison);
        return [first, skipped, next, await ledger.CallAsync("state"), run.Payments.InOrder];
    }
}
