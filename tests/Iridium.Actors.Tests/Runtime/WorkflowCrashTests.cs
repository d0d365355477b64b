using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A workflow does the same wherever it is stopped, and in whichever order its host calls complete.</summary>
public class WorkflowCrashTests
{
    private const string Order = """
        import asyncio, host, time
        from iridium import call, instance, schedule, send
        approved, lock, log = asyncio.Event(), asyncio.Lock(), []

        async def place(*lines):
            log.append("placed")
            await asyncio.wait_for(approved.wait(), 3 * 24 * 3600)
            receipts = await asyncio.gather(*(call(host.charge, line) for line in lines))
            print(receipts)
            return len(set(receipts))

        async def expire(seconds):
            try:
                await asyncio.wait_for(asyncio.Event().wait(), seconds)
            except TimeoutError:
                log.append(f"expired {seconds}")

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
            began = time.monotonic()
            first, = await asyncio.gather(call(host.flaky, "flaky a"), return_exceptions=True)
            try: host.flaky("flaky b")
            except Exception as second:
                return f"{type(first).__name__} {type(second).__name__} after {min(30, round(time.monotonic() - began))} s"

        def note(text): log.append(text)
        def tick():
            log.append(time.strftime("%a-%H", time.gmtime(time.time() + 60)))
            if len(log) == 3: weekdays.cancel()
        def plan():
            global weekdays, reminder
            weekdays = schedule(tick, cron="0 9 * * 1-5", tz="Europe/Berlin")
            reminder = send(note, "reminded", after=10 * 24 * 3600)
            return send(note, "cancelled", after=60).cancel()
        async def regret():
            await asyncio.sleep(0)
            reminder.cancel()
            send(note, "undone", after=0)
            while True: pass

        def nap(): time.sleep(3600)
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

    [Fact, Trait("Category", "Long")]
    public void A_completed_workflow_that_is_called_again_agrees_with_its_journal() =>
        CrashingWorld.CheckEveryStep(10, "Limit Fuel, 6, a b c deposit", world =>
        {
            (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Checkout), world.AddClient());
            order.ChangeLimits(limits => limits.CallFuel = 60_000);
            client.Call("order", "pay");
            world.Run();
            (SimulatedSender.Exchange spoil, SimulatedSender.Exchange count) = (
                client.Call("order", "spoil"),
                client.Call("order", "count")
            );
            world.Run();
            return $"{spoil}, {count}, {string.Join(" ", order.Host.Charged.Split(' ').Order())}";
        });

    [Fact]
    public void A_first_call_is_undone_to_the_end_of_the_top_level_code()
    {
        var world = new CrashingWorld(0, CrashingWorld.Faults.None);
        (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Checkout), world.AddClient());
        order.ChangeLimits(limits => limits.CallFuel = 60_000);
        (SimulatedSender.Exchange spoil, SimulatedSender.Exchange count) = (
            client.Call("order", "spoil"),
            client.Call("order", "count")
        );
        world.Run();

        Assert.Equal("Limit Fuel, 3, deposit", $"{spoil}, {count}, {order.Host.Charged}");
    }

    [Fact, Trait("Category", "Long")]
    public void An_approval_and_a_fan_out_happen_once() =>
        CrashingWorld.CheckEveryStep(20, "3 None 2 placed a b c d e", world =>
        {
            (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Order), world.AddClient());
            SimulatedSender.Exchange[] calls =
            [
                client.Call("order", "place", "a", "b", "c"),
                client.Call("order", "approve"),
                client.Call("order", "inline", "d", "e"),
            ];
            world.Run();
            return $"{string.Join(" ", calls.AsEnumerable())} {History(world, client, "order")} {string.Join(" ", order.Host.Charged.Split(' ').Order())}";
        });

    [Fact, Trait("Category", "Long")]
    public void Timers_fire_in_order_and_other_programs_are_asked_once() =>
        CrashingWorld.CheckEveryStep(20, "120 expired 100 expired 200, asked asked asked", world =>
        {
            world.Add("order", Order);
            world.Add("other", Order);
            SimulatedSender client = world.AddClient();
            client.Call("order", "expire", 200);
            client.Call("order", "expire", 100);
            SimulatedSender.Exchange sum = client.Call("order", "quotes");
            world.Run();
            return $"{sum} {History(world, client, "order")}, {History(world, client, "other")}";
        });

    [Fact, Trait("Category", "Long")]
    public void A_step_that_exceeds_a_limit_is_undone_and_fails_only_its_call() =>
        CrashingWorld.CheckEveryStep(12, "Limit Fuel, free, finally, _broken KeyError, spin Fuel", world =>
        {
            (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Order), world.AddClient());
            order.ChangeLimits(limits => limits.CallFuel = 60_000);
            client.Call("order", "detach");
            world.Run();
            (SimulatedSender.Exchange spin, SimulatedSender.Exchange locked) = (
                client.Call("order", "spin"),
                client.Call("order", "locked")
            );
            world.Run();
            return $"{spin}, {locked}, {History(world, client, "order")}, {order.Failures}";
        });

    [Theory, Trait("Category", "Long")]
    [InlineData("place")]
    [InlineData("nap")]
    public void Cancelling_raises_in_a_task_and_in_a_blocked_plain_call(string function) =>
        CrashingWorld.CheckEveryStep(15, "Raised CancelledError", world =>
        {
            (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Order), world.AddClient());
            SimulatedSender.Exchange call = client.Call("order", function);
            world.Run(until: () =>
                order.Runtime is { IsLive: true, IsIdle: true, IsSettled: true, NextWakeUp: not null }
            );
            world.AddClient().Submit("order", new CancelCall(CallKey.Of(1, 1, null).ToString()));
            // Time stands still until the request has arrived, or the call would time out first.
            world.IsTimeFrozen = true;
            world.Run();
            return call.ToString();
        });

    [Fact, Trait("Category", "Long")]
    public void Retries_are_durable_and_keep_their_key() =>
        CrashingWorld.CheckEveryStep(15, "HostFailure HostFailure after 30 s, flaky a flaky b", world =>
        {
            SimulatedProgram order = world.Add("order", Order);
            SimulatedSender.Exchange call = world.AddClient().Call("order", "retry");
            world.Run();
            return $"{call}, {order.Host.Charged}";
        });

    [Fact, Trait("Category", "Long")]
    public void Schedules_and_timers_run_until_a_step_that_is_not_undone_cancels_them() =>
        CrashingWorld.CheckEveryStep(12, "True, Limit Fuel, Thu-08 Fri-08 Mon-08 reminded", world =>
        {
            (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Order), world.AddClient());
            order.ChangeLimits(limits => limits.CallFuel = 60_000);
            (SimulatedSender.Exchange plan, SimulatedSender.Exchange regret) = (
                client.Call("order", "plan"),
                client.Call("order", "regret")
            );
            world.Run();
            return $"{plan}, {regret}, {History(world, client, "order")}";
        });

    [Fact, Trait("Category", "Long")]
    public void A_failure_is_reported_although_the_call_that_created_its_task_still_waits() =>
        CrashingWorld.CheckEveryStep(4, "_broken KeyError", world =>
        {
            SimulatedProgram order = world.Add("order", Order);
            SimulatedSender.Exchange call = world.AddClient().Call("order", "neglect");
            world.Run(until: () => order.Failures.Length > 0);
            Assert.Null(call.Response);
            return order.Failures;
        });

    [Fact]
    public void A_waiting_call_does_not_keep_its_sender_s_later_results_in_memory()
    {
        var world = new CrashingWorld(0, CrashingWorld.Faults.None) { IsTimeFrozen = true };
        (SimulatedProgram order, SimulatedSender client) = (world.Add("order", Order), world.AddClient());
        SimulatedSender.Exchange placed = client.Call("order", "place", "a");
        for (int hour = 0; hour < 10; hour++)
        {
            SimulatedSender.Exchange poll = client.Call("order", "history");
            world.Run(until: () => poll.Response is not null);
            world.Wait(TimeSpan.FromHours(1));
        }

        Assert.Single(ProgramSnapshot.Parser.ParseFrom(order.Runtime!.Fork().Snapshot).Senders.Single().Results);
        SimulatedSender.Exchange repeated = client.Submit(
            new SimulatedSender.Exchange("order", number: 2, SimulatedSender.Invocation("history"))
        );
        world.AddClient().Call("order", "approve");
        world.Run();
        Assert.Equal("placed 1", $"{repeated} {placed}");
    }

    [Fact]
    public void A_waiting_task_says_where_and_for_what_it_waits()
    {
        var world = new CrashingWorld(0, CrashingWorld.Faults.None);
        SimulatedProgram order = world.Add("order", Order);
        world.AddClient().Call("order", "place", "a");

        world.Run(until: () => order.Runtime is { IsIdle: true, IsSettled: true, Pending: 1 });

        ProgramTask task = Assert.Single(order.Runtime!.Tasks);
        Assert.Equal(
            ("place", 7, "await asyncio.wait_for(approved.wait(), 3 * 24 * 3600)", "Event approved"),
            (task.Function, task.Line, task.Source, task.WaitsFor)
        );
        Assert.Equal(order.Runtime.NextWakeUp, task.Until);
    }

    private static string History(CrashingWorld world, SimulatedSender client, string program)
    {
        SimulatedSender.Exchange history = client.Call(program, "history");
        world.Run();
        return history.ToString();
    }
}
