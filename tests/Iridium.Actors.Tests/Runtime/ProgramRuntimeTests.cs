namespace Iridium.Actors.Tests.Runtime;

/// <summary>What only a look into a runtime shows, or takes too much virtual time for the simulator.</summary>
[Trait("Category", "Core")]
public sealed class ProgramRuntimeTests
{
    private const string Order = """
        import asyncio, time
        from iridium import schedule, send
        approved, log = asyncio.Event(), []

        async def place():
            log.append("placed")
            await asyncio.wait_for(approved.wait(), 3 * 24 * 3600)
            return 1

        def tick():
            log.append(time.strftime("%a-%H", time.gmtime(time.time() + 60)))
            if len(log) == 3: weekdays.cancel()
        def plan():
            global weekdays
            weekdays = schedule(tick, cron="0 9 * * 1-5", tz="Europe/Berlin")
            send(note, "reminded", after=10 * 24 * 3600)

        def note(text): log.append(text)
        def approve(): approved.set()
        def history(): return " ".join(log)
        """;

    private readonly RuntimeDriver _driver = new() { IsTimeFrozen = true };
    private readonly DrivenProgram _order;

    public ProgramRuntimeTests() => _order = _driver.Add("order", Order);

    [Fact]
    public void A_cycle_of_calls_is_found_behind_any_number_of_sends()
    {
        const string Peer = """
            import time
            from iridium import instance
            def go(): instance("b").back()
            def back(): time.sleep(20); instance("a").note()
            def note(): pass
            """;
        _driver.Add("a", Peer);
        _driver.Add("b", Peer);
        DrivenRequest call = _driver.Call("a", "go");
        _driver.Run();
        Invoke send = RuntimeDriver.Invocation("note") with { Mode = CallMode.OneWay };
        DrivenRequest[] sends = [.. Enumerable.Range(0, 12_001).Select(_ => _driver.Submit("a", send))];
        _driver.Run();
        Assert.IsType<Accepted>(sends[^1].Response);

        _driver.IsTimeFrozen = false;
        _driver.Run(until: () => call.Response is not null);

        Assert.Contains("a > b > a", Assert.IsType<Failed>(call.Response).Message);
    }

    [Fact]
    public void An_accepted_event_starts_before_an_upgrade_that_renames_its_handler()
    {
        _driver.Run();
        var mark = new EventMark(Position: 1, IsSerial: false);
        _driver.Submit("order", RuntimeDriver.Invocation("note", "accepted") with { Event = mark });
        _driver.Run(until: () => _order.Runtime.CanRun);
        var template = new Template(_order.Context.Template) { Version = 2 };

        _order.Deploy(new ProgramVersion(template, DrivenHost.Compile(Order.Replace("note", "record"))));
        DrivenRequest history = _driver.Call("order", "history");
        _driver.Run();

        Assert.Equal(("accepted", 2), ($"{history}", _order.Runtime.Context.Template.Version));
    }

    [Fact]
    public void An_event_is_turned_away_while_an_earlier_one_waits_for_the_commit_before_its_start()
    {
        _driver.Run();
        ProgramRuntime runtime = _order.Runtime;
        runtime.Execution.Service.IsCautious = true;
        Invoke first = RuntimeDriver.Invocation("note", "first") with { Event = new EventMark(1, IsSerial: false) };
        _driver.Submit("order", first);
        _driver.Run(until: () => runtime.Inbox.Count == 1);
        runtime.RunSlice(_driver.Engine, _driver.SliceFuel, _driver.Now);
        Assert.True(runtime.Execution.IsWaitingForCommit);

        Invoke second = first with { Event = new EventMark(2, IsSerial: false), IdempotencyKey = "second" };
        var request = new DrivenRequest("order", second, sender: 2, number: 1, acknowledged: 1);
        runtime.Requests.HandleEvent(new DeliveredRequest(0, request.Request), _driver.Now, catchUp: () => { });

        // The first handler could end the instance, and the second event then belongs to its successor.
        Assert.Equal(1, runtime.Inbox.Count);
    }

    [Fact]
    public void Delayed_calls_are_bounded_in_size_and_time()
    {
        var large = new Invoke("note", new byte[8 << 20], CallMode.OneWay) { DelayMilliseconds = long.MaxValue };
        DrivenRequest[] calls =
        [
            .. Enumerable.Range(0, 3).Select(_ => _driver.Submit("order", large)),
            _driver.Call("order", "note", "a"),
        ];

        _driver.Run();

        Assert.Equal(["Accepted", "Accepted", "Rejected", "None"], calls.Select(call => $"{call}"));
    }

    [Fact]
    public void A_waiting_call_does_not_keep_its_sender_s_later_results_in_memory()
    {
        DrivenRequest placed = _driver.Call("order", "place");
        for (int hour = 0; hour < 10; hour++)
        {
            _driver.Call("order", "history");
            _driver.Run();
            _driver.Wait(TimeSpan.FromHours(1));
        }

        Assert.Single(_order.Runtime.ForkState().Senders.Single().Results);
        var repeated = new DrivenRequest(
            "order",
            RuntimeDriver.Invocation("history"),
            placed.Request.Sender,
            number: 2,
            acknowledged: 1
        );
        _driver.Deliver(repeated);
        _driver.Call("order", "approve");
        _driver.Run();
        Assert.Equal("placed 1", $"{repeated} {placed}");
    }

    [Fact]
    public void A_waiting_task_says_where_and_for_what_it_waits()
    {
        _driver.Call("order", "place");

        _driver.Run();

        ProgramTask task = Assert.Single(_order.Runtime.Tasks);
        Assert.Equal(
            ("place", 7, "await asyncio.wait_for(approved.wait(), 3 * 24 * 3600)", "Event approved"),
            (task.Function, task.Line, task.Source, task.WaitsFor)
        );
        Assert.Equal(_order.Runtime.NextWakeUp, task.Until);
    }

    [Fact]
    public void A_schedule_keeps_its_weekdays_and_time_zone_across_restarts()
    {
        _driver.Call("order", "plan");
        _driver.Run();
        while (_driver.NextWakeUp is { } wakeUp)
        {
            _order.Restart();
            _driver.Wait(wakeUp - _driver.Now);
            _driver.Run();
        }

        DrivenRequest history = _driver.Call("order", "history");
        _driver.Run();

        Assert.Equal("Thu-08 Fri-08 Mon-08 reminded", $"{history}");
    }
}
