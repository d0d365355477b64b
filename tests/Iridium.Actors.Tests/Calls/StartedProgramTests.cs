using Akka.TestKit;
using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>Programs whose functions are called, within one node: the same holds in memory and in a store.</summary>
public abstract class StartedProgramTests(Shop shop)
{
    public sealed class InMemory(Shop.InMemory shop) : StartedProgramTests(shop), IClassFixture<Shop.InMemory>;

    public sealed class Durable(Shop.Durable shop) : StartedProgramTests(shop), IClassFixture<Shop.Durable>;

    private const string Counter = """
        total = 0
        kept = []

        def add(number, times=1):
            global total
            total += number * times
            return total

        def fail():
            add(100)
            return {}["key"]

        def spin():
            while True: pass

        def grow():
            add(1000)
            while True: kept.append("x" * 1000 + str(len(kept)))

        def me(): return __name__
        """;

    private static int _names;

    private readonly LocalNode _node = shop.Node;
    private readonly IridiumClient _client = shop.Client;

    /// <summary>The tests share one node, so each has programs of its own.</summary>
    private readonly string _name = $"counter{Interlocked.Increment(ref _names)}";

    public interface ICounter
    {
        Task<long> Add(long number);

        Task<long> AddAsync(long number, int times);

        Task Fail();
    }

    [Fact]
    public async Task Variables_are_its_state_and_functions_its_messages()
    {
        DurableProgram counter = await _client.Start(_name, Compile(Counter));
        Assert.Equal(5, await counter.Call<long>("add", 5));
        Assert.Equal(9L, await _client.Program(_name).Call("add", 2, 2));
        Assert.Equal(10, await _client.Program<ICounter>(_name).Add(1));
        Assert.Equal(14, await _client.Program<ICounter>(_name).AddAsync(2, 2));
        var named = new CallOptions { Named = [new("times", 3)] };
        Assert.Equal(17, await counter.Call<int>(named, "add", 1));
        Assert.Equal("counter", await counter.Call<string>("me"));
    }

    [Fact]
    public async Task The_same_program_twice_is_one_and_another_does_not_get_its_name()
    {
        DurableProgram[] both = await Task.WhenAll(
            _client.Start(_name, Compile(Counter)), _client.Start(_name, Compile(Counter)));
        await both[0].Call("add", 1);
        Assert.Equal(2, await both[1].Call<int>("add", 1));
        await _client.Start($"{_name} user", PythonScript.Compile(
            $"import counter, iridium\nassert iridium.start(counter, name='{_name}').add(1) == 3",
            find: name => name == "counter" ? new PythonModule(Counter, "counter.py") : null));
        var taken = await Assert.ThrowsAsync<ProgramStartException>(() => _client.Start(_name, Compile("x = 1")));
        Assert.Equal(StartFailure.NameTaken, taken.Reason);
    }

    [Fact]
    public async Task What_goes_wrong_has_a_type_and_the_program_goes_on()
    {
        await Assert.ThrowsAsync<KeyNotFoundException>(() => _client.Program("nobody").Call("add", 1));
        DurableProgram counter = await _client.Start(_name, Compile(Counter));
        var missing = await Assert.ThrowsAsync<MissingFunctionException>(() => counter.Call("ad", 1));
        Assert.Equal("The program has no function 'ad'. Did you mean 'add'?", missing.Message);
        var failed = await Assert.ThrowsAsync<UncaughtException>(() => counter.Call("fail"));
        Assert.Equal("KeyError", failed.Type);
        Assert.Contains("counter.py", failed.Traceback);
        Assert.Equal("TypeError", (await Assert.ThrowsAsync<UncaughtException>(() => counter.Call("add"))).Type);
        Assert.Equal("Fuel", (await Assert.ThrowsAsync<LimitException>(() => counter.Call("spin"))).Limit);
        Assert.Equal("Memory", (await Assert.ThrowsAsync<LimitException>(() => counter.Call("grow"))).Limit);
        Assert.Equal(101, await counter.Call<int>("add", 1));
        await Assert.ThrowsAsync<InvalidCastException>(() => counter.Call<DateOnly>("add", 1));
    }

    [Fact]
    public async Task A_program_whose_statements_fail_is_none()
    {
        var failed = await Assert.ThrowsAsync<ProgramStartException>(
            () => _client.Start(_name, Compile("total = 1 / 0")));
        Assert.Equal(StartFailure.StatementsFailed, failed.Reason);
        Assert.Contains("ZeroDivisionError", failed.Message);
        failed = await Assert.ThrowsAsync<ProgramStartException>(
            () => _client.Start(_name, Compile("while True: pass")));
        Assert.Contains("max-call-fuel", failed.Message);
        await _client.Start(_name, Compile("total = 1"));
    }

    [Fact]
    public async Task A_flood_of_calls_waits_and_none_is_lost()
    {
        DurableProgram counter = await _client.Start(_name, Compile(Counter));
        await Task.WhenAll(Enumerable.Range(0, 2000).Select(_ => counter.Call("add", 1)));
        Assert.Equal(2000, await counter.Call<int>("add", 0));
    }

    [Fact]
    public async Task Programs_call_the_functions_of_their_host()
    {
        DurableProgram started = await _client.Start(
            _name, Compile("from host import double\nhalf = double(1)\ndef four(): return double(half)"));
        Assert.Equal(4, await started.Call<int>("four"));
        TestProbe subscriber = Probe.In(_node.System);
        PythonScript script = Compile("import host\nprint(host.double(21))");
        await _node.Ask(new NodeMessages.Spawn(new ProgramFile("once.py", script.Image!), Subscriber: subscriber));
        Assert.Equal("42\n", (await subscriber.Next<VmMessages.Printed>()).Text);
    }

    [Fact]
    public async Task Whoever_calls_a_program_that_ends_hears_it()
    {
        await _client.Start(_name, Compile("import host\ndef wait(name): host.wait(name)"));
        Task<object?> call = _client.Program(_name).Call("wait", _name);
        await shop.Entered(_name).Task;
        await _client.Program(_name).End();
        await Assert.ThrowsAsync<ProgramEndedException>(() => call);
        await _client.Start(_name, Compile("def other(): return 1"));
        Assert.Equal(1, await _client.Program(_name).Call<int>("other"));
    }

    [Fact]
    public async Task A_flood_at_one_program_holds_up_no_other_and_is_seen_in_the_list()
    {
        DurableProgram slow = await _client.Start(_name, Compile("import host\ndef wait(name): host.wait(name)"));
        Task flood = Task.WhenAll(Enumerable.Range(0, 300).Select(_ => slow.Call("wait", _name)));
        Assert.Equal(1, await (await _client.Start($"{_name} too", Compile(Counter))).Call<int>("add", 1));
        await _node.Listed(_name, row =>
            row.Detail is { } detail && detail.StartsWith("in wait(), ") && detail.EndsWith(" calls wait"));
        Assert.False(flood.IsCompleted);
        await slow.End();
    }

    [Theory]
    [InlineData("time.sleep(1e6)")]
    [InlineData("host.wait('')")]
    public async Task A_call_whose_time_is_over_is_cut_off_and_no_handler_runs(string waits)
    {
        DurableProgram program = await _client.Start(_name, Compile($"""
            import host, time
            steps = []
            def slow():
                try:
                    steps.append("began")
                    {waits}
                finally:
                    steps.append("handler")
            def done(): return steps
            """));
        var brief = new CallOptions { Timeout = TimeSpan.FromMilliseconds(200) };
        string[] steps;
        // On a busy machine its time may be over before its turn.
        do await Assert.ThrowsAsync<TimeoutException>(() => program.Call<object>(brief, "slow"));
        while ((steps = await program.Call<string[]>("done")).Length == 0);
        Assert.Equal(["began"], steps.Distinct());
    }

    [Fact]
    public async Task What_is_sent_arrives_in_order_also_within_a_group()
    {
        PythonScript script = Compile("""
            from iridium import find, me, send
            heard = []
            def hear(number): heard.append(number)
            def all(): return heard
            def answer(caller): send(caller.all)
            def circle(other): find(other).back(me())
            def back(caller): caller.all()
            def tell(other):
                other = find(other)
                for number in range(20):
                    send(other.hear, number)
                    send(other.answer, me())
                    send(hear, number)
                so_far = other.all()
                send(other.hear, 20, after=0.01)
                return so_far
            """);
        DurableProgram one = await _client.Start($"{_name}/one", script),
        other = await _client.Start($"{_name}/other", script);
        Assert.Equal(Enumerable.Range(0, 20), await one.Call<int[]>("tell", "other"));
        foreach ((DurableProgram program, int count) in new[] { (one, 20), (other, 21) })
        {
            int[] heard;
            do heard = await program.Call<int[]>("all");
            while (heard.Length < count);
            Assert.Equal(Enumerable.Range(0, count), heard);
        }
        var circle = await Assert.ThrowsAsync<UncaughtException>(() => one.Call("circle", "other"));
        Assert.Contains("one waits for itself: one > other > one", circle.Message);
    }

    [Fact]
    public async Task What_is_too_much_for_a_message_or_for_the_timers_is_refused()
    {
        DurableProgram program = await _client.Start(_name, Compile("""
            from iridium import send
            def twice(text): return text * 2
            def hoard():
                while True: send(twice, "x" * 90_000, after=3600)
            """));
        await Assert.ThrowsAsync<ArgumentException>(() => program.Call("twice", new string('x', 200_000)));
        Assert.Contains("cannot be sent", (await Assert.ThrowsAsync<UncaughtException>(
            () => program.Call("twice", new string('x', 60_000)))).Message);
        Assert.Contains(
            "have not run yet", (await Assert.ThrowsAsync<UncaughtException>(() => program.Call("hoard"))).Message);
        await program.End();
    }

    [Fact]
    public async Task An_object_of_the_host_is_found_again_for_its_methods()
    {
        DurableProgram program = await _client.Start(
            _name, Compile("def fill(cart):\n    cart.add(3)\n    return cart.total"));
        Assert.Equal((3, 3), (await program.Call<long>("fill", shop.Cart), shop.Cart.Total));
    }

    private PythonScript Compile(string source)
    {
        PythonScript script = PythonScript.Compile(source, "counter.py", host: shop.Host);
        Assert.Empty(script.Errors);
        return script;
    }
}
