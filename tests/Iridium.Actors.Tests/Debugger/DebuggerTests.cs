using Iridium.Actors.Tests.Runtime;
using Iridium.Runtime.Debugger;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;

namespace Iridium.Actors.Tests.Debugger;

/// <summary>The debugger on a service, with its history in one segment and cut into many by snapshots.</summary>
public sealed class DebuggerTests
{
    private const string Shop = """
        import host
        prices = {'tea': 3}
        sold = list(range(10_000))
        def price_of(item):
            cents = prices[item]
            return cents * 100
        def sell(item):
            cents = price_of(item)
            try:
                return 600 // cents
            finally:
                host.charge(str(cents))
        def reprice(item, price):
            old = prices.get(item)
            prices[item] = price
            sold[7_000] += price
            return old
        def touch(): marker = object()
        """;

    private readonly RuntimeDriver _driver = new();

    public static TheoryData<bool> WithSnapshots => [false, true];

    [Theory]
    [MemberData(nameof(WithSnapshots))]
    public void The_timeline_has_calls_and_host_calls_with_their_arguments_and_results(bool snapshots)
    {
        IEnumerable<string> entries = Run(snapshots)
            .GetTimeline()
            .Select(entry => $"{entry.Kind} {entry.Name}({entry.Arguments}) {entry.Failure?.Type ?? entry.Result}");

        Assert.Equal(
            [
                "Call touch() None",
                "Call sell('tea') ZeroDivisionError",
                "HostCall charge('0')",
                "Call reprice('jam', 5) None",
                "Call reprice('tea', 0) 3",
                "Call sell('tea') 2",
                "HostCall charge('300')",
                "TopLevel program.py() ",
            ],
            entries.Select(entry =>
                entry.StartsWith("HostCall", StringComparison.Ordinal)
                    ? entry[..(entry.IndexOf(')') + 1)].Replace("host.", "")
                    : entry
            )
        );
    }

    [Theory]
    [MemberData(nameof(WithSnapshots))]
    public void A_failure_opens_at_the_line_that_raised_and_leads_back_to_the_call_that_set_the_value(bool snapshots)
    {
        ProgramHistory history = Run(snapshots);

        history.GoTo(history.GetTimeline().First(entry => entry.Failure is not null));
        Assert.Equal("sell:10", Where(history));
        Assert.Equal(
            ["item = 'tea'", "cents = 0"],
            history.GetVariables(frame: 0).Variables.Select(variable => $"{variable.Name} = {variable.Value}")
        );
        long failure = history.Position;

        Assert.Equal(new VariableChange(null, "0", IsByLine: true), history.RunBackToChange("cents", frame: 0));
        Assert.Equal("sell:8", Where(history));
        Assert.Equal(new VariableChange(null, "'tea'", IsByLine: false), history.RunBackToChange("item", frame: 0));
        Assert.Equal(new VariableChange("3", "0", IsByLine: true), history.RunBackToChange("prices['tea']"));
        Assert.Equal("reprice:15", Where(history));

        history.GoTo(failure);
        Assert.NotNull(history.RunBackToChange("sold"));
        Assert.Equal(("reprice:16", "'jam'"), (Where(history), history.GetVariables(frame: 0).Variables[0].Value));
        long here = history.Position;
        Assert.Null(history.RunBackToChange("missing"));
        Assert.Equal(here, history.Position);
    }

    [Theory]
    [MemberData(nameof(WithSnapshots))]
    public void Steps_go_into_over_and_out_of_calls_in_both_directions(bool snapshots)
    {
        ProgramHistory history = Run(snapshots);
        TimelineEntry sale = history.GetTimeline().Last(entry => entry.Name == "sell");

        history.GoTo(history.GetTimeline().First());
        Assert.Equal("touch:18", Where(history));
        history.GoTo(sale);
        Assert.Equal(["price_of:5", "price_of:6", "sell:8"], Walk(history, StepKind.Into, 1, 3));
        Assert.Equal(["price_of:6", "price_of:5", "sell:8"], Walk(history, StepKind.Into, -1, 3));
        Assert.Equal(["sell:9", "sell:10", "sell:12"], Walk(history, StepKind.Over, 1, 3));
        Assert.Equal(["sell:10", "sell:9", "sell:8"], Walk(history, StepKind.Over, -1, 3));
        history.Step(StepKind.Into);
        Assert.Equal(["sell:8"], Walk(history, StepKind.Out, 1, 1));

        Breakpoint[] breakpoints = [new("program.py", 17)];
        Assert.True(history.RunToBreakpoint(breakpoints) && history.RunToBreakpoint(breakpoints));
        Assert.Equal("'jam'", history.GetVariables(frame: 0).Variables[0].Value);
        Assert.True(history.RunToBreakpoint(breakpoints, backward: true));
        Assert.Equal("'tea'", history.GetVariables(frame: 0).Variables[0].Value);
        Assert.False(history.RunToBreakpoint(breakpoints, backward: true));
        Assert.Equal(history.Start, history.Position);
    }

    [Theory]
    [MemberData(nameof(WithSnapshots))]
    public void A_step_over_an_await_stays_in_its_task(bool snapshots)
    {
        DrivenProgram program = _driver.Add(
            "program",
            """
            import asyncio, host
            from iridium import call
            approved = asyncio.Event()
            async def place(item):
                await approved.wait()
                await call(host.charge, item)
                raise KeyError(item)
            def approve():
                approved.set()
            """
        );
        program.WantsSnapshot = () => snapshots && program.Runtime.NeedsCommit;
        _driver.Call("program", "place", "tea");
        _driver.Call("program", "approve");
        _driver.Run();
        ProgramHistory history = ProgramHistoryTests.Open(program);
        List<TimelineEntry> timeline = [.. history.GetTimeline()];

        Assert.Equal(
            ["place('tea')", "charge('tea')", "await approved.wait()", "approve()", "program.py"],
            timeline.Select(entry =>
                entry.HasArguments ? $"{entry.Name}({entry.Arguments})".Replace("host.", "") : entry.Name
            )
        );
        history.GoTo(timeline[0]);
        Assert.Equal("place:7", Where(history));
        Assert.Equal(["place:6", "place:5"], Walk(history, StepKind.Over, -1, 2));
        Assert.Equal(["approve:9"], Walk(history, StepKind.Into, 1, 1));
        history.Step(StepKind.Into, -1);
        Assert.Equal(["place:6", "place:7"], Walk(history, StepKind.Over, 1, 2));
    }

    [Theory]
    [MemberData(nameof(WithSnapshots))]
    public void Steps_of_overlapping_calls_belong_to_their_own_calls(bool snapshots)
    {
        _driver.Add("bank", "def pay(item): return item");
        DrivenProgram program = _driver.Add(
            "program",
            """
            import asyncio, host, iridium
            from iridium import call
            approved = asyncio.Event()
            async def place(item):
                await approved.wait()
                await asyncio.gather(call(host.charge, item), call(iridium.instance("bank").pay, item))
                await asyncio.Queue().get()
            def approve():
                approved.set()
            """
        );
        program.WantsSnapshot = () => snapshots && program.Runtime.NeedsCommit;
        foreach (string item in (string[])["tea", "jam"])
        {
            _driver.Call("program", "place", item);
            _driver.Run();
        }
        _driver.Call("program", "approve");
        _driver.Run();

        List<TimelineEntry> timeline = [.. ProgramHistoryTests.Open(program).GetTimeline()];

        foreach (string item in (string[])["'tea'", "'jam'"])
        {
            string? call = timeline.Single(entry => entry.Name == "place" && entry.Arguments == item).Call;
            Assert.Equal(
                [
                    "Wait await approved.wait()   True",
                    $"HostCall charge {item}  True",
                    $"ProgramCall bank.pay {item} bank True",
                    "Wait await asyncio.Queue().get()   False",
                ],
                timeline
                    .Where(entry => entry.IsStep && entry.Call == call)
                    .OrderBy(entry => entry.Start)
                    .Select(entry =>
                        $"{entry.Kind} {entry.Name.Replace("host.", "")} {entry.Arguments} {entry.Program} {entry.End is not null}"
                    )
            );
        }
    }

    [Fact]
    public void The_last_change_names_its_part_and_is_not_a_query_of_a_shared_time_zone()
    {
        DrivenProgram program = _driver.Add(
            "program",
            """
            from datetime import datetime, timedelta, tzinfo
            class Zone(tzinfo):
                def utcoffset(self, moment): return timedelta(0)
            class Invoice:
                def __init__(self): self.issued, self.paid, self.all = datetime(2026, 1, 1, tzinfo=zone), 0, invoices
            zone, invoices = Zone(), {}
            for number in range(50): invoices[number] = Invoice()
            def pay():
                invoices[40].paid = 5
                datetime(2026, 2, 1, tzinfo=zone)
            """
        );
        _driver.Call("program", "pay");
        _driver.Run();
        ProgramHistory history = ProgramHistoryTests.Open(program);

        Assert.Equal(
            new VariableChange("0", "5", IsByLine: true) { Part = "invoices[40].paid" },
            history.RunBackToChange("invoices")
        );
        Assert.Equal("pay:9", Where(history));
    }

    [Fact]
    public void An_object_shows_its_fields_after_vars_was_used_on_it()
    {
        DrivenProgram program = _driver.Add(
            "program",
            "class Invoice: pass\ninvoice = Invoice()\ninvoice.paid = 1\ninvoice.settled = vars(invoice).pop('paid')"
        );
        _driver.Run();

        Assert.Equal(
            "Invoice(settled=1)",
            Assert.Single(ProgramHistoryTests.Open(program).GetVariables().Variables).Value
        );
    }

    [Fact]
    public void A_timeline_can_be_read_after_a_reader_was_cancelled()
    {
        ProgramHistory history = Run(snapshots: false);

        Assert.Throws<OperationCanceledException>(() => history.GetTimeline(new(canceled: true)).First());

        Assert.NotEmpty(history.GetTimeline());
    }

    [Fact]
    public void A_long_call_is_replayed_for_one_timeline_only()
    {
        DrivenProgram program = _driver.Add(
            "program",
            "def spin(count):\n    for number in range(count): pass\n    return count"
        );
        var cache = new TimelineCache();
        var engine = new CountingEngine();
        program.WantsSnapshot = () => program.Runtime.NeedsCommit;
        Spin(100_000);
        Spin(2);
        TimelineEntry[] first = [.. ProgramHistoryTests.Open(program, engine, cache).GetTimeline()];
        Spin(1);
        long replayed = engine.Fuel;

        TimelineEntry[] second = [.. ProgramHistoryTests.Open(program, engine, cache).GetTimeline()];

        Assert.Equal(["1", "2", "100000"], second[..3].Select(entry => entry.Result));
        Assert.Equal(first, second[1..]);
        Assert.InRange(engine.Fuel - replayed, 0, replayed / 4);

        void Spin(int count)
        {
            _driver.Call("program", "spin", count);
            _driver.Run();
        }
    }

    [Fact]
    public void A_large_variable_is_read_in_pages()
    {
        VariablePage page = Run(snapshots: false).GetVariables(new VariableQuery("sold", Offset: 6_999, Count: 2));

        Assert.Equal(10_000, page.Total);
        Assert.Equal(
            ["sold[6999] = 6999", "sold[7000] = 7005"],
            page.Variables.Select(variable => $"{variable.Path} = {variable.Value}")
        );
    }

    [Fact]
    public void Every_path_in_the_tree_leads_to_its_value_and_looking_changes_nothing()
    {
        DrivenProgram program = _driver.Add(
            "program",
            """
            class Box:
                def __init__(self, item): self.item = item
            data = {"it's \\": [Box({7: [1]})], (1, 2): {(3,)}, 'long': 'x' * 2500, 'plain': [object()]}
            """
        );
        _driver.Run();
        ProgramHistory history = ProgramHistoryTests.Open(program);
        byte[] before = Snapshot.Take(history.Machine);

        Assert.Equal(
            [
                @"data['it\'s \\'][0].item[7][0]",
                "data{1}{0}[0]",
                "data['long']{0}",
                "data['long']{1}",
                "data['plain'][0]",
            ],
            Leaves("")
        );
        Assert.Equal(before, Snapshot.Take(history.Machine));

        IEnumerable<string> Leaves(string path) =>
            history
                .GetVariables(new VariableQuery(path))
                .Variables.SelectMany(variable => variable.Count == 0 ? [variable.Path] : Leaves(variable.Path));
    }

    [Fact]
    public void A_library_object_shows_its_state_and_a_users_object_all_its_fields()
    {
        DrivenProgram program = _driver.Add(
            "program",
            """
            import asyncio, contextvars, dataclasses, fractions, io, ipaddress, pathlib, threading, types
            import xml.etree.ElementTree as xml
            @dataclasses.dataclass
            class Order:
                _approved: asyncio.Event
            order, queue = Order(asyncio.Event()), asyncio.Queue(5)
            queue.put_nowait('tea')
            others = [
                asyncio.Lock(), asyncio.BoundedSemaphore(2), asyncio.Condition(), contextvars.ContextVar('user'), fractions.Fraction(1, 3), io.StringIO('a'),
                ipaddress.ip_address('0.0.0.1'), pathlib.PurePath('/a/b'), threading.Event(), threading.Semaphore(), xml.ElementTree(xml.Element('a')),
                types.SimpleNamespace(_id=7)]
            async def wait():
                global task
                task = asyncio.create_task(order._approved.wait(), name='approval')
                await asyncio.sleep(0)
            """
        );
        _driver.Call("program", "wait");
        _driver.Run();
        Machine machine = program.Runtime.Execution.Current!.Machine;

        Assert.Equal(
            [
                "Order(_approved=Event(is_set=False, waiters=1))",
                "Queue(maxsize=5, items=deque(['tea']), unfinished_tasks=1)",
            ],
            Read("")[..2]
        );
        Assert.Equal(["False", "1"], Read("order._approved"));
        Assert.Equal(["'tea'"], Read("queue.items"));
        Assert.Equal(["'approval'", "'pending'"], Read("task"));
        Assert.Equal(
            [
                "Lock(locked=False, waiters=0)",
                "BoundedSemaphore(value=2, waiters=0)",
                "Condition(lock=Lock(locked=False, waiters=0), waiters=0)",
                "ContextVar(name='user')",
                "Fraction(1, 3)",
                "StringIO(content='a', appended=[], position=0)",
                "IPv4Address(address=1)",
                "PurePosixPath(root='/', names=['a', 'b'])",
                "Event(is_set=False)",
                "Semaphore(value=1)",
                "ElementTree(root=Element(tag='a', attrib={}, children=[]))",
            ],
            Read("others")[..^1]
        );
        Assert.Equal(["7"], Read("others[11]"));

        string[] Read(string path) =>
            [.. VariableReader.Read(machine, 0, new VariableQuery(path)).Variables.Select(variable => variable.Value)];
    }

    private static string Where(ProgramHistory history) => $"{history.Frames[0].Function}:{history.Frames[0].Line}";

    private static List<string> Walk(ProgramHistory history, StepKind kind, int direction, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => history.Step(kind, direction) ? Where(history) : "the end")];

    private ProgramHistory Run(bool snapshots)
    {
        DrivenProgram program = _driver.Add("program", Shop);
        program.WantsSnapshot = () => snapshots && program.Runtime.NeedsCommit;
        foreach (
            object[] call in (object[][])
                [
                    ["sell", "tea"],
                    ["reprice", "tea", 0],
                    ["reprice", "jam", 5],
                    ["sell", "tea"],
                    ["touch"],
                ]
        )
        {
            _driver.Call("program", (string)call[0], call[1..]);
            _driver.Run();
        }
        Assert.Equal(snapshots, program.Journal.Snapshots.Count > 4);
        return ProgramHistoryTests.Open(program);
    }

    private sealed class CountingEngine : IEngine
    {
        private readonly JitEngine _engine = new(hotFuel: 1);

        public long Fuel { get; private set; }

        public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
        {
            RunResult result = _engine.Run(machine, fuel, effects);
            Fuel += result.FuelUsed;
            return result;
        }
    }
}
