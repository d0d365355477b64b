namespace Iridium.Simulator.Scenarios;

/// <summary>Services whose calls are tasks.</summary>
internal static class WorkflowScenarios
{
    private const string Order = """
        import asyncio, host, time
        from iridium import call, instance, schedule, send
        approved, lock, log = asyncio.Event(), asyncio.Lock(), []

        async def place(*lines):
            await call(host.charge, "placed")
            await asyncio.wait_for(approved.wait(), 3 * 24 * 3600)
            receipts = await asyncio.gather(*(call(host.charge, line) for line in lines))
            print(receipts)
            return len(set(receipts))

        async def _expire(seconds):
            try:
                await asyncio.wait_for(asyncio.Event().wait(), seconds)
            except TimeoutError:
                log.append(f"expired {seconds}")
        async def expire(*seconds): await asyncio.gather(*map(_expire, seconds))

        async def quotes():
            return sum(await asyncio.gather(*(call(instance("other").double, n) for n in (30, 10, 20))))

        async def double(n):
            await asyncio.sleep(n / 10)
            log.append("asked")
            return 2 * n

        def inline(*lines):
            async def main(): return await asyncio.gather(*(asyncio.to_thread(host.charge, line) for line in lines))
            return len(set(asyncio.run(main())))

        async def spin():
            try:
                async with lock:
                    await asyncio.sleep(1)
                    log.append("undone")
                    while True: pass
            finally:
                log.append("finally")

        async def locked():
            async with lock: return "free"

        async def _broken():
            await asyncio.sleep(1)
            raise KeyError("crm")

        async def retry():
            began = time.time()
            first, = await asyncio.gather(call(host.flaky, "a"), return_exceptions=True)
            try: host.flaky("b")
            except Exception as second:
                return f"{type(first).__name__} {type(second).__name__} after {min(6, int(time.time() - began))} s"

        def note(text): log.append(text)
        def tick():
            log.append("tick")
            if len(log) == 3:
                ticks.cancel()
                send(remind, after=3)
        def remind():
            log.append("reminded")
            host.charge("reminded")
        def plan():
            global ticks
            ticks = schedule(tick, every=12)
            return send(note, "cancelled", after=1).cancel()
        async def regret():
            await asyncio.sleep(0)
            ticks.cancel()
            send(note, "undone", after=0)
            while True: pass

        def nap():
            host.charge("placed")
            time.sleep(3600)
        def detach(): asyncio.create_task(_broken())
        async def neglect():
            detach()
            await asyncio.sleep(3600)
        def approve(): approved.set()
        def history(): return " ".join(log)
        """;

    private const string Checkout = """
        import asyncio, host, random, time
        from iridium import call
        seen = [host.charge("deposit"), random.random(), {object(), object()}]

        async def _broken(): raise KeyError("crm")
        async def pay():
            asyncio.create_task(_broken())
            seen.extend([await call(host.charge, "a"), time.time()])
            await asyncio.sleep(1)
            seen.append(await asyncio.gather(call(host.charge, "b"), call(host.charge, "c")))
            print("paid")
            return repr(seen)
        async def is_same(text): return text == repr(seen)
        async def spoil():
            seen.clear()
            while True: pass
        def count(): return len(seen)
        """;

    public static Scenario[] All { get; } =
    [
        new("undo-after-workflow", UndoAfterWorkflowAsync, "Limit Fuel|True|a b c deposit"),
        new("undo-first-call", UndoFirstCallAsync, "Limit Fuel|3|deposit"),
        new(
            "undo-step",
            UndoStepAsync,
            "1 failed, last _broken KeyError|Limit Fuel|free|finally|2 failed, last spin Fuel"
        ),
        new("fan-out", FanOutAsync, "3|None|2|a b c d e placed"),
        new("timeouts-and-quotes", AskOtherProgramAsync, "None|120|expired 15 expired 30|asked asked asked"),
        new("cancel-task", run => CancelAsync(run, "place"), "Raised CancelledError"),
        new("cancel-plain-call", run => CancelAsync(run, "nap"), "Raised CancelledError"),
        new("retries", RetryAsync, "HostFailure HostFailure after 6 s|a b"),
        new("schedule", ScheduleAsync, "True|Limit Fuel|tick tick tick reminded"),
        new("neglected-task", NeglectTaskAsync, "1 failed, last _broken KeyError|False"),
    ];

    /// <summary>Undoing a step returns to exactly the state that a completed workflow has reported.</summary>
    private static async Task<string[]> UndoAfterWorkflowAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Checkout);
        string paid = await order.CallAsync("pay");
        return [.. await Task.WhenAll(order.CallAsync("spoil"), order.CallAsync("is_same", paid)), run.Payments.Sorted];
    }

    /// <summary>A first call is undone to the end of the top-level code.</summary>
    private static async Task<string[]> UndoFirstCallAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Checkout);
        return [.. await Task.WhenAll(order.CallAsync("spoil"), order.CallAsync("count")), run.Payments.InOrder];
    }

    /// <summary>A step that exceeds a limit is undone, and fails only its call.</summary>
    private static async Task<string[]> UndoStepAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        await order.CallAsync("detach");
        return
        [
            await order.FailuresAsync(1),
            .. await Task.WhenAll(order.CallAsync("spin"), order.CallAsync("locked")),
            await order.CallAsync("history"),
            await order.FailuresAsync(2),
        ];
    }

    /// <summary>An approval and a fan-out happen once, in whichever order the host calls complete.</summary>
    private static async Task<string[]> FanOutAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        Task<string> placed = order.CallAsync("place", "a", "b", "c");
        await run.UntilChargedAsync("placed");
        return
        [
            .. await Task.WhenAll(placed, order.CallAsync("approve"), order.CallAsync("inline", "d", "e")),
            run.Payments.Sorted,
        ];
    }

    /// <summary>Timeouts expire in order, and another program is asked once for each quote.</summary>
    private static async Task<string[]> AskOtherProgramAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        ScenarioProgram other = await run.StartAsync("other", Order);
        string[] calls = await Task.WhenAll(order.CallAsync("expire", 30, 15), order.CallAsync("quotes"));
        return [.. calls, await order.CallAsync("history"), await other.CallAsync("history")];
    }

    /// <summary>Cancelling raises in a task, and in a plain call that is blocked.</summary>
    private static async Task<string[]> CancelAsync(ScenarioRun run, string function)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        CallId call = await order.SendAsync(function);
        await run.UntilChargedAsync("placed");
        await run.AllowPassivationAsync();
        await run.Client.CancelAsync(call);
        return [await order.ResultAsync(call)];
    }

    /// <summary>The retries of a host call keep their key, and their delays of one and two seconds.</summary>
    private static async Task<string[]> RetryAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        return [await order.CallAsync("retry"), run.Payments.InOrder];
    }

    /// <summary>Schedules and timers run until a step that is not undone cancels them.</summary>
    private static async Task<string[]> ScheduleAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        string[] calls = await Task.WhenAll(order.CallAsync("plan"), order.CallAsync("regret"));
        await run.UntilChargedAsync("reminded");
        return [.. calls, await order.CallAsync("history")];
    }

    /// <summary>The failure of a task is reported although the call that has created it still waits.</summary>
    private static async Task<string[]> NeglectTaskAsync(ScenarioRun run)
    {
        ScenarioProgram order = await run.StartAsync("order", Order);
        CallId call = await order.SendAsync("neglect");
        return [await order.FailuresAsync(1), $"{await run.Client.IsCompletedAsync(call)}"];
    }
}
