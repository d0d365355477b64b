using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Client;

/// <summary>Queries, and the cancellation of calls that have not started.</summary>
public sealed class QueryTests : IDisposable
{
    private const string Shop = """
        import asyncio, json, statistics, time
        import collections as c
        from iridium import HostError, instance, send
        lines, _secret = [], 7
        ready = asyncio.Event()
        def add(item):
            lines.append(item)
            return json.dumps(len(lines))
        def nap():
            lines.append("napping")
            time.sleep(3600)
        def ask():
            try:
                return instance("shop", "other").add(1)
            except Exception:
                return "swallowed"
        def spin(rounds):
            lines.append("half")
            for _ in range(rounds): pass
            lines.pop()
        async def count(): return len(lines)
        async def wait(): await ready.wait()
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_query_evaluates_any_expression_and_changes_nothing()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle shop = await tenant.DeployAsync("shop", Shop);
        await shop.Call("add", "tea");
        long fuel = (await shop.DescribeAsync()).Fuel;

        foreach (
            (string expression, string expected) in new[]
            {
                ("add('milk'), lines", """["2",["tea","milk"]]"""),
                ("lines.pop()", "\"tea\""),
                ("(lines := 1)", "1"),
                ("'text'", "\"text\""),
                (" sorted({l.upper(): _secret for l in lines}.items(), key=lambda p: p[1])", """[["TEA",7]]"""),
                ("(len(l) for l in lines)", "[3]"),
                ("{1: 2}.keys()", "[1]"),
                ("info().version, info().deployment, __name__", """[1,"shop","shop"]"""),
                ("globals()['lines']", """["tea"]"""),
                ("print(1), ready.set(), ready.is_set(), time.time() > 0", "[null,null,true,true]"),
                ("count()", "1"),
                ("'é'.encode('cp1252').hex()", "\"e9\""),
                (
                    "json.loads('[1]'), statistics.median([1, 2, 9]), c.Counter('aab').most_common(1)",
                    """[[1],2,[["a",2]]]"""
                ),
                ("asyncio.Queue(3).maxsize, asyncio.Lock().locked(), ready.is_set()", "[3,false,false]"),
                ("len(ExceptionGroup('', [KeyError()]).exceptions)", "1"),
                ("'__reduce__' in dir(lines)", "true"),
                ("lines", """["tea"]"""),
            }
        )
        {
            Assert.Equal(
                (expression, expected),
                (expression, (await shop.QueryAsync<JsonElement>(expression)).GetRawText())
            );
        }

        Assert.Equal((fuel, ""), ((await shop.DescribeAsync()).Fuel, await shop.OutputAsync(follow: false)));
    }

    [Fact]
    public async Task A_query_of_plain_data_gives_the_same_result_as_one_that_copies_the_whole_program()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync(
            "data",
            """
            import collections, decimal
            class Cart:
                def __len__(self): return limit
            limit, big, shared, tags = 3, 10**30, [1.5, b"x", None], {"a", "b", "c", frozenset({"d"})}
            prices, both, cart, sum = {"tea": 2, ("a", 1): shared}, [shared, shared], [Cart()], 7
            counts, getter, kinds = collections.defaultdict(lambda: limit), [globals], (Cart, int)
            globals()["m" + "ax"] = 9
            """
        );
        await program.StartAsync();

        foreach (
            string expression in (string[])
                [
                    "limit + big",
                    "prices['tea'], prices['a', 1] is shared, both[0] is both[1]",
                    "'a' in tags, list(tags)",
                    "len(cart[0])",
                    "counts['new']",
                    "sum",
                    "max",
                    "getter[0]()['limit']",
                    "len(kinds[0]())",
                    "[limit * n for n in range(limit)]",
                    "sorted(prices, key=str), shared.pop(), len(both[0])",
                    "len(shared)",
                ]
        )
        {
            Assert.Equal(
                await program.QueryAsync<string>($"repr((globals(), ({expression}))[1])"),
                await program.QueryAsync<string>($"repr(({expression}))")
            );
        }
    }

    [Fact]
    public async Task A_query_of_plain_data_does_not_pay_for_the_rest_of_the_program()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("data", "status, archive = 'open', 'x' * 5_000_000");
        await program.StartAsync();
        // Copying the archive once would use this tenant's fuel for more than an hour.
        await tenant.SetLimitsAsync(new TenantLimits { MaxFuelPerSecond = 1000 });

        Assert.Equal(
            ("open", 4),
            (await program.QueryAsync<string>("status"), await program.QueryAsync<int>("len(status)"))
        );
    }

    [Fact]
    public async Task A_failed_query_says_why_and_leaves_the_program_running()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Vm.MaxCallFuel, options.Vm.MaxHeapBytes) = (1_000_000, 1 << 20)
        );
        ProgramHandle shop = await node.DeployAsync("shop", Shop);
        await shop.StartAsync();

        foreach (
            (string expression, string type, string text) in new[]
            {
                ("ask()", "RuntimeError", "a query cannot call add()"),
                ("nap()", "RuntimeError", "a query cannot sleep"),
                ("input()", "RuntimeError", "query"),
                ("send(add, 1)", "RuntimeError", "query"),
                ("wait()", "RuntimeError", ""),
                ("lines[3]", "IndexError", "lines[3]"),
                ("line", "NameError", "lines"),
                ("lines = []", "SyntaxError", "one expression"),
                ("1 +", "SyntaxError", "<query>:1"),
                ("# nothing", "SyntaxError", "one expression"),
                ("add", "TypeError", "repr()"),
            }
        )
        {
            UncaughtException failure = await Assert.ThrowsAsync<UncaughtException>(() =>
                shop.QueryAsync<object>(expression)
            );
            Assert.Equal(type, failure.Type);
            Assert.Contains(text, failure.Message + failure.Traceback, StringComparison.Ordinal);
        }
        Assert.Equal(
            "Fuel",
            (await Assert.ThrowsAsync<LimitException>(() => shop.QueryAsync<object>("spin(10**12)"))).Limit
        );
        Assert.Equal(
            "Memory",
            (
                await Assert.ThrowsAsync<LimitException>(() =>
                    shop.QueryAsync<object>("[[0] * 1000 for _ in range(1000)]")
                )
            ).Limit
        );
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            node.Client.GetProgram("shop", "other").QueryAsync<object>("lines")
        );

        Assert.Equal("1", await shop.Call<string>("add", "tea"));
        Assert.Single(await node.Client.ListProgramsAsync().ToListAsync());
    }

    [Fact]
    public async Task A_query_never_sees_a_call_that_is_computing()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Vm.SliceFuel = 1000
        );
        ProgramHandle shop = await node.DeployAsync("shop", Shop);
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => shop.SendAsync("spin", [1_000_000])));

        Assert.Empty(await shop.QueryAsync<string[]>("lines"));
    }

    [Fact]
    public async Task A_query_sees_a_blocked_call_and_cancelled_calls_never_run()
    {
        CallId done,
            queued,
            delayed,
            kept;
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle shop = await first.DeployAsync("shop", Shop);
            done = await shop.SendAsync("add", ["tea"]);
            await shop.SendAsync("nap", []);
            queued = await shop.SendAsync("add", ["queued"]);
            delayed = await shop.SendAsync(
                "add",
                ["delayed"],
                new CallOptions { Delay = TimeSpan.FromMinutes(1), IdempotencyKey = "key" }
            );
            kept = await shop.SendAsync("add", ["kept"]);
            Assert.Equal(new[] { "tea", "napping" }, await shop.QueryAsync<string[]>("lines"));

            Assert.Equal(
                new[] { false, true, true, true },
                await Task.WhenAll(new[] { done, queued, delayed, queued }.Select(id => first.Client.CancelAsync(id)))
            );
            await Assert.ThrowsAsync<CallNotFoundException>(() =>
                first.Client.CancelAsync(new CallId("shop", "kunknown"))
            );
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            time: new Microsoft.Extensions.Time.Testing.FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(2))
        );

        Assert.Equal("3", await node.Client.GetResultAsync<string>(kept));
        Assert.Equal(
            new[] { "tea", "napping", "kept" },
            await node.Client.GetProgram("shop").QueryAsync<string[]>("lines")
        );
        foreach (CallId id in new[] { queued, delayed })
            Assert.Equal(
                "CancelledError",
                (await Assert.ThrowsAsync<UncaughtException>(() => node.Client.GetResultAsync<string>(id))).Type
            );
    }
}
